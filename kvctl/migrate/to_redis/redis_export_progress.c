#include <stdio.h>
#include <string.h>

#include "common/base/text.h"
#include "common/client/moment.h"
#include "common/client/redis/redis_address.h"
#include "kvctl/migrate/to_redis/redis_export_private.h"
#include "common/client/redis/redis_reply.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"

enum status
redis_export_require_target(
    const struct redis_export *export, struct error *err)
{
	return export->target.client != NULL
	    ? STATUS_OK
	    : error_set(err, STATUS_UNAVAILABLE,
		  "the connection to the Redis is lost");
}

enum status
redis_export_learn_store(struct redis_export *export, struct error *err)
{
	const struct frame_request request = {.opcode = FRAME_OPCODE_INFO};
	struct frame_reply reply;

	if (failover_call(&export->node.nodes, &request, &reply, err) !=
	    STATUS_OK)
		return err->code;
	text_copy(export->store, sizeof(export->store),
	    frame_reply_info(&reply, "store_id"));
	return STATUS_OK;
}

/*
 * While idle, also checks that the target still has the position: it may have
 * restarted from an older snapshot.
 */
enum status
redis_export_save(struct redis_export *export, struct error *err)
{
	struct buffer text = {0};
	enum status status;

	if (redis_export_require_target(export, err) != STATUS_OK)
		return err->code;
	export->saved_ms = moment_ms();
	/*
	 * The saved position stays before a value that the target refused, so
	 * the next export meets that value again and does not report success.
	 */
	if (export->figures.refused > 0 &&
	    buffer_size(&export->target.mark) > 0)
		return redis_target_check(&export->target, err);
	export_progress_encode(&export->reached, &text);
	status =
	    slice_equal(buffer_slice(&text), buffer_slice(&export->target.mark))
	    ? redis_target_check(&export->target, err)
	    : redis_target_write_mark(
		  &export->target, buffer_slice(&text), err);
	buffer_deinit(&text);
	return status;
}

enum status
redis_export_forget(struct redis_export *export, struct error *err)
{
	if (redis_export_save(export, err) != STATUS_OK)
		return err->code;
	return redis_target_write_mark(&export->target, SLICE_EMPTY, err);
}

enum status
redis_export_count_evicted(
    struct redis_export *export, uint64_t *out, struct error *err)
{
	struct slice info;

	if (redis_export_require_target(export, err) != STATUS_OK ||
	    redis_server_info(export->target.client, "stats", &info, err) !=
		STATUS_OK)
		return err->code;
	*out = redis_info_number(info, "evicted_keys");
	/* A smaller count is that of a server that has restarted. */
	if (*out >= export->evicted_before)
		*out -= export->evicted_before;
	return STATUS_OK;
}

/* Reads the target's position, unless this export ignores it. */
static enum status
load(struct redis_export *export, bool *found, struct error *err)
{
	const struct redis_reply *mark;

	if (redis_target_read_mark(&export->target, &mark, err) != STATUS_OK)
		return err->code;
	*found = mark->type == REDIS_REPLY_TEXT &&
	    (export->options.start != EXPORT_FROM_START || export->has_begun);
	if (!*found || export_progress_decode(mark->text, &export->now))
		return STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    "the target's key %.*s is not an export position that this "
	    "release can read; delete that key",
	    (int)buffer_size(&export->target.mark_key),
	    (const char *)buffer_slice(&export->target.mark_key).data);
}

/*
 * While the node takes what changes at the Redis, that must not get it back: it
 * would go round for ever. One server may have several names, but one id.
 */
static enum status
refuse_circle(struct redis_export *export, struct error *err)
{
	const char *endpoint = export->options.address->endpoint;
	const char *id = export->target.replication_id;
	int database = export->options.database;
	struct frame_reply reply;
	struct frame_entry entry;
	struct import_mark mark;

	if (export->options.start == EXPORT_FROM_START)
		return STATUS_OK;
	if (import_mark_list(&export->node.nodes,
		database > 0 ? (unsigned)database : 0, false, &reply,
		err) != STATUS_OK)
		/*
		 * A user restricted to a prefix sees no marks, and runs no
		 * import.
		 */
		return reply.failure.status == FRAME_STATUS_FORBIDDEN
		    ? STATUS_OK
		    : err->code;
	while (frame_reply_next_entry(&reply.list, &entry)) {
		struct slice name =
		    text_behind(entry.key, strlen(IMPORT_MARK_PREFIX));

		if (import_mark_read(entry.value, &mark) &&
		    mark.phase != IMPORT_SWITCHED &&
		    (strcmp(mark.id, id) == 0 ||
			slice_starts_with(name, slice_of_string(endpoint))))
			return error_set(err, STATUS_INVALID,
			    "the node is still importing from %s; finish that "
			    "with kvctl import --switch",
			    endpoint);
	}
	return STATUS_OK;
}

/* Decides what to do where no export has been. */
static enum status
choose_start(struct redis_export *export, struct error *err)
{
	bool has_keys;

	/* If it had begun, the server has lost what it had. */
	if (!export->has_begun && export->options.start >= EXPORT_FROM_NOW)
		return STATUS_OK;
	if (redis_export_look(export, &has_keys, err) != STATUS_OK)
		return err->code;
	export->now.since = 0;
	if (!has_keys)
		return STATUS_OK;
	if (!export->has_begun && export->options.start == EXPORT_INTO_EMPTY)
		return error_set(err, STATUS_CONFLICT,
		    "the target is not empty and has no export to resume");
	redis_export_clean(export);
	return STATUS_OK;
}

enum status
redis_export_begin(struct redis_export *export, struct error *err)
{
	const struct redis_export_options *options = &export->options;
	struct frame_failure failure;
	struct frame_event event;
	bool found = false;

	if (!export->has_begun)
		export->evicted_before = 0;
	export->now = EXPORT_PROGRESS_NOW;
	export->now.known_ms = export->reached.known_ms;
	if (redis_target_open(&export->target, options->address,
		options->nodes->options.timeout_ms, err) != STATUS_OK ||
	    (!export->has_begun &&
		redis_export_count_evicted(
		    export, &export->evicted_before, err) != STATUS_OK) ||
	    load(export, &found, err) != STATUS_OK ||
	    refuse_circle(export, err) != STATUS_OK ||
	    (!found && choose_start(export, err) != STATUS_OK) ||
	    redis_export_learn_store(export, err) != STATUS_OK)
		return err->code;
	/* It was ended before that was done. */
	if (found && export->now.deletes)
		redis_export_clean(export);
	memcpy(export->now.owner, export->owner, sizeof(export->owner));
	event_reader_init(&export->reader, &export->told_by, options->prefix,
	    slice_of_string(export->now.feed));
	export->reader.flags = FRAME_KEYS_ONLY;
	if (options->database < 0)
		export->reader.flags |= FRAME_ALL_DATABASES;
	else
		export->reader.database = (uint8_t)options->database;
	/* The first one says whether it knows the place. */
	if (event_reader_next(&export->reader,
		moment_ns_after(options->nodes->options.timeout_ms), &event,
		&failure, err) != STATUS_OK ||
	    redis_export_take(export, &event, err) != STATUS_OK)
		return err->code;
	snprintf(
	    export->now.store, sizeof(export->now.store), "%s", export->store);
	export->reached = export->now;
	/* From now on what is there is this export's. */
	if (redis_export_save(export, err) != STATUS_OK)
		return err->code;
	export->has_begun = true;
	return STATUS_OK;
}

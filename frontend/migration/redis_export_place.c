#include <stdio.h>
#include <string.h>

#include "common/base/text.h"
#include "frontend/client/moment.h"
#include "frontend/migration/redis_address.h"
#include "frontend/migration/redis_export_private.h"
#include "frontend/protocol/frame_format.h"
#include "frontend/protocol/frame_reply.h"
#include "frontend/protocol/frame_request.h"

/* Reads the identity of the store to which the node's sequences belong. */
enum status
redis_export_learn_store(struct redis_export *export, struct error *err)
{
	const struct frame_request request = {.opcode = FRAME_OPCODE_INFO};
	struct frame_reply reply;
	struct slice name;
	struct slice value;

	if (failover_call(&export->read_from, &request, &reply, err) !=
	    STATUS_OK)
		return err->code;
	export->store[0] = '\0';
	while (frame_reply_next_pair(&reply.list, &name, &value))
		if (slice_equal(name, slice_of_string("store_id")))
			snprintf(export->store, sizeof(export->store), "%.*s",
			    (int)value.size, (const char *)value.data);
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

	if (export->target == NULL)
		return error_set(err, STATUS_UNAVAILABLE,
		    "the connection to the Redis is lost");
	export->saved_ms = moment_ms();
	/*
	 * The saved position stays before a value that the target refused, so
	 * the next export meets that value again and does not report success.
	 */
	if (export->figures.refused > 0 && buffer_size(&export->saved) > 0)
		return redis_target_check(export->target, err);
	export_place_encode(&export->reached, &text);
	status = slice_equal(buffer_slice(&text), buffer_slice(&export->saved))
	    ? redis_target_check(export->target, err)
	    : redis_target_write_mark(export->target, buffer_slice(&text), err);
	buffer_deinit(&export->saved);
	export->saved = text;
	return status;
}

enum status
redis_export_forget(struct redis_export *export, struct error *err)
{
	if (redis_export_save(export, err) != STATUS_OK)
		return err->code;
	return redis_target_write_mark(export->target, SLICE_EMPTY, err);
}

enum status
redis_export_count_evicted(
    struct redis_export *export, uint64_t *out, struct error *err)
{
	if (export->target == NULL)
		return error_set(err, STATUS_UNAVAILABLE,
		    "the connection to the Redis is lost");
	if (redis_target_evicted_keys(export->target, out, err) != STATUS_OK)
		return err->code;
	/* A smaller count is that of a server that has restarted. */
	if (*out >= export->evicted_before)
		*out -= export->evicted_before;
	return STATUS_OK;
}

/* Takes the place that the target has; false: it has none that counts. */
static enum status
load(struct redis_export *export, bool *found, struct error *err)
{
	bool is_anew =
	    export->options.start == EXPORT_ANEW && !export->has_begun;
	struct buffer text = {0};
	enum status status;

	*found = false;
	status = redis_target_read_mark(export->target, &text, found, err);
	*found = *found && !is_anew;
	if (status == STATUS_OK && *found &&
	    !export_place_decode(buffer_slice(&text), &export->now))
		status = error_set(err, STATUS_INVALID,
		    "the target's key %.*s is not an export position that this "
		    "release can read; delete that key",
		    (int)buffer_size(&export->place_key),
		    (const char *)buffer_slice(&export->place_key).data);
	buffer_deinit(&text);
	return status;
}

/*
 * While the node takes what changes at the Redis, that must not get it back: it
 * would go round for ever. One server may have several names, but one id.
 */
static enum status
refuse_circle(struct redis_export *export, struct error *err)
{
	const char *endpoint = export->options.address->endpoint;
	const char *id = redis_target_replication_id(export->target);
	struct frame_request request = {.opcode = FRAME_OPCODE_SCAN,
	    .start = slice_of_string(IMPORT_MARK_PREFIX),
	    .end = slice_of_string(IMPORT_MARK_PREFIX "\xff")};
	struct frame_reply reply;
	struct frame_entry entry;
	struct import_mark mark;

	if (export->options.start == EXPORT_ANEW)
		return STATUS_OK;
	if (export->options.database > 0)
		request.database = (uint8_t) export->options.database;
	if (failover_call(&export->read_from, &request, &reply, err) !=
	    STATUS_OK)
		/*
		 * A user who is restricted to a prefix cannot see marks, and
		 * runs no import.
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

/* Connects both sides, and resumes from the position in the target. */
enum status
redis_export_begin(struct redis_export *export, struct error *err)
{
	const struct redis_export_options *options = &export->options;
	struct frame_failure failure;
	struct frame_event event;
	bool found;

	export_place_deinit(&export->now);
	export_place_init(&export->now);
	buffer_clear(&export->saved, SIZE_MAX);
	if (redis_target_open(options->address,
		options->nodes->options.timeout_ms,
		redis_export_database(export, 0),
		buffer_slice(&export->place_key), &export->target,
		err) != STATUS_OK ||
	    (!export->has_begun &&
		redis_target_evicted_keys(export->target,
		    &export->evicted_before, err) != STATUS_OK) ||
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
	export_place_copy(&export->reached, &export->now);
	/* From now on what is there is this export's. */
	if (redis_export_save(export, err) != STATUS_OK)
		return err->code;
	export->has_begun = true;
	return STATUS_OK;
}

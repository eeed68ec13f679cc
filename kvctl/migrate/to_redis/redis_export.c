/*
 * The export collects the changed keys in a set, from the node's events and
 * from comparing the two sides (redis_export_copy.c). Each turn takes that set,
 * and sends the current value of each of its keys. Only then does the position
 * of those changes count as reached. That position is saved at intervals, and a
 * later run resumes from it.
 */
#include "kvctl/migrate/to_redis/redis_export.h"

#include <stdio.h>
#include <string.h>

#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/client/moment.h"
#include "common/client/redis/redis_address.h"
#include "common/client/redis/redis_client.h"
#include "common/client/redis/redis_reply.h"
#include "common/engine/types/hash_fields.h"
#include "common/engine/types/value_module.h"
#include "common/os/random.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"
#include "common/protocols/rdb/dump_stream.h"
#include "common/protocols/rdb/type_rdb.h"
#include "kvctl/cli/advice.h"
#include "kvctl/migrate/to_redis/redis_export_private.h"

/* Events that are taken at a time, and the memory that their keys may have. */
#define EVENTS_MAX 20000u
#define CHANGES_BYTES_MAX (256u << 20)

/* Keys that are read at a time. */
#define BATCH_KEYS 500u

#define WAIT_MS 100
#define SAVE_MS 200
#define DEFINITIONS_POLL_MS 1000

/* Recording progress, and choosing where to start */

/* Returns UNAVAILABLE after a failed step has closed the target. */
static enum status
redis_export_require_target(
    const struct redis_export *export, struct error *err)
{
	return export->target.client != NULL
	    ? STATUS_OK
	    : error_set(err, STATUS_UNAVAILABLE,
		  "the connection to the Redis is lost");
}

/* Reads the identity of the store to which the node's sequences belong. */
static enum status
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
	status = slice_equal(buffer_slice(&text),
		     buffer_slice(&export->target.position))
	    ? redis_target_check(&export->target, err)
	    : redis_target_write_mark(
		  &export->target, buffer_slice(&text), err);
	buffer_deinit(&text);
	return status;
}

enum status
redis_export_forget(struct redis_export *export, struct error *err)
{
	export->target.admits_clients = true;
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

/*
 * Returns true if the server has refused all writes since the cutover. After
 * CONFIG REWRITE, a restart also closes one that was open meanwhile.
 */
static bool
has_stayed_closed(const struct redis_export *export, struct slice position)
{
	struct export_owner owner;

	return export->options.is_closed &&
	    (!export_progress_find_owner(position, &owner) ||
		owner.run == export->target.run);
}

/* Reads the target's position, unless this export ignores it. */
static enum status
load(struct redis_export *export, bool *found, struct error *err)
{
	const struct redis_export_options *options = &export->options;
	struct redis_target *target = &export->target;
	const struct redis_reply *mark;
	enum client_writes clients;

	if (redis_target_read_mark(target, &mark, &clients, err) != STATUS_OK)
		return err->code;
	*found = mark->type == REDIS_REPLY_TEXT &&
	    (options->start != EXPORT_FROM_START || export->has_begun);
	if (!target->knows_writes && has_stayed_closed(export, mark->text))
		clients = CLIENTS_SILENT;
	if (clients != CLIENTS_SILENT && !export->has_begun &&
	    options->start == EXPORT_REPLACES)
		export->ignores_position = true;
	else if (clients != CLIENTS_SILENT && !target->admits_clients &&
	    (*found || target->knows_writes))
		return redis_target_refuse_writes(target, clients, err);
	redis_target_accept_writes(target);
	*found &= export->has_begun || !export->ignores_position;
	if (!*found || export_progress_decode(mark->text, &export->now))
		return STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    "the target's key %.*s is not an export position that this "
	    "release can read; delete that key",
	    (int)buffer_size(&export->target.mark_key),
	    (const char *)buffer_slice(&export->target.mark_key).data);
}

/*
 * Clears *found if the position is that of another database, or of only one
 * while the target has others. The export would delete their keys.
 */
static enum status
check_database(struct redis_export *export, bool *found, struct error *err)
{
	int only = export->now.only_database;
	struct redis_databases databases;

	/* Only database 0 has the position of all, so it stands for that. */
	if (export->now.has_all_databases && export->options.database > 0)
		only = 0;
	if (!*found || only < 0 || only == export->options.database)
		return STATUS_OK;
	if (redis_server_databases(export->target.client, &databases, err) !=
	    STATUS_OK)
		return err->code;
	*found =
	    export->options.database < 0 && only == 0 && databases.last == 0;
	if (!*found)
		export->now = EXPORT_PROGRESS_NOW;
	return STATUS_OK;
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
			    "with %s",
			    endpoint, ADVICE("import --switch"));
	}
	return STATUS_OK;
}

/* Decides what to do where no export has been. */
static enum status
choose_start(struct redis_export *export, struct error *err)
{
	bool has_keys;

	/* If it had begun, the server has lost what it had. */
	if (!export->has_begun && export->options.start == EXPORT_FROM_START)
		return STATUS_OK;
	if (!export->has_begun && export->options.start == EXPORT_FROM_NOW)
		return redis_export_refuse_other_position(export, err);
	if (redis_export_look(export, &has_keys, err) != STATUS_OK)
		return err->code;
	export->now.since = 0;
	if (!has_keys)
		return STATUS_OK;
	if (!export->has_begun && export->options.start == EXPORT_INTO_EMPTY)
		return redis_export_refuse_other_position(export, err) !=
			STATUS_OK
		    ? err->code
		    : error_set(err, STATUS_CONFLICT,
			  "the target is not empty and has no export to "
			  "resume");
	redis_export_clean(export);
	return STATUS_OK;
}

/* Changes are missing before the event: it finds them by other means. */
static enum status
miss(struct redis_export *export, const struct frame_event *event,
    struct error *err)
{
	bool replaces =
	    !export->has_begun && export->options.start == EXPORT_REPLACES;

	if (redis_export_learn_store(export, err) != STATUS_OK)
		return err->code;
	/* The node may have lost its data, of which the Redis has a copy. */
	if (!replaces &&
	    !export_progress_is_of(&export->now, event->place, export->store))
		return error_set(err, STATUS_INVALID,
		    "the Redis has the data of another store; check the node's "
		    "address and data, or overwrite the Redis with --replace");
	export_progress_miss(&export->now, event->place, export->store);
	redis_export_clean(export);
	return STATUS_OK;
}

/* Records the change that an event reports. */
static enum status
redis_export_take(struct redis_export *export, const struct frame_event *event,
    struct error *err)
{
	switch (event->kind) {
	case FRAME_EVENT_GAP:
		return miss(export, event, err);
	case FRAME_EVENT_PUT:
	case FRAME_EVENT_DELETE:
	case FRAME_EVENT_EXPIRED:
		redis_export_note(export, event->database, event->key);
		break;
	case FRAME_EVENT_DELETE_RANGE:
		export->now.deletes = true;
		change_set_add_range(&export->deletions,
		    &(struct changed_range){
			event->database, event->key, event->value});
		break;
	default:
		break;
	}
	/* Within a group there is none. */
	if (event->place.size > 0)
		export_progress_move(&export->now, event->place);
	return STATUS_OK;
}

/* Connects both sides, and resumes from the position in the target. */
static enum status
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
	    check_database(export, &found, err) != STATUS_OK ||
	    refuse_circle(export, err) != STATUS_OK ||
	    redis_export_learn_store(export, err) != STATUS_OK ||
	    (!found && choose_start(export, err) != STATUS_OK))
		return err->code;
	export->now.only_database = options->database;
	/* It was ended before that was done. */
	if (found && export->now.deletes)
		redis_export_clean(export);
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

/* Start and end */

static void
on_refused(
    void *context, unsigned database, struct slice key, struct slice reason)
{
	struct redis_export *export = context;

	if (export->large.node != NULL)
		redis_export_large_refuse(export, reason);
	else
		redis_export_refuse(export, database, key, reason);
}

void
redis_export_position_key(
    const struct redis_export_options *options, struct buffer *out)
{
	buffer_printf(out, EXPORT_KEY);
	if (options->has_bounds || options->prefix.size > 0)
		buffer_append_byte(out, ':');
	if (!options->has_bounds)
		buffer_append_slice(out, options->prefix);
}

struct redis_export *
redis_export_create(const struct redis_export_options *options)
{
	struct redis_export *export = mem_new(sizeof(*export));
	uint32_t process;

	random_fill(&process, sizeof(process));
	export->options = *options;
	failover_init_like(&export->told_by, options->nodes);
	failover_init_like(&export->node.nodes, options->nodes);
	export->node.consistency = CONSISTENCY_QUORUM;
	export->target = (struct redis_target){.process = process,
	    .admits_clients =
		options->start == EXPORT_FROM_START || options->is_shared,
	    .is_partial = redis_export_is_partial(options),
	    .mark_database = redis_export_database(export, 0),
	    .on_refused = on_refused,
	    .context = export};
	redis_export_position_key(options, &export->target.mark_key);
	return export;
}

/* The next step begins from the place that is kept at the target. */
static void
stop(struct redis_export *export)
{
	redis_target_close(&export->target);
	event_reader_deinit(&export->reader);
	failover_disconnect(&export->told_by);
	change_set_clear(&export->changes);
	change_set_clear(&export->sending);
	export->is_sending = false;
	redis_export_large_end(&export->large);
	change_set_clear(&export->deletions);
	export->sweep.is_on = false;
	export->libraries.is_sent = false;
	export->indexes.is_sent = false;
	export->polled_ms = 0;
}

void
redis_export_close(struct redis_export *export)
{
	if (export == NULL)
		return;
	stop(export);
	buffer_deinit(&export->sweep.keys);
	function_libraries_deinit(&export->libraries.sent);
	redis_export_indexes_deinit(&export->indexes);
	failover_deinit(&export->told_by);
	node_link_deinit(&export->node);
	buffer_deinit(&export->target.mark_key);
	mem_free(export);
}

enum status
redis_export_prepare(
    const struct redis_export_options *options, struct error *err)
{
	struct redis_export_options anew = *options;
	struct redis_export *export;
	enum status status;
	bool is_current;

	anew.start = EXPORT_FROM_START;
	export = redis_export_create(&anew);
	/* The first step keeps the place. */
	status = redis_export_step(export, &is_current, err);
	redis_export_close(export);
	return status;
}

struct redis_export_stats
redis_export_stats(const struct redis_export *export)
{
	struct redis_export_stats figures = export->figures;
	const struct export_progress *reached = &export->reached;

	figures.behind_ms =
	    reached->known_ms == 0 ? 0 : moment_ms() - reached->known_ms;
	figures.sequence = export_progress_sequence(reached);
	figures.is_copying = !export->has_begun || reached->deletes ||
	    reached->since != EXPORT_NOT;
	return figures;
}

/* Changes */

void
redis_export_clean(struct redis_export *export)
{
	struct buffer end = {0};

	buffer_append_prefix_end(&end, export->options.prefix);
	export->now.deletes = true;
	change_set_add_range(&export->deletions,
	    &(struct changed_range){export->options.database < 0
		    ? FRAME_EVERY_DATABASE
		    : (uint8_t) export->options.database,
		export->options.prefix, buffer_slice(&end)});
	buffer_deinit(&end);
}

void
redis_export_note(
    struct redis_export *export, uint8_t database, struct slice key)
{
	if (redis_export_is_data(key))
		change_set_add_key(&export->changes, database, key);
}

/*
 * Receives the node's events, waiting up to `wait_ms`. An export with too many
 * pending keys stops reading; it later gets a gap, which costs less.
 */
static enum status
take_events(struct redis_export *export, uint64_t wait_ms, struct error *err)
{
	uint64_t deadline_ns = wait_ms > 0 ? moment_ns_after(wait_ms) : 0;

	for (unsigned i = 0; i < EVENTS_MAX &&
	     change_set_bytes(&export->changes) < CHANGES_BYTES_MAX;
	     i++) {
		struct frame_failure failure;
		struct frame_event event;
		enum status status = event_reader_next(
		    &export->reader, deadline_ns, &event, &failure, err);

		if (status == STATUS_TIMEOUT) {
			export->now.known_ms = moment_ms();
			return STATUS_OK;
		}
		if (status != STATUS_OK)
			return status;
		if (redis_export_take(export, &event, err) != STATUS_OK)
			return err->code;
		/* Do not wait for further events. */
		deadline_ns = 0;
	}
	return STATUS_OK;
}

/* Values */

enum status
redis_export_read(struct redis_export *export, unsigned database,
    struct slice keys, uint32_t count, uint8_t flags, struct frame_reply *out,
    struct error *err)
{
	struct frame_request request = {.opcode = FRAME_OPCODE_MULTI_GET,
	    .flags =
		(uint8_t)(flags | FRAME_CONSISTENCY_QUORUM | FRAME_NO_TOUCH),
	    .database = (uint8_t)database,
	    .list = keys,
	    .count = count};

	return failover_call(&export->node.nodes, &request, out, err);
}

void
redis_export_refuse(struct redis_export *export, unsigned database,
    struct slice key, struct slice reason)
{
	export->options.on_refused(
	    ++export->figures.refused, database, key, reason);
}

/* Has the target have what the node says that the key has. */
static void
put_value(struct redis_export *export, const struct changed_key *key,
    const struct frame_entry *entry)
{
	unsigned database = redis_export_database(export, key->database);

	if (entry->state == FRAME_KEY_ABSENT) {
		redis_target_delete(&export->target, key->key);
		export->figures.deleted++;
		return;
	}
	if (!value_is_known((enum value_type)entry->type, entry->value)) {
		redis_export_refuse(export, database, key->key,
		    slice_of_string(
			"this release of kvctl does not know its type"));
		return;
	}
	if (hash_has_deadlines((enum value_type)entry->type, entry->value) &&
	    !export->target.expires_fields) {
		redis_export_refuse(export, database, key->key,
		    slice_of_string(TARGET_LACKS_FIELD_EXPIRY));
		return;
	}
	if (entry->type == VALUE_JSON && !export->target.has_json) {
		redis_export_refuse(export, database, key->key,
		    slice_of_string("the server lacks the JSON module"));
		return;
	}
	redis_target_put(&export->target, key->key,
	    (enum value_type)entry->type, entry->value, entry->ttl_ms);
	export->figures.written++;
	export->figures.bytes += entry->value.size;
}

/* Finds a stream that RESTORE could corrupt, so that XADD must copy it. */
static bool
find_unportable(struct slice values, uint32_t count, uint32_t *index)
{
	struct frame_entry entry;
	struct packed stream;

	for (*index = 0;
	     *index < count && frame_reply_next_value(&values, &entry);
	     ++*index)
		if (entry.type == VALUE_STREAM &&
		    type_rdb_open(VALUE_STREAM, entry.value, &stream) &&
		    !dump_stream_is_portable(stream))
			return true;
	return false;
}

/* Sends what the last keys have; those for which no reply has room stay. */
static enum status
queue_values(struct redis_export *export, struct error *err)
{
	struct change_set *set = &export->sending;
	struct changed_key *keys = set->keys;
	uint32_t end = set->key_count;
	uint32_t start = end - 1;
	struct buffer list = {0};
	struct frame_reply reply;
	struct frame_entry entry;
	enum status status;
	uint32_t index = 0;
	bool is_large;

	if (redis_target_select(&export->target,
		redis_export_database(export, keys[start].database),
		err) != STATUS_OK)
		return err->code;
	while (start > 0 && end - start < BATCH_KEYS &&
	    keys[start - 1].database == keys[start].database)
		start--;
	for (uint32_t i = start; i < end; i++)
		frame_list_add_key(&list, keys[i].key);
	status = redis_export_read(export, keys[start].database,
	    buffer_slice(&list), end - start,
	    FRAME_WITH_TYPES | FRAME_WITH_DEADLINES, &reply, err);
	/* Only the first value, which never waits for room, is too large. */
	is_large = status == STATUS_OK
	    ? find_unportable(reply.list, end - start, &index)
	    : reply.failure.status == FRAME_STATUS_TOO_LARGE;
	if (status == STATUS_OK && !is_large)
		status = redis_target_protect(
		    &export->target, buffer_slice(&list), err);
	buffer_deinit(&list);
	if (is_large) {
		struct changed_key large = keys[start + index];

		keys[start + index] = keys[end - 1];
		set->key_count--;
		return redis_export_large_begin(export, &large, err);
	}
	if (status != STATUS_OK)
		return status;
	set->key_count = start;
	for (uint32_t i = start; i < end; i++) {
		if (!frame_reply_next_value(&reply.list, &entry))
			return error_set(err, STATUS_CORRUPT,
			    "the node's reply lacks some of the requested "
			    "keys");
		if (entry.state == FRAME_KEY_OMITTED) {
			struct changed_key omitted = keys[i];

			keys[i] = keys[set->key_count];
			keys[set->key_count++] = omitted;
			continue;
		}
		put_value(export, &keys[i], &entry);
		if (redis_target_push(&export->target, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

static enum status
send_values(struct redis_export *export, struct error *err)
{
	const struct redis_export_stats before = export->figures;
	uint32_t count = export->sending.key_count;
	enum status status;

	if (queue_values(export, err) != STATUS_OK)
		return err->code;
	if (export->options.bytes_per_s > 0)
		export->allowed_ms = moment_ms() +
		    (export->figures.bytes - before.bytes) * 1000 /
			export->options.bytes_per_s;
	status = redis_target_settle(&export->target, err);
	if (status != STATUS_BUSY)
		return status;
	export->figures = before;
	export->sending.key_count = count;
	return STATUS_OK;
}

/* Steps */

enum status
redis_export_definitions(struct redis_export *export, struct error *err)
{
	if (redis_export_require_target(export, err) != STATUS_OK ||
	    redis_export_libraries(export, err) != STATUS_OK ||
	    redis_export_indexes(export, err) != STATUS_OK)
		return err->code;
	export->polled_ms = moment_ms();
	return STATUS_OK;
}

static bool
is_sent(const struct redis_export *export)
{
	return export->sending.key_count == 0 && export->large.node == NULL;
}

/* All of `sending` is there: the next ones follow, if there are any. */
static enum status
turn(struct redis_export *export, bool *is_current, struct error *err)
{
	if (export->is_sending)
		export->reached = export->then;
	export->is_sending = false;
	change_set_clear(&export->sending);
	if ((export->polled_ms == 0 ||
		moment_ms() - export->polled_ms >= DEFINITIONS_POLL_MS) &&
	    redis_export_definitions(export, err) != STATUS_OK)
		return err->code;
	if (moment_ms() - export->saved_ms >= SAVE_MS &&
	    redis_export_save(export, err) != STATUS_OK)
		return err->code;
	if (export->now.since != EXPORT_NOT &&
	    redis_export_compare(export, err) != STATUS_OK)
		return err->code;
	if (export->changes.key_count == 0) {
		export->reached = export->now;
		*is_current =
		    export->now.since == EXPORT_NOT && !export->now.deletes;
		return *is_current ? take_events(export, WAIT_MS, err)
				   : STATUS_OK;
	}
	export->sending = export->changes;
	export->changes = (struct change_set){0};
	export->is_sending = true;
	change_set_sort(&export->sending);
	export->then = export->now;
	return STATUS_OK;
}

static enum status
run(struct redis_export *export, bool *is_current, struct error *err)
{
	uint64_t now_ms = moment_ms();
	uint64_t wait_ms =
	    export->allowed_ms > now_ms ? export->allowed_ms - now_ms : 0;

	if (take_events(export, wait_ms < WAIT_MS ? wait_ms : WAIT_MS, err) !=
	    STATUS_OK)
		return err->code;
	if (wait_ms > 0)
		return STATUS_OK;
	if (export->deletions.range_count > 0 &&
	    redis_export_sweep(export, err) != STATUS_OK)
		return err->code;
	if (is_sent(export))
		return turn(export, is_current, err);
	if (export->large.node != NULL)
		return redis_export_large_step(export, err);
	return send_values(export, err);
}

enum status
redis_export_step(
    struct redis_export *export, bool *is_current, struct error *err)
{
	enum status status;

	*is_current = false;
	status = export->target.client == NULL ? redis_export_begin(export, err)
					       : run(export, is_current, err);
	export->figures.lacks_replicas =
	    redis_client_has_error(export->target.client, "NOREPLICAS");
	if (status != STATUS_OK)
		stop(export);
	return status;
}

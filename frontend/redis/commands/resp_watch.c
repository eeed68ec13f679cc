#include "frontend/redis/commands/resp_watch.h"

#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/command/key_space.h"
#include "common/os/clock.h"
#include "common/types/hash_fields.h"
#include "frontend/core/store/buckets.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/protocol/resp_writer.h"
#include "frontend/tcp/tcp_store.h"

struct resp_watches {
	struct buffer items; /* as common/ipc/script_message.h has them */
	uint32_t count;
	/* When a field expires, by the monotonic clock; UINT64_MAX: never. */
	uint64_t field_expiry_ms;
	struct buffer failing_item; /* its hash, with SEQUENCE_NEVER */
};

/* No write has this sequence. */
#define SEQUENCE_NEVER ((uint64_t)INT64_MAX)

/* Beside its key. */
#define WATCH_BYTES (sizeof(uint32_t) + 1 + sizeof(uint64_t))

struct watch {
	uint8_t database;
	uint64_t sequence; /* of its last write; 0: it was absent */
	struct slice key;
};

/* Takes the next one; false at the end. */
static bool
take(struct slice *rest, struct watch *out)
{
	return sized_take(rest, &out->key) &&
	    u8_take(&out->key, &out->database) &&
	    u64_take(&out->key, &out->sequence);
}

static void
append_item(struct buffer *items, const struct watch *watch)
{
	u32_append(items, (uint32_t)watch->key.size + 9);
	buffer_append_byte(items, watch->database);
	u64_append(items, watch->sequence);
	buffer_append_slice(items, watch->key);
}

static bool
has_expired_field(const struct resp_watches *watches)
{
	return watches->field_expiry_ms != UINT64_MAX &&
	    watches->field_expiry_ms <= clock_monotonic_ms(&clock_system);
}

void
resp_watches_close(struct resp_watches *watches)
{
	if (watches == NULL)
		return;
	buffer_deinit(&watches->items);
	buffer_deinit(&watches->failing_item);
	mem_free(watches);
}

struct slice
resp_watches_encoded(const struct resp_watches *watches, uint32_t *count)
{
	bool fails = has_expired_field(watches);

	*count = fails ? 1 : watches->count;
	return buffer_slice(fails ? &watches->failing_item : &watches->items);
}

static enum status
look_up(const struct tcp_store *store, unsigned database, struct slice key,
    uint64_t *sequence, struct error *err)
{
	struct tcp_entry entry;
	bool found;

	if (store->get(store->context, database, key, &entry, &found, err) !=
	    STATUS_OK)
		return err->code;
	*sequence = found ? entry.sequence : 0;
	return STATUS_OK;
}

/* Like the lookup of the key, this one waits for the disk. */
static enum status
get_node(void *context, struct slice key, struct slice *value, bool *found,
    struct error *err)
{
	const struct tcp_store *store = context;
	struct tcp_entry entry = {0};
	enum status status = store->get(
	    store->context, ELEMENTS_DATABASE, key, &entry, found, err);

	*value = entry.value;
	return status;
}

/* Finds the earliest field deadline after `now_ms`, or 0. */
static enum status
find_field_deadline(const struct tcp_store *store, struct slice hash,
    uint64_t now_ms, uint64_t *out, struct error *err)
{
	struct buckets buckets = {.context = (void *)(uintptr_t)store,
	    .get = get_node,
	    .now_ms = now_ms};
	struct arena memory = {0};
	enum status status = STATUS_OK;
	struct packed fields;

	*out = 0;
	if (packed_open(hash, &fields))
		*out = hash_fields_next_deadline(fields, now_ms);
	else if (large_open(arena_dup(&memory, hash), &buckets.large))
		status = buckets_next_deadline(&buckets, out, err);
	arena_deinit(&memory);
	return status;
}

/* Records when the next field of the watched hash expires. */
static enum status
watch_fields(struct resp_watches *watches, const struct tcp_store *store,
    struct watch watch, struct slice hash, struct error *err)
{
	uint64_t expiry_ms = clock_monotonic_ms(&clock_system);
	struct tcp_time time = store->time(store->context);
	uint64_t deadline_ms;

	if (find_field_deadline(store, hash, time.now_ms, &deadline_ms, err) !=
	    STATUS_OK)
		return err->code;
	/* The two clocks may round a millisecond apart. */
	if (deadline_ms > time.shown_ms)
		expiry_ms += deadline_ms - time.shown_ms - 1;
	if (deadline_ms == 0 || expiry_ms >= watches->field_expiry_ms)
		return STATUS_OK;
	watches->field_expiry_ms = expiry_ms;
	watch.sequence = SEQUENCE_NEVER;
	buffer_clear(&watches->failing_item, 0);
	append_item(&watches->failing_item, &watch);
	return STATUS_OK;
}

static enum status
add_watch(struct resp_watches *watches, const struct tcp_store *store,
    struct watch watch, struct error *err)
{
	struct tcp_entry entry;
	bool found;

	if (store->get(store->context, watch.database, watch.key, &entry,
		&found, err) != STATUS_OK)
		return err->code;
	watch.sequence = found ? entry.sequence : 0;
	if (found && hash_has_deadlines(entry.type, entry.value) &&
	    watch_fields(watches, store, watch, entry.value, err) != STATUS_OK)
		return err->code;
	watches->count++;
	append_item(&watches->items, &watch);
	return STATUS_OK;
}

/* Returns true if the key is already watched: the first WATCH counts. */
static bool
has(const struct resp_watches *watches, unsigned database, struct slice key)
{
	struct slice rest = buffer_slice(&watches->items);
	struct watch watch;

	while (take(&rest, &watch))
		if (watch.database == database && slice_equal(watch.key, key))
			return true;
	return false;
}

/* Watches the key of an argument; false after it has written the error. */
static bool
watch_key(struct resp_call *call, uint32_t index)
{
	struct resp_watches *watches = call->session->watches;
	struct slice key = call->arguments[index];
	const struct watch watch = {.database = call->database, .key = key};
	struct error err;

	if (!resp_check_key(call, index))
		return false;
	if (has(watches, call->database, key))
		return true;
	if (watches->count == WATCHED_KEYS_MAX ||
	    buffer_size(&watches->items) - watches->count * WATCH_BYTES +
		    key.size >
		WATCHED_BYTES_MAX)
		return resp_reject(call,
		    "ERR WATCH is limited to %u keys and %u bytes in total",
		    WATCHED_KEYS_MAX, WATCHED_BYTES_MAX);
	if (add_watch(watches, call->store, watch, &err) != STATUS_OK) {
		resp_read_fail(&err, call->out);
		return false;
	}
	return true;
}

/*
 * A client that does not wait for the reply believes to be protected: so after
 * an error the next EXEC is refused.
 */
enum answer
resp_run_watch(struct resp_call *call)
{
	struct resp_session *session = call->session;

	if (session->transaction != NULL)
		return resp_refuse(
		    call, "ERR WATCH inside MULTI is not allowed");
	if (!resp_have_keys(call))
		return ANSWER_WAITS;
	if (session->watches == NULL)
		session->watches = mem_new(sizeof(*session->watches));
	if (!session->is_watching) {
		buffer_deinit(&session->watches->items);
		session->watches->count = 0;
		session->watches->field_expiry_ms = UINT64_MAX;
		session->has_lost_watch = false;
	}
	session->is_watching = true;
	for (uint32_t i = 1; i < call->count; i++)
		if (!watch_key(call, i)) {
			session->has_lost_watch = true;
			return ANSWER_DONE;
		}
	resp_write_simple(call->out, "OK");
	return ANSWER_DONE;
}

enum status
resp_watches_hold(const struct resp_watches *watches,
    const struct tcp_store *store, bool *holds, struct error *err)
{
	struct slice rest = buffer_slice(&watches->items);
	struct watch watch;

	*holds = !has_expired_field(watches);
	while (*holds && take(&rest, &watch)) {
		uint64_t sequence = 0;

		if (look_up(store, watch.database, watch.key, &sequence, err) !=
		    STATUS_OK)
			return err->code;
		*holds = sequence == watch.sequence;
	}
	return STATUS_OK;
}

bool
resp_watches_check(
    const struct resp_watches *watches, struct batch_builder *batch)
{
	uint32_t count;
	struct slice rest = resp_watches_encoded(watches, &count);
	struct watch watch;

	while (take(&rest, &watch)) {
		struct command check = {.op = COMMAND_CHECK,
		    .database = watch.database,
		    .flags = watch.sequence == 0 ? COMMAND_IF_ABSENT
						 : COMMAND_IF_SEQUENCE,
		    .key = watch.key,
		    .sequence = watch.sequence};

		if (!batch_builder_add(batch, &check))
			return false;
	}
	batch_builder_end_group(batch);
	return true;
}

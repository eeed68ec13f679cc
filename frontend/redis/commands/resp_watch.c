#include "frontend/redis/commands/resp_watch.h"

#include "common/base/mem.h"
#include "common/codec/append.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/protocol/resp_writer.h"
#include "frontend/tcp/tcp_store.h"

struct resp_watches {
	struct buffer items; /* as common/ipc/script_message.h has them */
	uint32_t count;
};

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

void
resp_watches_close(struct resp_watches *watches)
{
	if (watches == NULL)
		return;
	buffer_deinit(&watches->items);
	mem_free(watches);
}

struct slice
resp_watches_encoded(const struct resp_watches *watches, uint32_t *count)
{
	*count = watches->count;
	return buffer_slice(&watches->items);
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
	uint64_t sequence = 0;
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
	if (look_up(call->store, call->database, key, &sequence, &err) !=
	    STATUS_OK) {
		resp_read_fail(&err, call->out);
		return false;
	}
	watches->count++;
	u32_append(&watches->items, (uint32_t)key.size + 9);
	buffer_append_byte(&watches->items, call->database);
	u64_append(&watches->items, sequence);
	buffer_append_slice(&watches->items, key);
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

	*holds = true;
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
	struct slice rest = buffer_slice(&watches->items);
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

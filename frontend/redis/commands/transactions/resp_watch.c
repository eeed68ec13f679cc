#include "frontend/redis/commands/transactions/resp_watch.h"

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/codec/checksum.h"
#include "common/codec/hash_table.h"
#include "common/engine/command/key_space.h"
#include "common/base/limits.h"
#include "common/handover/state_coder.h"
#include "common/protocols/workers/script_message.h"
#include "common/engine/shard/slot.h"
#include "common/engine/types/field_change.h"
#include "common/engine/reader/value_view.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/resp_queue.h"
#include "common/protocols/resp/resp_writer.h"
#include "common/engine/reader/tcp_store.h"

/*
 * Up to both of these, watched keys are not charged: every client can watch
 * that much, whatever other clients use.
 */
#define UNCHARGED_KEYS_MAX 2048U
#define UNCHARGED_BYTES_MAX (1U << 20U)

/* The head of a key's item, and its average share of the index. */
#define KEY_OVERHEAD_BYTES 64U

struct index_entry {
	uint64_t hash;
	size_t offset; /* of the key's item */
};

struct resp_watches {
	/*
	 * As in common/protocols/workers/script_message.h: the deadline, then
	 * the keys.
	 */
	struct buffer items;
	struct hash_table index; /* of struct index_entry */
	uint32_t count; /* of keys */
	size_t key_bytes;
	int slot; /* of all keys */
	const struct watch_account *account;
	size_t charged_bytes;
	/* Of the first field to expire, or 0, or SCRIPT_WATCH_PRESENCE. */
	uint64_t deadline_ms;
	size_t hash_offset; /* of the item of that field's hash */
};

/* The first field of a hash to expire after some time. */
struct next_field {
	uint64_t deadline_ms; /* 0: there is none */
	struct buffer *mutation; /* gets its name; or NULL */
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

static void
append_item(struct buffer *items, const struct watch *watch)
{
	u32_append(items, (uint32_t)watch->key.size + 9);
	buffer_append_byte(items, watch->database);
	u64_append(items, watch->sequence);
	buffer_append_slice(items, watch->key);
}

static struct slice
items_from(const struct resp_watches *watches, size_t offset)
{
	struct slice items = buffer_slice(&watches->items);

	return slice_of(items.data + offset, items.size - offset);
}

static struct slice
key_items(const struct resp_watches *watches)
{
	return items_from(watches, WATCH_BYTES);
}

static struct resp_watches *
create_watches(const struct watch_account *account)
{
	struct resp_watches *watches = mem_new(sizeof(*watches));

	watches->slot = SLOT_NONE;
	watches->account = account;
	append_item(&watches->items, &(struct watch){0});
	return watches;
}

void
resp_watches_free(struct resp_session *session)
{
	struct resp_watches *watches = session->watches;

	if (watches == NULL)
		return;
	if (watches->charged_bytes > 0)
		watches->account->release(session, watches->charged_bytes);
	buffer_deinit(&watches->items);
	hash_table_deinit(&watches->index);
	mem_free(watches);
	session->watches = NULL;
}

void
resp_watches_end(struct resp_session *session)
{
	/* Otherwise any keys belong to an EXEC that is under way. */
	if (session->is_watching)
		resp_watches_free(session);
	session->is_watching = false;
}

static size_t
charge_of(size_t count, size_t key_bytes)
{
	return count <= UNCHARGED_KEYS_MAX && key_bytes <= UNCHARGED_BYTES_MAX
	    ? 0
	    : count * KEY_OVERHEAD_BYTES + key_bytes;
}

static void
update_charge(struct resp_session *session)
{
	struct resp_watches *watches = session->watches;
	size_t charge = charge_of(watches->count, watches->key_bytes);

	if (charge > 0)
		watches->account->charge(
		    session, charge - watches->charged_bytes);
	watches->charged_bytes = charge;
}

static uint64_t
hash_watch(const struct watch *watch)
{
	return hash64(watch->key) + watch->database;
}

static void
append_watch(struct resp_watches *watches, const struct watch *watch)
{
	struct index_entry *entry =
	    hash_table_add(&watches->index, hash_watch(watch), sizeof(*entry));

	entry->offset = buffer_size(&watches->items);
	append_item(&watches->items, watch);
	watches->count++;
	watches->key_bytes += watch->key.size;
	watches->slot =
	    slot_join(watches->slot, slot_of_key(watch->database, watch->key));
}

struct slice
resp_watches_encoded(const struct resp_watches *watches, uint32_t *count)
{
	bool has_deadline = watches->deadline_ms != 0;

	*count = watches->count + has_deadline;
	return has_deadline ? buffer_slice(&watches->items)
			    : key_items(watches);
}

int
resp_watches_slot(const struct resp_watches *watches)
{
	return watches->slot;
}

uint64_t
resp_watches_first_sequence(const struct resp_watches *watches)
{
	struct slice items = key_items(watches);
	struct watch watch;

	CHECK(take(&items, &watch));
	return watch.sequence;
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

static bool
on_next_field(void *context, uint64_t rank, const struct element *field)
{
	struct next_field *next = context;

	next->deadline_ms = (uint64_t)score_load(field->value);
	if (next->mutation != NULL)
		elements_add(next->mutation, field->member, SLICE_EMPTY);
	return false;
}

/* Finds the first field to expire after `now_ms`, if the entry is a hash. */
static enum status
find_next_field(const struct tcp_store *store, const struct tcp_entry *entry,
    uint64_t now_ms, struct next_field *next, struct error *err)
{
	struct value_view view;

	(void)value_view_open(store, entry, &view);
	/* Like the lookup of the key, these wait for the disk. */
	value_view_block(&view);
	return value_view_visit_expiring(
	    &view, now_ms, on_next_field, next, err);
}

/* The next item is the hash with the first field to expire. */
static void
set_deadline(struct resp_watches *watches, uint64_t deadline_ms)
{
	watches->deadline_ms = deadline_ms;
	watches->hash_offset = buffer_size(&watches->items);
	u64_store(watches->items.data + WATCH_BYTES - sizeof(uint64_t),
	    SCRIPT_WATCH_DEADLINE | deadline_ms);
}

void
resp_watches_require_presence(struct resp_watches *watches)
{
	set_deadline(watches, SCRIPT_WATCH_PRESENCE);
}

static bool
requires_only_presence(const struct resp_watches *watches)
{
	return watches->deadline_ms == SCRIPT_WATCH_PRESENCE;
}

static enum status
add_watch(struct resp_watches *watches, const struct tcp_store *store,
    struct watch watch, struct error *err)
{
	struct next_field next = {0};
	struct tcp_entry entry;
	bool found;

	if (store->get(store->context, watch.database, watch.key, &entry,
		&found, err) != STATUS_OK)
		return err->code;
	watch.sequence = found ? entry.sequence : 0;
	if (found &&
	    find_next_field(store, &entry, store->time(store->context).now_ms,
		&next, err) != STATUS_OK)
		return err->code;
	if (next.deadline_ms != 0 &&
	    (watches->deadline_ms == 0 ||
		next.deadline_ms < watches->deadline_ms))
		set_deadline(watches, next.deadline_ms);
	append_watch(watches, &watch);
	return STATUS_OK;
}

/*
 * Returns true if the key is already watched: the first WATCH counts. After a
 * collision of hashes a key may be listed twice, and EXEC checks both items.
 */
static bool
is_watched(const struct resp_watches *watches, const struct watch *wanted)
{
	const struct index_entry *entry =
	    hash_table_find(&watches->index, hash_watch(wanted));
	struct watch watch;
	struct slice item;

	if (entry == NULL)
		return false;
	item = items_from(watches, entry->offset);
	CHECK(take(&item, &watch));
	return watch.database == wanted->database &&
	    slice_equal(watch.key, wanted->key);
}

/* Watches the key of an argument; false after it has written the error. */
static bool
watch_key(struct resp_call *call, uint32_t index)
{
	struct resp_watches *watches = call->session->watches;
	struct slice key = call->arguments[index];
	const struct watch watch = {.database = call->database, .key = key};
	size_t key_bytes = watches->key_bytes + key.size;
	size_t charge = charge_of(watches->count + 1, key_bytes);
	struct error err;

	if (!resp_check_key(call, index))
		return false;
	if (is_watched(watches, &watch))
		return true;
	if (watches->count == WATCHED_KEYS_MAX || key_bytes > WATCHED_BYTES_MAX)
		return resp_reject(call,
		    "ERR WATCH is limited to %u keys and %u bytes in total",
		    WATCHED_KEYS_MAX, WATCHED_BYTES_MAX);
	if (charge > 0 &&
	    !watches->account->admit(call, charge - watches->charged_bytes))
		return false;
	if (add_watch(watches, call->store, watch, &err) != STATUS_OK) {
		resp_read_fail(&err, call->out);
		return false;
	}
	update_charge(call->session);
	return true;
}

/*
 * A client that does not wait for the reply believes to be protected: so after
 * an error the next EXEC is refused.
 */
enum answer
resp_watches_add(struct resp_call *call, const struct watch_account *account)
{
	struct resp_session *session = call->session;

	if (session->transaction != NULL)
		return resp_refuse(
		    call, "ERR WATCH inside MULTI is not allowed");
	if (!resp_have_keys(call))
		return ANSWER_WAITS;
	if (!session->is_watching) {
		resp_watches_free(session);
		session->has_lost_watch = false;
	}
	if (session->watches == NULL)
		session->watches = create_watches(account);
	session->is_watching = true;
	for (uint32_t i = 1; i < call->count; i++)
		if (!watch_key(call, i)) {
			session->has_lost_watch = true;
			resp_watches_free(session);
			return ANSWER_DONE;
		}
	resp_write_simple(call->out, "OK");
	return ANSWER_DONE;
}

enum status
resp_watches_hold(const struct resp_watches *watches,
    const struct tcp_store *store, bool *holds, struct error *err)
{
	struct slice rest = key_items(watches);
	struct watch watch;

	*holds = watches->deadline_ms == 0 ||
	    store->time(store->context).shown_ms < watches->deadline_ms;
	while (*holds && take(&rest, &watch)) {
		uint64_t sequence = 0;

		if (look_up(store, watch.database, watch.key, &sequence, err) !=
		    STATUS_OK)
			return err->code;
		*holds = requires_only_presence(watches)
		    ? sequence != 0
		    : sequence == watch.sequence;
	}
	return STATUS_OK;
}

/*
 * Adds a command that fails once the first field has expired. A hash that lacks
 * the field has changed, and so fails its CHECK.
 */
static enum status
require_field(const struct resp_watches *watches, const struct resp_call *call,
    bool *has_room, struct error *err)
{
	const struct tcp_store *store = call->store;
	struct slice item = items_from(watches, watches->hash_offset);
	struct buffer mutation = {0};
	struct next_field next = {.mutation = &mutation};
	struct tcp_entry entry;
	enum status status;
	struct watch hash;
	bool found;

	CHECK(take(&item, &hash));
	field_change_begin(&mutation,
	    &(struct field_change){
		.op = ELEMENTS_REQUIRE_FIELDS, .flags = FIELD_IF_SOME});
	status = store->get(
	    store->context, hash.database, hash.key, &entry, &found, err);
	if (status == STATUS_OK && found && entry.sequence == hash.sequence)
		status = find_next_field(
		    store, &entry, watches->deadline_ms - 1, &next, err);
	if (status == STATUS_OK && next.deadline_ms != 0) {
		struct command command = resp_elements_command(
		    call, hash.key, buffer_slice(&mutation));

		command.database = hash.database;
		*has_room = batch_builder_add(call->batch, &command);
	}
	buffer_deinit(&mutation);
	return status;
}

enum status
resp_watches_check(const struct resp_watches *watches,
    const struct resp_call *call, bool *has_room, struct error *err)
{
	struct slice rest = key_items(watches);
	struct watch watch;

	*has_room = true;
	while (*has_room && take(&rest, &watch)) {
		struct command check = {.op = COMMAND_CHECK,
		    .database = watch.database,
		    .flags = command_if_unchanged(watch.sequence),
		    .key = watch.key,
		    .sequence = watch.sequence};

		if (requires_only_presence(watches)) {
			check.flags = COMMAND_IF_PRESENT;
			check.sequence = 0;
		}
		*has_room = batch_builder_add(call->batch, &check);
	}
	if (*has_room && watches->deadline_ms != 0 &&
	    !requires_only_presence(watches) &&
	    require_field(watches, call, has_room, err) != STATUS_OK)
		return err->code;
	if (*has_room)
		batch_builder_end_group(call->batch);
	return STATUS_OK;
}

/* *deadline_ms is 0, except for the hash with the first field to expire. */
static void
code_watch(
    struct watch *watch, uint64_t *deadline_ms, struct state_coder *coder)
{
	STATE_NUMBER(coder, watch->database, UINT8_MAX);
	STATE_NUMBER(coder, watch->sequence, SCRIPT_WATCH_DEADLINE - 1);
	watch->key = state_bytes(coder, watch->key, KEY_BYTES_MAX);
	STATE_NUMBER(coder, *deadline_ms, SCRIPT_WATCH_DEADLINE - 1);
}

static void
encode_watches(const struct resp_watches *watches, struct state_coder *coder)
{
	struct slice rest = key_items(watches);
	struct watch watch;

	(void)state_number(coder, watches->count, WATCHED_KEYS_MAX);
	for (uint32_t i = 0; i < watches->count; i++) {
		bool is_hash = buffer_size(&watches->items) - rest.size ==
		    watches->hash_offset;
		uint64_t deadline_ms = is_hash ? watches->deadline_ms : 0;

		CHECK(take(&rest, &watch));
		code_watch(&watch, &deadline_ms, coder);
	}
}

static void
decode_watches(
    struct resp_watches *watches, unsigned databases, struct state_coder *coder)
{
	uint64_t count = state_number(coder, 0, WATCHED_KEYS_MAX);

	while (watches->count < count) {
		struct watch watch = {0};
		uint64_t deadline_ms = 0;

		code_watch(&watch, &deadline_ms, coder);
		if (!state_require(coder,
			watch.database < databases && watch.key.size > 0 &&
			    watches->key_bytes + watch.key.size <=
				WATCHED_BYTES_MAX))
			return;
		if (deadline_ms != 0)
			set_deadline(watches, deadline_ms);
		append_watch(watches, &watch);
	}
}

void
resp_watches_code(struct resp_session *session,
    const struct watch_account *account, unsigned databases,
    struct state_coder *coder)
{
	if (!state_flag(
		coder, session->is_watching && session->watches != NULL)) {
		/* A WATCH that has failed may have left no list. */
		(void)state_require(
		    coder, !session->is_watching || session->has_lost_watch);
	} else if (coder->is_decoding) {
		session->watches = create_watches(account);
		decode_watches(session->watches, databases, coder);
		update_charge(session);
	} else {
		encode_watches(session->watches, coder);
	}
}

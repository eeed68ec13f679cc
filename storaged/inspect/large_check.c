#include "storaged/inspect/large_check.h"

#include <endian.h>
#include <inttypes.h>
#include <stdio.h>

#include "common/base/buffer.h"
#include "common/base/number_list.h"
#include "common/codec/integer.h"
#include "common/engine/command/key_space.h"
#include "common/engine/command/key_text.h"
#include "common/engine/shard/slot_table.h"
#include "common/engine/types/chunked_string.h"
#include "common/engine/types/hash_fields.h"
#include "common/engine/types/packed.h"
#include "storaged/inspect/deadline_check.h"
#include "storaged/inspect/offline_store.h"
#include "storaged/inspect/offline_tree.h"

struct large_check {
	const struct offline_store *store;
	large_check_callback *on_finding;
	void *context;
	struct slot_table *slots; /* owned; NULL: the store has none */
	unsigned database; /* under way */
	struct number_list listed; /* they will be looked at */
	struct number_list owned; /* they have a key */
	struct large_finding garbage; /* what the version under way may be */
	struct buffer owner; /* of that version, as it is stored */
	struct error failure; /* of a look within a scan */
};

/* Heads */

bool
large_belongs(
    const struct large *large, uint32_t bucket, const struct element *element)
{
	return large_bucket_of(large, element->member) == bucket;
}

static bool
digest_bucket(void *context, const struct offline_part *bucket)
{
	uint64_t *digest = context;
	struct packed rest = bucket->elements;
	struct element element;

	while (packed_next(&rest, &element))
		*digest += offline_tree_digest(&element);
	return true;
}

/* Looks at the elements of an ordered value. */
static enum status
count_tree(const struct large_check *check, struct large_finding *found,
    struct error *err)
{
	struct offline_tree tree;
	uint64_t digest = 0;

	if (offline_tree_read(check->store, &found->head, NULL, NULL, &tree,
		err) != STATUS_OK)
		return err->code;
	found->count = tree.count;
	found->bytes = tree.bytes;
	found->damaged_nodes = tree.damaged_nodes;
	if (tree.damaged_nodes == 0 &&
	    tree.record_count != found->head.record_count)
		found->damaged_nodes++;
	if (!large_has_index(found->head.type))
		return STATUS_OK;
	if (offline_store_buckets(check->store, &found->head, digest_bucket,
		&digest, err) != STATUS_OK)
		return err->code;
	found->damaged_nodes += digest != tree.digest;
	return STATUS_OK;
}

static bool
count_bucket(void *context, const struct offline_part *bucket)
{
	struct large_finding *found = context;
	struct packed rest = bucket->elements;
	struct element element;

	found->has_deadlines |= rest.type == VALUE_TIMED_HASH;
	while (packed_next_live(&rest, 0, &element)) {
		if (!large_belongs(&found->head, bucket->number, &element)) {
			found->stray_count++;
			continue;
		}
		found->count++;
		found->bytes += element_size(rest.type, &element);
	}
	return true;
}

/* A chunk may be newer than the metadata, and end after its length. */
static bool
count_chunk(void *context, const struct entry *entry)
{
	struct large_finding *found = context;
	uint32_t number;
	uint64_t end;

	if (!large_bucket_take(entry->key, &number))
		return true;
	end = (uint64_t)number * STRING_CHUNK_BYTES + entry->value.size;
	found->count++;
	if (end > found->bytes && end <= CHUNKED_STRING_BYTES_MAX)
		found->bytes = end;
	return true;
}

static enum status
count_chunks(const struct large_check *check, struct large_finding *found,
    struct error *err)
{
	struct large_key start = large_bucket_key(found->head.version, 0);
	struct large_key end = large_owner_key(found->head.version + 1);
	const struct offline_scan scan = {
	    .database = ELEMENTS_DATABASE,
	    .range = {large_key_slice(&start), large_key_slice(&end)},
	    .on_entry = count_chunk,
	    .context = found,
	};

	found->bytes = found->head.bytes;
	return offline_store_scan(check->store, &scan, err);
}

/* Whether the key is noted beside the buckets. */
static enum status
find_owner(const struct large_check *check, const struct large_finding *found,
    bool *is_noted, struct error *err)
{
	struct arena memory = {0};
	struct buffer owner = {0};
	struct slice key; /* as it is stored */
	enum status status = offline_store_get(
	    check->store, large_owner_key(found->head.version), &owner, err);

	*is_noted = key_space_place(offline_store_spaces(check->store),
			found->database, found->key, &memory, &key) &&
	    slice_equal(buffer_slice(&owner), key);
	buffer_deinit(&owner);
	arena_deinit(&memory);
	return status;
}

static void
report(const struct large_check *check, struct large_finding *found,
    enum large_fault fault)
{
	found->fault = fault;
	check->on_finding(check->context, found);
}

static enum status
count_elements(const struct large_check *check, struct large_finding *found,
    struct error *err)
{
	if (value_type_is_ordered(found->head.type))
		return count_tree(check, found, err);
	if (value_type_is_bytes(found->head.type))
		return count_chunks(check, found, err);
	found->has_deadlines = large_has_deadlines(&found->head);
	if (offline_store_buckets(check->store, &found->head, count_bucket,
		found, err) != STATUS_OK)
		return err->code;
	return found->has_deadlines
	    ? deadline_check_run(
		  check->store, &found->head, &found->damaged_nodes, err)
	    : STATUS_OK;
}

/* Reports a hash with field deadlines that is missing from their schedule. */
static enum status
check_schedule(const struct large_check *check, struct large_finding *found,
    struct error *err)
{
	struct arena memory = {0};
	struct buffer scheduled = {0};
	struct slice key; /* as it is stored */
	enum status status = STATUS_OK;

	if (check->database == SYSTEM_DATABASE ||
	    !hash_has_deadlines(found->entry.type, found->entry.value))
		return STATUS_OK;
	if (key_space_place(offline_store_spaces(check->store), found->database,
		found->key, &memory, &key))
		status = offline_store_get(check->store,
		    large_field_due_key(
			hash_first_deadline(found->entry.value), key),
		    &scheduled, err);
	if (status == STATUS_OK && buffer_size(&scheduled) == 0)
		report(check, found, LARGE_UNSCHEDULED);
	buffer_deinit(&scheduled);
	arena_deinit(&memory);
	return status;
}

/* A move copies a value in pieces, and may be cancelled between them. */
static bool
may_be_partial(const struct large_check *check, struct slice key)
{
	enum slot_state state = check->slots != NULL && check->database == 0
	    ? slot_table_state(check->slots, key_slot(key))
	    : SLOTS_SERVED;

	return slot_state_is_import(state) || state == SLOTS_PURGING;
}

static bool
on_entry(void *context, const struct entry *entry)
{
	struct large_check *check = context;
	struct large_finding found = {
	    .database = check->database, .key = entry->key, .entry = *entry};
	bool is_noted;

	if (check_schedule(check, &found, &check->failure) != STATUS_OK)
		return false;
	if (!value_type_has_header(entry->type) ||
	    !large_open(entry->value, &found.head))
		return true;
	number_list_add(&check->owned, found.head.version);
	if (may_be_partial(check, entry->key))
		return true;
	if (find_owner(check, &found, &is_noted, &check->failure) !=
		STATUS_OK ||
	    count_elements(check, &found, &check->failure) != STATUS_OK)
		return false;
	/*
	 * A value staged there for a script survives a deletion of all keys,
	 * which removes its elements, and later expires.
	 */
	if (check->database == SYSTEM_DATABASE && !is_noted)
		return true;
	if (found.count != found.head.count ||
	    found.bytes != found.head.bytes || found.stray_count > 0 ||
	    found.damaged_nodes > 0)
		report(check, &found, LARGE_ELEMENTS);
	if (!is_noted)
		report(check, &found, LARGE_UNOWNED);
	if (!number_list_has(&check->listed, found.head.version))
		report(check, &found, LARGE_UNLISTED);
	return true;
}

static enum status
check_heads(struct large_check *check, struct error *err)
{
	const struct offline_scan scan = {
	    .database = check->database,
	    .now_ms = offline_store_clock_ms(check->store),
	    .on_entry = on_entry,
	    .context = check,
	    .failure = &check->failure,
	};

	return offline_store_scan(check->store, &scan, err);
}

/* Auxiliary entries */

static bool
on_due(void *context, const struct entry *entry)
{
	struct large_check *check = context;
	uint64_t version;
	uint64_t due_ms;

	if (large_due_take(entry->key, &due_ms, &version))
		number_list_add(&check->listed, version);
	return true;
}

/* Reports the version that was under way, if it is garbage. */
static void
end_version(struct large_check *check)
{
	const struct key_spaces *spaces = offline_store_spaces(check->store);
	struct large_finding *garbage = &check->garbage;
	struct slice owner = buffer_slice(&check->owner);
	int database = key_space_database(spaces, owner);

	if (garbage->count > 0 &&
	    !number_list_has(&check->owned, garbage->head.version) &&
	    !number_list_has(&check->listed, garbage->head.version)) {
		garbage->database = database < 0 ? 0 : (unsigned)database;
		garbage->key =
		    key_space_strip(spaces, garbage->database, owner);
		report(check, garbage, LARGE_GARBAGE);
	}
	*garbage = (struct large_finding){0};
	buffer_clear(&check->owner, SIZE_MAX);
}

/* Of each version its owner comes, and then its buckets. */
static bool
on_version(void *context, const struct entry *entry)
{
	struct large_check *check = context;
	struct large_finding *garbage = &check->garbage;
	struct large_key owner = large_owner_key(garbage->head.version);
	struct slice rest = entry->key;
	uint64_t version;
	uint32_t bucket;
	uint8_t first;

	if (!slice_starts_with(entry->key, large_key_slice(&owner))) {
		end_version(check);
		if (!u8_take(&rest, &first) || !u64_take(&rest, &version))
			return true;
		garbage->head.version = be64toh(version);
	}
	if (large_bucket_take(entry->key, &bucket))
		garbage->count++;
	else
		buffer_append_slice(&check->owner, entry->value);
	return true;
}

/* First come the times at which versions are due, then what these have. */
static enum status
scan_beside(struct large_check *check, bool is_due, struct error *err)
{
	struct large_key first = large_owner_key(0);
	struct large_key end = large_field_due_bound(0);
	struct slice border = large_key_slice(&first);
	const struct offline_scan scan = {
	    .database = ELEMENTS_DATABASE,
	    .range = {is_due ? SLICE_EMPTY : border,
		is_due ? border : large_key_slice(&end)},
	    .on_entry = is_due ? on_due : on_version,
	    .context = check,
	};

	return offline_store_scan(check->store, &scan, err);
}

enum status
large_check_run(const struct offline_store *store,
    large_check_callback *on_finding, void *context, struct error *err)
{
	struct large_check check = {
	    .store = store, .on_finding = on_finding, .context = context};
	enum status status = offline_store_slots(store, &check.slots, err);

	if (status == STATUS_OK)
		status = scan_beside(&check, true, err);
	number_list_sort(&check.listed);
	for (; status == STATUS_OK && check.database <= SYSTEM_DATABASE;
	     check.database++)
		status = check_heads(&check, err);
	number_list_sort(&check.owned);
	if (status == STATUS_OK)
		status = scan_beside(&check, false, err);
	if (status == STATUS_OK)
		end_version(&check);
	slot_table_close(check.slots);
	number_list_deinit(&check.listed);
	number_list_deinit(&check.owned);
	buffer_deinit(&check.owner);
	return status;
}

/* Formats the description that follows the key. */
static void
fault_text(const struct large_finding *finding, char *out, size_t size)
{
	const char *type = value_type_is_opaque(finding->head.type)
	    ? "value"
	    : value_type_name(finding->head.type);

	switch (finding->fault) {
	case LARGE_ELEMENTS:
		if (finding->head.is_detached) {
			snprintf(out, size,
			    "a %s of %" PRIu64 " bytes, which are missing",
			    type, finding->head.bytes);
			return;
		}
		if (finding->head.type == VALUE_CHUNKED_STRING) {
			snprintf(out, size,
			    "a string of %" PRIu64 " bytes in %" PRIu64
			    " chunks, of which %" PRIu64
			    " are present; missing "
			    "chunks read as zeroes",
			    finding->head.bytes, finding->head.count,
			    finding->count);
			return;
		}
		if (value_type_is_ordered(finding->head.type)) {
			snprintf(out, size,
			    "a %s of %" PRIu64 " elements, of which %" PRIu64
			    " can be read; %" PRIu64
			    " of its parts are missing or inconsistent",
			    type, finding->head.count, finding->count,
			    finding->damaged_nodes);
			return;
		}
		snprintf(out, size,
		    "a %s of %" PRIu64 " elements in %" PRIu64
		    " bytes, of which %" PRIu64 " in %" PRIu64
		    " bytes are present, and %" PRIu64 " are misplaced%s",
		    type, finding->head.count, finding->head.bytes,
		    finding->count, finding->bytes, finding->stray_count,
		    finding->damaged_nodes > 0
			? "; its index of field deadlines is inconsistent"
			: "");
		return;
	case LARGE_UNOWNED:
		snprintf(out, size,
		    "a %s whose elements are not marked as in use, and may be "
		    "deleted",
		    type);
		return;
	case LARGE_UNLISTED:
		snprintf(out, size,
		    "a %s whose elements will not be deleted when it expires",
		    type);
		return;
	case LARGE_GARBAGE:
		snprintf(out, size,
		    "%" PRIu64 " leftover buckets of a previous value, which "
		    "will never be collected",
		    finding->count);
		return;
	case LARGE_UNSCHEDULED:
		snprintf(out, size,
		    "a hash whose fields will not be deleted when they expire");
		return;
	}
}

void
large_finding_text(
    const struct large_finding *finding, char out[LARGE_FINDING_BYTES])
{
	char key[KEY_TEXT_BYTES];
	char fault[LARGE_FINDING_BYTES - KEY_TEXT_BYTES - 40];

	fault_text(finding, fault, sizeof(fault));
	if (finding->key.size == 0)
		snprintf(out, LARGE_FINDING_BYTES,
		    "a key that cannot be identified: %s", fault);
	else
		snprintf(out, LARGE_FINDING_BYTES, "key %s of database %u: %s",
		    key_text(finding->key, key), finding->database, fault);
}

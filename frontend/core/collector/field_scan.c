#include "frontend/core/collector/field_scan.h"

#include "common/base/check.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/lsm/view/view_scan.h"
#include "common/engine/shard/slot_table.h"
#include "common/engine/types/field_change.h"
#include "common/engine/types/hash_fields.h"
#include "common/engine/reader/buckets.h"
#include "common/engine/reader/key_reader.h"

/* storaged applies a round in about 10 ms, while other writes wait. */
#define ROUND_FIELDS_MAX 1024u
#define ROUND_BYTES_MAX (256u << 10)
#define INLINE_COST_FIELDS 2u

#define PAGE_ENTRIES_MAX (ROUND_FIELDS_MAX / INLINE_COST_FIELDS)
#define STEPS_MAX 65536u

/* The buckets of the fields that one RECLAIM deletes from a large hash. */
struct expired_fields {
	const struct large *large;
	uint64_t cutoff_ms;
	uint32_t buckets[RECLAIM_FIELDS_MAX];
	unsigned count;
};

static bool
add_expired(void *context, uint64_t rank, const struct element *field)
{
	struct expired_fields *expired = context;
	const struct large *large = expired->large;

	if (score_load(field->value) > (double)expired->cutoff_ms)
		return false;
	expired->buckets[expired->count++] =
	    large_bucket_of(large, field->member);
	return expired->count < RECLAIM_FIELDS_MAX &&
	    expired->count * (large->bytes / large->count) < RECLAIM_BYTES_MAX;
}

static enum status
read_expired(
    struct buckets *buckets, struct expired_fields *expired, struct error *err)
{
	const struct tree_nodes nodes = {
	    .context = buckets, .get = buckets_get_node};
	const struct tree tree = large_deadline_tree(&buckets->large, &nodes);
	const struct tree_range all = {.end = tree.count};
	struct packed ignored;

	if (tree_visit(&tree, &all, add_expired, expired, err) != STATUS_OK)
		return err->code;
	for (unsigned i = 0; i < expired->count; i++)
		if (buckets_open(buckets, expired->buckets[i], &ignored, err) !=
		    STATUS_OK)
			return err->code;
	return STATUS_OK;
}

/* Reads what a RECLAIM of the hash changes, and adds its cost to the round. */
static enum status
prepare(struct key_reader *keys, struct slice value, uint64_t cutoff_ms,
    struct garbage_round *round, struct error *err)
{
	struct buckets buckets = {
	    .context = keys, .get = key_reader_get_elements};
	struct expired_fields expired = {
	    .large = &buckets.large, .cutoff_ms = cutoff_ms};
	struct arena memory = {0};
	enum status status = STATUS_OK;

	if (!hash_is_expired(value, cutoff_ms) &&
	    large_open(arena_dup(&memory, value), &buckets.large))
		status = read_expired(&buckets, &expired, err);
	arena_deinit(&memory);
	round->field_count += expired.count;
	return status;
}

static void
add_reclaim(const struct key_reader *keys, struct slice stored_key,
    const struct field_change *reclaim, struct garbage_round *round)
{
	struct key_spaces spaces = view_reader_spaces(keys->view);
	int database = key_space_database(&spaces, stored_key);
	struct command command = {.op = COMMAND_ELEMENTS};
	struct buffer mutation = {0};

	if (database < 0 || database >= (int)SYSTEM_DATABASE ||
	    stored_key.size == 0)
		return;
	field_change_begin(&mutation, reclaim);
	command.database = (uint8_t)database;
	command.key = key_space_strip(&spaces, command.database, stored_key);
	command.value = buffer_slice(&mutation);
	command.delta = elements_rules(command.value);
	CHECK(batch_builder_add(&round->writes, &command));
	batch_builder_end_group(&round->writes);
	round->field_count += INLINE_COST_FIELDS;
	buffer_deinit(&mutation);
}

/* Adds a RECLAIM if the entry of the schedule is due, or stale. */
static enum status
check_hash(struct key_reader *keys, struct slice stored_key,
    const struct field_change *reclaim, struct garbage_round *round,
    struct error *err)
{
	struct entry entry;
	enum lookup lookup;
	bool is_current;

	if (view_reader_find(keys->view, stored_key, &entry, &lookup, err) !=
	    STATUS_OK)
		return err->code;
	is_current = lookup == LOOKUP_FOUND &&
	    hash_has_deadlines(entry.type, entry.value) &&
	    hash_first_deadline(entry.value) == reclaim->due_ms;
	/* A key that a wrong clock has expired may return with its fields. */
	if (is_current && !entry_is_expired(&entry, reclaim->time_ms)) {
		if (reclaim->due_ms > reclaim->time_ms ||
		    entry_is_expired(&entry, view_reader_now_ms(keys->view))) {
			round->kept_count++;
			return STATUS_OK;
		}
		if (prepare(keys, entry.value, reclaim->time_ms, round, err) !=
		    STATUS_OK)
			return err->code;
	}
	add_reclaim(keys, stored_key, reclaim, round);
	return STATUS_OK;
}

/* For any other foreign key, a RECLAIM deletes the entry of the schedule. */
static bool
is_kept_foreign(const struct view_reader *view, struct slice stored_key)
{
	const struct key_spaces spaces = view_reader_spaces(view);

	return view_reader_is_foreign(view, stored_key) &&
	    slot_state_keeps_keys(slot_table_state_stored(
		view_reader_slots(view), &spaces, stored_key));
}

/* Checks the entries of a page while the round has room; returns how many. */
static size_t
check_page(struct key_reader *keys, const struct view_scan_page *page,
    uint64_t cutoff_ms, uint64_t *first_ms, struct garbage_round *round)
{
	struct field_change reclaim = {.op = ELEMENTS_RECLAIM,
	    .flags = FIELD_ABSOLUTE,
	    .time_ms = cutoff_ms};
	struct error ignored;
	size_t done = 0;

	while (done < page->count && round->field_count < ROUND_FIELDS_MAX &&
	    batch_builder_commands_bytes(&round->writes) < ROUND_BYTES_MAX) {
		const struct entry *entry = &page->entries[done++];

		if (!large_field_due_decode(
			key_reader_strip(keys, ELEMENTS_DATABASE, entry->key),
			&reclaim.due_ms))
			continue;
		round->checked_count++;
		/* A sweep finds the hash if its slot is served again. */
		if (is_kept_foreign(keys->view, entry->value)) {
			round->kept_count++;
			continue;
		}
		if (reclaim.due_ms < *first_ms)
			*first_ms = reclaim.due_ms;
		if (check_hash(keys, entry->value, &reclaim, round, &ignored) !=
		    STATUS_OK)
			round->has_leftovers = true;
	}
	return done;
}

uint64_t
field_scan_run(struct key_reader *keys, uint64_t cutoff_ms,
    struct garbage_pass *pass, struct garbage_round *round)
{
	static const struct view_scan_limits limits = {
	    .entries_max = PAGE_ENTRIES_MAX,
	    .bytes_max = ROUND_BYTES_MAX,
	    .steps_max = STEPS_MAX};
	struct large_key first = large_field_due_bound(pass->from_ms);
	struct large_key end = large_field_due_bound(pass->end_ms);
	struct key_range range = {
	    large_key_slice(&first), large_key_slice(&end)};
	struct view_scan_page page = {0};
	struct view_scan *due = NULL;
	struct buffer cursor = {0};
	uint64_t first_ms = UINT64_MAX;
	struct error ignored;

	if (buffer_size(&pass->cursor) > 0)
		range.start = buffer_slice(&pass->cursor);
	if (key_reader_scan(keys, ELEMENTS_DATABASE, &range, &due, &ignored) ==
		STATUS_OK &&
	    view_scan_read(due, &limits, &page, &ignored) == STATUS_OK) {
		size_t done =
		    check_page(keys, &page, cutoff_ms, &first_ms, round);

		if (done < page.count || !page.is_end)
			buffer_append_slice(&cursor,
			    key_reader_strip(keys, ELEMENTS_DATABASE,
				done < page.count ? page.entries[done].key
						  : view_scan_resume_key(due)));
	} else {
		round->has_leftovers = true;
	}
	view_scan_close(due);
	buffer_deinit(&pass->cursor);
	pass->cursor = cursor;
	return first_ms;
}

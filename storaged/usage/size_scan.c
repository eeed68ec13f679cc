#include "storaged/usage/size_scan.h"

#include "common/base/arena.h"
#include "common/base/failure_timeout.h"
#include "common/engine/lsm/view/view_scan.h"
#include "common/os/clock.h"
#include "common/engine/quota/key_parts.h"

/* Entries between two looks at the clock. */
#define STEPS_MAX 8192u

/* The time that one run spends on cold writes. */
#define LOOKUPS_MS failure_timeout(SILENCE_OF_WORKER, 100)

struct visit {
	struct key_spaces spaces;
	struct scan_part *part;
};

static bool
count_entry(void *context, const struct entry *entry)
{
	struct visit *visit = context;
	struct scan_part *part = visit->part;
	struct size_part parts[KEY_PARTS_MAX];
	size_t count = key_parts_split(
	    key_space_strip(&visit->spaces, part->database, entry->key), entry,
	    parts);

	for (size_t i = 0; i < count; i++) {
		uint64_t deadline_ms = parts[i].deadline_ms;

		if (deadline_ms > part->found.time_ms &&
		    !part->keeps_deadlines) {
			if (deadline_ms < part->first_deadline_ms)
				part->first_deadline_ms = deadline_ms;
			parts[i].deadline_ms = 0;
		}
		live_size_add(&part->found, &parts[i], 1);
	}
	return true;
}

static enum scan_outcome
read_range(const struct size_scan *scan, struct view_scan *entries,
    struct visit *visit, uint64_t end_ms)
{
	struct error ignored;
	bool is_end;

	do {
		if (view_scan_visit(entries, STEPS_MAX, count_entry, visit,
			&is_end, &ignored) != STATUS_OK)
			return SCAN_FAILED;
		if (is_end)
			return SCAN_COMPLETE;
	} while (
	    clock_monotonic_ms(scan->reader.clock) < end_ms && !*scan->stop);
	buffer_clear(&visit->part->cursor, 0);
	buffer_append_slice(
	    &visit->part->cursor, view_scan_resume_key(entries));
	return SCAN_PARTIAL;
}

static enum scan_outcome
read_part(const struct size_scan *scan, struct view_reader *reader,
    struct scan_part *part, uint64_t end_ms)
{
	static const struct key_range all;
	struct visit visit = {view_reader_spaces(reader), part};
	enum scan_outcome outcome = SCAN_FAILED;
	struct view_scan *entries = NULL;
	struct arena memory = {0};
	struct key_range range;
	struct error ignored;

	part->first_deadline_ms = UINT64_MAX;
	if (!key_space_range(
		&visit.spaces, part->database, &all, &memory, &range)) {
		outcome = SCAN_COMPLETE;
	} else if (view_reader_scan(reader,
		       buffer_size(&part->cursor) > 0
			   ? buffer_slice(&part->cursor)
			   : range.start,
		       range.end, &entries, &ignored) == STATUS_OK) {
		view_scan_backdate(
		    entries, scan->sequence, part->found.time_ms);
		outcome = read_range(scan, entries, &visit, end_ms);
	}
	view_scan_close(entries);
	arena_deinit(&memory);
	return outcome;
}

/* A flush since a write may have dropped the value that it replaced. */
static void
look_up_cold_writes(
    struct size_scan *scan, struct view_reader *reader, uint64_t horizon)
{
	const struct clock *clock = scan->reader.clock;
	uint64_t end_ms = clock_monotonic_ms(clock) + LOOKUPS_MS;
	size_t count = cold_writes_count(&scan->cold);

	for (size_t i = 0;
	     i < count && clock_monotonic_ms(clock) < end_ms && !*scan->stop;
	     i++) {
		struct cold_write write = cold_writes_get(&scan->cold, i);
		struct error ignored;
		enum lookup lookup;
		struct entry old;

		if (write.sequence > horizon &&
		    view_reader_find_at(reader, write.key, write.sequence - 1,
			&old, &lookup, &ignored) == STATUS_OK)
			cold_writes_resolve(&scan->cold, i,
			    lookup == LOOKUP_FOUND && old.kind == ENTRY_PUT
				? &old
				: NULL);
	}
}

void
scan_part_deinit(struct scan_part *part)
{
	buffer_deinit(&part->cursor);
	live_size_clear(&part->found);
}

void
size_scan_run(struct size_scan *scan)
{
	const struct clock *clock = scan->reader.clock;
	struct view_reader *reader = view_reader_create(&scan->reader);
	struct error ignored;
	bool is_open = view_reader_refresh(reader, &ignored) == STATUS_OK;
	uint64_t horizon = view_reader_horizon(reader).sequence;
	uint64_t now_ms;
	uint64_t end_ms;

	if (is_open)
		look_up_cold_writes(scan, reader, horizon);
	now_ms = clock_monotonic_ms(clock);
	end_ms = now_ms + scan->duration_ms;
	scan->is_snapshot_newer = horizon > scan->sequence;
	if (scan->is_snapshot_newer)
		scan->sequence = horizon;
	for (size_t i = 0; i < scan->part_count && now_ms < end_ms; i++) {
		struct scan_part *part = &scan->parts[i];
		uint64_t begun_ms = now_ms;

		part->outcome = is_open ? read_part(scan, reader, part, end_ms)
					: SCAN_FAILED;
		now_ms = clock_monotonic_ms(clock);
		part->elapsed_ms = now_ms - begun_ms;
	}
	view_reader_close(reader);
}

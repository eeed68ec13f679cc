#include "storaged/backup/backup_retention.h"

#include <string.h>

#include "common/base/arithmetic.h"
#include "storaged/backup/backup_folder.h"

/* A wrong time zone is the smallest common error of a clock. */
#define JUMP_S_MIN 3600

/* Visits those backups of one store whose times are plausible, oldest first. */
struct walk {
	const struct backup_list *list;
	const struct backup *subject; /* any backup of the store */
	uint64_t now_s;
	size_t next;
	uint64_t latest_s;
};

/*
 * Skips a time in the future, or before an earlier backup's: the clock was
 * wrong. Skips a stale backup too, because its data is older than its time.
 */
static const struct backup *
next_backup(struct walk *walk)
{
	while (walk->next < walk->list->count) {
		const struct backup *backup =
		    &walk->list->backups[walk->next++];

		if ((walk->subject->is_closed ||
			memcmp(backup->store_id, walk->subject->store_id,
			    STORE_ID_BYTES) == 0) &&
		    !backup->is_stale && backup->made_s <= walk->now_s &&
		    backup->made_s > walk->latest_s) {
			walk->latest_s = backup->made_s;
			return backup;
		}
	}
	return NULL;
}

/* Returns how much of the time since `start_s` may be a jump of the clock. */
static uint64_t
measure_jump(struct walk walk, uint64_t start_s)
{
	const struct backup *backup = next_backup(&walk);
	uint64_t longest_s = 0;
	uint64_t second_s = 0;

	while (backup != NULL) {
		const struct backup *next = next_backup(&walk);
		uint64_t end_s = next != NULL ? next->made_s : walk.now_s;
		uint64_t pause_s = end_s - backup->made_s;

		if (end_s > start_s && pause_s > longest_s) {
			second_s = u64_max(second_s, longest_s);
			longest_s = pause_s;
		} else if (end_s > start_s) {
			second_s = u64_max(second_s, pause_s);
		} else {
			/* Only the last of the pauses before the period. */
			second_s = pause_s;
		}
		backup = next;
	}
	return longest_s >= JUMP_S_MIN ? u64_excess(longest_s, second_s) : 0;
}

void
backup_retention_schedule(
    struct backup_retention *retention, uint64_t interval_s)
{
	uint64_t span_s;

	if (__builtin_mul_overflow(
		u64_excess(retention->count, 1), interval_s, &span_s))
		span_s = UINT64_MAX;
	retention->period_s = u64_max(retention->period_s, span_s);
}

bool
backup_retention_keeps(const struct backup_retention *retention,
    const struct backup_list *list, const struct backup *backup, uint64_t now_s)
{
	struct walk walk = {.list = list, .subject = backup, .now_s = now_s};
	uint64_t start_s = u64_excess(now_s, retention->period_s);
	const struct backup *other;

	if (backup_list_keeps(list, backup, u64_max(retention->count, 1)))
		return true;
	if (retention->period_s == 0)
		return false;
	start_s = u64_excess(start_s, measure_jump(walk, start_s));
	while ((other = next_backup(&walk)) != NULL && other->made_s <= start_s)
		if (other > backup)
			return false;
	return true;
}

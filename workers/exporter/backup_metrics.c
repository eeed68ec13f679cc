#include "workers/exporter/backup_metrics.h"

#include "common/store/backup_target_file.h"
#include "common/metrics/families.h"

static void
append_times(struct buffer *out, const struct backup_target_list *targets)
{
	static const enum family times[] = {FAMILY_TARGET_LAST,
	    FAMILY_TARGET_RESTORABLE, FAMILY_TARGET_FILES_CHECKED,
	    FAMILY_TARGET_OVERDUE, FAMILY_TARGET_CHECKED};

	for (size_t f = 0; f < sizeof(times) / sizeof(times[0]); f++) {
		family_begin(out, times[f]);
		for (size_t i = 0; i < targets->count; i++) {
			const struct backup_target *target =
			    &targets->targets[i];
			const uint64_t values[] = {target->backup_s,
			    target->restorable_s,
			    backup_target_files_checked_s(target),
			    backup_target_overdue_s(target), target->checked_s};

			family_sample(out, times[f],
			    FAMILY_LABELS(target->name), values[f]);
		}
	}
}

static void
append_failures(struct buffer *out, const struct backup_target_list *targets)
{
	static const char *const steps[BACKUP_STEP_COUNT] = {
	    [BACKUP_STEP_BACKUP] = "backup",
	    [BACKUP_STEP_CHECK] = "check",
	    [BACKUP_STEP_PRUNE] = "prune",
	};

	family_begin(out, FAMILY_TARGET_FAILING);
	for (size_t i = 0; i < targets->count; i++) {
		const struct backup_target *target = &targets->targets[i];

		for (size_t step = 0; step < BACKUP_STEP_COUNT; step++)
			family_sample(out, FAMILY_TARGET_FAILING,
			    FAMILY_LABELS(target->name, steps[step]),
			    target->failures[step][0] != '\0');
	}
}

static void
append_recurrence(struct buffer *out, const struct backup_target_list *targets)
{
	family_begin(out, FAMILY_TARGET_RECURRING);
	for (size_t i = 0; i < targets->count; i++) {
		const struct backup_target *target = &targets->targets[i];

		family_sample(out, FAMILY_TARGET_RECURRING,
		    FAMILY_LABELS(target->name),
		    backup_target_is_recurring(target));
	}
}

static void
append_followers(struct buffer *out, const struct backup_target_list *targets)
{
	family_begin(out, FAMILY_FOLLOW_UP);
	for (size_t i = 0; i < targets->count; i++) {
		const struct backup_target *target = &targets->targets[i];

		if (target->is_followed)
			family_sample(out, FAMILY_FOLLOW_UP,
			    FAMILY_LABELS(target->name),
			    target->is_follow_running);
	}
}

void
backup_metrics_append(
    struct buffer *out, const struct backup_target_list *targets)
{
	if (targets->count == 0)
		return;
	append_times(out, targets);
	append_failures(out, targets);
	append_recurrence(out, targets);
	append_followers(out, targets);
}

#include "common/store/backup_status.h"

#include "common/base/arithmetic.h"
#include "common/codec/json_text.h"
#include "common/os/time_note.h"

/* Returns the bucket that gets the archive, or that got it last; or NULL. */
static const struct backup_target *
find_followed(const struct backup_target_list *list)
{
	const struct backup_target *found = NULL;

	for (size_t i = 0; i < list->count; i++) {
		const struct backup_target *target = &list->targets[i];

		if (target->is_followed && target->is_follow_running)
			return target;
		if (target->is_followed &&
		    (found == NULL || target->checked_s > found->checked_s))
			found = target;
	}
	return found;
}

void
backup_status_read(const char *data_directory,
    struct backup_target_list *targets, struct archive_state *archive)
{
	const struct backup_target *bucket;

	backup_target_list_read(data_directory, targets);
	archive_state_read(data_directory, archive);
	bucket = find_followed(targets);
	if (archive->uploaded_s == 0 || bucket == NULL)
		return;
	archive->gap_s = time_note_read(data_directory, ARCHIVE_GAP_NAME);
	if (archive->gap_s <= bucket->backup_s)
		archive->gap_s = 0;
	if (bucket->broken_s == 0)
		return;
	archive->gap_s = u64_max(archive->gap_s, bucket->broken_s);
	archive->uploaded_s = u64_min(archive->uploaded_s,
	    u64_max(bucket->restorable_s, ARCHIVE_NOTHING_UPLOADED_S));
}

uint64_t
backup_status_archive_checked_s(const struct backup_target_list *targets)
{
	const struct backup_target *bucket = find_followed(targets);

	return bucket != NULL ? backup_target_files_checked_s(bucket) : 0;
}

void
backup_status_append_targets(struct buffer *out,
    const struct backup_target_list *targets, uint64_t now_s)
{
	buffer_append_byte(out, '[');
	for (size_t i = 0; i < targets->count; i++) {
		const struct backup_target *target = &targets->targets[i];
		char problem[BACKUP_TARGET_PROBLEM_BYTES];

		backup_target_problem(target, now_s, problem);
		buffer_printf(out, "%s{\"followed\":%s,\"scheduled\":%s",
		    i > 0 ? "," : "", target->is_followed ? "true" : "false",
		    target->every_s > 0 ? "true" : "false");
		buffer_printf(out, ",\"rivals\":%s",
		    target->has_rivals ? "true" : "false");
		json_member_text(out, "target", target->name);
		json_member_number(out, "backup_s", target->backup_s);
		json_member_number(out, "restorable_s", target->restorable_s);
		json_member_number(out, "checked_s", target->checked_s);
		json_member_number(out, "files_checked_s",
		    backup_target_files_checked_s(target));
		json_member_text(out, "problem", problem);
		buffer_append_byte(out, '}');
	}
	buffer_append_byte(out, ']');
}

#include "common/store/backup_target.h"

#include <string.h>

#include "common/codec/checksum.h"
#include "common/codec/integer.h"
#include "common/os/file_system.h"
#include "common/os/time_note.h"
#include "common/store/backup_status.h"
#include "tests/support/golden.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

#define NOW_S 1797822000

static const struct backup_target healthy = {
    .name = "s3://backups/shop",
    .is_followed = true,
    .every_s = 86400,
    .made_s = NOW_S - 100,
    .root_id = 7,
    .checked_s = NOW_S - 5,
    .backup_s = NOW_S - 100,
    .restorable_s = NOW_S - 20,
    .is_follow_running = true,
};

static void
a_record_has_its_golden_bytes_and_detects_damage(void)
{
	struct backup_target target = healthy;
	uint8_t bytes[BACKUP_TARGET_BYTES];
	uint8_t again[BACKUP_TARGET_BYTES];
	struct slice slice = slice_of(bytes, sizeof(bytes));
	struct error err;

	target.broken_s = NOW_S - 6;
	backup_target_set_result(
	    &target, BACKUP_STEP_BACKUP, &(struct error){.text = "one"});
	backup_target_set_result(
	    &target, BACKUP_STEP_CHECK, &(struct error){.text = "two"});
	backup_target_set_result(
	    &target, BACKUP_STEP_PRUNE, &(struct error){.text = "three"});
	backup_target_encode(&target, bytes);
	golden_compare("backup-target", slice);
	ASSERT_OK(backup_target_decode(slice, &target, &err), &err);
	backup_target_encode(&target, again);
	CU_ASSERT_EQUAL(memcmp(bytes, again, sizeof(bytes)), 0);
	bytes[8]++;
	CU_ASSERT_EQUAL(
	    backup_target_decode(slice, &target, &err), STATUS_CORRUPT);
	u64_store(bytes + 2040, hash64(slice_of(bytes, 2040)));
	CU_ASSERT_EQUAL(
	    backup_target_decode(slice, &target, &err), STATUS_VERSION);
}

static bool
has_problem(
    const struct backup_target *target, uint64_t now_s, const char *text)
{
	char problem[BACKUP_TARGET_PROBLEM_BYTES];

	backup_target_problem(target, now_s, problem);
	return strcmp(problem, text) == 0;
}

static void
a_claim_expires_when_nobody_renews_it(void)
{
	struct backup_target target = healthy;

	CU_ASSERT_TRUE(has_problem(&target, NOW_S, ""));
	CU_ASSERT_TRUE(has_problem(&target, NOW_S + 900,
	    "kvctl backup follow has stopped checking the bucket"));
	target.is_followed = false;
	CU_ASSERT_TRUE(has_problem(&target, target.backup_s + 2 * 86400, ""));
	CU_ASSERT_TRUE(has_problem(&target, target.backup_s + 2 * 86400 + 1,
	    "the next backup is overdue"));
	target.every_s = 1;
	CU_ASSERT_TRUE(has_problem(&target, target.backup_s + 3600, ""));
}

static struct archive_state
read_archive(const char *directory, const struct backup_target *target)
{
	struct backup_target_file *file;
	struct backup_target_list list;
	struct archive_state state;
	struct error err;

	ASSERT_OK(backup_target_file_open(directory, target->name, &file, &err),
	    &err);
	*backup_target_file_begin(file) = *target;
	ASSERT_OK(backup_target_file_commit(file, &err), &err);
	backup_target_file_close(file);
	backup_status_read(directory, &list, &state);
	CU_ASSERT_EQUAL(list.count, 1);
	backup_target_list_deinit(&list);
	return state;
}

static void
an_uploaded_archive_is_judged_by_its_bucket(void)
{
	struct file_system *fs = file_system_real();
	struct backup_target target = healthy;
	struct scratch scratch;

	scratch_init(&scratch);
	time_note_write(fs, scratch.path, ARCHIVE_UPLOADED_NAME, NOW_S);
	time_note_write(fs, scratch.path, ARCHIVE_GAP_NAME, NOW_S - 50);
	/* A backup in another place does not close the bucket's gap. */
	time_note_write(fs, scratch.path, BACKUP_NOTE_NAME, NOW_S);
	CU_ASSERT_EQUAL(read_archive(scratch.path, &target).gap_s, NOW_S - 50);
	target.backup_s = NOW_S - 40;
	CU_ASSERT_EQUAL(read_archive(scratch.path, &target).gap_s, 0);
	CU_ASSERT_EQUAL(read_archive(scratch.path, &target).uploaded_s, NOW_S);
	target.broken_s = NOW_S - 5;
	CU_ASSERT_EQUAL(read_archive(scratch.path, &target).gap_s, NOW_S - 5);
	CU_ASSERT_EQUAL(
	    read_archive(scratch.path, &target).uploaded_s, NOW_S - 20);
	scratch_deinit(&scratch);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_record_has_its_golden_bytes_and_detects_damage),
	    SUITE_CASE(a_claim_expires_when_nobody_renews_it),
	    SUITE_CASE(an_uploaded_archive_is_judged_by_its_bucket),
	};

	return suite_run(
	    "backup_target", cases, SUITE_COUNT(cases), argc, argv);
}

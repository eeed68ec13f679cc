#include "common/os/archive_state.h"

#include "common/os/file_system.h"
#include "common/os/time_note.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

#define NOW_S 1000000

static void
note(const struct scratch *scratch, const char *name, uint64_t time_s)
{
	time_note_write(file_system_real(), scratch->path, name, time_s);
}

static bool
is_well(const struct scratch *scratch)
{
	struct archive_state state;

	archive_state_read(scratch->path, &state);
	return archive_state_trouble(&state, NOW_S * 1000)[0] == '\0';
}

static void
an_archive_that_is_minutes_old_is_trouble(void)
{
	struct scratch scratch;

	scratch_init(&scratch);
	CU_ASSERT_FALSE(is_well(&scratch));
	note(&scratch, ARCHIVED_NAME, NOW_S - 10);
	/* The archiver has started, and has never succeeded. */
	CU_ASSERT_FALSE(is_well(&scratch));
	note(&scratch, ARCHIVE_SYNCED_NAME, NOW_S - 10);
	CU_ASSERT_TRUE(is_well(&scratch));
	note(&scratch, ARCHIVED_NAME, NOW_S - 301);
	CU_ASSERT_FALSE(is_well(&scratch));
	/* Unless it is to be so old. */
	note(&scratch, ARCHIVE_INTERVAL_NAME, 3600);
	CU_ASSERT_TRUE(is_well(&scratch));
	scratch_deinit(&scratch);
}

static void
the_upload_counts_once_there_is_one(void)
{
	struct archive_state state;
	struct scratch scratch;

	scratch_init(&scratch);
	note(&scratch, ARCHIVED_NAME, NOW_S);
	note(&scratch, ARCHIVE_UPLOADED_NAME, NOW_S - 301);
	CU_ASSERT_FALSE(is_well(&scratch));
	archive_state_read(scratch.path, &state);
	CU_ASSERT_EQUAL(archive_state_complete_s(&state), NOW_S - 301);
	note(&scratch, ARCHIVE_UPLOADED_NAME, NOW_S - 10);
	CU_ASSERT_TRUE(is_well(&scratch));
	scratch_deinit(&scratch);
}

static void
a_gap_is_trouble_until_there_is_a_later_backup(void)
{
	struct archive_state state;
	struct scratch scratch;
	struct error err;

	scratch_init(&scratch);
	note(&scratch, ARCHIVED_NAME, NOW_S);
	note(&scratch, BACKUP_NOTE_NAME, NOW_S - 100);
	ASSERT_OK(time_note_replace(file_system_real(), scratch.path,
		      ARCHIVE_GAP_NAME, NOW_S - 50, &err),
	    &err);
	CU_ASSERT_FALSE(is_well(&scratch));
	archive_state_read(scratch.path, &state);
	CU_ASSERT_EQUAL(state.gap_s, NOW_S - 50);
	note(&scratch, BACKUP_NOTE_NAME, NOW_S - 20);
	CU_ASSERT_TRUE(is_well(&scratch));
	scratch_deinit(&scratch);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(an_archive_that_is_minutes_old_is_trouble),
	    SUITE_CASE(the_upload_counts_once_there_is_one),
	    SUITE_CASE(a_gap_is_trouble_until_there_is_a_later_backup),
	};

	return suite_run(
	    "archive_state", cases, SUITE_COUNT(cases), argc, argv);
}

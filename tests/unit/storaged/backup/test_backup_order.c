#include "storaged/backup/backup_order.h"

#include <sys/stat.h>

#include "common/os/file.h"
#include "common/store/store_layout.h"
#include "storaged/backup/backup_folder.h"
#include "storaged/manifest/catalog.h"
#include "storaged/manifest/manifest.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

static const uint8_t store_id[STORE_ID_BYTES] = "the store";
static struct scratch scratch;

/* Makes one with all up to that sequence, as this release or an older one. */
static void
make(const char *name, uint64_t sequence, bool is_older)
{
	struct catalog catalog = {.recovery.sequence = sequence};
	struct file_system *fs = file_system_real();
	uint8_t identity[STORE_IDENTITY_BYTES];
	struct backup_draft draft;
	struct backup_list list;
	char path[PATH_BYTES_MAX];
	struct error err;

	ASSERT_OK(backup_list_read(scratch.path, &list, &err), &err);
	ASSERT_OK(backup_draft_begin(&draft, scratch.path, name, &err), &err);
	if (!is_older)
		ASSERT_OK(
		    backup_order_note(draft.path, name, &list, &err), &err);
	backup_list_deinit(&list);
	path_join(path, draft.path, "shard-0");
	ASSERT_OK(directory_create(fs, path, 0750, &err), &err);
	ASSERT_OK(manifest_create(fs, path, store_id, 1, &catalog, &err), &err);
	store_identity_encode(identity, store_id);
	path_join(path, draft.path, STORE_IDENTITY_NAME);
	ASSERT_OK(
	    file_replace(fs, path, slice_of(identity, sizeof(identity)), &err),
	    &err);
	ASSERT_OK(backup_draft_finish(&draft, &err), &err);
}

static void
expect(const char *const *names, size_t count)
{
	struct backup_list list;
	struct error err;

	ASSERT_OK(backup_list_read(scratch.path, &list, &err), &err);
	CU_ASSERT_EQUAL_FATAL(list.count, count);
	for (size_t i = 0; i < count; i++)
		CU_ASSERT_STRING_EQUAL(list.backups[i].name, names[i]);
	CU_ASSERT_TRUE(backup_list_keeps(&list, &list.backups[count - 1], 1));
	CU_ASSERT_FALSE(backup_list_keeps(&list, &list.backups[count - 2], 1));
	backup_list_deinit(&list);
}

/*
 * A clock that was ahead, by a century and by less, and one that was reset to
 * 1970. The store was once restored to an earlier sequence.
 */
static void
a_wrong_clock_changes_no_order(void)
{
	static const char *const names[] = {"2021-05-01T10-00-00Z",
	    "2126-05-02T10-00-00Z", "2021-05-03T10-00-00Z",
	    "2021-06-04T10-00-00Z", "2021-05-05T10-00-00Z",
	    "1970-01-01T00-00-10Z", "2021-05-07T10-00-00Z"};
	static const uint64_t sequences[] = {10, 20, 30, 15, 16, 17, 18};

	scratch_init(&scratch);
	for (size_t i = 0; i < SUITE_COUNT(names); i++) {
		make(names[i], sequences[i], false);
		if (i > 0)
			expect(names, i + 1);
	}
	scratch_deinit(&scratch);
}

static void
of_an_older_release_the_sequence_tells(void)
{
	static const char *const names[] = {"2021-05-01T10-00-00Z",
	    "2126-05-02T10-00-00Z", "2021-05-03T10-00-00Z",
	    "2021-05-04T10-00-00Z", "2021-05-05T10-00-00Z"};

	scratch_init(&scratch);
	for (size_t i = 0; i < SUITE_COUNT(names); i++) {
		make(names[i], 10 * (i + 1), i < 4);
		if (i > 0)
			expect(names, i + 1);
	}
	/* Recorded, since in a century the name will not be in the future. */
	CU_ASSERT(
	    path_exists(scratch_path(&scratch, "2021-05-05T10-00-00Z/order")));
	scratch_deinit(&scratch);
}

static void
what_is_restored_from_one_is_no_backup(void)
{
	struct error err;

	scratch_init(&scratch);
	make("2021-05-02T10-00-00Z", 10, false);
	make("2021-05-01T10-00-00Z", 20, false);
	ASSERT_OK(backup_order_forget(
		      scratch_path(&scratch, "2021-05-01T10-00-00Z"), &err),
	    &err);
	expect((const char *const[]){"2021-05-01T10-00-00Z",
		   "2021-05-02T10-00-00Z"},
	    2);
	scratch_deinit(&scratch);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_wrong_clock_changes_no_order),
	    SUITE_CASE(of_an_older_release_the_sequence_tells),
	    SUITE_CASE(what_is_restored_from_one_is_no_backup),
	};

	return suite_run("backup_order", cases, SUITE_COUNT(cases), argc, argv);
}

#include "storaged/archive/archive_list.h"

#include <stdio.h>
#include <string.h>

#include "common/base/check.h"
#include "common/engine/command/batch.h"
#include "common/engine/journal/journal.h"
#include "common/os/archive_state.h"
#include "common/os/time_note.h"
#include "storaged/archive/archive_folder.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

#define NOON_MS UINT64_C(1797854400000) /* 2026-12-21, UTC */
#define HOUR_MS UINT64_C(3600000)

static const uint8_t one_id[16] = "store one";
static const uint8_t two_id[16] = "store two";
static const uint8_t log_owner[16] = "a log's owner";

struct fixture {
	struct scratch scratch;
	struct archive_list list;
	struct error err;
};

/* A timeline is one record a digit of `stamps`, which says when it was made. */
static void
make(struct fixture *f, uint64_t begun_ms, const uint8_t *owner,
    uint64_t first_sequence, const char *stamps)
{
	static const struct batch_origin nobody = {0};
	char name[BACKUP_NAME_BYTES];
	char path[PATH_BYTES_MAX];
	struct journal_options options = {.fs = file_system_real(),
	    .directory = path,
	    .store_id = owner,
	    .segment_bytes = 4096};
	struct journal_recovery report;
	struct journal *journal;

	backup_name(begun_ms, name);
	path_join(path, f->scratch.path, name);
	ASSERT_OK(directory_create(options.fs, path, 0750, &f->err), &f->err);
	ASSERT_OK(journal_open(&options, first_sequence - 1, NULL, NULL,
		      &report, &journal, &f->err),
	    &f->err);
	for (; *stamps != '\0'; stamps++) {
		struct batch_builder builder = {0};

		ASSERT_OK(journal_append(journal, first_sequence++, 1,
			      batch_builder_finish(
				  &builder, &nobody, (uint64_t)(*stamps - '0')),
			      &f->err),
		    &f->err);
		batch_builder_deinit(&builder);
	}
	ASSERT_OK(journal_commit(journal, true, &f->err), &f->err);
	journal_close(journal);
}

static void
name_writer(struct fixture *f, uint64_t begun_ms, const uint8_t *store_id)
{
	struct timeline_writer writer = {.token = 1, .node = "node"};
	char name[BACKUP_NAME_BYTES];
	char path[PATH_BYTES_MAX];

	backup_name(begun_ms, name);
	path_join(path, f->scratch.path, name);
	memcpy(writer.store_id, store_id, STORE_ID_BYTES);
	ASSERT_OK(
	    timeline_writer_write(file_system_real(), path, &writer, &f->err),
	    &f->err);
}

static void
complete(struct fixture *f, uint64_t begun_ms, uint64_t complete_ms)
{
	char name[BACKUP_NAME_BYTES];
	char path[PATH_BYTES_MAX];

	backup_name(begun_ms, name);
	path_join(path, f->scratch.path, name);
	time_note_write(
	    file_system_real(), path, ARCHIVED_NAME, complete_ms / 1000);
}

static struct archive_backup
backup_of(const uint8_t *store_id, uint64_t made_ms, uint64_t sequence,
    uint64_t clock_ms)
{
	struct archive_backup backup = {
	    .sequence = sequence, .clock_ms = clock_ms};

	backup_name(made_ms, backup.name);
	memcpy(backup.store_id, store_id, STORE_ID_BYTES);
	return backup;
}

/* When the timeline began that was found, after noon; UINT64_MAX: none. */
static void
expect(struct fixture *f, struct archive_backup backup, uint64_t begun_ms)
{
	const struct archive_timeline *found;
	char name[BACKUP_NAME_BYTES] = "";

	if (begun_ms != 0)
		backup_name(begun_ms, name);
	ASSERT_OK(
	    archive_list_read(f->scratch.path, &f->list, &f->err), &f->err);
	found = archive_list_find(&f->list, &backup);
	CU_ASSERT_STRING_EQUAL(found == NULL ? "" : found->name, name);
	archive_list_deinit(&f->list);
}

static void
each_store_has_its_own(void)
{
	struct fixture f;

	scratch_init(&f.scratch);
	make(&f, NOON_MS, one_id, 1, "123");
	make(&f, NOON_MS + 1000, two_id, 1, "123");
	expect(&f, backup_of(one_id, NOON_MS + HOUR_MS, 2, 2), NOON_MS);
	expect(&f, backup_of(two_id, NOON_MS + HOUR_MS, 2, 2), NOON_MS + 1000);
	expect(&f, backup_of(log_owner, NOON_MS + HOUR_MS, 2, 2), 0);
	scratch_deinit(&f.scratch);
}

/* Both were one machine up to sequence 2. */
static void
of_two_copies_the_backup_says_whose_it_is(void)
{
	struct fixture f;

	scratch_init(&f.scratch);
	make(&f, NOON_MS, one_id, 1, "12357");
	make(&f, NOON_MS + HOUR_MS, one_id, 2, "2468");
	expect(&f, backup_of(one_id, NOON_MS + 2 * HOUR_MS, 4, 5), NOON_MS);
	expect(&f, backup_of(one_id, NOON_MS + 2 * HOUR_MS, 4, 6),
	    NOON_MS + HOUR_MS);
	/* Where both have it, time says which; also where one was pruned. */
	expect(&f, backup_of(one_id, NOON_MS + 1000, 2, 2), NOON_MS);
	make(&f, NOON_MS - HOUR_MS, one_id, 3, "7");
	expect(&f, backup_of(one_id, NOON_MS - 1000, 2, 2), NOON_MS - HOUR_MS);
	scratch_deinit(&f.scratch);
}

/* Until its writer is recorded, a log may belong to any store. */
static void
the_log_of_a_cluster_is_its_nodes(void)
{
	struct archive_backup backup =
	    backup_of(one_id, NOON_MS + HOUR_MS, 9, 9);
	struct fixture f;

	scratch_init(&f.scratch);
	make(&f, NOON_MS, log_owner, 1, "");
	{
		char path[PATH_BYTES_MAX];
		struct journal_options options = {.fs = file_system_real(),
		    .directory = path,
		    .store_id = log_owner,
		    .segment_bytes = 4096};
		struct journal_recovery report;
		char name[BACKUP_NAME_BYTES];
		struct journal *journal;

		backup_name(NOON_MS, name);
		path_join(path, f.scratch.path, name);
		ASSERT_OK(journal_open(&options, 0, NULL, NULL, &report,
			      &journal, &f.err),
		    &f.err);
		ASSERT_OK(journal_append(journal, 1, 1,
			      slice_of_string("an entry, no batch"), &f.err),
		    &f.err);
		ASSERT_OK(journal_commit(journal, true, &f.err), &f.err);
		journal_close(journal);
	}
	expect(&f, backup, NOON_MS);
	name_writer(&f, NOON_MS, two_id);
	expect(&f, backup, 0);
	name_writer(&f, NOON_MS, one_id);
	expect(&f, backup, NOON_MS);
	scratch_deinit(&f.scratch);
}

static void
both_sides_of_a_fork_continue_an_earlier_backup(void)
{
	struct archive_backup before = backup_of(one_id, NOON_MS + 1000, 2, 2);
	struct archive_backup after =
	    backup_of(one_id, NOON_MS + 2 * HOUR_MS, 3, 3);
	struct fixture f;

	scratch_init(&f.scratch);
	make(&f, NOON_MS, one_id, 1, "123");
	make(&f, NOON_MS + HOUR_MS, one_id, 1, "124");
	ASSERT_OK(archive_list_read(f.scratch.path, &f.list, &f.err), &f.err);
	for (size_t i = 0; i < 2; i++) {
		const struct archive_timeline *timeline = &f.list.timelines[i];

		CU_ASSERT_TRUE(
		    archive_list_continues(&f.list, timeline, &before));
		CU_ASSERT_EQUAL(
		    archive_list_continues(&f.list, timeline, &after), i == 0);
	}
	archive_list_deinit(&f.list);
	scratch_deinit(&f.scratch);
}

static bool
is_left(struct fixture *f, uint64_t begun_ms)
{
	char name[BACKUP_NAME_BYTES];

	backup_name(begun_ms, name);
	return path_exists(scratch_path(&f->scratch, name));
}

static void
pruning_leaves_what_others_write(void)
{
	uint64_t made_ms = NOON_MS + 4 * HOUR_MS;
	struct archive_backup oldest = backup_of(one_id, made_ms, 2, 9);
	struct fixture f;
	size_t count;

	scratch_init(&f.scratch);
	make(&f, NOON_MS, one_id, 1, "1"); /* ended before the backup */
	make(&f, NOON_MS + 1000, two_id, 1, "1"); /* so did this, of another */
	make(&f, NOON_MS + 2000, one_id, 1, "12"); /* a copy still writes it */
	make(&f, NOON_MS + HOUR_MS, one_id, 1, "19"); /* the backup's own */
	complete(&f, NOON_MS, NOON_MS + HOUR_MS);
	complete(&f, NOON_MS + 1000, NOON_MS + HOUR_MS);
	complete(&f, NOON_MS + 2000, made_ms + HOUR_MS);
	ASSERT_OK(
	    archive_prune(f.scratch.path, &oldest, made_ms, &count, &f.err),
	    &f.err);
	CU_ASSERT_FALSE(is_left(&f, NOON_MS));
	CU_ASSERT_TRUE(is_left(&f, NOON_MS + 1000));
	CU_ASSERT_TRUE(is_left(&f, NOON_MS + 2000));
	CU_ASSERT_TRUE(is_left(&f, NOON_MS + HOUR_MS));
	scratch_deinit(&f.scratch);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(each_store_has_its_own),
	    SUITE_CASE(of_two_copies_the_backup_says_whose_it_is),
	    SUITE_CASE(the_log_of_a_cluster_is_its_nodes),
	    SUITE_CASE(both_sides_of_a_fork_continue_an_earlier_backup),
	    SUITE_CASE(pruning_leaves_what_others_write),
	};

	return suite_run("archive_list", cases, SUITE_COUNT(cases), argc, argv);
}

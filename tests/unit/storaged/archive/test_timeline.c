#include "storaged/archive/timeline.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/base/check.h"
#include "common/engine/journal/journal.h"
#include "common/engine/journal/journal_copy.h"
#include "common/os/archive_state.h"
#include "common/os/clock.h"
#include "common/os/file.h"
#include "common/os/time_note.h"
#include "storaged/archive/timeline_gaps.h"
#include "tests/support/disk/fault_file_system.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

#define PATIENCE_MS 1000
#define ANOTHER "another node writes to the timeline"

static uint64_t now_ms;

static uint64_t
wall_ms(const struct clock *clock)
{
	(void)clock;
	return now_ms;
}

static uint64_t
monotonic_ns(const struct clock *clock)
{
	(void)clock;
	return now_ms * 1000000;
}

static const struct clock test_clock = {wall_ms, monotonic_ns};

/* A machine with a journal, an archive, and the copy of the machine. */
struct fixture {
	struct scratch scratch;
	char archive[PATH_BYTES_MAX];
	char journal[PATH_BYTES_MAX];
	char clone_journal[PATH_BYTES_MAX];
	struct timeline node;
	struct timeline clone;
	struct error err;
};

static void
init_timeline(struct fixture *f, struct timeline *timeline, const char *journal)
{
	*timeline = (struct timeline){.options = {
					  .fs = file_system_real(),
					  .clock = &test_clock,
					  .archive = f->archive,
					  .data_directory = f->scratch.path,
					  .journal = journal,
					  .patience_ms = PATIENCE_MS,
					  .node = "node1",
					  .store_id = "the store",
				      }};
}

static void
make_journal(const char *path)
{
	struct journal_options options = {.fs = file_system_real(),
	    .directory = path,
	    .store_id = (const uint8_t *)"sixteen bytes...",
	    .segment_bytes = 4096};
	struct journal_recovery report;
	struct journal *journal;
	struct error err;

	ASSERT_OK(directory_create(options.fs, path, 0750, &err), &err);
	ASSERT_OK(
	    journal_open(&options, 0, NULL, NULL, &report, &journal, &err),
	    &err);
	journal_close(journal);
}

static void
fixture_init(struct fixture *f)
{
	scratch_init(&f->scratch);
	now_ms = 1000;
	path_join(f->archive, f->scratch.path, "archive");
	path_join(f->journal, f->scratch.path, "journal");
	path_join(f->clone_journal, f->scratch.path, "clone");
	make_journal(f->journal);
	make_journal(f->clone_journal);
	init_timeline(f, &f->node, f->journal);
	init_timeline(f, &f->clone, f->clone_journal);
}

static void
open_ok(struct timeline *timeline, const char *reason)
{
	struct journal_copied copied;
	struct journal_copy *copy;
	struct error err;

	ASSERT_OK(timeline_open(timeline, &err), &err);
	if (reason == NULL)
		CU_ASSERT_PTR_NULL_FATAL(timeline->reason)
	else
		CU_ASSERT_STRING_EQUAL(
		    timeline->reason == NULL ? "none" : timeline->reason,
		    reason);
	copy = journal_copy_create(
	    file_system_real(), timeline->options.journal, timeline->path);
	ASSERT_OK(journal_copy_step(copy, &copied, &err), &err);
	journal_copy_close(copy);
}

/* Copies the journal's copy state, as cloning the machine would. */
static void
copy_notes(const struct fixture *f)
{
	static const char *const names[] = {"copied", "copied-as"};

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		char path[PATH_BYTES_MAX];
		struct buffer text = {0};
		struct error err;

		path_join(path, f->journal, names[i]);
		if (!path_exists(path))
			continue;
		ASSERT_OK(file_read_whole(
			      file_system_real(), path, 4096, &text, &err),
		    &err);
		path_join(path, f->clone_journal, names[i]);
		ASSERT_OK(file_replace(file_system_real(), path,
			      buffer_slice(&text), &err),
		    &err);
		buffer_deinit(&text);
	}
}

static void
a_journal_goes_on_in_its_timeline(void)
{
	char first[PATH_BYTES_MAX];
	struct fixture f;

	fixture_init(&f);
	open_ok(&f.node, "");
	memcpy(first, f.node.path, PATH_BYTES_MAX);
	ASSERT_OK(timeline_keep(&f.node, &f.err), &f.err);
	ASSERT_OK(timeline_keep(&f.node, &f.err), &f.err);
	now_ms += 100000;
	init_timeline(&f, &f.node, f.journal);
	open_ok(&f.node, NULL);
	CU_ASSERT_STRING_EQUAL(f.node.path, first);
	scratch_deinit(&f.scratch);
}

static void
a_copy_that_starts_later_gets_a_timeline_of_its_own(void)
{
	struct fixture f;

	fixture_init(&f);
	open_ok(&f.node, "");
	copy_notes(&f);
	open_ok(&f.node, NULL);
	open_ok(&f.clone, ANOTHER);
	CU_ASSERT_STRING_NOT_EQUAL(f.clone.path, f.node.path);
	CU_ASSERT_STRING_EQUAL(f.clone.former, f.node.path);
	ASSERT_OK(timeline_keep(&f.node, &f.err), &f.err);
	ASSERT_OK(timeline_keep(&f.clone, &f.err), &f.err);
	CU_ASSERT_EQUAL(timeline_check(f.scratch.path, f.clone_journal,
			    f.node.path, &f.err),
	    STATUS_CONFLICT);
	ASSERT_OK(
	    timeline_check(f.scratch.path, f.journal, f.node.path, &f.err),
	    &f.err);
	scratch_deinit(&f.scratch);
}

/* The clone has the right token, and so has the node that still writes. */
static void
a_copy_of_a_running_node_sees_that_it_writes(void)
{
	struct fixture f;

	fixture_init(&f);
	open_ok(&f.node, "");
	copy_notes(&f);
	CU_ASSERT_EQUAL(timeline_open(&f.clone, &f.err), STATUS_BUSY);
	now_ms += PATIENCE_MS / 2;
	ASSERT_OK(timeline_keep(&f.node, &f.err), &f.err);
	open_ok(&f.clone, ANOTHER);
	ASSERT_OK(timeline_keep(&f.node, &f.err), &f.err);
	scratch_deinit(&f.scratch);
}

/* As after a disk snapshot is restored: no other node took a token. */
static void
data_that_are_older_than_the_timeline_leave_it_alone(void)
{
	struct file_system *fs = file_system_real();
	struct fixture f;

	fixture_init(&f);
	open_ok(&f.node, "");
	time_note_write(fs, f.scratch.path, ARCHIVED_NAME, 1000);
	time_note_write(fs, f.node.path, ARCHIVED_NAME, 1010);
	open_ok(&f.node, NULL);
	time_note_write(fs, f.node.path, ARCHIVED_NAME, 4600);
	CU_ASSERT_EQUAL(
	    timeline_check(f.scratch.path, f.journal, f.node.path, &f.err),
	    STATUS_CONFLICT);
	open_ok(&f.node, "the timeline has newer writes than this node");
	scratch_deinit(&f.scratch);
}

/* The archive's disk keeps all writes; the node's loses unsynced ones. */
static void
a_loss_of_power_does_not_make_the_data_an_older_copy(void)
{
	/* A long stop, short and long steps, and a clock that is set back. */
	static const uint64_t times_s[] = {
	    5000, 5010, 5060, 5061, 5120, 9000, 7000, 7050};
	struct fault_file_system *fault;
	char data[PATH_BYTES_MAX];
	struct fixture f;

	fixture_init(&f);
	path_join(data, f.scratch.path, "data");
	ASSERT_OK(
	    directory_create(file_system_real(), data, 0750, &f.err), &f.err);
	f.node.options.data_directory = data;
	open_ok(&f.node, "");
	time_note_write(file_system_real(), data, ARCHIVED_NAME, 1000);
	fault = fault_file_system_create(data);
	f.node.options.fs = fault_file_system_table(fault);
	for (unsigned i = 0; i < SUITE_COUNT(times_s); i++) {
		ASSERT_OK(timeline_mark_archived(&f.node, times_s[i], &f.err),
		    &f.err);
		CU_ASSERT_EQUAL(
		    time_note_read(f.node.path, ARCHIVED_NAME), times_s[i]);
		for (unsigned seed = 0; seed < 8; seed++) {
			char name[32];
			const char *after;

			snprintf(name, sizeof(name), "after-%u-%u", i, seed);
			after = scratch_path(&f.scratch, name);
			fault_file_system_materialise(
			    fault, fault_file_system_calls(fault), seed, after);
			ASSERT_OK(timeline_check(
				      after, f.journal, f.node.path, &f.err),
			    &f.err);
		}
	}
	/* A copy from before the long step is still recognized. */
	CU_ASSERT_EQUAL(timeline_check(scratch_path(&f.scratch, "after-4-0"),
			    f.journal, f.node.path, &f.err),
	    STATUS_CONFLICT);
	fault_file_system_close(fault);
	scratch_deinit(&f.scratch);
}

/* The data have moved to another machine. */
static void
who_is_alone_goes_on_after_a_while(void)
{
	struct fixture f;

	fixture_init(&f);
	open_ok(&f.node, "");
	copy_notes(&f);
	CU_ASSERT_EQUAL(timeline_open(&f.clone, &f.err), STATUS_BUSY);
	now_ms += PATIENCE_MS;
	open_ok(&f.clone, NULL);
	CU_ASSERT_STRING_EQUAL(f.clone.path, f.node.path);
	/* The one before was only silent: it writes there no more. */
	CU_ASSERT_EQUAL(timeline_keep(&f.node, &f.err), STATUS_CONFLICT);
	open_ok(&f.node, ANOTHER);
	ASSERT_OK(timeline_keep(&f.clone, &f.err), &f.err);
	scratch_deinit(&f.scratch);
}

static void
an_archive_that_was_moved_is_begun_anew(void)
{
	char elsewhere[PATH_BYTES_MAX];
	struct fixture f;

	fixture_init(&f);
	open_ok(&f.node, "");
	path_join(elsewhere, f.scratch.path, "elsewhere");
	ASSERT_OK(path_rename(file_system_real(), f.archive, elsewhere, &f.err),
	    &f.err);
	CU_ASSERT_EQUAL(timeline_keep(&f.node, &f.err), STATUS_CONFLICT);
	open_ok(&f.node, "the timeline was moved or removed");
	CU_ASSERT_TRUE(path_exists(f.node.path));
	/* Unless the new location is configured. */
	memcpy(f.archive, elsewhere, PATH_BYTES_MAX);
	open_ok(&f.node, "");
	ASSERT_OK(path_rename(file_system_real(), elsewhere,
		      scratch_path(&f.scratch, "third"), &f.err),
	    &f.err);
	path_join(f.archive, f.scratch.path, "third");
	open_ok(&f.node, NULL);
	CU_ASSERT_TRUE(strstr(f.node.path, "/third/") != NULL);
	scratch_deinit(&f.scratch);
}

/* Starting over would fill the disk under the mount point. */
static void
an_archive_whose_disk_is_gone_is_waited_for(void)
{
	char elsewhere[PATH_BYTES_MAX];
	char path[PATH_BYTES_MAX];
	struct buffer text = {0};
	struct fixture f;

	fixture_init(&f);
	open_ok(&f.node, "");
	path_join(elsewhere, f.scratch.path, "elsewhere");
	ASSERT_OK(path_rename(file_system_real(), f.archive, elsewhere, &f.err),
	    &f.err);
	path_join(path, f.journal, "copied-as");
	ASSERT_OK(
	    file_read_whole(file_system_real(), path, 4096, &text, &f.err),
	    &f.err);
	/* It was on another device. */
	text.data[text.start + 34] ^= 1;
	ASSERT_OK(
	    file_replace(file_system_real(), path, buffer_slice(&text), &f.err),
	    &f.err);
	CU_ASSERT_EQUAL(timeline_open(&f.node, &f.err), STATUS_NOT_FOUND);
	CU_ASSERT_FALSE(path_exists(f.archive));
	ASSERT_OK(path_rename(file_system_real(), elsewhere, f.archive, &f.err),
	    &f.err);
	open_ok(&f.node, NULL);
	/* If the disk is lost, the operator recreates the directory. */
	ASSERT_OK(path_rename(file_system_real(), f.archive, elsewhere, &f.err),
	    &f.err);
	ASSERT_OK(directory_create(file_system_real(), f.archive, 0750, &f.err),
	    &f.err);
	ASSERT_OK(
	    directory_create(file_system_real(), f.node.path, 0750, &f.err),
	    &f.err);
	open_ok(&f.node, "the timeline was emptied");
	buffer_deinit(&text);
	scratch_deinit(&f.scratch);
}

static void
a_timeline_of_a_release_that_names_no_writer_goes_on(void)
{
	char path[PATH_BYTES_MAX];
	char first[PATH_BYTES_MAX];
	struct fixture f;

	fixture_init(&f);
	open_ok(&f.node, "");
	memcpy(first, f.node.path, PATH_BYTES_MAX);
	path_join(path, f.node.path, "writer");
	ASSERT_OK(path_remove(file_system_real(), path, &f.err), &f.err);
	path_join(path, f.journal, "copied-as");
	ASSERT_OK(path_remove(file_system_real(), path, &f.err), &f.err);
	copy_notes(&f);
	/* It left a gap, and did not note it. */
	path_join(path, f.node.path, "0000000000000009.log");
	ASSERT_OK(file_replace(file_system_real(), path, SLICE_EMPTY, &f.err),
	    &f.err);
	now_ms = 5000;
	open_ok(&f.node, NULL);
	CU_ASSERT_STRING_EQUAL(f.node.path, first);
	CU_ASSERT_EQUAL(timeline_gaps_find(first, 1), 5);
	/* Of two copies the first has it. */
	open_ok(&f.clone, ANOTHER);
	scratch_deinit(&f.scratch);
}

static void
a_backup_finds_the_gap_behind_it(void)
{
	struct fixture f;
	const char *folder;

	fixture_init(&f);
	folder = f.scratch.path;
	CU_ASSERT_EQUAL(timeline_gaps_find(folder, 5), UINT64_MAX);
	for (unsigned i = 0; i < 4; i++)
		ASSERT_OK(timeline_gaps_add(file_system_real(), folder,
			      i % 2 == 0 ? 200 : 400, &f.err),
		    &f.err);
	CU_ASSERT_EQUAL(timeline_gaps_find(folder, 50), 200);
	CU_ASSERT_EQUAL(timeline_gaps_find(folder, 200), 400);
	CU_ASSERT_EQUAL(timeline_gaps_find(folder, 400), UINT64_MAX);
	scratch_deinit(&f.scratch);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_journal_goes_on_in_its_timeline),
	    SUITE_CASE(a_copy_that_starts_later_gets_a_timeline_of_its_own),
	    SUITE_CASE(a_copy_of_a_running_node_sees_that_it_writes),
	    SUITE_CASE(data_that_are_older_than_the_timeline_leave_it_alone),
	    SUITE_CASE(a_loss_of_power_does_not_make_the_data_an_older_copy),
	    SUITE_CASE(who_is_alone_goes_on_after_a_while),
	    SUITE_CASE(an_archive_that_was_moved_is_begun_anew),
	    SUITE_CASE(an_archive_whose_disk_is_gone_is_waited_for),
	    SUITE_CASE(a_timeline_of_a_release_that_names_no_writer_goes_on),
	    SUITE_CASE(a_backup_finds_the_gap_behind_it),
	};

	return suite_run("timeline", cases, SUITE_COUNT(cases), argc, argv);
}

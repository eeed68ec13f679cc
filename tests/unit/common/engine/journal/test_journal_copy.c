#include "common/engine/journal/journal_copy.h"

#include <errno.h>
#include <unistd.h>

#include "common/engine/journal/journal_kept.h"
#include "tests/support/disk/fault_file_system.h"
#include "tests/unit/common/engine/journal/journal_fixture.h"

struct copies {
	struct scratch scratch;
	char journal[PATH_BYTES_MAX];
	char target[PATH_BYTES_MAX];
	struct journal_fixture fixture;
	struct journal_copy *copy;
	uint64_t missing_before;
};

static void
copies_init(struct copies *copies, uint64_t kept_bytes_max)
{
	struct error err;

	*copies = (struct copies){0};
	scratch_init(&copies->scratch);
	path_join(copies->journal, copies->scratch.path, "journal");
	path_join(copies->target, copies->scratch.path, "target");
	ASSERT_OK(
	    directory_create(file_system_real(), copies->journal, 0750, &err),
	    &err);
	ASSERT_OK(
	    directory_create(file_system_real(), copies->target, 0750, &err),
	    &err);
	journal_fixture_init(
	    &copies->fixture, file_system_real(), copies->journal);
	copies->fixture.options.kept_bytes_max = kept_bytes_max;
	ASSERT_OK(
	    journal_fixture_open(&copies->fixture, 0), &copies->fixture.err);
	copies->copy = journal_copy_create(
	    file_system_real(), copies->journal, copies->target);
}

static void
copies_deinit(struct copies *copies)
{
	journal_copy_close(copies->copy);
	journal_fixture_close(&copies->fixture);
	scratch_deinit(&copies->scratch);
}

static void
copies_run(struct copies *copies)
{
	struct journal_copied copied;
	struct error err;

	do {
		ASSERT_OK(journal_copy_step(copies->copy, &copied, &err), &err);
		if (copied.missing_before > 0)
			copies->missing_before = copied.missing_before;
	} while (copied.has_more);
}

/* The last sequence that the copies have, all before it being there, too. */
static uint64_t
copies_read(struct copies *copies)
{
	struct journal_fixture reader = copies->fixture;
	struct journal_recovery recovery;
	struct error err;

	reader.options.directory = copies->target;
	reader.first = 0;
	reader.next = 1;
	ASSERT_OK(journal_read(&reader.options, 0, journal_fixture_on_record,
		      &reader, &recovery, &err),
	    &err);
	return reader.next - 1;
}

static void
reopen(struct copies *copies, uint64_t after)
{
	journal_fixture_close(&copies->fixture);
	ASSERT_OK(journal_fixture_open(&copies->fixture, after),
	    &copies->fixture.err);
}

static void
each_step_copies_what_was_written_since(void)
{
	struct copies copies;

	copies_init(&copies, 1 << 20);
	copies_run(&copies);
	for (unsigned i = 0; i < 60; i++) {
		journal_fixture_fill(&copies.fixture, 1 + i % 7);
		copies_run(&copies);
		CU_ASSERT_EQUAL(copies_read(&copies),
		    journal_last_sequence(copies.fixture.journal));
	}
	CU_ASSERT_TRUE(journal_segment_count(copies.fixture.journal) > 10);
	copies_deinit(&copies);
}

static void
segments_that_are_given_up_wait_to_be_copied(void)
{
	struct copies copies;
	struct error err;

	copies_init(&copies, 1 << 20);
	for (unsigned i = 0; i < 30; i++) {
		journal_fixture_fill(&copies.fixture, 5);
		ASSERT_OK(
		    journal_release(copies.fixture.journal,
			journal_last_sequence(copies.fixture.journal), &err),
		    &err);
		if (i % 10 == 9)
			copies_run(&copies);
	}
	/* Recovery gives up segments, too. */
	journal_fixture_fill(&copies.fixture, 40);
	reopen(&copies, journal_last_sequence(copies.fixture.journal));
	copies_run(&copies);
	CU_ASSERT_EQUAL(copies.missing_before, 0);
	CU_ASSERT_EQUAL(copies_read(&copies),
	    journal_last_sequence(copies.fixture.journal));
	/* Copied segments are removed. */
	copies_run(&copies);
	for (unsigned i = 1; i < 60; i++) {
		char path[PATH_BYTES_MAX];

		snprintf(
		    path, sizeof(path), "%.900s/%016x.kept", copies.journal, i);
		CU_ASSERT_FALSE(path_exists(path));
	}
	copies_deinit(&copies);
}

static int
refuse_space(struct file_system *fs, int fd, off_t size)
{
	errno = ENOSPC;
	return -1;
}

static void
records_that_recovery_drops_in_place_leave_the_copy(void)
{
	struct file_system full = *file_system_real();
	struct copies copies;
	off_t last;

	full.reserve = refuse_space;
	copies_init(&copies, 1 << 20);
	journal_fixture_fill(&copies.fixture, 3);
	copies_run(&copies);
	last = journal_last_position(copies.fixture.journal).offset;
	CHECK(truncate(journal_fixture_segment(copies.journal, 1), last) == 0);
	copies.fixture.options.fs = &full;
	reopen(&copies, 0);
	copies_run(&copies);
	CU_ASSERT_EQUAL(copies_read(&copies),
	    journal_last_sequence(copies.fixture.journal));
	copies_deinit(&copies);
}

static void
another_copier_goes_on(void)
{
	struct copies copies;
	char target[PATH_BYTES_MAX];

	copies_init(&copies, 1 << 20);
	for (unsigned i = 0; i < 20; i++) {
		journal_fixture_fill(&copies.fixture, 3);
		if (i % 3 == 0)
			reopen(&copies, 0);
		copies_run(&copies);
		journal_copy_close(copies.copy);
		copies.copy = journal_copy_create(
		    file_system_real(), copies.journal, copies.target);
		journal_copy_target(file_system_real(), copies.journal, target);
		CU_ASSERT_STRING_EQUAL(target, copies.target);
	}
	copies_run(&copies);
	CU_ASSERT_EQUAL(copies_read(&copies),
	    journal_last_sequence(copies.fixture.journal));
	copies_deinit(&copies);
}

/* Unsynced records were copied, are lost, and are replaced by others. */
static void
a_tail_that_was_lost_is_copied_anew(void)
{
	struct copies copies;
	const char *tail;

	copies_init(&copies, 1 << 20);
	journal_fixture_fill(&copies.fixture, 3);
	copies_run(&copies);
	journal_fixture_close(&copies.fixture);
	tail = journal_fixture_segment(copies.journal, 1);
	CU_ASSERT_EQUAL_FATAL(truncate(tail, 100), 0);
	copies.fixture.salt = 77;
	CU_ASSERT_EQUAL_FATAL(unlink(tail), 0);
	{
		char note[PATH_BYTES_MAX];

		snprintf(note, sizeof(note), "%.900s/%016x.synced",
		    copies.journal, 1);
		(void)unlink(note);
	}
	ASSERT_OK(
	    journal_fixture_open(&copies.fixture, 0), &copies.fixture.err);
	journal_fixture_fill(&copies.fixture, 2);
	copies_run(&copies);
	CU_ASSERT_EQUAL(copies_read(&copies),
	    journal_last_sequence(copies.fixture.journal));
	copies_deinit(&copies);
}

static void
what_waits_has_a_bound_and_a_gap_is_told(void)
{
	struct copies copies;
	struct journal_recovery recovery;
	struct error err;

	copies_init(&copies, 5 * 4096);
	journal_fixture_fill(&copies.fixture, 5);
	copies_run(&copies);
	journal_fixture_fill(&copies.fixture, 100);
	ASSERT_OK(journal_release(copies.fixture.journal,
		      journal_last_sequence(copies.fixture.journal), &err),
	    &err);
	copies_run(&copies);
	CU_ASSERT_TRUE(copies.missing_before > 1);
	copies.fixture.options.directory = copies.target;
	copies.fixture.first = 0;
	copies.fixture.next = 1;
	CU_ASSERT_EQUAL(
	    journal_read(&copies.fixture.options, 0, journal_fixture_on_record,
		&copies.fixture, &recovery, &err),
	    STATUS_CORRUPT);
	copies.fixture.options.directory = copies.journal;
	copies_deinit(&copies);
}

/* Also where segment 1 was not yet whole. */
static void
another_copier_tells_of_a_gap_before_it_passes_it(void)
{
	struct journal_copied copied;
	struct copies copies;
	struct error err;

	copies_init(&copies, 5 * 4096);
	journal_fixture_fill(&copies.fixture, 1);
	copies_run(&copies);
	journal_fixture_fill(&copies.fixture, 100);
	ASSERT_OK(journal_release(copies.fixture.journal,
		      journal_last_sequence(copies.fixture.journal), &err),
	    &err);
	for (unsigned i = 0; i < 2; i++) {
		journal_copy_close(copies.copy);
		copies.copy = journal_copy_create(
		    file_system_real(), copies.journal, copies.target);
		ASSERT_OK(journal_copy_step(copies.copy, &copied, &err), &err);
		CU_ASSERT_TRUE(copied.missing_before > 1);
		CU_ASSERT_TRUE(copied.has_more);
		CU_ASSERT_EQUAL(copied.bytes, 0);
	}
	copies_run(&copies);
	CU_ASSERT_EQUAL(copies.missing_before, 0);
	copies_deinit(&copies);
}

static void
a_copy_that_was_removed_is_made_anew(void)
{
	struct copies copies;

	copies_init(&copies, 1 << 20);
	journal_fixture_fill(&copies.fixture, 2);
	copies_run(&copies);
	CU_ASSERT_EQUAL(unlink(journal_fixture_segment(copies.target, 1)), 0);
	journal_fixture_fill(&copies.fixture, 1);
	copies_run(&copies);
	CU_ASSERT_EQUAL(copies_read(&copies),
	    journal_last_sequence(copies.fixture.journal));
	copies_deinit(&copies);
}

#define ROUNDS 24
#define LATER_SALT 77

/* The state after a given number of calls. */
struct moment {
	uint64_t calls;
	uint64_t released; /* the recovery point to open with */
};

/* Records from before the power cut, followed by newer ones. */
struct both {
	struct journal_fixture fixture;
	uint64_t last_before;
};

static enum status
on_either(void *context, uint64_t first_sequence, uint64_t count,
    struct slice payload, struct error *err)
{
	struct both *both = context;

	both->fixture.salt =
	    first_sequence > both->last_before ? LATER_SALT : 0;
	return journal_fixture_on_record(
	    &both->fixture, first_sequence, count, payload, err);
}

/* A node starts on what the power has left, writes, and copies on. */
static void
go_on(const char *folder, uint64_t released)
{
	struct file_system *fs = file_system_real();
	struct both both = {.fixture.next = 1};
	struct journal_copied_note note;
	struct journal_recovery report;
	struct copies copies = {0};

	path_join(copies.journal, folder, "journal");
	path_join(copies.target, folder, "target");
	journal_fixture_init(&copies.fixture, fs, copies.journal);
	copies.fixture.options.kept_bytes_max = 1 << 20;
	ASSERT_OK(journal_fixture_open(&copies.fixture, released),
	    &copies.fixture.err);
	both.last_before = journal_last_sequence(copies.fixture.journal);
	copies.fixture.salt = LATER_SALT;
	journal_fixture_fill(&copies.fixture, 9);
	/* The folders have moved. */
	journal_copied_read(fs, copies.journal, &note);
	memcpy(note.target, copies.target, PATH_BYTES_MAX);
	ASSERT_OK(journal_copied_write(
		      fs, copies.journal, &note, &copies.fixture.err),
	    &copies.fixture.err);
	copies.copy = journal_copy_create(fs, copies.journal, copies.target);
	copies_run(&copies);
	journal_copy_close(copies.copy);
	CU_ASSERT_EQUAL(copies.missing_before, 0);
	both.fixture.options = copies.fixture.options;
	both.fixture.options.directory = copies.target;
	both.fixture.payload_bytes_max = copies.fixture.payload_bytes_max;
	ASSERT_OK(journal_read(&both.fixture.options, 0, on_either, &both,
		      &report, &copies.fixture.err),
	    &copies.fixture.err);
	CU_ASSERT_EQUAL(both.fixture.next - 1,
	    journal_last_sequence(copies.fixture.journal));
	journal_fixture_close(&copies.fixture);
}

static void
live(struct copies *copies, struct fault_file_system *fault,
    struct moment moments[ROUNDS])
{
	struct journal_fixture *f = &copies->fixture;

	for (unsigned round = 0; round < ROUNDS; round++) {
		uint64_t released =
		    round == 0 ? 0 : moments[round - 1].released;

		journal_fixture_fill(f, 1 + round % 5);
		/* The caller makes that point durable before it releases. */
		if (round % 4 == 3)
			released = journal_last_sequence(f->journal) - 2;
		moments[round] =
		    (struct moment){fault_file_system_calls(fault), released};
		ASSERT_OK(
		    journal_release(f->journal, released, &f->err), &f->err);
		if (round % 3 == 2)
			copies_run(copies);
	}
}

static void
a_power_cut_at_every_call_leaves_no_gap(void)
{
	struct moment moments[ROUNDS];
	struct fault_file_system *fault;
	struct copies copies;
	char root[PATH_BYTES_MAX];
	uint64_t released = 0;
	size_t next = 0;

	copies_init(&copies, 1 << 20);
	journal_copy_close(copies.copy);
	journal_fixture_close(&copies.fixture);
	snprintf(root, sizeof(root), "%s", copies.scratch.path);
	fault = fault_file_system_create(root);
	copies.fixture.options.fs = fault_file_system_table(fault);
	ASSERT_OK(
	    journal_fixture_open(&copies.fixture, 0), &copies.fixture.err);
	copies.copy = journal_copy_create(
	    copies.fixture.options.fs, copies.journal, copies.target);
	live(&copies, fault, moments);
	for (uint64_t calls = 1; calls <= fault_file_system_calls(fault);
	     calls++) {
		struct scratch left;

		if (next < ROUNDS && moments[next].calls <= calls)
			released = moments[next++].released;
		if (!fault_file_system_call_matters(fault, calls - 1))
			continue;
		scratch_init(&left);
		fault_file_system_materialise(
		    fault, calls, suite_seed() + calls, left.path);
		go_on(left.path, released);
		scratch_deinit(&left);
	}
	copies_deinit(&copies);
	fault_file_system_close(fault);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(each_step_copies_what_was_written_since),
	    SUITE_CASE(segments_that_are_given_up_wait_to_be_copied),
	    SUITE_CASE(records_that_recovery_drops_in_place_leave_the_copy),
	    SUITE_CASE(another_copier_goes_on),
	    SUITE_CASE(a_tail_that_was_lost_is_copied_anew),
	    SUITE_CASE(a_power_cut_at_every_call_leaves_no_gap),
	    SUITE_CASE(what_waits_has_a_bound_and_a_gap_is_told),
	    SUITE_CASE(another_copier_tells_of_a_gap_before_it_passes_it),
	    SUITE_CASE(a_copy_that_was_removed_is_made_anew),
	};

	return suite_run("journal_copy", cases, SUITE_COUNT(cases), argc, argv);
}

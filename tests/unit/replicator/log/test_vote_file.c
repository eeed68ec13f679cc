#include "replicator/log/vote_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/buffer.h"
#include "common/base/check.h"
#include "common/base/rng.h"
#include "common/codec/checksum.h"
#include "common/codec/integer.h"
#include "common/os/file.h"
#include "common/os/path.h"
#include "tests/support/disk/fault_file_system.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

#define SAVES 12

static const uint8_t owner[VOTE_OWNER_BYTES] = "this server 0001";
static const uint8_t stranger[VOTE_OWNER_BYTES] = "that server 0002";

static enum status
load(struct file_system *fs, const char *folder, struct vote *vote,
    struct error *err)
{
	struct vote_file *file;

	if (vote_file_open(fs, folder, owner, &file, vote, err) != STATUS_OK)
		return err->code;
	vote_file_close(file);
	return STATUS_OK;
}

/* A folder with the file after saves of (1, 10), (2, 20) up to `saves`. */
static void
prepare(struct scratch *scratch, unsigned saves)
{
	struct vote_file *file;
	struct vote vote;
	struct error err;

	scratch_init(scratch);
	ASSERT_OK(
	    vote_file_create(file_system_real(), scratch->path, owner, &err),
	    &err);
	ASSERT_OK(vote_file_open(file_system_real(), scratch->path, owner,
		      &file, &vote, &err),
	    &err);
	for (uint64_t i = 1; i <= saves; i++)
		ASSERT_OK(vote_file_save(file, &(struct vote){i, i * 10}, &err),
		    &err);
	vote_file_close(file);
}

static void
read_file(const struct scratch *scratch, struct buffer *bytes)
{
	struct error err;

	buffer_clear(bytes, SIZE_MAX);
	ASSERT_OK(file_read_whole(file_system_real(),
		      scratch_path(scratch, VOTE_FILE_NAME), VOTE_FILE_BYTES,
		      bytes, &err),
	    &err);
}

static void
write_file(const struct scratch *scratch, struct slice bytes)
{
	struct error err;

	ASSERT_OK(file_replace(file_system_real(),
		      scratch_path(scratch, VOTE_FILE_NAME), bytes, &err),
	    &err);
}

static void
new_server_never_voted(void)
{
	struct scratch scratch;
	struct vote vote = {9, 9};
	struct error err;

	prepare(&scratch, 0);
	ASSERT_OK(load(file_system_real(), scratch.path, &vote, &err), &err);
	CU_ASSERT_EQUAL(vote.term, 0);
	CU_ASSERT_EQUAL(vote.voted_for, 0);
	scratch_deinit(&scratch);
}

static int
refuse_new_files(
    struct file_system *fs, const char *path, int flags, mode_t mode)
{
	if ((flags & O_CREAT) == 0)
		return file_system_real()->open(fs, path, flags, mode);
	errno = ENOSPC;
	return -1;
}

static void
torn_copy_is_repaired_on_a_full_disk(void)
{
	struct file_system full = *file_system_real();
	struct buffer bytes = {0};
	struct scratch scratch;
	struct error err;

	full.open = refuse_new_files;
	prepare(&scratch, 3);
	for (size_t round = 0; round < 3; round++) {
		struct vote vote = {0};

		read_file(&scratch, &bytes);
		bytes.data[round % 2 * 4096] = 0;
		write_file(&scratch, buffer_slice(&bytes));
		ASSERT_OK(load(&full, scratch.path, &vote, &err), &err);
		CU_ASSERT_EQUAL(vote.term, 3);
	}
	buffer_deinit(&bytes);
	scratch_deinit(&scratch);
}

static void
last_vote_is_remembered(void)
{
	struct error err;

	for (unsigned saves = 1; saves < SAVES; saves++) {
		struct scratch scratch;
		struct vote vote;

		prepare(&scratch, saves);
		for (int again = 0; again < 2; again++) {
			ASSERT_OK(
			    load(file_system_real(), scratch.path, &vote, &err),
			    &err);
			CU_ASSERT_EQUAL(vote.term, saves);
			CU_ASSERT_EQUAL(vote.voted_for, saves * 10);
		}
		scratch_deinit(&scratch);
	}
}

static void
bytes_are_as_specified(void)
{
	static const uint8_t expected[56] = {'k', 'v', 'v', 'o', 't', 'e', '1',
	    '\n', 1, 0, 0, 0, 0, 0, 0, 0, 't', 'h', 'i', 's', ' ', 's', 'e',
	    'r', 'v', 'e', 'r', ' ', '0', '0', '0', '1', 3, 0, 0, 0, 0, 0, 0, 0,
	    2, 0, 0, 0, 0, 0, 0, 0, 20, 0, 0, 0, 0, 0, 0, 0};
	struct buffer bytes = {0};
	struct scratch scratch;

	prepare(&scratch, 2);
	read_file(&scratch, &bytes);
	CU_ASSERT_EQUAL_FATAL(buffer_size(&bytes), VOTE_FILE_BYTES);
	for (size_t at = 0; at < VOTE_FILE_BYTES; at += 4096) {
		CU_ASSERT_EQUAL(memcmp(bytes.data + at, expected, 56), 0);
		CU_ASSERT_EQUAL(u64_load(bytes.data + at + 56),
		    checksum64(slice_of(expected, 56), 0));
	}
	buffer_deinit(&bytes);
	scratch_deinit(&scratch);
}

static void
damage_to_one_copy_loses_nothing(void)
{
	struct buffer bytes = {0};
	struct scratch scratch;
	struct vote vote;
	struct error err;

	prepare(&scratch, 5);
	read_file(&scratch, &bytes);
	for (size_t i = 0; i < 2 * VOTE_SLOT_BYTES; i++) {
		size_t at =
		    i < VOTE_SLOT_BYTES ? i : 4096 + i - VOTE_SLOT_BYTES;

		bytes.data[at] ^= 0x40;
		write_file(&scratch, buffer_slice(&bytes));
		ASSERT_OK(
		    load(file_system_real(), scratch.path, &vote, &err), &err);
		CU_ASSERT_EQUAL(vote.term, 5);
		CU_ASSERT_EQUAL(vote.voted_for, 50);
		bytes.data[at] ^= 0x40;
	}
	/* A file that is cut short still has its first copy. */
	write_file(&scratch, slice_of(bytes.data, VOTE_SLOT_BYTES));
	ASSERT_OK(load(file_system_real(), scratch.path, &vote, &err), &err);
	CU_ASSERT_EQUAL(vote.term, 5);
	buffer_deinit(&bytes);
	scratch_deinit(&scratch);
}

static void
check_refused(const struct scratch *scratch, enum status expected)
{
	struct buffer before = {0};
	struct buffer after = {0};
	struct vote vote;
	struct error err;

	read_file(scratch, &before);
	CU_ASSERT_EQUAL(
	    load(file_system_real(), scratch->path, &vote, &err), expected);
	CU_ASSERT_PTR_NOT_NULL(
	    strstr(err.text, scratch_path(scratch, VOTE_FILE_NAME)));
	read_file(scratch, &after);
	CU_ASSERT_TRUE(
	    slice_equal(buffer_slice(&before), buffer_slice(&after)));
	buffer_deinit(&before);
	buffer_deinit(&after);
}

static void
file_that_cannot_be_trusted_is_refused(void)
{
	struct buffer old = {0};
	struct buffer bytes = {0};
	struct scratch scratch;
	struct scratch older;
	struct vote vote;
	struct error err;

	prepare(&scratch, 5);
	prepare(&older, 3);
	read_file(&scratch, &bytes);
	read_file(&older, &old);
	/* A copy of two saves before, then one of the same with other words. */
	memcpy(bytes.data + 4096, old.data, VOTE_SLOT_BYTES);
	write_file(&scratch, buffer_slice(&bytes));
	check_refused(&scratch, STATUS_CORRUPT);
	u64_store(bytes.data + 4096 + 32, u64_load(bytes.data + 32));
	u64_store(bytes.data + 4096 + 56,
	    checksum64(slice_of(bytes.data + 4096, 56), 0));
	write_file(&scratch, buffer_slice(&bytes));
	check_refused(&scratch, STATUS_CORRUPT);
	bytes.data[3] ^= 1;
	bytes.data[4096 + 50] ^= 1;
	write_file(&scratch, buffer_slice(&bytes));
	check_refused(&scratch, STATUS_CORRUPT);
	write_file(&scratch, SLICE_EMPTY);
	check_refused(&scratch, STATUS_CORRUPT);
	ASSERT_OK(path_remove(file_system_real(),
		      scratch_path(&scratch, VOTE_FILE_NAME), &err),
	    &err);
	CU_ASSERT_EQUAL(load(file_system_real(), scratch.path, &vote, &err),
	    STATUS_CORRUPT);
	buffer_deinit(&bytes);
	buffer_deinit(&old);
	scratch_deinit(&older);
	scratch_deinit(&scratch);
}

static void
file_of_another_server_or_version_is_refused(void)
{
	struct buffer bytes = {0};
	struct scratch scratch;
	struct vote_file *file;
	struct vote vote;
	struct error err;

	prepare(&scratch, 5);
	CU_ASSERT_EQUAL(vote_file_open(file_system_real(), scratch.path,
			    stranger, &file, &vote, &err),
	    STATUS_INVALID);
	read_file(&scratch, &bytes);
	for (size_t at = 0; at < VOTE_FILE_BYTES; at += 4096) {
		u32_store(bytes.data + at + 8, 2);
		u64_store(bytes.data + at + 56,
		    checksum64(slice_of(bytes.data + at, 56), 0));
	}
	write_file(&scratch, buffer_slice(&bytes));
	check_refused(&scratch, STATUS_VERSION);
	buffer_deinit(&bytes);
	scratch_deinit(&scratch);
}

/* A life of saves and openings; how far it came, and after how many calls. */
struct life {
	struct scratch scratch;
	char root[PATH_BYTES_MAX];
	struct fault_file_system *fault;
	uint64_t calls[SAVES + 1]; /* when term i was durable */
	uint64_t durable; /* term */
	struct error err;
};

static void
life_init(struct life *life)
{
	memset(life, 0, sizeof(*life));
	scratch_init(&life->scratch);
	path_join(life->root, life->scratch.path, "log");
	CHECK(directory_create(file_system_real(), life->root, 0750,
		  &life->err) == STATUS_OK);
	life->fault = fault_file_system_create(life->root);
}

static void
life_deinit(struct life *life)
{
	fault_file_system_close(life->fault);
	scratch_deinit(&life->scratch);
}

static void
check_poisoned(struct life *life, struct vote_file *file)
{
	struct error first = life->err;
	uint64_t calls = fault_file_system_calls(life->fault);

	CU_ASSERT_EQUAL(
	    vote_file_save(file, &(struct vote){99, 99}, &life->err),
	    first.code);
	CU_ASSERT_STRING_EQUAL(life->err.text, first.text);
	CU_ASSERT_EQUAL(fault_file_system_calls(life->fault), calls);
}

static enum status
live(struct life *life)
{
	struct file_system *fs = fault_file_system_table(life->fault);
	struct vote_file *file = NULL;
	struct vote vote;

	if (vote_file_create(fs, life->root, owner, &life->err) != STATUS_OK)
		return life->err.code;
	life->calls[0] = fault_file_system_calls(life->fault);
	for (uint64_t term = 1; term <= SAVES; term++) {
		if (file == NULL &&
		    vote_file_open(fs, life->root, owner, &file, &vote,
			&life->err) != STATUS_OK)
			return life->err.code;
		if (vote_file_save(file, &(struct vote){term, term * 10},
			&life->err) != STATUS_OK) {
			check_poisoned(life, file);
			vote_file_close(file);
			return life->err.code;
		}
		life->durable = term;
		life->calls[term] = fault_file_system_calls(life->fault);
		if (term % 3 != 0)
			continue;
		vote_file_close(file);
		file = NULL;
	}
	vote_file_close(file);
	return STATUS_OK;
}

/* What a power cut leaves is that vote, or one that nobody has heard of. */
static void
check_cut(struct life *life, uint64_t calls, uint64_t seed, uint64_t durable)
{
	struct scratch target;
	struct vote vote;
	struct error err;

	scratch_init(&target);
	fault_file_system_materialise(life->fault, calls, seed, target.path);
	ASSERT_OK(load(file_system_real(), target.path, &vote, &err), &err);
	CU_ASSERT_TRUE(vote.term == durable || vote.term == durable + 1);
	CU_ASSERT_EQUAL(vote.voted_for, vote.term * 10);
	scratch_deinit(&target);
}

static void
power_cut_at_every_call_leaves_the_vote(void)
{
	struct life life;
	uint64_t durable = 0;

	life_init(&life);
	ASSERT_OK(live(&life), &life.err);
	for (uint64_t calls = life.calls[0];
	     calls <= fault_file_system_calls(life.fault); calls++) {
		while (durable < SAVES && life.calls[durable + 1] <= calls)
			durable++;
		for (uint64_t i = 0; i < 4; i++)
			check_cut(&life, calls, suite_seed() + calls * 4 + i,
			    durable);
	}
	life_deinit(&life);
}

/* False when there is no such call. */
static bool
fail_call(uint64_t number, enum fault_kind kind)
{
	struct life life;
	struct vote vote;
	bool struck;

	life_init(&life);
	fault_file_system_fail(life.fault, number, kind, EIO);
	/* OK where it was a close, say, that failed. */
	(void)!live(&life);
	struck = fault_file_system_struck(life.fault);
	fault_file_system_heal(life.fault);
	if (life.calls[0] > 0) {
		ASSERT_OK(load(fault_file_system_table(life.fault), life.root,
			      &vote, &life.err),
		    &life.err);
		CU_ASSERT_TRUE(vote.term >= life.durable);
		CU_ASSERT_TRUE(vote.term <= life.durable + 1);
		/* What opening has told is durable. */
		for (uint64_t i = 0; i < 4; i++) {
			struct scratch target;
			struct vote left;

			scratch_init(&target);
			fault_file_system_materialise(life.fault,
			    fault_file_system_calls(life.fault),
			    suite_seed() + i, target.path);
			ASSERT_OK(load(file_system_real(), target.path, &left,
				      &life.err),
			    &life.err);
			CU_ASSERT_EQUAL(left.term, vote.term);
			scratch_deinit(&target);
		}
	}
	life_deinit(&life);
	return struck;
}

static void
every_failing_call_is_an_error_that_forgets_nothing(void)
{
	for (uint64_t i = 0; fail_call(i, FAULT_ERROR); i++)
		continue;
	for (uint64_t i = 0; fail_call(i, FAULT_ERROR_AFTER_HALF); i++)
		continue;
	for (uint64_t i = 0; fail_call(i, FAULT_ERROR_FROM); i++)
		continue;
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(new_server_never_voted),
	    SUITE_CASE(torn_copy_is_repaired_on_a_full_disk),
	    SUITE_CASE(last_vote_is_remembered),
	    SUITE_CASE(bytes_are_as_specified),
	    SUITE_CASE(damage_to_one_copy_loses_nothing),
	    SUITE_CASE(file_that_cannot_be_trusted_is_refused),
	    SUITE_CASE(file_of_another_server_or_version_is_refused),
	    SUITE_CASE(power_cut_at_every_call_leaves_the_vote),
	    SUITE_CASE(every_failing_call_is_an_error_that_forgets_nothing),
	};

	return suite_run("vote_file", cases, SUITE_COUNT(cases), argc, argv);
}

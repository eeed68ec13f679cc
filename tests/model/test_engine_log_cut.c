/*
 * A replica on a disk that loses power, and a second time while it applies the
 * log again: what it reported to be durable is there, so that the log may
 * begin behind it, and with the rest of the log it holds what all others do.
 *
 * TEST_SEED picks the log and the cuts, TEST_CUTS how many of them.
 */
#include <stdio.h>
#include <stdlib.h>

#include "common/base/mem.h"
#include "common/log/log.h"
#include "common/os/file.h"
#include "tests/support/disk/fault_file_system.h"
#include "tests/support/disk/small_disk.h"
#include "tests/support/engine/replica_driver.h"
#include "tests/support/engine/store_folders.h"
#include "tests/support/suite.h"

#define ENTRIES 250
#define REPORTS_MAX 4000

/* What the replica had reported when the disk had seen so many calls. */
struct report {
	uint64_t calls;
	uint64_t durable_index;
};

/* A replica on a disk that is recorded. */
struct stage {
	struct scratch scratch;
	char data[PATH_BYTES_MAX];
	char runtime[PATH_BYTES_MAX];
	struct fault_file_system *fault;
	struct replica_driver replica;
	struct report reports[REPORTS_MAX];
	size_t count;
};

static unsigned long
cuts_wanted(void)
{
	const char *given = getenv("TEST_CUTS");

	return given == NULL ? 60 : strtoul(given, NULL, 10);
}

/* The folder of the data may hold what a cut has left. */
static void
stage_init(struct stage *stage)
{
	stage->count = 0;
	stage->fault = NULL;
	scratch_init(&stage->scratch);
	path_join(stage->data, stage->scratch.path, "data");
	path_join(stage->runtime, stage->scratch.path, "run");
	store_folder_make(stage->runtime);
}

static void
note_report(struct stage *stage)
{
	CU_ASSERT_FATAL(stage->count < REPORTS_MAX);
	stage->reports[stage->count++] = (struct report){
	    .durable_index =
		replica_driver_state(&stage->replica).durable_index,
	    .calls = fault_file_system_calls(stage->fault),
	};
}

static void
stage_open(
    struct stage *stage, const struct log_sample *sample, struct rng *rng)
{
	stage->fault = fault_file_system_create(stage->data);
	replica_driver_init(&stage->replica, sample, rng_next(rng));
	replica_driver_open(&stage->replica,
	    fault_file_system_table(stage->fault), stage->data, stage->runtime);
	note_report(stage);
}

static void
stage_deinit(struct stage *stage)
{
	replica_driver_deinit(&stage->replica);
	fault_file_system_close(stage->fault);
	scratch_deinit(&stage->scratch);
}

/* Applies the log up to its end, with ticks and flushes in between. */
static void
stage_run(struct stage *stage, const struct log_sample *sample, struct rng *rng)
{
	struct error err;

	while (replica_driver_state(&stage->replica).applied_index <
	    sample->count) {
		replica_driver_catch_up(&stage->replica,
		    replica_driver_state(&stage->replica).applied_index + 1);
		note_report(stage);
		if (rng_below(rng, 3) == 0)
			replica_driver_tick(&stage->replica);
		if (rng_below(rng, 60) == 0)
			ASSERT_OK(
			    engine_flush(stage->replica.engine, &err), &err);
		note_report(stage);
	}
	replica_driver_check(&stage->replica);
}

static uint64_t
reported_at(const struct stage *stage, uint64_t calls)
{
	uint64_t durable_index = 0;

	for (size_t i = 0; i < stage->count; i++) {
		if (stage->reports[i].calls <= calls)
			durable_index = stage->reports[i].durable_index;
	}
	return durable_index;
}

/* Picks a moment at which the disk changes. */
static uint64_t
pick_cut(const struct stage *stage, struct rng *rng)
{
	uint64_t end = fault_file_system_calls(stage->fault);
	uint64_t calls;

	do {
		calls = 1 + rng_below(rng, end);
	} while (!fault_file_system_call_matters(stage->fault, calls - 1));
	return calls;
}

/* A replica on what a cut of `before` leaves; it must have what it must. */
static void
reopen_after(struct stage *stage, const struct stage *before, uint64_t calls,
    const struct log_sample *sample, struct rng *rng)
{
	uint64_t durable_index = reported_at(before, calls);

	stage_init(stage);
	fault_file_system_materialise(
	    before->fault, calls, rng_next(rng), stage->data);
	stage_open(stage, sample, rng);
	if (stage->reports[0].durable_index < durable_index)
		fprintf(stderr,
		    "cut behind %llu calls: %llu was reported, %llu is left\n",
		    (unsigned long long)calls,
		    (unsigned long long)durable_index,
		    (unsigned long long)stage->reports[0].durable_index);
	CU_ASSERT_TRUE_FATAL(stage->reports[0].durable_index >= durable_index);
	replica_driver_check(&stage->replica);
}

static void
what_was_reported_durable_survives_two_cuts(void)
{
	struct rng rng = rng_seeded(suite_seed());
	struct stage *stages = mem_new_array(3, sizeof(*stages));
	struct log_sample sample;
	unsigned long cuts = cuts_wanted();

	log_sample_init(&sample, rng_next(&rng));
	for (unsigned i = 0; i < ENTRIES; i++)
		log_sample_grow(&sample);
	stage_init(&stages[0]);
	store_folder_make(stages[0].data);
	stage_open(&stages[0], &sample, &rng);
	stage_run(&stages[0], &sample, &rng);
	replica_driver_stop(&stages[0].replica);
	for (unsigned long i = 0; i < cuts; i++) {
		reopen_after(&stages[1], &stages[0], pick_cut(&stages[0], &rng),
		    &sample, &rng);
		stage_run(&stages[1], &sample, &rng);
		replica_driver_stop(&stages[1].replica);
		reopen_after(&stages[2], &stages[1], pick_cut(&stages[1], &rng),
		    &sample, &rng);
		stage_run(&stages[2], &sample, &rng);
		stage_deinit(&stages[2]);
		stage_deinit(&stages[1]);
	}
	suite_count(2 * cuts, "cuts");
	stage_deinit(&stages[0]);
	log_sample_deinit(&sample);
	mem_free(stages);
}

/* Applies new entries until that many memtables hold unflushed writes. */
static void
build_backlog(
    struct replica_driver *replica, struct log_sample *sample, size_t count)
{
	struct engine_status status = {0};

	while (status.memtable_count < count) {
		log_sample_grow(sample);
		replica_driver_catch_up(replica, sample->count);
		engine_status(replica->engine, &status);
	}
}

static void
a_backlog_of_grown_memtables_is_applied_again_on_a_full_disk(void)
{
	struct replica_driver replica;
	struct store_folders folders;
	struct log_sample sample;
	struct small_disk *disk;
	struct scratch rebooted;
	struct error err;

	store_folders_init(&folders);
	scratch_init(&rebooted);
	disk = small_disk_create(folders.data, 256 << 20);
	log_sample_init(&sample, suite_seed());
	replica_driver_init(&replica, &sample, suite_seed());
	replica.options.memtable_bytes = replica.options.grown_memtable_bytes;
	replica_driver_open(
	    &replica, small_disk_table(disk), folders.data, folders.runtime);
	build_backlog(&replica, &sample, 7);
	replica_driver_stop(&replica);
	replica_driver_forget_shown(&replica);
	small_disk_set_foreign(disk, small_disk_free_bytes(disk));
	replica.options.memtable_bytes /= 2;
	replica_driver_open(
	    &replica, small_disk_table(disk), folders.data, rebooted.path);
	for (uint64_t index = 1; index <= sample.count; index++) {
		CU_ASSERT_TRUE_FATAL(
		    replica_driver_apply(&replica, index, true));
		replica_driver_tick(&replica);
	}
	replica_driver_check(&replica);
	small_disk_set_foreign(disk, 0);
	ASSERT_OK(engine_flush(replica.engine, &err), &err);
	CU_ASSERT_EQUAL(
	    replica_driver_state(&replica).durable_index, sample.count);
	replica_driver_deinit(&replica);
	log_sample_deinit(&sample);
	small_disk_close(disk);
	scratch_deinit(&rebooted);
	store_folders_deinit(&folders);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(what_was_reported_durable_survives_two_cuts),
	    SUITE_CASE(
		a_backlog_of_grown_memtables_is_applied_again_on_a_full_disk),
	};

	log_open("test", LOG_ERROR);
	return suite_run(
	    "engine_log_cut", cases, SUITE_COUNT(cases), argc, argv);
}

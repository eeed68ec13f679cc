#include "tests/support/engine/replica_driver.h"

#include <stdio.h>

#include "common/base/check.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/lsm/view/view_scan.h"
#include "tests/support/suite.h"

void
replica_driver_init(struct replica_driver *replica,
    const struct log_sample *sample, uint64_t seed)
{
	struct rng *rng = &replica->rng;

	*replica =
	    (struct replica_driver){.sample = sample, .rng = rng_seeded(seed)};
	/* No two nodes agree on the time, nor with the leaders' stamps. */
	manual_clock_init(&replica->clock,
	    1700000000000u + rng_below(rng, 7200000) - 3600000);
	manual_clock_advance(&replica->clock, rng_below(rng, 5000000));
	replica->options = (struct engine_options){
	    .clock = &replica->clock.clock,
	    .store_id = {7},
	    .memtable_bytes = (size_t)(64 << 10) << rng_below(rng, 2),
	    .grown_memtable_bytes = 128 << 10,
	    .table_bytes_max = (uint64_t)(4 << 10) << rng_below(rng, 3),
	    .level1_bytes_max = (uint64_t)(4 << 10) << rng_below(rng, 5),
	    .block_bytes = 1024,
	    .disk_soft_bytes = 1,
	    .disk_hard_bytes = 1,
	    .disk_reserve_bytes = 1,
	    .without_threads = true,
	    .replicated = true,
	};
}

void
replica_driver_deinit(struct replica_driver *replica)
{
	replica_driver_stop(replica);
	buffer_deinit(&replica->answers);
}

struct engine_log_state
replica_driver_state(struct replica_driver *replica)
{
	struct engine_log_state state;

	engine_log_state(replica->engine, &state);
	CU_ASSERT_TRUE_FATAL(state.durable_index >= replica->durable_index);
	CU_ASSERT_TRUE_FATAL(state.durable_index <= state.applied_index);
	replica->durable_index = state.durable_index;
	return state;
}

static void
note_shown(struct replica_driver *replica, const struct engine_log_state *state)
{
	if (!state->is_live)
		return;
	replica->shown_index = state->applied_index;
	replica->shown_partly = state->applied_batches > 0;
}

void
replica_driver_open(struct replica_driver *replica, struct file_system *fs,
    const char *data, const char *runtime)
{
	struct view_reader_options reader = {
	    .runtime_directory = runtime,
	    .data_directory = data,
	    .clock = &replica->clock.clock,
	    .cache_bytes = 1 << 16,
	};
	struct engine_log_state state;
	struct error err;

	replica->options.fs = fs;
	replica->options.data_directory = data;
	replica->options.runtime_directory = runtime;
	ASSERT_OK(engine_open(&replica->options, &replica->engine, &err), &err);
	replica->reader = view_reader_create(&reader);
	state = replica_driver_state(replica);
	CU_ASSERT_EQUAL_FATAL(state.applied_index, state.durable_index);
	if (state.applied_index > 0)
		CU_ASSERT_EQUAL_FATAL(state.applied_term,
		    log_sample_at(replica->sample, state.applied_index)->term);
	CU_ASSERT_EQUAL_FATAL(state.is_live,
	    state.applied_index > replica->shown_index ||
		(state.applied_index == replica->shown_index &&
		    !(replica->shown_partly && state.applied_batches == 0)) ||
		replica->shown_index == 0);
	note_shown(replica, &state);
}

void
replica_driver_forget_shown(struct replica_driver *replica)
{
	replica->shown_index = 0;
	replica->shown_partly = false;
}

void
replica_driver_stop(struct replica_driver *replica)
{
	struct error ignored;

	view_reader_close(replica->reader);
	replica->reader = NULL;
	(void)engine_close(replica->engine, &ignored);
	replica->engine = NULL;
}

void
replica_driver_tick(struct replica_driver *replica)
{
	struct error err;

	ASSERT_OK(engine_tick(replica->engine, &err), &err);
	manual_clock_advance(&replica->clock, rng_below(&replica->rng, 400));
	(void)replica_driver_state(replica);
}

static void
on_result(void *context, enum status status, struct slice content)
{
	struct replica_driver *replica = context;

	log_sample_add_answer(&replica->answers, status, content);
}

/*
 * An entry that was applied before is answered as far as that is still known:
 * by the first reply, or not at all, and never OK where it was not.
 */
static void
compare_known_answers(struct replica_driver *replica, struct slice expected)
{
	struct slice answers = buffer_slice(&replica->answers);
	enum status was;
	enum status is;
	struct slice first;
	struct slice reply;

	while (log_sample_take_answer(&expected, &was, &first)) {
		CU_ASSERT_TRUE_FATAL(
		    log_sample_take_answer(&answers, &is, &reply));
		/* One that came too early may have come once more. */
		if (is == STATUS_OK && was != STATUS_INVALID) {
			CU_ASSERT_EQUAL_FATAL(was, STATUS_OK);
			CU_ASSERT_TRUE_FATAL(slice_equal(first, reply));
		}
	}
	CU_ASSERT_EQUAL_FATAL(answers.size, 0);
}

/* Some of the entry may have been applied; what was shown is shown. */
static void
take_refusal(struct replica_driver *replica, const struct error *refusal)
{
	struct engine_log_state state = replica_driver_state(replica);

	if (refusal->code != STATUS_BUSY)
		fprintf(stderr, "refused: %s\n", refusal->text);
	CU_ASSERT_EQUAL_FATAL(refusal->code, STATUS_BUSY);
	replica->busy_count++;
	if (state.applied_batches > 0)
		replica->partly_count++;
	if (state.is_live)
		replica->shown_partly = state.applied_batches > 0;
}

/* Until it is done, or refused with `stop_when_busy`. True: done at once. */
static bool
apply(struct replica_driver *replica, const struct engine_entry *entry,
    bool stop_when_busy, bool *done)
{
	struct engine_results results = {replica, on_result};
	bool at_once = replica_driver_state(replica).applied_batches == 0;
	struct error refusal;
	struct error err;

	while (true) {
		buffer_clear(&replica->answers, SIZE_MAX);
		ASSERT_OK(engine_apply(
			      replica->engine, entry, &results, &refusal, &err),
		    &err);
		*done = refusal.code == STATUS_OK;
		if (*done)
			return at_once;
		take_refusal(replica, &refusal);
		if (stop_when_busy)
			return false;
		at_once &= buffer_size(&replica->answers) == 0;
		replica_driver_tick(replica);
	}
}

bool
replica_driver_apply(
    struct replica_driver *replica, uint64_t index, bool stop_when_busy)
{
	const struct log_sample_entry *made =
	    log_sample_at(replica->sample, index);
	struct engine_entry entry = {.index = index,
	    .term = made->term,
	    .bundle = buffer_slice(&made->bundle)};
	struct slice expected = buffer_slice(&made->answers);
	struct engine_log_state state = replica_driver_state(replica);
	bool is_old = index <= state.applied_index;
	bool at_once;
	bool done;

	at_once = apply(replica, &entry, stop_when_busy, &done);
	if (!done)
		return false;
	if (is_old || !at_once)
		compare_known_answers(replica, expected);
	else
		CU_ASSERT_TRUE_FATAL(
		    slice_equal(buffer_slice(&replica->answers), expected));
	if (is_old)
		return true;
	state = replica_driver_state(replica);
	CU_ASSERT_EQUAL_FATAL(state.applied_index, index);
	CU_ASSERT_EQUAL_FATAL(state.applied_batches, 0);
	note_shown(replica, &state);
	return true;
}

void
replica_driver_catch_up(struct replica_driver *replica, uint64_t index)
{
	struct engine_log_state state = replica_driver_state(replica);

	for (uint64_t i = state.applied_index + 1; i <= index; i++)
		(void)replica_driver_apply(replica, i, false);
}

static enum status
scan_all(struct view_scan *scan, struct buffer *dump, struct error *err)
{
	const struct view_scan_limits limits = {
	    .entries_max = 50, .bytes_max = 1 << 20, .steps_max = 100};
	struct view_scan_page page;

	do {
		if (view_scan_read(scan, &limits, &page, err) != STATUS_OK)
			return err->code;
		for (size_t i = 0; i < page.count; i++)
			log_sample_dump(dump, &page.entries[i]);
	} while (!page.is_end);
	return STATUS_OK;
}

static uint64_t
digest(struct replica_driver *replica)
{
	struct buffer dump = {0};
	struct view_scan *scan;
	struct error err;
	uint64_t sum;

	ASSERT_OK(view_reader_refresh(replica->reader, &err), &err);
	ASSERT_OK(view_reader_scan(
		      replica->reader, SLICE_EMPTY, SLICE_EMPTY, &scan, &err),
	    &err);
	ASSERT_OK(scan_all(scan, &dump, &err), &err);
	view_scan_close(scan);
	sum = log_sample_digest(buffer_slice(&dump));
	buffer_deinit(&dump);
	return sum;
}

void
replica_driver_check(struct replica_driver *replica)
{
	struct engine_log_state state = replica_driver_state(replica);
	const struct log_sample_entry *made;

	if (replica->shown_index == 0 || replica->shown_partly)
		return;
	made = log_sample_at(replica->sample, replica->shown_index);
	CU_ASSERT_EQUAL_FATAL(digest(replica), made->digest);
	if (!state.is_live)
		return;
	CU_ASSERT_EQUAL_FATAL(state.applied_index, replica->shown_index);
	CU_ASSERT_EQUAL_FATAL(state.applied_term, made->term);
	CU_ASSERT_EQUAL_FATAL(state.sequence, made->sequence);
	CU_ASSERT_EQUAL_FATAL(state.store_clock_ms, made->clock_ms);
}

#include "workers/sharder/sharder_state.h"

#include <pthread.h>
#include <time.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/memory_budget.h"
#include "common/metrics/metrics.h"
#include "common/os/file.h"
#include "common/client/moment.h"

/* The copies of large messages that all links may hold together. */
#define LARGE_BYTES_MAX ((size_t)16 << 20)

struct shard_state {
	struct stored_row row; /* no bytes: the shard gets no link */
	struct stored_row proposal;
	struct shard_answer answer;
	struct message_cursor cursor;
};

struct sharder_state {
	pthread_mutex_t mutex;
	pthread_cond_t changed; /* for links */
	pthread_cond_t woken; /* for the map keeper */
	bool is_keeper_woken;
	bool is_stopping;
	bool is_leader;
	unsigned own_shard;
	struct stored_row own_row;
	struct shard_set known;
	struct shard_set failing;
	struct shard_set permitted;
	struct message_queue queue;
	struct message_cursor trim_limit;
	size_t large_bytes;
	struct file *stall_file;
	struct shard_state shards[SHARD_NUMBER_MAX + 1];
};

static void
lock_state(struct sharder_state *state)
{
	CHECK(pthread_mutex_lock(&state->mutex) == 0);
}

static void
unlock_state(struct sharder_state *state)
{
	CHECK(pthread_mutex_unlock(&state->mutex) == 0);
}

/*
 * Returns false at the deadline. That is a moment_ms(), which includes the time
 * for which the machine was suspended, unlike the condition's clock.
 */
static bool
wait_until(struct sharder_state *state, pthread_cond_t *cond, uint64_t until_ms)
{
	uint64_t left_ms = u64_excess(until_ms, moment_ms());
	struct timespec until;
	uint64_t end_ms;

	CHECK(clock_gettime(CLOCK_MONOTONIC, &until) == 0);
	end_ms = (uint64_t)until.tv_nsec / 1000000 + left_ms;
	until.tv_sec += (time_t)(end_ms / 1000);
	until.tv_nsec =
	    (long)(end_ms % 1000 * 1000000) + until.tv_nsec % 1000000;
	return pthread_cond_timedwait(cond, &state->mutex, &until) == 0;
}

struct sharder_state *
sharder_state_create(void)
{
	struct sharder_state *state = mem_new(sizeof(*state));
	pthread_condattr_t attributes;

	CHECK(pthread_mutex_init(&state->mutex, NULL) == 0);
	CHECK(pthread_condattr_init(&attributes) == 0);
	CHECK(pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC) == 0);
	CHECK(pthread_cond_init(&state->changed, &attributes) == 0);
	CHECK(pthread_cond_init(&state->woken, &attributes) == 0);
	CHECK(pthread_condattr_destroy(&attributes) == 0);
	return state;
}

void
sharder_state_close(struct sharder_state *state)
{
	file_close(state->stall_file);
	for (unsigned i = 0; i <= SHARD_NUMBER_MAX; i++) {
		buffer_deinit(&state->shards[i].row.bytes);
		buffer_deinit(&state->shards[i].proposal.bytes);
		buffer_deinit(&state->shards[i].answer.report);
	}
	buffer_deinit(&state->own_row.bytes);
	message_queue_deinit(&state->queue);
	CHECK(pthread_cond_destroy(&state->changed) == 0);
	CHECK(pthread_cond_destroy(&state->woken) == 0);
	CHECK(pthread_mutex_destroy(&state->mutex) == 0);
	mem_free(state);
}

void
sharder_state_wake(struct sharder_state *state)
{
	CHECK(pthread_cond_broadcast(&state->changed) == 0);
}

void
sharder_state_stop(struct sharder_state *state)
{
	lock_state(state);
	state->is_stopping = true;
	unlock_state(state);
	CHECK(pthread_cond_broadcast(&state->woken) == 0);
	sharder_state_wake(state);
}

bool
sharder_state_start_thread(
    pthread_t *thread, void *(*run)(void *), void *context)
{
	const size_t stack_bytes = 512u << 10;
	pthread_attr_t attributes;
	bool is_started;

	CHECK(pthread_attr_init(&attributes) == 0);
	CHECK(pthread_attr_setstacksize(&attributes, stack_bytes) == 0);
	is_started = pthread_create(thread, &attributes, run, context) == 0;
	CHECK(pthread_attr_destroy(&attributes) == 0);
	return is_started;
}

/* All threads poll at the same moment, so the processes wake less often. */
uint64_t
sharder_state_next_poll_ms(void)
{
	return (moment_ms() / SHARDER_POLL_MS + 1) * SHARDER_POLL_MS;
}

void
sharder_state_push(
    struct sharder_state *state, const struct shard_message *message)
{
	lock_state(state);
	message_queue_push(&state->queue, message);
	unlock_state(state);
}

void
sharder_state_wake_keeper(struct sharder_state *state)
{
	lock_state(state);
	state->is_keeper_woken = true;
	unlock_state(state);
	CHECK(pthread_cond_broadcast(&state->woken) == 0);
}

bool
sharder_state_sleep(struct sharder_state *state, uint64_t until_ms)
{
	bool is_stopping;

	lock_state(state);
	while (!state->is_stopping && !state->is_keeper_woken &&
	    wait_until(state, &state->woken, until_ms))
		continue;
	state->is_keeper_woken = false;
	is_stopping = state->is_stopping;
	unlock_state(state);
	return !is_stopping;
}

void
sharder_state_set_leader(struct sharder_state *state, bool is_leader)
{
	lock_state(state);
	state->is_leader = is_leader;
	unlock_state(state);
}

static void
copy_row(struct stored_row *to, const struct stored_row *from)
{
	buffer_replace(&to->bytes, buffer_slice(&from->bytes));
	to->sequence = from->sequence;
}

static bool
has_row(const struct shard_state *shard)
{
	return buffer_size(&shard->row.bytes) > 0;
}

void
sharder_state_set_rows(struct sharder_state *state, unsigned own,
    const struct stored_row rows[SHARD_NUMBER_MAX + 1])
{
	static const struct stored_row none;

	lock_state(state);
	state->own_shard = own;
	state->known = (struct shard_set){0};
	copy_row(&state->own_row, own == 0 ? &none : &rows[own]);
	for (unsigned i = 1; i <= SHARD_NUMBER_MAX; i++) {
		struct shard_state *shard = &state->shards[i];

		/* A new shard has not lost the messages before its time. */
		if (!has_row(shard))
			(void)message_queue_skip_dropped(
			    &state->queue, &shard->cursor);
		copy_row(&shard->row, own == 0 || i == own ? &none : &rows[i]);
		if (has_row(shard) || i == own)
			shard_set_add(&state->known, i);
	}
	unlock_state(state);
}

static void
move_answer(struct shard_answer *to, struct shard_answer *from)
{
	if (buffer_size(&from->report) == 0)
		return;
	buffer_deinit(&to->report);
	*to = *from;
	*from = (struct shard_answer){0};
}

void
sharder_state_take_answer(
    struct sharder_state *state, unsigned shard, struct shard_answer *answer)
{
	lock_state(state);
	move_answer(answer, &state->shards[shard].answer);
	unlock_state(state);
}

struct shard_set
sharder_state_failing(struct sharder_state *state)
{
	struct shard_set failing;

	lock_state(state);
	failing = state->failing;
	unlock_state(state);
	return failing;
}

bool
sharder_state_is_permitted(struct sharder_state *state, unsigned shard)
{
	bool is_permitted;

	lock_state(state);
	is_permitted = shard_set_has(&state->permitted, shard);
	unlock_state(state);
	return is_permitted;
}

void
sharder_state_permit(struct sharder_state *state, unsigned shard)
{
	if (sharder_state_is_permitted(state, shard))
		return;
	lock_state(state);
	shard_set_add(&state->permitted, shard);
	unlock_state(state);
	sharder_state_wake(state);
}

bool
sharder_state_take_proposal(
    struct sharder_state *state, unsigned shard, struct stored_row *out)
{
	lock_state(state);
	*out = state->shards[shard].proposal;
	state->shards[shard].proposal = (struct stored_row){0};
	unlock_state(state);
	return buffer_size(&out->bytes) > 0;
}

void
sharder_state_trim(struct sharder_state *state)
{
	struct message_cursor limit;

	lock_state(state);
	limit = state->trim_limit;
	for (unsigned i = 1; i <= SHARD_NUMBER_MAX; i++)
		if (has_row(&state->shards[i]) &&
		    state->shards[i].cursor.count < limit.count)
			limit = state->shards[i].cursor;
	message_queue_trim(&state->queue, limit);
	state->trim_limit = state->queue.end;
	unlock_state(state);
}

void
sharder_state_set_stall_file(struct sharder_state *state, struct file *file)
{
	state->stall_file = file;
}

struct file *
sharder_state_stall_file(const struct sharder_state *state)
{
	return state->stall_file;
}

bool
sharder_state_leads(struct sharder_state *state)
{
	bool leads;

	lock_state(state);
	leads =
	    state->is_leader && state->own_shard != 0 && !state->is_stopping;
	unlock_state(state);
	return leads;
}

void
sharder_state_copy_map(struct sharder_state *state, struct shard_map *out)
{
	struct shard_info info;
	struct error ignored;

	lock_state(state);
	for (unsigned i = 1; i <= SHARD_NUMBER_MAX; i++)
		if (has_row(&state->shards[i]) &&
		    shard_info_decode(buffer_slice(&state->shards[i].row.bytes),
			&info, &ignored) == STATUS_OK)
			shard_map_put(out, &info);
	unlock_state(state);
}

static bool
has_messages(const struct sharder_state *state, unsigned shard)
{
	return shard_set_has(&state->permitted, shard) &&
	    state->shards[shard].cursor.count < state->queue.end.count;
}

void
sharder_state_await(struct sharder_state *state, unsigned number,
    uint64_t until_ms, bool wakes_for_messages, struct link_work *work)
{
	const struct shard_state *shard = &state->shards[number];

	lock_state(state);
	while (!state->is_stopping && has_row(shard) &&
	    !(wakes_for_messages && has_messages(state, number)) &&
	    wait_until(state, &state->changed, until_ms))
		continue;
	work->is_permitted = shard_set_has(&state->permitted, number);
	work->has_messages = has_messages(state, number);
	work->is_wanted =
	    has_row(shard) && (!state->is_stopping || work->has_messages);
	work->is_leader = state->is_leader && !state->is_stopping;
	work->own_shard = state->own_shard;
	work->known = state->known;
	if (work->row.sequence != shard->row.sequence)
		copy_row(&work->row, &shard->row);
	unlock_state(state);
}

void
sharder_state_propose(struct sharder_state *state, const struct shard_info *row,
    uint64_t sequence)
{
	struct stored_row *proposal =
	    &state->shards[row->table->shard].proposal;

	lock_state(state);
	buffer_clear(&proposal->bytes, SIZE_MAX);
	shard_info_encode(row, &proposal->bytes);
	proposal->sequence = sequence;
	unlock_state(state);
}

void
sharder_state_post_answer(
    struct sharder_state *state, unsigned shard, struct shard_answer *answer)
{
	lock_state(state);
	move_answer(&state->shards[shard].answer, answer);
	unlock_state(state);
	sharder_state_wake_keeper(state);
}

void
sharder_state_set_failing(
    struct sharder_state *state, unsigned shard, bool is_failing)
{
	lock_state(state);
	if (is_failing)
		shard_set_add(&state->failing, shard);
	else
		shard_set_remove(&state->failing, shard);
	unlock_state(state);
}

void
sharder_state_copy_own_row(struct sharder_state *state, struct buffer *out)
{
	lock_state(state);
	buffer_append_slice(out, buffer_slice(&state->own_row.bytes));
	unlock_state(state);
}

static size_t
large_size(size_t size)
{
	return size > MESSAGE_BATCH_BYTES_MAX ? size : 0;
}

void
sharder_state_take_batch(
    struct sharder_state *state, unsigned shard, struct message_batch *out)
{
	struct message_cursor *cursor = &state->shards[shard].cursor;
	struct message_cursor after;
	struct slice bytes;

	lock_state(state);
	for (;;) {
		metrics_add(METRIC_SHARD_MESSAGES_LOST, 0, 0,
		    message_queue_skip_dropped(&state->queue, cursor));
		bytes = message_queue_peek(&state->queue, *cursor, &after);
		if (state->large_bytes == 0 || large_size(bytes.size) == 0 ||
		    state->large_bytes + bytes.size <=
			memory_budget(BUDGET_MESSAGE_COPIES, LARGE_BYTES_MAX))
			break;
		CHECK(pthread_cond_wait(&state->changed, &state->mutex) == 0);
	}
	state->large_bytes += large_size(bytes.size);
	*out = (struct message_batch){.count = after.count - cursor->count};
	buffer_append_slice(&out->bytes, bytes);
	*cursor = after;
	unlock_state(state);
}

void
sharder_state_end_batch(
    struct sharder_state *state, struct message_batch *batch, bool is_forwarded)
{
	size_t size = large_size(buffer_size(&batch->bytes));

	metrics_add(is_forwarded ? METRIC_SHARD_MESSAGES_FORWARDED
				 : METRIC_SHARD_MESSAGES_LOST,
	    0, 0, batch->count);
	buffer_deinit(&batch->bytes);
	if (size == 0)
		return;
	lock_state(state);
	state->large_bytes -= size;
	unlock_state(state);
	sharder_state_wake(state);
}

void
sharder_state_drop_messages(struct sharder_state *state, unsigned shard)
{
	struct message_cursor *cursor = &state->shards[shard].cursor;

	lock_state(state);
	metrics_add(METRIC_SHARD_MESSAGES_LOST, 0, 0,
	    state->queue.end.count - cursor->count);
	*cursor = state->queue.end;
	unlock_state(state);
}

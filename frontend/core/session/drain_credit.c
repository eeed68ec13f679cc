#include "frontend/core/session/drain_credit.h"

#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/word.h"
#include "common/codec/append.h"
#include "common/engine/command/growth.h"
#include "common/os/clock.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/group_change.h"
#include "common/protocols/workers/script_message.h"
#include "frontend/core/session/pop_ledger.h"
#include "frontend/core/store/queue_probe.h"

/* BullMQ and RQ write an event or a state for each due job that they move. */
#define BYTES_PER_ELEMENT 1024u

/* A job may grow by this share and these bytes when it is encoded again. */
#define JOB_GROWTH_DIVISOR 8
#define JOB_GROWTH_BYTES 128u

#define RECORD_BYTES_MAX 4096u

/* A push is judged by its name, its key and its first element. */
#define PUSH_WORDS 3u

/* An HSET of one field, or a ZADD of one member. */
#define PAIR_WORDS 4u

static bool
is_mutation_of(const struct command *command, enum value_type type)
{
	return command->op == COMMAND_ELEMENTS &&
	    elements_list_type(command->value) == type;
}

static bool
may_be_in_record(const struct command *command)
{
	return is_mutation_of(command, VALUE_HASH) ||
	    is_mutation_of(command, VALUE_SET) ||
	    is_mutation_of(command, VALUE_SORTED_SET) ||
	    command->op == COMMAND_EXPIRE ||
	    (command_is(command->op, COMMAND_PUTS) && command->expiry_ms != 0);
}

bool
drain_credit_is_possible(struct batch_cursor commands, uint64_t taken_bytes)
{
	uint64_t now_ms = clock_wall_ms(&clock_system);
	bool is_small = commands.end - commands.next <= 2 * RECORD_BYTES_MAX;
	bool has_sorted_set = false;
	bool has_other = false;
	struct group_change delivery;
	struct command command;
	bool group_end;

	while (batch_cursor_next(&commands, &command, &group_end)) {
		if (command.op == COMMAND_CHECK)
			continue;
		if (!command_adds(&command, now_ms) &&
		    !queue_probe_open_delivery(&command, &delivery))
			return true;
		has_sorted_set |= is_mutation_of(&command, VALUE_SORTED_SET);
		has_other |= !may_be_in_record(&command);
	}
	return taken_bytes > 0 || (!has_other && (is_small || has_sorted_set));
}

bool
drain_credit_covers(const struct drain_write *write)
{
	const struct script_change *change = &write->change;
	struct batch_cursor commands = write->commands;
	uint64_t removal_count = 0;
	struct command command;
	uint64_t credit;
	bool group_end;

	while (batch_cursor_next(&commands, &command, &group_end))
		removal_count += growth_is_removal(&command);
	/* A commit of final values has no such commands. */
	if (removal_count == 0 && change->removed_count > 0)
		removal_count = 1;
	credit = change->freed_bytes +
	    change->freed_bytes / JOB_GROWTH_DIVISOR +
	    change->removed_count * BYTES_PER_ELEMENT +
	    removal_count * GROWTH_BYTES_PER_REMOVAL;
	return credit > 0 && change->grown_bytes <= credit;
}

static bool
contains(struct slice job, const char *text)
{
	return memmem(job.data, job.size, text, strlen(text)) != NULL;
}

/*
 * The producers of Sidekiq push on the left, and those of Celery count 0
 * retries. JSON escapes the quotes in a string, so only names of members match.
 */
static bool
is_return(const struct slice *words)
{
	if (slice_is_word(words[0], "rpush"))
		return contains(words[2], "\"jid\":") &&
		    contains(words[2], "\"enqueued_at\":");
	return slice_is_word(words[0], "lpush") &&
	    contains(words[2], "\"delivery_tag\": ") &&
	    contains(words[2], "\"retries\": ") &&
	    !contains(words[2], "\"retries\": 0");
}

/* The next task of a Celery chain, or any other that a task has sent. */
static bool
is_successor(const struct slice *words)
{
	return slice_is_word(words[0], "lpush") &&
	    contains(words[2], "\"delivery_tag\": ") &&
	    contains(words[2], "\"parent_id\": \"");
}

bool
drain_credit_is_worker_push(const struct slice *words, uint32_t count)
{
	return count >= PUSH_WORDS && (is_return(words) || is_successor(words));
}

/* Returns false unless the request is one command of at least `count` words. */
static bool
take_words(struct slice bytes, struct slice *out, uint32_t count)
{
	struct script_request request;
	uint32_t total;

	CHECK(script_request_next(&bytes, &request));
	if (!request.is_command || !u32_take(&request.text, &total))
		return false;
	for (uint32_t i = 0; i < count; i++)
		if (!sized_take(&request.text, &out[i]))
			return false;
	return true;
}

/*
 * A job can run for longer than the ledger keeps its pop, so a return needs
 * none. A task can have any number of successors. They use the budget, or they
 * could take all the room that claims need.
 */
static bool
pay_for_worker_push(struct pop_ledger *ledger, const struct drain_write *write)
{
	struct slice words[PUSH_WORDS];

	if (!take_words(write->request, words, PUSH_WORDS))
		return false;
	return is_return(words) ||
	    (is_successor(words) &&
		pop_ledger_spend(
		    ledger, write->change.database, write->change.grown_bytes));
}

/* Returns the least size of a job that can have grown to `bytes`. */
static uint64_t
least_job_bytes(uint64_t bytes)
{
	return u64_max(1,
	    u64_excess(bytes, JOB_GROWTH_BYTES) * JOB_GROWTH_DIVISOR /
		(JOB_GROWTH_DIVISOR + 1));
}

/*
 * RQ sets two fields of a running job outside its transactions. To delay a
 * retry, it marks the job as scheduled, and then adds it to the schedule.
 * Producers send that ZADD too, so the mark pays for it.
 */
static bool
pay_for_mark(struct pop_ledger *ledger, const struct drain_write *write)
{
	struct slice words[PAIR_WORDS];
	bool is_scheduled;

	if (write->request.size > RECORD_BYTES_MAX ||
	    !take_words(write->request, words, PAIR_WORDS) ||
	    !slice_is_word(words[0], "hset") ||
	    !slice_starts_with(words[1], slice_of_string("rq:job:")))
		return false;
	is_scheduled = slice_is_word(words[3], "scheduled");
	if (!is_scheduled && !slice_is_word(words[2], "last_heartbeat"))
		return false;
	if (!pop_ledger_spend(
		ledger, write->change.database, write->request.size))
		return false;
	if (is_scheduled)
		*write->taken_bytes = words[1].size;
	return true;
}

static bool
follows_mark(const struct drain_write *write)
{
	struct slice words[PAIR_WORDS];

	if (!take_words(write->request, words, PAIR_WORDS) ||
	    !slice_starts_with(words[1], slice_of_string("rq:scheduled:")) ||
	    least_job_bytes(write->change.grown_bytes) > *write->taken_bytes)
		return false;
	*write->taken_bytes = 0;
	return true;
}

/*
 * A producer's write can have the shape of a claim. If it used up a pop, the
 * claim of that job would be refused, and the job lost.
 */
static bool
pay_for_claim(struct pop_ledger *ledger, const struct drain_write *write)
{
	uint64_t bytes = write->change.grown_bytes;
	const struct job_claim claim = {.database = write->change.database,
	    .bytes = bytes,
	    .least_bytes = least_job_bytes(bytes),
	    .most_bytes = bytes + bytes / JOB_GROWTH_DIVISOR + JOB_GROWTH_BYTES,
	    .print = job_print_of_claim(write->request)};

	return pop_ledger_redeem(ledger, &claim);
}

static bool
pay_for_shape(
    struct pop_ledger *ledger, const struct drain_write *write, bool stores_all)
{
	const struct script_change *change = &write->change;
	uint64_t record_bytes = stores_all
	    ? (uint64_t)(write->commands.end - write->commands.next)
	    : change->grown_bytes;

	switch (change->shape) {
	case SHAPE_PUSH:
		if (pay_for_worker_push(ledger, write))
			return true;
		if (least_job_bytes(change->grown_bytes) > *write->taken_bytes)
			return false;
		*write->taken_bytes = 0;
		return true;
	case SHAPE_CLAIM:
		return pay_for_claim(ledger, write);
	case SHAPE_RECORD:
		return change->grown_bytes <= RECORD_BYTES_MAX &&
		    pop_ledger_spend(ledger, change->database, record_bytes);
	case SHAPE_MEMBER:
		/* A job can run for longer than the ledger keeps its pop. */
		return write->has_failed_job || follows_mark(write);
	case SHAPE_OTHER:
		return pay_for_mark(ledger, write);
	}
	return false;
}

bool
drain_credit_pay(
    struct pop_ledger *ledger, const struct drain_write *write, bool stores_all)
{
	if (!*write->is_paid)
		*write->is_paid = pay_for_shape(ledger, write, stores_all);
	return *write->is_paid;
}

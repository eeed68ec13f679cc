/*
 * Histories of a store that is played here, by clients that get in each
 * other's way: as it should be, and with one fault now and then.
 */
#include <inttypes.h>
#include <stdlib.h>

#include "common/base/buffer.h"
#include "common/base/mem.h"
#include "common/base/rng.h"
#include "tests/linear/explain.h"
#include "tests/linear/history.h"
#include "tests/support/suite.h"

#define CLIENTS_MAX 64
#define PATIENCE_US 5000
#define TTL_US 20000
#define FAULT_EVERY 20

enum fault {
	FAULT_NONE,
	FAULT_LOST_WRITE,
	FAULT_STALE_READ,
	FAULT_DIRTY_READ,
	FAULT_DOUBLED_INCREMENT,
};

struct play {
	size_t clients;
	size_t operations;
	size_t keys;
	unsigned unknown_percent;
	enum fault fault;
};

/* One operation: when it is sent, takes effect and is answered. */
struct moment {
	int64_t begin_us;
	int64_t effect_us;
	int64_t end_us;
	size_t client;
	enum outcome outcome;
};

/* Texts are numbered, and written v1, v2...; 0: nothing is there. */
struct place {
	uint64_t text;
	uint64_t text_before;
	int64_t sum;
	int64_t deadline_us;
};

static int
compare_effects(const void *left, const void *right)
{
	const struct moment *a = left;
	const struct moment *b = right;

	return (a->effect_us > b->effect_us) - (a->effect_us < b->effect_us);
}

static struct moment *
make_moments(const struct play *play, struct rng *rng)
{
	struct moment *moments =
	    mem_new_array(play->operations, sizeof(moments[0]));
	int64_t free_us[CLIENTS_MAX] = {0};

	for (size_t i = 0; i < play->operations; i++) {
		struct moment *moment = &moments[i];

		moment->client = i % play->clients;
		moment->begin_us =
		    free_us[moment->client] + (int64_t)rng_below(rng, 300);
		moment->effect_us =
		    moment->begin_us + (int64_t)rng_below(rng, 500);
		moment->end_us =
		    moment->effect_us + (int64_t)rng_below(rng, 500);
		moment->outcome = OUTCOME_DONE;
		if (rng_below(rng, 100) < play->unknown_percent) {
			moment->outcome = OUTCOME_UNKNOWN;
			moment->end_us = moment->begin_us + PATIENCE_US;
			/* Half of them never happen. */
			moment->effect_us = rng_below(rng, 2) == 0
			    ? INT64_MAX
			    : moment->begin_us +
				(int64_t)rng_below(rng, 4 * PATIENCE_US);
		} else if (rng_below(rng, 20) == 0) {
			moment->outcome = OUTCOME_FAILED;
		}
		free_us[moment->client] = moment->end_us;
	}
	qsort(moments, play->operations, sizeof(moments[0]), compare_effects);
	return moments;
}

static void
append_value(struct buffer *text, const char *name, uint64_t value)
{
	if (value == 0)
		buffer_printf(text, " %s=-", name);
	else
		buffer_printf(text, " %s=v%" PRIu64, name, value);
}

static void
play_counter(struct place *place, const struct moment *moment, bool is_faulty,
    struct buffer *text)
{
	bool takes_effect =
	    moment->outcome != OUTCOME_FAILED && moment->effect_us != INT64_MAX;

	if (takes_effect)
		place->sum += is_faulty ? 2 : 1;
	buffer_printf(text, " increment 1");
	if (moment->outcome == OUTCOME_DONE)
		buffer_printf(text, " seen=%" PRId64, place->sum);
}

static void
play_get(const struct place *place, bool is_stale, struct buffer *text)
{
	buffer_printf(text, " get");
	append_value(text, "seen", is_stale ? place->text_before : place->text);
}

/* A put; of every four, one on a condition that holds, and one that ends. */
static void
play_put(struct place *place, const struct moment *moment, uint64_t number,
    enum fault fault, struct buffer *text)
{
	bool takes_effect = moment->effect_us != INT64_MAX &&
	    (moment->outcome != OUTCOME_FAILED || fault == FAULT_DIRTY_READ) &&
	    fault != FAULT_LOST_WRITE;

	buffer_printf(text, " put v%" PRIu64, number);
	if (number % 4 == 0)
		append_value(text, "if", place->text);
	if (number % 4 == 1)
		buffer_printf(text, " ttl=%d", TTL_US);
	if (!takes_effect)
		return;
	place->text_before = place->text;
	place->text = number;
	place->deadline_us =
	    number % 4 == 1 ? moment->effect_us + TTL_US : INT64_MAX;
}

static void
play_moment(const struct play *play, struct place *places,
    const struct moment *moment, uint64_t number, struct rng *rng,
    struct buffer *text)
{
	static const char *const words[] = {
	    "done", "unmet", "unknown", "failed"};
	size_t key = rng_below(rng, play->keys);
	struct place *place = &places[key];
	/* A dirty read needs a write that fails, which is rare enough. */
	bool is_faulty = play->fault == FAULT_DIRTY_READ ||
	    (play->fault != FAULT_NONE && rng_below(rng, FAULT_EVERY) == 0);

	if (moment->effect_us >= place->deadline_us) {
		place->text_before = place->text;
		place->text = 0;
		place->deadline_us = INT64_MAX;
	}
	buffer_printf(text, "k%zu %zu %" PRId64 " %" PRId64 " %s", key,
	    moment->client, moment->begin_us, moment->end_us,
	    words[moment->outcome]);
	if (key % 4 == 3)
		play_counter(place, moment,
		    is_faulty && play->fault == FAULT_DOUBLED_INCREMENT, text);
	else if (rng_below(rng, 2) == 0)
		play_get(
		    place, is_faulty && play->fault == FAULT_STALE_READ, text);
	else
		play_put(place, moment, number,
		    is_faulty ? play->fault : FAULT_NONE, text);
	buffer_append_byte(text, '\n');
}

static void
play_store(const struct play *play, uint64_t seed, struct buffer *text)
{
	struct rng rng = rng_seeded(seed);
	struct moment *moments = make_moments(play, &rng);
	struct place *places = mem_new_array(play->keys, sizeof(places[0]));

	for (size_t i = 0; i < play->keys; i++)
		places[i].deadline_us = INT64_MAX;
	for (size_t i = 0; i < play->operations; i++)
		play_moment(play, places, &moments[i], i + 1, &rng, text);
	mem_free(moments);
	mem_free(places);
}

/* How many keys got each verdict. */
struct verdicts {
	size_t counts[3];
	size_t explained; /* most operations that it took */
};

static struct verdicts
judge(const struct play *play, uint64_t seed)
{
	/*
	 * One state an operation, and those that were in vain: with many
	 * clients at once, one history in some 50,000 takes over four.
	 */
	struct search_options options = {.states_max = 16 * play->operations};
	struct verdicts verdicts = {0};
	struct buffer text = {0};
	struct history history;
	struct error err;

	play_store(play, seed, &text);
	ASSERT_OK(history_parse(buffer_slice(&text), &history, &err), &err);
	for (size_t i = 0; i < history.key_count; i++) {
		struct history_key *key = &history.keys[i];
		enum verdict verdict = search_operations(
		    key->operations, key->count, key->values.count, &options);
		size_t explained = 0;

		verdicts.counts[verdict]++;
		if (verdict == VERDICT_VIOLATION)
			explained = explain_violation(key->operations,
			    key->count, key->values.count, &options);
		if (explained > verdicts.explained)
			verdicts.explained = explained;
	}
	history_deinit(&history);
	buffer_deinit(&text);
	return verdicts;
}

static void
lawful_histories_are_accepted(void)
{
	static const struct play plays[] = {
	    {8, 4000, 4, 0, FAULT_NONE},
	    {8, 4000, 4, 30, FAULT_NONE},
	    {64, 4000, 4, 10, FAULT_NONE},
	    {64, 4000, 4, 50, FAULT_NONE},
	};

	for (size_t i = 0; i < 20 * SUITE_COUNT(plays); i++) {
		struct verdicts verdicts =
		    judge(&plays[i % SUITE_COUNT(plays)], suite_seed() + i);

		CU_ASSERT_EQUAL(verdicts.counts[VERDICT_LINEARIZABLE], 4);
		if (verdicts.counts[VERDICT_LINEARIZABLE] != 4)
			fprintf(stderr,
			    "play %zu: %zu violated, %zu undecided\n", i,
			    verdicts.counts[VERDICT_VIOLATION],
			    verdicts.counts[VERDICT_UNDECIDED]);
	}
}

static void
each_fault_is_caught_and_explained(void)
{
	for (int fault = FAULT_LOST_WRITE; fault <= FAULT_DOUBLED_INCREMENT;
	     fault++) {
		struct play play = {16, 8000, 4, 2, (enum fault)fault};
		struct verdicts verdicts = judge(&play, suite_seed());

		CU_ASSERT(verdicts.counts[VERDICT_VIOLATION] > 0);
		CU_ASSERT_EQUAL(verdicts.counts[VERDICT_UNDECIDED], 0);
		CU_ASSERT(verdicts.explained > 0);
		CU_ASSERT(verdicts.explained < 20);
		printf("fault %d: %zu keys, explained by up to %zu\n", fault,
		    verdicts.counts[VERDICT_VIOLATION], verdicts.explained);
	}
}

static void
two_hundred_thousand_operations_are_decided(void)
{
	static const struct play play = {32, 200000, 8, 2, FAULT_NONE};

	CU_ASSERT_EQUAL(
	    judge(&play, suite_seed()).counts[VERDICT_LINEARIZABLE], play.keys);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(lawful_histories_are_accepted),
	    SUITE_CASE(each_fault_is_caught_and_explained),
	    SUITE_CASE(two_hundred_thousand_operations_are_decided),
	};

	return suite_run(
	    "long_histories", cases, SUITE_COUNT(cases), argc, argv);
}

#include "frontend/core/eviction/victim_sweep.h"

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/codec/checksum.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/event_label.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/quota/access_log.h"
#include "frontend/core/eviction/frequent_keys.h"
#include "common/engine/reader/read_times.h"
#include "common/engine/reader/key_reader.h"

/*
 * The constants below are design choices; none was measured on its own.
 * tests/system/eviction/test_hit_ratio and test_victims check them together.
 */

/* Clients' writes wait while storaged applies the deletions of a run. */
#define VICTIMS_MAX 4096u
#define WRITES_BYTES_MAX (256u << 10)

/*
 * A group shares its label, and is spared if one of its keys has changed. So
 * larger groups save bytes in the log, but fail more often.
 */
#define GROUP_VICTIMS_MAX 32u

/*
 * The share of the eligible bytes whose ranks are low enough for eviction, as
 * docs/use/caches.md promises. The cursor then visits about four keys per
 * victim.
 */
#define VICTIM_SHARE 0.25
/* Of a larger excess a lap takes this much, since the sample is not exact. */
#define EXCESS_SHARE 0.75
/* The oldest keys, which rank alike after a restart: see reset_rules(). */
#define UNKNOWN_SHARE 0.75
/*
 * LFU takes its victims from at most this share of the unprotected bytes. The
 * rest are the newest keys, which need time to get their first hit.
 */
#define UNPROTECTED_VICTIM_SHARE 0.6
/*
 * This part of the victims' share sets the standard for the rest of it: a 32nd
 * of the cache, or 8 keys of a full sample. See stop_at_gap().
 */
#define BEST_VICTIMS_DIVISOR 8

/*
 * A run frees the smaller of these shares beyond the excess, so that the next
 * write needs no further run. The first keeps a full cache above 98 %. The
 * second keeps a volatile policy from taking all of a few keys with deadlines.
 */
#define MARGIN_OF_TARGET_DIVISOR 64
#define MARGIN_OF_ELIGIBLE_DIVISOR 8

/* The standard error of a quartile is then 2.7 % of the keys, or 5.4 %. */
#define SAMPLE_KEYS 256u
#define SAMPLE_KEYS_MIN 64u
/*
 * A draw may hit a tombstone, an old version or a key of another quota. The
 * first draws fill the sample if half of them are eligible, and the most if one
 * in 32 is.
 */
#define FIRST_DRAWS 512u
#define DRAWS_MAX 8192u
/* With more than one draw for this many keys, a census is cheaper. */
#define KEYS_PER_DRAW 8
/* The same for the eligible keys, since a census skips most of the others. */
#define ELIGIBLE_KEYS_PER_DRAW 2
/*
 * Keys are drawn again after this share of the eligible bytes is evicted: a
 * fifth of VICTIM_SHARE, so that most keys below the threshold still exist.
 */
#define REDRAW_DIVISOR 20

/* With more keys, a census for the sake of their sizes would delay writers. */
#define SIZE_CENSUS_KEYS_MAX (1u << 20)
/* With at most this many keys, a census may be repeated within a lap. */
#define SHORT_CENSUS_KEYS_MAX (1u << 16)
/* After this long without a run, the sample may describe other keys. */
#define SAMPLE_IDLE_MS 1000

struct sweep_run {
	struct victim_sweep *sweep;
	struct read_times *reads;
	struct batch_builder *writes;
	struct rank_threshold threshold;
	struct buffer name; /* of the current victim */
	unsigned group_count; /* victims in the open group */
	unsigned victim_count;
	uint64_t wanted_bytes;
	uint64_t freed_bytes;
};

static uint32_t
hash_of(const struct quota_key *key)
{
	return access_hash(key->database, hash64(key->name));
}

/* The sample */

static bool
add_to_sample(void *context, const struct quota_key *key)
{
	const struct ranked_key ranked = {
	    key->sequence, key->deadline_ms, hash_of(key)};

	rank_sample_add(context, &ranked, key->bytes);
	return true;
}

static bool
add_drawn_key(void *context, const struct quota_key *key)
{
	struct rank_sample *sample = context;

	return add_to_sample(sample, key) && sample->count < SAMPLE_KEYS;
}

/* Draws can miss a few large keys that hold most of the bytes. */
static bool
has_typical_sizes(
    const struct quota_draws *draws, const struct sweep_order *order)
{
	double ratio = (double)draws->bytes / (double)draws->keys *
	    (double)order->keys.key_count / (double)order->bytes;

	return ratio > 0.5 && ratio < 2;
}

/* The rank of such a key would be the threshold, however new the key is. */
static bool
has_dominant_key(const struct rank_sample *sample)
{
	for (size_t i = 0; i < sample->count; i++)
		if ((double)sample->items[i].bytes >
		    VICTIM_SHARE * (double)sample->bytes)
			return true;
	return false;
}

/* Returns false if the draws do not represent the eligible keys. */
static bool
draw_sample(struct victim_sweep *sweep, const struct sweep_order *order)
{
	struct rank_sample *sample = &sweep->sample;
	const struct quota_visitor visitor = {add_drawn_key, sample};
	struct quota_draws draws = {.serial = sweep->draw_serial};
	unsigned count = (unsigned)u64_min(
	    u64_min(order->keys.key_count / KEYS_PER_DRAW,
		order->eligible_count / ELIGIBLE_KEYS_PER_DRAW),
	    DRAWS_MAX);

	/* Draws would find too few deadlines among the lasting keys. */
	if (u64_max(count, FIRST_DRAWS) * order->eligible_count <
	    SAMPLE_KEYS_MIN * order->keys.key_count)
		return false;
	quota_keys_draw(&order->keys, FIRST_DRAWS, &draws, &visitor);
	/* Among many tombstones, even all further draws would find too few. */
	if (sample->count < SAMPLE_KEYS && count > FIRST_DRAWS &&
	    sample->count * count / FIRST_DRAWS >= SAMPLE_KEYS_MIN)
		quota_keys_draw(
		    &order->keys, count - FIRST_DRAWS, &draws, &visitor);
	sweep->draw_serial = draws.serial;
	if (sample->count < SAMPLE_KEYS_MIN ||
	    (order->keys.key_count <= SIZE_CENSUS_KEYS_MAX &&
		(!has_typical_sizes(&draws, order) ||
		    has_dominant_key(sample))))
		return false;
	sweep->eligible_bytes = (uint64_t)((double)order->bytes *
	    (double)sample->bytes / (double)draws.bytes);
	return true;
}

/* Writers wait for a census, so a long one is kept until the lap ends. */
static bool
is_cheap_to_renew(
    const struct victim_sweep *sweep, const struct sweep_order *order)
{
	return sweep->sample_state == SAMPLE_DRAWN ||
	    (sweep->sample_state == SAMPLE_FROM_CENSUS &&
		order->eligible_count <= SHORT_CENSUS_KEYS_MAX);
}

/* Returns false while a census is incomplete. */
static bool
prepare_sample(struct victim_sweep *sweep, const struct sweep_order *order)
{
	const struct quota_visitor visitor = {add_to_sample, &sweep->sample};

	if (sweep->sample_state == SAMPLE_MISSING) {
		sweep->freed_bytes = 0;
		rank_sample_clear(&sweep->sample);
		if (draw_sample(sweep, order)) {
			sweep->sample_state = SAMPLE_DRAWN;
			return true;
		}
		rank_sample_clear(&sweep->sample);
		sweep->sample_state = SAMPLE_IN_CENSUS;
	}
	if (sweep->sample_state != SAMPLE_IN_CENSUS)
		return true;
	if (!quota_keys_walk(&order->keys, &sweep->census, &visitor))
		return false;
	sweep->eligible_bytes = sweep->sample.bytes;
	sweep->sample_state = SAMPLE_FROM_CENSUS;
	return true;
}

/* The threshold */

/*
 * A key that is read all the time is never rewritten, and so has one of the
 * oldest sequences. Only the newest writes are known to be recent uses.
 */
static void
reset_rules(struct victim_sweep *sweep, const struct sweep_order *order)
{
	const struct rank_rules by_write = {.ranking = RANKING_LRM};

	rank_sample_sort(&sweep->sample, &by_write);
	sweep->rules.unknown_sequence =
	    u64_min(rank_sample_quantile(&sweep->sample, UNKNOWN_SHARE).time,
		order->tracked_sequence);
	sweep->tracked_sequence = order->tracked_sequence;
}

/* A turnover replaces the whole cache. LFU measures disuse in turnovers. */
static void
count_turnover(struct victim_sweep *sweep, const struct sweep_order *order,
    uint64_t freed_bytes)
{
	sweep->turnover_bytes += freed_bytes;
	if (sweep->turnover_bytes < sweep->eligible_bytes)
		return;
	sweep->turnover_bytes = 0;
	sweep->recent_sequence = sweep->turnover_sequence;
	sweep->turnover_sequence = order->sequence;
}

/* Sorts the sample, and returns the share of it that supplies the victims. */
static double
sort_sample(struct victim_sweep *sweep)
{
	double share;

	if (sweep->rules.ranking != RANKING_LFU) {
		rank_sample_sort(&sweep->sample, &sweep->rules);
		return VICTIM_SHARE;
	}
	share = UNPROTECTED_VICTIM_SHARE *
	    frequent_keys_choose(
		&sweep->sample, &sweep->rules, sweep->recent_sequence);
	return share < VICTIM_SHARE ? share : VICTIM_SHARE;
}

/*
 * Spares the keys that are far better than the best victims: those with under
 * half of their idle time, or over twice their time to live. Otherwise the
 * names would decide between a few dead keys and the hot ones.
 */
static struct rank_threshold
stop_at_gap(const struct victim_sweep *sweep, const struct sweep_order *order,
    const struct rank_threshold *threshold, double share)
{
	struct key_rank best =
	    rank_sample_quantile(&sweep->sample, share / BEST_VICTIMS_DIVISOR);
	uint64_t distance = sweep->rules.ranking == RANKING_TTL
	    ? u64_excess(best.time, sweep->run_ms)
	    : u64_excess(order->sequence, best.time) / 2;

	/* Keys that LFU protects rank by score, so their times show no gap. */
	if (threshold->rank.score > 0 ||
	    threshold->rank.time - best.time <= distance)
		return *threshold;
	return (struct rank_threshold){
	    {.time = best.time + distance, .read_epoch = UINT32_MAX}, 1};
}

static struct rank_threshold
find_threshold(const struct victim_sweep *sweep,
    const struct sweep_order *order, uint64_t wanted_bytes, double victim_share)
{
	/* The sample still has the keys that were evicted since. */
	double needed_share = (double)(wanted_bytes + sweep->freed_bytes) /
	    (double)u64_max(sweep->eligible_bytes, 1);
	double share = needed_share * EXCESS_SHARE;
	struct rank_threshold threshold;

	/* The share exceeds a quarter after a limit was lowered far. */
	if (share < victim_share)
		share = victim_share;
	/*
	 * Clients can use all keys faster than the cursor reaches them. One
	 * barren lap does not show that: it may have had an outdated sample.
	 */
	for (unsigned i = 1; i < sweep->barren_laps && share <= 1; i++)
		share *= 2;
	threshold = rank_sample_threshold(&sweep->sample, share, needed_share);
	return stop_at_gap(sweep, order, &threshold, share);
}

/* The victims */

static void
end_group(struct sweep_run *run)
{
	if (run->group_count > 0)
		batch_builder_end_group(run->writes);
	run->group_count = 0;
}

static void
add_victim(struct sweep_run *run, const struct quota_key *key)
{
	struct command deletion = {.op = COMMAND_DELETE,
	    .flags = COMMAND_IF_SEQUENCE | COMMAND_IF_CHECKED,
	    .database = (uint8_t)key->database,
	    .sequence = key->sequence};

	/* A failed read of the name must not interrupt the builder. */
	buffer_replace(&run->name, key->name);
	deletion.key = buffer_slice(&run->name);
	if (run->group_count == 0) {
		const struct command label = event_label_command(
		    EVENT_LABEL_EVICTED, deletion.database, deletion.key);

		CHECK(batch_builder_add(run->writes, &label));
	}
	CHECK(batch_builder_add(run->writes, &deletion));
	if (++run->group_count == GROUP_VICTIMS_MAX)
		end_group(run);
	run->victim_count++;
	run->freed_bytes += key->bytes;
}

static bool
consider_key(void *context, const struct quota_key *key)
{
	struct sweep_run *run = context;
	const struct rank_rules *rules = &run->sweep->rules;
	struct ranked_key ranked = {key->sequence, key->deadline_ms, 0};
	struct key_rank rank = key_rank_unread(rules, &ranked);

	/* Most keys are ruled out without a hash and a lookup. */
	if (key_rank_compare(&rank, &run->threshold.rank) > 0)
		return true;
	ranked.hash = hash_of(key);
	rank = key_rank_of(rules, &ranked);
	if (!rank_sample_passes(&run->sweep->sample, &run->threshold, &rank))
		return true;
	add_victim(run, key);
	/* The table of uses is bounded, and live keys need its entries. */
	read_times_forget(run->reads, ranked.hash);
	return run->freed_bytes < run->wanted_bytes &&
	    run->victim_count < VICTIMS_MAX &&
	    batch_builder_commands_bytes(run->writes) < WRITES_BYTES_MAX;
}

static bool
is_sample_used_up(const struct sweep_run *run, const struct sweep_order *order)
{
	const struct victim_sweep *sweep = run->sweep;
	bool has_turned_over =
	    sweep->freed_bytes >= sweep->eligible_bytes / REDRAW_DIVISOR;

	/* A run without a victim may have had an unlucky draw. */
	if (sweep->sample_state == SAMPLE_DRAWN)
		return has_turned_over || run->victim_count == 0;
	/* Only by deadline can new keys rank below the sampled ones. */
	return has_turned_over && sweep->rules.ranking == RANKING_TTL &&
	    is_cheap_to_renew(sweep, order);
}

static void
finish_run(const struct sweep_run *run, const struct sweep_order *order,
    bool is_lap_end)
{
	struct victim_sweep *sweep = run->sweep;

	sweep->freed_bytes += run->freed_bytes;
	sweep->has_evicted |= run->victim_count > 0;
	if (is_lap_end) {
		sweep->barren_laps =
		    sweep->has_evicted ? 0 : sweep->barren_laps + 1;
		sweep->has_evicted = false;
	}
	/* Once the need is met, hot keys are protected again. */
	if (run->freed_bytes >= run->wanted_bytes)
		sweep->barren_laps = 0;
	if (is_lap_end || is_sample_used_up(run, order))
		sweep->sample_state = SAMPLE_MISSING;
}

static uint64_t
find_wanted_bytes(
    const struct victim_sweep *sweep, const struct sweep_order *order)
{
	uint64_t target = order->bytes - order->excess_bytes;

	return order->excess_bytes +
	    u64_min(target / MARGIN_OF_TARGET_DIVISOR,
		sweep->eligible_bytes / MARGIN_OF_ELIGIBLE_DIVISOR);
}

bool
victim_sweep_run(struct victim_sweep *sweep, const struct sweep_order *order,
    struct read_times *reads, struct batch_builder *writes)
{
	struct sweep_run run = {
	    .sweep = sweep, .reads = reads, .writes = writes};
	const struct quota_visitor visitor = {consider_key, &run};
	enum ranking ranking = ranking_of_policy(order->policy);
	uint64_t now_ms = view_reader_now_ms(order->keys.reader->view);
	bool is_lap_end;

	/* A new policy may have other eligible keys. */
	if ((ranking != sweep->rules.ranking ||
		now_ms - sweep->run_ms >= SAMPLE_IDLE_MS) &&
	    is_cheap_to_renew(sweep, order))
		sweep->sample_state = SAMPLE_MISSING;
	sweep->rules.ranking = ranking;
	sweep->run_ms = now_ms;
	if (!prepare_sample(sweep, order))
		return true;
	/* A census has found no key, as when none has a deadline. */
	if (sweep->sample.count == 0) {
		sweep->sample_state = SAMPLE_MISSING;
		return false;
	}
	sweep->rules.reads = reads;
	/* Known uses begin again at a restart, a new limit or leader. */
	if (sweep->tracked_sequence != order->tracked_sequence)
		reset_rules(sweep, order);
	run.wanted_bytes = find_wanted_bytes(sweep, order);
	run.threshold =
	    find_threshold(sweep, order, run.wanted_bytes, sort_sample(sweep));
	is_lap_end = quota_keys_walk(&order->keys, &sweep->cursor, &visitor);
	end_group(&run);
	buffer_deinit(&run.name);
	finish_run(&run, order, is_lap_end);
	count_turnover(sweep, order, run.freed_bytes);
	return true;
}

void
victim_sweep_deinit(struct victim_sweep *sweep)
{
	buffer_deinit(&sweep->cursor.key);
	buffer_deinit(&sweep->census.key);
	rank_sample_deinit(&sweep->sample);
	*sweep = (struct victim_sweep){0};
}

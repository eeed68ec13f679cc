#include "frontend/core/eviction/evictor.h"

#include "common/base/arithmetic.h"
#include "common/base/failure_timeout.h"
#include "common/base/mem.h"
#include "common/loop/loop.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/os/clock.h"
#include "common/engine/quota/access_log.h"
#include "common/worker/settings.h"
#include "frontend/core/eviction/deadline_feed.h"
#include "frontend/core/eviction/limit_guard.h"
#include "frontend/core/eviction/report_exchange.h"
#include "common/engine/reader/use_history.h"
#include "frontend/core/eviction/victim_sweep.h"
#include "frontend/core/messaging/messages.h"
#include "frontend/core/session/session.h"
#include "frontend/core/store/reads.h"
#include "frontend/core/worker/front.h"
#include "frontend/core/worker/periodic_job.h"
#include "frontend/write_client/write_submit.h"

/* Between looks: shortly after any activity, else, and if nothing evicts. */
#define BUSY_MS 2
#define IDLE_MS 20
#define OFF_MS 250
#define STAYS_BUSY_MS 200

/* After a failed round, and when no key can be evicted. */
#define RETRY_MS 100

/* An idle reader would keep replaced tables on the disk. */
#define READER_IDLE_MS 500

/* Few hashes wait this long, so that they are sent together. */
#define GATHER_MS 10

/* Uses and writes are recorded at least this often, which dates them. */
#define RECORD_MS 100

/* Between looks at which quotas have their reads recorded. */
#define TRACK_MS 100

/* A lease can lapse briefly. After a longer gap, too many reads are unknown. */
#define LEADER_GAP_MS 2000

/* After this long without the leader's report, a follower lacks its uses. */
#define LEADER_SILENCE_MS failure_timeout(SILENCE_OF_MEMBER, 5000)

/*
 * Following the feed slows every write a little. It pays if a volatile quota
 * has this many lasting keys for each key with a deadline, and in all.
 */
#define LASTING_RATIO_MIN 3
#define LASTING_KEYS_MIN 1024

/* The thread owns this while a round runs. */
struct eviction_round {
	struct use_history *history;
	bool records; /* this evictor has the history's lease */
	struct use_recording recording;
	struct deadline_feed deadlines;
	bool follows_deadlines;
	uint64_t shards_version; /* for which the lasting ranges were found */
	struct victim_sweep sweeps[SIZE_LIMIT_COUNT];
	/* The versions (limit_guard.h) that the usage page is known to show. */
	uint64_t shown_versions[SIZE_LIMIT_COUNT];
	unsigned quota;
	struct sweep_order order; /* without an excess it only records reads */
	uint64_t version;
	struct batch_builder writes;
	bool has_failed;
};

struct evictor {
	struct write_waiter waiter; /* first */
	struct front *front;
	struct periodic_job job;
	struct eviction_round round;
	struct report_exchange exchange;
	uint64_t retry_ms[SIZE_LIMIT_COUNT]; /* no round for it before */
	/* The sequence from which each quota's reads are recorded. */
	uint64_t tracked_sequences[SIZE_LIMIT_COUNT];
	uint64_t tracked_ms; /* 0: `tracked_sequences` are not set yet */
	uint64_t led_ms; /* 0: this node does not lead, and did not just now */
	uint64_t started_ms;
	uint64_t active_ms;
	uint64_t swept_ms;
	uint64_t sequence; /* the store's, at `tracked_ms` */
	uint64_t recorded_ms;
	uint64_t sent_ms; /* when hashes were last sent */
	uint64_t sent_position; /* in the access log */
};

/* On the evictor's thread */

/*
 * The round was planned from the usage page, which can be older than the limit
 * in the store. So a new version of the limit gets a round with the guard
 * alone: when storaged replies to that, it has updated the page.
 */
static bool
choose_writes(struct eviction_round *round)
{
	const struct quota_keys *keys = &round->order.keys;
	struct error ignored;
	bool has_keys;

	if (view_reader_idle_refresh(keys->reader->view, &ignored) !=
		STATUS_OK ||
	    limit_guard_add(keys, round->quota, &round->writes, &round->version,
		&ignored) != STATUS_OK)
		return false;
	if (round->version != round->shown_versions[round->quota])
		return true;
	/* The keys of a slot that has moved here appear without a write. */
	if (round->shards_version !=
	    view_reader_shards_version(keys->reader->view))
		lasting_ranges_deinit(&round->deadlines.ranges);
	round->shards_version = view_reader_shards_version(keys->reader->view);
	has_keys = victim_sweep_run(&round->sweeps[round->quota], &round->order,
	    use_history_reads(round->history), &round->writes);
	if (round->writes.end.group_count == 1)
		batch_builder_reset(&round->writes);
	return has_keys;
}

static void
run_round(struct executor_job *job)
{
	struct evictor *evictor = job->context;
	struct eviction_round *round = &evictor->round;

	if (round->records)
		use_history_record(round->history, &round->recording,
		    clock_monotonic_ms(&clock_system));
	if (round->follows_deadlines) {
		struct lasting_ranges *lasting = deadline_feed_follow(
		    &round->deadlines, round->order.sequence);

		if (round->order.keys.needs_deadline)
			round->order.keys.lasting = lasting;
	}
	if (round->order.excess_bytes > 0)
		round->has_failed = !choose_writes(round);
}

/* The leader */

static void
end_round(struct evictor *evictor, bool has_failed)
{
	if (has_failed)
		evictor->retry_ms[evictor->round.quota] =
		    loop_now_ms(evictor->front->loop) + RETRY_MS;
	loop_timer_start(evictor->job.timer, 0);
}

static void
on_result(struct write_waiter *waiter, const struct write_result *result)
{
	struct evictor *evictor = (struct evictor *)waiter;
	struct eviction_round *round = &evictor->round;

	if (result->outcome == WRITE_EVALUATED)
		round->shown_versions[round->quota] = round->version;
	end_round(evictor, result->outcome != WRITE_EVALUATED);
}

/* The deletions get a batch of their own, ahead of the clients' queue. */
static bool
send_deletions(struct evictor *evictor)
{
	struct write_client *client =
	    write_client_sibling(evictor->front->write_client);

	if (!write_submit_batch(
		client, &evictor->round.writes, &evictor->waiter))
		return false;
	write_client_turn(client);
	return true;
}

/* Also sets *bytes to the quota's size, if the result is not 0. */
static uint64_t
find_excess(const struct evictor *evictor, unsigned number, uint64_t *bytes)
{
	const struct usage_quota *quota =
	    &evictor->front->usage.page->quotas[number];

	if (!quota->may_evict ||
	    loop_now_ms(evictor->front->loop) < evictor->retry_ms[number])
		return 0;
	*bytes = quota->bytes;
	return u64_excess(*bytes, quota->target_bytes);
}

static void
on_round_done(struct executor_job *job)
{
	struct evictor *evictor = job->context;
	const struct eviction_round *round = &evictor->round;
	uint64_t bytes;

	if (round->order.excess_bytes == 0)
		loop_timer_start(evictor->job.timer, BUSY_MS);
	else if (round->has_failed || round->writes.end.group_count == 0 ||
	    find_excess(evictor, round->quota, &bytes) == 0)
		end_round(evictor, round->has_failed);
	else if (!send_deletions(evictor))
		end_round(evictor, true);
}

/* The databases' own quotas, then the shared one, and so on in a cycle. */
static unsigned
next_quota(unsigned number, unsigned database_count)
{
	if (number == SHARED_LIMIT)
		return 0;
	return number + 1 < database_count ? number + 1 : SHARED_LIMIT;
}

/* Quotas that are too large take turns. Returns false if none is. */
static bool
choose_quota(struct evictor *evictor)
{
	unsigned database_count = evictor->front->usage.page->database_count;
	struct eviction_round *round = &evictor->round;
	struct sweep_order *order = &round->order;

	for (unsigned i = 0; i <= database_count && order->excess_bytes == 0;
	     i++) {
		round->quota = next_quota(round->quota, database_count);
		order->excess_bytes =
		    find_excess(evictor, round->quota, &order->bytes);
	}
	return order->excess_bytes > 0;
}

static void
plan_round(struct evictor *evictor)
{
	const struct usage_page *page = evictor->front->usage.page;
	struct eviction_round *round = &evictor->round;
	struct sweep_order *order = &round->order;

	order->keys = (struct quota_keys){.reader = &evictor->job.keys};
	order->policy = page->quotas[round->quota].policy;
	order->tracked_sequence = evictor->tracked_sequences[round->quota];
	order->eligible_count = 0;
	round->recording.sequence = order->sequence;
	round->recording.key_count = 0;
	round->recording.counts_uses = false;
	for (unsigned i = 0; i < page->database_count; i++) {
		const struct usage_database *database = &page->databases[i];
		enum eviction eviction = database->eviction;

		if (eviction == EVICT_NOTHING)
			continue;
		round->recording.key_count += database->keys;
		round->recording.counts_uses |=
		    ranking_of_policy(page->quotas[database->quota].policy) ==
		    RANKING_LFU;
		if (database->quota != round->quota || database->bytes == 0)
			continue;
		order->keys.key_count += database->keys;
		order->eligible_count += eviction == EVICT_EXPIRING
		    ? database->expiring_keys
		    : database->keys;
		order->keys.has_database[i] = true;
		order->keys.needs_deadline |= eviction == EVICT_EXPIRING;
	}
}

/* Returns true if a volatile quota near its limit has mostly lasting keys. */
static bool
has_lasting_keys(const struct usage_page *page)
{
	uint64_t lasting[SIZE_LIMIT_COUNT] = {0};
	uint64_t expiring[SIZE_LIMIT_COUNT] = {0};

	for (unsigned i = 0; i < page->database_count; i++) {
		const struct usage_database *database = &page->databases[i];
		uint64_t count = database->expiring_keys;

		if (database->eviction != EVICT_EXPIRING)
			continue;
		lasting[database->quota] += u64_excess(database->keys, count);
		expiring[database->quota] += count;
	}
	for (unsigned i = 0; i < SIZE_LIMIT_COUNT; i++)
		if (lasting[i] >= u64_max(LASTING_KEYS_MIN,
				      LASTING_RATIO_MIN * expiring[i]) &&
		    page->quotas[i].bytes >=
			page->quotas[i].target_bytes / 4 * 3)
			return true;
	return false;
}

static bool
find_sequence(const struct front *front, uint64_t *sequence)
{
	struct error ignored;

	if (view_reader_refresh(front->reader, &ignored) != STATUS_OK)
		return false;
	*sequence = view_reader_sequence(front->reader);
	return true;
}

/* Returns false if the store cannot be read. */
static bool
start_round(struct evictor *evictor, uint64_t now_ms)
{
	struct eviction_round *round = &evictor->round;

	if (evictor->tracked_ms == 0 ||
	    !find_sequence(evictor->front, &round->order.sequence))
		return false;
	plan_round(evictor);
	if (round->order.excess_bytes > 0) {
		evictor->active_ms = now_ms;
		evictor->swept_ms = now_ms;
		periodic_job_open_reader(&evictor->job);
	}
	evictor->recorded_ms = now_ms;
	batch_builder_reset(&round->writes);
	periodic_job_run_round(&evictor->job);
	return true;
}

bool
evictor_receive(struct evictor *evictor, const struct message *message)
{
	if (!report_exchange_is_for(message))
		return false;
	if (evictor != NULL)
		report_exchange_receive(&evictor->exchange, message,
		    loop_now_ms(evictor->front->loop));
	return true;
}

/* Every node */

static void
send_reports(struct evictor *evictor, bool leads, uint64_t now_ms)
{
	struct lease_voters voters = reads_voters(evictor->front->reads);
	uint64_t end = evictor->front->access_log->end;
	bool has_many;
	bool sends_hashes;

	/* The evictor with the lease sends them. */
	if (!evictor->round.records)
		evictor->sent_position = end;
	has_many = end - evictor->sent_position >= REPORT_HASHES_MAX / 2;
	sends_hashes = has_many ||
	    (end != evictor->sent_position &&
		now_ms - evictor->sent_ms >= GATHER_MS);
	/* A follower reports promptly, since eviction depends on it. */
	if (has_many || (sends_hashes && !leads))
		evictor->active_ms = now_ms;
	if (sends_hashes)
		evictor->sent_ms = now_ms;
	report_exchange_step(&evictor->exchange, &voters,
	    sends_hashes ? &evictor->sent_position : NULL, now_ms);
}

static bool
is_recording_due(struct evictor *evictor, uint64_t now_ms)
{
	const struct eviction_round *round = &evictor->round;
	uint64_t backlog =
	    use_history_backlog(round->history, &round->recording);

	if (!round->records)
		return false;
	if (backlog >= ACCESS_LOG_HASHES / 4) {
		evictor->active_ms = now_ms;
		return true;
	}
	return now_ms - evictor->recorded_ms >= RECORD_MS &&
	    (backlog > 0 ||
		!use_history_has_dated(round->history, evictor->sequence));
}

/* Returns true if a round has started, which then restarts the timer. */
static bool
do_due_work(struct evictor *evictor, bool leads, uint64_t now_ms)
{
	bool must_record = is_recording_due(evictor, now_ms);

	if (evictor->front->reads != NULL)
		send_reports(evictor, leads, now_ms);
	evictor->round.order.excess_bytes = 0;
	return ((leads && choose_quota(evictor)) || must_record) &&
	    start_round(evictor, now_ms);
}

static void
forget_sweeps(struct eviction_round *round)
{
	for (unsigned i = 0; i < SIZE_LIMIT_COUNT; i++)
		victim_sweep_deinit(&round->sweeps[i]);
}

static void
follow_leadership(struct evictor *evictor, bool leads, uint64_t now_ms)
{
	if (leads) {
		evictor->led_ms = now_ms;
	} else if (evictor->led_ms != 0 &&
	    now_ms - evictor->led_ms >= LEADER_GAP_MS) {
		evictor->led_ms = 0;
		forget_sweeps(&evictor->round);
	}
}

/* Advances the sequence of each quota whose reads are not being recorded. */
static void
track_quotas(struct evictor *evictor, uint64_t now_ms)
{
	const struct usage_page *page = evictor->front->usage.page;
	bool is_tracked[SIZE_LIMIT_COUNT] = {0};
	uint64_t sequence;

	if (!find_sequence(evictor->front, &sequence))
		return;
	if (evictor->tracked_ms != 0 && evictor->led_ms != 0)
		for (unsigned i = 0; i < page->database_count; i++)
			is_tracked[page->databases[i].quota] |=
			    page->databases[i].eviction != EVICT_NOTHING;
	for (unsigned i = 0; i < SIZE_LIMIT_COUNT; i++)
		if (!is_tracked[i])
			evictor->tracked_sequences[i] = sequence;
	evictor->tracked_ms = now_ms;
	evictor->sequence = sequence;
}

/* Records in the history which databases have all their uses reported here. */
static void
track_databases(struct evictor *evictor, bool leads, uint64_t now_ms)
{
	const struct usage_page *page = evictor->front->usage.page;
	uint64_t heard_ms = evictor->exchange.leader_heard_ms;
	/* A new worker gives the leader time for its first report. */
	bool hears_all = leads ||
	    now_ms - u64_max(heard_ms, evictor->started_ms) < LEADER_SILENCE_MS;

	for (unsigned i = 0; i < page->database_count; i++)
		use_history_track(evictor->round.history, i,
		    hears_all && page->databases[i].eviction != EVICT_NOTHING,
		    now_ms);
}

static void
track(struct evictor *evictor, bool leads, uint64_t now_ms)
{
	struct eviction_round *round = &evictor->round;

	track_quotas(evictor, now_ms);
	if (round->records)
		track_databases(evictor, leads, now_ms);
	round->follows_deadlines = evictor->led_ms != 0 &&
	    has_lasting_keys(evictor->front->usage.page);
	if (!round->follows_deadlines)
		deadline_feed_stop(&round->deadlines);
}

static void
on_timer(void *context)
{
	struct evictor *evictor = context;
	const struct front *front = evictor->front;
	uint64_t now_ms = loop_now_ms(front->loop);
	bool is_on = front->usage.page->has_eviction;
	bool leads =
	    is_on && (front->reads == NULL || reads_leads(front->reads));

	/* The worker that replaces this one has an evictor too. */
	if (front->stage != FRONT_SERVES) {
		use_history_release(evictor->round.history);
		return;
	}
	evictor->round.records =
	    use_history_claim(evictor->round.history, now_ms);
	if (front->access_log->is_leader != leads)
		front->access_log->is_leader = leads;
	follow_leadership(evictor, leads, now_ms);
	if (now_ms - evictor->tracked_ms >= TRACK_MS)
		track(evictor, leads, now_ms);
	if (now_ms - evictor->swept_ms >= READER_IDLE_MS)
		periodic_job_close_reader(&evictor->job);
	if (!is_on) {
		if (evictor->round.records)
			use_history_clear(evictor->round.history);
		front->access_log->holds_caches = false;
		front->access_log->disk.agreed_cap_bytes = 0;
		loop_timer_start(evictor->job.timer, OFF_MS);
	} else if (!do_due_work(evictor, leads, now_ms)) {
		loop_timer_start(evictor->job.timer,
		    now_ms - evictor->active_ms < STAYS_BUSY_MS ? BUSY_MS
								: IDLE_MS);
	}
}

static void
publish_report(void *context, const struct message *message)
{
	const struct front *front = context;

	messages_publish(front->messages, message);
}

struct evictor *
evictor_start(struct front *front)
{
	struct evictor *evictor = mem_new(sizeof(*evictor));

	evictor->waiter.on_result = on_result;
	evictor->waiter.passes_fences = true;
	evictor->front = front;
	evictor->started_ms = loop_now_ms(front->loop);
	evictor->sent_position = front->access_log->end;
	evictor->round.history = front->tally.lookups.history;
	evictor->round.recording.received = access_log_create();
	deadline_feed_init(&evictor->round.deadlines,
	    settings_string(front->settings, CONFIG_RUNTIME_DIR));
	evictor->exchange.received = evictor->round.recording.received;
	evictor->exchange.log = front->access_log;
	evictor_reconfigure(evictor);
	evictor->exchange.publish = publish_report;
	evictor->exchange.context = front;
	evictor->job.round = (struct executor_job){.name = "evictor",
	    .run = run_round,
	    .on_done = on_round_done,
	    .context = evictor};
	periodic_job_start(&evictor->job, front, on_timer, 0);
	return evictor;
}

void
evictor_close(struct evictor *evictor)
{
	if (evictor == NULL)
		return;
	periodic_job_deinit(&evictor->job);
	use_history_release(evictor->round.history);
	deadline_feed_stop(&evictor->round.deadlines);
	forget_sweeps(&evictor->round);
	access_log_close(evictor->exchange.received);
	batch_builder_deinit(&evictor->round.writes);
	mem_free(evictor);
}

void
evictor_reconfigure(struct evictor *evictor)
{
	if (evictor != NULL)
		evictor->exchange.park_ms = evictor->front->limits.park_ms;
}

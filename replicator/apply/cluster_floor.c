#include "replicator/apply/cluster_floor.h"

#include "common/base/mem.h"
#include "common/engine/command/format_floor.h"
#include "common/protocols/workers/apply_message.h"
#include "common/loop/loop.h"
#include "common/os/random.h"
#include "common/worker/worker.h"
#include "replicator/apply/applier.h"
#include "replicator/apply/store_requests.h"
#include "replicator/node/replicator.h"
#include "replicator/writes/members.h"
#include "replicator/writes/writes.h"

#define TICK_MS 20

/* No write waits for the newest rules, and each attempt is a log entry. */
#define RULES_RETRY_MS 1000

/*
 * Members send four HELLOs a second, so one that is silent for this long is
 * down. Ticks are counted, because this process may be the one that stalls.
 */
#define SILENCE_TICKS (1500 / TICK_MS)

struct cluster_floor {
	struct cluster_floor_options options;
	struct loop_timer *timer;
	unsigned member_ticks; /* since it is a member, up to SILENCE_TICKS */
	bool has_started;
	bool awaits_cluster; /* the timer is stopped until the role changes */
	bool is_in; /* the store has the floor */
	uint64_t replay_index; /* committed when a leader was first known */
	struct store_requests *sink; /* NULL before and after the raise */
	struct store_requests *store; /* likewise */
	struct store_call call;
	struct buffer batch; /* the payload of the call */
	enum floor_step step;
	uint64_t writer;
};

static void
report_ready(struct cluster_floor *floor)
{
	if (!floor->has_started)
		worker_ready(floor->options.worker);
	floor->has_started = true;
}

/*
 * Returns true if a member may be up, and its features are not known. They
 * follow its release, once its storaged is up.
 */
static bool
awaits_hello(const struct cluster_floor *floor)
{
	struct replicator_member member;

	for (size_t i = 0;
	     replicator_member(floor->options.replicator, i, &member); i++) {
		bool is_unreachable = member.has_peer && !member.link.is_up &&
		    member.link.failure[0] != '\0';

		if ((member.hello->software[0] == '\0' ||
			member.features == 0) &&
		    !is_unreachable)
			return floor->member_ticks < SILENCE_TICKS;
	}
	return false;
}

static bool
has_applied(const struct cluster_floor *floor, uint64_t index)
{
	return applier_applied_index(floor->options.applier) >= index;
}

/* After a start, the floor may be in the part of the log that is replayed. */
static bool
has_caught_up(struct cluster_floor *floor)
{
	struct replicator_status status;

	replicator_status(floor->options.replicator, &status);
	if (status.leader != 0 && floor->replay_index == 0)
		floor->replay_index = status.commit_index;
	return floor->replay_index != 0 &&
	    has_applied(floor, floor->replay_index);
}

static void
on_reply(void *context, enum status status, struct slice reply)
{
	struct cluster_floor *floor = context;
	bool is_registered =
	    status == STATUS_OK && floor->step == FLOOR_REGISTRATION;

	floor->step = is_registered ? FLOOR_WRITE : FLOOR_REGISTRATION;
	if (floor->is_in && !is_registered)
		loop_timer_start(floor->timer, RULES_RETRY_MS);
	else
		loop_timer_start(
		    floor->timer, status == STATUS_OK ? 0 : TICK_MS);
}

static void
send_step(struct cluster_floor *floor, enum apply_version version)
{
	struct error ignored;

	if (floor->sink == NULL &&
	    store_requests_create(worker_loop(floor->options.worker),
		floor->options.sink, &floor->sink, &ignored) != STATUS_OK)
		return;
	loop_timer_stop(floor->timer);
	format_floor_encode(floor->step, floor->writer, version, &floor->batch);
	floor->call = (struct store_call){.type = IPC_WRITE,
	    .payload = buffer_slice(&floor->batch),
	    .waits = true,
	    .on_done = on_reply,
	    .context = floor};
	store_requests_call(floor->sink, &floor->call);
}

/* Returns the newest rules that all members support. */
static enum apply_version
common_version(const struct cluster_floor *floor)
{
	uint32_t common = FEATURES_LATER_RULES;
	struct replicator_member member;

	for (size_t i = 0;
	     replicator_member(floor->options.replicator, i, &member); i++)
		common &= member.features;
	return format_floor_apply_version(FEATURES_FLOOR | common);
}

/* Returns the rules that the cluster gets if its store has no keys. */
static enum apply_version
version_if_new(const struct cluster_floor *floor)
{
	return writes_features(floor->options.writes) == 0
	    ? common_version(floor)
	    : APPLY_VERSION_FLOOR;
}

static void
on_state(void *context, enum status status, struct slice reply)
{
	struct cluster_floor *floor = context;
	struct apply_state state;
	struct error ignored;

	loop_timer_start(floor->timer, TICK_MS);
	if (status == STATUS_OK &&
	    apply_state_decode(reply, &state, &ignored) == STATUS_OK)
		send_step(floor,
		    state.is_new ? version_if_new(floor) : APPLY_VERSION_FLOOR);
}

/* On the leader, asks the store whether it is new, and then sends the step. */
static void
ask_if_new(struct cluster_floor *floor)
{
	struct replicator_status status;
	struct error ignored;

	replicator_status(floor->options.replicator, &status);
	if (status.leader != status.id ||
	    !has_applied(floor, status.last_index))
		return;
	if (floor->store == NULL &&
	    store_requests_create(worker_loop(floor->options.worker),
		floor->options.store, &floor->store, &ignored) != STATUS_OK)
		return;
	loop_timer_stop(floor->timer);
	floor->call = (struct store_call){.type = IPC_STATE,
	    .waits = true,
	    .on_done = on_state,
	    .context = floor};
	store_requests_call(floor->store, &floor->call);
}

static void
advance(struct cluster_floor *floor)
{
	struct replicator *replicator = floor->options.replicator;
	struct error err;

	floor->member_ticks += floor->member_ticks < SILENCE_TICKS;
	if (members_check_releases(replicator, &err) != STATUS_OK) {
		/* The log may yet show that the others have raised it. */
		if (!floor->has_started &&
		    floor->member_ticks == SILENCE_TICKS &&
		    has_applied(floor, replicator_recovered_index(replicator)))
			worker_fail(floor->options.worker, &err);
	} else if (!awaits_hello(floor)) {
		report_ready(floor);
		if (!has_caught_up(floor))
			return;
		if (version_if_new(floor) > APPLY_VERSION_FLOOR)
			ask_if_new(floor);
		else
			send_step(floor, APPLY_VERSION_FLOOR);
	}
}

static bool
needs_newest_rules(const struct cluster_floor *floor)
{
	return (writes_features(floor->options.writes) & FEATURE_APPLY_V5) ==
	    0 &&
	    replicator_excludes_previous(floor->options.replicator);
}

static void
add_newest_rules(struct cluster_floor *floor)
{
	struct replicator_status status;

	replicator_status(floor->options.replicator, &status);
	if (status.role == REPLICATOR_LEADER && has_caught_up(floor) &&
	    common_version(floor) == APPLY_VERSION_NEWEST)
		send_step(floor, APPLY_VERSION_NEWEST);
}

static void
on_tick(void *context)
{
	struct cluster_floor *floor = context;

	floor->awaits_cluster =
	    replicator_configuration(floor->options.replicator) == NULL;
	if (floor->awaits_cluster) {
		report_ready(floor);
		return;
	}
	if (!format_floor_is_in(writes_features(floor->options.writes))) {
		loop_timer_start(floor->timer, TICK_MS);
		advance(floor);
		return;
	}
	report_ready(floor);
	/* A further write of the same writer would count as a duplicate. */
	if (!floor->is_in) {
		floor->is_in = true;
		floor->step = FLOOR_REGISTRATION;
		random_fill(&floor->writer, sizeof(floor->writer));
	}
	if (needs_newest_rules(floor)) {
		loop_timer_start(floor->timer, TICK_MS);
		add_newest_rules(floor);
		return;
	}
	store_requests_close(floor->sink);
	store_requests_close(floor->store);
	floor->sink = NULL;
	floor->store = NULL;
}

struct cluster_floor *
cluster_floor_create(const struct cluster_floor_options *options)
{
	struct cluster_floor *floor = mem_new(sizeof(*floor));

	floor->options = *options;
	random_fill(&floor->writer, sizeof(floor->writer));
	floor->timer =
	    loop_timer_create(worker_loop(options->worker), on_tick, floor);
	loop_timer_start(floor->timer, 0);
	return floor;
}

void
cluster_floor_on_role(struct cluster_floor *floor)
{
	if (floor->awaits_cluster)
		loop_timer_start(floor->timer, 0);
}

void
cluster_floor_close(struct cluster_floor *floor)
{
	if (floor == NULL)
		return;
	store_requests_close(floor->sink);
	store_requests_close(floor->store);
	loop_timer_close(floor->timer);
	buffer_deinit(&floor->batch);
	mem_free(floor);
}

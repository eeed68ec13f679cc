#include "frontend/core/session/write_quota.h"

#include <inttypes.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/base/space_room.h"
#include "common/engine/command/growth.h"
#include "common/engine/command/growth_bound.h"
#include "common/loop/loop.h"
#include "common/os/clock.h"
#include "common/engine/quota/access_log.h"
#include "common/engine/quota/usage_page.h"
#include "frontend/core/session/drain_credit.h"
#include "frontend/core/session/pop_ledger.h"
#include "common/engine/reader/key_reader.h"
#include "frontend/core/store/queue_probe.h"
#include "frontend/core/store/write_effect.h"
#include "common/engine/reader/write_status.h"
#include "frontend/core/worker/front.h"
#include "frontend/write_client/write_client.h"

/* These constants are not measured. docs/use/caches.md promises some. */

/* storaged sends no message when it makes room, so held writes poll. */
#define POLL_MS 1

/*
 * One request may pass a limit by this much, or by its largest command.
 * Otherwise a database just below its limit would refuse writes, but never be
 * reported as full.
 */
#define REQUEST_EXCESS_BYTES (1u << 20)

/*
 * A lookup blocks the loop. A bound up to this much, or this share of the room,
 * is not worth one: it still lets many writes be in flight.
 */
#define COARSE_BYTES_MAX 4096u
#define COARSE_ROOM_DIVISOR 64

/*
 * Writes that were in flight when the database became full, or one large
 * delivery, can use up its allowance. Consumers then continue on a reserve of
 * this worker. It has room for at least 16 small writes, such as an XACK with
 * the next delivery.
 */
#define RESERVE_BYTES (64u << 10)
#define RESERVE_REQUEST_BYTES_MAX 4096u

/* The growth of one quota, in the batches up to `batch`. */
struct flight {
	uint64_t bytes;
	uint32_t batch;
	bool has_rename;
	bool has_script;
};

struct quota_writes {
	struct flight newest; /* a single batch */
	struct flight older;
	bool has_held; /* writes wait for on_room() */
	bool has_queue; /* some of them only for that, so they go first */
	bool has_held_drain;
	uint64_t held_since_ms; /* with none admitted since; 0: none was held */
	uint64_t reserve_end; /* the size at which it is used up; 0: unused */
};

/* What one request asks of one quota. */
struct demand {
	unsigned number;
	unsigned database; /* for messages */
	struct write_effect effect; /* by bounds, until it is estimated */
};

struct quota_request {
	struct batch_cursor commands;
	enum write_origin origin;
	bool has_condition; /* on a key's sequence */
	unsigned demand_count;
	struct error *err;
};

struct write_quota {
	struct front *front;
	void (*on_room)(struct front *front);
	struct loop_timer *poll;
	struct key_reader keys;
	struct pop_ledger *pops;
	bool is_disk_short;
	uint64_t disk_checked_ms;
	struct quota_writes writes[SIZE_LIMIT_COUNT];
	struct demand demands[SIZE_LIMIT_COUNT]; /* of the current request */
};

static const struct usage_quota *
find_published(const struct write_quota *quota, unsigned number)
{
	return &quota->front->usage.page->quotas[number];
}

/* Writes in flight */

static void
forget_if_answered(const struct write_quota *quota, struct flight *flight)
{
	if ((flight->bytes > 0 || flight->has_rename) &&
	    write_client_has_answered(
		quota->front->write_client, flight->batch))
		*flight = (struct flight){.batch = flight->batch};
}

static void
add_flight(struct flight *sum, const struct flight *more)
{
	sum->bytes += more->bytes;
	sum->batch = more->batch;
	sum->has_rename |= more->has_rename;
	sum->has_script |= more->has_script;
}

static struct flight
find_flight(struct write_quota *quota, unsigned number)
{
	struct quota_writes *writes = &quota->writes[number];
	struct flight sum;

	forget_if_answered(quota, &writes->older);
	forget_if_answered(quota, &writes->newest);
	sum = writes->older;
	add_flight(&sum, &writes->newest);
	return sum;
}

static bool
has_room(struct write_quota *quota, unsigned number, uint64_t room_bytes)
{
	const struct quota_writes *writes = &quota->writes[number];

	/* Answered batches are forgotten only when their bytes matter. */
	return LIKELY(
		   writes->newest.bytes + writes->older.bytes < room_bytes) ||
	    find_flight(quota, number).bytes < room_bytes;
}

static void
count_admitted(struct write_quota *quota, const struct demand *demand,
    enum write_origin origin)
{
	struct quota_writes *writes = &quota->writes[demand->number];
	const struct flight added = {.bytes = demand->effect.bytes,
	    .batch = write_client_next(quota->front->write_client),
	    .has_rename = demand->effect.has_rename,
	    .has_script = origin >= ORIGIN_SCRIPT && demand->effect.bytes > 0};

	/* Batches are answered in order, so the earlier ones share a sum. */
	if (UNLIKELY(added.batch != writes->newest.batch)) {
		forget_if_answered(quota, &writes->older);
		add_flight(&writes->older, &writes->newest);
		writes->newest = (struct flight){0};
	}
	add_flight(&writes->newest, &added);
}

/* The growth of a request */

static void
add_demand(struct write_quota *quota, struct quota_request *request,
    unsigned database, uint64_t bytes)
{
	unsigned number = quota->front->usage.page->databases[database].quota;
	struct demand *demand = quota->demands;
	const struct demand *end = demand + request->demand_count;

	while (demand < end && demand->number != number)
		demand++;
	if (demand == end) {
		*demand =
		    (struct demand){.number = number, .database = database};
		request->demand_count++;
	}
	demand->effect.bytes += bytes;
	demand->effect.largest_bytes =
	    u64_max(demand->effect.largest_bytes, bytes);
}

static void
find_demands(struct write_quota *quota, struct quota_request *request)
{
	const struct usage_page *page = quota->front->usage.page;
	struct batch_cursor rest = request->commands;
	struct command last = {0};
	struct command command;
	bool group_end;

	for (; batch_cursor_next(&rest, &command, &group_end); last = command) {
		unsigned database = growth_database(&command);
		uint64_t bytes;

		if (database == SYSTEM_DATABASE ||
		    !page->databases[database].is_limited)
			continue;
		request->has_condition |=
		    (command.flags & COMMAND_IF_SEQUENCE) != 0;
		bytes = growth_bound_after(&last, &command);
		if (bytes > 0)
			add_demand(quota, request, database, bytes);
	}
}

static bool
refresh_reader(struct write_quota *quota)
{
	struct error ignored;

	quota->keys.view = quota->front->reader;
	return front_refresh(quota->front, &ignored) == STATUS_OK;
}

/*
 * Replaces the bounds by what the stored data allows. A rename in flight takes
 * a value away, so overwriting the key that still shows it would free nothing.
 */
static void
estimate_demand(struct write_quota *quota, const struct quota_request *request,
    struct demand *demand, bool trusts_sizes)
{
	struct flight flight = find_flight(quota, demand->number);
	const struct effect_query query = {.commands = request->commands,
	    .page = quota->front->usage.page,
	    .quota = demand->number,
	    .trusts_sizes = trusts_sizes && !flight.has_rename,
	    .unseen_bytes = flight.bytes};

	if (!refresh_reader(quota))
		return;
	demand->effect = write_effect_estimate(&quota->keys, &query);
}

/*
 * Returns true if a bound is far above the bytes that the request carries, as
 * that of a COPY, or of a SETBIT at a high offset in an existing string.
 */
static bool
is_coarse(const struct quota_request *request, const struct demand *demand,
    uint64_t room_bytes)
{
	size_t carried =
	    (size_t)(request->commands.end - request->commands.next);
	uint64_t bytes = demand->effect.bytes;

	return bytes > 2 * carried + COARSE_BYTES_MAX &&
	    bytes > room_bytes / COARSE_ROOM_DIVISOR;
}

/*
 * Sums up the commands under a quota. A rebuild after removals adds nothing.
 * Nor do EXPIRE and ZADD XX, which take disk space, but have the bound 0.
 */
static struct growth_count
count_growth(const struct write_quota *quota, struct batch_cursor commands,
    unsigned number)
{
	uint64_t now_ms = clock_wall_ms(&clock_system);
	struct growth_count count = {0};
	struct command command;
	bool group_end;

	while (batch_cursor_next(&commands, &command, &group_end))
		if (growth_is_removal_marker(&command))
			return (struct growth_count){0};
		else if (usage_page_is_under(quota->front->usage.page,
			     growth_database(&command), number) &&
		    (!command_adds(&command, now_ms) ||
			growth_bound(&command) > 0))
			growth_count_add(&count, &command, now_ms);
	return count;
}

/*
 * Returns true if enough removals find something to allow `added_bytes`. They
 * must be under the quota `number`, unless that is SIZE_LIMIT_COUNT.
 */
static bool
do_removals_allow(struct write_quota *quota, struct batch_cursor commands,
    unsigned number, uint64_t added_bytes)
{
	uint64_t allowed_bytes = 0;
	struct command command;
	bool group_end;

	if (added_bytes > 0 && !refresh_reader(quota))
		return false;
	while (allowed_bytes < added_bytes &&
	    batch_cursor_next(&commands, &command, &group_end))
		if (growth_is_removal(&command) &&
		    (number == SIZE_LIMIT_COUNT ||
			usage_page_is_under(quota->front->usage.page,
			    command.database, number)) &&
		    queue_probe_finds(&quota->keys, &command))
			allowed_bytes += GROWTH_BYTES_PER_REMOVAL;
	return allowed_bytes >= added_bytes;
}

/* Without this check, the jobs of a dead worker would stay in a full queue. */
static enum growth
find_growth_beside_stalled_check(struct write_quota *quota,
    struct batch_cursor commands, struct growth_count *count)
{
	uint64_t bytes = refresh_reader(quota)
	    ? queue_probe_stalled_check_bytes(&quota->keys, commands)
	    : 0;

	count->added_bytes = u64_excess(count->added_bytes, bytes);
	count->has_exempt = true;
	return growth_of_count(count);
}

static enum growth
find_growth(struct write_quota *quota, const struct quota_request *request,
    unsigned number)
{
	struct growth_count count =
	    count_growth(quota, request->commands, number);
	enum growth growth = growth_of_count(&count);

	if (growth == GROWTH_ADDS && request->origin == ORIGIN_SCRIPT)
		return find_growth_beside_stalled_check(
		    quota, request->commands, &count);
	/*
	 * A producer could add an LPOP of an empty list to each write. A script
	 * commits only the removals that have found something.
	 */
	return growth == GROWTH_DRAINS && request->origin < ORIGIN_SCRIPT &&
		!do_removals_allow(
		    quota, request->commands, number, count.added_bytes)
	    ? GROWTH_ADDS
	    : growth;
}

/* Holding and refusing */

static bool
is_open(const struct write_quota *quota, unsigned number)
{
	const struct usage_quota *published = find_published(quota, number);

	/* Caches also wait for the short disks of other members. */
	return LIKELY(published->state == QUOTA_OPEN) &&
	    !(UNLIKELY(quota->front->access_log->holds_caches) &&
		published->may_evict);
}

static bool
has_timed_out(const struct write_quota *quota, unsigned number)
{
	uint64_t since_ms = quota->writes[number].held_since_ms;

	return since_ms != 0 &&
	    loop_now_ms(quota->front->loop) - since_ms >=
	    quota->front->limits.park_ms;
}

static enum admission
refuse(const struct write_quota *quota, const struct quota_request *request,
    const struct demand *demand)
{
	const struct usage_quota *published =
	    find_published(quota, demand->number);
	bool is_full = published->state == QUOTA_FULL;

	error_set(request->err, STATUS_OVER_QUOTA,
	    "database %u %s %s of %" PRIu64 " bytes%s", demand->database,
	    is_full ? "has reached" : "has no room for this write under",
	    demand->number == SHARED_LIMIT ? "the shared limit (maxmemory)"
					   : "its size limit",
	    (uint64_t)published->limit_bytes,
	    is_full ? ", and no key can be evicted" : "");
	return WRITE_REFUSED;
}

static enum admission
hold(struct write_quota *quota, const struct quota_request *request,
    const struct demand *demand)
{
	struct quota_writes *writes = &quota->writes[demand->number];

	if (has_timed_out(quota, demand->number)) {
		error_set(request->err, STATUS_BUSY,
		    "database %u is at its size limit or short of disk space, "
		    "and no room was made in time",
		    demand->database);
		return WRITE_REFUSED;
	}
	if (writes->held_since_ms == 0)
		writes->held_since_ms = loop_now_ms(quota->front->loop);
	writes->has_held = true;
	/* A pipeline is also retried after its own replies. */
	writes->has_queue |= request->origin == ORIGIN_CLIENT;
	if (!loop_timer_is_running(quota->poll))
		loop_timer_start(quota->poll, POLL_MS);
	return WRITE_HELD;
}

static enum admission
hold_or_refuse(struct write_quota *quota, const struct quota_request *request,
    const struct demand *demand)
{
	if (find_published(quota, demand->number)->state != QUOTA_FULL)
		return hold(quota, request, demand);
	/* The wait has ended, so the next one gets the whole timeout. */
	quota->writes[demand->number].held_since_ms = 0;
	return refuse(quota, request, demand);
}

/* Holds a draining write only until the writes in flight are answered. */
static enum admission
hold_drain(struct write_quota *quota, unsigned number)
{
	quota->writes[number].has_held = true;
	quota->writes[number].has_held_drain = true;
	if (!loop_timer_is_running(quota->poll))
		loop_timer_start(quota->poll, POLL_MS);
	return WRITE_HELD;
}

/* Admission */

/*
 * Returns true if the request adds too much for `room_bytes`. The size of its
 * deliveries has another limit
 * (frontend/redis/commands/streams/delivery_budget.h).
 */
static bool
is_too_large(const struct quota_request *request, const struct demand *demand,
    uint64_t room_bytes)
{
	const struct write_effect *effect = &demand->effect;
	uint64_t excess =
	    u64_min(u64_max(effect->largest_bytes, REQUEST_EXCESS_BYTES),
		VALUE_BYTES_MAX + KEY_BYTES_MAX);

	/* Refused together, they run separately, each with its own excess. */
	if (request->origin == ORIGIN_SCRIPTS)
		excess = 0;
	return u64_excess(effect->bytes, effect->delivered_bytes) >
	    room_bytes + excess;
}

/* Returns how much a request may add, counting what eviction can free. */
static uint64_t
find_free_bytes(struct write_quota *quota, const struct demand *demand)
{
	const struct usage_database *database =
	    &quota->front->usage.page->databases[demand->database];
	const struct usage_quota *published =
	    find_published(quota, demand->number);

	if (database->eviction == EVICT_ANY ||
	    (database->eviction == EVICT_EXPIRING &&
		database->expiring_keys > 0))
		return published->limit_bytes;
	return u64_excess(published->limit_bytes,
	    published->bytes + find_flight(quota, demand->number).bytes);
}

/* A cache would evict all its keys for one of this size. */
static bool
exceeds_cache(const struct write_quota *quota, const struct demand *demand,
    uint64_t bytes)
{
	return bytes > find_published(quota, demand->number)->limit_bytes &&
	    quota->front->usage.page->databases[demand->database].eviction !=
	    EVICT_NOTHING;
}

/*
 * A held script has to run again, and would find the room taken by then. So one
 * commit at a time does not wait for the writes of other clients.
 */
static bool
has_turn(struct write_quota *quota, const struct quota_request *request,
    unsigned number, uint64_t room_bytes)
{
	if (request->origin >= ORIGIN_SCRIPT)
		return has_room(quota, number, room_bytes) ||
		    !find_flight(quota, number).has_script;
	return !quota->writes[number].has_queue &&
	    has_room(quota, number, room_bytes);
}

static enum admission
admit_if_fits(struct write_quota *quota, const struct quota_request *request,
    const struct demand *demand)
{
	return is_too_large(request, demand, find_free_bytes(quota, demand)) ||
		exceeds_cache(quota, demand, demand->effect.key_bytes)
	    ? refuse(quota, request, demand)
	    : WRITE_ADMITTED;
}

static enum admission
admit_to_open(struct write_quota *quota, const struct quota_request *request,
    struct demand *demand)
{
	uint64_t room_bytes = find_published(quota, demand->number)->room_bytes;
	struct quota_writes *writes = &quota->writes[demand->number];

	if (UNLIKELY(!has_turn(quota, request, demand->number, room_bytes)))
		return hold(quota, request, demand);
	writes->held_since_ms = 0;
	writes->reserve_end = 0;
	/* A small write is within the excess, which shared commits lack. */
	if (LIKELY(demand->effect.bytes <= COARSE_BYTES_MAX &&
		request->origin != ORIGIN_SCRIPTS))
		return WRITE_ADMITTED;
	/* An MSET that seems too large may only replace existing values. */
	if (is_coarse(request, demand, room_bytes) ||
	    exceeds_cache(quota, demand, demand->effect.bytes) ||
	    is_too_large(request, demand, find_free_bytes(quota, demand)))
		estimate_demand(quota, request, demand, true);
	/* The client's own writes may still create the source. */
	if (demand->effect.has_open_source &&
	    request->origin == ORIGIN_PIPELINE)
		return WRITE_HELD;
	return admit_if_fits(quota, request, demand);
}

/* Returns the room of a draining write: in the allowance, or in the reserve. */
static uint64_t
find_drain_room(struct write_quota *quota, const struct demand *demand)
{
	const struct usage_quota *published =
	    find_published(quota, demand->number);
	uint64_t *end = &quota->writes[demand->number].reserve_end;
	uint64_t room_bytes = published->room_bytes;
	uint64_t bytes = published->bytes;

	if (room_bytes > 0) {
		*end = 0;
		return room_bytes;
	}
	if (demand->effect.bytes > RESERVE_REQUEST_BYTES_MAX)
		return 0;
	/* After consumers have freed data, the reserve begins lower. */
	if (*end == 0 || *end > bytes + RESERVE_BYTES)
		*end = bytes + RESERVE_BYTES;
	return u64_excess(*end, bytes);
}

static enum admission
admit_to_allowance(struct write_quota *quota,
    const struct quota_request *request, const struct demand *demand)
{
	uint64_t room_bytes = find_drain_room(quota, demand);

	if (room_bytes == 0 || is_too_large(request, demand, room_bytes))
		return hold_or_refuse(quota, request, demand);
	return has_room(quota, demand->number, room_bytes)
	    ? WRITE_ADMITTED
	    : hold_drain(quota, demand->number);
}

static enum admission
admit_to_closed(struct write_quota *quota, const struct quota_request *request,
    struct demand *demand)
{
	enum growth growth = find_growth(quota, request, demand->number);
	bool drains = growth == GROWTH_DRAINS;

	/* A producer must not pass with the removals of a consumer. */
	if (growth > GROWTH_NONE && request->origin == ORIGIN_SCRIPTS &&
	    find_published(quota, demand->number)->state == QUOTA_FULL)
		return refuse(quota, request, demand);
	/*
	 * Three kinds may add less than their bounds: a script that overwrites
	 * what it has read, a RENAME, and a delivery with a high COUNT.
	 */
	if (growth <= GROWTH_NONE)
		demand->effect = (struct write_effect){0};
	else if (request->has_condition ||
	    demand->effect.bytes >= GROWTH_UNBOUNDED ||
	    (drains && is_coarse(request, demand, 0)))
		estimate_demand(quota, request, demand, false);
	/* The source of a COPY may be absent now, and exist when it applies. */
	if (demand->effect.bytes == 0 && !demand->effect.has_open_source)
		return WRITE_ADMITTED;
	if (!drains)
		return hold_or_refuse(quota, request, demand);
	return admit_to_allowance(quota, request, demand);
}

enum admission
write_quota_admit(struct write_quota *quota, struct batch_cursor commands,
    enum write_origin origin, struct error *err)
{
	struct quota_request request = {
	    .commands = commands, .origin = origin, .err = err};

	find_demands(quota, &request);
	for (unsigned i = 0; i < request.demand_count; i++) {
		struct demand *demand = &quota->demands[i];
		enum admission admission = is_open(quota, demand->number)
		    ? admit_to_open(quota, &request, demand)
		    : admit_to_closed(quota, &request, demand);

		if (admission != WRITE_ADMITTED)
			return admission;
	}
	for (unsigned i = 0; i < request.demand_count; i++)
		count_admitted(quota, &quota->demands[i], origin);
	return WRITE_ADMITTED;
}

/* Evaluated writes */

static bool
has_credit(
    struct write_quota *quota, const struct drain_write *write, unsigned number)
{
	return drain_credit_covers(write) ||
	    (!find_published(quota, number)->refuses_follow_ups &&
		drain_credit_pay(quota->pops, write, false));
}

static enum admission
admit_evaluated(struct write_quota *quota, const struct quota_request *request,
    const struct drain_write *write, const struct demand *demand)
{
	/* The commit fails if a key that makes room has changed. */
	if (demand->effect.bytes == 0)
		return WRITE_ADMITTED;
	if (!is_open(quota, demand->number) &&
	    has_credit(quota, write, demand->number))
		return admit_to_allowance(quota, request, demand);
	/* The quota can open at any time, also while the credit is checked. */
	if (!is_open(quota, demand->number))
		return hold_or_refuse(quota, request, demand);
	return admit_if_fits(quota, request, demand);
}

enum admission
write_quota_admit_evaluated(struct write_quota *quota,
    const struct drain_write *write, struct error *err)
{
	struct quota_request request = {
	    .commands = write->commands, .origin = ORIGIN_SCRIPT, .err = err};
	/* A worker measures only a request that writes to one database. */
	struct demand *demand = quota->demands;
	enum admission admission;

	find_demands(quota, &request);
	if (request.demand_count == 0)
		return WRITE_ADMITTED;
	/* The largest command decides how far the request may pass a limit. */
	if (is_coarse(&request, demand, 0) ||
	    exceeds_cache(quota, demand, demand->effect.bytes))
		estimate_demand(quota, &request, demand, true);
	demand->effect.bytes =
	    u64_excess(write->change.grown_bytes, write->change.freed_bytes);
	admission = admit_evaluated(quota, &request, write, demand);
	if (admission == WRITE_ADMITTED)
		count_admitted(quota, demand, ORIGIN_SCRIPT);
	return admission;
}

void
write_quota_note_pop(
    struct write_quota *quota, unsigned database, struct slice reply)
{
	struct job_print print = {0};

	/* Other pops are rarely claimed, and must stay fast. */
	if (quota->front->usage.page->has_closed_quota ||
	    write_quota_is_disk_short(quota))
		print = job_print_of_pop(reply);
	pop_ledger_add(quota->pops, database, reply.size, &print);
}

/* A short disk */

bool
write_quota_is_disk_short(struct write_quota *quota)
{
	uint64_t now_ms = loop_now_ms(quota->front->loop);

	if (now_ms != quota->disk_checked_ms) {
		quota->disk_checked_ms = now_ms;
		quota->is_disk_short =
		    write_status_is_short(quota->front->write_status, now_ms);
	}
	return quota->is_disk_short;
}

static struct growth_count
count_disk_growth(struct batch_cursor commands)
{
	uint64_t now_ms = clock_wall_ms(&clock_system);
	struct growth_count count = {0};
	struct command command;
	bool group_end;

	while (batch_cursor_next(&commands, &command, &group_end))
		growth_count_add(&count, &command, now_ms);
	return count;
}

/* Pushes, claims and records leave a reserve to the writes that remove. */
static bool
has_disk_credit(struct write_quota *quota, const struct drain_write *write)
{
	uint64_t bytes = (uint64_t)(write->commands.end - write->commands.next);

	return drain_credit_covers(write) ||
	    (SPACE_BYTES_PER_BYTE * bytes <=
		    write_status_spare_bytes(quota->front->write_status,
			loop_now_ms(quota->front->loop)) &&
		drain_credit_pay(quota->pops, write, true));
}

bool
write_quota_needs_marker(struct write_quota *quota,
    struct batch_cursor commands, const struct drain_write *write)
{
	struct growth_count count = count_disk_growth(commands);

	if (growth_of_count(&count) != GROWTH_ADDS)
		return false;
	/* The reader must be as new as the snapshot of the script. */
	quota->front->is_fresh = false;
	return find_growth_beside_stalled_check(quota, commands, &count) !=
	    GROWTH_ADDS ||
	    (write != NULL && has_disk_credit(quota, write));
}

enum disk_verdict
write_quota_check_disk(struct write_quota *quota, struct batch_cursor commands)
{
	const struct growth_count count = count_disk_growth(commands);
	enum growth growth = growth_of_count(&count);

	if (growth == GROWTH_ADDS)
		return DISK_REFUSES;
	return growth != GROWTH_DRAINS ||
		do_removals_allow(
		    quota, commands, SIZE_LIMIT_COUNT, count.added_bytes)
	    ? DISK_ADMITS
	    : DISK_IS_MISLED;
}

/* Waking held writes */

/* Returns true if a held write would now be admitted or refused. */
static bool
is_decided(struct write_quota *quota, unsigned number)
{
	const struct usage_quota *published = find_published(quota, number);

	/*
	 * The limit is 0 if it was lifted meanwhile. A held drain waits for
	 * replies, which change no state, so it is retried at each poll.
	 */
	if (published->limit_bytes > 0 && published->state != QUOTA_FULL &&
	    !(is_open(quota, number) &&
		has_room(quota, number, published->room_bytes)))
		return has_timed_out(quota, number) ||
		    quota->writes[number].has_held_drain;
	quota->writes[number].held_since_ms = 0;
	return true;
}

static void
on_poll(void *context)
{
	struct write_quota *quota = context;
	bool wakes = false;
	bool holds = false;

	for (unsigned i = 0; i < SIZE_LIMIT_COUNT; i++) {
		struct quota_writes *writes = &quota->writes[i];

		if (writes->has_held && is_decided(quota, i)) {
			writes->has_held = false;
			writes->has_queue = false;
			writes->has_held_drain = false;
			wakes = true;
		}
		holds |= writes->has_held;
	}
	if (holds)
		loop_timer_start(quota->poll, POLL_MS);
	if (wakes)
		quota->on_room(quota->front);
}

struct write_quota *
write_quota_create(struct front *front, const char *runtime_directory,
    void (*on_room)(struct front *front))
{
	struct write_quota *quota = mem_new(sizeof(*quota));

	quota->front = front;
	quota->on_room = on_room;
	quota->pops = pop_ledger_open(runtime_directory);
	quota->poll = loop_timer_create(front->loop, on_poll, quota);
	return quota;
}

void
write_quota_close(struct write_quota *quota)
{
	if (quota == NULL)
		return;
	loop_timer_close(quota->poll);
	key_reader_deinit(&quota->keys);
	pop_ledger_close(quota->pops);
	mem_free(quota);
}

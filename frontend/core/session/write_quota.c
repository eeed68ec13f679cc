#include "frontend/core/session/write_quota.h"

#include <inttypes.h>

#include "common/base/mem.h"
#include "common/command/growth.h"
#include "common/loop/loop.h"
#include "common/os/clock.h"
#include "common/quota/access_log.h"
#include "common/quota/usage_page.h"
#include "frontend/core/worker/front.h"
#include "frontend/write_client/write_client.h"

/* How often held writes look at the page. */
#define POLL_MS 1

/* Writes to one quota, in the batches up to `batch`. */
struct flight {
	uint64_t bytes;
	uint32_t batch;
};

struct quota_writes {
	struct flight newest; /* a single batch */
	struct flight older;
	bool has_held; /* writes wait for on_room() */
	uint64_t held_since_ms; /* with none admitted since; 0: none was held */
};

struct write_quota {
	struct front *front;
	void (*on_room)(struct front *front);
	struct loop_timer *poll;
	struct quota_writes writes[SIZE_LIMIT_COUNT];
};

/* Returns false if the command cannot take a database over its limit. */
static bool
find_quota(const struct usage_page *page, const struct command *command,
    unsigned *number)
{
	if (command->database == SYSTEM_DATABASE ||
	    !page->databases[command->database].is_limited)
		return false;
	*number = page->databases[command->database].quota;
	return command->op != COMMAND_EXPIRE && command->op != COMMAND_PERSIST;
}

static void
forget_if_answered(const struct write_quota *quota, struct flight *flight)
{
	if (flight->bytes > 0 &&
	    write_client_has_answered(
		quota->front->write_client, flight->batch))
		flight->bytes = 0;
}

static bool
has_room(struct write_quota *quota, unsigned number)
{
	const struct usage_quota *published =
	    &quota->front->usage.page->quotas[number];
	struct quota_writes *writes = &quota->writes[number];

	if (UNLIKELY(published->state != QUOTA_OPEN) ||
	    (UNLIKELY(quota->front->access_log->holds_caches) &&
		published->may_evict))
		return false;
	if (LIKELY(writes->newest.bytes + writes->older.bytes <
		published->room_bytes))
		return true;
	forget_if_answered(quota, &writes->older);
	forget_if_answered(quota, &writes->newest);
	return writes->newest.bytes + writes->older.bytes <
	    published->room_bytes;
}

static void
count_admitted(struct write_quota *quota, unsigned number, uint64_t bytes)
{
	struct quota_writes *writes = &quota->writes[number];
	uint32_t batch = write_client_next(quota->front->write_client);

	if (UNLIKELY(batch != writes->newest.batch)) {
		forget_if_answered(quota, &writes->older);
		writes->older.bytes += writes->newest.bytes;
		writes->older.batch = writes->newest.batch;
		writes->newest = (struct flight){.batch = batch};
	}
	writes->newest.bytes += bytes;
}

/* Returns true if the commands for that quota do more than remove or drain. */
static bool
adds_to(const struct usage_page *page, struct batch_cursor commands,
    unsigned wanted)
{
	uint64_t now_ms = clock_wall_ms(&clock_system);
	struct growth_count count = {0};
	struct command command;
	unsigned number;
	bool group_end;

	while (batch_cursor_next(&commands, &command, &group_end))
		if (find_quota(page, &command, &number) && number == wanted)
			growth_count_add(&count, &command, now_ms);
	return growth_of_count(&count) == GROWTH_ADDS;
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
hold_or_refuse(struct write_quota *quota, unsigned number, unsigned database,
    struct error *err)
{
	const struct usage_quota *published =
	    &quota->front->usage.page->quotas[number];
	struct quota_writes *writes = &quota->writes[number];

	if (published->state == QUOTA_FULL) {
		writes->held_since_ms = 0;
		error_set(err, STATUS_OVER_QUOTA,
		    "database %u has reached %s of %" PRIu64
		    " bytes, and no key can be evicted",
		    database,
		    number == SHARED_LIMIT ? "the shared limit (maxmemory)"
					   : "its size limit",
		    (uint64_t)published->limit_bytes);
		return WRITE_REFUSED;
	}
	if (has_timed_out(quota, number)) {
		error_set(err, STATUS_BUSY,
		    "database %u is at its size limit or short of disk space, "
		    "and no room was made in time",
		    database);
		return WRITE_REFUSED;
	}
	if (writes->held_since_ms == 0)
		writes->held_since_ms = loop_now_ms(quota->front->loop);
	writes->has_held = true;
	if (!loop_timer_is_running(quota->poll))
		loop_timer_start(quota->poll, POLL_MS);
	return WRITE_HELD;
}

enum admission
write_quota_admit(
    struct write_quota *quota, struct batch_cursor commands, struct error *err)
{
	const struct usage_page *page = quota->front->usage.page;
	struct batch_cursor rest = commands;
	unsigned judged = SIZE_LIMIT_COUNT;
	uint64_t bytes = 0;
	struct command command;
	unsigned number;
	bool group_end;

	while (batch_cursor_next(&rest, &command, &group_end)) {
		if (!find_quota(page, &command, &number) ||
		    !command_is(command.op, COMMAND_ADDS))
			continue;
		bytes += command.key.size + command.value.size;
		if (number == judged)
			continue;
		judged = number;
		if (LIKELY(has_room(quota, number)))
			quota->writes[number].held_since_ms = 0;
		else if (adds_to(page, commands, number))
			return hold_or_refuse(
			    quota, number, command.database, err);
	}
	/* A transaction on several quotas counts for the last one. */
	if (bytes > 0)
		count_admitted(quota, judged, bytes);
	return WRITE_ADMITTED;
}

/* Returns true if a held write would now be admitted or refused. */
static bool
is_decided(struct write_quota *quota, unsigned number)
{
	const struct usage_quota *published =
	    &quota->front->usage.page->quotas[number];

	if (published->limit_bytes > 0 && published->state != QUOTA_FULL &&
	    !has_room(quota, number))
		return has_timed_out(quota, number);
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
write_quota_create(struct front *front, void (*on_room)(struct front *front))
{
	struct write_quota *quota = mem_new(sizeof(*quota));

	quota->front = front;
	quota->on_room = on_room;
	quota->poll = loop_timer_create(front->loop, on_poll, quota);
	return quota;
}

void
write_quota_close(struct write_quota *quota)
{
	if (quota == NULL)
		return;
	loop_timer_close(quota->poll);
	mem_free(quota);
}

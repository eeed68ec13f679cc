#include "storaged/archive/archive_barrier.h"

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/ipc/ipc_client.h"
#include "common/log/log.h"
#include "common/loop/loop.h"
#include "common/os/clock.h"
#include "common/os/path.h"

#define RETRY_MS 1000

struct archive_barrier {
	struct loop *loop;
	struct ipc_client *client;
	struct loop_timer *timer;
	uint64_t interval_ms;
	uint64_t next_ms; /* by the loop's clock */
	uint64_t requested_ms; /* since 1970 */
	uint64_t passed_ms;
	bool is_failing;
};

static void
request_barrier(void *context)
{
	static const uint8_t all_acknowledged[8];
	struct archive_barrier *barrier = context;

	/* After a lost connection, on_ready() makes the request. */
	if (!ipc_client_is_ready(barrier->client))
		return;
	barrier->next_ms = loop_now_ms(barrier->loop) + barrier->interval_ms;
	barrier->requested_ms = clock_wall_ms(&clock_system);
	ipc_client_send(barrier->client, IPC_READ,
	    slice_of(all_acknowledged, sizeof(all_acknowledged)));
}

static void
on_ready(void *context, uint64_t incarnation)
{
	request_barrier(context);
}

/* A member applies only entries that are in its own log. */
static void
on_reply(void *context, enum status status, struct slice payload)
{
	struct archive_barrier *barrier = context;
	uint64_t delay_ms =
	    u64_excess(barrier->next_ms, loop_now_ms(barrier->loop));

	if (status == STATUS_OK)
		barrier->passed_ms = barrier->requested_ms;
	else if (!barrier->is_failing)
		log_event(LOG_WARN, "archive_behind",
		    "reason=\"%.*s\" text=\"the archive may lack writes that "
		    "other members have acknowledged: see kvctl cluster "
		    "status\"",
		    (int)payload.size, (const char *)payload.data);
	barrier->is_failing = status != STATUS_OK;
	loop_timer_start(barrier->timer,
	    barrier->is_failing ? u64_min(delay_ms, RETRY_MS) : delay_ms);
}

static void
on_lost(void *context)
{
	struct archive_barrier *barrier = context;

	loop_timer_stop(barrier->timer);
}

enum status
archive_barrier_create(struct loop *loop, const char *runtime_directory,
    uint64_t interval_ms, struct archive_barrier **out, struct error *err)
{
	struct archive_barrier *barrier = mem_new(sizeof(*barrier));
	char path[PATH_BYTES_MAX];
	const struct ipc_client_options options = {
	    .path = path,
	    .on_ready = on_ready,
	    .on_reply = on_reply,
	    .on_lost = on_lost,
	    .context = barrier,
	};

	path_join(path, runtime_directory, "sink-0.sock");
	barrier->loop = loop;
	barrier->interval_ms = interval_ms;
	barrier->timer = loop_timer_create(loop, request_barrier, barrier);
	if (ipc_client_create(loop, &options, &barrier->client, err) !=
	    STATUS_OK) {
		archive_barrier_close(barrier);
		return err->code;
	}
	*out = barrier;
	return STATUS_OK;
}

uint64_t
archive_barrier_passed_ms(const struct archive_barrier *barrier)
{
	return barrier->passed_ms;
}

void
archive_barrier_close(struct archive_barrier *barrier)
{
	if (barrier == NULL)
		return;
	ipc_client_close(barrier->client);
	loop_timer_close(barrier->timer);
	mem_free(barrier);
}

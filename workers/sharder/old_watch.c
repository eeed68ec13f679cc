#include "workers/sharder/old_watch.h"

#include <pthread.h>
#include <stdatomic.h>

#include "common/base/arithmetic.h"
#include "common/base/backoff.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/client/moment.h"
#include "workers/sharder/old_instance.h"
#include "workers/sharder/shard_peer.h"
#include "workers/sharder/sharder_state.h"

#define ADDRESSES_MAX 1024u
#define THREADS_MAX 32u
#define RETRY_MS 1000u
/* Whatever else answers at an address is disturbed more and more rarely. */
#define RETRY_MS_MAX 30000u

struct watched_address {
	char text[SHARD_ADDRESS_BYTES];
	uint64_t end_ms;
	uint64_t retry_ms; /* no visit before this time */
	uint64_t retry_delay_ms;
	bool is_running;
	pthread_t thread;
	/* For the thread: */
	const struct old_watch *watch;
	struct buffer further_addresses;
	_Atomic enum old_finding finding;
};

struct old_watch {
	struct sharder_state *state;
	const struct settings *settings;
	struct watched_address *addresses[ADDRESSES_MAX];
	size_t count;
	size_t running_count;
	size_t next; /* the index at which the next run starts visits */
};

struct old_watch *
old_watch_create(struct sharder_state *state, const struct settings *settings)
{
	struct old_watch *watch = mem_new(sizeof(*watch));

	watch->state = state;
	watch->settings = settings;
	return watch;
}

void
old_watch_close(struct old_watch *watch)
{
	for (size_t i = 0; i < watch->count; i++) {
		struct watched_address *address = watch->addresses[i];

		if (address->is_running)
			CHECK(pthread_join(address->thread, NULL) == 0);
		buffer_deinit(&address->further_addresses);
		mem_free(address);
	}
	mem_free(watch);
}

static void
watch_until(struct old_watch *watch, struct slice text, uint64_t end_ms)
{
	size_t i = 0;

	while (i < watch->count &&
	    !slice_equal(slice_of_string(watch->addresses[i]->text), text))
		i++;
	if (i == ADDRESSES_MAX || !shard_peer_is_address(text))
		return;
	if (i == watch->count) {
		watch->addresses[watch->count++] =
		    mem_new(sizeof(struct watched_address));
		watch->addresses[i]->watch = watch;
		text_copy(watch->addresses[i]->text, SHARD_ADDRESS_BYTES, text);
	}
	watch->addresses[i]->end_ms =
	    u64_max(watch->addresses[i]->end_ms, end_ms);
}

void
old_watch_add(struct old_watch *watch, struct slice address, uint64_t ttl_ms)
{
	watch_until(watch, address, moment_ms() + ttl_ms);
}

static void *
run_visit(void *context)
{
	struct watched_address *address = context;

	atomic_store(&address->finding,
	    old_instance_visit(address->watch->state, address->watch->settings,
		address->text, &address->further_addresses));
	return NULL;
}

static void
start_visit(struct old_watch *watch, struct watched_address *address)
{
	atomic_store(&address->finding, OLD_PENDING);
	address->is_running =
	    sharder_state_start_thread(&address->thread, run_visit, address);
	watch->running_count += address->is_running;
}

static void
end_visit(struct old_watch *watch, struct watched_address *address)
{
	struct slice rest;
	struct slice text;

	CHECK(pthread_join(address->thread, NULL) == 0);
	address->is_running = false;
	watch->running_count--;
	address->retry_delay_ms =
	    atomic_load(&address->finding) == OLD_UNSETTLED
	    ? RETRY_MS
	    : backoff_next(address->retry_delay_ms, RETRY_MS, RETRY_MS_MAX);
	address->retry_ms = moment_ms() + address->retry_delay_ms;
	rest = buffer_slice(&address->further_addresses);
	while (text_cut(&rest, ',', &text))
		watch_until(watch, text, address->end_ms);
	buffer_deinit(&address->further_addresses);
}

void
old_watch_run(struct old_watch *watch)
{
	for (size_t i = watch->count; i-- > 0;) {
		struct watched_address *address = watch->addresses[i];

		if (address->is_running &&
		    atomic_load(&address->finding) != OLD_PENDING)
			end_visit(watch, address);
		if (!address->is_running && moment_ms() >= address->end_ms) {
			mem_free(address);
			watch->addresses[i] = watch->addresses[--watch->count];
		}
	}
	for (size_t i = 0;
	     i < watch->count && watch->running_count < THREADS_MAX; i++) {
		struct watched_address *address =
		    watch->addresses[watch->next++ % watch->count];

		if (!address->is_running && moment_ms() >= address->retry_ms)
			start_visit(watch, address);
	}
}

#include "workers/sharder/copy_search.h"

#include <pthread.h>
#include <stdatomic.h>
#include <string.h>

#include "common/base/backoff.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/client/client.h"
#include "common/client/moment.h"
#include "common/client/store_mark.h"
#include "common/protocols/binary/frame_reply.h"
#include "workers/sharder/shard_peer.h"
#include "workers/sharder/sharder_state.h"

#define PROBES_MAX SHARD_ADDRESSES_MAX
/* Logins and handshakes are costly, so refused ones are retried slowly. */
#define RETRY_MS_MAX 30000u
/* A shard that comes and goes records the same addresses again and again. */
#define KEEP_MS 60000u

enum finding {
	FOUND_NOTHING_YET,
	FOUND_NO_NODE,
	FOUND_OTHER_NODE, /* of another shard, or one that cannot be asked */
	FOUND_THIS_STORE,
	FOUND_ORIGINAL,
};

struct probe {
	char address[SHARD_ADDRESS_BYTES];
	struct shard_set recorders;
	enum finding finding;
	uint64_t retry_ms; /* no attempt before this time */
	uint64_t retry_delay_ms;
	bool is_running;
	pthread_t thread;
	/* For the thread: */
	const struct copy_search *search;
	uint8_t deployment_id[DEPLOYMENT_ID_BYTES];
	uint64_t instance_id;
	_Atomic enum finding result;
};

struct copy_search {
	struct sharder_state *state;
	const struct settings *settings;
	struct probe *probes[PROBES_MAX];
	size_t count;
};

/* The thread */

static enum finding
compare_stores(struct client *own, struct client *other)
{
	struct frame_request request;
	struct frame_reply reply;
	struct store_mark mark;
	struct error ignored;
	enum status status;

	store_mark_init(&mark);
	request = store_mark_write(&mark);
	if (client_call(own, &request, &reply, &ignored) != STATUS_OK)
		return FOUND_OTHER_NODE;
	request = store_mark_read(&mark);
	status = client_call(other, &request, &reply, &ignored);
	if (status == STATUS_OK)
		return FOUND_THIS_STORE;
	/* The mark may have expired while this process was paused. */
	return status == STATUS_NOT_FOUND &&
		client_call(own, &request, &reply, &ignored) == STATUS_OK
	    ? FOUND_ORIGINAL
	    : FOUND_OTHER_NODE;
}

static bool
has_same_ids(const struct probe *probe, const struct shard_report *report)
{
	const struct slot_table *table = report->info.table;

	return table != NULL && report->instance_id == probe->instance_id &&
	    table->instance_id == probe->instance_id &&
	    memcmp(table->deployment_id, probe->deployment_id,
		DEPLOYMENT_ID_BYTES) == 0;
}

static void *
run_probe(void *context)
{
	struct probe *probe = context;
	const struct settings *settings = probe->search->settings;
	struct sharder_state *state = probe->search->state;
	struct shard_report report = {0};
	struct shard_peer peer = {0};
	struct client *own = NULL;
	enum finding finding = FOUND_OTHER_NODE;
	struct error ignored;
	enum shard_problem problem =
	    shard_peer_connect(&peer, settings, probe->address, &ignored);

	if (problem == SHARD_REACHED)
		problem = shard_peer_describe(&peer, false, &report, &ignored);
	if (problem == SHARD_UNREACHABLE)
		finding = FOUND_NO_NODE;
	else if (problem == SHARD_REACHED && has_same_ids(probe, &report) &&
	    shard_peer_open_own(settings, &own, &ignored) == STATUS_OK)
		finding = compare_stores(own, peer.client);
	client_close(own);
	shard_report_deinit(&report);
	shard_peer_disconnect(&peer);
	atomic_store(&probe->result, finding);
	sharder_state_wake_keeper(state);
	return NULL;
}

/* The caller */

static void
start_probe(struct probe *probe, const struct slot_table *own)
{
	memcpy(probe->deployment_id, own->deployment_id, DEPLOYMENT_ID_BYTES);
	probe->instance_id = own->instance_id;
	atomic_store(&probe->result, FOUND_NOTHING_YET);
	probe->is_running =
	    sharder_state_start_thread(&probe->thread, run_probe, probe);
}

static void
end_probe(struct probe *probe)
{
	CHECK(pthread_join(probe->thread, NULL) == 0);
	probe->is_running = false;
	probe->finding = atomic_load(&probe->result);
	probe->retry_delay_ms = probe->finding == FOUND_NO_NODE
	    ? SHARDER_POLL_MS
	    : backoff_next(
		  probe->retry_delay_ms, SHARDER_POLL_MS, RETRY_MS_MAX);
	probe->retry_ms = moment_ms() + probe->retry_delay_ms;
}

static bool
is_recorded(const struct probe *probe)
{
	static const struct shard_set none;

	return memcmp(&probe->recorders, &none, sizeof(none)) != 0;
}

struct copy_search *
copy_search_create(struct sharder_state *state, const struct settings *settings)
{
	struct copy_search *search = mem_new(sizeof(*search));

	search->state = state;
	search->settings = settings;
	return search;
}

void
copy_search_close(struct copy_search *search)
{
	copy_search_forget(search);
	mem_free(search);
}

static void
add_address(struct copy_search *search, unsigned recorder, const char *address)
{
	size_t i = 0;

	while (i < search->count &&
	    strcmp(search->probes[i]->address, address) != 0)
		i++;
	if (i == PROBES_MAX)
		return;
	if (i == search->count) {
		search->probes[search->count++] = mem_new(sizeof(struct probe));
		search->probes[i]->search = search;
		memcpy(
		    search->probes[i]->address, address, SHARD_ADDRESS_BYTES);
	}
	shard_set_add(&search->probes[i]->recorders, recorder);
}

void
copy_search_record(
    struct copy_search *search, unsigned recorder, const struct shard_info *row)
{
	for (size_t i = 0; i < search->count; i++)
		shard_set_remove(&search->probes[i]->recorders, recorder);
	for (size_t i = 0; row != NULL && i < row->node_count; i++) {
		const char *address = row->nodes[i].addresses[SHARD_PORT_TCP];

		if (shard_peer_is_address(slice_of_string(address)))
			add_address(search, recorder, address);
	}
}

void
copy_search_forget(struct copy_search *search)
{
	for (size_t i = 0; i < search->count; i++) {
		if (search->probes[i]->is_running)
			end_probe(search->probes[i]);
		mem_free(search->probes[i]);
	}
	search->count = 0;
}

void
copy_search_run(struct copy_search *search, const struct slot_table *own)
{
	for (size_t i = search->count; i-- > 0;) {
		struct probe *probe = search->probes[i];

		if (probe->is_running &&
		    atomic_load(&probe->result) != FOUND_NOTHING_YET)
			end_probe(probe);
		if (probe->is_running)
			continue;
		if (!is_recorded(probe)) {
			if (moment_ms() < probe->retry_ms + KEEP_MS)
				continue;
			mem_free(probe);
			search->probes[i] = search->probes[--search->count];
		} else if (probe->finding < FOUND_THIS_STORE &&
		    moment_ms() >= probe->retry_ms) {
			start_probe(probe, own);
		}
	}
}

bool
copy_search_is_pending(const struct copy_search *search, unsigned recorder)
{
	for (size_t i = 0; i < search->count; i++)
		if (search->probes[i]->finding == FOUND_NOTHING_YET &&
		    shard_set_has(&search->probes[i]->recorders, recorder))
			return true;
	return false;
}

const char *
copy_search_original(const struct copy_search *search)
{
	for (size_t i = 0; i < search->count; i++)
		if (search->probes[i]->finding == FOUND_ORIGINAL &&
		    is_recorded(search->probes[i]))
			return search->probes[i]->address;
	return NULL;
}

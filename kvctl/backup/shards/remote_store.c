#include "kvctl/backup/shards/remote_store.h"

#include <unistd.h>

#include "common/codec/integer.h"
#include "common/os/sleep.h"
#include "common/client/failover.h"
#include "common/client/moment.h"
#include "kvctl/connect/node_client.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"

#define POLL_MS 5
/* 16 MiB in flight fill a link of 1 Gbit/s up to a round trip of 130 ms. */
#define PIPELINE_DEPTH 32

void
remote_store_open(struct remote_store *store, const struct kvctl *kvctl,
    const struct shard_link *link, size_t member, uint64_t token)
{
	const struct failover *known = node_client_failover(link->node);

	/* A cluster's endpoint may be a load balancer. */
	store->node = node_client_create_other(kvctl,
	    link->info.node_count > 1
		? link->info.nodes[member].addresses[SHARD_PORT_TCP]
		: known->endpoints[known->endpoint_index]);
	node_client_failover(store->node)->expected = known->expected;
	pthread_mutex_init(&store->mutex, NULL);
	store->silence.code = STATUS_OK;
	store->token = token;
	store->timeout_ms = kvctl->timeout_ms;
}

void
remote_store_deinit(struct remote_store *store)
{
	if (store->node == NULL)
		return;
	node_client_close(store->node);
	pthread_mutex_destroy(&store->mutex);
	store->node = NULL;
}

/* Returns BUSY for BACKUP_PENDING. */
static enum status
call_once(struct remote_store *store, const struct frame_request *request,
    struct buffer *out, struct error *err)
{
	/* The retries may end somewhat before the timeout. */
	uint64_t late_ms = moment_ms() + store->timeout_ms / 2;
	struct frame_reply reply;
	uint8_t verdict = BACKUP_MISSED;

	if (store->silence.code != STATUS_OK)
		return error_copy(err, &store->silence);
	if (node_client_call(store->node, request, &reply, err) != STATUS_OK) {
		if (reply.failure.text.size == 0 && moment_ms() >= late_ms)
			store->silence = *err;
		return err->code;
	}
	(void)u8_take(&reply.bytes, &verdict);
	if (verdict == BACKUP_PENDING)
		return error_set(err, STATUS_BUSY,
		    "the node is still making its checkpoint; raise --timeout");
	if (verdict != BACKUP_DONE)
		return error_set(err, STATUS_CONFLICT,
		    "its writes did not stay paused until its checkpoint had "
		    "begun");
	if (out != NULL)
		buffer_replace(out, reply.bytes);
	return STATUS_OK;
}

/* The result borrows `payload`. */
static struct frame_request
encode_step(const struct remote_store *store, struct backup_request step,
    struct buffer *payload)
{
	step.token = store->token;
	buffer_clear(payload, SIZE_MAX);
	backup_request_encode(&step, payload);
	/* SEAL must see every write that any member has acknowledged. */
	return (struct frame_request){.opcode = FRAME_OPCODE_BACKUP,
	    .flags = step.verb == BACKUP_SEAL ? FRAME_CONSISTENCY_QUORUM
					      : FRAME_CONSISTENCY_LOCAL,
	    .value = buffer_slice(payload)};
}

enum status
remote_store_call(struct remote_store *store, struct backup_request step,
    struct buffer *out, struct error *err)
{
	uint64_t end_ms = moment_ms() + store->timeout_ms;
	struct buffer payload = {0};
	const struct frame_request request = encode_step(store, step, &payload);
	enum status status;

	for (;;) {
		pthread_mutex_lock(&store->mutex);
		status = call_once(store, &request, out, err);
		pthread_mutex_unlock(&store->mutex);
		if (status != STATUS_BUSY || moment_ms() > end_ms)
			break;
		sleep_ms(POLL_MS);
	}
	buffer_deinit(&payload);
	return status;
}

struct read_run {
	const struct backup_request *reads;
	size_t count;
	size_t done_count;
	remote_part_handler *on_part;
	void *context;
};

/* Returns false if the oldest read in flight has not succeeded. */
static bool
receive_part(
    struct remote_store *store, struct client *client, struct slice *out)
{
	struct frame_reply reply;
	struct error err;
	uint8_t verdict;

	if (client_receive(client, &reply, &err) != STATUS_OK) {
		if (err.code == STATUS_TIMEOUT)
			store->silence = err;
		return false;
	}
	*out = reply.bytes;
	return u8_take(out, &verdict) && verdict == BACKUP_DONE;
}

/*
 * Advances the run until a read does not succeed. Fails only if on_part() does.
 * A node runs the steps of one connection one after the other.
 */
static enum status
run_pipeline(
    struct remote_store *store, struct read_run *run, struct error *err)
{
	struct client *client = node_client_connection(store->node);
	size_t sent_count = run->done_count;
	enum status status = STATUS_OK;
	struct buffer payload = {0};
	struct slice part;

	if (client == NULL || store->silence.code != STATUS_OK)
		return STATUS_OK;
	while (status == STATUS_OK && run->done_count < run->count) {
		while (sent_count < run->count &&
		    client_in_flight(client) < PIPELINE_DEPTH) {
			const struct frame_request request = encode_step(
			    store, run->reads[sent_count++], &payload);

			client_send(client, &request);
		}
		if (!receive_part(store, client, &part))
			break;
		status = run->on_part(
		    run->context, &run->reads[run->done_count++], part, err);
	}
	if (client_in_flight(client) > 0)
		failover_disconnect(node_client_failover(store->node));
	buffer_deinit(&payload);
	return status;
}

enum status
remote_store_read(struct remote_store *store,
    const struct backup_request *reads, size_t count,
    remote_part_handler *on_part, void *context, struct error *err)
{
	struct read_run run = {.reads = reads,
	    .count = count,
	    .on_part = on_part,
	    .context = context};
	enum status status = STATUS_OK;
	struct buffer part = {0};

	while (status == STATUS_OK && run.done_count < count) {
		const struct backup_request *read;

		pthread_mutex_lock(&store->mutex);
		status = run_pipeline(store, &run, err);
		pthread_mutex_unlock(&store->mutex);
		if (status != STATUS_OK || run.done_count == count)
			break;
		/* A single call reconnects, retries, and explains a failure. */
		read = &reads[run.done_count++];
		status = remote_store_call(store, *read, &part, err);
		if (status == STATUS_OK)
			status =
			    on_part(context, read, buffer_slice(&part), err);
	}
	buffer_deinit(&part);
	return status;
}

#include "common/base/arena.h"
#include "common/base/array.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/limits.h"
#include "common/engine/shard/slot_table.h"
#include "common/client/library/request.h"
#include "common/client/library/store.h"
#include "common/protocols/binary/frame_format.h"

/* The most that a pipeline sends before it waits for replies. */
#define IN_FLIGHT_COUNT_MAX 1000
#define IN_FLIGHT_BYTES_MAX (1u << 20)

struct item {
	struct frame_request request;
	struct kvstore_result result;
	/* In a pipeline: */
	struct client *client; /* on which it is in flight; or NULL */
	unsigned shard; /* of that connection */
	bool is_done;
};

struct kvstore_batch {
	struct item *items;
	size_t count;
	struct arena requests; /* their keys and values */
	struct arena results; /* values and errors */
};

struct kvstore_batch *
kvstore_batch_create(void)
{
	return mem_new(sizeof(struct kvstore_batch));
}

void
kvstore_batch_close(struct kvstore_batch *batch)
{
	if (batch == NULL)
		return;
	kvstore_batch_clear(batch);
	mem_free(batch->items);
	mem_free(batch);
}

void
kvstore_batch_clear(struct kvstore_batch *batch)
{
	batch->count = 0;
	arena_deinit(&batch->requests);
	arena_deinit(&batch->results);
}

static void
add(struct kvstore_batch *batch, struct frame_request request)
{
	batch->items =
	    array_grow(batch->items, batch->count, sizeof(*batch->items));
	request.key = arena_dup(&batch->requests, request.key);
	request.value = arena_dup(&batch->requests, request.value);
	request.start = arena_dup(&batch->requests, request.start);
	request.end = arena_dup(&batch->requests, request.end);
	batch->items[batch->count++] = (struct item){.request = request,
	    .result = {.error = "", .value = kvstore_text("")}};
}

void
kvstore_batch_get(struct kvstore_batch *batch, struct kvstore_bytes key)
{
	add(batch, request_on(FRAME_OPCODE_GET, key));
}

void
kvstore_batch_put(struct kvstore_batch *batch, struct kvstore_bytes key,
    struct kvstore_bytes value, uint64_t ttl_ms)
{
	add(batch, request_put(key, value, ttl_ms));
}

void
kvstore_batch_delete(struct kvstore_batch *batch, struct kvstore_bytes key)
{
	add(batch, request_on(FRAME_OPCODE_DELETE, key));
}

void
kvstore_batch_increment(
    struct kvstore_batch *batch, struct kvstore_bytes key, int64_t delta)
{
	add(batch, request_increment(key, delta));
}

void
kvstore_batch_expire(
    struct kvstore_batch *batch, struct kvstore_bytes key, uint64_t ttl_ms)
{
	add(batch, request_expire(key, ttl_ms));
}

void
kvstore_batch_persist(struct kvstore_batch *batch, struct kvstore_bytes key)
{
	add(batch, request_on(FRAME_OPCODE_PERSIST, key));
}

void
kvstore_batch_delete_range(struct kvstore_batch *batch,
    struct kvstore_bytes start, struct kvstore_bytes end)
{
	add(batch, request_delete_range(start, end));
}

void
kvstore_batch_check(
    struct kvstore_batch *batch, struct kvstore_bytes key, uint64_t condition)
{
	struct frame_request request = request_on(FRAME_OPCODE_CHECK, key);

	request_set_condition(&request, condition);
	add(batch, request);
}

const struct kvstore_result *
kvstore_batch_result(const struct kvstore_batch *batch, size_t index)
{
	static const struct kvstore_result none = {.status = KVSTORE_INVALID,
	    .error = "the batch has no request with this index",
	    .value = {"", 0}};

	return index < batch->count ? &batch->items[index].result : &none;
}

/* Returns a NUL-terminated copy that lives as long as the results. */
static struct kvstore_bytes
keep(struct kvstore_batch *batch, struct slice bytes)
{
	char *copy = arena_new(&batch->results, bytes.size + 1);

	text_copy(copy, bytes.size + 1, bytes);
	return kvstore_data(copy, bytes.size);
}

/* Those of an earlier run are gone; all have this status now. */
static void
clear_results(struct kvstore_batch *batch, enum kvstore_status status)
{
	arena_deinit(&batch->results);
	for (size_t i = 0; i < batch->count; i++)
		batch->items[i].result = (struct kvstore_result){
		    .status = status, .error = "", .value = kvstore_text("")};
}

/* Whether all requests can be sent; if not, which cannot. */
static enum kvstore_status
check_requests(struct kvstore *store, const struct kvstore_batch *batch)
{
	for (size_t i = 0; i < batch->count; i++) {
		const char *why;
		enum kvstore_status status =
		    request_check(&batch->items[i].request, &why);

		if (status == KVSTORE_OK)
			continue;
		store_set_result(store, status, why);
		store->result.index = i;
		return status;
	}
	return KVSTORE_OK;
}

/* Returns the item's request with the store's settings. */
static struct frame_request
prepare_request(const struct kvstore *store, const struct item *item)
{
	struct frame_request request = item->request;

	request.database = (uint8_t)store->database;
	if (request.opcode == FRAME_OPCODE_GET)
		request.flags = store->read_flags;
	else if (request.opcode == FRAME_OPCODE_DELETE_RANGE)
		request.is_local = store->is_local;
	return request;
}

/* In a committed batch, only a check can return the current value. */
static struct frame_request
committed_request(const struct kvstore *store, const struct item *item)
{
	struct frame_request request = prepare_request(store, item);

	if (request.opcode == FRAME_OPCODE_GET) {
		request.opcode = FRAME_OPCODE_CHECK;
		request.flags = FRAME_RETURN_OLD;
	}
	return request;
}

static void
take_results(struct kvstore_batch *batch, struct slice list)
{
	struct frame_result result;

	for (size_t i = 0;
	     i < batch->count && frame_reply_next_result(&list, &result); i++) {
		struct item *item = &batch->items[i];

		request_take_result(&item->request, &result, &item->result);
		if (item->request.opcode != FRAME_OPCODE_GET)
			continue;
		item->result.sequence = 0;
		item->result.affected = false;
		if (!result.has_old)
			item->result.status = KVSTORE_NOT_FOUND;
		item->result.value = keep(batch, result.old);
	}
}

enum kvstore_status
kvstore_commit(struct kvstore *store, struct kvstore_batch *batch)
{
	struct frame_request request = {.opcode = FRAME_OPCODE_BATCH};
	struct buffer list = {0};
	struct frame_reply reply;
	enum kvstore_status status;

	clear_results(batch, KVSTORE_OK);
	status = check_requests(store, batch);
	for (size_t i = 0; i < batch->count && status == KVSTORE_OK &&
	     buffer_size(&list) <= BATCH_BYTES_MAX;
	     i++) {
		struct frame_request item =
		    committed_request(store, &batch->items[i]);

		frame_list_add_command(&list, &item);
	}
	if (status == KVSTORE_OK &&
	    (batch->count > FRAME_COUNT_MAX ||
		buffer_size(&list) + FRAME_HEADER_BYTES > BATCH_BYTES_MAX))
		status = store_set_result(store, KVSTORE_TOO_LARGE,
		    "a batch is limited to 65,536 requests and 64 MiB");
	request.count = (uint32_t)batch->count;
	request.list = buffer_slice(&list);
	if (status == KVSTORE_OK)
		status = store_call(
		    store, batch->count > 0 ? &request : NULL, &reply);
	if (status == KVSTORE_OK && batch->count > 0)
		take_results(batch, reply.list);
	else if (status != KVSTORE_OK)
		clear_results(batch, status);
	buffer_deinit(&list);
	return status;
}

/* The result of the remaining requests for a shard that cannot be used. */
struct shard_loss {
	enum kvstore_status status; /* KVSTORE_OK: it can */
	const char *error;
};

/*
 * A pipeline runs in rounds. A round stops sending at a redirect, or at a
 * request whose shard has no connection. When all replies have arrived, the
 * first request that is left runs alone, which finds its shard. So requests for
 * one key are never in flight on two connections.
 */
struct pipeline {
	struct kvstore *store;
	struct kvstore_batch *batch;
	size_t next; /* the item that the round sends next */
	size_t count_in_flight;
	size_t bytes_in_flight;
	bool is_stopped;
	/* By shard: */
	struct client *clients[SHARD_NUMBER_MAX + 1]; /* used in this round */
	bool has_failed[SHARD_NUMBER_MAX + 1]; /* its node, in this round */
	struct shard_loss losses[SHARD_NUMBER_MAX + 1];
};

static void
record_result(struct pipeline *pipeline, size_t index, enum status status,
    const struct frame_reply *reply)
{
	struct kvstore_batch *batch = pipeline->batch;
	struct item *item = &batch->items[index];
	struct kvstore_result *result = &item->result;

	item->is_done = true;
	if (status != STATUS_OK) {
		request_take_failure(&reply->failure, result);
		result->index = index;
		result->error =
		    keep(batch, slice_of_string(pipeline->store->err.text))
			.data;
	} else if (item->request.opcode == FRAME_OPCODE_GET) {
		result->sequence = reply->entry.sequence;
		result->ttl_ms = reply->entry.ttl_ms;
		result->value = keep(batch, reply->entry.value);
	} else {
		request_take_result(&item->request, &reply->result, result);
	}
}

static size_t
bytes_of(const struct frame_request *request)
{
	return request->key.size + request->value.size;
}

/* Returns the round's connection to a shard, or NULL if there is none. */
static struct client *
find_client(struct pipeline *pipeline, unsigned shard)
{
	struct failover *nodes = &pipeline->store->nodes;
	struct client *client = failover_shard_client(nodes, shard);

	if (pipeline->clients[shard] == NULL && client != NULL &&
	    client_is_connected(client)) {
		client_set_timeout(client, nodes->options.timeout_ms);
		pipeline->clients[shard] = client;
	}
	return pipeline->clients[shard];
}

/* Returns false if the request has to run alone. */
static bool
send_request(struct pipeline *pipeline, size_t index)
{
	const struct failover *nodes = &pipeline->store->nodes;
	struct item *item = &pipeline->batch->items[index];
	struct frame_request request = prepare_request(pipeline->store, item);
	unsigned shard = failover_find_shard(nodes, &request);

	if (pipeline->losses[shard].status != KVSTORE_OK) {
		item->is_done = true;
		item->result.status = pipeline->losses[shard].status;
		item->result.error = pipeline->losses[shard].error;
		item->result.index = index;
		return true;
	}
	/*
	 * Its keys may be in flight on another connection to the same shard, or
	 * the connection may have reached another shard.
	 */
	if (request.is_local &&
	    (nodes->routes != NULL || !failover_has_own_shard(nodes)))
		return false;
	item->client = find_client(pipeline, shard);
	if (item->client == NULL)
		return false;
	item->shard = shard;
	client_send(item->client, &request);
	pipeline->count_in_flight++;
	pipeline->bytes_in_flight += bytes_of(&request);
	return true;
}

/* Refills the window once it is half empty, so that requests share packets. */
static void
send_requests(struct pipeline *pipeline)
{
	const struct kvstore_batch *batch = pipeline->batch;
	size_t first = pipeline->next;
	struct error ignored;

	if (pipeline->count_in_flight > IN_FLIGHT_COUNT_MAX / 2 ||
	    pipeline->bytes_in_flight > IN_FLIGHT_BYTES_MAX / 2)
		return;
	while (!pipeline->is_stopped && pipeline->next < batch->count &&
	    pipeline->count_in_flight < IN_FLIGHT_COUNT_MAX &&
	    pipeline->bytes_in_flight < IN_FLIGHT_BYTES_MAX) {
		if (batch->items[pipeline->next].is_done ||
		    send_request(pipeline, pipeline->next))
			pipeline->next++;
		else
			pipeline->is_stopped = true;
	}
	if (pipeline->next == first || pipeline->store->nodes.routes == NULL)
		return;
	/* The shards then work in parallel. Receiving reports any failure. */
	for (unsigned shard = 0; shard <= SHARD_NUMBER_MAX; shard++)
		if (pipeline->clients[shard] != NULL)
			(void)!client_flush(pipeline->clients[shard], &ignored);
}

static void
receive_reply(struct pipeline *pipeline, size_t index)
{
	struct item *item = &pipeline->batch->items[index];
	struct frame_reply reply;
	enum status status =
	    client_receive(item->client, &reply, &pipeline->store->err);

	if (status != STATUS_OK &&
	    reply.failure.status == FRAME_STATUS_UNAVAILABLE)
		pipeline->has_failed[item->shard] = true;
	item->client = NULL;
	pipeline->count_in_flight--;
	pipeline->bytes_in_flight -= bytes_of(&item->request);
	if (status == STATUS_MOVED)
		pipeline->is_stopped = true;
	else
		record_result(pipeline, index, status, &reply);
}

static void
run_round(struct pipeline *pipeline, size_t first)
{
	memset(pipeline->clients, 0, sizeof(pipeline->clients));
	memset(pipeline->has_failed, 0, sizeof(pipeline->has_failed));
	pipeline->next = first;
	pipeline->is_stopped = false;
	send_requests(pipeline);
	for (size_t i = first; i < pipeline->next; i++) {
		if (pipeline->batch->items[i].client != NULL)
			receive_reply(pipeline, i);
		send_requests(pipeline);
	}
	for (unsigned shard = 0; shard <= SHARD_NUMBER_MAX; shard++)
		if (pipeline->has_failed[shard])
			failover_leave_shard(&pipeline->store->nodes, shard);
}

static void
run_alone(struct pipeline *pipeline, size_t index)
{
	struct kvstore *store = pipeline->store;
	const struct item *item = &pipeline->batch->items[index];
	struct frame_request request = prepare_request(store, item);
	struct frame_reply reply;
	enum status status =
	    failover_call(&store->nodes, &request, &reply, &store->err);
	unsigned shard = failover_find_shard(&store->nodes, &request);

	record_result(pipeline, index, status, &reply);
	/* The shard's other requests must not each wait for the timeout. */
	if (status == STATUS_UNKNOWN)
		pipeline->losses[shard] = (struct shard_loss){
		    KVSTORE_UNAVAILABLE,
		    "not sent: an earlier write to the same shard has failed"};
	else if (status != STATUS_OK && status != STATUS_MOVED &&
	    (item->result.status == KVSTORE_UNAVAILABLE ||
		store->nodes.client == NULL))
		pipeline->losses[shard] = (struct shard_loss){
		    item->result.status, item->result.error};
}

static void
run_pipeline(struct kvstore *store, struct kvstore_batch *batch)
{
	struct pipeline pipeline = {.store = store, .batch = batch};
	size_t first = 0;

	for (size_t i = 0; i < batch->count; i++)
		batch->items[i].is_done = false;
	while (first < batch->count) {
		run_round(&pipeline, first);
		while (first < batch->count && batch->items[first].is_done)
			first++;
		if (first < batch->count)
			run_alone(&pipeline, first++);
	}
}

enum kvstore_status
kvstore_pipeline(struct kvstore *store, struct kvstore_batch *batch)
{
	struct frame_reply reply;
	enum kvstore_status status;

	clear_results(batch, KVSTORE_OK);
	status = check_requests(store, batch);
	/* With shards, the pipeline may not need the store's own endpoints. */
	if (status == KVSTORE_OK)
		status = store->nodes.routes == NULL
		    ? store_call(store, NULL, &reply)
		    : store_check(store, store->database, NULL);
	if (status != KVSTORE_OK) {
		clear_results(batch, status);
		return status;
	}
	run_pipeline(store, batch);
	store_set_result(store, KVSTORE_OK, "");
	for (size_t i = 0; i < batch->count; i++) {
		const struct kvstore_result *result = &batch->items[i].result;

		if (result->status == KVSTORE_OK ||
		    result->status == KVSTORE_NOT_FOUND)
			continue;
		store_set_result(store, result->status, result->error);
		store->result.retry_after_ms = result->retry_after_ms;
		store->result.index = i;
		break;
	}
	return store->result.status;
}

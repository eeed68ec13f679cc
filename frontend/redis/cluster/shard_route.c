#include "frontend/redis/cluster/shard_route.h"

#include "common/base/text.h"
#include "common/codec/decimal.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/os/host.h"
#include "frontend/core/worker/front.h"
#include "frontend/core/worker/front_shard.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/transactions/resp_slots.h"
#include "frontend/redis/commands/transactions/resp_transaction.h"
#include "frontend/redis/commands/transactions/resp_watch.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/redis/server/resp_state.h"
#include "frontend/redis/server/resp_server_stats.h"

static void
join_queued(void *context, const struct resp_call *call)
{
	int *slot = context;

	*slot = slot_join(*slot, resp_shard_slot(call));
}

/* Returns the slot of the watched keys, joined with `slot`. */
static int
join_watched(const struct resp_session *client, int slot)
{
	return client->is_watching && !client->has_lost_watch
	    ? slot_join(slot, resp_watches_slot(client->watches))
	    : slot;
}

static int
slot_of_exec(struct resp *resp)
{
	int slot = SLOT_NONE;

	resp_transaction_show(
	    resp->client.transaction, &resp->call, join_queued, &slot);
	slot = join_watched(&resp->client, slot);
	/* Each command was routed, and the store checks each key again. */
	return slot == SLOT_SEVERAL && resp->client.allows_cross_slot
	    ? join_watched(&resp->client, SLOT_LOCAL)
	    : slot;
}

static __attribute__((noinline)) enum routing_verdict
refuse_request(struct resp *resp, struct request *request,
    const struct error *err, const char *cross_slot)
{
	/* The reply would be discarded, and the redirect counted twice. */
	if (resp->session->writes.count > 0 && !request->is_certain)
		return ROUTING_WAITS;
	if (err->code == STATUS_MOVED)
		resp_read_fail(err, request->out);
	else if (err->code == STATUS_CROSS_SLOT)
		resp_write_error(request->out, "%s", cross_slot);
	else
		resp_write_error(request->out, "CLUSTERDOWN %s", err->text);
	if (resp->client.transaction != NULL)
		resp_transaction_break(resp->client.transaction);
	return ROUTING_REFUSED;
}

/* `cross_slot` is the error for STATUS_CROSS_SLOT. */
static enum routing_verdict
check_slot(struct resp *resp, struct request *request, int slot,
    const char *cross_slot)
{
	struct error err;
	enum routing_verdict verdict =
	    routing_check(resp->session, request, slot, &err);

	return UNLIKELY(verdict == ROUTING_REFUSED)
	    ? refuse_request(resp, request, &err, cross_slot)
	    : verdict;
}

/* Redis would accept these keys, so the client may rely on their protection. */
static enum routing_verdict
check_watched(struct resp *resp, struct request *request, int slot)
{
	enum routing_verdict verdict = check_slot(resp, request,
	    join_watched(&resp->client, slot), RESP_ERROR_CROSS_SLOT);

	resp->client.has_lost_watch |= verdict == ROUTING_REFUSED;
	return verdict;
}

/* CLUSTER SLOTS and its relatives lead clients to the other shards. */
static enum routing_verdict
check_started(struct resp *resp, struct request *request)
{
	struct error err;
	enum routing_verdict verdict =
	    routing_await_start(resp->session, request, &err);

	return verdict == ROUTING_REFUSED
	    ? refuse_request(resp, request, &err, NULL)
	    : verdict;
}

static __attribute__((noinline)) enum routing_verdict
route_command(struct resp *resp, struct request *request)
{
	struct resp_call call = resp->call;
	enum routing_verdict verdict;
	const char *conflict;
	int slot;

	if (resp->is_in_multi && call.command->kind == KIND_EXEC)
		return check_slot(
		    resp, request, slot_of_exec(resp), RESP_ERROR_CROSS_SLOT);
	if (resp->is_in_multi)
		call.database =
		    resp_transaction_database(resp->client.transaction);
	slot = resp_shard_slot(&call);
	if (slot == SLOT_NONE && call.command->run == resp_run_cluster)
		return check_started(resp, request);
	verdict = check_slot(resp, request, slot,
	    slot == SLOT_EVERY ? RESP_ERROR_EVERY_SHARD
			       : RESP_ERROR_CROSS_SLOT);
	if (verdict != ROUTING_HERE)
		return verdict;
	if (call.command->kind == KIND_WATCH &&
	    resp->client.transaction == NULL)
		return check_watched(resp, request, slot);
	conflict = resp_slots_check_options(&call);
	return conflict != NULL
	    ? check_slot(resp, request, SLOT_SEVERAL, conflict)
	    : ROUTING_HERE;
}

/* A GET may then have to wait, which its lookup cannot. */
static inline bool
has_waiting_slots(struct front *front)
{
	return LIKELY(front->shard->waiting_slots_version ==
		   view_reader_shards_version(front->reader))
	    ? front->shard->has_waiting_slots
	    : front_shard_find_waits(front);
}

enum routing_verdict
shard_route(struct resp *resp, struct request *request)
{
	const struct resp_call *call = &resp->call;
	const struct slice *key = &call->arguments[resp->stat->routing_key];
	int slot;

	if (UNLIKELY(resp->is_in_multi || resp->stat->routing_key == 0))
		return route_command(resp, request);
	/* A GET from the store is checked by its lookup, only after a miss. */
	if (request->batch == NULL &&
	    (call->command->flags & CMD_PREFETCHES) != 0 && key->size > 0 &&
	    !has_waiting_slots(resp->tcp->front))
		slot = SLOT_LOCAL;
	else
		slot = slot_of_key(call->database, *key);
	return LIKELY(routing_is_here(resp->tcp->front, slot))
	    ? ROUTING_HERE
	    : route_command(resp, request);
}

/* Returns the slot of a MOVED without an address, or SLOT_NONE. */
static int
parse_incomplete(struct slice reply)
{
	struct slice number;
	int64_t slot;

	return text_take(&reply, "-MOVED ") &&
		text_cut(&reply, '\r', &number) &&
		decimal_parse(number, &slot) && slot >= 0 && slot < KEY_SLOTS
	    ? (int)slot
	    : SLOT_NONE;
}

/* Redis writes an IPv6 address without brackets, and clients expect that. */
static void
write_redirect(struct buffer *out, int slot, const char *address)
{
	char host[SHARD_ADDRESS_BYTES] = "";
	const char *port = "";

	(void)host_split(address, host, sizeof(host), &port);
	resp_write_error(out, "MOVED %d %s:%s", slot, host, port);
}

bool
shard_route_complete(struct front *front, struct buffer *out, size_t mark)
{
	int slot = parse_incomplete(text_behind(buffer_slice(out), mark));
	const char *address;
	struct error err;

	if (slot == SLOT_NONE)
		return false;
	/* The store or a script worker may have gone by a newer table. */
	front->is_fresh = false;
	/* Without a table, the error is one that a script has made up. */
	if (front_refresh(front, &err) == STATUS_OK &&
	    view_reader_slots(front->reader) == NULL)
		return false;
	address = front_shard_redirect(front, slot, SHARD_PORT_CLUSTER, &err);
	out->end = out->start + mark;
	if (address == NULL)
		resp_write_error(
		    out, "CLUSTERDOWN Hash slot not served: %s", err.text);
	else
		write_redirect(out, slot, address);
	return address != NULL;
}

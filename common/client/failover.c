#include "common/client/failover.h"

#include <stdio.h>

#include "common/base/arithmetic.h"
#include "common/base/backoff.h"
#include "common/base/mem.h"
#include "common/os/sleep.h"
#include "common/engine/shard/slot_table.h"
#include "common/client/moment.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"
#include "common/protocols/binary/frame_slots.h"

#define PORT_DEFAULT "9090"
#define SEPARATORS ", \t\r\n"

/* Between two rounds over all endpoints; each is twice the one before. */
#define PAUSE_MS_MIN 20
#define PAUSE_MS_MAX 500

/*
 * The redirects that one call follows. All but the first few follow a pause,
 * because the maps of two shards may disagree for a moment.
 */
#define HOPS_MAX 12u
#define HOPS_WITHOUT_PAUSE 3u

/* The time that another shard has to name the owner of a slot. */
#define PROBE_MS 1000

/*
 * The least time that a write has at another shard, within the call's timeout.
 * A write that times out is not retried, and the caller has not chosen the
 * number of that shard's addresses.
 */
#define SHARD_WRITE_MS_MIN 5000

/* What redirects have revealed. Shard 0 stands for the client's endpoints. */
struct failover_routes {
	uint8_t owners[SLOT_OTHER_DATABASES + 1];
	struct node_identity origin; /* of the node that redirected last */
	/* Only their endpoints, own_client, reached and has_failed are used. */
	struct failover *shards[SHARD_NUMBER_MAX + 1];
	unsigned last_probed;
};

/* One request, and the result of its last attempt. */
struct call {
	struct failover *failover;
	const struct frame_request *request; /* NULL: only connect */
	uint64_t until_ms;
	struct frame_reply *out;
	struct error *err;
};

/* "host", "host:port", "[::1]:port", "::1" or a path, with a port if it has. */
static char *
complete_endpoint(const char *text, size_t size)
{
	const char *colon = memchr(text, ':', size);
	bool is_bracketed = text[0] == '[';
	bool is_bare_ipv6 = !is_bracketed && colon != NULL &&
	    memchr(colon + 1, ':', size - (size_t)(colon + 1 - text)) != NULL;
	bool has_port = text[0] == '/' ||
	    (is_bracketed ? text[size - 1] != ']'
			  : colon != NULL && !is_bare_ipv6);
	char *endpoint = mem_new(size + sizeof("[]:" PORT_DEFAULT));

	snprintf(endpoint, size + sizeof("[]:" PORT_DEFAULT), "%s%.*s%s%s",
	    is_bare_ipv6 ? "[" : "", (int)size, text, is_bare_ipv6 ? "]" : "",
	    has_port ? "" : ":" PORT_DEFAULT);
	return endpoint;
}

void
failover_init(struct failover *failover, const char *endpoints)
{
	const char *at = endpoints != NULL ? endpoints : "";

	*failover = (struct failover){0};
	/* No more than there are bytes, and the default. */
	failover->endpoints =
	    mem_new_array(strlen(at) / 2 + 2, sizeof(*failover->endpoints));
	for (at += strspn(at, SEPARATORS); *at != '\0';
	     at += strspn(at, SEPARATORS)) {
		size_t size = strcspn(at, SEPARATORS);

		failover->endpoints[failover->endpoint_count++] =
		    complete_endpoint(at, size);
		at += size;
	}
	if (failover->endpoint_count == 0)
		failover->endpoints[failover->endpoint_count++] =
		    mem_dup_string(CLIENT_ENDPOINT_DEFAULT);
}

void
failover_init_one(struct failover *failover, const char *endpoint)
{
	*failover = (struct failover){.endpoint_count = 1,
	    .endpoints = mem_new(sizeof(*failover->endpoints))};
	failover->endpoints[0] = mem_dup_string(endpoint);
}

static void
copy_endpoints(struct failover *to, const struct failover *from)
{
	to->endpoint_count = from->endpoint_count;
	to->endpoints =
	    mem_new_array(from->endpoint_count, sizeof(*to->endpoints));
	for (size_t i = 0; i < from->endpoint_count; i++)
		to->endpoints[i] = mem_dup_string(from->endpoints[i]);
}

void
failover_init_like(struct failover *failover, const struct failover *other)
{
	*failover = (struct failover){.options = other->options,
	    .expected = other->expected,
	    .is_bound = other->is_bound,
	    .is_pinned = other->is_pinned};
	copy_endpoints(failover, other);
	if (other->routes == NULL)
		return;
	failover->routes = mem_new(sizeof(*failover->routes));
	*failover->routes = *other->routes;
	for (unsigned i = 1; i <= SHARD_NUMBER_MAX; i++) {
		if (other->routes->shards[i] == NULL)
			continue;
		failover->routes->shards[i] = mem_new(sizeof(*failover));
		copy_endpoints(
		    failover->routes->shards[i], other->routes->shards[i]);
	}
}

/* Returns the nodes of a shard, or NULL if it is not known. */
static struct failover *
find_nodes(struct failover *failover, unsigned shard)
{
	if (shard == 0)
		return failover;
	return failover->routes != NULL ? failover->routes->shards[shard]
					: NULL;
}

static void
disconnect_nodes(struct failover *failover, struct failover *nodes)
{
	if (failover->client == nodes->own_client)
		failover->client = NULL;
	client_close(nodes->own_client);
	nodes->own_client = NULL;
	nodes->reached = (struct node_identity){0};
}

static void
leave_node(struct failover *failover, struct failover *nodes)
{
	disconnect_nodes(failover, nodes);
	nodes->endpoint_index =
	    (nodes->endpoint_index + 1) % nodes->endpoint_count;
}

static void
free_endpoints(struct failover *nodes)
{
	for (size_t i = 0; i < nodes->endpoint_count; i++)
		mem_free(nodes->endpoints[i]);
	mem_free(nodes->endpoints);
}

void
failover_deinit(struct failover *failover)
{
	failover_disconnect(failover);
	free_endpoints(failover);
	for (unsigned i = 1; i <= SHARD_NUMBER_MAX; i++) {
		struct failover *nodes = find_nodes(failover, i);

		if (nodes != NULL)
			free_endpoints(nodes);
		mem_free(nodes);
	}
	mem_free(failover->routes);
	buffer_deinit(&failover->redirect);
}

void
failover_disconnect(struct failover *failover)
{
	for (unsigned i = 0; i <= SHARD_NUMBER_MAX; i++)
		if (find_nodes(failover, i) != NULL)
			disconnect_nodes(failover, find_nodes(failover, i));
}

void
failover_leave(struct failover *failover)
{
	for (unsigned i = 0; i <= SHARD_NUMBER_MAX; i++)
		if (find_nodes(failover, i) != NULL)
			leave_node(failover, find_nodes(failover, i));
}

void
failover_leave_shard(struct failover *failover, unsigned shard)
{
	struct failover *nodes = find_nodes(failover, shard);

	leave_node(failover, nodes);
	nodes->has_failed = true;
}

/* Returns at least 1. */
static uint64_t
remaining_ms(const struct call *call)
{
	return u64_max(u64_excess(call->until_ms, moment_ms()), 1);
}

/* The time that a node has, so that others can be asked before it is over. */
static uint64_t
share_ms(const struct call *call, const struct failover *nodes)
{
	return u64_min(remaining_ms(call),
	    call->failover->options.timeout_ms / nodes->endpoint_count + 1);
}

static uint64_t
reply_timeout_ms(const struct call *call, const struct failover *nodes)
{
	if (nodes == call->failover ||
	    !frame_opcode_is_write((uint8_t)call->request->opcode))
		return share_ms(call, nodes);
	return u64_max(share_ms(call, nodes),
	    u64_min(remaining_ms(call), SHARD_WRITE_MS_MIN));
}

static enum status
connect_client(const struct call *call, struct failover *nodes)
{
	const struct client_options *options = &call->failover->options;
	const struct frame_request import = {
	    .opcode = FRAME_OPCODE_IMPORT_SOURCE};
	struct client_options now = *options;
	enum status status;

	now.secret = NULL;
	now.timeout_ms = share_ms(call, nodes);
	if (now.connect_timeout_ms == 0 ||
	    now.connect_timeout_ms > now.timeout_ms)
		now.connect_timeout_ms = now.timeout_ms;
	status = client_open(&now, &nodes->own_client, call->err);
	if (status != STATUS_OK) {
		call->out->failure.status =
		    status == STATUS_UNAVAILABLE || status == STATUS_TIMEOUT
		    ? FRAME_STATUS_UNAVAILABLE
		    : FRAME_STATUS_INVALID;
		return status;
	}
	if ((options->secret != NULL &&
		client_log_in(nodes->own_client, options, call->out,
		    call->err) != STATUS_OK) ||
	    (options->is_import &&
		client_call(nodes->own_client, &import, call->out, call->err) !=
		    STATUS_OK)) {
		disconnect_nodes(call->failover, nodes);
		call->out->failure.text = SLICE_EMPTY;
		return call->out->failure.status == FRAME_STATUS_UNKNOWN_OPCODE
		    ? error_set(
			  call->err, STATUS_VERSION, FAILOVER_LACKS_FENCES_TEXT)
		    : call->err->code;
	}
	return STATUS_OK;
}

static bool
is_unreachable(const struct frame_reply *reply)
{
	return reply->failure.status == FRAME_STATUS_UNAVAILABLE &&
	    reply->failure.outcome == FRAME_OUTCOME_NOT_APPLIED;
}

/* Identity */

static bool
is_local(const struct frame_request *request)
{
	struct frame_slots slots;
	int slot;

	if (request == NULL ||
	    (!request->is_local && request->opcode != FRAME_OPCODE_BATCH))
		return false;
	for (slots = frame_slots_begin(request);
	     frame_slots_next(&slots, &slot);)
		if (slot == SLOT_LOCAL)
			return true;
	return false;
}

static enum status
check_own_node(
    const struct failover *failover, bool needs_same_shard, struct error *err)
{
	return node_identity_check(&failover->expected, &failover->reached,
	    (struct identity_rule){.needs_same_shard = needs_same_shard,
		.needs_same_store = failover->is_bound},
	    err);
}

bool
failover_has_own_shard(const struct failover *failover)
{
	struct error ignored;

	return failover->expected.is_known && failover->reached.is_known &&
	    check_own_node(failover, true, &ignored) == STATUS_OK;
}

/* Asks the connected node who it is, once for each connection. */
static enum status
identify(const struct call *call, struct failover *nodes)
{
	struct frame_reply reply;

	if (nodes->reached.is_known)
		return STATUS_OK;
	client_set_timeout(nodes->own_client, reply_timeout_ms(call, nodes));
	if (node_identity_ask(nodes->own_client, &nodes->reached, &reply,
		call->err) == STATUS_OK)
		return STATUS_OK;
	*call->out = (struct frame_reply){
	    .opcode = reply.opcode, .failure = reply.failure};
	return call->err->code;
}

/* Also follows a store that becomes a shard, and a shard that rejoins. */
static void
learn_identity(struct failover *failover)
{
	bool lacks_table =
	    failover->reached.shard == 0 && failover->expected.shard != 0;

	if (!failover->expected.is_known ||
	    (!lacks_table && failover_has_own_shard(failover)))
		failover->expected = failover->reached;
}

/* Fails as if the connected node were unreachable, if it is the wrong one. */
static enum status
check_node(const struct call *call, struct failover *nodes)
{
	struct failover *failover = call->failover;
	bool needs_same_shard = failover->is_pinned || is_local(call->request);
	enum status status;

	if (nodes == failover && !needs_same_shard && !failover->is_bound)
		return STATUS_OK;
	if (identify(call, nodes) != STATUS_OK)
		return call->err->code;
	if (nodes == failover) {
		learn_identity(failover);
		status = check_own_node(failover, needs_same_shard, call->err);
		failover->mismatch.code = STATUS_OK;
	} else {
		status = node_identity_check(&failover->routes->origin,
		    &nodes->reached, (struct identity_rule){0}, call->err);
	}
	if (status == STATUS_OK)
		return STATUS_OK;
	disconnect_nodes(failover, nodes);
	call->out->failure.status = FRAME_STATUS_UNAVAILABLE;
	error_wrap(call->err, "%s", failover->options.endpoint);
	if (nodes == failover)
		failover->mismatch = *call->err;
	return status;
}

/* The addresses in a redirect are valid only in its sender's deployment. */
static enum status
identify_redirect(const struct call *call, struct failover *nodes)
{
	struct buffer *text = &call->failover->redirect;

	buffer_replace(text, call->out->failure.text);
	call->out->failure.text = buffer_slice(text);
	return identify(call, nodes) == STATUS_OK ? STATUS_MOVED
						  : call->err->code;
}

/* Calls */

/* Sends the request, if there is one, to the current endpoint of `nodes`. */
static enum status
call_node(const struct call *call, struct failover *nodes)
{
	struct failover *failover = call->failover;
	enum status status = STATUS_OK;

	*call->out = (struct frame_reply){0};
	failover->options.endpoint = nodes->endpoints[nodes->endpoint_index];
	if (nodes->own_client != NULL &&
	    !client_is_connected(nodes->own_client))
		disconnect_nodes(failover, nodes);
	if (nodes->own_client == NULL)
		status = connect_client(call, nodes);
	if (status == STATUS_OK)
		status = check_node(call, nodes);
	failover->client = nodes->own_client;
	if (status == STATUS_OK && call->request != NULL) {
		client_set_timeout(
		    failover->client, reply_timeout_ms(call, nodes));
		status = client_call(
		    failover->client, call->request, call->out, call->err);
		failover->has_answered |= !is_unreachable(call->out);
	}
	if (status == STATUS_MOVED)
		status = identify_redirect(call, nodes);
	nodes->has_failed =
	    is_unreachable(call->out) || status == STATUS_UNKNOWN;
	/* A shard's node that hangs must not get the next write too. */
	if (nodes->endpoint_count > 1 &&
	    (is_unreachable(call->out) ||
		(status == STATUS_UNKNOWN && nodes != failover))) {
		leave_node(failover, nodes);
		call->out->failure.text = SLICE_EMPTY;
	}
	return status;
}

static bool
has_time(const struct call *call, uint64_t pause_ms)
{
	return moment_ms() + pause_ms < call->until_ms;
}

/* Tries each endpoint of a shard at most once. */
static enum status
call_shard(const struct call *call, unsigned shard)
{
	struct failover *nodes = find_nodes(call->failover, shard);
	size_t left = nodes->endpoint_count;
	enum status status;

	do
		status = call_node(call, nodes);
	while (is_unreachable(call->out) && --left > 0 &&
	    has_time(call, PAUSE_MS_MIN));
	if (shard == 0 || status == STATUS_OK ||
	    (call->failover->client != NULL && !is_unreachable(call->out)))
		return status;
	/* The failure is not one of the caller's endpoints. */
	call->out->opcode = (uint8_t)call->request->opcode;
	return error_wrap(call->err, "shard %u", shard);
}

/* Redirects */

/*
 * Returns the slot of the request's first key, and sets *key to that key. The
 * result is negative if the request must stay with the client's endpoints.
 */
static int
find_slot(const struct failover *failover, const struct frame_request *request,
    struct slice *key)
{
	struct frame_request sent;
	struct frame_slots slots;
	int first = SLOT_NONE;
	int slot;

	if (request == NULL || failover->is_pinned)
		return SLOT_NONE;
	sent = *request;
	if (sent.database == 0)
		sent.database = failover->options.database;
	for (slots = frame_slots_begin(&sent);
	     frame_slots_next(&slots, &slot);) {
		if (slot < 0)
			return slot;
		if (first < 0) {
			first = slot;
			*key = slots.key;
		}
	}
	return first;
}

unsigned
failover_find_shard(
    const struct failover *failover, const struct frame_request *request)
{
	struct slice key;
	int slot = failover->routes != NULL ? find_slot(failover, request, &key)
					    : SLOT_NONE;

	return slot >= 0 ? failover->routes->owners[slot] : 0;
}

struct client *
failover_shard_client(struct failover *failover, unsigned shard)
{
	return find_nodes(failover, shard)->own_client;
}

static bool
has_same_endpoints(const struct failover *first, const struct failover *second)
{
	if (first->endpoint_count != second->endpoint_count)
		return false;
	for (size_t i = 0; i < first->endpoint_count; i++)
		if (strcmp(first->endpoints[i], second->endpoints[i]) != 0)
			return false;
	return true;
}

static void
set_addresses(struct failover *failover, unsigned shard, struct slice addresses)
{
	struct failover **known = &failover->routes->shards[shard];
	struct failover *unused = mem_new(sizeof(*unused));
	char *text = mem_new(addresses.size + 1);

	memcpy(text, addresses.data, addresses.size);
	failover_init(unused, text);
	mem_free(text);
	if (*known == NULL || !has_same_endpoints(*known, unused)) {
		struct failover *replaced = *known;

		*known = unused;
		unused = replaced;
		failover->options.endpoint = (*known)->endpoints[0];
	}
	if (unused == NULL)
		return;
	disconnect_nodes(failover, unused);
	free_endpoints(unused);
	mem_free(unused);
}

/*
 * Records the redirect in a reply of the shard *shard, and replaces *shard by
 * the owner. Returns false if the redirect is malformed.
 */
static bool
record_redirect(
    struct failover *failover, struct frame_reply *reply, unsigned *shard)
{
	struct frame_redirect redirect;

	if (!frame_redirect_parse(reply->failure.text, &redirect))
		return false;
	if (failover->routes == NULL)
		failover->routes = mem_new(sizeof(*failover->routes));
	failover->routes->origin = find_nodes(failover, *shard)->reached;
	memset(&failover->routes->owners[redirect.first], (int)redirect.shard,
	    (size_t)(redirect.last - redirect.first) + 1);
	set_addresses(failover, redirect.shard, redirect.addresses);
	reply->failure.text = SLICE_EMPTY;
	/* The address that was called now belongs to another shard's node. */
	if (redirect.shard == *shard &&
	    failover_shard_client(failover, *shard) != NULL)
		leave_node(failover, find_nodes(failover, *shard));
	*shard = redirect.shard;
	return true;
}

/* Returns the known shards in turn; `except` only if there is no other. */
static unsigned
choose_other_shard(struct failover *failover, unsigned except)
{
	unsigned *last = &failover->routes->last_probed;

	for (unsigned i = 0; i <= SHARD_NUMBER_MAX; i++) {
		*last = (*last + 1) % (SHARD_NUMBER_MAX + 1);
		if (*last != except && find_nodes(failover, *last) != NULL)
			return *last;
	}
	return except;
}

/*
 * Asks a node of another shard for the owner of the call's slot, because the
 * nodes of `shard` are unreachable. The probe is a local read, so it changes
 * nothing and needs no quorum. It leaves the call at least half of its time.
 * Returns the shard to try next.
 */
static unsigned
probe_owner(const struct call *call, unsigned shard)
{
	struct failover *failover = call->failover;
	struct frame_request stat = {
	    .opcode = FRAME_OPCODE_STAT, .flags = FRAME_CONSISTENCY_LOCAL};
	struct frame_reply reply;
	struct error ignored;
	const struct call probe = {.failover = failover,
	    .request = &stat,
	    .until_ms = moment_ms() + u64_min(remaining_ms(call) / 2, PROBE_MS),
	    .out = &reply,
	    .err = &ignored};
	int slot = find_slot(failover, call->request, &stat.key);
	unsigned other;
	enum status status;

	if (slot < 0 || failover->routes == NULL)
		return shard;
	stat.database = call->request->database;
	/* A range of another database may have no start. */
	if (stat.key.size == 0)
		stat.key = slice_of_string("-");
	other = choose_other_shard(failover, shard);
	status = call_node(&probe, find_nodes(failover, other));
	if (status == STATUS_OK || status == STATUS_NOT_FOUND) {
		failover->routes->owners[slot] = (uint8_t)other;
		return other;
	}
	/* The user may not read the key, so the request itself has to ask. */
	if (reply.failure.status == FRAME_STATUS_FORBIDDEN &&
	    failover->client != NULL)
		return other;
	return status == STATUS_MOVED &&
		record_redirect(failover, &reply, &other)
	    ? other
	    : shard;
}

enum status
failover_call(struct failover *failover, const struct frame_request *request,
    struct frame_reply *out, struct error *err)
{
	const struct call call = {.failover = failover,
	    .request = request,
	    .until_ms = moment_ms() + failover->options.timeout_ms,
	    .out = out,
	    .err = err};
	unsigned shard = failover_find_shard(failover, request);
	uint64_t pause_ms = PAUSE_MS_MIN;
	unsigned hops = 0;
	struct slice key;

	/* Addresses that never respond leave no time for a probe afterwards. */
	if (find_nodes(failover, shard)->has_failed)
		shard = probe_owner(&call, shard);
	for (;;) {
		enum status status = call_shard(&call, shard);

		if (status == STATUS_MOVED) {
			if (++hops > HOPS_MAX ||
			    find_slot(failover, request, &key) < 0 ||
			    !record_redirect(failover, out, &shard))
				return status;
		} else if (!is_unreachable(out) ||
		    (!failover->has_answered && failover->routes == NULL)) {
			return status;
		}
		if (status == STATUS_MOVED && hops <= HOPS_WITHOUT_PAUSE)
			continue;
		if (!has_time(&call, pause_ms))
			return status;
		sleep_ms(pause_ms);
		pause_ms = backoff_next(pause_ms, PAUSE_MS_MIN, PAUSE_MS_MAX);
		if (status != STATUS_MOVED) {
			shard = probe_owner(&call, shard);
			hops = 0;
		}
	}
}

enum status
failover_identify(struct failover *failover, struct error *err)
{
	struct frame_reply reply;

	if (!failover->reached.is_known &&
	    failover_call(failover, NULL, &reply, err) != STATUS_OK)
		return err->code;
	if (!failover->reached.is_known &&
	    node_identity_ask(failover->own_client, &failover->reached, &reply,
		err) != STATUS_OK)
		return err->code;
	if (!failover->expected.is_known)
		failover->expected = failover->reached;
	return STATUS_OK;
}

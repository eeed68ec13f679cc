#include "frontend/client/failover.h"

#include <poll.h>
#include <stdio.h>

#include "common/base/mem.h"
#include "frontend/client/moment.h"
#include "frontend/protocol/frame_format.h"
#include "frontend/protocol/frame_reply.h"
#include "frontend/protocol/frame_request.h"

#define PORT_DEFAULT "9090"
#define SEPARATORS ", \t\r\n"

/* Between two rounds over all endpoints; each is twice the one before. */
#define PAUSE_MS_MIN 20
#define PAUSE_MS_MAX 500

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
failover_init_like(struct failover *failover, const struct failover *other)
{
	*failover = (struct failover){
	    .options = other->options, .endpoint_count = other->endpoint_count};
	failover->endpoints =
	    mem_new_array(other->endpoint_count, sizeof(*failover->endpoints));
	for (size_t i = 0; i < other->endpoint_count; i++)
		failover->endpoints[i] = mem_dup_string(other->endpoints[i]);
}

void
failover_deinit(struct failover *failover)
{
	failover_disconnect(failover);
	for (size_t i = 0; i < failover->endpoint_count; i++)
		mem_free(failover->endpoints[i]);
	mem_free(failover->endpoints);
}

void
failover_disconnect(struct failover *failover)
{
	client_close(failover->client);
	failover->client = NULL;
}

void
failover_leave(struct failover *failover)
{
	failover_disconnect(failover);
	failover->endpoint_index =
	    (failover->endpoint_index + 1) % failover->endpoint_count;
}

/* The time that a node has, so that others can be asked before it is over. */
static uint64_t
share_ms(const struct failover *failover, uint64_t until_ms)
{
	uint64_t now_ms = moment_ms();
	uint64_t left_ms = until_ms > now_ms ? until_ms - now_ms : 1;
	uint64_t share_ms =
	    failover->options.timeout_ms / failover->endpoint_count + 1;

	return left_ms < share_ms ? left_ms : share_ms;
}

static enum status
connect_client(struct failover *failover, uint64_t until_ms,
    struct frame_reply *out, struct error *err)
{
	struct client_options *options = &failover->options;
	struct client_options now;
	enum status status;

	options->endpoint = failover->endpoints[failover->endpoint_index];
	now = *options;
	now.secret = NULL;
	now.timeout_ms = share_ms(failover, until_ms);
	if (now.connect_timeout_ms == 0 ||
	    now.connect_timeout_ms > now.timeout_ms)
		now.connect_timeout_ms = now.timeout_ms;
	status = client_open(&now, &failover->client, err);
	if (status != STATUS_OK) {
		out->failure.status =
		    status == STATUS_UNAVAILABLE || status == STATUS_TIMEOUT
		    ? FRAME_STATUS_UNAVAILABLE
		    : FRAME_STATUS_INVALID;
		return status;
	}
	if (options->secret != NULL &&
	    client_log_in(failover->client, options->user, options->secret, out,
		err) != STATUS_OK) {
		failover_disconnect(failover);
		return err->code;
	}
	return STATUS_OK;
}

/* Asks one node, if there is a request. */
static enum status
try_call(struct failover *failover, const struct frame_request *request,
    uint64_t until_ms, struct frame_reply *out, struct error *err)
{
	*out = (struct frame_reply){0};
	if (failover->client != NULL && !client_is_connected(failover->client))
		failover_disconnect(failover);
	if (failover->client == NULL &&
	    connect_client(failover, until_ms, out, err) != STATUS_OK)
		return err->code;
	if (request == NULL)
		return STATUS_OK;
	client_set_timeout(failover->client, share_ms(failover, until_ms));
	return client_call(failover->client, request, out, err);
}

enum status
failover_call(struct failover *failover, const struct frame_request *request,
    struct frame_reply *out, struct error *err)
{
	uint64_t until_ms = moment_ms() + failover->options.timeout_ms;
	int pause_ms = PAUSE_MS_MIN;

	for (size_t tries = 1;; tries++) {
		enum status status =
		    try_call(failover, request, until_ms, out, err);
		bool is_round = tries % failover->endpoint_count == 0;

		if (out->failure.status != FRAME_STATUS_UNAVAILABLE ||
		    out->failure.outcome != FRAME_OUTCOME_NOT_APPLIED) {
			failover->has_answered |=
			    request != NULL && failover->client != NULL;
			return status;
		}
		if (failover->endpoint_count > 1)
			failover_leave(failover);
		if ((is_round && !failover->has_answered) ||
		    moment_ms() + (uint64_t)pause_ms >= until_ms)
			return status;
		if (!is_round)
			continue;
		poll(NULL, 0, pause_ms);
		if (pause_ms < PAUSE_MS_MAX)
			pause_ms *= 2;
	}
}

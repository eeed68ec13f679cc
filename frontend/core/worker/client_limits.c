#include "frontend/core/worker/client_limits.h"

#include <inttypes.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/mem.h"

#define SECOND_NS 1000000000u

struct client_use *
client_limits_enter(struct client_limits *limits, uint64_t who)
{
	/* Addresses of one network differ in their last bits. */
	size_t list =
	    (who * UINT64_C(0x9e3779b97f4a7c15) >> 32) % CLIENT_LIMITS_LISTS;
	struct client_use *use;

	LIST_FOREACH(use, &limits->uses[list], link)
		if (use->who == who)
			break;
	if (use == NULL) {
		use = mem_new(sizeof(*use));
		use->who = who;
		LIST_INSERT_HEAD(&limits->uses[list], use, link);
	}
	use->connections++;
	return use;
}

void
client_limits_leave(struct client_use *use)
{
	if (use == NULL)
		return;
	CHECK(use->connections > 0);
	use->connections--;
}

static enum status
exceeded(
    uint64_t limit, const char *what, const char *setting, struct error *err)
{
	return error_set(err, STATUS_LIMITED,
	    "rate limit exceeded: at most %" PRIu64 " %s per client (%s)",
	    limit, what, setting);
}

enum status
client_limits_check_connections(const struct client_limits *limits,
    const struct client_use *use, struct error *err)
{
	uint64_t most = limits->rates.connections;

	return most == 0 || use->connections <= most
	    ? STATUS_OK
	    : exceeded(most, "connections", "limits.address_connections", err);
}

enum status
client_limits_check(const struct client_limits *limits,
    const struct client_use *use, uint64_t now_ns, struct error *err)
{
	if (use->requests_until_ns > now_ns + SECOND_NS)
		return exceeded(limits->rates.requests, "requests per second",
		    "limits.client_requests", err);
	if (use->bytes_until_ns > now_ns + SECOND_NS)
		return exceeded(limits->rates.bytes, "bytes per second",
		    "limits.client_bytes", err);
	return STATUS_OK;
}

uint64_t
client_limits_due_ns(const struct client_use *use)
{
	return u64_excess(
	    u64_max(use->requests_until_ns, use->bytes_until_ns), SECOND_NS);
}

static void
charge(uint64_t *until_ns, uint64_t count, uint64_t rate, uint64_t now_ns)
{
	if (rate == 0)
		return;
	if (*until_ns < now_ns)
		*until_ns = now_ns;
	*until_ns += (uint64_t)((double)count / (double)rate * SECOND_NS);
}

void
client_limits_charge(const struct client_limits *limits, struct client_use *use,
    uint64_t requests, uint64_t bytes, uint64_t now_ns)
{
	charge(
	    &use->requests_until_ns, requests, limits->rates.requests, now_ns);
	charge(&use->bytes_until_ns, bytes, limits->rates.bytes, now_ns);
}

static void
forget(struct client_use *use)
{
	LIST_REMOVE(use, link);
	mem_free(use);
}

void
client_limits_sweep(struct client_limits *limits, uint64_t now_ns)
{
	for (size_t i = 0; i < CLIENT_LIMITS_LISTS; i++) {
		struct client_use *use = LIST_FIRST(&limits->uses[i]);

		while (use != NULL) {
			struct client_use *next = LIST_NEXT(use, link);

			if (use->connections == 0 &&
			    use->requests_until_ns <= now_ns &&
			    use->bytes_until_ns <= now_ns)
				forget(use);
			use = next;
		}
	}
}

void
client_limits_deinit(struct client_limits *limits)
{
	client_limits_sweep(limits, UINT64_MAX);
	for (size_t i = 0; i < CLIENT_LIMITS_LISTS; i++)
		CHECK(LIST_EMPTY(&limits->uses[i]));
}

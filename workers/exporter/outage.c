#include "workers/exporter/outage.h"

#include <string.h>

#include "common/base/failure_timeout.h"
#include "workers/exporter/health.h"

/* How long a replicator that has just started may need to reach its peers. */
#define CONNECT_MS failure_timeout(SILENCE_OF_MEMBER, 2000)

/* Returns zeroes if the node lacks the role. */
static struct metrics_worker
find_worker(const struct node_state *node, const char *role)
{
	for (size_t i = 0; i < node->worker_count; i++)
		if (strcmp(node->workers[i].role, role) == 0)
			return node->workers[i].worker;
	return (struct metrics_worker){0};
}

static bool
may_have_crashed(struct metrics_worker worker)
{
	return !worker.up && worker.failures > 0;
}

void
outage_resume(
    struct outage *outage, const struct node_state *node, uint64_t now_ms)
{
	*outage = (struct outage){.has_served = !may_have_crashed(find_worker(
						    node, ROLE_REPLICATOR)) &&
		!may_have_crashed(find_worker(node, ROLE_STORAGED)),
	    .served_ms = now_ms};
}

/* No election helps a node that is cut off from the majority. */
static bool
is_cut_off(const struct outage *outage, const struct node_state *node)
{
	struct metrics_worker replicator = find_worker(node, ROLE_REPLICATOR);

	return replicator.up &&
	    (replicator.pid == outage->replicator_pid ||
		node->now_ms >= replicator.started_ms + CONNECT_MS) &&
	    !health_has_leader(node) &&
	    2 * node->cluster.up_count < node->cluster.peer_count;
}

void
outage_update(struct outage *outage, struct node_state *node, uint64_t now_ms,
    uint64_t hold_ms)
{
	struct health health;

	node->holds_requests = false;
	health_check_traffic(node, &health);
	if (health.is_ready) {
		*outage = (struct outage){.has_served = true,
		    .served_ms = now_ms,
		    .replicator_pid = find_worker(node, ROLE_REPLICATOR).pid};
		return;
	}
	for (size_t i = 0; i < health.check_count; i++) {
		const struct health_check *check = &health.checks[i];

		if (!check->passes && !check->only_delays)
			outage->has_served = false;
		if (!check->passes && check->trouble == HEALTH_OK)
			outage->has_cause = true;
	}
	if (!outage->has_cause || is_cut_off(outage, node))
		outage->has_served = false;
	node->holds_requests =
	    outage->has_served && now_ms - outage->served_ms < hold_ms;
}

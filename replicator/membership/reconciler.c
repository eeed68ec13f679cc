#include "replicator/membership/reconciler.h"

#include <inttypes.h>
#include <string.h>

#include "common/base/mem.h"
#include "common/log/log.h"
#include "common/loop/loop.h"
#include "replicator/membership/admin_requests.h"
#include "replicator/membership/members_file.h"
#include "replicator/membership/reconcile_plan.h"

#define TICK_MS 500
#define WARN_INTERVAL_MS 60000

struct reconciler {
	struct loop *loop;
	struct reconciler_options options;
	struct loop_timer *timer;
	struct log_limiter file_limiter;
	struct log_limiter refusal_limiter;
};

static bool
may_warn(struct reconciler *reconciler, struct log_limiter *limiter)
{
	uint64_t suppressed;

	return log_limiter_pass(
	    limiter, loop_now_ms(reconciler->loop), &suppressed);
}

static void
reread_file(struct reconciler *reconciler)
{
	const struct reconciler_options *options = &reconciler->options;
	struct peers peers;
	struct error err;

	if ((members_file_read(options->path, options->name, &peers,
		 options->listed, &err) != STATUS_OK ||
		replicator_relist(options->replicator, &peers, &err) !=
		    STATUS_OK) &&
	    may_warn(reconciler, &reconciler->file_limiter))
		log_event(LOG_WARN, "members_file_invalid",
		    "error=\"%s\" text=\"the last valid list stays in force\"",
		    err.text);
}

static const char *
step_event(enum cluster_verb verb)
{
	if (verb == CLUSTER_ADD)
		return "adding_member";
	return verb == CLUSTER_DEMOTE ? "demoting_member" : "removing_member";
}

static void
change_members(
    struct reconciler *reconciler, const struct replicator_status *status)
{
	struct replicator *replicator = reconciler->options.replicator;
	struct reconcile_input input = {.listed = reconciler->options.listed};
	struct cluster_request request;
	enum status result;
	struct error err;

	admin_actions_view(replicator, status, &input.view);
	memcpy(input.cluster_id, status->cluster_id, CLUSTER_ID_BYTES);
	for (size_t i = 0; i < STRANGERS_MAX; i++) {
		input.strangers[i] = replicator_stranger(replicator, i);
		input.stranger_count += input.strangers[i] != NULL;
	}
	if (!reconcile_plan_next(&input, &request))
		return;
	result = admin_requests_attempt(
	    reconciler->options.requests, &request, &err);
	if (result == STATUS_UNKNOWN)
		log_event(LOG_INFO, step_event(request.verb),
		    "node=%s id=%016" PRIx64, request.name, request.id);
	else if (result == STATUS_CONFLICT &&
	    may_warn(reconciler, &reconciler->refusal_limiter))
		log_event(LOG_WARN, "member_change_refused",
		    "node=%s error=\"%s\"", request.name, err.text);
}

/* The leader refuses until this node has caught up, so this is repeated. */
static void
request_promotion(struct reconciler *reconciler, uint64_t self)
{
	const struct reconciler_options *options = &reconciler->options;
	struct cluster_request request = {
	    .verb = CLUSTER_PROMOTE, .timeout_ms = TICK_MS, .id = self};
	struct replicator_member member;
	struct error ignored;

	if (!replicator_find_member(options->replicator, self, &member) ||
	    member.server->role == SERVER_VOTER ||
	    !name_set_has(&options->listed->voters, options->name) ||
	    admin_requests_is_draining(options->requests))
		return;
	memcpy(request.name, member.server->name, sizeof(request.name));
	(void)!admin_requests_attempt(options->requests, &request, &ignored);
}

static void
on_tick(void *context)
{
	struct reconciler *reconciler = context;
	struct replicator_status status;

	reread_file(reconciler);
	replicator_status(reconciler->options.replicator, &status);
	if (status.role == REPLICATOR_LEADER)
		change_members(reconciler, &status);
	else if (status.leader != 0)
		request_promotion(reconciler, status.id);
	loop_timer_start(reconciler->timer, TICK_MS);
}

struct reconciler *
reconciler_create(struct loop *loop, const struct reconciler_options *options)
{
	struct reconciler *reconciler = mem_new(sizeof(*reconciler));

	reconciler->loop = loop;
	reconciler->options = *options;
	reconciler->file_limiter.interval_ms = WARN_INTERVAL_MS;
	reconciler->refusal_limiter.interval_ms = WARN_INTERVAL_MS;
	reconciler->timer = loop_timer_create(loop, on_tick, reconciler);
	loop_timer_start(reconciler->timer, TICK_MS);
	return reconciler;
}

void
reconciler_close(struct reconciler *reconciler)
{
	if (reconciler == NULL)
		return;
	loop_timer_close(reconciler->timer);
	mem_free(reconciler);
}

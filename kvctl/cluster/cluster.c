#include "kvctl/cluster/cluster.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/base/arithmetic.h"
#include "common/base/buffer.h"
#include "common/codec/name_set.h"
#include "common/client/moment.h"
#include "common/ipc/cluster_report.h"
#include "common/os/sleep.h"
#include "kvctl/cli/field.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/connect/sink.h"

/* The node answers in time by itself; this is for the way. */
#define MARGIN_MS 2000

static enum status
ask(const struct kvctl *kvctl, struct cluster_request *request, json_t **answer,
    struct error *err)
{
	struct buffer payload = {0};
	enum status status;

	request->timeout_ms = (uint32_t)u64_min(kvctl->timeout_ms, UINT32_MAX);
	cluster_request_encode(request, &payload);
	status = sink_ask(kvctl, kvctl->timeout_ms + MARGIN_MS, IPC_CLUSTER,
	    buffer_slice(&payload), answer, err);
	buffer_deinit(&payload);
	return status;
}

static json_t *
ask_object(const struct kvctl *kvctl, struct cluster_request *request,
    struct error *err)
{
	json_t *object;

	if (ask(kvctl, request, &object, err) == STATUS_OK && object == NULL)
		(void)error_set(err, STATUS_CORRUPT,
		    "the node's reply is not a JSON object");
	return object;
}

json_t *
cluster_ask_status(const struct kvctl *kvctl, struct error *err)
{
	struct cluster_request request = {.verb = CLUSTER_STATUS};

	return ask_object(kvctl, &request, err);
}

const json_t *
cluster_find(const json_t *nodes, const char *name)
{
	const json_t *node;
	size_t i;

	json_array_foreach(nodes, i, node)
	{
		if (node_name_equal(field_text(node, "name"), name))
			return node;
	}
	return NULL;
}

const json_t *
cluster_find_member(const json_t *status, const char *name, struct error *err)
{
	const json_t *members = json_object_get(status, "members");
	const json_t *member = cluster_find(members, name);
	struct buffer names = {0};
	size_t i;

	if (member != NULL)
		return member;
	json_array_foreach(members, i, member) buffer_printf(
	    &names, "%s%s", i == 0 ? "" : ", ", field_text(member, "name"));
	(void)error_set(err, STATUS_NOT_FOUND,
	    "no member is named \"%.64s\"; the members are %.*s", name,
	    (int)buffer_size(&names), (const char *)buffer_slice(&names).data);
	buffer_deinit(&names);
	return NULL;
}

bool
cluster_has_members_file(const json_t *status)
{
	return json_object_get(status, "listed") != NULL;
}

bool
cluster_has_caught_up(const json_t *status, const json_t *member)
{
	long long match = field_number(member, "match_index");

	return match > 0 && match + 1 >= field_number(status, "first_index") &&
	    field_number(member, "lag_ms") <= CLUSTER_CURRENT_LAG_MS;
}

bool
cluster_can_lead(const json_t *status, const json_t *member)
{
	return cluster_has_caught_up(status, member) &&
	    field_number(member, "store_lag_ms") <= CLUSTER_STORE_LAG_MS_MAX;
}

static bool
leads_better(const json_t *status, const json_t *a, const json_t *b)
{
	long long priority = field_number(a, "leader_priority") -
	    field_number(b, "leader_priority");

	if (cluster_can_lead(status, a) != cluster_can_lead(status, b))
		return cluster_can_lead(status, a);
	if (priority != 0)
		return priority > 0;
	return field_number(a, "match_index") > field_number(b, "match_index");
}

const json_t *
cluster_find_successor(const json_t *status, struct error *err)
{
	const json_t *best = NULL;
	const json_t *member;
	size_t i;

	json_array_foreach(json_object_get(status, "members"), i, member)
	{
		if (field_is(member, "role", "voter") &&
		    field_is_true(member, "up") &&
		    !field_is(member, "name", field_text(status, "leader")) &&
		    (best == NULL || leads_better(status, member, best)))
			best = member;
	}
	if (best == NULL)
		(void)error_set(err, STATUS_CONFLICT,
		    "no other voter is up to take over leadership");
	return best;
}

static struct cluster_request
request_on(enum cluster_verb verb, const json_t *node)
{
	struct cluster_request request = {.verb = verb};

	request.id = strtoull(field_text(node, "id"), NULL, 16);
	if (verb == CLUSTER_RESTART)
		request.incarnation =
		    strtoull(field_text(node, "incarnation"), NULL, 16);
	snprintf(
	    request.name, sizeof(request.name), "%s", field_text(node, "name"));
	return request;
}

json_t *
cluster_ask_node(
    const struct kvctl *kvctl, const json_t *node, struct error *err)
{
	struct cluster_request request = request_on(CLUSTER_NODE, node);

	return ask_object(kvctl, &request, err);
}

enum status
cluster_ask(const struct kvctl *kvctl, enum cluster_verb verb,
    const json_t *node, const char *address, struct error *err)
{
	struct cluster_request request = request_on(verb, node);

	snprintf(request.address, sizeof(request.address), "%s", address);
	return ask(kvctl, &request, NULL, err);
}

enum status
cluster_promote(
    const struct kvctl *kvctl, const json_t *node, struct error *err)
{
	uint64_t end_ms = moment_ms() + kvctl->timeout_ms;

	for (;;) {
		enum status status =
		    cluster_ask(kvctl, CLUSTER_PROMOTE, node, "", err);

		if (status != STATUS_CONFLICT || moment_ms() >= end_ms)
			return status;
		sleep_ms(CLUSTER_POLL_MS);
	}
}

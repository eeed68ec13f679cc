#include "replicator/membership/member_change.h"

#include <inttypes.h>
#include <string.h>

#include "common/base/check.h"
#include "common/ipc/cluster_report.h"

static enum change
refuse(enum status status)
{
	CHECK(status != STATUS_OK);
	return CHANGE_REFUSED;
}

/* It is as it was asked to be, as far as the log of this leader goes. */
static enum change
settled(const struct change_view *view)
{
	return view->is_settled ? CHANGE_DONE : CHANGE_WAIT;
}

static enum change
plan_add(const struct change_view *view, const struct cluster_request *request,
    struct configuration *next, struct error *err)
{
	const char *name = request->name;
	struct server *server;

	if (configuration_find(next, request->id) != NULL)
		return settled(view);
	if (configuration_find_name(next, name) != NULL)
		return refuse(error_set(err, STATUS_CONFLICT,
		    "%s is already a member, with another disk; if that disk "
		    "is lost, run kvctl cluster remove %s, then add it again",
		    name, name));
	if (next->count == CONFIGURATION_SERVERS_MAX)
		return refuse(error_set(err, STATUS_CONFLICT,
		    "a cluster has at most %d members",
		    CONFIGURATION_SERVERS_MAX));
	server = &next->servers[next->count++];
	server->id = request->id;
	server->role = SERVER_STANDBY;
	memcpy(server->name, name, sizeof(server->name));
	return CHANGE_MEMBERS;
}

/*
 * However short the log is: who lacks what is from before it has no copy of the
 * data yet, and could be of a majority that goes on without them. One that has
 * nothing of it may not even know yet that it is a member.
 */
static bool
is_up_to_date(const struct change_view *view, size_t place)
{
	const struct replicator_member *member = &view->members[place];

	return member->match_index + 1 >= view->first_index &&
	    replicator_member_is_current(member);
}

static enum change
plan_promote(const struct change_view *view,
    const struct cluster_request *request, struct configuration *next,
    struct error *err)
{
	const struct server *server = configuration_find(next, request->id);
	size_t place;

	if (server == NULL)
		return refuse(error_set(err, STATUS_NOT_FOUND,
		    "%s is not a member of the cluster", request->name));
	if (server->role == SERVER_VOTER)
		return settled(view);
	place = (size_t)(server - next->servers);
	if (!view->members[place].is_up)
		return refuse(error_set(err,
		    view->members[place].is_connecting ? STATUS_BUSY
						       : STATUS_CONFLICT,
		    "%s does not answer, so it could not vote", server->name));
	if (!is_up_to_date(view, place))
		return refuse(error_set(err, STATUS_CONFLICT,
		    "%s is not up to date: it has the log up to entry %" PRIu64
		    " of %" PRIu64,
		    server->name, view->members[place].match_index,
		    view->last_index));
	next->servers[place].role = SERVER_VOTER;
	return CHANGE_MEMBERS;
}

/* Whether those that stay can agree without the one that goes. */
static enum status
check_quorum(const struct change_view *view, uint64_t gone, struct error *err)
{
	size_t voters = 0;
	size_t up = 0;
	size_t ready = 0;
	bool is_connecting = false;

	for (size_t i = 0; i < view->now.count; i++) {
		const struct server *server = &view->now.servers[i];

		if (server->role != SERVER_VOTER || server->id == gone)
			continue;
		voters++;
		is_connecting |= view->members[i].is_connecting;
		if (server->id != view->self && !view->members[i].is_up)
			continue;
		up++;
		ready += is_up_to_date(view, i);
	}
	if (voters == 0)
		return error_set(err, STATUS_CONFLICT,
		    "the cluster would be left without a voter");
	if (voters == 1)
		return error_set(err, STATUS_CONFLICT,
		    "only one voter would remain, and a single voter cannot "
		    "detect that it has lost entries; add and promote another "
		    "node first");
	if (up < voters / 2 + 1)
		return error_set(err,
		    is_connecting ? STATUS_BUSY : STATUS_CONFLICT,
		    "of the %zu remaining voters, %zu answer, but a "
		    "quorum needs %zu: start the others first",
		    voters, up, voters / 2 + 1);
	/* Until they have the log, nothing could be committed. */
	if (ready < voters / 2 + 1)
		return error_set(err, STATUS_BUSY,
		    "of the %zu remaining voters, %zu have the newest entries "
		    "so far, but a quorum needs %zu",
		    voters, ready, voters / 2 + 1);
	return STATUS_OK;
}

/* The leader stays until another voter's store could answer the writes. */
static enum change
plan_handover(const struct change_view *view, struct error *err)
{
	for (size_t i = 0; i < view->now.count; i++)
		if (view->now.servers[i].role == SERVER_VOTER &&
		    view->now.servers[i].id != view->self &&
		    view->members[i].is_up &&
		    view->members[i].store_lag_ms <= CLUSTER_STORE_LAG_MS_MAX)
			return CHANGE_LEADER;
	return refuse(error_set(
	    err, STATUS_BUSY, "no other voter has applied the log so far"));
}

static enum change
plan_demote(const struct change_view *view,
    const struct cluster_request *request, struct configuration *next,
    struct error *err)
{
	const struct server *server = configuration_find(next, request->id);

	if (server == NULL || server->role != SERVER_VOTER)
		return settled(view);
	if (check_quorum(view, server->id, err) != STATUS_OK)
		return refuse(err->code);
	if (server->id == view->self)
		return plan_handover(view, err);
	next->servers[server - next->servers].role = SERVER_STANDBY;
	return CHANGE_MEMBERS;
}

static enum change
plan_remove(const struct change_view *view,
    const struct cluster_request *request, struct configuration *next,
    struct error *err)
{
	const struct server *server = configuration_find(next, request->id);
	size_t place;

	/* Who asked may have heard of this one's predecessor last. */
	if (server == NULL &&
	    configuration_find_name(next, request->name) != NULL)
		return refuse(error_set(err, STATUS_CONFLICT,
		    "the name %s now belongs to a different server: try again",
		    request->name));
	if (server == NULL)
		return settled(view);
	if (server->role == SERVER_VOTER &&
	    check_quorum(view, server->id, err) != STATUS_OK)
		return refuse(err->code);
	if (server->id == view->self)
		return plan_handover(view, err);
	place = (size_t)(server - next->servers);
	next->count--;
	memmove(&next->servers[place], server + 1,
	    (next->count - place) * sizeof(*server));
	return CHANGE_MEMBERS;
}

enum change
change_plan(const struct change_view *view,
    const struct cluster_request *request, struct configuration *next,
    struct error *err)
{
	*next = view->now;
	switch (request->verb) {
	case CLUSTER_ADD:
		return plan_add(view, request, next, err);
	case CLUSTER_PROMOTE:
		return plan_promote(view, request, next, err);
	case CLUSTER_DEMOTE:
		return plan_demote(view, request, next, err);
	case CLUSTER_REMOVE:
		return plan_remove(view, request, next, err);
	default:
		CHECK(request->verb == CLUSTER_REMOVE);
		return CHANGE_REFUSED;
	}
}

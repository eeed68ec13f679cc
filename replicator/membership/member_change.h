/*
 * member_change - what is to be done next so that a server is a member, a
 * voter, or none any more.
 *
 * Threads  Pure.
 */
#ifndef REPLICATOR_MEMBERSHIP_MEMBER_CHANGE_H
#define REPLICATOR_MEMBERSHIP_MEMBER_CHANGE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"
#include "common/ipc/cluster_request.h"
#include "replicator/node/replicator.h"

/* How the cluster stands, as its leader sees it. */
struct change_view {
	uint64_t self;
	uint64_t first_index; /* of its log */
	uint64_t last_index;
	bool is_settled; /* the newest members in the log are committed */
	struct configuration now;
	struct replicator_member members[CONFIGURATION_SERVERS_MAX];
};

enum change {
	CHANGE_DONE,
	CHANGE_WAIT, /* it is in the log, and to be committed */
	CHANGE_MEMBERS, /* to `next` */
	CHANGE_LEADER, /* this one goes: another is to lead first */
	CHANGE_REFUSED, /* and why */
};

/* Of ADD, PROMOTE, DEMOTE and REMOVE. */
enum change change_plan(const struct change_view *view,
    const struct cluster_request *request, struct configuration *next,
    struct error *err);

#endif

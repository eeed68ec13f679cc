/*
 * admin_requests - what kvctl asks of the cluster, carried to the node that can
 * do it: the leader, or the one that it is about.
 *
 * A request says what is to be so (common/ipc/cluster_request.h). It is asked
 * of that node again and again until it is so, or never will be, or the time
 * that its sender gave is over. So no node has to remember what it was asked,
 * and it does not matter which ones are lost on the way.
 *
 * Failure    The answer to a change is OK: it is so, and stays so whoever is
 *            lost; TIMEOUT: nothing was begun; UNKNOWN: it may still become
 *            so; anything else is a refusal, and says why.
 * Ownership  Requests belong to their server; they are answered here.
 * Threads    All on the loop's thread.
 * Limits     ADMIN_REQUESTS_MAX at a time; BUSY for others.
 */
#ifndef REPLICATOR_MEMBERSHIP_ADMIN_REQUESTS_H
#define REPLICATOR_MEMBERSHIP_ADMIN_REQUESTS_H

#include "common/base/slice.h"
#include "replicator/membership/admin_actions.h"
#include "replicator/protocol/envelope.h"

#define ADMIN_REQUESTS_MAX 16

struct admin_requests;
struct ipc_request;
struct loop;

struct admin_requests *
admin_requests_create(struct loop *loop, const struct admin_actions *actions);

/* Takes a CLUSTER. */
void admin_requests_add(struct admin_requests *requests,
    struct ipc_request *request, struct slice payload);

/*
 * Makes one attempt at a change that no client waits for. At the leader it
 * returns what admin_actions_do() does. Another node sends the request to the
 * leader, if there is one, and returns NOT_LEADER.
 */
enum status admin_requests_attempt(struct admin_requests *requests,
    const struct cluster_request *request, struct error *err) MUST_CHECK;

/* Returns true if a local client has asked to demote this node. */
bool admin_requests_is_draining(const struct admin_requests *requests);

/* Takes the body of a MANAGE or MANAGED of another member. */
void admin_requests_receive(struct admin_requests *requests, uint64_t from,
    enum envelope_kind kind, struct slice body);

/* What the supervisor says of this node, as admin_actions has asked. */
void admin_requests_on_node(struct admin_requests *requests, struct slice json);

/* What waits is not answered: before its server. NULL is allowed. */
void admin_requests_close(struct admin_requests *requests);

#endif

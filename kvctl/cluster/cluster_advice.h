/*
 * cluster_advice - what is wrong with a cluster, and what to do about it, as
 * far as the status of one of its nodes tells.
 *
 * Threads  Pure.
 */
#ifndef KVCTL_CLUSTER_CLUSTER_ADVICE_H
#define KVCTL_CLUSTER_CLUSTER_ADVICE_H

#include <stdbool.h>

#include <jansson.h>

#include "common/base/buffer.h"

/*
 * Appends a line for each thing; none if all is well. `status` is the reply to
 * CLUSTER_STATUS, and `now_s` the time since 1970.
 */
void cluster_advice(const json_t *status, long long now_s, struct buffer *out);

/*
 * Appends a line if the cluster accepts writes with fewer voters than its
 * quorum_size. Accepts a NULL status.
 */
void cluster_advise_on_quorum_size(const json_t *status, struct buffer *out);

/*
 * Whether the member is not spoken to for its certificate: it may well be up,
 * and must not be taken for lost.
 */
bool
cluster_is_refused(const json_t *status, const json_t *member, long long now_s);

/*
 * Returns true if `name` is among the first `count` names, in sorted order, of
 * the voters in the members file.
 */
bool cluster_is_listed(const json_t *status, const char *name, size_t count);

bool cluster_is_listed_non_voter(const json_t *status, const char *name);

#endif

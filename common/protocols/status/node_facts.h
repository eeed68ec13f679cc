/*
 * node_facts - what is known of one node, as a JSON object. It is the reply of
 * KV.STATUS, so members are only added. One that is unknown is missing.
 *
 *   server          the supervisor's status (supervisor/PROTOCOL.md)
 *   store           the status of storaged
 *   store_silent    true if storaged has not replied in time
 *   cluster         the replicator's status
 *   cluster_error   why there is none
 *   cluster_silent  true if that error is a timeout
 *   crash_loop      the report of a batch at which storaged keeps dying
 *   backup_targets  an array (common/store/backup_status.h)
 *   archive         complete_s, uploaded, checked_s, trouble
 *   index_problem   a sentence, or "" if all indexes can answer
 *   indexer_failed  true if the indexer has died or hangs
 *   requests        a sentence for each of `reads`, `writes` and `scripts`
 *                   that stall or fail (common/health)
 *   indexes         an array (workers/indexer/index_report.h)
 *   password        the configured one: "current", "outdated", "not_stored",
 *                   "needs_reload" or "keeps_former" (password_state.h)
 *   open_users      the names of users that admit other hosts without a secret
 *                   although a password is configured, as one string
 *   migration       why some keys are read-only (common/engine/command/fence.h)
 *   writes          how the node takes writes, such as "taken" or "no_quorum"
 *   state           "ready", "degraded", "starting", "stopping" or "unknown"
 */
#ifndef COMMON_PROTOCOLS_STATUS_NODE_FACTS_H
#define COMMON_PROTOCOLS_STATUS_NODE_FACTS_H

#include <stdbool.h>

#include <jansson.h>

#include "common/base/failure_timeout.h"

/* For the reply of storaged, and for that of the cluster's leader. */
#define NODE_FACTS_TIMEOUT_MS failure_timeout(SILENCE_OF_WORKER, 2000)

/* Needs `server`. */
bool node_facts_has_worker(const json_t *facts, const char *role);

/*
 * Adds `backup_targets`, `archive`, `requests`, `password`, `open_users`,
 * `index_problem` and `indexer_failed`. Needs `server`.
 */
void node_facts_add_files(json_t *facts);

/* Adds `indexes`, unless the indexer is down or silent. Needs `server`. */
void node_facts_add_indexes(json_t *facts);

/* Returns true if `writes` depends on `cluster`. Needs `server` and `store`. */
bool node_facts_need_cluster(const json_t *facts);

/*
 * Adds `writes` and `state`. A node is not ready if it refuses writes, if
 * requests stall or fail, or if its indexer has failed.
 */
void node_facts_judge(json_t *facts);

/* The following need node_facts_judge(). Their strings are borrowed. */

bool node_facts_refuse_writes(const json_t *facts);

/* Describes `writes` for people; "" if it is unknown. */
const char *node_facts_describe_writes(const json_t *facts);

/* Returns the error of all writes if there are too few voters; otherwise "". */
const char *node_facts_write_refusal(const json_t *facts);

#endif

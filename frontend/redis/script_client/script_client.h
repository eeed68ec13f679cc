/*
 * script_client - sends scripts to a script worker, and submits their writes to
 * the write client as conditional groups.
 *
 * Scripts are optimistic transactions. Queued scripts are sent together, as a
 * round. Those that share keys become one group, which commits only if all that
 * they read is unchanged. After a conflict they run again on the current data.
 * The next round starts when the previous one is written, so that a client does
 * not conflict with its own scripts. A slow script delays no others: they move
 * to another worker. A script that conflicts repeatedly goes to the sequencer
 * (script_sequencing.h), or reserves its keys (script_commit.h).
 *
 * Replies keep the order of requests. Any other request of a session waits
 * until the session's scripts have their replies.
 *
 * Failure    If a worker dies, its scripts run on another one. A script that
 *            was slow, or that has lost LOSSES_MAX workers, fails instead, and
 *            has changed nothing.
 * Threads    All on the loop's thread.
 * Limits     A script waits as long as a write does.
 */
#ifndef FRONTEND_REDIS_SCRIPT_CLIENT_SCRIPT_CLIENT_H
#define FRONTEND_REDIS_SCRIPT_CLIENT_SCRIPT_CLIENT_H

#include "common/base/slice.h"
#include "common/protocols/workers/script_message.h"
#include "frontend/core/worker/request.h"

struct resp;
struct script_client;
struct tcp_shared;
struct write_result;

/* For as many workers as the settings say. */
struct script_client *script_client_create(struct tcp_shared *tcp);

/* NULL is allowed. */
void script_client_close(struct script_client *client);

/*
 * Queues a script of the session. `script` describes it, except for the user,
 * which is filled in here. `arguments`, or the words of a command, are copied;
 * pass NULL if they are already encoded in `script`. Returns SUBMITTED if a
 * result will follow, or WAITS if other replies are due first.
 */
enum answer script_client_submit(struct resp *resp,
    const struct script_request *script, const struct slice *arguments);

/*
 * Like script_client_submit(), for a MULTI, whose request names its database
 * and protocol. If it runs, `system_writes` are part of its commit. They may be
 * NULL, and are borrowed until the result arrives.
 */
enum answer script_client_submit_multi(struct resp *resp,
    const struct script_request *multi,
    const struct batch_builder *system_writes);

/*
 * Like script_client_submit_multi(), for a MULTI that already has the session's
 * only pending reply. Returns false if the user's permissions cannot be read.
 */
bool script_client_resubmit_multi(struct resp *resp,
    const struct script_request *multi,
    const struct batch_builder *system_writes);

/* A reservation has ended: scripts that were held back by one run again. */
void script_client_on_keys_free(struct script_client *client);

/* SCRIPT KILL: aborts the slow scripts and returns their number. */
unsigned script_client_kill(struct script_client *client);

/* Writes what the script returned, if its writes have taken effect. */
void script_client_reply(
    struct resp *resp, const struct write_result *result, struct buffer *out);

#endif

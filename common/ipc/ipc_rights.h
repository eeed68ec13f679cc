/*
 * ipc_rights - which requests a process may send, according to its rank.
 *
 * A process of a lower rank than ours (common/os/process_rank.h) is one that
 * clients connect to. It may write, read, ask for the state, and request a
 * leadership transfer (SENTINEL FAILOVER), but cannot change the members or the
 * store's files. The kernel identifies the peer, so no message can change its
 * rank. kvctl has no rank, and may do everything. The indexer may only report
 * damage.
 */
#ifndef COMMON_IPC_IPC_RIGHTS_H
#define COMMON_IPC_IPC_RIGHTS_H

#include <stdbool.h>

#include "common/ipc/message.h"

/* Returns true for a request that any process may send. */
bool ipc_rights_is_common(const struct ipc_message *request);

#endif

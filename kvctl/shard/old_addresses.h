/*
 * old_addresses - the addresses at which the instance that `rejoin` replaces
 * has served. kvctl checks them once, and the new instance's sharder keeps
 * watching those at which no node has answered.
 */
#ifndef KVCTL_SHARD_OLD_ADDRESSES_H
#define KVCTL_SHARD_OLD_ADDRESSES_H

#include "kvctl/shard/shard_link.h"

/*
 * Asks the node at `address` for its report. If none arrives, *out is zeroed,
 * and the address is added to the list `unanswered`. Refuses if the old
 * instance may run there, unless --reused names the address: a node is busy,
 * refuses the login or fails the TLS handshake, or a program accepts
 * connections and stays silent.
 */
enum exit_code old_addresses_probe(const struct kvctl *kvctl,
    const char *address, struct shard_report *out, struct buffer *unanswered);

/* Stores the list `unanswered` in the shard, for its sharder. */
enum status old_addresses_write(const struct shard_link *link,
    const uint8_t deployment_id[DEPLOYMENT_ID_BYTES],
    const struct buffer *unanswered, struct error *err) MUST_CHECK;

#endif

/*
 * shard_figures - the size, the room and the last backup of a shard, from the
 * replies of its nodes to `info`. A node that does not reply is left out.
 */
#ifndef KVCTL_SHARD_SHARD_FIGURES_H
#define KVCTL_SHARD_SHARD_FIGURES_H

#include "kvctl/shard/restore_record.h"
#include "kvctl/shard/shard_link.h"

struct shard_figures {
	uint64_t room_bytes; /* of the fullest node; UINT64_MAX: not known */
	uint64_t backup_s; /* the latest of any node, since 1970; 0: none */
	uint64_t cross_slot_count; /* of all nodes */
	/* Of any node: a member that was added later has none. */
	struct restore_record restore_record;
};

/* The link must be connected. */
struct shard_figures
shard_figures_read(const struct shard_link *link, const struct kvctl *kvctl);

/* A figure that the node does not report is 0. */
struct shard_store {
	uint32_t features;
	uint64_t sequence;
};

enum status shard_figures_read_store(const struct shard_link *link,
    struct shard_store *out, struct error *err) MUST_CHECK;

/* Of the keys that the shard serves in database 0; 0 if it does not reply. */
struct shard_size {
	uint64_t bytes;
	uint64_t key_count;
};

struct shard_size shard_figures_read_size(const struct shard_link *link);

#endif

/*
 * members_file - reads cluster.members_file.
 *
 * The file lists all nodes in the syntax of -peers. Line breaks also separate
 * them, and "non-voter" marks the node before it.
 *
 * Failure  STATUS_INVALID if the file cannot be read, is malformed, or lists no
 *          voter. The outputs are then unchanged.
 * Threads  Any.
 */
#ifndef REPLICATOR_MEMBERSHIP_MEMBERS_FILE_H
#define REPLICATOR_MEMBERSHIP_MEMBERS_FILE_H

#include "common/base/status.h"
#include "common/codec/name_set.h"
#include "config/peers.h"

/* The names in the file, which need not include this node. */
struct member_list {
	struct name_set voters;
	struct name_set non_voters;
};

bool member_list_has(const struct member_list *list, const char *name);

/* `peers` gets the nodes other than `self`. */
enum status
members_file_read(const char *path, const char *self, struct peers *peers,
    struct member_list *listed, struct error *err) MUST_CHECK;

/* The same, but falls back on the list that a previous process accepted. */
enum status members_file_read_or_copy(const char *path, const char *self,
    struct peers *peers, struct member_list *listed,
    struct error *err) MUST_CHECK;

#endif

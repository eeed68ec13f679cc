/*
 * address_file - the file that remembers where the members were last reached
 * (replicator/FORMAT.md), and the operator's list that it depends on.
 *
 * It serves a member whose list of peers is out of date. Once an operator has
 * changed that list, the whole file is void: this directory may be a copy, and
 * a single remembered member would lead it to its original's cluster.
 *
 * Threads  Any.
 */
#ifndef REPLICATOR_ADDRESSES_ADDRESS_FILE_H
#define REPLICATOR_ADDRESSES_ADDRESS_FILE_H

#include "common/os/file_system.h"
#include "config/peers.h"
#include "replicator/protocol/roster.h"

#define ADDRESS_FILE_NAME "addresses"

/* Writes the names and addresses of the peers. They have no ids. */
void address_list_of_peers(const struct peers *peers, struct roster *out);

/* Returns "" if the list has no node of that name. */
const char *address_list_find(const struct roster *list, const char *name);

/* NOT_FOUND without a file, and CORRUPT for a damaged one. */
enum status address_file_read(struct file_system *fs, const char *directory,
    struct roster *out, struct error *err) MUST_CHECK;

/* Returns false if the file is void for a node with this list. */
bool address_file_applies(const struct roster *file, const struct roster *list);

/* Appends the file of a node with this list. Sets the index of `reached`. */
void address_file_encode(
    struct roster *reached, const struct roster *list, struct buffer *out);

#endif

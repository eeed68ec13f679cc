/*
 * cluster_key - the secret that the members of a cluster share, and its file
 * (replicator/FORMAT.md).
 *
 * Threads  Any.
 */
#ifndef REPLICATOR_KEYS_CLUSTER_KEY_H
#define REPLICATOR_KEYS_CLUSTER_KEY_H

#include "common/os/file_system.h"
#include "replicator/protocol/key_message.h"

/* The time of a key that was made when its cluster formed. */
#define KEY_MADE_AT_FORMING 0

struct cluster_key {
	uint8_t secret[KEY_FIELD_BYTES];
	uint64_t made_ms; /* since 1970; of two keys, the older one wins */
};

struct cluster_key cluster_key_make(uint64_t made_ms);

/* Writes a value that identifies the key, and does not reveal it. */
void cluster_key_fingerprint(
    const struct cluster_key *key, uint8_t out[KEY_FIELD_BYTES]);

/* NOT_FOUND without a file; CORRUPT or VERSION if it cannot be used. */
enum status cluster_key_load(struct file_system *fs, const char *directory,
    struct cluster_key *out, struct error *err) MUST_CHECK;

/* Returns when the file is durable. Only its owner can read it. */
enum status cluster_key_save(struct file_system *fs, const char *directory,
    const struct cluster_key *key, struct error *err) MUST_CHECK;

#endif

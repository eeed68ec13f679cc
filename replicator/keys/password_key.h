/*
 * password_key - the slow hash of the configured password under one salt, and
 * the proofs that are made with it.
 *
 * Threads  One caller. The hash is computed on a thread of its own, since it
 *          takes longer than a heartbeat.
 */
#ifndef REPLICATOR_KEYS_PASSWORD_KEY_H
#define REPLICATOR_KEYS_PASSWORD_KEY_H

#include "replicator/protocol/key_message.h"

struct password_key;

/* The side of a connection that gives a proof. */
enum proof_side {
	PROOF_OF_DIALER = 1,
	PROOF_OF_LISTENER,
};

/*
 * Writes the proof for the connection with this binding, or returns false while
 * the hash is being computed. `*cache` is NULL at first, and keeps the hash for
 * the last password and salt.
 */
bool password_key_prove(struct password_key **cache, struct slice password,
    const uint8_t salt[KEY_SALT_BYTES], enum proof_side side,
    const uint8_t binding[KEY_FIELD_BYTES], uint8_t out[KEY_FIELD_BYTES]);

/* Waits for the thread. Accepts NULL. */
void password_key_close(struct password_key *key);

#endif

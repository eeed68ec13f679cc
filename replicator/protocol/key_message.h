/*
 * key_message - the body of a KEY, by which a node gets the cluster key.
 *
 * The bytes are specified in replicator/PROTOCOL.md. A field of zeroes is
 * absent.
 *
 * Threads  Pure.
 */
#ifndef REPLICATOR_PROTOCOL_KEY_MESSAGE_H
#define REPLICATOR_PROTOCOL_KEY_MESSAGE_H

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/codec/name_set.h"

#define KEY_SALT_BYTES 16
#define KEY_FIELD_BYTES 32

enum key_step {
	KEY_REQUEST = 1,
	/* The others are replies. */
	KEY_NOT_OFFERED, /* the sender has no key that the receiver needs */
	KEY_GRANTED,
	KEY_PENDING, /* a proof of the password is awaited, or being checked */
	KEY_NEEDS_PASSWORD,
	KEY_WRONG_PASSWORD,
	KEY_REVOKED_PASSWORD,
	KEY_UNKNOWN_ADDRESS,
	KEY_STEP_END
};

struct key_message {
	enum key_step step;
	bool has_password;
	uint64_t made_ms; /* of the sender's key */
	uint8_t fingerprint[KEY_FIELD_BYTES]; /* of the same */
	uint8_t salt[KEY_SALT_BYTES]; /* for proofs to the sender */
	uint8_t proof[KEY_FIELD_BYTES];
	/* In a reply: of the guest link that the sender has dialed back. */
	uint8_t binding[KEY_FIELD_BYTES];
	uint8_t key[KEY_FIELD_BYTES]; /* with KEY_GRANTED */
	char name[NODE_NAME_BYTES_MAX + 1];
};

/* Appends the body. */
void key_message_encode(const struct key_message *message, struct buffer *out);

/* STATUS_CORRUPT for bytes that are no such body. */
enum status key_message_decode(
    struct slice body, struct key_message *out, struct error *err) MUST_CHECK;

#endif

/*
 * age_cipher - the primitives of the age format, from OpenSSL.
 *
 * Threads  Any.
 */
#ifndef KVCTL_BACKUP_S3_AGE_AGE_CIPHER_H
#define KVCTL_BACKUP_S3_AGE_AGE_CIPHER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"

/* The size of X25519 keys, of derived keys, and of an HMAC. */
#define AGE_KEY_BYTES 32
#define AGE_TAG_BYTES 16

/* A chunk's number, and whether it ends the file. A stanza uses zeroes. */
struct age_nonce {
	uint64_t chunk;
	bool is_last;
};

void age_cipher_hmac(
    struct slice key, struct slice message, uint8_t out[AGE_KEY_BYTES]);

/* HKDF with SHA-256. */
void age_cipher_derive(struct slice secret, struct slice salt, const char *info,
    uint8_t out[AGE_KEY_BYTES]);

void age_cipher_public_key(
    const uint8_t secret[AGE_KEY_BYTES], uint8_t out[AGE_KEY_BYTES]);

/* X25519. Returns false if `peer` has a low order, so that the result is 0. */
bool age_cipher_agree(const uint8_t secret[AGE_KEY_BYTES],
    const uint8_t peer[AGE_KEY_BYTES], uint8_t out[AGE_KEY_BYTES]);

/*
 * ChaCha20-Poly1305. Writes plain.size + AGE_TAG_BYTES bytes. `out` may be
 * plain.data.
 */
void age_cipher_encrypt(const uint8_t key[AGE_KEY_BYTES],
    struct age_nonce nonce, struct slice plain, uint8_t *out);

/* The reverse. Returns false, with garbage in `out`, if the tag is wrong. */
bool age_cipher_decrypt(const uint8_t key[AGE_KEY_BYTES],
    struct age_nonce nonce, struct slice encrypted, uint8_t *out);

#endif

/*
 * age_key - X25519 keys in the notation of age, and files of secret keys.
 *
 * Failure  STATUS_INVALID. No message repeats any part of the input.
 * Threads  Pure.
 */
#ifndef KVCTL_BACKUP_S3_AGE_AGE_KEY_H
#define KVCTL_BACKUP_S3_AGE_AGE_KEY_H

#include <stddef.h>

#include "common/base/status.h"
#include "kvctl/backup/s3/age/age_cipher.h"

#define AGE_KEYS_MAX 32
#define AGE_SECRET_PREFIX "AGE-SECRET-KEY-"
/* "age1", 58 digits, and a NUL. */
#define AGE_RECIPIENT_TEXT_BYTES 63

/* Public keys, without duplicates. */
struct age_recipients {
	uint8_t keys[AGE_KEYS_MAX][AGE_KEY_BYTES];
	size_t count;
};

struct age_identity {
	uint8_t secret[AGE_KEY_BYTES];
	uint8_t recipient[AGE_KEY_BYTES];
};

struct age_identities {
	struct age_identity keys[AGE_KEYS_MAX];
	size_t count;
};

/*
 * Reads a file as age-keygen writes it, in UTF-8 or UTF-16: secret keys, one to
 * a line, among empty lines and comments. It must have at least one.
 */
enum status age_key_parse_file(struct slice file, struct age_identities *out,
    struct error *err) MUST_CHECK;

/* Adds public keys that are separated by commas or white space. */
enum status age_key_add_recipients(struct slice text,
    struct age_recipients *recipients, struct error *err) MUST_CHECK;

void age_key_format_recipient(
    const uint8_t key[AGE_KEY_BYTES], char out[AGE_RECIPIENT_TEXT_BYTES]);

#endif

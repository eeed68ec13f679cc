/*
 * bucket_layout - the keys of a store's objects in a bucket (FORMAT.md).
 */
#ifndef KVCTL_BACKUP_BUCKET_BUCKET_LAYOUT_H
#define KVCTL_BACKUP_BUCKET_BUCKET_LAYOUT_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "common/base/check.h"
#include "common/base/text.h"
#include "common/codec/hex.h"
#include "common/store/store_identity.h"
#include "kvctl/backup/s3/s3_client.h"

#define BUCKET_FILES "files/"
#define BUCKET_BACKUPS "backups/"
#define BUCKET_ARCHIVE "archive/"
/* Ends the key of a damage flag (damage_flag.h). */
#define BUCKET_DAMAGED ".damaged"

#define BUCKET_STORE_TEXT_BYTES (2 * STORE_ID_BYTES + 1)

/* Writes "STORE-ID/", then one of the directories above, then `name`. */
static inline void
bucket_key(char out[S3_KEY_BYTES_MAX], const uint8_t store_id[STORE_ID_BYTES],
    const char *directory, const char *name)
{
	char store[BUCKET_STORE_TEXT_BYTES];

	hex_format(store, store_id, STORE_ID_BYTES);
	CHECK(snprintf(out, S3_KEY_BYTES_MAX, "%s/%s%s", store, directory,
		  name) < S3_KEY_BYTES_MAX);
}

/* Returns the length of a flag's key without its suffix; 0 for other keys. */
static inline size_t
bucket_flagged_length(const char *key)
{
	const char *suffix = strrchr(key, '.');

	return suffix != NULL && strcmp(suffix, BUCKET_DAMAGED) == 0
	    ? (size_t)(suffix - key)
	    : 0;
}

/* Returns true if the text has exactly `count` lower-case hex digits. */
static inline bool
bucket_is_hex(const char *text, size_t count)
{
	return strspn(text, "0123456789abcdef") == count && text[count] == '\0';
}

/* Returns false if the text is not a STORE-ID. */
static inline bool
bucket_parse_store(const char *text, uint8_t out[STORE_ID_BYTES])
{
	if (!bucket_is_hex(text, BUCKET_STORE_TEXT_BYTES - 1))
		return false;
	for (size_t i = 0; i < STORE_ID_BYTES; i++)
		out[i] = (uint8_t)text_hex_byte(slice_of(text + 2 * i, 2));
	return true;
}

#endif

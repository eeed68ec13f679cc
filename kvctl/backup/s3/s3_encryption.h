/*
 * s3_encryption - a client's keys, from the KVCTL_BACKUP_* variables.
 *
 * Failure  STATUS_INVALID. No message contains a secret.
 * Threads  The threads of s3_parallel() share one struct s3_encryption.
 */
#ifndef KVCTL_BACKUP_S3_S3_ENCRYPTION_H
#define KVCTL_BACKUP_S3_S3_ENCRYPTION_H

#include <pthread.h>
#include <stdatomic.h>

#include "kvctl/backup/s3/age/age_key.h"

#define S3_KEY_FILE_VARIABLE "KVCTL_BACKUP_KEY_FILE"
#define S3_RECIPIENTS_VARIABLE "KVCTL_BACKUP_RECIPIENTS"
#define S3_UNENCRYPTED_VARIABLE "KVCTL_BACKUP_ALLOW_UNENCRYPTED"

struct s3_encryption {
	struct age_identities identities; /* none: encryption is off */
	struct age_recipients recipients; /* begins with the first identity */
	uint8_t name_key[AGE_KEY_BYTES];
	bool allows_unencrypted;
	atomic_bool has_noted_unencrypted;
	pthread_mutex_t lock;
	uint64_t next_check_ms; /* of s3_marker_check(); protected by `lock` */
};

enum status
s3_encryption_open(struct s3_encryption **out, struct error *err) MUST_CHECK;

/* Accepts NULL. */
void s3_encryption_close(struct s3_encryption *encryption);

/* Returns true if both have the same secret keys, in the same order. */
bool s3_encryption_has_same_keys(
    const struct s3_encryption *one, const struct s3_encryption *other);

static inline bool
s3_encryption_is_on(const struct s3_encryption *encryption)
{
	return encryption->identities.count > 0;
}

#endif

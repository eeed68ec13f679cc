/*
 * s3_settings - a client's settings, from its URL, the environment and the
 * profile. docs/backups/reference.md describes them.
 *
 * Failure  STATUS_INVALID, with the name of the setting.
 * Threads  Any.
 */
#ifndef KVCTL_BACKUP_S3_S3_SETTINGS_H
#define KVCTL_BACKUP_S3_S3_SETTINGS_H

#include <stdbool.h>

#include "common/os/path.h"
#include "kvctl/backup/s3/s3_location.h"

/* The cloud whose metadata service the operator has allowed. */
enum s3_instance {
	S3_INSTANCE_NONE,
	S3_INSTANCE_AWS,
	S3_INSTANCE_GOOGLE
};

/* Server-side encryption. */
struct s3_sse {
	/* The value of x-amz-server-side-encryption; "": no such header. */
	char algorithm[16];
	char key[2049]; /* the KMS key; "": the server's default */
	bool is_google; /* the key is one of Google's Cloud KMS */
};

struct s3_settings {
	struct s3_location location;
	enum s3_instance instance;
	struct s3_sse sse;
	char ca_file[PATH_BYTES_MAX]; /* "": the system's CA certificates */
	unsigned attempts_max;
	bool is_patient; /* an outage is retried beyond `attempts_max` */
};

/* Contacts no server. */
enum status s3_settings_read(
    const char *url, struct s3_settings *out, struct error *err) MUST_CHECK;

#endif

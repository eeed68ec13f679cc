/*
 * s3_profile - the settings of AWS_PROFILE in AWS's two shared files.
 *
 * Ownership  A profile owns its text, and values are borrowed from it.
 * Threads    Any.
 */
#ifndef FRONTEND_KVCTL_S3_S3_PROFILE_H
#define FRONTEND_KVCTL_S3_S3_PROFILE_H

#include <stdbool.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/os/path.h"

enum s3_profile_kind {
	S3_CREDENTIALS_FILE,
	S3_CONFIG_FILE,
	S3_PROFILE_FILES
};

struct s3_profile_file {
	char path[PATH_BYTES_MAX];
	struct buffer text;
	struct error problem; /* why it could not be read, or STATUS_OK */
};

struct s3_profile {
	struct slice name;
	bool is_chosen; /* AWS_PROFILE names it */
	struct s3_profile_file files[S3_PROFILE_FILES];
};

/*
 * Reads AWS_SHARED_CREDENTIALS_FILE and AWS_CONFIG_FILE, by default in ~/.aws.
 * A file that cannot be read counts as empty.
 */
void s3_profile_read(struct s3_profile *out);
void s3_profile_deinit(struct s3_profile *profile);

/* Returns true if either file has a section for the profile. */
bool s3_profile_exists(const struct s3_profile *profile);

/* Returns a setting of one file as it is written; empty if there is none. */
struct slice s3_profile_line(const struct s3_profile *profile,
    enum s3_profile_kind kind, const char *name);

/* The same in either file, where the credentials file has precedence. */
struct slice
s3_profile_either_line(const struct s3_profile *profile, const char *name);

/* Removes a comment after a setting's value, and quotes around it. */
struct slice s3_profile_bare(struct slice value);

#endif

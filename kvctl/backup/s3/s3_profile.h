/*
 * s3_profile - the settings of a profile in AWS's two shared files.
 *
 * Ownership  A profile owns its text, and values are borrowed from it.
 * Threads    Any.
 */
#ifndef KVCTL_BACKUP_S3_S3_PROFILE_H
#define KVCTL_BACKUP_S3_S3_PROFILE_H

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
	bool is_chosen; /* a variable names it */
	struct buffer text;
	struct error problem; /* why it could not be read, or STATUS_OK */
};

struct s3_profile {
	struct slice name;
	bool is_chosen; /* AWS_PROFILE or AWS_DEFAULT_PROFILE names it */
	struct s3_profile_file files[S3_PROFILE_FILES];
};

/*
 * Reads AWS_SHARED_CREDENTIALS_FILE and AWS_CONFIG_FILE, by default in ~/.aws.
 * A file that cannot be read counts as empty.
 */
void s3_profile_read(struct s3_profile *out);
void s3_profile_deinit(struct s3_profile *profile);

/* STATUS_INVALID unless one of the files has a section for the profile. */
enum status s3_profile_check_exists(
    const struct s3_profile *profile, struct error *err) MUST_CHECK;

/* Returns a setting of one file as it is written; empty if there is none. */
struct slice s3_profile_line(const struct s3_profile *profile,
    enum s3_profile_kind kind, const char *name);

/* The same in either file, where the credentials file has precedence. */
struct slice
s3_profile_either_line(const struct s3_profile *profile, const char *name);

/* Returns s3_profile_either_line() after s3_profile_bare(). */
struct slice
s3_profile_value(const struct s3_profile *profile, const char *name);

/*
 * Finds the endpoint_url for a service, such as "s3": in the profile's services
 * section, in the profile below "SERVICE =", or in the profile itself. `out` is
 * empty if there is none. STATUS_INVALID: the services section is missing.
 */
enum status s3_profile_endpoint(const struct s3_profile *profile,
    const char *service, struct slice *out, struct error *err) MUST_CHECK;

/* Removes a comment after a setting's value, and quotes around it. */
struct slice s3_profile_bare(struct slice value);

#endif

/*
 * s3_text - reads settings, and prepares a server's text for a message.
 *
 * Threads  Any.
 */
#ifndef KVCTL_BACKUP_S3_S3_TEXT_H
#define KVCTL_BACKUP_S3_S3_TEXT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/os/path.h"

/* Returns the value of a variable; NULL if it is unset or empty. */
const char *s3_variable(const char *name);

/* Returns the value of the first of two variables that is set, or NULL. */
const char *s3_either_variable(const char *name, const char *fallback);

/* Returns a variable's value after s3_trim(); empty if it is unset. */
struct slice s3_trimmed_variable(const char *name);

/* Removes surrounding white space, such as a Kubernetes secret's line feed. */
struct slice s3_trim(struct slice value);

/* Returns true for printable ASCII without spaces, as a header needs it. */
bool s3_is_token(struct slice value);

/*
 * Copies a path, and replaces the "~" of a leading "~/" with $HOME. No shell
 * does that for a profile, a systemd unit or a pod's variables.
 */
void s3_expand_path(struct slice path, char out[PATH_BYTES_MAX]);

/* Appends a small file in UTF-8 or UTF-16 as UTF-8, without a BOM. */
enum status s3_read_text(
    const char *path, struct buffer *out, struct error *err) MUST_CHECK;

/* Percent-encodes all but RFC 3986's unreserved bytes and those in `kept`. */
void s3_percent_encode(struct buffer *out, struct slice text, const char *kept);

/* Decodes an RFC 3339 time to seconds since 1970. Returns 0 if it is none. */
uint64_t s3_parse_time(const char *text);

/*
 * Copies text from a server. Each run of white space becomes one space, and
 * each other unprintable byte "?".
 */
void s3_copy_printable(char *out, size_t size, struct slice text);

/* Overwrites each part of the text that is also a part of the secret. */
void s3_redact(char *text, struct slice secret);

/* Shortens the text to `size_max` bytes, first its long words, such as ARNs. */
void s3_shorten(char *text, size_t size_max);

#endif

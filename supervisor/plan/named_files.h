/*
 * named_files - the files that settings name: certificates, their keys,
 * authorities, a token.
 *
 * Workers read them by themselves, and look for new ones. Those that only root
 * may read are copied for them, if root has started the server (read_right.h);
 * then a reload takes new ones into use. file_copies.h keeps the last accepted
 * ones.
 */
#ifndef SUPERVISOR_PLAN_NAMED_FILES_H
#define SUPERVISOR_PLAN_NAMED_FILES_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "config/schema.h"

struct config;

/*
 * Opens them as workers do; the text names setting and file. Copies stay open:
 * the process is to end soon.
 */
enum status
named_files_check(const struct config *config, struct error *err) MUST_CHECK;

/* Returns true for a setting that names one of these files. */
bool named_files_has(enum config_key key);

/* Finds those to be copied, and when they last changed (plan.h). */
void named_files_find_copied(
    const struct config *config, uint64_t copied_ns[CONFIG_KEY_COUNT]);

/* When it last changed, if this process and root alone may read it; else 0. */
uint64_t named_files_copied_ns(const char *path);

/* Returns true if only root may read the file, or look for it. */
bool named_files_is_hidden(const char *path);

/* Returns true for a certificate or a key, which change only together. */
bool named_files_is_of_pair(enum config_key key);

/* NOT_FOUND if it is missing. Uses the right to read, as the next two do. */
enum status
named_files_check_regular(const char *path, struct error *err) MUST_CHECK;

/* Appends the content of a regular file. */
enum status named_files_read(
    const char *path, struct buffer *out, struct error *err) MUST_CHECK;

/* A copy in memory, for the caller to close; unreadable if the file is. */
int named_files_copy(const char *path);

/* Returns a hash of the content of auth.password_file; 0 if there is none. */
uint64_t named_files_password_mark(const struct config *config);

/* Returns the time of the file's last change; 0 if it is missing. */
uint64_t named_files_changed_ns(const char *path);

/* Returns true for a token or CA, which a change of its file revokes. */
bool named_files_is_revocable(enum config_key key);

#endif

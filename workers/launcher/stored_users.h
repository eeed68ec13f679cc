/*
 * stored_users - writes the declared users to the store, and removes those that
 * an earlier start has declared and this one does not.
 */
#ifndef WORKERS_LAUNCHER_STORED_USERS_H
#define WORKERS_LAUNCHER_STORED_USERS_H

#include "workers/launcher/private_node.h"
#include "workers/launcher/store_record.h"
#include "workers/launcher/users.h"

/* With a full disk, succeeds if the users are those of the last start. */
enum status stored_users_apply(struct private_node *node,
    const struct users *users, const char *store, struct store_record *record,
    struct error *err) MUST_CHECK;

/* Runs ACL SETUSER with rules that are each followed by a NUL. */
enum status stored_users_set(struct private_node *node, const char *name,
    struct slice rules, struct error *err) MUST_CHECK;

/* What ACL SAVE must know of the declared users. */
struct users_source {
	bool has_user_lines;
	char file[PATH_BYTES_MAX]; /* "" if no ACL file declares a user */
	uint64_t stamp; /* changes with that file */
};

/* Call in Redis's `dir`. */
struct users_source stored_users_describe(const struct users *users);

/*
 * For ACL SAVE: makes later starts keep the stored users while the ACL file is
 * unchanged. Fails where Redis could not save the declared users either.
 */
enum status stored_users_save(const struct users_source *source,
    const char *store, struct error *err) MUST_CHECK;

#endif

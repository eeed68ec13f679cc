/*
 * export_target - the file or pipe that an export is written to.
 *
 * The bytes go to FILE.part, which is durably renamed to FILE once complete, so
 * that a partial export cannot be mistaken for a full one. A target that is not
 * a regular file, such as a pipe, is written directly.
 */
#ifndef KVCTL_MIGRATE_EXPORT_EXPORT_TARGET_H
#define KVCTL_MIGRATE_EXPORT_EXPORT_TARGET_H

#include <stdint.h>

#include "common/base/buffer.h"
#include "common/os/path.h"
#include "kvctl/migrate/export/export_pipe.h"

struct node_identity;

/* Initially zeroed. */
struct export_target {
	struct file *file; /* FILE.part; NULL: stdout, or in its place */
	struct export_pipe pipe;
	uint64_t size_bytes;
	char path[PATH_BYTES_MAX];
	char part[PATH_BYTES_MAX];
	char scope[PATH_BYTES_MAX]; /* see export_target_bind() */
	char store[PATH_BYTES_MAX]; /* see export_target_bind_store() */
};

/*
 * "-" is standard output. If `last_line` is not NULL, the complete lines of
 * FILE.part are kept, and it gets the beginning of the last one, which includes
 * the key.
 */
enum status export_target_open(struct export_target *target, const char *path,
    struct buffer *last_line, struct error *err) MUST_CHECK;
void export_target_deinit(struct export_target *target);

/*
 * Records which keys FILE.part is for, as any bytes that identify them. Returns
 * CONFLICT if the file has lines that were written for another scope, and
 * NOT_FOUND if their scope was not recorded.
 */
enum status export_target_bind(struct export_target *target, struct slice scope,
    struct error *err) MUST_CHECK;

/*
 * If FILE.part has lines, replaces *store with the store that they came from.
 * Records *store if it has none, or if a release before 0.6.0 wrote them.
 */
enum status export_target_bind_store(struct export_target *target,
    struct node_identity *store, struct error *err) MUST_CHECK;

/* Removes FILE.part, so that it cannot be resumed. */
void export_target_discard(const struct export_target *target);

enum status export_target_write(struct export_target *target,
    struct slice bytes, struct error *err) MUST_CHECK;

/* A target without a file must have this size already. */
enum status export_target_truncate(struct export_target *target,
    uint64_t size_bytes, struct error *err) MUST_CHECK;

/* Gives the file its name, or writes what the pipe has not taken yet. */
enum status export_target_complete(
    struct export_target *target, struct error *err) MUST_CHECK;

#endif

/*
 * backup_copy - copies an unchanging store, such as a checkpoint or a backup.
 *
 * Durability  On STATUS_OK everything is on disk except the target's name. A
 *             failure leaves the partial copy, without the identity.
 * Ownership   Files created by root belong to the parent directory's owner.
 */
#ifndef STORAGED_BACKUP_BACKUP_COPY_H
#define STORAGED_BACKUP_BACKUP_COPY_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/status.h"
#include "storaged/backup/pace.h"

struct table_supply;

struct backup_copy {
	const char *from;
	const char *to; /* a folder, empty or to be made */
	/*
	 * A copy on the file system of `to`: of its tables those that are the
	 * same are linked. NULL: there is none.
	 */
	const char *base;
	const struct table_supply *supply; /* of `from`, with `to`; or NULL */
	struct pace pace; /* of what is copied */
	/* Verifies a table before it is linked from `base`. May be NULL. */
	enum status (*check_table)(
	    const char *directory, const char *name, struct error *err);
	/* Filled in. */
	size_t table_count;
	uint64_t bytes;
	uint64_t copied_bytes; /* of them, not linked */
};

enum status
backup_copy_run(struct backup_copy *copy, struct error *err) MUST_CHECK;

#endif

/*
 * table_renumber - makes a table of another store one of this store's.
 *
 * A table's number stands in the seed of each of its checksums, and the id of
 * its store in its footer, so that no table passes for another. One that was
 * copied from another store gets both anew here, and each byte is checked on
 * the way. The salt and the checksums that cover it (table_checksums.h) stay,
 * so the blocks are not written again.
 *
 * Durability  On STATUS_OK the file is synced.
 * Failure     STATUS_CORRUPT: it is not the table that it should be, or is
 *             damaged; whatever the failure, the file is worth nothing then.
 * Threads     Any.
 * Limits      Holds the checksums, a thousandth of the file, and 1 MiB of it.
 */
#ifndef COMMON_ENGINE_LSM_TABLE_TABLE_RENUMBER_H
#define COMMON_ENGINE_LSM_TABLE_TABLE_RENUMBER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"
#include "common/os/file_system.h"

/* Whose a table is. */
struct table_owner {
	uint64_t number;
	const uint8_t *store_id; /* 16 bytes, borrowed */
};

enum status table_renumber(struct file_system *fs, const char *path,
    const struct table_owner *from, const struct table_owner *to,
    struct error *err) MUST_CHECK;

#define TABLE_COPY_NAME_BYTES 40

/*
 * The name under which a copy waits to be taken into the store: by what sealed
 * it where it came from, and the number that it has here.
 */
void table_copy_name(
    char out[TABLE_COPY_NAME_BYTES], uint64_t seal, uint64_t number);

/* False for a name that is none. */
bool table_copy_parse(const char *name, uint64_t *seal, uint64_t *number);

/* What seals a table: see table_footer.h. */
enum status table_read_seal(struct file_system *fs, const char *path,
    uint64_t *out, struct error *err) MUST_CHECK;

#endif

/*
 * inventory - of a checkpoint that is to be copied, what is here already, and
 * what comes next.
 *
 * A table is here under a name that tells its seal and the number that it has
 * got (common/engine/lsm/table/table_renumber.h); one that is under way is a
 * part, named by its seal, and as long as what has come of it. So whatever
 * ended the copying, it goes on from the names in the folder, also towards
 * another checkpoint.
 *
 * Ownership  The listing is borrowed.
 * Threads    Pure.
 */
#ifndef REPLICATOR_SNAPSHOTS_INVENTORY_H
#define REPLICATOR_SNAPSHOTS_INVENTORY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "replicator/snapshots/listing.h"

struct inventory_table {
	uint64_t number; /* of the copy; 0: not all is here */
	uint64_t size; /* of the part */
};

struct inventory {
	const struct listing *listing;
	struct inventory_table *tables; /* as the listing has them */
	size_t next; /* all before it are here */
};

void inventory_init(struct inventory *inventory, const struct listing *listing);
void inventory_deinit(struct inventory *inventory);

/*
 * Notes a file of the folder. False if it is of no use for this checkpoint:
 * it may go.
 */
bool inventory_note(
    struct inventory *inventory, const char *name, uint64_t size_bytes);

/* Notes a copy; false if the checkpoint does not lack that table. */
bool inventory_note_copy(
    struct inventory *inventory, uint64_t seal, uint64_t number);

/* Whether the checkpoint has a table of this seal that is not here. */
bool inventory_lacks(const struct inventory *inventory, uint64_t seal);

/* The place of the next table to be copied; the count if all are here. */
size_t inventory_next(struct inventory *inventory);

/* How many are not here, and how many bytes of all are. */
size_t inventory_missing(const struct inventory *inventory);
uint64_t inventory_bytes_here(const struct inventory *inventory);

#endif

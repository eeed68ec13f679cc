/*
 * listing - what a checkpoint that is copied to another node consists of.
 *
 * Tables are known by their seals (common/engine/lsm/table/table_footer.h):
 * what has the same seal is the same, whichever checkpoint it is of, so that
 * only what is missing has to be copied. The bytes are specified in
 * replicator/PROTOCOL.md.
 *
 * Ownership  A listing owns its tables.
 * Threads    Pure.
 */
#ifndef REPLICATOR_SNAPSHOTS_LISTING_H
#define REPLICATOR_SNAPSHOTS_LISTING_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/store/store_identity.h"

struct listed_table {
	uint64_t number; /* in the store that it is of */
	uint64_t size;
	uint64_t seal;
};

struct listing {
	uint8_t store_id[STORE_ID_BYTES];
	/* Of the log, the last entry in it. */
	uint64_t applied_index;
	uint64_t applied_term;
	uint64_t manifest_size;
	uint64_t manifest_checksum; /* XXH3-64 */
	struct listed_table *tables; /* by number */
	size_t count;
};

/* A zeroed listing is an empty one. */
void listing_deinit(struct listing *listing);

void listing_encode(const struct listing *listing, struct buffer *out);

/* STATUS_CORRUPT for bytes that are none. */
enum status listing_decode(
    struct slice bytes, struct listing *out, struct error *err) MUST_CHECK;

/* Bytes of the manifest and all tables. */
uint64_t listing_bytes(const struct listing *listing);

#endif

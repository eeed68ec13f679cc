/*
 * subscription_format - the files in which TCP workers share their subscription
 * counts with script workers, which cannot connect to them.
 *
 * Each process writes one file of the runtime directory, and holds an exclusive
 * lock on its first byte. The files are numbered without gaps. A later process
 * of the same worker reuses an unlocked file.
 *
 * A file has a header and a chained hash table. Entries are only appended, and
 * only their counts change, so a reader never waits or retries. A full table is
 * replaced by one at the end of the file. A reader locks the offsets from its
 * table on, and the writer frees the space below the first lock.
 */
#ifndef COMMON_PUBSUB_SUBSCRIPTION_FORMAT_H
#define COMMON_PUBSUB_SUBSCRIPTION_FORMAT_H

#include <stdatomic.h>

#include "common/pubsub/subscriptions.h"

/* Takes the directory and the number. The suffix is the layout's version. */
#define SUBSCRIPTION_FILE "%s/subscriptions-%u.1"

/* Tables begin at multiples of the largest size of a page. */
#define SUBSCRIPTION_ALIGNMENT ((uint64_t)64 << 10U)

/* The times are those of the monotonic clock, or 0. */
struct subscription_header {
	_Atomic uint64_t worker; /* the hash of its name */
	_Atomic uint64_t started_ms; /* the counts are valid since then */
	_Atomic uint64_t passed_ms; /* its successor was sent the subscribers */
	_Atomic uint64_t table_offset; /* 0: the table does not fit */
	_Atomic uint64_t has_started; /* this process, or an earlier one */
};

/* A link is an offset in the table, or 0. */
struct subscription_table {
	uint32_t size_bytes;
	_Atomic uint32_t newest[SUBSCRIPTION_KINDS];
	_Atomic uint32_t buckets[];
};

#define SUBSCRIPTION_BYTES_PER_BUCKET 64U

struct subscription_entry {
	uint32_t next_in_bucket;
	uint32_t next_of_kind;
	_Atomic uint32_t own_count; /* of the writer's clients */
	_Atomic uint32_t remote_count; /* of the clients of other nodes */
	uint32_t kind;
	uint32_t name_size;
	uint8_t name[];
};

struct subscription_mapping {
	struct subscription_table *table; /* may be NULL */
	uint64_t offset;
	size_t size_bytes;
};

/* Returns false if the kernel refuses. */
bool subscription_map(int fd, uint64_t offset, size_t size_bytes,
    bool is_writable, struct subscription_mapping *out);
void subscription_unmap(struct subscription_mapping *mapping);

_Atomic uint32_t *subscription_bucket(
    const struct subscription_mapping *mapping, struct slice name);

/* Returns NULL for the link 0, and for a malformed entry. */
struct subscription_entry *subscription_entry_at(
    const struct subscription_mapping *mapping, uint32_t link);

/* Returns NULL if there is no such entry, or no table. */
struct subscription_entry *
subscription_find(const struct subscription_mapping *mapping,
    enum subscription kind, struct slice name);

#endif

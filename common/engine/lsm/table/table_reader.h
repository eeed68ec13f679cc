/*
 * table_reader - one table, open for point lookups and ordered iteration.
 *
 * The file is mapped, and mapped bytes are not trusted: a page can be evicted
 * and come back from the disk damaged. So every read copies or compares what it
 * needs, and then verifies those bytes. Compressed blocks are verified when
 * they are decompressed, and kept in a cache where there is one. The bytes are
 * specified in storaged/FORMAT.md, "Table".
 *
 * Failure    STATUS_CORRUPT (or INVALID, VERSION when opening) names the file.
 *            Opening reads by system calls; everything else touches the
 *            mapping, so callers run it inside bus_guard_run(). After a jump
 *            out of a call its results are void, and the reader, the pins
 *            and the iterators can still be used and closed.
 * Ownership  Pins are released and iterators closed before their reader; the
 *            reader is closed before its cache.
 * Threads    None inside: a reader, its iterators and pins, and all readers
 *            with the same cache belong to one thread.
 */
#ifndef COMMON_ENGINE_LSM_TABLE_TABLE_READER_H
#define COMMON_ENGINE_LSM_TABLE_TABLE_READER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"
#include "common/engine/lsm/record/entry.h"
#include "common/engine/lsm/table/table_summary.h"

struct block_cache;
struct iterator;
struct range_set;
struct string_part;
struct table_block;
struct table_misses;
struct table_reader;

/* The long values of which a lookup may return only the size, and NULL data. */
enum table_skip {
	TABLE_SKIP_NONE,
	TABLE_SKIP_STRINGS,
	TABLE_SKIP_ALL
};

/* Keeps the bytes of a result alive. A zeroed one holds nothing. */
struct table_pin {
	struct table_block *block; /* owned; may be NULL */
	/* Borrowed: what is not in memory is added there; NULL: waited for. */
	struct table_misses *misses;
	enum table_skip skip;
	/* Borrowed, or NULL. A string may be skipped once this is copied. */
	const struct string_part *part;
};

/*
 * Opens the file `path`, which must be table `number` of the store (16 bytes
 * of id) and, unless 0, `size_bytes` long. `cache` is borrowed; NULL works
 * without one, which suits reading everything once.
 */
enum status table_reader_open(const char *path, uint64_t number,
    const uint8_t *store_id, uint64_t size_bytes, struct block_cache *cache,
    struct table_reader **out, struct error *err) MUST_CHECK;

/* Closes and frees. NULL is allowed. */
void table_reader_close(struct table_reader *reader);

/*
 * Looks up one key; `hash` is hash64(key). When *found is LOOKUP_FOUND, *out
 * is borrowed until the pin is released or used again, and no longer than
 * the reader is open; its key is `key`. STATUS_COLD: the pin's misses have what
 * it needs.
 */
enum status table_reader_get(struct table_reader *reader, struct slice key,
    uint64_t hash, struct table_pin *pin, struct entry *out, enum lookup *found,
    struct error *err) MUST_CHECK;

/* Lets the cache line come that a get of a key with this hash begins with. */
void table_reader_prefetch(const struct table_reader *reader, uint64_t hash);

/*
 * Reads that line, and returns the cache lines of the entry that it leads to,
 * or nothing. They may only be prefetched: nothing is verified.
 */
struct slice
table_reader_guess_entry(const struct table_reader *reader, uint64_t hash);

/* Lets go of the bytes; the pin holds nothing afterwards. */
void table_pin_release(struct table_pin *pin);

/*
 * Says that an iterator will go through all of the table, once: what it needs
 * next is asked for early, and what came from the disk for it alone is given
 * back behind it. `before` is a table that is gone through first, or NULL; it
 * may not be read once this one is closed.
 */
void table_reader_read_through(
    struct table_reader *reader, struct table_reader *before);

/*
 * Goes from block *next on, over at most `steps` of them, to one with more than
 * `bytes` raw bytes; *next is then behind it, and *size has its. *size is 0
 * where none was found, and *next 0 at the end of the table.
 */
enum status table_reader_find_large(struct table_reader *reader, uint64_t *next,
    uint64_t steps, uint32_t bytes, struct table_pin *pin, uint32_t *size,
    struct error *err) MUST_CHECK;

/*
 * The first entry of a block, of whose value only the size may be used.
 * Borrowed until the pin is released or used again.
 */
enum status
table_reader_first_entry(struct table_reader *reader, uint64_t block,
    struct table_pin *pin, struct entry *out, struct error *err) MUST_CHECK;

/*
 * Like that, for the entry with `share` (0 to 1) of the bytes before it. Shares
 * from there to below *end_share give the same entry.
 */
enum status table_reader_entry_at(struct table_reader *reader, double share,
    struct table_pin *pin, struct entry *out, double *end_share,
    struct error *err) MUST_CHECK;

/* About how many of its entries lie before the key. */
enum status table_reader_rank(struct table_reader *reader, struct slice key,
    uint64_t *out, struct error *err) MUST_CHECK;

/*
 * Finds the entry that `random` selects among all entries. Its value is not
 * read: see `unverified_in`. The entry is borrowed, and fails, like the result
 * of table_reader_get(). A tiny table may give LOOKUP_ABSENT.
 */
enum status table_reader_sample(struct table_reader *reader, uint64_t random,
    struct table_pin *pin, struct entry *out, enum lookup *found,
    struct error *err) MUST_CHECK;

/* All entries in order, tombstones included; to be closed by the caller. */
struct iterator *table_iterator_create(struct table_reader *reader);

/*
 * From now on it notes in *misses, which may change between its seeks, what is
 * not in memory, and ends in STATUS_COLD; NULL there: it waits. After that it
 * can only be closed.
 */
void
table_iterator_defer(struct iterator *it, struct table_misses *const *misses);

/*
 * From now on the iterator does not read large values. An entry whose
 * `unverified_in` is set has its value in the mapping. A caller that needs the
 * value copies it, and then calls table_reader_verify_value().
 */
void table_iterator_defer_values(struct iterator *it);

/* Verifies a deferred value after it was copied. */
enum status table_reader_verify_value(struct table_reader *reader,
    struct slice value, struct error *err) MUST_CHECK;

/* Returns true if a read has found damage since the last call. */
bool table_reader_take_damage(struct table_reader *reader);

bool table_reader_has_ranges(const struct table_reader *reader);

/* Adds all range tombstones to `into`, which the caller seals. */
enum status table_reader_ranges(struct table_reader *reader,
    struct range_set *into, struct error *err) MUST_CHECK;

/*
 * Returns about the most memory that a reader with a cache holds outside that
 * cache, including the kernel's page tables for its mapping.
 */
size_t table_reader_memory_bytes(const struct table_reader *reader);

/* Borrowed until the reader is closed. */
const struct table_summary *
table_reader_summary(const struct table_reader *reader);

/*
 * Reads the whole file and checks every checksum, the order of the keys, and
 * that both indexes and the summary agree with the entries.
 */
enum status
table_reader_verify(struct table_reader *reader, struct error *err) MUST_CHECK;

#endif

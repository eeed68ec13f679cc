/*
 * key_space - maps the keys of each database into the single ordered store.
 *
 * Keys of database 0 are stored unchanged, and a new store holds no others. On
 * the first write to another space, the store chooses its mark: a run of 0xff
 * bytes, one longer than the longest that any key starts with at that time. The
 * layout is then:
 *
 *     0xff ... 0x00 KEY           a key of database 0 that begins with the mark
 *     0xff ... 0x01 NUMBER KEY    a key of database 1 to 254, or of 255, which
 *                                 holds the store's own entries
 *     0xff ... 0x02 ...           entries of large values: ELEMENTS_DATABASE
 *     0xff ... 0x03 and greater   spaces that are not databases
 *     0xff ... 0xfe "spaces"      the last key of all, from which the mark can
 *                                 be recovered if everything else is lost
 *
 * No key has to be moved, however many begin with 0xff. Each database is one
 * range, in key order, and a scan of database 0 that ends at the mark and 0x01
 * sees no other space. In most stores the mark is a single byte.
 *
 * A command carries its database number and the user's key. Both the code that
 * applies it and readers use this module to find the stored key.
 */
#ifndef COMMON_ENGINE_COMMAND_KEY_SPACE_H
#define COMMON_ENGINE_COMMAND_KEY_SPACE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/arena.h"
#include "common/base/attributes.h"
#include "common/base/slice.h"
#include "common/base/limits.h"

#define KEY_MARK_BYTE 0xffu

/*
 * A database for the store's own entries, users among them, which no client may
 * select and no deletion of everything clears.
 */
#define SYSTEM_DATABASE 255u

/*
 * To readers also what large values have beside their keys is a database, of
 * this number (common/engine/types/large.h). No command can name it.
 */
#define ELEMENTS_DATABASE 256u

/* With more bytes 0xff in front of a key there can be no other spaces. */
#define KEY_MARK_BYTES_MAX 132u

/* The error message for GROUP_NO_PLACE. */
#define GROUP_NO_PLACE_TEXT                                                  \
	"keys outside database 0 are limited to 65400 bytes, and cannot be " \
	"written while any key starts with 132 0xff bytes"

struct batch;
struct command;

/* Zeroed: there is just database 0. */
struct key_spaces {
	uint64_t since; /* the sequence from which on there are others */
	unsigned mark_bytes; /* 0: there are none */
};

/* Both as one word, which is 0 if there is just database 0. */
uint64_t key_spaces_encode(const struct key_spaces *spaces);

/* False if no key_spaces_encode() has made it. */
bool key_spaces_decode(uint64_t word, struct key_spaces *out);

/* The last key of all. Returns its size. */
#define LAST_KEY_BYTES_MAX (KEY_MARK_BYTES_MAX + 7)
size_t key_spaces_last_key(
    const struct key_spaces *spaces, uint8_t key[LAST_KEY_BYTES_MAX]);

/* The bytes of the mark, if `key` is the last one of all; else 0. */
unsigned key_spaces_of_last_key(struct slice key);

/* How many bytes 0xff the key begins with. */
size_t key_mark_size(struct slice key);

/* Returns true if the key is stored unchanged, whichever spaces exist. */
static inline bool
key_is_plain(unsigned database, struct slice key)
{
	return database == 0 && key.size > 0 && key.data[0] != KEY_MARK_BYTE;
}

/*
 * Computes the stored key, in `memory` unless it is unchanged. Returns false if
 * the key is too long for its space, or the space does not exist.
 */
bool key_space_place(const struct key_spaces *spaces, unsigned database,
    struct slice key, struct arena *memory, struct slice *out);

/* Keys from `start` up to, not including, `end`; empty: no bound. */
struct key_range {
	struct slice start;
	struct slice end;
};

/* Returns true if the key precedes `end`, which is empty for no bound. */
static inline bool
key_is_before_end(struct slice key, struct slice end)
{
	return end.size == 0 || slice_compare(key, end) < 0;
}

static inline bool
key_ranges_overlap(const struct key_range *a, const struct key_range *b)
{
	return key_is_before_end(a->start, b->end) &&
	    key_is_before_end(b->start, a->end);
}

/*
 * Computes the stored bounds of a range in a database. Returns false if the
 * space does not exist, so that the range is empty. Overlong bounds are
 * truncated, which does not change the keys in the range.
 */
bool key_space_range(const struct key_spaces *spaces, unsigned database,
    const struct key_range *range, struct arena *memory, struct key_range *out);

/*
 * Where the range of a DELETE_RANGE starts that has no bounds and is for one
 * database: in number 0 at a key that is less than all, since none at all would
 * mean every database.
 */
static inline struct slice
key_space_start(unsigned database)
{
	return database == 0 ? slice_of("", 1) : SLICE_EMPTY;
}

/*
 * Returns the user's key for a stored key of that database, or for a bound
 * between two such keys. The result points into `stored`.
 */
struct slice key_space_strip(
    const struct key_spaces *spaces, unsigned database, struct slice stored);

/*
 * Has the command name places in the store. False if it names one that there is
 * not, or a key that is too long there.
 */
bool key_space_locate(const struct key_spaces *spaces, struct command *command,
    struct arena *memory);

/*
 * Returns the most that a batch's keys and bounds grow in stored form, plus the
 * last key, which the first batch with a second space adds.
 */
size_t
key_space_growth(const struct key_spaces *spaces, const struct batch *batch);

/* To which database a stored key belongs; -1: to none. */
int key_space_database(const struct key_spaces *spaces, struct slice stored);

#endif

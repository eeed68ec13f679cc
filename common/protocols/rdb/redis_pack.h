/*
 * redis_pack - the compact encodings that Redis uses for small values, as they
 * appear in a DUMP: intsets, zipmaps, ziplists and listpacks.
 *
 * Failure    A malformed pack has neither a next element nor an end.
 * Ownership  Elements are borrowed from the pack, or from the caller's
 *            `number`.
 */
#ifndef COMMON_PROTOCOLS_RDB_REDIS_PACK_H
#define COMMON_PROTOCOLS_RDB_REDIS_PACK_H

#include <stdbool.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/codec/decimal.h"

/* Of a pack that is read. By default Redis keeps only small values in one. */
#define REDIS_PACK_BYTES_MAX (24u << 20)

enum redis_pack_kind {
	PACK_INTSET,
	PACK_ZIPMAP, /* up to Redis 2.4 */
	PACK_ZIPLIST, /* up to Redis 6.2 */
	PACK_LISTPACK, /* from 7.0 on */
};

struct redis_pack {
	enum redis_pack_kind kind;
	size_t width; /* of each integer of an intset */
	bool is_at_value; /* of a field, in a zipmap */
	struct slice rest;
};

/* False if it cannot be one. */
bool redis_pack_open(
    enum redis_pack_kind kind, struct slice bytes, struct redis_pack *out);

/* Takes the next element; an integer is written as text to `number`. */
bool redis_pack_next(
    struct redis_pack *pack, char number[DECIMAL_BYTES_MAX], struct slice *out);

/* Takes a signed integer of 1 to 8 bytes, the lowest first. */
bool redis_pack_take_integer(struct slice *rest, size_t bytes, int64_t *out);

/* Whether all elements were taken, and nothing is wrong. */
bool redis_pack_is_end(const struct redis_pack *pack);

/* A listpack that is being written. */
struct listpack {
	struct buffer bytes;
	uint32_t count;
};

void listpack_begin(struct listpack *pack);
void listpack_add(struct listpack *pack, struct slice element);
void listpack_add_integer(struct listpack *pack, int64_t number);

/*
 * Returns false for the few sizes that no encoding suits for all servers: some
 * releases of Redis and Valkey crash on the one that all others require.
 */
bool listpack_is_portable(struct slice element);

/* Its bytes are whole then, and the caller's. */
void listpack_finish(struct listpack *pack);

#endif

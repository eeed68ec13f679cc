/*
 * feed_format - the layout of the ring of changes in the file `feed`.
 *
 * The first page holds the state of the ring, and is followed by
 * feed_page.bytes of records. A position counts all bytes ever written; its
 * offset is the position modulo the ring's size. A record never wraps: if it
 * does not fit at the end, a FEED_PAD record fills the rest.
 *
 *        begin                 end            head (known to the writer alone)
 *          | changes, published  | not yet      |
 *
 * The file never leaves the machine, so numbers are in its own byte order.
 *
 * Readers detect overwritten records as follows. Before the writer overwrites a
 * published record, it stores the sequence that it drops in `known_after`, then
 * moves `begin` past the record. A reader copies a record and then checks
 * `begin`: if that is still at or before the reader's position, the copy is
 * intact. Both sides work word by word, in order (release stores, acquire
 * loads).
 */
#ifndef COMMON_ENGINE_FEED_FEED_FORMAT_H
#define COMMON_ENGINE_FEED_FEED_FORMAT_H

#include <stdatomic.h>
#include <stdint.h>

#include "common/base/limits.h"
#include "common/engine/feed/change.h"

#define FEED_FILE_NAME "feed"
#define FEED_MAGIC 0x64656566766b0a1aull
#define FEED_VERSION 1u

#define FEED_PAGE_BYTES 4096u
#define FEED_ID_BYTES 16u

struct feed_page {
	uint64_t magic;
	uint32_t version;
	uint32_t bytes; /* of the ring: a multiple of 8 */
	uint8_t history[FEED_ID_BYTES]; /* random */
	uint8_t store[FEED_ID_BYTES];
	uint64_t unused[2];
	/* On a cache line of their own: */
	_Atomic uint64_t begin;
	/* Changes after this sequence are between begin and end. */
	_Atomic uint64_t known_after;
	_Atomic uint64_t end;
	/* Changes up to this sequence are before the end. */
	_Atomic uint64_t sequence;
	/* Of the last record before the end, or of a later one. */
	_Atomic uint64_t last_change;
	_Atomic uint32_t is_live; /* all changes are being written */
	_Atomic uint32_t wake; /* another number with each change; a futex */
};

_Static_assert(sizeof(struct feed_page) == 112, "as other releases have it");

#define FEED_PAD 0u

struct feed_record {
	uint32_t size; /* with key and value, filled up to 8 bytes */
	uint8_t kind; /* 1 + enum change_kind, or FEED_PAD */
	uint8_t op;
	uint8_t elements_op;
	uint8_t type;
	uint64_t sequence;
	uint64_t time_ms;
	uint64_t deadline_ms;
	uint32_t key_size;
	uint32_t value_size;
	uint8_t database;
	uint8_t has_value;
	uint8_t is_last; /* of its group */
	uint8_t variant;
	uint8_t elements_flags;
	uint8_t label;
	uint8_t unused[2];
};

_Static_assert(sizeof(struct feed_record) == 48, "as other releases have it");

/* Of a PAD that alone is there for sure. */
#define FEED_PAD_BYTES 8u

#define FEED_RECORD_BYTES_MAX                                    \
	(sizeof(struct feed_record) + 2 * (KEY_BYTES_MAX + 1u) + \
	    CHANGE_VALUE_BYTES_MAX)

/* A smaller ring would be of no use. */
#define FEED_BYTES_MIN (512u << 10)

#endif

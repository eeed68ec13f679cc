/*
 * control_format - the bytes of the control block of a shard.
 *
 * One page, mapped by `storaged` to write and by every reader to read. The
 * first line of it never changes after the file got its name:
 *
 *     0  magic u64    8  version u32   12  shard u32   16  store id, 16 bytes
 *    32  zeroes      56  checksum u64 of bytes 0..55, seeded with the magic
 *
 * The second line holds the words that change, each one atomic and in the
 * machine's own byte order: the block never leaves the machine. They share
 * a line because a reader always wants the first two of them together. The
 * view number keeps its place in all versions: who puts another block under
 * the name stores 0 there, which sends the readers of this one to look.
 *
 * A release that does not know a later word leaves it as it is, at first zero.
 * Of those, readers need only shards_sequence and fences_sequence.
 */
#ifndef COMMON_ENGINE_LSM_VIEW_CONTROL_FORMAT_H
#define COMMON_ENGINE_LSM_VIEW_CONTROL_FORMAT_H

#include <stdatomic.h>
#include <stdint.h>

#define CONTROL_BYTES 4096
#define CONTROL_MAGIC 0x006c7274636b766bu /* "kvkctrl" */
#define CONTROL_VERSION 1u
#define CONTROL_STORE_ID_BYTES 16

#define CONTROL_VERSION_OFFSET 8
#define CONTROL_SHARD_OFFSET 12
#define CONTROL_STORE_ID_OFFSET 16
#define CONTROL_CHECKSUM_OFFSET 56

#define CONTROL_TIMES 112u

/* The store clock of one writer's last batch. */
struct control_time {
	_Atomic uint64_t writer;
	_Atomic uint64_t
	    first_sequence; /* UINT64_MAX while the entry changes */
	_Atomic uint64_t
	    last_sequence; /* 0: this and all later ones are unused */
	_Atomic uint64_t clock_ms;
};

struct control_block {
	uint8_t header[64];
	_Atomic uint64_t view_number; /* 0: none was ever published */
	_Atomic uint64_t published_sequence;
	_Atomic uint64_t store_clock_ms;
	_Atomic int64_t clock_offset_ms; /* to add to the monotonic clock */
	_Atomic uint64_t write_state; /* state << 32 | delay in us */
	_Atomic uint64_t incarnation; /* of storaged, from 1 */
	_Atomic uint64_t applied_index; /* of a replicated log; else 0 */
	_Atomic uint64_t
	    spaces; /* key_spaces_encode(); 0 where there are none */
	/* struct control_status. */
	_Atomic uint64_t space;
	_Atomic uint64_t drain_bytes;
	_Atomic uint64_t expired_ms;
	_Atomic uint64_t held_sequence;
	_Atomic uint64_t held_ms;
	_Atomic uint64_t collect_bytes;
	_Atomic uint64_t fences_sequence; /* control_publish_fences() */
	_Atomic uint64_t features;
	_Atomic uint64_t is_space_for_compaction;
	_Atomic uint64_t shards_sequence; /* control_publish_shards() */
	_Atomic uint64_t drain_reserve_bytes;
	/* For reads of earlier states: */
	_Atomic uint64_t flushed_sequence;
	struct control_time times[CONTROL_TIMES];
};

_Static_assert(sizeof(struct control_block) == 3808, "layout");
_Static_assert(sizeof(_Atomic uint64_t) == 8, "layout");

#endif

/*
 * rdb_types - the type numbers of values in an RDB file or a DUMP, shared by
 * the readers and writers.
 */
#ifndef COMMON_PROTOCOLS_RDB_RDB_TYPES_H
#define COMMON_PROTOCOLS_RDB_RDB_TYPES_H

#include <stdbool.h>

enum rdb_type {
	RDB_STRING = 0,
	RDB_LIST = 1,
	RDB_SET = 2,
	RDB_SORTED_SET_TEXT = 3, /* scores are texts */
	RDB_HASH = 4,
	RDB_SORTED_SET = 5,
	RDB_MODULE = 7,
	/* In one string: redis_pack.h. */
	RDB_HASH_ZIPMAP = 9,
	RDB_LIST_ZIPLIST = 10,
	RDB_SET_INTSET = 11,
	RDB_SORTED_SET_ZIPLIST = 12,
	RDB_HASH_ZIPLIST = 13,
	RDB_HASH_LISTPACK = 16,
	RDB_SORTED_SET_LISTPACK = 17,
	RDB_SET_LISTPACK = 20,
	/* In several. */
	RDB_LIST_ZIPLISTS = 14,
	RDB_LIST_LISTPACKS = 18,
	/* dump_stream.h */
	RDB_STREAM = 15,
	RDB_STREAM_2 = 19,
	RDB_STREAM_3 = 21,
	RDB_STREAM_4 = 26,
	RDB_STREAM_5 = 27,
	/* With an end for some fields; the first one is of Valkey. */
	RDB_HASH_ENDING = 22,
	RDB_HASH_TIMED = 24,
	RDB_HASH_LISTPACK_TIMED = 25,
};

/* Returns true for the types of a hash whose fields may have deadlines. */
static inline bool
rdb_type_has_deadlines(unsigned number)
{
	return number == RDB_HASH_ENDING || number == RDB_HASH_TIMED ||
	    number == RDB_HASH_LISTPACK_TIMED;
}

#endif

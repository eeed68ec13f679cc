/*
 * rdb_types - the type numbers of values in an RDB file or a DUMP, shared by
 * the readers and writers.
 */
#ifndef COMMON_PROTOCOLS_RDB_RDB_TYPES_H
#define COMMON_PROTOCOLS_RDB_RDB_TYPES_H

/* The servers number their newer types and opcodes independently. */
enum rdb_product {
	RDB_OF_REDIS,
	RDB_OF_VALKEY,
	RDB_OF_DRAGONFLY, /* or KeyDB, whose numbers do not collide with it */
};

/* The first version that only Valkey writes. */
#define RDB_VERSION_VALKEY 80

/*
 * Returns the only server that writes types of its own with this version. Redis
 * had none of the contested numbers before version 12.
 */
static inline enum rdb_product
rdb_product_of(unsigned version)
{
	if (version == 9)
		return RDB_OF_DRAGONFLY;
	/* The copy of a --scan by release 0.7.0 has Valkey's types under 11. */
	return version == 11 || version >= RDB_VERSION_VALKEY ? RDB_OF_VALKEY
							      : RDB_OF_REDIS;
}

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
	/* Only of Redis. */
	RDB_HASH_TIMED = 24,
	RDB_HASH_LISTPACK_TIMED = 25,
	RDB_STREAM_4 = 26,
	RDB_STREAM_5 = 27,
	RDB_HASH_NAMES_LISTPACK = 29, /* rdb_templates.h */
	RDB_HASH_TEMPLATE_LISTPACK = 30,
	RDB_HASH_NAMES = 31,
	RDB_HASH_TEMPLATE = 32,
	RDB_BITMAP = 33, /* rdb_bitmap.h */
	RDB_SET_LISTPACK_TIMED = 34,
	RDB_SET_TIMED = 35,
	/* Of Valkey and Dragonfly: each field is followed by its deadline. */
	RDB_HASH_ENDING = 22,
	/* Only of Dragonfly. */
	RDB_DRAGONFLY_JSON = 30,
	RDB_DRAGONFLY_HASH_TIMED = 31,
	RDB_DRAGONFLY_SET_TIMED = 32,
};

#endif

#include "common/protocols/rdb/rdb_foreign.h"

/* The tags of an array's elements. */
enum array_tag {
	ARRAY_STRING,
	ARRAY_INTEGER,
	ARRAY_DOUBLE,
	ARRAY_SHORT_STRING,
};

/* Of an integer or a double in binary form. */
#define NUMBER_BYTES UINT64_C(8)

/* Skips a count, and that many items. */
static bool
skip_list(struct rdb *rdb, bool (*skip_item)(struct rdb *rdb))
{
	uint64_t count;
	bool is_valid = rdb_take_size(rdb, &count);

	for (; is_valid && count > 0; count--)
		is_valid = skip_item(rdb);
	return is_valid;
}

static bool
skip_array_element(struct rdb *rdb)
{
	uint64_t tag;

	if (!rdb_skip_sizes(rdb, 1) || !rdb_take_size(rdb, &tag))
		return false;
	if (tag == ARRAY_INTEGER || tag == ARRAY_DOUBLE)
		return rdb_skip_bytes(rdb, NUMBER_BYTES);
	return tag <= ARRAY_SHORT_STRING && rdb_skip_string(rdb);
}

static bool
skip_array(struct rdb *rdb)
{
	uint64_t count;
	uint64_t has_cursor;
	bool is_valid = rdb_take_size(rdb, &count) &&
	    rdb_take_size(rdb, &has_cursor) &&
	    rdb_skip_sizes(rdb, has_cursor != 0);

	for (; is_valid && count > 0; count--)
		is_valid = skip_array_element(rdb);
	return is_valid;
}

static bool
skip_field(struct rdb *rdb)
{
	bool has_name = rdb_skip_string(rdb);

	return has_name && rdb_skip_string(rdb);
}

static bool
skip_path(struct rdb *rdb)
{
	return rdb_skip_string(rdb) && skip_list(rdb, skip_field);
}

static bool
skip_path_hash(struct rdb *rdb)
{
	return skip_list(rdb, skip_path);
}

/* A script, its start and interval, and its keys and arguments. */
static bool
skip_cron_job(struct rdb *rdb)
{
	bool has_keys = rdb_skip_string(rdb) &&
	    rdb_skip_bytes(rdb, 2 * NUMBER_BYTES) &&
	    skip_list(rdb, rdb_skip_string);

	return has_keys && skip_list(rdb, rdb_skip_string);
}

/* A total size, and chunks with their own sizes. */
static bool
skip_chunks(struct rdb *rdb)
{
	uint64_t left;
	uint64_t size;

	if (!rdb_take_size(rdb, &left))
		return false;
	for (; left > 0; left -= size)
		if (!rdb_take_size(rdb, &size) || size > left ||
		    !rdb_skip_bytes(rdb, size))
			return false;
	return true;
}

static bool
skip_bloom_header(struct rdb *rdb)
{
	return rdb_skip_sizes(rdb, 1) &&
	    rdb_skip_bytes(rdb, 2 * NUMBER_BYTES) && rdb_skip_sizes(rdb, 3);
}

static bool
skip_bloom_layer(struct rdb *rdb)
{
	return rdb_skip_sizes(rdb, 1) && rdb_skip_string(rdb);
}

static bool
skip_bloom(struct rdb *rdb)
{
	return skip_bloom_header(rdb) && skip_list(rdb, skip_bloom_layer);
}

static bool
skip_chunked_bloom_layer(struct rdb *rdb)
{
	return rdb_skip_sizes(rdb, 1) && skip_chunks(rdb);
}

static bool
skip_chunked_bloom(struct rdb *rdb)
{
	return skip_bloom_header(rdb) &&
	    skip_list(rdb, skip_chunked_bloom_layer);
}

static bool
skip_count_min_sketch(struct rdb *rdb)
{
	uint64_t width;
	uint64_t depth;
	uint64_t bytes;

	return rdb_take_size(rdb, &width) && rdb_take_size(rdb, &depth) &&
	    rdb_skip_sizes(rdb, 1) &&
	    !__builtin_mul_overflow(width, depth, &bytes) &&
	    !__builtin_mul_overflow(bytes, NUMBER_BYTES, &bytes) &&
	    rdb_skip_bytes(rdb, bytes);
}

static bool
skip_top_item(struct rdb *rdb)
{
	return rdb_skip_string(rdb) && rdb_skip_sizes(rdb, 1);
}

static bool
skip_top_k(struct rdb *rdb)
{
	return rdb_skip_sizes(rdb, 4) && rdb_skip_bytes(rdb, NUMBER_BYTES) &&
	    skip_list(rdb, skip_top_item) && rdb_skip_string(rdb);
}

static bool
skip_cuckoo(struct rdb *rdb)
{
	return rdb_skip_sizes(rdb, 6) && skip_list(rdb, skip_chunks);
}

static const struct rdb_foreign types[] = {
    {RDB_OF_REDIS, 28, "array", skip_array},
    {RDB_OF_VALKEY, 23, "path hash", skip_path_hash},
    {RDB_OF_DRAGONFLY, 33, "Bloom filter", skip_bloom},
    {RDB_OF_DRAGONFLY, 34, "Bloom filter", skip_chunked_bloom},
    {RDB_OF_DRAGONFLY, 35, "count-min sketch", skip_count_min_sketch},
    {RDB_OF_DRAGONFLY, 36, "top-k", skip_top_k},
    {RDB_OF_DRAGONFLY, 37, "cuckoo filter", skip_cuckoo},
    {RDB_OF_DRAGONFLY, 64, "cron job", skip_cron_job}, /* KeyDB's */
};

const struct rdb_foreign *
rdb_foreign_find(enum rdb_product product, uint8_t number)
{
	for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++)
		if (types[i].product == product && types[i].number == number)
			return &types[i];
	return NULL;
}

/*
 * rdb_foreign - the types of other servers that have no counterpart here.
 *
 * An RDB file does not give the size of a value, so only one of a known layout
 * can be skipped.
 */
#ifndef COMMON_PROTOCOLS_RDB_RDB_FOREIGN_H
#define COMMON_PROTOCOLS_RDB_RDB_FOREIGN_H

#include "common/protocols/rdb/rdb.h"
#include "common/protocols/rdb/rdb_types.h"

struct rdb_foreign {
	enum rdb_product product;
	uint8_t number;
	const char *name;
	bool (*skip)(struct rdb *rdb); /* false on malformed input */
};

/* Returns NULL unless the product has such a type. */
const struct rdb_foreign *
rdb_foreign_find(enum rdb_product product, uint8_t number);

#endif

/*
 * type_resp - the table of each type for the Redis commands that accept any
 * type.
 *
 * The file with the commands of a type defines its table. OBJECT ENCODING
 * reports the encoding that Redis would choose with its default settings,
 * because clients and test suites expect these names.
 */
#ifndef FRONTEND_REDIS_COMMANDS_TYPE_RESP_H
#define FRONTEND_REDIS_COMMANDS_TYPE_RESP_H

#include <stdbool.h>
#include <stdint.h>

#include "common/engine/types/packed.h"
#include "common/engine/types/value_type.h"

#define TYPE_READ_WORDS_MAX 4

/* An encoding of small values, and the values that it accepts. */
struct compact_encoding {
	const char *name; /* NULL: unused */
	uint32_t count_max;
	uint32_t bytes_max; /* of the value, as a listpack; 0: any */
	bool (*accepts)(const struct element *element); /* NULL: all */
};

#define TYPE_COMPACT_ENCODINGS_MAX 2

struct type_resp {
	/* The command that reads a collection, without its key: KV.LIST. */
	const char *read_all[TYPE_READ_WORDS_MAX];
	const char *encoding;
	/* The first that accepts a value takes precedence over `encoding`. */
	struct compact_encoding compact[TYPE_COMPACT_ENCODINGS_MAX];
};

#define TYPE(type, number, module, name) \
	extern const struct type_resp module##_resp;
ELEMENT_ENCODINGS(TYPE)
#undef TYPE

/* Takes the type of an entry. Strings and opaque values share a row. */
static inline const struct type_resp *
type_resp(enum value_type type)
{
	static const struct type_resp bytes = {.encoding = "raw"};
	static const struct type_resp *const tables[] = {
#define TYPE(type, number, module, name) [type] = &module##_resp,
	    ELEMENT_ENCODINGS(TYPE)
#undef TYPE
	};

	return value_type_is_collection(type) ? tables[type] : &bytes;
}

/* The default of hash-, set- and zset-max-listpack-value. */
#define LISTPACK_VALUE_BYTES_MAX 64

static inline bool
type_resp_fits_listpack(const struct element *element)
{
	return element->member.size <= LISTPACK_VALUE_BYTES_MAX &&
	    element->value.size <= LISTPACK_VALUE_BYTES_MAX;
}

#endif

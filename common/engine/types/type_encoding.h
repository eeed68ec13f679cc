/*
 * type_encoding - the table of operations of each collection type in the
 * encoding layer.
 *
 * A write to a collection is logged as a mutation: an operation number and its
 * elements, comparable to a merge operand of RocksDB. The table defines which
 * mutations are valid for a type, and how its elements are ordered in a tree.
 * hash.c, set.c, sorted_set.c, list.c and stream.c define one table each.
 *
 * The functions are part of the format (FORMAT.md), and must never change.
 */
#ifndef COMMON_ENGINE_TYPES_TYPE_ENCODING_H
#define COMMON_ENGINE_TYPES_TYPE_ENCODING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/arena.h"
#include "common/base/buffer.h"
#include "common/engine/types/packed.h"
#include "common/engine/types/value_type.h"

struct ordered_change;

/* The operation number has four bits. */
#define MUTATION_OPS 16u
#define MUTATION_VARIANTS 2u

/* How a mutation uses its key. Permissions are checked against this. */
enum mutation_access {
	MUTATION_READ = 1,
	MUTATION_WRITE,
	MUTATION_READ_WRITE, /* the reply reveals old contents */
	MUTATION_OVERWRITE, /* a write that can discard what the key holds */
};

#define MUTATION_NO_EVENT ""

/*
 * The Redis command that is equivalent to a mutation. Tables initialize it by
 * position, so that the compiler reports a missing field.
 */
struct mutation_command {
	const char *name;
	enum mutation_access access;
	const char *event; /* the keyspace event, or MUTATION_NO_EVENT */
};

/* One operation of one type. */
struct mutation_op {
	/* Without a name, the type lacks the operation. */
	struct mutation_command command;
	/* The first variant with one of its flags set replaces that command. */
	struct {
		uint32_t flags;
		struct mutation_command command;
	} variants[MUTATION_VARIANTS];
	/* Bounds what it adds: mutation_growth.h. Every operation has one. */
	uint64_t (*growth)(struct slice mutation);
	/* The command that a user must be allowed to run, if it is another. */
	const char *permission;
	/* The elements are independent, so a long mutation can be split. */
	bool is_splittable;
	/* Its first element holds arguments, which each part repeats. */
	bool has_argument_element;
	/* Consumers remove items with it: common/engine/command/growth.h. */
	bool drains;
	/* Only the server's own workers may send it. */
	bool is_internal;
	/* The format features that it needs, as elements_rules() has them. */
	unsigned features;
	/* The rest is for ordered types. */
	bool edits_middle; /* scripts track such edits: overlay_private.h */
	uint64_t elements_min;
	uint64_t elements_max;
	/* Bytes that may follow an element that exceeds ELEMENTS_BYTES_MAX. */
	size_t extra_bytes_max;
};

struct type_encoding {
	struct mutation_op ops[MUTATION_OPS];
	char event_class; /* a letter of notify-keyspace-events */

	/* Ordered types. A function may be NULL if it has nothing to do. */
	uint32_t append_flags; /* make ORDERED_PUT add at the end */
	/* Checks a mutation of `count` elements beyond what `ops` defines. */
	bool (*is_valid)(const struct ordered_change *change, uint64_t count);
	/* Implements ordered_fix_time(). */
	bool (*fix_time)(const struct ordered_change *change, uint64_t now_ms,
	    struct buffer *out);

	/* Types with a tree_key. */
	int (*compare)(const struct element *a, const struct element *b);
	/* Returns a short key that is greater than `a`, and at most `b`. */
	struct element (*separator)(const struct element *a,
	    const struct element *b, struct arena *memory);
	/* Returns the key of the leaf that begins with the first element. */
	struct element (*first_key)(const struct element *first);

	/* Types with a trailer. */
	bool (*is_trailer)(const struct element *element);
	/*
	 * Appends the trailer of a value to which `count` elements were added,
	 * and nothing else was done. `last` is NULL if there are none.
	 */
	void (*derive_trailer)(
	    const struct element *last, uint64_t count, struct buffer *out);
	/* Encodes the mutation that gives a value this trailer. */
	void (*restore_trailer)(
	    const struct element *trailer, struct buffer *mutation);

	/*
	 * Types with records: appends a consistent set of records, made from
	 * those that are left among `elements`.
	 */
	void (*repair_records)(struct slice elements, struct buffer *out);
};

#define TYPE(type, number, module, name) \
	extern const struct type_encoding module##_encoding;
ELEMENT_ENCODINGS(TYPE)
#undef TYPE

/* Accepts any number: other types than collections have an empty table. */
static inline const struct type_encoding *
type_encoding(enum value_type type)
{
	static const struct type_encoding none;
	static const struct type_encoding *const tables[] = {
#define TYPE(type, number, module, name) [type] = &module##_encoding,
	    ELEMENT_ENCODINGS(TYPE)
#undef TYPE
	};

	return value_type_is_collection(type) ? tables[type] : &none;
}

/* Returns the operation of a mutation. It is zeroed if the type lacks it. */
const struct mutation_op *mutation_op_of(struct slice mutation);

/*
 * Both return the equivalent command. For a malformed mutation that is a
 * command of hashes, because permissions are checked before validity.
 */
const struct mutation_command *mutation_command_of(struct slice mutation);
const struct mutation_command *
mutation_command_find(enum value_type type, unsigned op, uint8_t flags);

#endif

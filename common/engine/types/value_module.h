/*
 * value_module - the table of a module, which gives meaning to the values of
 * one opaque type (opaque.h). common/engine/types/README.md explains how to add
 * one.
 *
 * A payload is the value without its header. The functions that produce one
 * must produce a valid one. They return INVALID, with the reason, on bad input.
 *
 * Threads  Pure.
 */
#ifndef COMMON_ENGINE_TYPES_VALUE_MODULE_H
#define COMMON_ENGINE_TYPES_VALUE_MODULE_H

#include <stdbool.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/engine/types/value_type.h"

#define TYPE(type, number, module, name) \
	enum {                           \
		type = (number)          \
	};
#include "common/engine/types/opaque_types.def"
#undef TYPE

struct value_module {
	/* Returns a whole value. A user needs this command to see values. */
	const char *read_command;
	/* Stores a whole value. It names the change in watches and events. */
	const char *write_command;
	/* Judges a payload that a client has sent as it is. */
	enum status (*check)(struct slice payload, struct error *err);

	/* The JSON form is one member. Both functions work on its value. */
	const char *json_member;
	void (*append_json)(struct buffer *out, struct slice payload);
	enum status (*read_json)(
	    struct slice text, struct buffer *payload, struct error *err);

	/*
	 * The RDB form is the value of a Redis module that saves one string. It
	 * is written as the payload, with `rdb_encoding`. The encodings from
	 * that to `rdb_encoding_max` are read.
	 */
	unsigned rdb_encoding;
	unsigned rdb_encoding_max;
	enum status (*read_rdb)(unsigned encoding, struct slice saved,
	    struct buffer *payload, struct error *err);
};

/* Returns NULL unless the type has a row in opaque_types.def. */
const struct value_module *value_module(enum value_type type);

/* Finds an opaque type by its JSON member. Returns false if there is none. */
bool value_module_find(struct slice json_member, enum value_type *out);

/*
 * Returns true if `value` is an inline value of `type`, and this release knows
 * that type. Only the header is examined.
 */
bool value_is_known(enum value_type type, struct slice value);

#endif

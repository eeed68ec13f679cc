/*
 * key_spec - which arguments of a command are keys, and how the command uses
 * them. Each row of redis_commands.def has up to KEY_SPECS_MAX specifications,
 * the same ones that COMMAND reports. Argument 0 is the command's name.
 */
#ifndef COMMON_PROTOCOLS_COMMANDS_KEY_SPEC_H
#define COMMON_PROTOCOLS_COMMANDS_KEY_SPEC_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"

#define KEY_SPECS_MAX 3

/* How a command uses a key. COMMAND reports these flags in this order. */
enum resp_use {
	USE_RO = 1 << 0,
	USE_RW = 1 << 1,
	USE_OW = 1 << 2,
	USE_RM = 1 << 3,
	USE_ACCESS = 1 << 4,
	USE_UPDATE = 1 << 5,
	USE_INSERT = 1 << 6,
	USE_DELETE = 1 << 7,
	USE_VARIABLE = 1 << 8, /* depends on the other arguments */
	USE_NOT_KEY = 1 << 9, /* not a key, but it has a hash slot */
	/* COMMAND does not report the remaining flags. */
	USE_NO_CREATE = 1 << 10, /* a write, or WATCH, never creates the key */
	/* Needs both key permissions, although Redis's flags imply only one. */
	USE_READ_WRITE = 1 << 11,
	USE_INCREMENTED = 1 << 12, /* needs both with the option INCR */
	USE_BIT_FIELDS = 1 << 13, /* is written unless all operations are GET */
	/* These options may need a script worker: resp_conditional.h. */
	USE_COMPARED = 1 << 14, /* by IFEQ or IFNE */
	USE_COMBINED = 1 << 15, /* by the operator in argument 1 */
};

enum key_spec_form {
	SPEC_NONE,
	SPEC_PREFIX, /* names no key, but uses all with argument 1 as prefix */
	SPEC_RANGE, /* from `index` to `last` */
	/* In the remaining forms, the positions depend on the arguments. */
	SPEC_COUNTED, /* the keys follow their number, which is at `index` */
	SPEC_STREAMS, /* the first half of the arguments after STREAMS */
	SPEC_GEO_STORE, /* after the last STORE or STOREDIST */
	SPEC_GEO_STOREDIST, /* the same key; COMMAND reports both keywords */
	SPEC_SORT_PATTERNS, /* names no key, but BY and GET can reach any */
	SPEC_SORT_STORE, /* after the last STORE that is not an operand */
};

struct key_spec {
	uint16_t uses; /* enum resp_use */
	uint8_t form; /* enum key_spec_form */
	uint8_t index; /* for a keyword: where clients start to search for it */
	int8_t last; /* if negative, counted from the end */
	uint8_t step;
};

/*
 * The positions of a call's keys: from `first` up to, not including, `end`,
 * and sometimes one elsewhere.
 */
struct resp_keys {
	uint32_t first;
	uint32_t end;
	uint32_t step;
	uint32_t other; /* 0: none */
};

/* Returns true if the argument at `index` is a key. */
static inline bool
resp_keys_have(const struct resp_keys *keys, uint32_t index)
{
	return (index > 0 && index == keys->other) ||
	    (index >= keys->first && index < keys->end &&
		(index - keys->first) % keys->step == 0);
}

/* Returns the index of the next key after `last` (0 to start), or 0 if none. */
static inline uint32_t
resp_keys_next(const struct resp_keys *keys, uint32_t last)
{
	uint32_t next = last < keys->first ? keys->first
	    : last < keys->end             ? last + keys->step
					   : keys->end;

	if (keys->other > last && (next >= keys->end || keys->other < next))
		return keys->other;
	return next < keys->end ? next : 0;
}

/*
 * Finds the keys of a call. `specs` has KEY_SPECS_MAX elements. The arguments
 * need not be valid.
 */
struct resp_keys key_specs_find(const struct key_spec *specs,
    const struct slice *arguments, uint32_t count);

/* Returns how a call uses the key at `index`. */
unsigned key_specs_uses(const struct key_spec *specs,
    const struct slice *arguments, uint32_t count, uint32_t index);

/* Returns true for the word IFEQ or IFNE. */
bool resp_is_comparison(struct slice word);

/* Returns true if one of those is among the options of a SET. */
bool resp_has_comparison(const struct slice *arguments, uint32_t count);

#endif

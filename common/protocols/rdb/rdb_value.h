/*
 * rdb_value - reads a value in RDB format, as in a file or a DUMP: any encoding
 * of our types that Redis up to 8.12, Valkey up to 9.2 or Dragonfly writes.
 *
 * The result is a string, an inline opaque value, or a sequence of mutations
 * (elements.h) that build a collection. So a value may be larger than memory.
 *
 * Failure    Malformed input is corruption.
 * Ownership  One struct, zeroed except for its limits, reads any number of
 *            values.
 */
#ifndef COMMON_PROTOCOLS_RDB_RDB_VALUE_H
#define COMMON_PROTOCOLS_RDB_RDB_VALUE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/engine/types/packed.h"
#include "common/engine/types/value_type.h"
#include "common/protocols/rdb/dump_stream.h"
#include "common/protocols/rdb/rdb.h"
#include "common/protocols/rdb/rdb_templates.h"
#include "common/protocols/rdb/rdb_types.h"
#include "common/protocols/rdb/redis_pack.h"

struct rdb_value {
	size_t bytes_max; /* of a string, and of an element */
	uint64_t now_ms; /* fields that have expired by then are left out */
	/* Unless 0, field deadlines are capped below it and delayed by it. */
	uint64_t hold_ms;
	enum rdb_product product; /* that has written the value */
	struct rdb_templates templates; /* of the file */

	/* The current value. */
	enum value_type type;
	bool is_over; /* all of it was read */
	bool is_empty; /* and there was nothing: Redis has no such key */
	uint64_t timed_fields; /* fields with a deadline, so far */
	uint64_t timed_members; /* of a set, whose deadlines are dropped */
	struct error refusal; /* why its module refuses it; otherwise OK */

	/* Its own. */
	const struct rdb_form *form; /* NULL for a module's value */
	uint64_t module_id;
	uint64_t left; /* elements, or packs, that were not begun */
	uint64_t first_ms; /* from when times of fields count */
	struct buffer bytes; /* of the current pack or element */
	struct buffer timed; /* the current value, after its deadline */
	struct slice names; /* of a template, that have no value yet */
	struct buffer inline_names; /* of a DUMP's template */
	bool is_in_pack;
	struct redis_pack pack;
	char numbers[3][DECIMAL_BYTES_MAX];
	uint8_t score[SCORE_BYTES];
	struct dump_stream stream;
	struct element element; /* that had no room in the last list ... */
	bool is_waiting; /* ... if there is one */
	uint64_t lists; /* that were begun */
	uint64_t count; /* elements in them */
	bool is_ended; /* there is no further element */
	struct stream_state
	    made; /* what the lists so far have made of a stream */
};

void rdb_value_deinit(struct rdb_value *value);

/* Begins one whose type has this number; false: there is no such type. */
bool rdb_value_begin(struct rdb_value *value, uint8_t number);

/* The same for RDB_MODULE, whose value begins with this ID. */
bool rdb_value_begin_module(struct rdb_value *value, uint64_t id);

/* Returns true if the current value is a hash in a form with deadlines. */
bool rdb_value_has_field_deadlines(const struct rdb_value *value);

/* Returns a field's deadline as it is to be stored, after `hold_ms`. */
uint64_t
rdb_value_field_deadline(const struct rdb_value *value, uint64_t deadline_ms);

/*
 * Appends the value, or the next mutation, which has at most `list_bytes_max`
 * unless it has a single element. Returns false on malformed input. If an
 * element exceeded `bytes_max`, rdb->large_bytes is set, and the value is
 * incomplete. So it is if `refusal` is set.
 */
bool rdb_value_next(struct rdb_value *value, struct rdb *rdb,
    size_t list_bytes_max, struct buffer *list);

/*
 * Instead of rdb_value_next(), for a collection: reads its next element into
 * value->element.
 */
enum rdb_found rdb_value_next_element(struct rdb_value *value, struct rdb *rdb);

/* Passes over what is left of it. */
bool rdb_value_skip(struct rdb_value *value, struct rdb *rdb);

#endif

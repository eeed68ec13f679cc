/*
 * json_parts - converts a large collection in JSON to a series of mutations,
 * with memory for only one of them.
 *
 * The text is cut into batches of elements, which type_json.h reads one at a
 * time. The deadlines of a hash are matched to its batches, so they must be in
 * the order of its fields, as they are in an export.
 *
 * Ownership  The text is borrowed until the last mutation.
 */
#ifndef COMMON_ENGINE_TYPES_JSON_JSON_PARTS_H
#define COMMON_ENGINE_TYPES_JSON_JSON_PARTS_H

#include "common/engine/types/json/elements_json.h"
#include "common/engine/types/stream.h"
#include "common/engine/types/value_parts.h"

#define JSON_PART_BYTES (240u << 10) /* of a mutation */

/* A collection's JSON values, each with its brackets. */
struct json_collection {
	const struct json_member *member;
	struct slice elements;
	struct slice extra; /* empty: it has none */
	size_t batch_bytes; /* of text */
};

/* Initially zeroed. */
struct json_parts {
	bool has_more;
	struct json_collection whole;
	/* The text that is left, up to and including its closing bracket. */
	struct slice elements;
	struct slice deadlines;
	uint64_t batch_count;
	struct stream_state entries; /* of the batches so far */
	struct buffer text;
	struct buffer batch; /* a mutation that replaces the value */
	struct value_parts parts; /* of the batch */
	struct buffer mutation;
};

void json_parts_deinit(struct json_parts *parts);

void json_parts_begin(
    struct json_parts *parts, const struct json_collection *collection);

/*
 * The same, after validating the whole collection. CONFLICT: its deadlines
 * cannot be matched to batches, although it may be valid.
 */
enum status json_parts_begin_checked(struct json_parts *parts,
    const struct json_collection *collection, struct error *err) MUST_CHECK;

/*
 * Returns the next mutation while `has_more` is set, borrowed until the next
 * call. Fails as json_parts_begin_checked() would.
 */
enum status json_parts_next(
    struct json_parts *parts, struct slice *out, struct error *err) MUST_CHECK;

#endif

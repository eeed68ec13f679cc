/*
 * resp_streams - what the commands on streams share, and those that wait for
 * entries need.
 */
#ifndef FRONTEND_REDIS_COMMANDS_STREAMS_RESP_STREAMS_H
#define FRONTEND_REDIS_COMMANDS_STREAMS_RESP_STREAMS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/engine/types/stream.h"
#include "frontend/redis/commands/collections/resp_ordered.h"
#include "frontend/redis/commands/replies/resp_ranges.h"
#include "common/protocols/resp/resp_stream_id.h"

/* Parses the ID at argument `index`. Returns false after writing the error. */
bool resp_take_stream_id(struct resp_call *call, uint32_t index,
    uint64_t number, struct stream_id *out);

/* Parses a bound of an interval: -, +, an id, or an exclusive one after (. */
bool resp_take_stream_bound(
    struct resp_call *call, uint32_t index, bool is_end, struct stream_id *out);

/* Opens the stream at argument `index`, as resp_open_ordered() does. */
bool resp_open_stream(
    struct resp_call *call, uint32_t index, struct value_tree *out);

#define RESP_ERROR_STREAM_ID \
	"ERR Invalid stream ID specified as stream command argument"

void resp_write_stream_id(struct buffer *out, struct stream_id id);

/* Writes [id, [field, value, ...]]. */
resp_element_writer resp_write_stream_entry;

/*
 * Writes an array of entries of the stream at argument `index`. Fails as
 * resp_write_range() does, for a reply that begins at offset `mark`.
 */
bool
resp_write_stream_entries(struct resp_call *call, uint32_t index, size_t mark,
    const struct value_tree *stream, const struct tree_range *range);

/* XREAD: reading the entries after given IDs */

struct resp_stream_read {
	int64_t count; /* of entries in each stream; 0: all */
	int64_t
	    block_ms; /* how long it may wait, 0: for ever; -1: not at all */
	uint32_t first; /* the argument that is the first key */
	uint32_t streams; /* how many there are; their ids follow them */
};

/* Takes its arguments; false after it has written an error. */
bool
resp_take_stream_read(struct resp_call *call, struct resp_stream_read *out);

/* The entries of a stream after an ID. */
struct resp_stream_entries {
	/* That of the argument; for $ the last that the stream had. */
	struct stream_id behind;
	struct value_tree stream;
	struct tree_range range; /* empty if there is nothing */
};

/*
 * Looks into each stream: as many as there are, in the order of arguments, or
 * NULL after it has written an error, or when resp_unread() says what to do.
 * *found is how many have something. They stay until the call is over.
 */
struct resp_stream_entries *resp_find_stream_news(struct resp_call *call,
    const struct resp_stream_read *read, uint32_t *found);

/* Writes them as XREAD does; `found` is not 0. */
enum answer resp_write_stream_news(struct resp_call *call,
    const struct resp_stream_read *read, const struct resp_stream_entries *news,
    uint32_t found);

/* XREAD as far as it does not wait: in a MULTI and in scripts that is all. */
enum answer resp_read_streams(struct resp_call *call);

/* Returns the first argument from `first` on that is not an id, or `end`. */
uint32_t resp_skip_stream_ids(
    const struct resp_call *call, uint32_t first, uint32_t end);

/*
 * Appends the ids in these arguments, which are valid. If they are sorted, the
 * parts of a long mutation rewrite different nodes of the stream.
 */
void resp_append_stream_ids(const struct resp_call *call, uint32_t first,
    uint32_t end, bool sorts, struct buffer *mutation);

#endif

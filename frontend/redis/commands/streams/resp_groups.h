/*
 * resp_groups - what the commands on consumer groups share.
 *
 * Redis reports a missing key or group before most syntax errors. So a write
 * with such an error runs again as a read, which looks for the group first.
 *
 * Failure    Functions that return bool return false after they have written an
 *            error, or when resp_unread() has the answer.
 */
#ifndef FRONTEND_REDIS_COMMANDS_STREAMS_RESP_GROUPS_H
#define FRONTEND_REDIS_COMMANDS_STREAMS_RESP_GROUPS_H

#include "common/engine/types/group_change.h"
#include "common/engine/types/stream_groups.h"
#include "frontend/redis/commands/streams/resp_streams.h"

/* The error messages for a missing key or group. */
enum group_error {
	GROUP_ERROR_KEY_OR_GROUP,
	GROUP_ERROR_XREADGROUP,
	GROUP_ERROR_XGROUP,
};

void resp_write_group_error(enum group_error error,
    const struct group_outcome *outcome, struct buffer *out);

/* A stream and one of its groups. Must not be copied. */
struct resp_group {
	struct value_tree stream;
	struct group_record record;
	enum group_status status;
	uint32_t key_index;
};

/* Opens the key at an argument. A missing key or group only sets `status`. */
bool resp_find_group(struct resp_call *call, uint32_t key_index,
    struct slice name, struct resp_group *out);

/* Writes the error if the key or the group is missing. */
bool resp_require_group(struct resp_call *call, const struct resp_group *group,
    enum group_error error);

/* Returns the time by which idle times are measured. */
uint64_t resp_group_time(const struct resp_call *call);

/* The effect that XREADGROUP with > would have on a stream. */
struct group_poll {
	uint64_t backlog; /* undelivered entries; UINT64_MAX: it would fail */
	bool touches_consumer; /* creates it, or refreshes its seen-time */
};

enum status
resp_poll_group(const struct tree *stream, const struct group_change *change,
    uint64_t now_ms, struct group_poll *out, struct error *err) MUST_CHECK;

/* Writes the "groups" of XINFO STREAM FULL; `count_max` 0 is unlimited. */
enum status
resp_write_groups_in_full(struct resp_call *call, const struct tree *stream,
    uint64_t count_max, struct error *err) MUST_CHECK;

/* XREADGROUP */

struct group_read {
	struct group_change change; /* without the id of a stream */
	int64_t block_ms; /* 0: forever; -1: it does not block */
	uint32_t first; /* the argument that is the first key */
	uint32_t streams; /* their ids follow them */
	bool has_history; /* some id is not > */
};

bool resp_parse_group_read(struct resp_call *call, struct group_read *out);

/* Queues the command. In a read, writes its error or its empty reply. */
enum answer
resp_read_group(struct resp_call *call, const struct group_read *read);

/* Returns true if the command would change nothing in this worker's view. */
bool resp_group_read_is_empty(
    const struct resp_call *call, const struct group_read *read);

#endif

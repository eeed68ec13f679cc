/*
 * logged_query - a read that its batch answers, on its way into that batch
 * (../README.md, "Reads between writes").
 */
#ifndef FRONTEND_CORE_SESSION_LOGGED_QUERY_H
#define FRONTEND_CORE_SESSION_LOGGED_QUERY_H

#include "common/engine/command/command.h"
#include "common/engine/command/reply.h"
#include "common/engine/types/key_query.h"

struct logged_query {
	bool is_required; /* as in struct key_query */
	bool needs_trial; /* the read must also run on the current state */
	/* Set by the read. It has no query unless command_is_query(). */
	struct command command;
	size_t reply_bytes_max; /* if the query gets an answer */
	uint8_t bytes[KEY_QUERY_BYTES_MAX];
};

static inline void
logged_query_init(struct logged_query *query, bool is_required)
{
	query->is_required = is_required;
	query->needs_trial = false;
	query->command = (struct command){.op = COMMAND_CHECK};
	query->reply_bytes_max = 0;
}

/* Returns the answer in the result of a query's group; empty if it has none. */
static inline struct slice
logged_query_answer(const struct reply_group *group, struct reply_cursor cursor)
{
	struct reply_command result;

	return group->result == GROUP_APPLIED &&
		reply_cursor_next_command(&cursor, &result) && result.has_old
	    ? result.old
	    : SLICE_EMPTY;
}

#endif

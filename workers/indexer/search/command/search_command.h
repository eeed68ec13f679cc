/*
 * search_command - runs one command that reads an index.
 *
 * The owner prepares the command, and then takes its snapshot once the index is
 * up to date, unless it needs none. It then calls search_command_step() until
 * that returns true. The reply is valid if the budget has no error.
 *
 * Parsing and each step can take any time, so both pause when the turn is over.
 * To end a paused command, fail its budget, and resume it until it returns.
 */
#ifndef WORKERS_INDEXER_SEARCH_COMMAND_SEARCH_COMMAND_H
#define WORKERS_INDEXER_SEARCH_COMMAND_SEARCH_COMMAND_H

#include "workers/indexer/search/reply/search_reply.h"
#include "common/protocols/search/search_message.h"

struct cursors;
struct fiber;
struct search_command;

struct command_type {
	size_t state_bytes;
	bool needs_snapshot;
	void (*parse)(struct search_command *command, struct arguments *args);
	bool (*step)(struct search_command *command);
	void (*deinit)(struct search_command *command); /* or NULL */
};

extern const struct command_type ft_search;
extern const struct command_type ft_aggregate;
extern const struct command_type ft_cursor;
extern const struct command_type ft_tagvals;

/* The time that a command may run without interruption. */
struct command_turn {
	struct fiber *fiber; /* on which the owner calls the functions below */
	uint64_t pause_ns; /* from then on, they pause that fiber */
};

/* Everything here is borrowed until search_command_deinit(). */
struct command_setup {
	const struct command_type *type;
	const struct search_request *request;
	const struct index_definition *definition;
	const struct analyzer *analyzer;
	uint64_t index_hash; /* identifies the index, for cursors */
	struct source *source;
	const struct clock *clock;
	uint64_t begun_ms;
	uint64_t parsed_ms; /* used up by the earlier queries of its MULTI */
	struct query_memory *memory;
	size_t *request_bytes; /* as in the budget */
	const struct command_turn *turn; /* NULL: it never pauses */
	struct match_scratch *scratch;
	struct cursors *cursors;
	void *context; /* for a type that the owner defines */
};

/* Must not move after search_command_init(). */
struct search_command {
	struct command_setup setup;
	struct query_budget budget;
	struct query query;
	struct snapshot snapshot;
	struct search_reply reply;
	void *state; /* of its type */
	bool is_parsed;
	uint64_t parse_ms; /* without the pauses */
};

/* Parses the arguments. */
void search_command_init(
    struct search_command *command, const struct command_setup *setup);
void search_command_deinit(struct search_command *command);

/* Takes one segment or one document. Returns true at the end, or on failure. */
bool search_command_step(struct search_command *command);

#endif

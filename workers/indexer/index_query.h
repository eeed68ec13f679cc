/*
 * index_query - one command of a request: its index, and its reply or error.
 */
#ifndef WORKERS_INDEXER_INDEX_QUERY_H
#define WORKERS_INDEXER_INDEX_QUERY_H

#include "workers/indexer/search/command/search_command.h"
#include "workers/indexer/index_work.h"

/* The owner sets the first member, and zeroes the rest. Must not move. */
struct index_query {
	const struct search_request *request;
	struct index *index; /* NULL unless `command` is prepared */
	struct index *answering; /* that index, or its stand-in */
	struct index_definition definition; /* which notes `field_end` */
	unsigned field_end;
	struct search_command command;
	bool is_ready; /* its index can answer in this turn */
	uint64_t snapshot_after_ms;
	bool has_reply;
	struct buffer reply;
};

/* Parses the command. It completes `setup` from the index and the request. */
void index_query_prepare(
    struct index_query *query, struct index *index, struct command_setup setup);
void index_query_deinit(struct index_query *query);

/* Chooses `answering`. Call it in each turn until the snapshot is taken. */
void index_query_choose_index(struct index_query *query);

bool index_query_needs_snapshot(const struct index_query *query);
void index_query_take_snapshot(struct index_query *query, uint64_t waited_ms);

/*
 * Takes the reply or the error of a command that has ended. Returns false if
 * the error may pass, so that the request should be sent again.
 */
bool index_query_finish(struct index_query *query);

/* These end the query with an error. `following` is that of the last round. */
void index_query_fail(
    struct index_query *query, const char *prefix, const char *text);
void index_query_fail_loading(
    struct index_query *query, const struct error *following);

#endif

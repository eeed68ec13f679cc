/* FT.AGGREGATE. The reply first collects the rows in the form of cursors.h. */
#include "common/codec/append.h"
#include "workers/indexer/search/aggregate/pipeline.h"
#include "workers/indexer/search/command/cursors.h"
#include "workers/indexer/search/query/query_parser.h"

struct aggregation {
	struct pipeline pipeline;
	bool has_cursor;
	struct cursor_options cursor;
	struct cursor_rows unread;
	uint64_t row_count;
};

static void
parse_cursor(struct cursor_options *cursor, struct arguments *args)
{
	for (;;) {
		if (arguments_accept(args, "COUNT"))
			cursor->count =
			    arguments_take_count(args, "COUNT", 0, INT64_MAX);
		else if (arguments_accept(args, "MAXIDLE"))
			cursor->idle_ms =
			    arguments_take_count(args, "MAXIDLE", 0, INT64_MAX);
		else
			break;
	}
	if (cursor->count == 0)
		cursor->count = CURSOR_COUNT_DEFAULT;
	if (cursor->idle_ms == 0 || cursor->idle_ms > CURSOR_IDLE_MS_MAX)
		cursor->idle_ms = CURSOR_IDLE_MS_MAX;
}

static void
parse(struct search_command *command, struct arguments *args)
{
	static const char *const unsupported[] = {"WITHSCHEMA", "FORMAT", NULL};
	struct slice text = arguments_take(args, "the query");
	struct aggregation *state = command->state;
	bool adds_scores = false;

	pipeline_init(&state->pipeline, &command->query);
	while (arguments_remain(args) &&
	    budget_yield(&command->budget, BUDGET_LOOKUP_STEPS)) {
		if (arguments_accept(args, "ADDSCORES")) {
			adds_scores = true;
		} else if (arguments_accept(args, "WITHCURSOR")) {
			state->has_cursor = true;
			parse_cursor(&state->cursor, args);
		} else if (!pipeline_take_step(&state->pipeline, args) &&
		    !query_take_option(&command->query, args)) {
			arguments_refuse(args, unsupported);
		}
	}
	query_parse(&command->query, text);
	pipeline_prepare(&state->pipeline, &command->snapshot, adds_scores);
}

static void
collect_row(struct search_command *command, struct aggregation *state)
{
	struct search_reply *reply = &command->reply;
	struct buffer *rows = &reply->bytes;
	uint8_t *header;

	if (++state->row_count > QUERY_RESULTS_MAX)
		budget_fail(reply->budget, "ERR a query has at most %u results",
		    QUERY_RESULTS_MAX);
	u64_append(rows, 0);
	reply_begin_map(reply);
	row_write(&state->pipeline.row, reply);
	header = rows->data + rows->start + reply->map_offset -
	    CURSOR_ROW_HEADER_BYTES;
	u32_store(header, (uint32_t)reply->pair_count);
	u32_store(header + sizeof(uint32_t),
	    (uint32_t)(buffer_size(rows) - reply->map_offset));
	if (reply_reserve(reply, 0) && state->has_cursor &&
	    state->row_count > state->cursor.count) {
		size_t size = (size_t)(rows->data + rows->end - header);

		cursor_rows_add(
		    &state->unread, command, slice_of(header, size));
		rows->end -= size;
	}
}

static void
finish(struct search_command *command, struct aggregation *state)
{
	uint64_t total = pipeline_total(&state->pipeline);
	struct buffer collected = command->reply.bytes;

	command->reply.bytes = (struct buffer){0};
	cursors_write_rows(&command->reply, buffer_slice(&collected), total);
	if (state->has_cursor)
		cursors_open(command, &state->unread, total, &state->cursor);
	buffer_deinit(&collected);
}

static bool
step(struct search_command *command)
{
	struct aggregation *state = command->state;

	if (pipeline_advance(&state->pipeline))
		collect_row(command, state);
	if (state->pipeline.has_ended)
		finish(command, state);
	return state->pipeline.has_ended;
}

static void
deinit(struct search_command *command)
{
	struct aggregation *state = command->state;

	cursor_rows_deinit(&state->unread);
	pipeline_deinit(&state->pipeline);
}

const struct command_type ft_aggregate = {
    sizeof(struct aggregation), true, parse, step, deinit};

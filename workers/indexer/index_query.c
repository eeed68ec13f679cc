#include "workers/indexer/index_query.h"

#include <inttypes.h>

#include "common/protocols/resp/resp_writer.h"
#include "workers/indexer/index_commands.h"

/* A shorter wait is that of any query, for the last few writes. */
#define NOTABLE_WAIT_MS 20U

static const struct command_type *const types[SEARCH_VERB_COUNT] = {
    [SEARCH_SEARCH] = &ft_search,
    [SEARCH_AGGREGATE] = &ft_aggregate,
    [SEARCH_CURSOR_READ] = &ft_cursor,
    [SEARCH_CURSOR_DEL] = &ft_cursor,
    [SEARCH_INFO] = &ft_info,
    [SEARCH_TAGVALS] = &ft_tagvals,
    [SEARCH_DOCUMENTS] = &list_documents,
};

static void
set_answering(struct index_query *query, struct index *index)
{
	if (query->answering != NULL)
		query->answering->command_count--;
	query->answering = index;
	if (index != NULL)
		index->command_count++;
}

void
index_query_prepare(
    struct index_query *query, struct index *index, struct command_setup setup)
{
	query->index = index;
	index->command_count++;
	set_answering(query, index);
	query->definition = index->definition;
	query->definition.field_end = &query->field_end;
	setup.type = types[query->request->verb];
	setup.request = query->request;
	setup.definition = &query->definition;
	setup.analyzer = &index->analyzer;
	setup.index_hash = index->cursor_hash;
	setup.context = index;
	search_command_init(&query->command, &setup);
}

static void
release_command(struct index_query *query)
{
	if (query->index == NULL)
		return;
	search_command_deinit(&query->command);
	query->index->command_count--;
	query->index = NULL;
	set_answering(query, NULL);
}

void
index_query_deinit(struct index_query *query)
{
	release_command(query);
	buffer_deinit(&query->reply);
}

static bool
has_unscoped_word(const struct query_node *node)
{
	if (node->kind == NODE_WORD || node->kind == NODE_PHRASE)
		return node->mask == NULL;
	for (node = node->children; node != NULL; node = node->next)
		if (has_unscoped_word(node))
			return true;
	return false;
}

/*
 * Returns true if the earlier index gives the same reply. Its fields have the
 * same numbers, and it has the same documents. But the words of a new TEXT
 * field count in a document's length, and match a word without a scope.
 */
static bool
is_answered_by(const struct index_query *query, const struct index *earlier)
{
	const struct index_definition *definition = &query->definition;
	const struct query_node *root = query->command.query.root;
	bool adds_text = false;

	for (size_t i = earlier->definition.field_count;
	     i < definition->field_count; i++)
		adds_text |= definition->fields[i].type == FIELD_TEXT;
	return query->field_end <= earlier->definition.field_count &&
	    !(adds_text &&
		(query->command.snapshot.needs_lengths ||
		    (root != NULL && has_unscoped_word(root))));
}

void
index_query_choose_index(struct index_query *query)
{
	struct index *earlier = index_stand_in(query->index);

	set_answering(query,
	    earlier != NULL && is_answered_by(query, earlier) ? earlier
							      : query->index);
	/* Monitoring polls FT.INFO, and must not slow an import down. */
	if (index_query_needs_snapshot(query))
		query->index->queried_ms = query->answering->queried_ms =
		    clock_monotonic_ms(&clock_system);
}

bool
index_query_needs_snapshot(const struct index_query *query)
{
	return types[query->request->verb]->needs_snapshot;
}

void
index_query_take_snapshot(struct index_query *query, uint64_t waited_ms)
{
	const struct index *index = query->answering;

	query->snapshot_after_ms = waited_ms;
	snapshot_take(
	    &query->command.snapshot, index->segments, index->segment_count);
}

/* Such a query is not too slow, and its client should retry it. */
static bool
has_mostly_waited(const struct index_query *query)
{
	return query->snapshot_after_ms >= NOTABLE_WAIT_MS &&
	    query->snapshot_after_ms > query->command.budget.timeout_ms / 2;
}

static void
take_reply(struct index_query *query)
{
	query->reply = query->command.reply.bytes;
	query->command.reply.bytes = (struct buffer){0};
	query->has_reply = true;
	release_command(query);
}

/* A damaged segment, and a lack of memory that other queries hold, pass. */
bool
index_query_finish(struct index_query *query)
{
	const struct query_budget *budget = &query->command.budget;
	enum status code = budget->error.code;
	bool has_own_text = code == STATUS_TIMEOUT || code == STATUS_LIMITED ||
	    code == STATUS_INVALID;
	bool is_damaged = code != STATUS_OK && !has_own_text &&
	    (index_report_damage(query->answering, &budget->error) ||
		snapshot_is_damaged(&query->command.snapshot));

	/* The index has missed a change, so it may have missed others too. */
	if (code == STATUS_CONFLICT)
		index_distrust(query->answering, &budget->error);
	if ((is_damaged || code == STATUS_LIMITED) && !budget_is_late(budget))
		return false;
	if (code == STATUS_OK)
		take_reply(query);
	else if (code == STATUS_TIMEOUT && has_mostly_waited(query))
		index_query_fail(query, "LOADING ",
		    "the index is 100% done, but the wait used up the TIMEOUT");
	else
		index_query_fail(
		    query, has_own_text ? "" : "ERR ", budget->error.text);
	return true;
}

void
index_query_fail(
    struct index_query *query, const char *prefix, const char *text)
{
	resp_write_error(&query->reply, "%s%s", prefix, text);
	query->has_reply = true;
	release_command(query);
}

void
index_query_fail_loading(
    struct index_query *query, const struct error *following)
{
	struct index_figures figures;
	struct error text;

	if (following->code != STATUS_OK) {
		index_query_fail(query,
		    "LOADING the indexer cannot follow the store: ",
		    following->text);
		return;
	}
	figures = index_get_figures(query->answering);
	if (figures.is_reconciling)
		error_set(&text, STATUS_BUSY,
		    "is being built: about %.0f%% done",
		    100 * figures.progress);
	else
		error_set(&text, STATUS_BUSY,
		    "has lagged behind the writes for %" PRIu64 " ms",
		    figures.lag_ms);
	index_query_fail(query, "LOADING the index ", text.text);
}

/*
 * Search indexes send no events, so the export polls the node for them. It
 * drops an index or an alias on the target only if it has seen that one on the
 * node, or with --replace if the node has another definition of that name.
 */
#include "common/base/text.h"
#include "kvctl/migrate/indexes/index_copy.h"
#include "common/client/redis/redis_client.h"
#include "kvctl/migrate/to_redis/redis_export_private.h"
#include "common/protocols/search/index_script.h"

/* A target may lack the module, or the database, and still take the keys. */
static enum status
report_refusal(struct redis_export *export, const struct listed_index *index,
    enum status status, struct error *err)
{
	if (status == STATUS_OK || failover_is_passing(status))
		return status;
	export->figures.index_conflicts += status == STATUS_CONFLICT;
	export->options.on_index_refused(index, err);
	return STATUS_OK;
}

static enum status
select_database(struct redis_export *export, const struct listed_index *index,
    struct error *err)
{
	return redis_target_select(&export->target,
	    redis_export_database(export, index->database), err);
}

static bool
has_alias(const struct index_script *script, struct slice alias)
{
	for (size_t i = script->definition_count; i < script->count; i++)
		if (slice_equal(script->commands[i].words[1], alias))
			return true;
	return false;
}

/* Deletes the aliases that `index` has lost since it was sent. */
static enum status
delete_aliases(struct redis_client *target, const struct listed_index *index,
    struct slice current, struct error *err)
{
	struct index_script before = {0};
	struct index_script now = {0};
	struct arena memory = {0};
	enum status status =
	    index_script_parse(index->script, &memory, &before, err);

	if (status == STATUS_OK)
		status = index_script_parse(current, &memory, &now, err);
	for (size_t i = before.definition_count;
	     status == STATUS_OK && i < before.count; i++) {
		struct slice alias = before.commands[i].words[1];

		if (has_alias(&now, alias))
			continue;
		redis_client_send_on(target, alias, "FT.ALIASDEL @");
		status = redis_server_expect(target, 1, err);
	}
	arena_deinit(&memory);
	return status;
}

/* `index` was sent. Deletes what the node no longer has of it. */
static enum status
delete_stale(struct redis_export *export, const struct listed_index *index,
    struct slice current, struct error *err)
{
	struct redis_client *target = export->target.client;

	if (select_database(export, index, err) != STATUS_OK)
		return err->code;
	if (current.size > 0)
		return delete_aliases(target, index, current, err);
	redis_client_send_on(target, index->name, "FT.DROPINDEX @");
	return redis_server_expect(target, 1, err);
}

static enum status
write_index(struct redis_export *export, const struct listed_index *index,
    struct error *err)
{
	bool replaces = export->options.start == EXPORT_REPLACES ||
	    index_list_find(&export->indexes.written, index).size > 0;

	if (select_database(export, index, err) != STATUS_OK)
		return err->code;
	return index_copy_write(export->target.client, index->script,
	    replaces ? INDEX_CONFLICT_REPLACES : INDEX_CONFLICT_FAILS, err);
}

/* Adds the indexes that the target then has to `written`. */
static enum status
update_target(struct redis_export *export, const struct index_list *ours,
    struct index_list *written, struct error *err)
{
	const struct export_indexes *state = &export->indexes;
	struct slice rest = buffer_slice(&state->written.bytes);
	enum status status = redis_target_check(&export->target, err);
	struct listed_index index;

	while (status == STATUS_OK && index_list_next(&rest, &index)) {
		struct slice current = index_list_find(ours, &index);

		if (!slice_equal(current, index.script))
			status = report_refusal(export, &index,
			    delete_stale(export, &index, current, err), err);
	}
	rest = buffer_slice(&ours->bytes);
	while (status == STATUS_OK && index_list_next(&rest, &index)) {
		bool is_written =
		    index_list_find(&state->written, &index).size > 0;

		if (!state->is_sent ||
		    !slice_equal(
			index.script, index_list_find(&state->seen, &index))) {
			status = write_index(export, &index, err);
			is_written |= status == STATUS_OK;
			status = report_refusal(export, &index, status, err);
		}
		if (is_written)
			index_list_add(written, &index);
	}
	return status;
}

enum status
redis_export_indexes(struct redis_export *export, struct error *err)
{
	struct export_indexes *state = &export->indexes;
	struct export_indexes next = {.is_sent = true};
	bool is_hidden = false;
	enum status status;
	bool is_current;

	if (export->options.on_index_refused == NULL)
		return STATUS_OK;
	status = index_copy_list(&export->node, export->options.database,
	    &next.seen, &is_hidden, err);
	export->figures.lacks_indexes = is_hidden;
	is_current = is_hidden ||
	    (slice_equal(buffer_slice(&next.seen.bytes),
		 buffer_slice(&state->seen.bytes)) &&
		(state->is_sent || next.seen.count == 0));
	if (status == STATUS_OK && !is_current)
		status = update_target(export, &next.seen, &next.written, err);
	if (status != STATUS_OK || is_current) {
		redis_export_indexes_deinit(&next);
		return status;
	}
	redis_export_indexes_deinit(state);
	*state = next;
	return STATUS_OK;
}

void
redis_export_indexes_deinit(struct export_indexes *indexes)
{
	index_list_deinit(&indexes->seen);
	index_list_deinit(&indexes->written);
}

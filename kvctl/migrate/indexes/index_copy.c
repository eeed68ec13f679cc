#include "kvctl/migrate/indexes/index_copy.h"

#include "common/base/text.h"
#include "common/base/word.h"
#include "common/codec/decimal.h"
#include "common/engine/command/catalog_flush.h"
#include "kvctl/migrate/indexes/index_info.h"
#include "kvctl/migrate/target/node_link.h"
#include "common/client/redis/redis_client.h"
#include "common/client/redis/redis_server.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"
#include "common/protocols/search/arguments.h"
#include "common/protocols/search/definition_compare.h"
#include "common/protocols/search/index_script.h"

struct copy {
	struct redis_client *client;
	enum index_conflict conflict;
	struct arena memory;
	struct index_script wanted;
	struct index_script found; /* on the server */
};

/* Each scan that a user may not make would be a refusal in the node's log. */
static enum status
has_had_indexes(struct node_link *link, bool *out, struct error *err)
{
	const struct frame_request request = {.opcode = FRAME_OPCODE_INFO};
	struct frame_reply reply;
	int64_t features;

	*out = false;
	if (node_link_call(link, &request, &reply, err) != STATUS_OK)
		return failover_is_passing(err->code) ? err->code : STATUS_OK;
	*out = decimal_parse(
		   frame_reply_info(&reply, "format_features"), &features) &&
	    (features & FEATURE_SEARCH) != 0;
	return STATUS_OK;
}

enum status
index_copy_list(struct node_link *link, int database, struct index_list *out,
    bool *is_hidden, struct error *err)
{
	struct catalog_bounds bounds;
	const struct command range = database < 0
	    ? catalog_flush_all()
	    : catalog_flush_database((uint8_t)database, &bounds);
	struct frame_request request = {.opcode = FRAME_OPCODE_SCAN,
	    .flags = frame_consistency_flag(link->consistency),
	    .database = SYSTEM_DATABASE,
	    .end = range.value};
	struct frame_reply reply = {.next = range.key};
	enum status status = has_had_indexes(link, &reply.more, err);
	struct buffer start = {0};
	struct frame_entry entry;

	while (status == STATUS_OK && reply.more) {
		buffer_replace(&start, reply.next);
		request.start = buffer_slice(&start);
		status = node_link_call(link, &request, &reply, err);
		if (status != STATUS_OK && !failover_is_passing(status)) {
			*is_hidden = true;
			status = STATUS_OK;
			break;
		}
		while (status == STATUS_OK &&
		    frame_reply_next_entry(&reply.list, &entry))
			status = index_list_add_stored(
			    out, entry.key, entry.value, err);
	}
	buffer_deinit(&start);
	return status;
}

static enum status
run_command(struct redis_client *client, const struct index_command *command,
    struct error *err)
{
	redis_client_send(client, command->words, command->count);
	return redis_server_expect(client, 1, err);
}

/*
 * After a refusal, which is in `err`, looks for an index under this name.
 * Servers word "exists" differently. Without one, the refusal stands.
 */
static enum status
find_existing(struct redis_client *client, struct slice name,
    struct arena *memory, struct index_script *out, struct error *err)
{
	struct buffer script = {0};
	struct error cause;
	enum status status;

	if (err->code != STATUS_INVALID)
		return err->code;
	status = index_info_read(client, name, &script, &cause);
	if (status == STATUS_OK)
		status = index_script_parse(
		    buffer_slice(&script), memory, out, &cause);
	buffer_deinit(&script);
	if (failover_is_passing(status))
		return error_copy(err, &cause);
	return status == STATUS_OK ? STATUS_OK : err->code;
}

static enum status
extend_definition(const struct index_command *command, struct buffer *stored,
    struct arena *memory, struct index_definition *out, struct error *err)
{
	if (index_command_define(command, stored, err) != STATUS_OK)
		return err->code;
	return definition_decode(
	    arena_dup(memory, buffer_slice(stored)), memory, out, err);
}

/* Sets *done to the number of wanted commands that the found index reflects. */
static enum status
compare_definitions(struct copy *copy, size_t *done, struct error *err)
{
	struct index_definition wanted = {0};
	struct index_definition found = {0};
	enum status status = STATUS_OK;
	struct buffer stored = {0};

	for (size_t i = 0; status == STATUS_OK && i < copy->found.count; i++)
		status = extend_definition(&copy->found.commands[i], &stored,
		    &copy->memory, &found, err);
	buffer_clear(&stored, SIZE_MAX);
	for (*done = 0;
	     status == STATUS_OK && *done < copy->wanted.definition_count &&
	     wanted.field_count < found.field_count;
	     ++*done)
		status = extend_definition(&copy->wanted.commands[*done],
		    &stored, &copy->memory, &wanted, err);
	buffer_deinit(&stored);
	if (status != STATUS_OK)
		return error_wrap(err,
		    "an index of that name exists, and cannot be compared");
	if (definition_starts_with(&found, &wanted) &&
	    (found.field_count == wanted.field_count ||
		copy->conflict == INDEX_CONFLICT_ALLOWS_MORE_FIELDS))
		return STATUS_OK;
	return error_set(err, STATUS_CONFLICT,
	    "an index of that name exists with another definition");
}

/*
 * Omits SKIPINITIALSCAN. The copy's keys precede its index, so a node would
 * refuse that option, and Redis would index none of them.
 */
static enum status
run_create(struct copy *copy, struct error *err)
{
	const struct index_command *create = copy->wanted.commands;
	struct slice *words =
	    arena_new(&copy->memory, create->count * sizeof(*words));
	struct index_command command = {words, 0};
	struct index_definition definition;
	struct buffer stored = {0};
	bool skips = extend_definition(create, &stored, &copy->memory,
			 &definition, err) == STATUS_OK &&
	    (definition.options & INDEX_SKIPS_SCAN) != 0;

	buffer_deinit(&stored);
	for (size_t i = 0; i < create->count; i++)
		if (skips && i > 1 &&
		    slice_is_word(create->words[i], "SKIPINITIALSCAN"))
			skips = false;
		else
			words[command.count++] = create->words[i];
	return run_command(copy->client, &command, err);
}

/* Sets *done to the number of the script's commands that need not run. */
static enum status
create_index(struct copy *copy, size_t *done, struct error *err)
{
	const struct index_script *wanted = &copy->wanted;

	*done = 1;
	if (run_create(copy, err) == STATUS_OK)
		return STATUS_OK;
	if (find_existing(copy->client, wanted->name, &copy->memory,
		&copy->found, err) != STATUS_OK)
		return err->code;
	/* FT.DROPINDEX would drop the index that the alias names. */
	if (!slice_equal(copy->found.name, wanted->name))
		return error_set(err, STATUS_CONFLICT,
		    "that name is an alias of the index %.*s",
		    TEXT_SHOWN(copy->found.name, ARGUMENT_SHOWN_BYTES));
	if (compare_definitions(copy, done, err) == STATUS_OK)
		return STATUS_OK;
	if (err->code != STATUS_CONFLICT ||
	    copy->conflict != INDEX_CONFLICT_REPLACES)
		return err->code;
	*done = 1;
	redis_client_send_on(copy->client, wanted->name, "FT.DROPINDEX @");
	return redis_server_expect(copy->client, 1, err) == STATUS_OK
	    ? run_create(copy, err)
	    : err->code;
}

static enum status
write_alias(const struct copy *copy, struct slice alias, struct error *err)
{
	struct slice index = copy->wanted.name;

	if (copy->conflict != INDEX_CONFLICT_REPLACES)
		return index_copy_alias(copy->client, alias, index, err);
	redis_client_send_with(
	    copy->client, WORDS(alias, index), "FT.ALIASUPDATE");
	return redis_server_expect(copy->client, 1, err);
}

enum status
index_copy_write(struct redis_client *client, struct slice script,
    enum index_conflict conflict, struct error *err)
{
	struct copy copy = {.client = client, .conflict = conflict};
	const struct index_script *wanted = &copy.wanted;
	enum status status =
	    index_script_parse(script, &copy.memory, &copy.wanted, err);
	size_t done = 0;

	if (status == STATUS_OK)
		status = create_index(&copy, &done, err);
	for (; status == STATUS_OK && done < wanted->count; done++) {
		const struct index_command *command = &wanted->commands[done];

		status = done < wanted->definition_count
		    ? run_command(client, command, err)
		    : write_alias(&copy, command->words[1], err);
	}
	arena_deinit(&copy.memory);
	return status;
}

enum status
index_copy_alias(struct redis_client *client, struct slice alias,
    struct slice index, struct error *err)
{
	struct index_script found;
	struct arena memory = {0};
	enum status status;

	redis_client_send_with(client, WORDS(alias, index), "FT.ALIASADD");
	if (redis_server_expect(client, 1, err) == STATUS_OK)
		return STATUS_OK;
	status = find_existing(client, alias, &memory, &found, err);
	if (status == STATUS_OK && !slice_equal(found.name, index))
		status = error_set(err, STATUS_CONFLICT,
		    "its alias %.*s already names the index %.*s",
		    TEXT_SHOWN(alias, ARGUMENT_SHOWN_BYTES),
		    TEXT_SHOWN(found.name, ARGUMENT_SHOWN_BYTES));
	arena_deinit(&memory);
	return status;
}

#include "kvctl/migrate/indexes/index_changes.h"

#include "common/base/text.h"
#include "common/base/word.h"
#include "common/codec/integer.h"
#include "kvctl/migrate/indexes/index_copy.h"
#include "common/client/redis/redis_client.h"
#include "common/client/redis/redis_server.h"
#include "kvctl/migrate/target/target_stream.h"
#include "common/protocols/search/arguments.h"
#include "common/protocols/search/search_message.h"
#include "common/protocols/search/index_script.h"

enum change_kind {
	CHANGE_CREATE,
	CHANGE_ALTER,
	CHANGE_DROP,
	CHANGE_ALIAS_ADD,
	CHANGE_ALIAS_UPDATE,
	CHANGE_ALIAS_DELETE,
	CHANGE_NONE,
};

static const struct {
	const char *names; /* in the stream */
	const char *command; /* for the node */
	const char *repeated; /* the error if the change was made before */
} kinds[] = {
    [CHANGE_CREATE] = {"FT.CREATE FT._CREATEIFNX", "FT.CREATE", NULL},
    [CHANGE_ALTER] = {"FT.ALTER FT._ALTERIFNX", "FT.ALTER",
	"Duplicate field in schema"},
    [CHANGE_DROP] = {"FT.DROPINDEX FT._DROPINDEXIFX", "FT.DROPINDEX",
	"Unknown Index name"},
    [CHANGE_ALIAS_ADD] = {"FT.ALIASADD FT._ALIASADDIFNX", "FT.ALIASADD", NULL},
    [CHANGE_ALIAS_UPDATE] = {"FT.ALIASUPDATE", "FT.ALIASUPDATE", NULL},
    [CHANGE_ALIAS_DELETE] = {"FT.ALIASDEL FT._ALIASDELIFX", "FT.ALIASDEL",
	"Alias does not exist"},
};

static enum change_kind
find_kind(struct slice name)
{
	enum change_kind kind = CHANGE_CREATE;

	/* Redis 8 propagates its internal commands, which begin with "_". */
	(void)text_take(&name, "_");
	if (name.size < 3 || !slice_is_word(slice_of(name.data, 3), "FT."))
		return CHANGE_NONE;
	while (
	    kind < CHANGE_NONE && !command_names_have(kinds[kind].names, name))
		kind++;
	return kind;
}

bool
index_change_is(const struct slice *words, size_t count)
{
	enum change_kind kind = find_kind(words[0]);

	/* For DD, RediSearch propagates each DEL, and then this form. */
	if (kind == CHANGE_DROP && count > 2)
		return slice_is_word(words[2], "_FORCEKEEPDOCS");
	return kind != CHANGE_NONE && count > 1;
}

bool
index_change_only_adds(const struct slice *words, size_t count)
{
	enum change_kind kind = find_kind(words[0]);

	return count > 1 &&
	    (kind == CHANGE_CREATE || kind == CHANGE_ALTER ||
		kind == CHANGE_ALIAS_ADD);
}

void
index_changes_deinit(struct index_changes *changes)
{
	buffer_deinit(&changes->queued);
}

void
index_changes_add(struct index_changes *changes, struct index_change change)
{
	buffer_append_byte(&changes->queued, change.database);
	search_words_append(&changes->queued, change.words, change.count);
}

bool
index_changes_next(
    struct slice *queued, struct arena *memory, struct index_change *out)
{
	return u8_take(queued, &out->database) &&
	    search_words_take(queued, memory, &out->words, &out->count);
}

static enum status
create_index(const struct index_change *change, struct redis_client *client,
    struct error *err)
{
	struct command_words create = {0};
	struct buffer script = {0};
	enum status status;

	command_words_add_string(&create, kinds[CHANGE_CREATE].command);
	for (size_t i = 1; i < change->count; i++)
		command_words_add(&create, change->words[i]);
	command_words_finish(&create, &script);
	status = index_copy_write(client, buffer_slice(&script),
	    INDEX_CONFLICT_ALLOWS_MORE_FIELDS, err);
	buffer_deinit(&script);
	return status;
}

static enum status
run_change(void *context, struct redis_client *client, struct error *err)
{
	const struct index_change *change = context;
	enum change_kind kind = find_kind(change->words[0]);

	if (redis_server_select(client, change->database, err) != STATUS_OK)
		return err->code;
	if (kind == CHANGE_CREATE)
		return create_index(change, client, err);
	if (kind == CHANGE_ALIAS_ADD && change->count == 3)
		return index_copy_alias(
		    client, change->words[1], change->words[2], err);
	redis_client_send_with(client, change->words + 1,
	    kind == CHANGE_DROP ? 1 : change->count - 1, "%s",
	    kinds[kind].command);
	if (redis_server_expect(client, 1, err) == STATUS_OK ||
	    (kinds[kind].repeated != NULL &&
		redis_client_has_error(client, kinds[kind].repeated)))
		return STATUS_OK;
	return err->code;
}

enum status
index_change_run(
    struct index_change change, struct node_link *link, struct error *err)
{
	return node_link_run(link, run_change, &change, err);
}

static enum status
apply_change(struct index_change *change, struct target_stream *stream,
    struct error *err)
{
	struct slice name = change->words[0];

	if (target_stream_is_ahead(stream) ||
	    index_change_run(*change, &stream->target->writer.link, err) ==
		STATUS_OK)
		return STATUS_OK;
	if (failover_is_passing(err->code))
		return err->code;
	err->code = STATUS_INVALID;
	error_wrap(err,
	    "the node refuses \"%.*s %.*s\" (--skip %.*s continues without it)",
	    TEXT_SHOWN(name, ARGUMENT_SHOWN_BYTES),
	    TEXT_SHOWN(change->words[1], ARGUMENT_SHOWN_BYTES),
	    TEXT_SHOWN(name, ARGUMENT_SHOWN_BYTES));
	return target_stream_accepts_loss(stream, 1, err) ? STATUS_OK
							  : err->code;
}

enum status
index_changes_apply(struct index_changes *changes, const struct target_set *set,
    struct target_stream *streams, struct error *err)
{
	struct slice rest = buffer_slice(&changes->queued);
	enum status status = STATUS_OK;
	struct arena memory = {0};
	struct index_change change;

	while (status == STATUS_OK &&
	    index_changes_next(&rest, &memory, &change)) {
		const struct import_target *target =
		    target_set_find(set, change.database, SLICE_EMPTY);

		status =
		    apply_change(&change, &streams[target - set->targets], err);
	}
	arena_deinit(&memory);
	if (status == STATUS_OK)
		index_changes_deinit(changes);
	return status;
}

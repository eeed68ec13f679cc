#include "kvctl/migrate/stream/edit_commands.h"

#include "common/base/mem.h"
#include "common/base/word.h"
#include "kvctl/migrate/stream/json_edit.h"
#include "common/client/redis/redis_client.h"

/* Lua's unpack() fails at some thousand values. */
#define SCRIPT_ARGUMENTS_MAX 1000
/* Lua copies its arguments, and has little memory on a small node. */
#define SCRIPT_BYTES_MAX (1u << 20)

static struct slice
record_key(const struct edit_output *output, struct slice key)
{
	return slice_of_string(
	    target_set_find(output->targets, output->database, key)->edits_key);
}

static struct slice
digit_of(unsigned number)
{
	return slice_of(&"0123456789"[number], 1);
}

/* The first argument is the key. */
static enum status
add_script(const struct edit_output *output, const char *action,
    enum edit_state state, struct slice name, const struct slice *arguments,
    size_t count, struct error *err)
{
	struct slice words[SCRIPT_ARGUMENTS_MAX + 8];
	size_t used = 0;

	words[used++] = slice_of_string("EVALSHA");
	words[used++] = slice_of_string(output->script_digest);
	/* A shard would need declared keys in one slot. */
	words[used++] = slice_of_string("0");
	words[used++] = name;
	for (size_t i = 0; i < count; i++)
		words[used++] = arguments[i];
	words[used++] = slice_of_string(action);
	words[used++] = digit_of(state);
	words[used++] = digit_of(output->mode);
	words[used++] = record_key(output, arguments[0]);
	return output->add(
	    output->context, output->database, arguments[0], words, used, err);
}

static bool
fits_script(const struct json_edit *edit)
{
	size_t bytes = 0;

	for (size_t i = 0; i < edit->count; i++)
		bytes += edit->arguments[i].size;
	return edit->count <= SCRIPT_ARGUMENTS_MAX && bytes <= SCRIPT_BYTES_MAX;
}

/* Records a key without the script. A plain edit keeps an earlier doubt. */
static enum status
add_record(const struct edit_output *output, struct slice key,
    enum edit_state state, struct error *err)
{
	if (output->support == EDIT_SUPPORT_NONE ||
	    (state == EDIT_REPLAYED && output->mode == EDIT_MODE_REPLAY))
		return STATUS_OK;
	edited_documents_expect(output->edited, output->database, key);
	return output->add(output->context, output->database, key,
	    WORDS(slice_of_string(state == EDIT_REPLAYED ? "HSETNX" : "HSET"),
		record_key(output, key), key, digit_of(state)),
	    err);
}

/*
 * Edits are replayed so that --finish has them. But an unsupported regular
 * expression fails the whole transaction, even in the script. So does an option
 * such as FPHA outside it.
 */
static bool
is_left_to_read(const struct edit_output *output, struct slice name,
    const struct json_edit *edit)
{
	if (output->mode != EDIT_MODE_READ || !edit->is_ambiguous ||
	    output->support == EDIT_SUPPORT_NONE || edit->count < 2)
		return false;
	return (slice_is_word(name, "JSON.SET") && edit->count > 4) ||
	    memmem(edit->arguments[1].data, edit->arguments[1].size, "=~", 2) !=
	    NULL;
}

static enum status
add_edit(const struct edit_output *output, const struct slice *words,
    const struct json_edit *edit, struct error *err)
{
	const struct slice *arguments = edit->arguments;
	struct slice key = arguments[0];
	enum edit_state state =
	    edit->is_ambiguous ? EDIT_AMBIGUOUS : EDIT_REPLAYED;
	enum status status;

	if (is_left_to_read(output, words[0], edit))
		return add_record(output, key, EDIT_MISSING, err);
	if (output->support == EDIT_SUPPORT_SCRIPT) {
		edited_documents_expect(output->edited, output->database, key);
		if (fits_script(edit))
			return add_script(output,
			    edit->sets_root ? "replace" : "edit", state,
			    words[0], arguments, edit->count, err);
		status =
		    add_script(output, edit->sets_root ? "replace" : "note",
			state, words[0], WORDS(key), err);
	} else {
		status = add_record(output, key, state, err);
	}
	if (status != STATUS_OK)
		return status;
	if (!slice_is_word(words[0], "JSON.MSET"))
		return output->add(output->context, output->database, key,
		    words, 1 + edit->count, err);
	return output->add(output->context, output->database, key,
	    WORDS(slice_of_string("JSON.SET"), key, arguments[1], arguments[2]),
	    err);
}

enum status
edit_commands_replay(const struct edit_output *output,
    const struct slice *words, size_t count, struct error *err)
{
	size_t edit_count;
	struct json_edit *edits = json_command_split(words, count, &edit_count);
	enum status status = STATUS_OK;

	for (size_t i = 0; i < edit_count && status == STATUS_OK; i++)
		status = add_edit(output, words, &edits[i], err);
	mem_free(edits);
	return status;
}

/*
 * Only the script can read the old key's state. If nothing will be read, all
 * recorded keys are doubtful.
 */
static enum status
copy_record(const struct edit_output *output, struct slice key,
    unsigned new_database, struct slice new_key, struct error *err)
{
	struct edit_output destination = *output;

	if (!edited_documents_may_have(output->edited, output->database, key) ||
	    new_database > target_set_last_database(output->targets))
		return STATUS_OK;
	destination.database = new_database;
	return add_record(&destination, new_key,
	    output->mode == EDIT_MODE_REPLAY ? EDIT_AMBIGUOUS : EDIT_REPLAYED,
	    err);
}

/* RENAME, RENAMENX, MOVE and COPY pass the record on to the new key. */
static enum status
prepare_transfer(const struct edit_output *output, const struct slice *words,
    size_t count, struct error *err)
{
	bool is_move = slice_is_word(words[0], "MOVE");
	struct slice new_key = is_move ? words[1] : words[2];
	struct slice number = is_move ? words[2] : slice_of_string("");
	int64_t database = output->database;

	for (size_t i = 3; i + 1 < count; i++)
		if (slice_is_word(words[i], "DB"))
			number = words[i + 1];
	if ((number.size > 0 && !decimal_parse(number, &database)) ||
	    (database == output->database && slice_equal(new_key, words[1])))
		return STATUS_OK;
	if (output->support != EDIT_SUPPORT_SCRIPT)
		return copy_record(
		    output, words[1], (unsigned)database, new_key, err);
	if (edited_documents_may_have(
		output->edited, output->database, words[1]))
		edited_documents_expect(
		    output->edited, (unsigned)database, new_key);
	if (!edited_documents_may_have(
		output->edited, (unsigned)database, new_key))
		return STATUS_OK;
	return add_script(output,
	    slice_is_word(words[0], "COPY") ? "copy" : "move", EDIT_REPLAYED,
	    words[0], WORDS(words[1], new_key, number), err);
}

/* Returns true for a SET or an MSETEX with this option. */
static bool
sets_with(const struct slice *words, size_t count, const struct resp_keys *keys,
    const char *option)
{
	if (!command_names_have("SET MSETEX", words[0]))
		return false;
	for (size_t i = slice_is_word(words[0], "SET") ? 3 : keys->end;
	     i < count; i++)
		if (slice_is_word(words[i], option))
			return true;
	return false;
}

static enum status
prepare_key(const struct edit_output *output, const struct slice *words,
    size_t count, const struct resp_keys *keys, struct slice key,
    struct error *err)
{
	bool keeps_deadline = sets_with(words, count, keys, "KEEPTTL") &&
	    !sets_with(words, count, keys, "NX");
	const char *action = "overwrite";

	if (command_names_have("DEL UNLINK JSON.DEL JSON.FORGET", words[0]))
		return output->add(output->context, output->database, key,
		    WORDS(
			slice_of_string("HDEL"), record_key(output, key), key),
		    err);
	if (output->support != EDIT_SUPPORT_SCRIPT)
		return STATUS_OK;
	if (command_names_have(
		"EXPIRE PEXPIRE EXPIREAT PEXPIREAT PERSIST", words[0]))
		action = "expire";
	else if (keeps_deadline || sets_with(words, count, keys, "XX"))
		action = "update";
	return add_script(output, action,
	    keeps_deadline ? EDIT_DEADLINE : EDIT_REPLAYED, words[0],
	    WORDS(key), err);
}

enum status
edit_commands_prepare(const struct edit_output *output,
    const struct slice *words, size_t count, struct error *err)
{
	struct resp_keys keys;

	/* Redis before 5.0 replicates scripts, whose keys have any type. */
	if (edited_documents_count(output->edited) == 0 ||
	    command_names_have("EVAL EVALSHA", words[0]))
		return STATUS_OK;
	if (count > 2 &&
	    command_names_have("RENAME RENAMENX MOVE COPY", words[0]))
		return prepare_transfer(output, words, count, err);
	keys = command_find_keys(words, count);
	for (uint32_t i = 0; (i = resp_keys_next(&keys, i)) != 0;)
		if (key_range_has(&output->targets->scope.keys, words[i]) &&
		    edited_documents_may_have(
			output->edited, output->database, words[i]) &&
		    prepare_key(output, words, count, &keys, words[i], err) !=
			STATUS_OK)
			return err->code;
	return STATUS_OK;
}

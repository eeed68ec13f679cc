#include "kvctl/data/document_verbs.h"

#include "common/engine/document/document_compact.h"
#include "common/engine/document/document_edit.h"
#include "common/engine/document/document_path.h"
#include "common/engine/document/document_value.h"
#include "common/engine/types/value_module.h"
#include "kvctl/connect/node_client.h"
#include "kvctl/data/command_call.h"
#include "kvctl/data/data_verbs.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/resp/resp_reply.h"

static struct slice
path_of(const struct kvctl *kvctl)
{
	const char *path = kvctl->arguments->options[OPTION_PATH];

	return slice_of_string(path != NULL ? path : "$");
}

/* With put --json --path, --if-absent concerns the path, and becomes NX. */
static bool
sets_new_path(const struct kvctl *kvctl)
{
	return arguments_has(kvctl->arguments, OPTION_JSON) &&
	    arguments_has(kvctl->arguments, OPTION_IF_ABSENT);
}

/* `entry` is NULL for an absent key. */
static bool
meets_condition(const struct kvctl *kvctl, const struct frame_entry *entry)
{
	struct frame_request condition = {0};

	(void)data_take_condition(kvctl, &condition);
	if (condition.flags == FRAME_IF_SEQUENCE)
		return entry != NULL && entry->sequence == condition.sequence;
	return condition.flags !=
	    (entry != NULL ? FRAME_IF_ABSENT : FRAME_IF_PRESENT);
}

/* Runs after WATCH, so the write is applied only to the state that it sees. */
static enum status
check_key(const struct kvctl *kvctl, struct error *err)
{
	/* Only GET returns the type. */
	bool needs_type = arguments_has(kvctl->arguments, OPTION_TTL);
	const struct frame_request request = {
	    .opcode = needs_type ? FRAME_OPCODE_GET : FRAME_OPCODE_STAT,
	    .flags = frame_consistency_flag(CONSISTENCY_QUORUM),
	    .key = kvctl_key(kvctl)};
	struct frame_reply reply = {0};
	enum status status =
	    node_client_call_typed(*kvctl->node, &request, &reply, err);
	bool exists = status == STATUS_OK;

	if (!exists && status != STATUS_NOT_FOUND)
		return status;
	if (!meets_condition(kvctl, exists ? &reply.entry : NULL))
		return error_set(
		    err, STATUS_CONFLICT, "the condition does not hold");
	/* The write would fail, but not the PEXPIRE after it. */
	if (exists && needs_type && reply.entry.type != VALUE_JSON)
		return error_set(err, STATUS_INVALID,
		    "the value is a %s, not a JSON document",
		    value_type_name((enum value_type)reply.entry.type));
	return STATUS_OK;
}

/* Runs a write. A null or a 0 means that it has changed nothing. */
static enum exit_code
run_write(const struct kvctl *kvctl, struct command_call *call)
{
	enum exit_code code = command_call_run(kvctl, call);
	struct slice reply = buffer_slice(&call->reply);
	struct resp_token result = {0};

	(void)resp_reply_next(&reply, &result);
	buffer_deinit(&call->reply);
	if (code != EXIT_DONE || result.type == '+' || result.number > 0)
		return kvctl_confirm(kvctl, code);
	return sets_new_path(kvctl)
	    ? kvctl_say(EXIT_REFUSED,
		  "the path already has a value, or has no parent")
	    : kvctl_say(EXIT_NOT_FOUND, "the path matches nothing");
}

enum exit_code
document_put(const struct kvctl *kvctl, const struct frame_request *request)
{
	bool is_merge = arguments_has(kvctl->arguments, OPTION_MERGE);
	const struct slice words[] = {
	    slice_of_string(is_merge ? "JSON.MERGE" : "JSON.SET"), request->key,
	    path_of(kvctl), request->value,
	    slice_of_string(is_merge ? "DROPNULLS" : "NX")};
	struct command_call call = {
	    .words = words, .count = 4, .ttl_ms = request->ttl_ms};
	struct buffer compact = {0};
	struct error err;
	/* In a transaction, invalid JSON would not stop the PEXPIRE. */
	enum status status = document_compact(request->value, &compact, &err);

	buffer_deinit(&compact);
	if (status != STATUS_OK)
		return kvctl_refuse(&err);
	if (is_merge ? document_patch_may_delete(request->value)
		     : sets_new_path(kvctl))
		call.count++;
	if (!sets_new_path(kvctl) &&
	    (request->flags != 0 || request->ttl_ms != 0))
		call.check = check_key;
	return run_write(kvctl, &call);
}

/* No added brackets, which `put --json` would store as part of the value. */
static enum exit_code
print_matches(const struct kvctl *kvctl, struct slice array, bool is_singular)
{
	struct document_cursor matches = document_items(array);
	struct document_item match;

	if (is_singular && document_count(array) == 0)
		return kvctl_say(EXIT_NOT_FOUND, "the path matches nothing");
	if (kvctl->is_json && !is_singular) {
		printf("{\"matches\":%.*s}\n", (int)array.size, array.data);
		return EXIT_DONE;
	}
	while (document_next(&matches, &match))
		printf(kvctl->is_json ? "{\"json\":%.*s}\n" : "%.*s\n",
		    (int)match.value.size, match.value.data);
	return EXIT_DONE;
}

static enum exit_code
get_matches(const struct kvctl *kvctl, struct slice path, bool is_singular)
{
	const struct slice words[] = {
	    slice_of_string("JSON.GET"), kvctl_key(kvctl), path};
	struct command_call call = {
	    .words = words, .count = 3, .only_reads = true};
	enum exit_code code = command_call_run(kvctl, &call);
	struct slice reply = buffer_slice(&call.reply);
	struct resp_token json;

	if (code == EXIT_DONE)
		code = resp_reply_expect(&reply, '$', &json)
		    ? print_matches(kvctl, json.text, is_singular)
		    : kvctl_not_found();
	buffer_deinit(&call.reply);
	return code;
}

enum exit_code
document_get(const struct kvctl *kvctl)
{
	struct buffer path = {0};
	enum exit_code code;
	bool is_singular;
	struct error err;

	if (document_path_normalize(
		path_of(kvctl), &path, &is_singular, &err) != STATUS_OK)
		return kvctl_refuse(&err);
	code = get_matches(kvctl, buffer_slice(&path), is_singular);
	buffer_deinit(&path);
	return code;
}

enum exit_code
document_delete(const struct kvctl *kvctl)
{
	const struct slice words[] = {
	    slice_of_string("JSON.DEL"), kvctl_key(kvctl), path_of(kvctl)};
	struct frame_request condition = {0};
	enum exit_code code = data_take_condition(kvctl, &condition);
	struct command_call call = {.words = words,
	    .count = 3,
	    .check = condition.flags != 0 ? check_key : NULL};

	return code == EXIT_DONE ? run_write(kvctl, &call) : code;
}

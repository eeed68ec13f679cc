/* JSON.GET and JSON.MGET, which reply with JSON text. */
#include "common/codec/json_text.h"
#include "common/engine/document/document_index.h"
#include "common/engine/types/members.h"
#include "frontend/redis/commands/transactions/document_route.h"
#include "frontend/redis/json/json_call.h"
#include "common/protocols/resp/resp_writer.h"

struct listing {
	struct json_call *json;
	size_t count;
};

struct get_arguments {
	uint32_t path_count;
	bool is_legacy; /* all paths are */
};

/* Writes a whole document without parsing it. `$` puts it into an array. */
static void
write_root(struct json_call *json)
{
	size_t brackets = json->path.is_legacy ? 0 : 1;
	struct slice text = json->document;
	uint8_t *at =
	    resp_reserve_bulk(json->call->out, text.size + 2 * brackets);

	memcpy(at + brackets, text.data, text.size);
	if (brackets > 0) {
		at[0] = '[';
		at[1 + text.size] = ']';
	}
}

static bool
print_match(void *context, const struct document_match *match)
{
	struct listing *listing = context;

	if (listing->count++ > 0)
		document_print_text(&listing->json->reply, ",");
	document_print(&listing->json->reply, match->value);
	return !listing->json->reply.is_full;
}

/* Prints all matches, or the first. Returns false if there is no first one. */
static bool
print_matches(struct json_call *json, bool is_legacy)
{
	struct listing listing = {json, 0};
	struct slice first;

	if (is_legacy) {
		if (!document_select_first(
			json->document, &json->path, &json->budget, &first))
			return false;
		document_print(&json->reply, first);
		return true;
	}
	document_print_text(&json->reply, "[");
	document_select(
	    json->document, &json->path, &json->budget, print_match, &listing);
	document_print_text(&json->reply, "]");
	return true;
}

/* Applies the options from `index` on. Returns the index of the next path. */
static uint32_t
take_options(
    const struct resp_call *call, uint32_t index, struct document_style *style)
{
	for (; index < call->count; index++) {
		struct slice word = call->arguments[index];
		struct slice *option = NULL;

		if (resp_is_word(word, "indent"))
			option = &style->indent;
		else if (resp_is_word(word, "newline"))
			option = &style->newline;
		else if (resp_is_word(word, "space"))
			option = &style->space;
		else if (!resp_is_word(word, "noescape"))
			break;
		/* A missing value leaves the index beyond the count. */
		if (option != NULL && ++index < call->count)
			*option = call->arguments[index];
	}
	return index;
}

/* Sets the style, and checks all paths. json->path is the last of them. */
static bool
take_get_arguments(struct json_call *json, struct get_arguments *out)
{
	const struct resp_call *call = json->call;
	uint32_t index = 1;

	*out = (struct get_arguments){.is_legacy = true};
	while ((index = take_options(call, index + 1, &json->reply.style)) <
	    call->count) {
		if (resp_is_word(call->arguments[index], "format"))
			return json_reject_option(json, index);
		if (!json_take_path(json, index))
			return false;
		out->path_count++;
		out->is_legacy &= json->path.is_legacy;
	}
	if (index > call->count)
		return json_check_count(json, 0);
	return out->path_count > 0 || json_take_path(json, index);
}

/* Prints an object with a member for each distinct path. */
static bool
print_paths(struct json_call *json, const struct get_arguments *arguments)
{
	const struct resp_call *call = json->call;
	struct document_index shared = {0};
	struct document_style ignored;
	struct arena memory = {0};
	struct members seen;
	bool exists = true;
	uint32_t index = 1;

	members_init(&seen, &memory, arguments->path_count);
	while (exists &&
	    (index = take_options(call, index + 1, &ignored)) < call->count) {
		bool is_new;

		(void)members_add(&seen, call->arguments[index], &is_new);
		if (!is_new)
			continue;
		buffer_replace(&json->operand,
		    slice_of_string(seen.count == 1 ? "{" : ","));
		json_text_append(&json->operand, call->arguments[index]);
		buffer_append_byte(&json->operand, ':');
		document_print(&json->reply, buffer_slice(&json->operand));
		exists = json_take_path(json, index);
		if (arguments->path_count >= DOCUMENT_INDEX_LOOKUPS_MIN)
			json->path.index = &shared;
		exists = exists && print_matches(json, arguments->is_legacy) &&
		    !json->reply.is_full;
	}
	json->path.index = NULL;
	document_index_deinit(&shared);
	document_print_text(&json->reply, "}");
	arena_deinit(&memory);
	return exists;
}

static bool
get(struct json_call *json)
{
	struct get_arguments arguments;

	if (!take_get_arguments(json, &arguments) || !json_look_up(json, 1))
		return false;
	if (!json->is_found)
		return json_reply_null(json);
	if (document_route_gets_root(json->call)) {
		/* Like GET, this needs no limit but that of the value. */
		json->reply.size_max = SIZE_MAX;
		write_root(json);
		return true;
	}
	if (!json_may_scan(json))
		return false;
	if (arguments.path_count > 1
		? !print_paths(json, &arguments)
		: !print_matches(json, arguments.is_legacy))
		return json_reject(json, JSON_ERROR_NO_PATH);
	json_wrap_bulk(json, json->mark);
	return true;
}

enum answer
resp_run_json_get(struct resp_call *call)
{
	struct json_call json;

	json_begin(&json, call);
	(void)get(&json);
	return json_end(&json);
}

static bool
write_mget_item(struct json_call *json, uint32_t index)
{
	struct resp_call *call = json->call;
	size_t start = buffer_size(call->out);

	if (!document_spend(&json->budget, 0) ||
	    !json_look_up_or_skip(json, index))
		return false;
	if (json->is_found && json->path.segments == NULL) {
		if (document_print_fits(&json->reply, json->document.size))
			write_root(json);
	} else if (json->is_found && json_may_scan(json) &&
	    print_matches(json, json->path.is_legacy)) {
		json_wrap_bulk(json, start);
	} else {
		resp_write_null(call->out, resp_protocol(call));
	}
	return json_is_within_limits(json);
}

enum answer
resp_run_json_mget(struct resp_call *call)
{
	uint32_t path_index = call->count - 1;
	struct json_call json;

	json_begin(&json, call);
	if (!json_take_path(&json, path_index))
		return json_end(&json);
	resp_write_array(call->out, path_index - 1);
	for (uint32_t i = 1; i < path_index; i++)
		if (!write_mget_item(&json, i))
			break;
	return json_end(&json);
}

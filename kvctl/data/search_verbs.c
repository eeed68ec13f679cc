/* kvctl search, and index create, show and drop. */
#include <inttypes.h>

#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/codec/base64.h"
#include "common/codec/decimal.h"
#include "common/engine/document/document_value.h"
#include "kvctl/cli/field.h"
#include "kvctl/cli/output.h"
#include "kvctl/data/command_call.h"
#include "common/protocols/resp/reply_json.h"
#include "common/protocols/search/json_hits.h"
#include "common/protocols/search/json_query.h"

/* Runs a command on an index, with the verb's words as its arguments. */
static enum exit_code
run_with_words(const struct kvctl *kvctl, const char *name)
{
	struct slice *words =
	    mem_new_array(kvctl->word_count + 1, sizeof(*words));
	struct command_call call = {
	    .words = words, .count = kvctl->word_count + 1};
	enum exit_code code;

	words[0] = slice_of_string(name);
	for (size_t i = 0; i < kvctl->word_count; i++)
		words[i + 1] = slice_of_string(kvctl->words[i]);
	code = command_call_run(kvctl, &call);
	buffer_deinit(&call.reply);
	mem_free(words);
	return kvctl_confirm(kvctl, code);
}

enum exit_code
kvctl_index_create(const struct kvctl *kvctl)
{
	return run_with_words(kvctl, "FT.CREATE");
}

enum exit_code
kvctl_index_drop(const struct kvctl *kvctl)
{
	return run_with_words(kvctl, "FT.DROPINDEX");
}

/* The reply is in RESP3. */
static enum exit_code
request_info(const struct kvctl *kvctl, struct buffer *reply)
{
	const struct slice words[] = {
	    slice_of_string("FT.INFO"), slice_of_string(kvctl->words[0])};
	struct command_call call = {
	    .words = words, .count = 2, .only_reads = true, .is_resp3 = true};
	enum exit_code code = command_call_run(kvctl, &call);

	*reply = call.reply;
	return code;
}

/* The result is for reading: a byte that is not UTF-8 becomes a "?". */
static json_t *
parse_info(struct slice reply)
{
	struct buffer text = {0};
	json_t *info;

	reply_json_append_readable(&text, reply);
	info = json_loadb(
	    (const char *)text.data, buffer_size(&text), JSON_ALLOW_NUL, NULL);
	buffer_deinit(&text);
	return info;
}

static void
print_column(const json_t *object, const char *name, const char *end)
{
	output_escaped(slice_of_string(field_text(object, name)));
	fputs(end, stdout);
}

static void
print_info(const json_t *info)
{
	const json_t *definition = json_object_get(info, "index_definition");
	const json_t *errors = json_object_get(info, "Index Errors");
	json_int_t failures = field_number(info, "hash_indexing_failures");
	const json_t *item;
	size_t i;

	printf("type\t%s\n", field_text(definition, "key_type"));
	json_array_foreach(json_object_get(definition, "prefixes"), i, item)
	{
		printf("prefix\t");
		output_escaped(slice_of_string(json_string_value(item)));
		putchar('\n');
	}
	json_array_foreach(json_object_get(info, "attributes"), i, item)
	{
		printf("field\t");
		print_column(item, "attribute", "\t");
		print_column(item, "type", "\t");
		print_column(item, "identifier", "\n");
	}
	printf("documents\t%lld\nfailures\t%lld\n",
	    field_number(info, "num_docs"), failures);
	if (failures == 0)
		return;
	printf("last failure\t");
	print_column(errors, "last indexing error key", "\t");
	print_column(errors, "last indexing error", "\n");
}

enum exit_code
kvctl_index_show(const struct kvctl *kvctl)
{
	struct buffer reply = {0};
	enum exit_code code = request_info(kvctl, &reply);

	if (code == EXIT_DONE && kvctl->is_json) {
		struct buffer text = {0};

		reply_json_append_as(&text, "info", buffer_slice(&reply));
		output_json_text(buffer_slice(&text));
		buffer_deinit(&text);
	} else if (code == EXIT_DONE) {
		json_t *info = parse_info(buffer_slice(&reply));

		print_info(info);
		json_decref(info);
	}
	buffer_deinit(&reply);
	return code;
}

/* search */

/* Fills in what json_query_build() uses. The names borrow from `info`. */
static void
outline_definition(const json_t *info, struct index_definition *out)
{
	const json_t *definition = json_object_get(info, "index_definition");
	const json_t *fields = json_object_get(info, "attributes");
	const json_t *item;
	size_t i;

	out->is_json = strcmp(field_text(definition, "key_type"), "JSON") == 0;
	out->field_count = json_array_size(fields);
	out->fields = mem_new_array(out->field_count + 1, sizeof(*out->fields));
	json_array_foreach(fields, i, item)
	{
		struct index_field *field = &out->fields[i];
		const char *type = field_text(item, "data_type");

		field->name = slice_of_string(field_text(item, "attribute"));
		field->identifier =
		    slice_of_string(field_text(item, "identifier"));
		for (unsigned n = 0; vector_type_names[n] != NULL; n++)
			if (strcmp(type, vector_type_names[n]) == 0) {
				field->type = FIELD_VECTOR;
				field->vector.type = (enum vector_type)n;
			}
	}
}

static json_t *
split_names(const char *list)
{
	struct slice rest = slice_of_string(list);
	json_t *names = json_array();
	struct slice name;

	while (rest.size > 0) {
		(void)text_cut(&rest, ',', &name);
		json_array_append_new(names,
		    json_stringn_nocheck((const char *)name.data, name.size));
	}
	return names;
}

static enum exit_code
set_bound(const struct kvctl *kvctl, enum option option, json_t *query)
{
	uint64_t number = 0;
	struct error err;

	if (arguments_number(kvctl->arguments, option, &number, &err) !=
	    STATUS_OK)
		return kvctl_misuse(kvctl, "%s", err.text);
	/* The member has the option's name. */
	if (arguments_has(kvctl->arguments, option))
		output_set_number(query, option_name(option) + 2, number);
	return EXIT_DONE;
}

static enum exit_code
fill_query(const struct kvctl *kvctl, json_t *query)
{
	const char *const *options = kvctl->arguments->options;
	enum exit_code code = set_bound(kvctl, OPTION_POSITION, query);
	json_error_t error;

	json_object_set_new(
	    query, "index", json_string_nocheck(kvctl->words[0]));
	if (kvctl->word_count > 1)
		json_object_set_new(
		    query, "q", json_string_nocheck(kvctl->words[1]));
	if (options[OPTION_FIELDS] != NULL)
		json_object_set_new(
		    query, "fields", split_names(options[OPTION_FIELDS]));
	if (options[OPTION_SORT] != NULL)
		json_object_set_new(query, "sort",
		    json_sprintf("%s%s",
			options[OPTION_REVERSE] != NULL ? "-" : "",
			options[OPTION_SORT]));
	else if (options[OPTION_REVERSE] != NULL)
		return kvctl_misuse(kvctl, "--reverse requires --sort");
	if (options[OPTION_PARAMS] != NULL &&
	    json_object_set_new(query, "params",
		json_loads(options[OPTION_PARAMS], JSON_ALLOW_NUL, &error)) !=
		0)
		return kvctl_misuse(
		    kvctl, "--params is not valid JSON: %s", error.text);
	return code == EXIT_DONE ? set_bound(kvctl, OPTION_LIMIT, query) : code;
}

static bool
is_base64(const struct document_item *member)
{
	struct slice name = member->name;

	return text_take_suffix(&name, "_b64\"");
}

/* Prints the key, and each member that has a document or fields. */
static void
print_hit(struct slice hit)
{
	struct document_cursor members = document_items(hit);
	struct document_item member;
	struct buffer text = {0};
	struct buffer key = {0};

	(void)document_next(&members, &member);
	document_unescape(member.value, &text);
	output_escaped(
	    is_base64(&member) && base64_decode(&key, buffer_slice(&text))
		? buffer_slice(&key)
		: buffer_slice(&text));
	(void)document_advance(&members, 1);
	while (document_next(&members, &member)) {
		putchar('\t');
		/* Without its name, base64 would pass for the text itself. */
		if (is_base64(&member))
			printf("{%.*s:%.*s}", (int)member.name.size,
			    member.name.data, (int)member.value.size,
			    member.value.data);
		else
			fwrite(member.value.data, 1, member.value.size, stdout);
	}
	putchar('\n');
	buffer_deinit(&text);
	buffer_deinit(&key);
}

/* Prints the hits, and a note on stderr if the query has more. */
static void
print_result(const struct kvctl *kvctl, struct slice result)
{
	struct document_cursor members = document_items(result);
	struct document_cursor hits;
	struct document_item item;
	int64_t shown = 0;
	int64_t total = 0;

	if (kvctl->is_json)
		output_json_text(result);
	(void)document_next(&members, &item);
	(void)decimal_parse(item.value, &total);
	(void)document_next(&members, &item);
	hits = document_items(item.value);
	for (; document_next(&hits, &item); shown++)
		if (!kvctl->is_json)
			print_hit(item.value);
	if (shown == total)
		return;
	/* The note follows the hits if both streams go to one file. */
	fflush(stdout);
	kvctl_note("showing %" PRId64 " of %" PRId64
		   " hits; use --limit and --position for the others",
	    shown, total);
}

static enum exit_code
run_search(const struct kvctl *kvctl, const struct json_query *query)
{
	struct command_call call = {
	    .words = query->words, .count = query->count, .only_reads = true};
	enum exit_code code = command_call_run(kvctl, &call);
	struct buffer hits = {0};

	if (code == EXIT_DONE &&
	    !json_hits_append(
		&hits, buffer_slice(&call.reply), buffer_slice(&query->format)))
		code = kvctl_say(EXIT_REFUSED, "the node's reply is malformed");
	if (code == EXIT_DONE)
		print_result(kvctl, buffer_slice(&hits));
	buffer_deinit(&hits);
	buffer_deinit(&call.reply);
	return code;
}

enum exit_code
kvctl_search(const struct kvctl *kvctl)
{
	struct index_definition definition = {0};
	struct json_query query = {0};
	struct buffer reply = {0};
	json_t *object = json_object();
	enum exit_code code = fill_query(kvctl, object);
	json_t *info = NULL;
	struct error err;

	if (code == EXIT_DONE)
		code = request_info(kvctl, &reply);
	if (code == EXIT_DONE) {
		info = parse_info(buffer_slice(&reply));
		outline_definition(info, &definition);
		code = json_query_build(object, &definition, &query, &err) ==
			STATUS_OK
		    ? run_search(kvctl, &query)
		    : kvctl_misuse(kvctl, "%s", err.text);
	}
	json_query_deinit(&query);
	mem_free(definition.fields);
	json_decref(info);
	json_decref(object);
	buffer_deinit(&reply);
	return code;
}

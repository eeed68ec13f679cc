#include "frontend/redis/commands/scripts/resp_functions.h"

#include <ctype.h>

#include "common/base/text.h"
#include "common/codec/append.h"
#include "common/codec/glob.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/key_space.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/resp_queue.h"
#include "frontend/redis/commands/resp_staged.h"
#include "frontend/redis/commands/scripts/script_header.h"
#include "common/protocols/rdb/function_dump.h"
#include "common/protocols/resp/resp_writer.h"

/* The arguments of "%.*s" for a name or an option. */
#define SHOWN(text) \
	(int)((text).size < 128 ? (text).size : 128), (const char *)(text).data

/* The treatment of the stored libraries when others are added. */
enum policy {
	POLICY_APPEND, /* they stay; an equal name is an error */
	POLICY_REPLACE, /* those with an equal name are deleted */
	POLICY_FLUSH, /* all are deleted */
};

/* A change of the libraries. Its commands are in the call's open group. */
struct change {
	struct resp_call *call;
	enum policy policy;
	struct slice deleted; /* the library that FUNCTION DELETE names */
	struct buffer stored; /* the library records before the change */
	struct buffer added; /* the records of the new libraries */
	bool is_full; /* the batch had no room for a command */
};

struct totals {
	size_t libraries;
	size_t functions;
	size_t code_bytes;
};

static size_t
count_functions(struct slice functions)
{
	struct function_record function;
	size_t count = 0;

	while (function_record_next(&functions, &function))
		count++;
	return count;
}

static struct totals
totals_of(struct slice libraries)
{
	struct library_record library;
	struct totals totals = {0};

	while (library_record_next(&libraries, &library)) {
		totals.libraries++;
		totals.functions += count_functions(library.functions);
		totals.code_bytes += library.code_bytes;
	}
	return totals;
}

/* Copies the library records. Returns false as resp_look_up() does. */
static bool
copy_catalog(struct resp_call *call, struct buffer *out)
{
	struct slice libraries;
	struct error err;

	if (function_catalog_read(call->store, &libraries, &err) != STATUS_OK)
		return resp_ordered_fail(call, 1, &err);
	buffer_append_slice(out, libraries);
	return true;
}

/* Changes. Their boolean functions return false after writing the error. */

/* Writes the code of a library, or with an empty name the catalog. */
static void
add_command(struct change *change, enum command_op op, struct slice library,
    struct slice value)
{
	struct command command = {
	    .op = op, .database = SYSTEM_DATABASE, .value = value};
	struct buffer key = {0};

	buffer_append_slice(&key, slice_of_string(FUNCTION_CATALOG_KEY));
	buffer_append_slice(&key, library);
	command.key = buffer_slice(&key);
	change->is_full |= !batch_builder_add(change->call->batch, &command);
	buffer_deinit(&key);
}

static bool
check_limits(struct resp_call *call, struct slice libraries)
{
	struct totals totals = totals_of(libraries);

	if (totals.functions <= FUNCTION_COUNT_MAX &&
	    totals.code_bytes <= FUNCTION_CODE_BYTES_MAX &&
	    libraries.size <= FUNCTION_CATALOG_BYTES_MAX)
		return true;
	return resp_reject_limit(call,
	    "ERR not applied: all libraries together may have %u functions, "
	    "%u MiB of code, and %u MiB of names and descriptions",
	    FUNCTION_COUNT_MAX, FUNCTION_CODE_BYTES_MAX >> 20,
	    FUNCTION_CATALOG_BYTES_MAX >> 20);
}

/* Fails if one of the libraries has one of the functions. */
static bool
check_unique(
    struct resp_call *call, struct slice libraries, struct slice functions)
{
	struct function_record function;
	struct function_record other;
	struct library_record library;

	while (function_record_next(&functions, &function))
		if (function_catalog_find(
			libraries, function.name, &library, &other))
			return resp_reject(call,
			    "ERR Function %.*s already exists",
			    SHOWN(function.name));
	return true;
}

static struct slice
next_word(struct slice *line)
{
	size_t size = 0;
	struct slice word;

	while (size < line->size && !isspace(line->data[size]))
		size++;
	word = slice_of(line->data, size);
	while (size < line->size && isspace(line->data[size]))
		size++;
	*line = text_behind(*line, size);
	return word;
}

/* Finds the name in the first line of a library: "#!lua name=NAME". */
static bool
parse_header(struct resp_call *call, struct slice code, struct slice *name)
{
	struct slice line;
	struct slice engine;
	struct slice word;
	bool has_name = false;

	if (!text_take(&code, "#!"))
		return resp_reject(call, "ERR Missing library metadata");
	if (!text_cut(&code, '\n', &line))
		return resp_reject(call, "ERR Invalid library metadata");
	engine = next_word(&line);
	while (line.size > 0) {
		word = next_word(&line);
		if (word.size < 5 ||
		    !resp_is_word(slice_of(word.data, 5), "name="))
			return resp_reject(call,
			    "ERR Invalid metadata value given: %.*s",
			    SHOWN(word));
		if (has_name)
			return resp_reject(call,
			    "ERR Invalid metadata value, name argument was "
			    "given multiple times");
		*name = text_behind(word, 5);
		has_name = true;
	}
	if (!has_name)
		return resp_reject(call, "ERR Library name was not given");
	if (name->size > 1 && (name->data[0] == '"' || name->data[0] == '\'') &&
	    name->data[name->size - 1] == name->data[0])
		*name = slice_of(name->data + 1, name->size - 2);
	if (!function_name_is_valid(*name))
		return resp_reject(call, "ERR " FUNCTION_ERROR_NAME);
	return resp_is_word(engine, "lua") ||
	    resp_reject(call, "ERR Engine '%.*s' not found", SHOWN(engine));
}

static bool
compile_library(struct resp_call *call, struct slice code, char *digest,
    struct buffer *functions)
{
	const struct function_compiler *compiler = call->staging->compiler;
	struct error err;

	if (compiler->compile(compiler->context, code, digest, functions,
		&err) != STATUS_OK) {
		call->hit_limit = err.code == STATUS_LIMITED;
		return resp_reject(call, "ERR %s", err.text);
	}
	return buffer_size(functions) > 0 ||
	    resp_reject(call, "ERR No functions registered");
}

static bool
check_name_is_free(
    struct resp_call *call, struct slice libraries, struct slice name)
{
	struct library_record library;

	return !library_record_find(libraries, name, &library) ||
	    resp_reject(call, "ERR Library '%.*s' already exists", SHOWN(name));
}

/* Adds a library whose header has this name. */
static bool
add_library(struct change *change, struct slice name, struct slice code)
{
	struct resp_call *call = change->call;
	char digest[FUNCTION_DIGEST_BYTES + 1];
	struct buffer functions = {0};
	bool is_valid = resp_check_value(call, code) &&
	    check_name_is_free(call, buffer_slice(&change->added), name) &&
	    compile_library(call, code, digest, &functions) &&
	    check_unique(
		call, buffer_slice(&change->added), buffer_slice(&functions));

	if (is_valid) {
		library_record_add(&change->added,
		    &(struct library_record){.name = name,
			.digest = slice_of(digest, FUNCTION_DIGEST_BYTES),
			.code_bytes = (uint32_t)code.size,
			.functions = buffer_slice(&functions)});
		add_command(change, COMMAND_PUT, name, code);
	}
	buffer_deinit(&functions);
	return is_valid && check_limits(call, buffer_slice(&change->added));
}

/* Appends the stored libraries that stay, and deletes the code of others. */
static bool
keep_libraries(struct change *change, struct buffer *out)
{
	struct slice stored = buffer_slice(&change->stored);
	struct slice added = buffer_slice(&change->added);
	struct library_record library;
	struct library_record other;

	while (library_record_next(&stored, &library)) {
		if (library_record_find(added, library.name, &other)) {
			if (change->policy == POLICY_APPEND)
				return resp_reject(change->call,
				    "ERR Library %.*s already exists",
				    SHOWN(library.name));
		} else if (change->policy == POLICY_FLUSH ||
		    slice_equal(library.name, change->deleted)) {
			add_command(
			    change, COMMAND_DELETE, library.name, SLICE_EMPTY);
		} else {
			library_record_add(out, &library);
		}
	}
	return true;
}

static bool
write_catalog(struct change *change, struct buffer *catalog)
{
	struct slice added = buffer_slice(&change->added);
	struct library_record library;
	struct slice records;

	buffer_append_byte(catalog, FUNCTION_CATALOG_VERSION);
	if (!keep_libraries(change, catalog))
		return false;
	records = text_behind(buffer_slice(catalog), 1);
	while (library_record_next(&added, &library))
		if (!check_unique(change->call, records, library.functions))
			return false;
	buffer_append_slice(catalog, buffer_slice(&change->added));
	records = text_behind(buffer_slice(catalog), 1);
	if (records.size == 0)
		add_command(change, COMMAND_DELETE, SLICE_EMPTY, SLICE_EMPTY);
	else if (check_limits(change->call, records))
		add_command(
		    change, COMMAND_PUT, SLICE_EMPTY, buffer_slice(catalog));
	else
		return false;
	return true;
}

/* Queues the change, unless an error has been written, and frees it. */
static enum answer
finish_change(struct change *change, bool is_valid)
{
	struct buffer catalog = {0};

	is_valid = is_valid && write_catalog(change, &catalog);
	buffer_deinit(&catalog);
	buffer_deinit(&change->stored);
	buffer_deinit(&change->added);
	if (is_valid)
		return resp_queued(change->call, !change->is_full);
	batch_builder_discard_group(change->call->batch);
	return ANSWER_REPLIED;
}

enum answer
resp_run_function_load(struct resp_call *call)
{
	struct change change = {.call = call};
	struct slice code = call->arguments[call->count - 1];
	struct slice name = SLICE_EMPTY;
	enum answer answer;
	bool is_valid;

	for (uint32_t i = 2; i + 1 < call->count; i++) {
		if (!resp_is_word(call->arguments[i], "replace"))
			return resp_refuse(call,
			    "ERR Unknown option given: %.*s",
			    SHOWN(call->arguments[i]));
		change.policy = POLICY_REPLACE;
	}
	is_valid = parse_header(call, code, &name) &&
	    copy_catalog(call, &change.stored) &&
	    (change.policy == POLICY_REPLACE ||
		check_name_is_free(call, buffer_slice(&change.stored), name)) &&
	    add_library(&change, name, code);
	answer = finish_change(&change, is_valid);
	if (answer == ANSWER_QUEUED)
		resp_write_bulk(call->out, name);
	return answer;
}

static bool
add_dumped_libraries(struct change *change, struct slice dump)
{
	struct resp_call *call = change->call;
	struct buffer code = {0};
	struct slice name = SLICE_EMPTY;
	struct error err;
	bool is_valid = function_dump_open(&dump, &err) == STATUS_OK ||
	    resp_reject(call, "ERR %s", err.text);

	while (is_valid && dump.size > 0) {
		buffer_clear(&code, SIZE_MAX);
		if (function_dump_next(&dump, call->server->value_bytes_max,
			&code, &err) != STATUS_OK) {
			call->hit_limit = err.code == STATUS_LIMITED;
			is_valid = resp_reject(call, "ERR %s", err.text);
		} else {
			is_valid =
			    parse_header(call, buffer_slice(&code), &name) &&
			    add_library(change, name, buffer_slice(&code));
		}
	}
	buffer_deinit(&code);
	return is_valid;
}

enum answer
resp_run_function_restore(struct resp_call *call)
{
	struct change change = {.call = call};
	struct slice policy =
	    call->count == 4 ? call->arguments[3] : slice_of_string("append");

	if (call->count > 4)
		return resp_refuse_count(call);
	if (resp_is_word(policy, "replace"))
		change.policy = POLICY_REPLACE;
	else if (resp_is_word(policy, "flush"))
		change.policy = POLICY_FLUSH;
	else if (!resp_is_word(policy, "append"))
		return resp_refuse(call,
		    "ERR Wrong restore policy given, value should be either "
		    "FLUSH, APPEND or REPLACE.");
	return finish_change(&change,
	    copy_catalog(call, &change.stored) &&
		add_dumped_libraries(&change, call->arguments[2]));
}

enum answer
resp_run_function_delete(struct resp_call *call)
{
	struct change change = {.call = call, .deleted = call->arguments[2]};
	struct library_record library;

	return finish_change(&change,
	    copy_catalog(call, &change.stored) &&
		(library_record_find(
		     buffer_slice(&change.stored), change.deleted, &library) ||
		    resp_reject(call, "ERR Library not found")));
}

enum answer
resp_run_function_flush(struct resp_call *call)
{
	struct change change = {.call = call, .policy = POLICY_FLUSH};

	if (call->count > 3)
		return resp_refuse_count(call);
	if (call->count == 3 && !resp_is_word(call->arguments[2], "sync") &&
	    !resp_is_word(call->arguments[2], "async"))
		return resp_refuse(
		    call, "ERR FUNCTION FLUSH only supports SYNC|ASYNC option");
	return finish_change(&change, copy_catalog(call, &change.stored));
}

/* Reads */

struct listing {
	bool with_code;
	bool has_pattern;
	struct slice pattern;
};

static bool
parse_listing(struct resp_call *call, struct listing *out)
{
	for (uint32_t i = 2; i < call->count; i++) {
		struct slice word = call->arguments[i];

		if (!out->with_code && resp_is_word(word, "withcode")) {
			out->with_code = true;
		} else if (out->has_pattern ||
		    !resp_is_word(word, "libraryname")) {
			return resp_reject(
			    call, "ERR Unknown argument %.*s", SHOWN(word));
		} else if (++i == call->count) {
			return resp_reject(
			    call, "ERR library name argument was not given");
		} else {
			out->has_pattern = true;
			out->pattern = call->arguments[i];
		}
	}
	return glob_is_allowed(out->pattern) ||
	    resp_reject_limit(call, GLOB_ERROR_LIMIT);
}

static struct slice
lower_case(struct slice text, struct buffer *memory)
{
	for (size_t i = 0; i < text.size; i++)
		buffer_append_byte(memory, (uint8_t)tolower(text.data[i]));
	return buffer_slice(memory);
}

static bool
is_listed(const struct listing *listing, struct slice name)
{
	struct buffer memory = {0};
	bool matches = !listing->has_pattern ||
	    glob_matches(listing->pattern, lower_case(name, &memory));

	buffer_deinit(&memory);
	return matches;
}

static void
write_function(struct buffer *out, unsigned protocol,
    const struct function_record *function)
{
	unsigned flags = function->flags & ((1u << SCRIPT_FLAG_COUNT) - 1);

	resp_write_map(out, protocol, 3);
	resp_write_bulk_string(out, "name");
	resp_write_bulk(out, function->name);
	resp_write_bulk_string(out, "description");
	if (function->has_description)
		resp_write_bulk(out, function->description);
	else
		resp_write_null(out, protocol);
	resp_write_bulk_string(out, "flags");
	resp_write_set(out, protocol, (size_t)__builtin_popcount(flags));
	for (unsigned i = 0; i < SCRIPT_FLAG_COUNT; i++)
		if ((flags >> i & 1) != 0)
			resp_write_simple(out, script_flag_names[i]);
}

static enum status
write_library(const struct resp_call *call, struct library_record library,
    bool with_code, struct buffer *out, struct error *err)
{
	unsigned protocol = resp_protocol(call);
	struct function_record function;
	struct slice code;

	resp_write_map(out, protocol, with_code ? 4 : 3);
	resp_write_bulk_string(out, "library_name");
	resp_write_bulk(out, library.name);
	resp_write_pair(out, "engine", "LUA");
	resp_write_bulk_string(out, "functions");
	resp_write_array(out, count_functions(library.functions));
	while (function_record_next(&library.functions, &function))
		write_function(out, protocol, &function);
	if (!with_code)
		return STATUS_OK;
	if (function_code_read(call->store, library.name, &code, err) !=
	    STATUS_OK)
		return err->code;
	resp_write_bulk_string(out, "library_code");
	resp_write_bulk(out, code);
	return STATUS_OK;
}

/* Starts the disk reads of all code at once. Returns false if there are any. */
static bool
has_code_in_memory(const struct tcp_store *store, struct slice libraries)
{
	struct library_record library;
	bool is_in_memory = true;
	struct error ignored;
	struct slice code;

	while (library_record_next(&libraries, &library))
		is_in_memory &= function_code_read(store, library.name, &code,
				    &ignored) != STATUS_COLD;
	return is_in_memory;
}

static enum answer
list_libraries(struct resp_call *call, const struct listing *listing,
    struct slice libraries)
{
	struct library_record library;
	struct buffer items = {0};
	size_t count = 0;
	struct error err;

	if (listing->with_code && !has_code_in_memory(call->store, libraries))
		return ANSWER_WAITS;
	while (library_record_next(&libraries, &library)) {
		if (!is_listed(listing, library.name))
			continue;
		count++;
		if (write_library(call, library, listing->with_code, &items,
			&err) != STATUS_OK) {
			buffer_deinit(&items);
			return resp_wait_or_fail(call, &err);
		}
	}
	return resp_reply_items(call, count, &items);
}

enum answer
resp_run_function_list(struct resp_call *call)
{
	struct listing listing = {0};
	struct buffer libraries = {0};
	struct buffer pattern = {0};
	enum answer answer;

	if (!parse_listing(call, &listing) || !copy_catalog(call, &libraries))
		return resp_unread(call);
	listing.pattern = lower_case(listing.pattern, &pattern);
	answer = list_libraries(call, &listing, buffer_slice(&libraries));
	buffer_deinit(&pattern);
	buffer_deinit(&libraries);
	return answer;
}

static enum status
dump_libraries(const struct tcp_store *store, struct slice libraries,
    struct buffer *dump, struct error *err)
{
	struct library_record library;
	struct slice code;

	while (library_record_next(&libraries, &library)) {
		if (function_code_read(store, library.name, &code, err) !=
		    STATUS_OK)
			return err->code;
		function_dump_add(dump, code);
	}
	function_dump_finish(dump);
	return STATUS_OK;
}

enum answer
resp_run_function_dump(struct resp_call *call)
{
	struct buffer libraries = {0};
	struct buffer dump = {0};
	enum answer answer = ANSWER_REPLIED;
	struct error err;

	if (!copy_catalog(call, &libraries))
		return resp_unread(call);
	if (!has_code_in_memory(call->store, buffer_slice(&libraries)))
		answer = ANSWER_WAITS;
	else if (dump_libraries(call->store, buffer_slice(&libraries), &dump,
		     &err) == STATUS_OK)
		resp_write_bulk(call->out, buffer_slice(&dump));
	else
		answer = resp_wait_or_fail(call, &err);
	buffer_deinit(&dump);
	buffer_deinit(&libraries);
	return answer;
}

/* A running function blocks no other client here, so none is reported. */
enum answer
resp_run_function_stats(struct resp_call *call)
{
	unsigned protocol = resp_protocol(call);
	struct slice libraries;
	struct totals totals;
	struct error err;

	if (function_catalog_read(call->store, &libraries, &err) != STATUS_OK)
		return resp_wait_or_fail(call, &err);
	totals = totals_of(libraries);
	resp_write_map(call->out, protocol, 2);
	resp_write_bulk_string(call->out, "running_script");
	resp_write_null(call->out, protocol);
	resp_write_bulk_string(call->out, "engines");
	resp_write_map(call->out, protocol, 1);
	resp_write_bulk_string(call->out, "LUA");
	resp_write_map(call->out, protocol, 2);
	resp_write_number(
	    call->out, "libraries_count", (int64_t)totals.libraries);
	resp_write_number(
	    call->out, "functions_count", (int64_t)totals.functions);
	return ANSWER_REPLIED;
}

/* The verbs of kvctl on keys, over the binary protocol. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/buffer.h"
#include "config/value.h"
#include "common/engine/reader/key_level.h"
#include "common/engine/types/opaque.h"
#include "common/engine/types/value_module.h"
#include "kvctl/cli/advice.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/data/data_verbs.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/connect/node_client.h"
#include "kvctl/cli/output.h"
#include "kvctl/data/document_verbs.h"
#include "kvctl/data/merged_scan.h"
#include "kvctl/shard/shard_selection.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"

enum exit_code
data_take_condition(const struct kvctl *kvctl, struct frame_request *request)
{
	const struct arguments *arguments = kvctl->arguments;
	const char *sequence = arguments->options[OPTION_IF_SEQUENCE];
	struct error err;

	if (arguments_has(arguments, OPTION_IF_ABSENT))
		request->flags |= FRAME_IF_ABSENT;
	if (arguments_has(arguments, OPTION_IF_PRESENT))
		request->flags |= FRAME_IF_PRESENT;
	if (sequence != NULL)
		request->flags |= FRAME_IF_SEQUENCE;
	if ((request->flags & (request->flags - 1)) != 0)
		return kvctl_misuse(kvctl,
		    "--if-absent, --if-present and --if-sequence are mutually "
		    "exclusive");
	if (sequence == NULL ||
	    value_parse_count(sequence, &request->sequence, &err) == STATUS_OK)
		return EXIT_DONE;
	return kvctl_misuse(kvctl,
	    "--if-sequence takes a number: the \"sequence\" from %s",
	    ADVICE("get KEY -o json"));
}

enum exit_code
data_take_keys(const struct kvctl *kvctl,
    void (*add)(struct buffer *list, struct slice key), struct buffer *list)
{
	struct buffer key = {0};
	enum exit_code code = EXIT_DONE;
	struct error err;

	for (size_t i = 0; i < kvctl->word_count && code == EXIT_DONE; i++) {
		buffer_clear(&key, SIZE_MAX);
		if (kvctl_take_key(kvctl, kvctl->words[i], &key, &err) ==
		    STATUS_OK)
			add(list, buffer_slice(&key));
		else
			code = kvctl_misuse(kvctl, "%s", err.text);
	}
	buffer_deinit(&key);
	return code;
}

enum exit_code
data_take_ttl(const char *text, uint64_t *ttl_ms)
{
	struct error err;

	if (text[0] == '-')
		return kvctl_say(EXIT_MISUSED,
		    "ttl %s: a TTL cannot be negative; use never for a key "
		    "that should not expire",
		    text);
	if (value_parse_seconds(text, ttl_ms, &err) != STATUS_OK)
		return kvctl_say(EXIT_MISUSED, "ttl %s", err.text);
	if (*ttl_ms < 1 || *ttl_ms > FRAME_TTL_MS_MAX)
		return kvctl_say(EXIT_MISUSED,
		    "ttl %s: a TTL must be between 1ms and 10^12 seconds",
		    text);
	return EXIT_DONE;
}

/*
 * Whether somebody else has read the beginning of a file that is standard
 * input, and left something: a shell's loop, whose next lines are no value.
 */
static bool
is_read_by_others(void)
{
	struct stat info;
	off_t offset = lseek(STDIN_FILENO, 0, SEEK_CUR);

	return offset > 0 && fstat(STDIN_FILENO, &info) == 0 &&
	    S_ISREG(info.st_mode) && info.st_size > offset;
}

/*
 * Whether standard input is a pipe that the process which started this one
 * reads too: a loop, or a script that is handed the value. What a loop has read
 * of it cannot be told.
 */
static bool
is_shared_pipe(void)
{
	char path[64];
	struct stat own, parents;

	snprintf(path, sizeof(path), "/proc/%d/fd/0", (int)getppid());
	return fstat(STDIN_FILENO, &own) == 0 && S_ISFIFO(own.st_mode) &&
	    stat(path, &parents) == 0 && own.st_dev == parents.st_dev &&
	    own.st_ino == parents.st_ino;
}

static enum exit_code
read_value(struct buffer *value)
{
	ssize_t size;

	do {
		size = read(
		    STDIN_FILENO, buffer_reserve(value, 1u << 16), 1u << 16);
		if (size > 0)
			buffer_commit(value, (size_t)size);
		if (buffer_size(value) > VALUE_BYTES_MAX)
			return kvctl_say(EXIT_REFUSED,
			    "the value exceeds the limit of %u bytes",
			    VALUE_BYTES_MAX);
	} while (size > 0 || (size < 0 && errno == EINTR));
	if (size == 0)
		return EXIT_DONE;
	return kvctl_say(
	    EXIT_MISUSED, "cannot read stdin: %s", strerror(errno));
}

/* Fills in the value and the options of a put. */
static enum exit_code
prepare_put(const struct kvctl *kvctl, struct frame_request *request,
    struct buffer *value)
{
	const struct arguments *arguments = kvctl->arguments;
	const char *ttl = arguments->options[OPTION_TTL];
	enum exit_code code = data_take_condition(kvctl, request);

	if (code == EXIT_DONE && ttl != NULL)
		code = data_take_ttl(ttl, &request->ttl_ms);
	if (code != EXIT_DONE)
		return code;
	if (kvctl->word_count == 2 && strcmp(kvctl->words[1], "-") != 0) {
		request->value = slice_of_string(kvctl->words[1]);
		return EXIT_DONE;
	}
	if (kvctl->word_count == 1 && is_read_by_others())
		return kvctl_say(EXIT_MISUSED,
		    "no VALUE was given, and standard input is already partly "
		    "read, as in a shell loop: quote \"$VALUE\" even if it is "
		    "empty, or pass - to read the rest of the input");
	if (isatty(STDIN_FILENO))
		fprintf(stderr,
		    "kvctl: type the value of \"%s\", then press Ctrl-D (or "
		    "pass it as an argument: %s)\n",
		    kvctl->words[0], ADVICE("put KEY VALUE"));
	code = read_value(value);
	if (code == EXIT_DONE && buffer_size(value) == 0 &&
	    kvctl->word_count == 1 && strchr(kvctl->words[0], '=') != NULL)
		return kvctl_say(EXIT_MISUSED,
		    "the key would be \"%s\", with an empty value; separate "
		    "key and value with a space, or pass \"\" as VALUE",
		    kvctl->words[0]);
	if (code == EXIT_DONE && kvctl->word_count == 1 &&
	    buffer_size(value) > 0 && is_shared_pipe())
		kvctl_warn(
		    "the value is the rest of standard input (%zu "
		    "bytes), so a shell loop that reads the same input will "
		    "miss it; quote \"$VALUE\" even if it is empty, or pass - "
		    "if this is intended",
		    buffer_size(value));
	return code;
}

/* Replaces the request's text by a document, which is stored in `memory`. */
static enum exit_code
convert_document(struct frame_request *request, struct buffer *memory)
{
	struct error err;

	opaque_begin(memory, (enum value_type)VALUE_JSON);
	if (value_module((enum value_type)VALUE_JSON)
		->read_json(request->value, memory, &err) != STATUS_OK)
		return kvctl_say(
		    EXIT_REFUSED, "the document is refused: %s", err.text);
	request->flags |= FRAME_OPAQUE;
	request->value = buffer_slice(memory);
	return EXIT_DONE;
}

static bool
edits_document(const struct arguments *arguments)
{
	return arguments_has(arguments, OPTION_PATH) ||
	    arguments_has(arguments, OPTION_MERGE);
}

static enum exit_code
check_document_options(const struct kvctl *kvctl)
{
	const struct arguments *arguments = kvctl->arguments;

	if (arguments_has(arguments, OPTION_JSON) &&
	    arguments_has(arguments, OPTION_MERGE))
		return kvctl_misuse(
		    kvctl, "--json and --merge are mutually exclusive");
	if (!arguments_has(arguments, OPTION_PATH))
		return EXIT_DONE;
	if (!arguments_has(arguments, OPTION_JSON) &&
	    !arguments_has(arguments, OPTION_MERGE))
		return kvctl_misuse(kvctl, "--path requires --json or --merge");
	return arguments_has(arguments, OPTION_TTL)
	    ? kvctl_misuse(kvctl, "--ttl applies to a key, not to a --path")
	    : EXIT_DONE;
}

enum exit_code
kvctl_put(const struct kvctl *kvctl)
{
	struct frame_request request = {
	    .opcode = FRAME_OPCODE_PUT, .key = kvctl_key(kvctl)};
	struct buffer document = {0};
	struct buffer value = {0};
	struct frame_reply reply;
	enum exit_code code = check_document_options(kvctl);

	if (code == EXIT_DONE)
		code = prepare_put(kvctl, &request, &value);
	if (buffer_size(&value) > 0)
		request.value = buffer_slice(&value);
	if (code == EXIT_DONE && edits_document(kvctl->arguments)) {
		code = document_put(kvctl, &request);
		buffer_deinit(&value);
		return code;
	}
	if (code == EXIT_DONE && arguments_has(kvctl->arguments, OPTION_JSON))
		code = convert_document(&request, &document);
	if (code == EXIT_DONE)
		code = node_client_ask(kvctl, &request, &reply);
	buffer_deinit(&document);
	buffer_deinit(&value);
	if (code == EXIT_DONE && kvctl->is_json)
		output_json(json_pack(
		    "{s:I}", "sequence", (json_int_t)reply.result.sequence));
	return code;
}

/* "ttl_ms" is null for one that never expires. */
static void
print_json(const struct frame_entry *entry, bool has_value)
{
	json_t *front = json_object();
	json_t *back = has_value ? json_object() : front;

	output_set(front, "key", entry->key);
	output_set_number(back, "sequence", entry->sequence);
	json_object_set_new(back, "ttl_ms",
	    entry->ttl_ms == 0 ? json_null()
			       : json_integer((json_int_t)entry->ttl_ms));
	if (has_value)
		output_entry(
		    front, (enum value_type)entry->type, entry->value, back);
	else
		output_json(front);
}

/* The elements of a hash or set stand as JSON. */
static void
print_value(const struct frame_entry *entry, void (*print)(struct slice bytes))
{
	struct buffer text = {0};

	print(output_value((enum value_type)entry->type, entry->value, &text));
	buffer_deinit(&text);
}

/* Prints a document without its envelope, as `put --json` takes it. */
static void
print_bare(const struct frame_entry *entry)
{
	struct slice document;
	enum value_type type;

	if (entry->type == VALUE_JSON &&
	    opaque_open(entry->value, &type, &document))
		output_raw(document);
	else
		print_value(entry, output_raw);
}

static void
print_entry(
    const struct kvctl *kvctl, const struct frame_entry *entry, bool has_value)
{
	if (kvctl->is_json) {
		print_json(entry, has_value);
		return;
	}
	output_escaped(entry->key);
	if (has_value) {
		putchar('\t');
		print_value(entry, output_escaped);
	}
	putchar('\n');
}

/*
 * Prints what a reply has of the keys that are left, and takes them off. It may
 * lack values that would have made it too large; they are asked for again.
 */
static enum exit_code
print_values(const struct kvctl *kvctl, struct frame_reply *reply,
    struct frame_request *left)
{
	enum exit_code code = EXIT_DONE;
	struct frame_entry entry;

	while (frame_reply_next_value(&reply->list, &entry) &&
	    entry.state != FRAME_KEY_OMITTED) {
		(void)frame_list_next_key(&left->list, &entry.key);
		left->count--;
		if (entry.state == FRAME_KEY_FOUND) {
			print_entry(kvctl, &entry, true);
			continue;
		}
		kvctl_say_bytes("not found: ", entry.key);
		code = EXIT_NOT_FOUND;
	}
	return code;
}

/* Requests the keys that are left, or only the first if `is_one_by_one`. */
static enum status
request_values(const struct kvctl *kvctl, const struct frame_request *left,
    bool is_one_by_one, struct frame_reply *reply, struct error *err)
{
	struct frame_request request = *left;
	struct slice rest = left->list;
	struct slice key;

	if (is_one_by_one && frame_list_next_key(&rest, &key)) {
		request.count = 1;
		request.list.size -= rest.size;
	}
	return node_client_call_typed(*kvctl->node, &request, reply, err);
}

/* A line for each key that is there, as those of a scan. */
static enum exit_code
get_several(const struct kvctl *kvctl)
{
	struct frame_request request = {.opcode = FRAME_OPCODE_MULTI_GET,
	    .flags = frame_consistency_flag(kvctl->consistency),
	    .count = (uint32_t)kvctl->word_count};
	struct buffer list = {0};
	enum exit_code code = data_take_keys(kvctl, frame_list_add_key, &list);
	enum exit_code found = EXIT_DONE;
	bool spans_shards = false;

	request.list = buffer_slice(&list);
	if (code == EXIT_DONE)
		code = node_client_open(kvctl);
	while (code == EXIT_DONE && request.count > 0) {
		struct frame_reply reply;
		struct error err;
		enum status status =
		    request_values(kvctl, &request, spans_shards, &reply, &err);

		if (status == STATUS_CROSS_SLOT && !spans_shards)
			spans_shards = true;
		else if (status != STATUS_OK)
			code = kvctl_fail(&err);
		else if (print_values(kvctl, &reply, &request) != EXIT_DONE)
			found = EXIT_NOT_FOUND;
	}
	buffer_deinit(&list);
	return code != EXIT_DONE ? code : found;
}

/* Reads the first key by a GET or a STAT. */
static enum exit_code
read_key(const struct kvctl *kvctl, enum frame_opcode opcode,
    struct frame_entry *entry)
{
	struct frame_request request = {.opcode = opcode,
	    .flags = frame_consistency_flag(kvctl->consistency),
	    .key = kvctl_key(kvctl)};
	struct frame_reply reply = {0};
	enum exit_code code = node_client_ask(kvctl, &request, &reply);

	*entry = reply.entry;
	entry->key = request.key;
	return code;
}

enum exit_code
kvctl_get(const struct kvctl *kvctl)
{
	struct frame_entry entry;
	enum exit_code code;

	if (arguments_has(kvctl->arguments, OPTION_PATH))
		return kvctl->word_count == 1
		    ? document_get(kvctl)
		    : kvctl_misuse(kvctl, "--path requires exactly one key");
	if (kvctl->word_count > 1)
		return get_several(kvctl);
	code = read_key(kvctl, FRAME_OPCODE_GET, &entry);
	if (code != EXIT_DONE)
		return code;
	if (kvctl->is_json)
		print_json(&entry, true);
	else
		print_bare(&entry);
	return EXIT_DONE;
}

/* Sends an EXPIRE or PERSIST, under the condition of --if-sequence. */
static enum exit_code
write_deadline(const struct kvctl *kvctl, const struct frame_request *write,
    struct frame_result *result)
{
	struct frame_request check = {
	    .opcode = FRAME_OPCODE_CHECK, .key = write->key};
	struct frame_request request = *write;
	struct frame_reply reply;
	struct buffer list = {0};
	enum exit_code code = data_take_condition(kvctl, &check);

	if (check.flags != 0)
		request = frame_request_checked(&check, write, &list);
	if (code == EXIT_DONE)
		code = node_client_ask(kvctl, &request, &reply);
	buffer_deinit(&list);
	if (code == EXIT_DONE)
		*result = frame_reply_last_result(&reply);
	return code;
}

/* Sets or removes the deadline. JSON output has the key's new sequence. */
static enum exit_code
change_ttl(const struct kvctl *kvctl)
{
	struct frame_request request = {
	    .opcode = FRAME_OPCODE_PERSIST, .key = kvctl_key(kvctl)};
	struct frame_result result = {0};
	struct frame_entry entry;
	enum exit_code code = EXIT_DONE;
	json_t *done;

	if (arguments_has(kvctl->arguments, OPTION_CONSISTENCY))
		return kvctl_misuse(kvctl,
		    "--consistency applies to reading a TTL, not to setting "
		    "it");
	if (strcmp(kvctl->words[1], "never") != 0) {
		request.opcode = FRAME_OPCODE_EXPIRE;
		code = data_take_ttl(kvctl->words[1], &request.ttl_ms);
	}
	if (code == EXIT_DONE)
		code = write_deadline(kvctl, &request, &result);
	/* PERSIST also leaves a key alone that has no deadline. */
	if (code == EXIT_DONE && !result.affected)
		code = request.opcode == FRAME_OPCODE_EXPIRE
		    ? kvctl_not_found()
		    : read_key(kvctl, FRAME_OPCODE_STAT, &entry);
	if (code != EXIT_DONE || !kvctl->is_json)
		return code;
	done = json_pack("{s:b}", "done", true);
	if (result.affected)
		output_set_number(done, "sequence", result.sequence);
	output_json(done);
	return EXIT_DONE;
}

enum exit_code
kvctl_ttl(const struct kvctl *kvctl)
{
	struct frame_entry entry;
	enum exit_code code;

	if (kvctl->word_count == 2)
		return change_ttl(kvctl);
	if (arguments_has(kvctl->arguments, OPTION_IF_SEQUENCE))
		return kvctl_misuse(kvctl,
		    "--if-sequence applies to setting a TTL, not to reading "
		    "it");
	code = read_key(kvctl, FRAME_OPCODE_STAT, &entry);
	if (code != EXIT_DONE)
		return code;
	if (kvctl->is_json)
		print_json(&entry, false);
	else if (entry.ttl_ms == 0)
		puts("never");
	else
		printf("%" PRIu64 ".%03u\n", entry.ttl_ms / 1000,
		    (unsigned)(entry.ttl_ms % 1000));
	return EXIT_DONE;
}

/* As Redis's KEYS would have it. */
static void
note_pattern(struct slice prefix)
{
	if (prefix.size > 0 && prefix.data[prefix.size - 1] == '*')
		kvctl_note("no key begins with \"%.*s\"; give the prefix "
			   "without a *",
		    (int)prefix.size, (const char *)prefix.data);
}

/* Prints a key with its value, or a common prefix. */
static void
print_name(const struct kvctl *kvctl, const struct frame_entry *entry)
{
	const struct key_level level = {buffer_size(&kvctl->keys.prefix),
	    buffer_slice(&kvctl->keys.delimiter)};
	json_t *line;

	if (key_level_common_prefix(&level, entry->key).size == 0) {
		print_entry(kvctl, entry,
		    !arguments_has(kvctl->arguments, OPTION_KEYS));
	} else if (kvctl->is_json) {
		line = json_object();
		output_set(line, "prefix", entry->key);
		output_json(line);
	} else {
		print_entry(kvctl, entry, false);
	}
}

/* A scan of the keys that the command line selects. */
struct listing {
	uint8_t flags;
	uint64_t limit;
	bool only_counts;
	uint64_t count;
};

/* Prints entry by entry; what is printed was read, whatever comes next. */
static enum exit_code
read_listing(const struct kvctl *kvctl, struct shard_selection *shards,
    struct listing *listing)
{
	struct merged_scan *scan = merged_scan_create(shards, listing->flags);
	enum merged_result result = MERGED_ENTRY;
	enum exit_code code = EXIT_DONE;
	bool is_whole = true;

	while (code == EXIT_DONE && result != MERGED_END &&
	    listing->count < listing->limit && !ferror(stdout)) {
		struct frame_entry entry;
		struct error err;

		if (merged_scan_next(scan, listing->limit - listing->count,
			&entry, &result, &err) != STATUS_OK) {
			code = kvctl_fail(&err);
		} else if (result == MERGED_ENTRY) {
			if (!listing->only_counts)
				print_name(kvctl, &entry);
			listing->count++;
		} else if (result == MERGED_TOO_LARGE) {
			kvctl_say_bytes(NODE_SCAN_SKIPPED_TEXT, entry.key);
			is_whole = false;
		}
	}
	merged_scan_close(scan);
	if (code == EXIT_DONE)
		code = shard_selection_confirm(shards);
	if (code == EXIT_DONE && listing->count == 0 && is_whole)
		note_pattern(buffer_slice(&kvctl->keys.prefix));
	return code == EXIT_DONE && !is_whole ? EXIT_REFUSED : code;
}

static enum exit_code
run_listing(const struct kvctl *kvctl, struct listing *listing)
{
	struct slice prefix = buffer_slice(&kvctl->keys.prefix);
	struct shard_selection shards;
	enum exit_code code = shard_selection_open(kvctl, false, &shards);

	if (code == EXIT_DONE)
		code = read_listing(kvctl, &shards, listing);
	/* No line must not be taken for no keys. */
	if (code == EXIT_UNREACHABLE && prefix.size > 0)
		kvctl_say_bytes(
		    "the listing is incomplete for the prefix ", prefix);
	else if (code != EXIT_DONE && shards.has_every_shard)
		(void)kvctl_say(code, "the listing is incomplete%s",
		    code == EXIT_UNREACHABLE ? "; --shard N lists one shard"
					     : "");
	shard_selection_deinit(&shards);
	return code;
}

enum exit_code
kvctl_scan(const struct kvctl *kvctl)
{
	const char *const *options = kvctl->arguments->options;
	struct listing listing = {.limit = UINT64_MAX};
	struct error err;

	if (options[OPTION_LIMIT] != NULL &&
	    value_parse_count(options[OPTION_LIMIT], &listing.limit, &err) !=
		STATUS_OK)
		return kvctl_say(EXIT_MISUSED, "--limit %s", err.text);
	if (options[OPTION_KEYS] != NULL)
		listing.flags = FRAME_KEYS_ONLY;
	if (options[OPTION_REVERSE] != NULL)
		listing.flags |= FRAME_REVERSE;
	return run_listing(kvctl, &listing);
}

enum exit_code
kvctl_count(const struct kvctl *kvctl)
{
	struct listing listing = {
	    .flags = FRAME_KEYS_ONLY, .limit = UINT64_MAX, .only_counts = true};
	enum exit_code code = run_listing(kvctl, &listing);

	if (code != EXIT_DONE)
		return code;
	if (kvctl->is_json)
		output_json(
		    json_pack("{s:I}", "count", (json_int_t)listing.count));
	else
		printf("%" PRIu64 "\n", listing.count);
	return EXIT_DONE;
}

/* COMMAND and its subcommands: the table of commands, told to clients. */
#include "common/codec/glob.h"
#include "common/protocols/access/command_set.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "common/protocols/resp/resp_writer.h"

/* Takes the next of some words parted by blanks. */
static bool
next_word(const char **words, struct slice *word)
{
	size_t size = strcspn(*words, " ");

	*word = slice_of(*words, size);
	*words += size;
	*words += strspn(*words, " ");
	return size > 0;
}

static size_t
word_count(const char *words)
{
	struct slice word;
	size_t count = 0;

	while (next_word(&words, &word))
		count++;
	return count;
}

/* Words as a set: of simple strings, or of bulks. */
static void
write_words(struct resp_call *call, const char *words, bool are_simple)
{
	struct slice word;

	resp_write_set(call->out, resp_protocol(call), word_count(words));
	while (next_word(&words, &word)) {
		if (are_simple) {
			buffer_append_byte(call->out, '+');
			buffer_append_slice(call->out, word);
			buffer_append(call->out, "\r\n", 2);
		} else {
			resp_write_bulk(call->out, word);
		}
	}
}

/* Likewise the words of the bits that are set, lowest first. */
static void
write_bits(struct resp_call *call, unsigned bits, const char *const *words,
    size_t word_count)
{
	bits &= (1u << word_count) - 1;
	resp_write_set(
	    call->out, resp_protocol(call), (size_t)__builtin_popcount(bits));
	for (size_t i = 0; i < word_count; i++)
		if ((bits >> i & 1) != 0)
			resp_write_simple(call->out, words[i]);
}

/* Returns the number of key specifications that COMMAND reports. */
static size_t
spec_count(const struct resp_command *row)
{
	size_t count = 0;

	while (count < KEY_SPECS_MAX && row->keys[count].form >= SPEC_RANGE)
		count++;
	return count;
}

/* What is told of a command, in the order of enum resp_flag. */
static void
write_flags(struct resp_call *call, const struct resp_command *row)
{
	static const char *const words[] = {"write", "readonly", "denyoom",
	    "admin", "pubsub", "noscript", "blocking", "loading", "stale",
	    "skip_monitor", "skip_slowlog", "fast", "no_auth",
	    "no_async_loading", "no_multi", "no_mandatory_keys", "allow_busy",
	    "movablekeys"};
	const unsigned movable = CMD_ALLOW_BUSY << 1;
	unsigned bits = row->flags & (movable - 1);

	for (size_t i = 0; i < KEY_SPECS_MAX; i++)
		if (row->keys[i].form > SPEC_RANGE)
			bits |= movable;
	write_bits(call, bits, words, sizeof(words) / sizeof(words[0]));
}

/* What is done with a key, in the order of enum resp_use. */
static void
write_uses(struct resp_call *call, unsigned uses)
{
	static const char *const words[] = {"RO", "RW", "OW", "RM", "access",
	    "update", "insert", "delete", "variable_flags", "not_key"};

	write_bits(call, uses, words, sizeof(words) / sizeof(words[0]));
}

/* Begins what is told of keys that are used alike: how the first is found. */
static void
begin_key_spec(struct resp_call *call, unsigned uses, const char *type)
{
	unsigned protocol = resp_protocol(call);

	resp_write_map(call->out, protocol, 3);
	resp_write_bulk_string(call->out, "flags");
	write_uses(call, uses);
	resp_write_bulk_string(call->out, "begin_search");
	resp_write_map(call->out, protocol, 2);
	resp_write_pair(call->out, "type", type);
	resp_write_bulk_string(call->out, "spec");
}

/* ... and which others there are. */
static void
begin_find_keys(struct resp_call *call, const char *type, size_t numbers)
{
	unsigned protocol = resp_protocol(call);

	resp_write_bulk_string(call->out, "find_keys");
	resp_write_map(call->out, protocol, 2);
	resp_write_pair(call->out, "type", type);
	resp_write_bulk_string(call->out, "spec");
	resp_write_map(call->out, protocol, numbers);
}

/* `last` counts from the first on, or back from the end. */
static void
write_others(struct resp_call *call, int last, int step, int limit)
{
	begin_find_keys(call, "range", 3);
	resp_write_number(call->out, "lastkey", last);
	resp_write_number(call->out, "keystep", step);
	resp_write_number(call->out, "limit", limit);
}

static void
begin_at_index(struct resp_call *call, const struct key_spec *spec)
{
	begin_key_spec(call, spec->uses, "index");
	resp_write_map(call->out, resp_protocol(call), 1);
	resp_write_number(call->out, "index", spec->index);
}

static void
begin_at_keyword(
    struct resp_call *call, const struct key_spec *spec, const char *keyword)
{
	begin_key_spec(call, spec->uses, "keyword");
	resp_write_map(call->out, resp_protocol(call), 2);
	resp_write_pair(call->out, "keyword", keyword);
	resp_write_number(call->out, "startfrom", spec->index);
}

static void
write_key_spec(struct resp_call *call, const struct key_spec *spec)
{
	switch (spec->form) {
	case SPEC_RANGE:
		begin_at_index(call, spec);
		write_others(call,
		    spec->last < 0 ? spec->last : spec->last - spec->index,
		    spec->step, 0);
		break;
	case SPEC_COUNTED:
		begin_at_index(call, spec);
		begin_find_keys(call, "keynum", 3);
		resp_write_number(call->out, "keynumidx", 0);
		resp_write_number(call->out, "firstkey", 1);
		resp_write_number(call->out, "keystep", spec->step);
		break;
	case SPEC_STREAMS:
		begin_at_keyword(call, spec, "STREAMS");
		write_others(call, -1, 1, 2);
		break;
	case SPEC_GEO_STORE:
	case SPEC_GEO_STOREDIST:
		begin_at_keyword(call, spec,
		    spec->form == SPEC_GEO_STORE ? "STORE" : "STOREDIST");
		write_others(call, 0, 1, 0);
		break;
	default:
		begin_key_spec(call, spec->uses, "unknown");
		resp_write_map(call->out, resp_protocol(call), 0);
		begin_find_keys(call, "unknown", 0);
	}
}

static void
write_facts(struct resp_call *call, const struct resp_command *row)
{
	struct resp_command shown = *row;
	const struct key_spec *last;
	uint32_t first;

	/* Cluster clients route a prefix by its slot, like a shard channel. */
	if (row->keys[0].form == SPEC_PREFIX)
		shown.keys[0] =
		    (struct key_spec){USE_NOT_KEY, SPEC_RANGE, 1, 1, 1};
	/* The older fields describe only the keys at fixed positions. */
	last = &shown.keys[shown.keys[1].form == SPEC_RANGE];
	first = resp_first_key(&shown);
	resp_write_array(call->out, 10);
	resp_write_number(
	    call->out, command_set_name(resp_number(row)), row->arity);
	write_flags(call, row);
	resp_write_integer(call->out, first);
	resp_write_integer(call->out, last->last);
	resp_write_integer(call->out, first > 0 ? last->step : 0);
	write_words(call, row->categories, true);
	write_words(call, row->tips, false);
	resp_write_set(call->out, resp_protocol(call), spec_count(&shown));
	for (size_t i = 0; i < spec_count(&shown); i++)
		write_key_spec(call, &shown.keys[i]);
}

static size_t
subcommand_count(const struct resp_command *row)
{
	const struct resp_command *sub = NULL;
	size_t count = 0;

	while ((sub = resp_subcommand_next(row, sub)) != NULL)
		count++;
	return count;
}

static void
write_command(struct resp_call *call, const struct resp_command *row)
{
	const struct resp_command *sub = NULL;
	size_t count = subcommand_count(row);

	write_facts(call, row);
	/* An empty set, but an array where there are any: so does Redis. */
	if (count > 0)
		resp_write_array(call->out, count);
	else
		resp_write_set(call->out, resp_protocol(call), 0);
	while ((sub = resp_subcommand_next(row, sub)) != NULL) {
		write_facts(call, sub);
		resp_write_set(call->out, resp_protocol(call), 0);
	}
}

/* Finds a command by its name, or a subcommand as "container|name". */
static const struct resp_command *
find(struct slice name)
{
	const uint8_t *bar =
	    name.size > 0 ? memchr(name.data, '|', name.size) : NULL;
	const struct resp_command *row;
	size_t size = bar != NULL ? (size_t)(bar - name.data) : name.size;

	row = resp_command_find(NULL, slice_of(name.data, size));
	if (row == NULL || bar == NULL)
		return row;
	return resp_command_find(
	    row->name, slice_of(bar + 1, name.size - size - 1));
}

enum answer
resp_run_command(struct resp_call *call)
{
	resp_write_array(call->out, RESP_SUBCOMMANDS);
	for (size_t i = 0; i < RESP_SUBCOMMANDS; i++)
		write_command(call, &resp_commands[i]);
	return ANSWER_REPLIED;
}

enum answer
resp_run_command_count(struct resp_call *call)
{
	resp_write_integer(call->out, RESP_SUBCOMMANDS);
	return ANSWER_REPLIED;
}

enum answer
resp_run_command_info(struct resp_call *call)
{
	if (call->count == 2)
		return resp_run_command(call);
	resp_write_array(call->out, call->count - 2);
	for (uint32_t i = 2; i < call->count; i++) {
		const struct resp_command *row = find(call->arguments[i]);

		if (row != NULL)
			write_command(call, row);
		else
			resp_write_null(call->out, resp_protocol(call));
	}
	return ANSWER_REPLIED;
}

static void
write_docs(struct resp_call *call, const struct resp_command *row)
{
	const struct resp_command *sub = NULL;
	size_t subcommands = row->container == NULL ? subcommand_count(row) : 0;

	resp_write_bulk_string(call->out, command_set_name(resp_number(row)));
	resp_write_map(call->out, resp_protocol(call), 3 + (subcommands > 0));
	resp_write_pair(call->out, "summary", row->summary);
	resp_write_pair(call->out, "since", row->since);
	resp_write_pair(call->out, "group", row->group);
	if (subcommands == 0)
		return;
	resp_write_bulk_string(call->out, "subcommands");
	resp_write_map(call->out, resp_protocol(call), subcommands);
	while ((sub = resp_subcommand_next(row, sub)) != NULL)
		write_docs(call, sub);
}

enum answer
resp_run_command_docs(struct resp_call *call)
{
	size_t count = 0;

	if (call->count == 2) {
		resp_write_map(
		    call->out, resp_protocol(call), RESP_SUBCOMMANDS);
		for (size_t i = 0; i < RESP_SUBCOMMANDS; i++)
			write_docs(call, &resp_commands[i]);
		return ANSWER_REPLIED;
	}
	for (uint32_t i = 2; i < call->count; i++)
		count += find(call->arguments[i]) != NULL;
	resp_write_map(call->out, resp_protocol(call), count);
	for (uint32_t i = 2; i < call->count; i++) {
		const struct resp_command *row = find(call->arguments[i]);

		if (row != NULL)
			write_docs(call, row);
	}
	return ANSWER_REPLIED;
}

static bool
is_in_module(const struct resp_command *row, struct slice name)
{
	for (size_t i = 0; i < RESP_MODULE_COUNT; i++)
		if (slice_equal(name, slice_of_string(resp_modules[i].name)))
			return strcmp(row->group, resp_modules[i].group) == 0;
	return false;
}

/* A test that COMMAND LIST FILTERBY puts to each name. */
static bool
passes(const struct resp_call *call, unsigned number)
{
	char pattern[64];

	if (call->count == 2)
		return true;
	if (resp_is_word(call->arguments[3], "aclcat"))
		return command_is_in(number, call->arguments[4]);
	if (resp_is_word(call->arguments[3], "module"))
		return is_in_module(&resp_commands[number], call->arguments[4]);
	resp_lower(call->arguments[4], pattern, sizeof(pattern));
	return glob_matches(slice_of_string(pattern),
	    slice_of_string(command_set_name(number)));
}

enum answer
resp_run_command_list(struct resp_call *call)
{
	size_t count = 0;

	if (call->count != 2 &&
	    (call->count != 5 ||
		!resp_is_word(call->arguments[2], "filterby") ||
		(!resp_is_word(call->arguments[3], "pattern") &&
		    !resp_is_word(call->arguments[3], "aclcat") &&
		    !resp_is_word(call->arguments[3], "module"))))
		return resp_refuse(call, RESP_ERROR_SYNTAX);
	for (unsigned i = 0; i < command_set_served(); i++)
		count += passes(call, i);
	resp_write_array(call->out, count);
	for (unsigned i = 0; i < command_set_served(); i++)
		if (passes(call, i))
			resp_write_bulk_string(call->out, command_set_name(i));
	return ANSWER_REPLIED;
}

/* COMMAND GETKEYS, COMMAND GETKEYSANDFLAGS */
enum answer
resp_run_command_getkeys(struct resp_call *call)
{
	bool with_uses = resp_is_called(call, "getkeysandflags");
	struct resp_call named = *call;
	const struct resp_command *row;
	struct resp_keys keys;
	size_t count = 0;

	named.arguments += 2;
	named.count -= 2;
	row = resp_command_of(named.arguments, named.count);
	if (row == NULL || resp_is_unnamed(row, named.count))
		return resp_refuse(&named, "ERR Invalid command specified");
	if (!resp_names_keys(row) || row->keys[0].uses == USE_NOT_KEY)
		return resp_refuse(
		    &named, "ERR The command has no key arguments");
	if (!resp_command_takes(row, named.count))
		return resp_refuse(&named,
		    "ERR Invalid number of arguments specified for command");
	keys = resp_keys_find(row, named.arguments, named.count);
	for (uint32_t i = 0; (i = resp_keys_next(&keys, i)) != 0;)
		count++;
	resp_write_array(call->out, count);
	for (uint32_t i = 0; (i = resp_keys_next(&keys, i)) != 0;) {
		if (with_uses)
			resp_write_array(call->out, 2);
		resp_write_bulk(call->out, named.arguments[i]);
		if (with_uses)
			write_uses(&named,
			    key_specs_uses(
				row->keys, named.arguments, named.count, i));
	}
	return ANSWER_REPLIED;
}

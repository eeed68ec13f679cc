#include "frontend/http/bridge/command_filter.h"

#include "common/base/text.h"
#include "common/base/word.h"
#include "common/protocols/access/command_set.h"
#include "frontend/redis/commands/resp_commands.h"
#include "frontend/redis/commands/resp_table.h"
#include "common/protocols/resp/resp_writer.h"

/* A key, a group or a consumer may be called "block" too. */
static bool
has_block_option(const struct slice *words, uint32_t count)
{
	for (uint32_t i = 1; i < count; i++) {
		if (slice_is_word(words[i], "block"))
			return true;
		if (slice_is_word(words[i], "streams"))
			break;
		if (slice_is_word(words[i], "group"))
			i += 2;
	}
	return false;
}

/* These groups have a few commands on data, such as DBSIZE, PING and INFO. */
static bool
is_about_data(const struct resp_command *command)
{
	static const char *const others[] = {"connection", "transactions",
	    "server", "cluster", "sentinel", NULL};

	if (strstr(command->categories, "@admin") != NULL ||
	    command->kind == KIND_SELECT)
		return false;
	return !text_is_any(slice_of_string(command->group), others) ||
	    resp_is_for_scripts(command) ||
	    (resp_needs_no_majority(command) &&
		!resp_is_sentinel_only(command));
}

/* Returns NULL if the command is allowed. */
static const char *
find_reason(const struct resp_command *command, const struct slice *words,
    uint32_t count)
{
	if ((command->flags & CMD_BLOCKING) != 0 &&
	    (command->keys[0].form != SPEC_STREAMS ||
		has_block_option(words, count)))
		return "it may block";
	if ((command->flags & CMD_PUSHES) != 0)
		return "it concerns subscriptions";
	return is_about_data(command)
	    ? NULL
	    : "it concerns the connection or the node";
}

bool
command_filter_allows(
    const struct slice *words, uint32_t count, struct buffer *error)
{
	const struct resp_command *command = resp_command_of(words, count);
	const char *reason;

	if (command == NULL) {
		(void)resp_refuse_unknown(&(struct resp_call){
		    .arguments = words, .count = count, .out = error});
		return false;
	}
	reason = find_reason(command, words, count);
	if (reason != NULL)
		resp_write_error(error,
		    "ERR '%s' is not available over HTTP, because %s",
		    command_set_name(resp_number(command)), reason);
	return reason == NULL;
}

bool
command_filter_only_reads(const struct slice *words, uint32_t count)
{
	/* The table marks only commands on data as reads. */
	static const char *const probes[] = {
	    "ping", "echo", "time", "kv.status", NULL};
	const struct resp_command *command = resp_command_of(words, count);

	if (text_is_any(slice_of_string(command_set_name(resp_number(command))),
		probes))
		return true;
	/* FT.CURSOR consumes rows, and a read-only script may publish. */
	return resp_needs_no_majority(command) ||
	    ((command->flags & (CMD_READONLY | CMD_SCRIPT)) == CMD_READONLY &&
		!slice_is_word(words[0], "ft.cursor"));
}

bool
command_filter_runs_script(const struct slice *words, uint32_t count)
{
	return (resp_command_of(words, count)->flags & CMD_SCRIPT) != 0;
}

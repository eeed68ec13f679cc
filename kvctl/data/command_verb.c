/* kvctl command: sends any Redis command, and prints its reply. */
#include <inttypes.h>

#include "common/base/arena.h"
#include "common/base/mem.h"
#include "kvctl/cli/output.h"
#include "kvctl/data/command_call.h"
#include "kvctl/migrate/target/key_range.h"
#include "kvctl/shard/shard_link.h"
#include "common/protocols/resp/reply_json.h"
#include "common/protocols/resp/resp_reply.h"

/* One string is printed as it is, and an array with a line for each leaf. */
static void
print_text(struct slice reply)
{
	struct resp_token token;

	if (reply.data[0] == '$') {
		if (resp_reply_expect(&reply, '$', &token))
			output_raw(token.text);
		return;
	}
	while (resp_reply_next(&reply, &token) == RESP_READ_OK) {
		if (token.type == '*' || token.type == '%')
			continue;
		if (token.type == ':')
			printf("%" PRId64, token.number);
		else
			output_escaped(token.text);
		putchar('\n');
	}
}

static enum exit_code
print_reply(const struct kvctl *kvctl, struct slice reply)
{
	struct buffer json = {0};
	struct resp_token first;

	if (kvctl->is_json) {
		reply_json_append_as(&json, "result", reply);
		output_json_text(buffer_slice(&json));
		buffer_deinit(&json);
	} else {
		print_text(reply);
	}
	(void)resp_reply_next(&reply, &first);
	return first.type != ':' && first.number < 0 ? EXIT_NOT_FOUND
						     : EXIT_DONE;
}

/* The reply to FLUSHALL or DBSIZE would seem to cover the whole deployment. */
static void
note_single_shard(const struct kvctl *kvctl, const struct command_call *call)
{
	struct resp_keys keys = command_find_keys(call->words, call->count);
	struct shard_link link = {0};
	struct error ignored;

	if (resp_keys_next(&keys, 0) != 0)
		return;
	if (shard_link_open_addressed(&link, kvctl, &ignored) == STATUS_OK &&
	    link.info.table != NULL && !link.info.table->is_whole)
		(void)kvctl_say(EXIT_DONE,
		    "note: the command has no keys, so it ran on one shard of "
		    "several; kvctl shard status lists them");
	shard_link_deinit(&link);
}

enum exit_code
kvctl_command(const struct kvctl *kvctl)
{
	struct slice *words = mem_new_array(kvctl->word_count, sizeof(*words));
	struct command_call call = {.words = words};
	enum exit_code code = EXIT_DONE;
	struct buffer word = {0};
	struct arena memory = {0};
	struct error err;

	for (; call.count < kvctl->word_count && code == EXIT_DONE;
	     call.count++) {
		buffer_clear(&word, SIZE_MAX);
		if (kvctl_take_key(kvctl, kvctl->words[call.count], &word,
			&err) != STATUS_OK)
			code = kvctl_misuse(kvctl, "%s", err.text);
		words[call.count] = arena_dup(&memory, buffer_slice(&word));
	}
	if (code == EXIT_DONE)
		code = command_call_run(kvctl, &call);
	if (code == EXIT_DONE) {
		note_single_shard(kvctl, &call);
		code = print_reply(kvctl, buffer_slice(&call.reply));
	}
	buffer_deinit(&call.reply);
	buffer_deinit(&word);
	arena_deinit(&memory);
	mem_free(words);
	return code;
}

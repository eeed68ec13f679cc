/* kvctl command: sends any Redis command, and prints its reply. */
#include <inttypes.h>

#include "common/base/arena.h"
#include "common/base/mem.h"
#include "common/base/word.h"
#include "kvctl/cli/advice.h"
#include "kvctl/cli/output.h"
#include "kvctl/data/command_call.h"
#include "kvctl/migrate/target/key_range.h"
#include "kvctl/shard/shard_link.h"
#include "kvctl/shard/shard_selection.h"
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

/* Returns true for a command without keys that means those of all shards. */
static bool
covers_all_shards(const struct kvctl *kvctl, struct slice name)
{
	/* Only database 0 is spread over the shards. */
	return slice_is_word(name, "flushall") ||
	    (kvctl->database == 0 &&
		command_names_have("FLUSHDB,DBSIZE,KEYS,SCAN,RANDOMKEY", name));
}

static void
note_single_shard(const struct kvctl *kvctl)
{
	struct shard_link link = {0};
	struct error ignored;

	if (shard_link_open_addressed(&link, kvctl, &ignored) == STATUS_OK &&
	    link.info.table != NULL && !link.info.table->is_whole)
		kvctl_note("the command has no keys, so it ran on one shard of "
			   "several; %s lists them",
		    ADVICE("shard status"));
	shard_link_deinit(&link);
}

static enum exit_code
run_on_named_shard(const struct kvctl *kvctl, struct command_call *call)
{
	struct shard_selection shards;
	enum exit_code code = shard_selection_open(kvctl, false, &shards);

	if (code == EXIT_DONE)
		code = command_call_run(&shards.shards[0].kvctl, call);
	shard_selection_deinit(&shards);
	return code;
}

static enum exit_code
run_command(const struct kvctl *kvctl, struct command_call *call)
{
	struct resp_keys keys = command_find_keys(call->words, call->count);
	bool has_keys = resp_keys_next(&keys, 0) != 0;
	enum exit_code code = EXIT_DONE;

	if (arguments_has(kvctl->arguments, OPTION_SHARD))
		return has_keys ? kvctl_misuse(kvctl,
				      "--shard is for commands without keys; "
				      "this one goes to the shard of its keys")
				: run_on_named_shard(kvctl, call);
	if (covers_all_shards(kvctl, call->words[0]))
		code = shard_selection_refuse(kvctl,
		    "the command would cover only one; run it with --shard N "
		    "for each");
	if (code == EXIT_DONE)
		code = command_call_run(kvctl, call);
	if (code == EXIT_DONE && !has_keys)
		note_single_shard(kvctl);
	return code;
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
		code = run_command(kvctl, &call);
	if (code == EXIT_DONE)
		code = print_reply(kvctl, buffer_slice(&call.reply));
	buffer_deinit(&call.reply);
	buffer_deinit(&word);
	arena_deinit(&memory);
	mem_free(words);
	return code;
}

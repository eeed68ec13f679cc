/*
 * kvctl delete: one key, several keys, or all keys with a prefix.
 *
 * A prefix is deleted key by key, in groups, and not as a range. The count then
 * comes from the deletions themselves, even with concurrent writers, and other
 * clients can run between two groups.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/base/buffer.h"
#include "common/client/client.h"
#include "common/client/moment.h"
#include "kvctl/cli/advice.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/data/data_verbs.h"
#include "kvctl/data/document_verbs.h"
#include "kvctl/connect/node_client.h"
#include "kvctl/cli/output.h"
#include "kvctl/cli/progress.h"
#include "kvctl/shard/shard_selection.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"

/*
 * This many groups are sent together, and share one disk sync. Each holds the
 * keys of one page, about two thousand.
 */
#define GROUPS 4

struct group {
	struct buffer list; /* of commands */
	uint32_t count; /* 0: it is done, or not begun */
};

struct sweep {
	const struct kvctl *kvctl;
	struct shard_selection shards;
	const struct selected_shard *shard; /* the current one */
	struct node_scan scan; /* of its keys alone */
	struct group groups[GROUPS];
	uint64_t counted; /* before the question; 0: none was asked */
	uint64_t unknown; /* keys that a lost answer was about */
	struct progress progress; /* with the keys that are deleted */
};

/* One key: the exit code says whether it was there. */
static enum exit_code
delete_key(const struct kvctl *kvctl)
{
	struct frame_request request = {
	    .opcode = FRAME_OPCODE_DELETE, .key = kvctl_key(kvctl)};
	struct frame_reply reply;
	enum exit_code code = data_take_condition(kvctl, &request);

	if (code == EXIT_DONE)
		code = node_client_ask(kvctl, &request, &reply);
	if (code != EXIT_DONE)
		return code;
	if (kvctl->is_json)
		output_json(
		    json_pack("{s:b}", "deleted", (int)reply.result.affected));
	return reply.result.affected ? EXIT_DONE : kvctl_not_found();
}

static void
add_deletion(struct buffer *list, struct slice key)
{
	struct frame_request command = {
	    .opcode = FRAME_OPCODE_DELETE, .key = key};

	frame_list_add_command(list, &command);
}

static enum exit_code
send_deletions(const struct kvctl *kvctl, const struct frame_request *request,
    struct frame_reply *reply)
{
	enum exit_code code = node_client_open(kvctl);
	struct error err;

	if (code != EXIT_DONE ||
	    node_client_call(*kvctl->node, request, reply, &err) == STATUS_OK)
		return code;
	if (err.code != STATUS_CROSS_SLOT)
		return kvctl_fail(&err);
	return kvctl_say(EXIT_REFUSED,
	    "nothing was deleted: keys on different shards cannot be deleted "
	    "atomically; delete them one at a time");
}

/* Several keys, together or not at all. */
static enum exit_code
delete_keys(const struct kvctl *kvctl)
{
	struct frame_request request = {
	    .opcode = FRAME_OPCODE_BATCH, .count = (uint32_t)kvctl->word_count};
	struct buffer list = {0};
	struct frame_reply reply;
	struct frame_result result;
	struct frame_request command;
	enum exit_code code = data_take_keys(kvctl, add_deletion, &list);

	request.list = buffer_slice(&list);
	if (code == EXIT_DONE)
		code = send_deletions(kvctl, &request, &reply);
	if (code != EXIT_DONE)
		reply.list = SLICE_EMPTY;
	while (frame_reply_next_result(&reply.list, &result) &&
	    frame_list_next_command(&request.list, &command)) {
		if (!result.affected)
			code = EXIT_NOT_FOUND;
		if (kvctl->is_json) {
			json_t *line = json_object();

			output_set(line, "key", command.key);
			json_object_set_new(
			    line, "deleted", json_boolean(result.affected));
			output_json(line);
		} else if (!result.affected) {
			kvctl_say_bytes("not found: ", command.key);
		}
	}
	buffer_deinit(&list);
	return code;
}

/* Fetches the next keys. On OK, reply->count is 0 only after the last. */
static enum status
next_keys(struct sweep *sweep, struct frame_reply *reply, struct error *err)
{
	do {
		if (node_scan_next(&sweep->scan, &sweep->shard->kvctl, reply,
			err) != STATUS_OK)
			return err->code;
	} while (reply->count == 0 && reply->more);
	return STATUS_OK;
}

static enum status
count_keys(struct sweep *sweep, struct error *err)
{
	struct frame_reply reply = {.more = true};

	while (reply.more) {
		if (next_keys(sweep, &reply, err) != STATUS_OK)
			return err->code;
		sweep->counted += reply.count;
	}
	return STATUS_OK;
}

/* Builds groups from the next keys; *more is false after the last. */
static enum status
gather(struct sweep *sweep, bool *more, struct error *err)
{
	struct frame_reply page = {.more = true};

	for (size_t i = 0; i < GROUPS && page.more; i++) {
		struct group *group = &sweep->groups[i];
		struct frame_entry entry;

		if (next_keys(sweep, &page, err) != STATUS_OK)
			return err->code;
		buffer_clear(&group->list, SIZE_MAX);
		group->count = page.count;
		while (frame_reply_next_entry(&page.list, &entry))
			add_deletion(&group->list, entry.key);
	}
	*more = page.more;
	return STATUS_OK;
}

/* Takes what became of a group, whose count stays if it is to be sent again. */
static enum status
take_result(struct sweep *sweep, struct group *group, uint64_t end_ms,
    struct error *err)
{
	struct frame_result result;
	struct frame_reply reply;
	enum status status = client_receive(
	    node_client_connection(*sweep->shard->kvctl.node), &reply, err);

	if (node_client_waits(status, &reply, end_ms))
		return STATUS_OK;
	if (status == STATUS_UNKNOWN)
		sweep->unknown += group->count;
	while (status == STATUS_OK &&
	    frame_reply_next_result(&reply.list, &result))
		sweep->progress.keys += result.affected;
	group->count = 0;
	return status;
}

/* Deletes all groups, or as many as can be; the worst failure is returned. */
static enum status
delete_groups(struct sweep *sweep, struct error *err)
{
	uint64_t end_ms = moment_ms() + sweep->kvctl->timeout_ms;
	enum status failure = STATUS_OK;
	size_t sent;

	do {
		sent = 0;
		for (size_t i = 0; i < GROUPS; i++) {
			const struct group *group = &sweep->groups[i];
			struct frame_request request = {
			    .opcode = FRAME_OPCODE_BATCH,
			    .count = group->count,
			    .list = buffer_slice(&group->list)};

			if (group->count == 0)
				continue;
			client_send(
			    node_client_connection(*sweep->shard->kvctl.node),
			    &request);
			sent++;
		}
		for (size_t i = 0; i < GROUPS; i++) {
			struct group *group = &sweep->groups[i];
			struct error own;

			if (group->count > 0 &&
			    take_result(sweep, group, end_ms, &own) !=
				STATUS_OK &&
			    failure != STATUS_UNKNOWN)
				failure = error_copy(err, &own);
		}
	} while (failure == STATUS_OK && sent > 0);
	return failure;
}

static enum status
delete_all(struct sweep *sweep, struct error *err)
{
	const struct frame_request notice = {
	    .opcode = FRAME_OPCODE_LOG_DELETION,
	    .start = sweep->scan.request.start,
	    .end = sweep->scan.request.end};
	enum status status = STATUS_OK;
	struct frame_reply reply;
	bool more = true;

	/* Only the node's log depends on it. */
	(void)!node_client_call(
	    *sweep->shard->kvctl.node, &notice, &reply, err);
	while (more && status == STATUS_OK) {
		status = gather(sweep, &more, err);
		if (status == STATUS_OK)
			status = delete_groups(sweep, err);
		progress_show(&sweep->progress);
	}
	progress_clear();
	return status;
}

/* Runs `visit` on each shard in turn, with a scan from the first key on. */
static enum status
visit_shards(struct sweep *sweep,
    enum status (*visit)(struct sweep *sweep, struct error *err),
    struct error *err)
{
	sweep->progress.started_ms = moment_ms();
	for (size_t i = 0; i < sweep->shards.count; i++) {
		sweep->shard = &sweep->shards.shards[i];
		sweep->scan.request.is_local = sweep->shard->number != 0;
		node_scan_init(&sweep->scan, sweep->kvctl);
		if (visit(sweep, err) != STATUS_OK)
			return selected_shard_wrap(sweep->shard, err);
	}
	return STATUS_OK;
}

/* "7 keys begin with cart:" */
static void
print_count(const struct sweep *sweep, struct slice prefix)
{
	fprintf(stderr, "%" PRIu64 " key%s with ", sweep->counted,
	    sweep->counted == 1 ? " begins" : "s begin");
	output_escaped_to(stderr, prefix);
}

/* Whether the one at the terminal says yes; DONE, or why it is not done. */
static enum exit_code
ask_person(const struct sweep *sweep, struct slice prefix)
{
	char answer[16];

	if (!isatty(STDIN_FILENO)) {
		fputs("kvctl: ", stderr);
		print_count(sweep, prefix);
		fputs("; nothing was deleted: stdin is not a terminal, so "
		      "confirm with --yes\n",
		    stderr);
		return EXIT_REFUSED;
	}
	print_count(sweep, prefix);
	fputs(". Delete them? [y/N] ", stderr);
	if (fgets(answer, sizeof(answer), stdin) != NULL) {
		answer[strcspn(answer, "\r\n")] = '\0';
		if (strcasecmp(answer, "y") == 0 ||
		    strcasecmp(answer, "yes") == 0)
			return EXIT_DONE;
	}
	fputs("kvctl: nothing was deleted\n", stderr);
	return EXIT_REFUSED;
}

static void
print_outcome(const struct sweep *sweep)
{
	uint64_t deleted = sweep->progress.keys;
	json_t *object;

	if (!sweep->kvctl->is_json) {
		printf("%" PRIu64 " key%s deleted\n", deleted,
		    deleted == 1 ? "" : "s");
		return;
	}
	object = json_pack("{s:I}", "deleted", (json_int_t)deleted);
	if (sweep->unknown > 0)
		json_object_set_new(object, "unknown",
		    json_integer((json_int_t)sweep->unknown));
	output_json(object);
}

/* After a failure with that exit code, reports what is known about the keys. */
static enum exit_code
tell_failure(const struct sweep *sweep, enum exit_code code)
{
	if (sweep->progress.keys == 0 && sweep->unknown == 0)
		return code;
	print_outcome(sweep);
	if (sweep->unknown > 0)
		fprintf(stderr,
		    "kvctl: up to %" PRIu64 " more may have been deleted\n",
		    sweep->unknown);
	return kvctl_say(EXIT_OUTCOME_UNKNOWN,
	    "run the same command again to delete the remaining keys");
}

static enum exit_code
run_sweep(struct sweep *sweep, struct slice prefix)
{
	const struct arguments *arguments = sweep->kvctl->arguments;
	bool is_dry = arguments_has(arguments, OPTION_DRY_RUN);
	enum exit_code code;
	struct error err;

	if (is_dry || !arguments_has(arguments, OPTION_YES)) {
		code = visit_shards(sweep, count_keys, &err) == STATUS_OK
		    ? shard_selection_confirm(&sweep->shards)
		    : kvctl_fail(&err);
		if (code != EXIT_DONE)
			return code;
		if (is_dry && sweep->kvctl->is_json) {
			output_json(json_pack("{s:I}", "would_delete",
			    (json_int_t)sweep->counted));
			return EXIT_DONE;
		}
		if (is_dry) {
			printf("%" PRIu64 " key%s would be deleted\n",
			    sweep->counted, sweep->counted == 1 ? "" : "s");
			return EXIT_DONE;
		}
		code =
		    sweep->counted > 0 ? ask_person(sweep, prefix) : EXIT_DONE;
		if (code != EXIT_DONE)
			return code;
	}
	code = visit_shards(sweep, delete_all, &err) == STATUS_OK
	    ? shard_selection_confirm(&sweep->shards)
	    : kvctl_fail(&err);
	if (code != EXIT_DONE)
		return tell_failure(sweep, code);
	print_outcome(sweep);
	return EXIT_DONE;
}

static enum exit_code
delete_prefix(const struct kvctl *kvctl)
{
	struct slice prefix = buffer_slice(&kvctl->keys.prefix);
	struct sweep sweep = {.kvctl = kvctl,
	    /* Covers every acknowledged write, on any node. */
	    .scan.request = {
		.flags = FRAME_KEYS_ONLY | FRAME_CONSISTENCY_QUORUM,
		.count_max = FRAME_COUNT_MAX}};
	enum exit_code code;

	if (kvctl->word_count > 0 ||
	    arguments_has(kvctl->arguments, OPTION_IF_SEQUENCE))
		return kvctl_misuse(kvctl,
		    "--prefix cannot be combined with keys or --if-sequence");
	if (prefix.size == 0)
		return kvctl_say(EXIT_MISUSED,
		    "an empty prefix matches all keys; to delete them all, "
		    "run: %s",
		    ADVICE("command FLUSHDB"));
	code = shard_selection_open(kvctl, false, &sweep.shards);
	if (code == EXIT_DONE)
		code = run_sweep(&sweep, prefix);
	shard_selection_deinit(&sweep.shards);
	node_scan_deinit(&sweep.scan);
	for (size_t i = 0; i < GROUPS; i++)
		buffer_deinit(&sweep.groups[i].list);
	return code;
}

enum exit_code
kvctl_delete(const struct kvctl *kvctl)
{
	static const enum option of_prefix[] = {
	    OPTION_DRY_RUN, OPTION_SHARD, OPTION_YES, OPTION_COUNT};
	const struct arguments *arguments = kvctl->arguments;

	if (arguments_has(arguments, OPTION_PATH) &&
	    (kvctl->word_count != 1 || arguments_has(arguments, OPTION_PREFIX)))
		return kvctl_misuse(
		    kvctl, "--path requires exactly one key, and no --prefix");
	if (arguments_has(arguments, OPTION_PREFIX))
		return delete_prefix(kvctl);
	if (kvctl->word_count == 0)
		return kvctl_misuse(kvctl, "KEY or --prefix TEXT is required");
	if (kvctl_exclude(kvctl, of_prefix, "requires --prefix") != EXIT_DONE)
		return EXIT_MISUSED;
	if (arguments_has(arguments, OPTION_PATH))
		return document_delete(kvctl);
	if (kvctl->word_count == 1)
		return delete_key(kvctl);
	if (arguments_has(arguments, OPTION_IF_SEQUENCE))
		return kvctl_misuse(
		    kvctl, "--if-sequence requires exactly one key");
	return delete_keys(kvctl);
}

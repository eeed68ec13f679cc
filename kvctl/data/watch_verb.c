/* kvctl watch: prints the changes to the store that a node reports. */
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

#include "common/engine/types/json/value_json.h"
#include "common/client/event_reader.h"
#include "common/client/failover.h"
#include "common/client/moment.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/connect/node_client.h"
#include "kvctl/cli/output.h"
#include "kvctl/data/watch_command.h"
#include "kvctl/shard/shard_selection.h"
#include "common/protocols/binary/frame_format.h"

/* The interval of checking that the output still has a reader. */
#define WAIT_NS 1000000000u

/* By the names of the HTTP route. */
static const char *const words[] = {
    [FRAME_EVENT_PLACE] = "place",
    [FRAME_EVENT_GAP] = "gap",
    [FRAME_EVENT_PUT] = "put",
    [FRAME_EVENT_DELETE] = "delete",
    [FRAME_EVENT_DELETE_RANGE] = "delete-range",
    [FRAME_EVENT_EXPIRED] = "expired",
    [FRAME_EVENT_RESET] = "reset",
    [FRAME_EVENT_SYNCED] = "synced",
};

struct watch {
	const struct kvctl *kvctl;
	const char *command; /* NULL: changes are printed */
	struct event_reader reader;
	struct failover values; /* by which long ones are asked for */
	struct buffer place; /* the last one whose event was handled */
	bool is_begun; /* the first event has come */
	uint64_t left; /* changes, before it ends */
};

static bool
is_change(const struct frame_event *event)
{
	return event->kind >= FRAME_EVENT_PUT &&
	    event->kind <= FRAME_EVENT_EXPIRED;
}

/*
 * The node omits long values. Fetching the current value is enough, since the
 * changes that produced it follow later. Returns OK without a value if the key
 * is gone.
 */
static enum status
ask_value(struct watch *watch, struct frame_event *event, struct error *err)
{
	struct frame_request request = {.opcode = FRAME_OPCODE_GET,
	    .flags = FRAME_WITH_TYPES |
		frame_consistency_flag(watch->kvctl->consistency),
	    .key = event->key};
	struct buffer key = {0};
	struct frame_reply reply;

	if (failover_call(&watch->values, &request, &reply, err) == STATUS_OK) {
		event->has_value = true;
		event->sequence = reply.entry.sequence;
		event->type = reply.entry.type;
		event->value = reply.entry.value;
		return STATUS_OK;
	}
	if (err->code == STATUS_NOT_FOUND)
		return STATUS_OK;
	if (reply.failure.status == FRAME_STATUS_UNAVAILABLE)
		return err->code;
	kvctl_shortfall("omitting the value of %s: %s",
	    output_escape_string(&key, event->key), err->text);
	buffer_deinit(&key);
	return STATUS_OK;
}

static void
add_text(struct buffer *line, const char *name, struct slice text)
{
	if (text.size == 0)
		return;
	buffer_append_byte(line, ',');
	value_json_append_text(line, name, text);
}

static void
print_json(const struct frame_event *event)
{
	bool is_range = event->kind == FRAME_EVENT_DELETE_RANGE;
	struct buffer line = {0};

	buffer_printf(&line, "{\"event\":\"%s\"", words[event->kind]);
	add_text(&line, is_range ? "from" : "key", event->key);
	if (is_range)
		add_text(&line, "to", event->value);
	if (event->has_value) {
		buffer_printf(
		    &line, ",\"etag\":\"%" PRIu64 "\",", event->sequence);
		value_json_append(
		    &line, (enum value_type)event->type, event->value);
	} else if (event->kind == FRAME_EVENT_PUT) {
		buffer_printf(&line, ",\"omitted\":true");
	}
	if (event->ttl_ms != 0)
		buffer_printf(&line, ",\"ttl\":%" PRIu64 ".%03u",
		    event->ttl_ms / 1000, (unsigned)(event->ttl_ms % 1000));
	add_text(&line, "cause", event->cause);
	add_text(&line, "place", event->place);
	buffer_append(&line, "}\n", 2);
	fwrite(line.data + line.start, 1, buffer_size(&line), stdout);
	buffer_deinit(&line);
}

static void
print_line(const struct frame_event *event, struct slice value)
{
	fputs(words[event->kind], stdout);
	if (is_change(event)) {
		putchar('\t');
		output_escaped(event->key);
	}
	if (event->has_value || event->kind == FRAME_EVENT_DELETE_RANGE) {
		putchar('\t');
		output_escaped(value);
	}
	putchar('\n');
}

/* Prints a change or a gap, or runs the command for it. */
static void
show(const struct watch *watch, const struct frame_event *event)
{
	struct buffer elements = {0};
	struct slice value =
	    output_value((enum value_type)event->type, event->value, &elements);

	if (watch->command != NULL)
		watch_command_run(watch->command, words[event->kind], event,
		    event->has_value ? value : SLICE_EMPTY);
	else
		print_line(event, value);
	buffer_deinit(&elements);
}

static enum status
take(struct watch *watch, struct frame_event *event, struct error *err)
{
	bool prints_json = watch->kvctl->is_json && watch->command == NULL;

	if (!watch->is_begun && isatty(STDERR_FILENO) && isatty(STDOUT_FILENO))
		fprintf(stderr,
		    "kvctl: watching for changes; press Ctrl-C to stop\n");
	watch->is_begun = true;
	if (event->kind == FRAME_EVENT_GAP)
		kvctl_shortfall(
		    "changes are missing here: if you keep a copy of "
		    "the keys, read them again");
	if (event->kind == FRAME_EVENT_PUT && !event->has_value &&
	    ask_value(watch, event, err) != STATUS_OK)
		return err->code;
	if (prints_json)
		print_json(event);
	else if (event->kind != FRAME_EVENT_PLACE)
		show(watch, event);
	if (event->place.size > 0)
		buffer_replace(&watch->place, event->place);
	if (is_change(event))
		watch->left--;
	return STATUS_OK;
}

/* Takes the next event; what is there already is printed before it waits. */
static enum status
next(struct watch *watch, struct frame_event *event, struct error *err)
{
	struct frame_failure ignored;
	enum status status =
	    event_reader_next(&watch->reader, 0, event, &ignored, err);

	if (status != STATUS_TIMEOUT)
		return status;
	fflush(stdout);
	return event_reader_next(
	    &watch->reader, moment_ns() + WAIT_NS, event, &ignored, err);
}

/* Whether the other end of a pipe has been closed. */
static bool
is_unread(const struct watch *watch)
{
	struct pollfd output = {.fd = STDOUT_FILENO};

	return watch->command == NULL && poll(&output, 1, 0) > 0 &&
	    (output.revents & (POLLERR | POLLHUP)) != 0;
}

static enum exit_code
follow(struct watch *watch)
{
	struct buffer *place = &watch->place;
	struct frame_event event;
	enum exit_code code;
	struct error err;

	while (watch->left > 0 && !ferror(stdout)) {
		enum status status = next(watch, &event, &err);

		if (status == STATUS_TIMEOUT && is_unread(watch))
			break;
		if (status == STATUS_OK)
			status = take(watch, &event, &err);
		if (status == STATUS_OK || status == STATUS_TIMEOUT)
			continue;
		code = status != STATUS_CROSS_SLOT
		    ? kvctl_fail(&err)
		    : kvctl_say(EXIT_REFUSED,
			  "a watch covers one shard: use a prefix with a whole "
			  "hash tag, such as {user:7}, or watch each shard "
			  "with --shard N");
		if (buffer_size(place) > 0)
			fprintf(stderr, "kvctl: to resume, use --after %.*s\n",
			    (int)buffer_size(place),
			    (const char *)buffer_slice(place).data);
		return code;
	}
	return EXIT_DONE;
}

static enum exit_code
watch_shard(struct watch *watch, const struct kvctl *kvctl, bool is_local)
{
	const char *after = kvctl->arguments->options[OPTION_AFTER];
	bool is_key = arguments_has(kvctl->arguments, OPTION_KEY);
	struct failover *nodes = node_client_nodes(kvctl);
	enum exit_code code;

	failover_init_like(&watch->values, nodes);
	event_reader_init(&watch->reader, nodes,
	    buffer_slice(is_key ? &kvctl->keys.key : &kvctl->keys.prefix),
	    slice_of_string(after != NULL ? after : ""));
	watch->reader.database = kvctl->database;
	watch->reader.is_local = is_local;
	if (is_key)
		watch->reader.flags |= FRAME_ONE_KEY;
	if (arguments_has(kvctl->arguments, OPTION_INITIAL))
		watch->reader.flags |= FRAME_INITIAL_KEYS;
	code = follow(watch);
	event_reader_deinit(&watch->reader);
	failover_deinit(&watch->values);
	buffer_deinit(&watch->place);
	return code;
}

enum exit_code
kvctl_watch(const struct kvctl *kvctl)
{
	struct frame_request hello = {.opcode = FRAME_OPCODE_INFO};
	struct watch watch = {.kvctl = kvctl,
	    .command = kvctl->arguments->options[OPTION_EXEC],
	    .left = UINT64_MAX};
	struct shard_selection shards;
	struct frame_reply reply;
	struct error err;
	enum exit_code code;

	if (arguments_number(
		kvctl->arguments, OPTION_TIMES, &watch.left, &err) != STATUS_OK)
		return kvctl_say(EXIT_MISUSED, "%s", err.text);
	if (watch.command != NULL && kvctl->is_json)
		return kvctl_misuse(kvctl,
		    "--exec prints no changes, so it cannot be combined with "
		    "-o json");
	if (arguments_has(kvctl->arguments, OPTION_KEY) &&
	    buffer_size(&kvctl->keys.prefix) > 0)
		return kvctl_misuse(kvctl, "give either --key or a prefix");
	/* This request also settles which user logs in. */
	code = node_client_ask(kvctl, &hello, &reply);
	if (code != EXIT_DONE)
		return code;
	if (!arguments_has(kvctl->arguments, OPTION_SHARD))
		return watch_shard(&watch, kvctl, false);
	code = shard_selection_open(kvctl, false, &shards);
	if (code == EXIT_DONE)
		code = watch_shard(&watch, &shards.shards[0].kvctl, true);
	shard_selection_deinit(&shards);
	return code;
}

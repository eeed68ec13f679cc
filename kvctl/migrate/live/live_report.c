/* The progress messages of a live import. */
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "common/client/moment.h"
#include "kvctl/migrate/live/live_import.h"
#include "kvctl/cli/output.h"
#include "kvctl/migrate/source/replica_link.h"

/* In a terminal's current line; else a line now and then. */
#define SHOW_MS 200
#define SHOW_LINE_MS 10000
#define SHOW_JSON_MS 1000
/* Length of an outage of the source after which --finish is suggested. */
#define HINT_MS 5000

void
live_import_hint_finish(void)
{
	import_print("if the source is permanently lost, run the import with "
		     "--finish to keep the node's keys and restore their "
		     "deadlines");
}

struct live_lag
live_import_measure(const struct live_import *live)
{
	uint64_t now_ms = clock_wall_ms(&clock_system);
	uint64_t position;
	uint64_t end;

	if (live->applier == NULL)
		return (struct live_lag){0};
	end = spool_look(live->spool).end;
	position = live_import_position(live);
	if (end <= position)
		return (struct live_lag){0};
	return (struct live_lag){.bytes = end - position,
	    .ms = now_ms > live->received_ms ? now_ms - live->received_ms : 0};
}

/* Appends what the link does, where that is more than to follow. */
static void
describe_link(const struct replica_state *state, struct buffer *out)
{
	uint64_t seconds = (moment_ms() - state->since_ms) / 1000;

	if (state->phase == REPLICA_CONNECTING &&
	    state->failure.text[0] != '\0')
		buffer_printf(out,
		    "; the source has been unreachable for %" PRIu64 " s: %s",
		    seconds, state->failure.text);
	else if (state->phase == REPLICA_WAITING)
		buffer_printf(out, "; the source is creating its snapshot");
	else if (state->phase == REPLICA_COPYING)
		buffer_printf(out, "; snapshot received: %.1f MB",
		    (double)state->copy_bytes / 1e6);
	if (state->phase == REPLICA_COPYING && state->copy_bytes_all > 0)
		buffer_printf(
		    out, " of %.1f", (double)state->copy_bytes_all / 1e6);
}

/* The sums over a group, and the state of a link that is not following. */
struct summary {
	struct live_lag lag;
	struct replica_state link;
	uint64_t commands;
	uint64_t split;
	uint64_t keys;
	uint64_t documents; /* to be read again */
	bool is_copied;
};

static void
summarize(const struct live_group *group, struct summary *out)
{
	*out = (struct summary){
	    .link.phase = REPLICA_FOLLOWING, .is_copied = true};
	FOR_EACH_IMPORT(live, group) {
		struct live_lag lag = live_import_measure(live);

		out->lag.bytes += lag.bytes;
		if (lag.ms > out->lag.ms)
			out->lag.ms = lag.ms;
		out->keys += live->applied.keys;
		out->is_copied &= live->applier != NULL;
		if (live->applier != NULL) {
			struct stream_counts counts =
			    stream_applier_count(live->applier);

			out->commands += counts.commands;
			out->documents += live_documents_pending(live);
			out->split += counts.split;
		}
		if (live->link != NULL && out->link.phase == REPLICA_FOLLOWING)
			replica_link_look(live->link, &out->link);
	}
}

static json_t *
list_open_replicas(const struct live_group *group)
{
	json_t *list = json_array();

	FOR_EACH_IMPORT(live, group) {
		const char *endpoint;
		unsigned index = 0;

		while ((endpoint = source_replicas_next_open(
			    &live->gate.replicas, &index)) != NULL)
			json_array_append_new(list, json_string(endpoint));
	}
	return list;
}

static void
show_json(const struct live_group *group, const struct summary *sum)
{
	static const char *const phases[] = {
	    [REPLICA_CONNECTING] = "connecting",
	    [REPLICA_WAITING] = "waiting",
	    [REPLICA_COPYING] = "copying",
	    [REPLICA_FOLLOWING] = "following",
	    [REPLICA_FAILED] = "failed",
	};

	output_json(json_pack(
	    "{s:s, s:b, s:I, s:f, s:I, s:I, s:I, s:I, s:I, s:o}", "link",
	    phases[sum->link.phase], "copied", sum->is_copied, "behind_bytes",
	    (json_int_t)sum->lag.bytes, "behind_seconds",
	    (double)sum->lag.ms / 1000, "commands", (json_int_t)sum->commands,
	    "copy_bytes", (json_int_t)sum->link.copy_bytes, "keys",
	    (json_int_t)sum->keys, "split_transactions", (json_int_t)sum->split,
	    "pending_documents", (json_int_t)sum->documents, "open_replicas",
	    list_open_replicas(group)));
	fflush(stdout);
}

void
live_group_show_replicas(const struct live_group *group)
{
	struct summary sum;

	if (!group->imports->kvctl->is_json)
		return;
	summarize(group, &sum);
	show_json(group, &sum);
}

static void
show_text(const struct summary *sum)
{
	struct buffer text = {0};

	if (sum->is_copied)
		buffer_printf(&text,
		    "%.1f KB and %.1f s behind, %" PRIu64 " commands",
		    (double)sum->lag.bytes / 1000, (double)sum->lag.ms / 1000,
		    sum->commands);
	else
		buffer_printf(&text, "%" PRIu64 " keys written", sum->keys);
	if (sum->documents > 0)
		buffer_printf(&text,
		    ", up to %" PRIu64 " documents to read again",
		    sum->documents);
	if (sum->split > 0)
		buffer_printf(&text,
		    ", %" PRIu64 " transactions split between shards",
		    sum->split);
	describe_link(&sum->link, &text);
	fputs(
	    isatty(STDERR_FILENO) && progress_take_line() ? "\r" : "", stderr);
	output_escaped_to(stderr, buffer_slice(&text));
	fputs(isatty(STDERR_FILENO) ? "\033[K" : "\n", stderr);
	buffer_deinit(&text);
}

void
live_import_show(struct live_import *live)
{
	uint64_t now_ms = moment_ms();
	bool is_terminal = isatty(STDERR_FILENO) && !live->kvctl->is_json;
	uint64_t pause_ms = live->kvctl->is_json ? SHOW_JSON_MS
	    : is_terminal                        ? SHOW_MS
						 : SHOW_LINE_MS;
	struct live_group *group = live->group;
	struct summary sum;

	/* A wait for the node also comes here, possibly without a link. */
	if (live->link == NULL || now_ms < group->shown_ms + pause_ms)
		return;
	group->shown_ms = now_ms;
	summarize(group, &sum);
	if (sum.link.phase != REPLICA_CONNECTING) {
		group->has_finish_hint = false;
	} else if (sum.is_copied && !group->has_finish_hint &&
	    now_ms >= sum.link.since_ms + HINT_MS) {
		group->has_finish_hint = true;
		live_import_hint_finish();
	}
	if (live->kvctl->is_json) {
		show_json(group, &sum);
		return;
	}
	show_text(&sum);
}

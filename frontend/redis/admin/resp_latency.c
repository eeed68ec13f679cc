/* LATENCY and its subcommands but HISTOGRAM. */
#include <inttypes.h>
#include <stdlib.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/text.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/redis/server/resp_server.h"

#define GRAPH_ROWS 8

static const char *const names[LATENCY_EVENTS] = {
    [LATENCY_COMMAND] = "command",
    [LATENCY_FAST_COMMAND] = "fast-command",
    [LATENCY_WRITE] = "write",
};

/* One record of a worker's answer, which is an array of these. */
struct spike {
	uint64_t event;
	struct latency_sample sample; /* second 0: the worst there ever was */
};

/* The samples of one event, of all workers, in the order of time. */
struct history {
	const struct spike *all;
	size_t count;
	uint64_t worst_ms;
};

static void
add_spike(struct buffer *out, unsigned event, uint64_t second, uint64_t ms)
{
	const struct spike spike = {event, {second, ms}};

	buffer_append(out, &spike, sizeof(spike));
}

void
resp_part_spikes(struct resp_server *server, const struct slice *arguments,
    uint32_t count, struct buffer *out)
{
	for (unsigned i = 0; i < LATENCY_EVENTS; i++) {
		const struct latency_samples *samples =
		    &server->latency.events[i];

		if (samples->count > 0)
			add_spike(out, i, 0, samples->worst_ms);
		for (uint32_t k = 0; k < samples->count; k++)
			add_spike(
			    out, i, samples->all[k].second, samples->all[k].ms);
	}
}

/* Arguments: names of events, or none for all. Says which ones were there. */
void
resp_part_spikes_reset(struct resp_server *server,
    const struct slice *arguments, uint32_t count, struct buffer *out)
{
	for (unsigned i = 0; i < LATENCY_EVENTS; i++) {
		struct latency_samples *samples = &server->latency.events[i];
		bool is_named = count == 0;

		for (uint32_t k = 0; k < count; k++)
			is_named |= resp_is_word(arguments[k], names[i]);
		if (!is_named || samples->count == 0)
			continue;
		add_spike(out, i, 0, samples->worst_ms);
		*samples = (struct latency_samples){0};
	}
}

static int
compare(const void *first, const void *second)
{
	const struct spike *a = first;
	const struct spike *b = second;

	if (a->event != b->event)
		return a->event < b->event ? -1 : 1;
	if (a->sample.second != b->sample.second)
		return a->sample.second < b->sample.second ? -1 : 1;
	return (a->sample.ms > b->sample.ms) - (a->sample.ms < b->sample.ms);
}

/* Takes those of one event from what the workers have said, which it sorts. */
static struct history
history_of(struct slice answers, unsigned event)
{
	struct spike *all = (struct spike *)(uintptr_t)answers.data;
	size_t count = answers.size / sizeof(*all);
	struct history history = {0};

	if (count > 0)
		qsort(all, count, sizeof(*all), compare);
	for (size_t i = 0; i < count; i++) {
		if (all[i].event != event)
			continue;
		history.worst_ms = u64_max(history.worst_ms, all[i].sample.ms);
		if (all[i].sample.second != 0 && history.count++ == 0)
			history.all = &all[i];
	}
	return history;
}

static bool
ask(struct resp_call *call, struct slice *answers)
{
	return resp_server_ask(call, resp_part_spikes, NULL, 0, answers);
}

/* The event that the command names; LATENCY_EVENTS: there is none. */
static unsigned
event_of(const struct resp_call *call)
{
	unsigned event = 0;

	while (event < LATENCY_EVENTS &&
	    !resp_is_word(call->arguments[2], names[event]))
		event++;
	return event;
}

enum answer
resp_run_latency_latest(struct resp_call *call)
{
	struct slice answers;
	size_t count = 0;

	if (!ask(call, &answers))
		return ANSWER_WAITS;
	for (unsigned i = 0; i < LATENCY_EVENTS; i++)
		count += history_of(answers, i).count > 0;
	resp_write_array(call->out, count);
	for (unsigned i = 0; i < LATENCY_EVENTS; i++) {
		struct history history = history_of(answers, i);
		const struct latency_sample *last;

		if (history.count == 0)
			continue;
		last = &history.all[history.count - 1].sample;
		resp_write_array(call->out, 4);
		resp_write_bulk_string(call->out, names[i]);
		resp_write_integer(call->out, (int64_t)last->second);
		resp_write_integer(call->out, (int64_t)last->ms);
		resp_write_integer(call->out, (int64_t)history.worst_ms);
	}
	return ANSWER_REPLIED;
}

enum answer
resp_run_latency_history(struct resp_call *call)
{
	struct slice answers;
	struct history history;

	if (!ask(call, &answers))
		return ANSWER_WAITS;
	history = history_of(answers, event_of(call));
	resp_write_array(call->out, history.count);
	for (size_t i = 0; i < history.count; i++) {
		const struct latency_sample *sample = &history.all[i].sample;

		resp_write_array(call->out, 2);
		resp_write_integer(call->out, (int64_t)sample->second);
		resp_write_integer(call->out, (int64_t)sample->ms);
	}
	return ANSWER_REPLIED;
}

enum answer
resp_run_latency_reset(struct resp_call *call)
{
	struct slice answers;
	int64_t count = 0;

	if (!resp_server_ask(call, resp_part_spikes_reset, &call->arguments[2],
		call->count - 2, &answers))
		return ANSWER_WAITS;
	for (unsigned i = 0; i < LATENCY_EVENTS; i++)
		count += history_of(answers, i).worst_ms > 0;
	resp_write_integer(call->out, count);
	return ANSWER_REPLIED;
}

/* A column for each sample, as high as it is long; below it, how long ago. */
static void
draw(struct buffer *text, const char *event, const struct history *history)
{
	size_t first = u64_excess(history->count, 64); /* a line's width */
	uint64_t high = 1;

	for (size_t i = first; i < history->count; i++)
		high = u64_max(high, history->all[i].sample.ms);
	buffer_printf(text,
	    "%s: max %" PRIu64 " ms in this graph, %" PRIu64 " ms all time\n",
	    event, high, history->worst_ms);
	for (uint64_t row = GRAPH_ROWS; row > 0; row--) {
		for (size_t i = first; i < history->count; i++)
			buffer_append_byte(text,
			    history->all[i].sample.ms * GRAPH_ROWS >
				    (row - 1) * high
				? '#'
				: ' ');
		buffer_append_byte(text, '\n');
	}
	buffer_printf(text,
	    "from %" PRIu64 " s to %" PRIu64 " s after 1970-01-01\n",
	    history->all[first].sample.second,
	    history->all[history->count - 1].sample.second);
}

enum answer
resp_run_latency_graph(struct resp_call *call)
{
	struct slice name = call->arguments[2];
	unsigned event = event_of(call);
	struct buffer text = {0};
	struct slice answers;
	struct history history;

	if (!ask(call, &answers))
		return ANSWER_WAITS;
	history = history_of(answers, event);
	if (history.count == 0)
		return resp_refuse(call,
		    "ERR No samples available for event '%.*s'",
		    TEXT_SHOWN(name, 128));
	draw(&text, names[event], &history);
	return resp_reply_text(call, &text);
}

static void
report(struct buffer *text, unsigned event, const struct history *history)
{
	static const char *const advice[LATENCY_EVENTS] = {
	    [LATENCY_COMMAND] =
		"SLOWLOG GET lists the commands that scan many keys",
	    [LATENCY_FAST_COMMAND] =
		"the CPU or the disk was busy, or values are large; a larger "
		"memory.cache_size helps reads",
	    [LATENCY_WRITE] =
		"disk syncs on this node or on other nodes are slow",
	};
	uint64_t sum = 0;

	CHECK(history->count > 0);
	for (size_t i = 0; i < history->count; i++)
		sum += history->all[i].sample.ms;
	buffer_printf(text,
	    "%s: %zu seconds with latency spikes, %" PRIu64
	    " ms on average, %" PRIu64 " ms at worst; %s.\n",
	    names[event], history->count, sum / history->count,
	    history->worst_ms, advice[event]);
}

enum answer
resp_run_latency_doctor(struct resp_call *call)
{
	uint64_t threshold_ms = resp_server_of(call)->latency.threshold_ms;
	struct buffer text = {0};
	struct slice answers;

	if (!ask(call, &answers))
		return ANSWER_WAITS;
	for (unsigned i = 0; i < LATENCY_EVENTS; i++) {
		struct history history = history_of(answers, i);

		if (history.count > 0)
			report(&text, i, &history);
	}
	if (buffer_size(&text) == 0 && threshold_ms == 0)
		buffer_printf(&text,
		    "Latency is not monitored: enable it with CONFIG SET "
		    "latency-monitor-threshold MILLISECONDS.\n");
	else if (buffer_size(&text) == 0)
		buffer_printf(&text,
		    "Nothing has taken %" PRIu64 " ms or more.\n",
		    threshold_ms);
	return resp_reply_text(call, &text);
}

#include "kvctl/trace/top_model.h"

#include <stdio.h>

#include "kvctl/trace/trace_line.h"

/* A worker reports its state every second. */
#define SILENT_MS 5000u

void
top_model_init(struct top_model *model, uint64_t now_ns)
{
	*model = (struct top_model){.begun_ns = now_ns};
	model->counts[TOP_COMMANDS].has_steps = true;
}

void
top_model_deinit(struct top_model *model)
{
	for (int i = 0; i < TOP_TABLES; i++)
		name_table_deinit(&model->counts[i].table);
	for (size_t i = 0; i < TOP_LARGEST_MAX; i++)
		buffer_deinit(&model->largest[i].key);
}

static void
add_request(struct top_model *model, const struct trace_line *line)
{
	struct top_sample sample = {.requests = line->requests,
	    .elapsed_us = line->elapsed_us,
	    .bytes = line->bytes,
	    .is_error = line->is_error};
	struct buffer name = {0};

	model->requests += line->requests;
	model->errors += line->is_error ? line->requests : 0;
	model->bytes += line->requests * line->bytes;
	for (size_t i = 0; i < line->words[0].text.size; i++) {
		uint8_t byte = line->words[0].text.data[i];

		/* Commands are the same in capitals. */
		buffer_append_byte(
		    &name, byte >= 'A' && byte <= 'Z' ? byte | 0x20 : byte);
	}
	top_counts_add(
	    &model->counts[TOP_COMMANDS], buffer_slice(&name), &sample);
	top_counts_add(&model->counts[TOP_USERS], line->user, &sample);
	buffer_replace(&name, line->user);
	buffer_append_byte(&name, '\0');
	buffer_append_slice(&name, line->client);
	buffer_append_byte(&name, '\0');
	buffer_append_slice(&name, line->protocol);
	top_counts_add(
	    &model->counts[TOP_CLIENTS], buffer_slice(&name), &sample);
	for (uint32_t i = 1; i < line->word_count; i++) {
		if (!line->words[i].is_key)
			continue;
		buffer_clear(&name, SIZE_MAX);
		buffer_append_byte(&name, (uint8_t)line->database);
		buffer_append_slice(&name, line->words[i].text);
		top_counts_add(
		    &model->counts[TOP_KEYS], buffer_slice(&name), &sample);
	}
	buffer_deinit(&name);
}

static struct top_worker *
worker_of(struct top_model *model, struct slice name)
{
	struct top_worker *worker;

	for (size_t i = 0; i < model->worker_count; i++)
		if (slice_equal(slice_of_string(model->workers[i].name), name))
			return &model->workers[i];
	if (model->worker_count == TOP_WORKERS_MAX)
		return NULL;
	/* Workers are sorted by name. */
	worker = &model->workers[model->worker_count++];
	for (; worker > model->workers &&
	     slice_compare(slice_of_string(worker[-1].name), name) > 0;
	     worker--)
		*worker = worker[-1];
	*worker = (struct top_worker){.busy = -1, .delayed = -1};
	snprintf(worker->name, sizeof(worker->name), "%.*s", (int)name.size,
	    (const char *)name.data);
	return worker;
}

/* Returns a total's growth in percent of the time; -1 if it was reset. */
static int
percent(uint64_t before_us, uint64_t now_us, uint64_t elapsed_ms)
{
	return now_us >= before_us && elapsed_ms > 0
	    ? (int)((now_us - before_us) / (10 * elapsed_ms))
	    : -1;
}

static void
add_worker(struct top_model *model, const struct trace_line *line)
{
	struct top_worker *worker = worker_of(model, line->worker);
	uint64_t elapsed_ms;

	if (worker == NULL)
		return;
	if (worker->time_ms != 0 && line->time_ms > worker->time_ms) {
		elapsed_ms = line->time_ms - worker->time_ms;
		worker->busy =
		    percent(worker->cpu_us, line->cpu_us, elapsed_ms);
		worker->delayed =
		    percent(worker->delayed_us, line->delayed_us, elapsed_ms);
	}
	worker->time_ms = line->time_ms;
	worker->cpu_us = line->cpu_us;
	worker->delayed_us = line->delayed_us;
	worker->clients = line->clients;
	worker->writes = line->writes;
	worker->oldest_us = line->oldest_us;
}

void
top_model_add(struct top_model *model, const struct trace_line *line)
{
	if (line->kind == TRACE_LINE_REQUEST)
		add_request(model, line);
	else if (line->kind == TRACE_LINE_WORKER)
		add_worker(model, line);
	else if (line->kind == TRACE_LINE_LOST)
		model->lost += line->lost;
}

void
top_model_end(struct top_model *model, uint64_t now_ns)
{
	model->seconds = (double)(now_ns - model->begun_ns) / 1e9;
}

static void
forget_silent(struct top_model *model)
{
	uint64_t last_ms = 0;
	size_t kept = 0;

	for (size_t i = 0; i < model->worker_count; i++)
		if (model->workers[i].time_ms > last_ms)
			last_ms = model->workers[i].time_ms;
	for (size_t i = 0; i < model->worker_count; i++)
		if (last_ms - model->workers[i].time_ms < SILENT_MS)
			model->workers[kept++] = model->workers[i];
	model->worker_count = kept;
}

void
top_model_next(struct top_model *model, uint64_t now_ns)
{
	model->begun_ns = now_ns;
	model->requests = model->errors = model->bytes = model->lost = 0;
	for (int i = 0; i < TOP_TABLES; i++)
		name_table_deinit(&model->counts[i].table);
	forget_silent(model);
}

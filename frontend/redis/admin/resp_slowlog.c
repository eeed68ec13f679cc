/* SLOWLOG and its subcommands. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/codec/decimal.h"
#include "frontend/core/trace/trace_words.h"
#include "frontend/redis/commands/connection/resp_access.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "common/protocols/resp/resp_reply.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/redis/server/resp_server.h"

#define SHOWN_DEFAULT 10

/* An entry has its id, time and duration before the command. */
#define FIELDS_BEFORE_COMMAND 3

void
resp_part_slowlog(struct resp_server *server, const struct slice *arguments,
    uint32_t count, struct buffer *out)
{
	const struct slow_command *slow;
	int64_t left = -1;

	if (count > 0 && !decimal_parse(arguments[0], &left))
		return;
	TAILQ_FOREACH(slow, &server->slowlog.all, link) {
		if (left-- == 0)
			break;
		sized_append(out, buffer_slice(&slow->record));
	}
}

void
resp_part_slowlog_reset(struct resp_server *server,
    const struct slice *arguments, uint32_t count, struct buffer *out)
{
	slowlog_clear(&server->slowlog);
}

struct shown {
	uint64_t wall_ms;
	uint64_t id;
	struct slice reply;
};

/* The newest first; of the same moment, by their numbers. */
static int
compare(const void *first, const void *second)
{
	const struct shown *a = first;
	const struct shown *b = second;

	if (a->wall_ms != b->wall_ms)
		return a->wall_ms > b->wall_ms ? -1 : 1;
	return a->id > b->id ? -1 : a->id < b->id;
}

/* Parses what workers have said; the caller frees it. */
static struct shown *
parse(struct slice records, size_t *count)
{
	struct shown *all = NULL;
	struct slice record;

	*count = 0;
	while (sized_take(&records, &record)) {
		struct shown shown;

		if (!u64_take(&record, &shown.wall_ms) ||
		    !u64_take(&record, &shown.id))
			continue;
		shown.reply = record;
		if ((*count & (*count - 1)) == 0)
			all = mem_resize(all, 2 * (*count + 1) * sizeof(*all));
		all[(*count)++] = shown;
	}
	return all;
}

/* Writes an entry without the arguments of its command. */
static void
write_redacted(struct buffer *out, struct slice entry)
{
	struct slice rest = entry;
	struct slice command;
	struct slice name;
	bool is_valid = resp_reply_open_array(&rest);
	size_t head_bytes;

	for (unsigned i = 0; is_valid && i < FIELDS_BEFORE_COMMAND; i++)
		is_valid = resp_reply_take(&rest, &command);
	head_bytes = entry.size - rest.size;
	if (!is_valid || !resp_reply_take(&rest, &command) ||
	    !resp_reply_open_array(&command) ||
	    !resp_reply_take(&command, &name)) {
		resp_write_error(out, "ERR malformed entry of the slow log");
		return;
	}
	buffer_append(out, entry.data, head_bytes);
	resp_write_array(out, command.size > 0 ? 2 : 1);
	buffer_append_slice(out, name);
	if (command.size > 0)
		resp_write_bulk_string(out, TRACE_REDACTED);
	buffer_append_slice(out, rest);
}

enum answer
resp_run_slowlog_get(struct resp_call *call)
{
	char number[DECIMAL_BYTES_MAX + 1];
	struct slice answers;
	int64_t wanted = SHOWN_DEFAULT;
	struct shown *all;
	struct slice word;
	bool shows_arguments;
	size_t count;

	if (call->count > 3)
		return resp_refuse_count(call);
	if (call->count == 3 &&
	    (!decimal_parse(call->arguments[2], &wanted) || wanted < -1))
		return resp_refuse(
		    call, "ERR count should be greater than or equal to -1");
	snprintf(number, sizeof(number), "%" PRId64, wanted);
	word = slice_of_string(number);
	if (!resp_server_ask(call, resp_part_slowlog, &word, 1, &answers))
		return ANSWER_WAITS;
	all = parse(answers, &count);
	if (count > 0)
		qsort(all, count, sizeof(*all), compare);
	if (wanted >= 0 && count > (size_t)wanted)
		count = (size_t)wanted;
	shows_arguments = resp_access_reads_all(call->identity);
	resp_write_array(call->out, count);
	for (size_t i = 0; i < count; i++)
		if (shows_arguments)
			buffer_append_slice(call->out, all[i].reply);
		else
			write_redacted(call->out, all[i].reply);
	mem_free(all);
	return ANSWER_REPLIED;
}

enum answer
resp_run_slowlog_len(struct resp_call *call)
{
	struct slice records;
	struct slice record;
	int64_t count = 0;

	if (!resp_server_ask(call, resp_part_slowlog, NULL, 0, &records))
		return ANSWER_WAITS;
	while (sized_take(&records, &record))
		count++;
	resp_write_integer(call->out, count);
	return ANSWER_REPLIED;
}

enum answer
resp_run_slowlog_reset(struct resp_call *call)
{
	return resp_server_broadcast(call, resp_part_slowlog_reset, NULL, 0);
}

#include "frontend/migration/redis_source.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/base/text.h"
#include "frontend/migration/redis_address.h"
#include "frontend/migration/redis_client.h"
#include "frontend/migration/redis_server.h"

#define ANSWER_MS 10000
#define LINE_BYTES_MAX 120
/* No Redis has as many replicas. */
#define REPLICAS_NONE_HAS 1000000
/* Redis before 5.0 knows the older word, and later ones still do. */
#define SET_REPLICAS "CONFIG SET min-slaves-to-write %" PRIu64

void
redis_source_deinit(struct redis_source *source)
{
	redis_client_close(source->client);
	source->client = NULL;
}

/* Sends a line, and takes its reply, which may be an error. */
static enum status
ask(struct redis_source *source, const char *line,
    const struct redis_reply **out, struct error *err)
{
	bool was_connected = source->client != NULL;

	if (!was_connected &&
	    redis_client_open(
		source->address, ANSWER_MS, &source->client, err) != STATUS_OK)
		return err->code;
	redis_client_send_line(source->client, "%s", line);
	if (redis_client_receive(source->client, out, err) == STATUS_OK)
		return STATUS_OK;
	redis_source_deinit(source);
	return was_connected ? ask(source, line, out, err) : err->code;
}

/* The same where an error is a failure. */
static enum status
demand(struct redis_source *source, const char *line,
    const struct redis_reply **out, struct error *err)
{
	if (ask(source, line, out, err) != STATUS_OK)
		return err->code;
	if ((*out)->type != REDIS_REPLY_ERROR)
		return STATUS_OK;
	return error_set(err, STATUS_INVALID, "%s refuses %s: %.*s",
	    source->address->endpoint, line, (int)(*out)->text.size,
	    (const char *)(*out)->text.data);
}

/* The same where nothing of the reply is needed. */
static enum status PRINTF_LIKE(3, 4) tell(
    struct redis_source *source, struct error *err, const char *format, ...)
{
	const struct redis_reply *reply;
	char line[LINE_BYTES_MAX];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(line, sizeof(line), format, arguments);
	va_end(arguments);
	return demand(source, line, &reply, err);
}

static uint64_t
number_of(struct slice text)
{
	char number[24];

	snprintf(number, sizeof(number), "%.*s", (int)text.size,
	    (const char *)text.data);
	return strtoull(number, NULL, 10);
}

/* The value of a setting; false if it is not told. */
static bool
get_setting(struct redis_source *source, const char *name, uint64_t *out)
{
	const struct redis_reply *reply;
	char line[LINE_BYTES_MAX];
	struct error err;

	snprintf(line, sizeof(line), "CONFIG GET %s", name);
	if (ask(source, line, &reply, &err) != STATUS_OK ||
	    reply->type != REDIS_REPLY_ARRAY || reply->count != 2)
		return false;
	reply = redis_reply_next(redis_reply_first(reply));
	*out = number_of(reply->text);
	return true;
}

enum status
redis_source_survey(
    struct redis_source *source, struct source_facts *out, struct error *err)
{
	const struct redis_reply *reply;
	uint64_t replicas;
	struct slice text;

	*out = (struct source_facts){0};
	if (demand(source, "INFO", &reply, err) != STATUS_OK)
		return err->code;
	text = redis_info_find(reply->text, "redis_version");
	snprintf(out->version, sizeof(out->version), "%.*s", (int)text.size,
	    (const char *)text.data);
	out->used_bytes =
	    number_of(redis_info_find(reply->text, "used_memory"));
	out->backlog_bytes =
	    number_of(redis_info_find(reply->text, "repl_backlog_size"));
	out->bytes_per_s = 1024 *
	    number_of(redis_info_find(reply->text, "instantaneous_input_kbps"));
	out->is_replica = slice_equal(
	    redis_info_find(reply->text, "role"), slice_of_string("slave"));
	for (int i = 0; i < 256; i++) {
		char name[16];

		snprintf(name, sizeof(name), "db%d", i);
		text = redis_info_find(reply->text, name);
		if (text.size > 5)
			out->keys +=
			    number_of(slice_of(text.data + 5, text.size - 5));
	}
	out->refuses_writes =
	    get_setting(source, "min-slaves-to-write", &replicas) &&
	    replicas == REPLICAS_NONE_HAS;
	return STATUS_OK;
}

enum status
redis_source_commands(struct redis_source *source,
    void (*on_name)(void *context, struct slice name), void *context,
    struct error *err)
{
	const struct redis_reply *reply;
	struct slice line;
	struct slice rest;

	if (demand(source, "INFO commandstats", &reply, err) != STATUS_OK)
		return err->code;
	rest = reply->text;
	while (rest.size > 0) {
		struct slice name;

		(void)text_cut_line(&rest, &line);
		if (text_cut(&line, ':', &name) && text_take(&name, "cmdstat_"))
			on_name(context, name);
	}
	return STATUS_OK;
}

enum status
redis_source_offset(
    struct redis_source *source, uint64_t *out, struct error *err)
{
	const struct redis_reply *reply;

	if (demand(source, "INFO replication", &reply, err) != STATUS_OK)
		return err->code;
	*out = number_of(redis_info_find(reply->text, "master_repl_offset"));
	return STATUS_OK;
}

enum status
redis_source_set_backlog(
    struct redis_source *source, uint64_t bytes, struct error *err)
{
	return tell(
	    source, err, "CONFIG SET repl-backlog-size %" PRIu64, bytes);
}

enum status
redis_source_hold(struct redis_source *source, uint64_t ms, struct error *err)
{
	const struct redis_reply *reply;
	char line[LINE_BYTES_MAX];

	snprintf(line, sizeof(line), "CLIENT PAUSE %" PRIu64 " WRITE", ms);
	if (ask(source, line, &reply, err) != STATUS_OK)
		return err->code;
	if (reply->type != REDIS_REPLY_ERROR)
		return STATUS_OK;
	return error_set(err, STATUS_VERSION, "%s cannot hold writes: %.*s",
	    source->address->endpoint, (int)reply->text.size,
	    (const char *)reply->text.data);
}

enum status
redis_source_release(struct redis_source *source, struct error *err)
{
	return tell(source, err, "CLIENT UNPAUSE");
}

enum status
redis_source_refuse_writes(
    struct redis_source *source, uint64_t *former, struct error *err)
{
	uint64_t seconds;

	*former = 0;
	if (get_setting(source, "min-slaves-to-write", former) &&
	    *former == REPLICAS_NONE_HAS)
		*former = 0;
	/* Without a time by which they count as there, none are asked for. */
	if (get_setting(source, "min-slaves-max-lag", &seconds) &&
	    seconds == 0 &&
	    tell(source, err, "CONFIG SET min-slaves-max-lag 10") != STATUS_OK)
		return err->code;
	return tell(source, err, SET_REPLICAS, (uint64_t)REPLICAS_NONE_HAS);
}

enum status
redis_source_take_writes(
    struct redis_source *source, uint64_t former, struct error *err)
{
	return tell(source, err, SET_REPLICAS, former);
}

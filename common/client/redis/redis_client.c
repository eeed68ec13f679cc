#include "common/client/redis/redis_client.h"

#include <stdarg.h>
#include <stdio.h>

#include "common/base/buffer.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/client/connection.h"
#include "common/client/moment.h"
#include "common/protocols/resp/resp_writer.h"

#define LINE_BYTES_MAX 256
#define LINE_WORDS_MAX 16
#define ERROR_START_BYTES 64

struct redis_client {
	struct connection *connection;
	uint64_t timeout_ms;
	bool is_node;
	struct buffer output;
	struct buffer input;
	size_t taken; /* of the input: the last reply, still borrowed */
	struct redis_reply_reader reader;
	char error[ERROR_START_BYTES]; /* for redis_client_has_error() */
};

struct redis_client *
redis_client_of(
    struct connection *connection, uint64_t timeout_ms, bool is_node)
{
	struct redis_client *client = mem_new(sizeof(*client));

	client->connection = connection;
	client->timeout_ms = timeout_ms;
	client->is_node = is_node;
	return client;
}

bool
redis_client_is_node(const struct redis_client *client)
{
	return client->is_node;
}

void
redis_client_close(struct redis_client *client)
{
	if (client == NULL)
		return;
	connection_close(client->connection);
	/* It may have had a password. */
	buffer_forget(&client->output);
	buffer_deinit(&client->input);
	redis_reply_reader_deinit(&client->reader);
	mem_free(client);
}

void
redis_client_send(
    struct redis_client *client, const struct slice *words, size_t count)
{
	client->error[0] = '\0';
	resp_write_command(&client->output, words, count);
}

void
redis_client_send_with(struct redis_client *client, const struct slice *words,
    size_t count, const char *format, ...)
{
	char line[LINE_BYTES_MAX];
	struct slice first[LINE_WORDS_MAX];
	struct slice rest;
	va_list arguments;
	size_t first_count = 0;
	size_t used = 0;

	va_start(arguments, format);
	vsnprintf(line, sizeof(line), format, arguments);
	va_end(arguments);
	rest = slice_of_string(line);
	for (; first_count < LINE_WORDS_MAX && rest.size > 0; first_count++) {
		(void)text_cut(&rest, ' ', &first[first_count]);
		if (used < count &&
		    slice_equal(first[first_count], slice_of_string("@")))
			first[first_count] = words[used++];
	}
	client->error[0] = '\0';
	resp_write_array(&client->output, first_count + count - used);
	for (size_t i = 0; i < first_count; i++)
		resp_write_bulk(&client->output, first[i]);
	while (used < count)
		resp_write_bulk(&client->output, words[used++]);
}

void
redis_client_send_encoded(struct redis_client *client, struct slice commands)
{
	client->error[0] = '\0';
	buffer_append_slice(&client->output, commands);
}

size_t
redis_client_queued(const struct redis_client *client)
{
	return buffer_size(&client->output);
}

struct slice
redis_client_input(const struct redis_client *client)
{
	return text_behind(buffer_slice(&client->input), client->taken);
}

void
redis_client_take(struct redis_client *client, size_t size)
{
	client->taken += size;
}

enum status
redis_client_move(
    struct redis_client *client, uint64_t deadline_ns, struct error *err)
{
	buffer_consume(&client->input, client->taken);
	client->taken = 0;
	return connection_move(client->connection, &client->output,
	    &client->input, deadline_ns, err);
}

enum status
redis_client_flush(struct redis_client *client, struct error *err)
{
	uint64_t deadline_ns = moment_ns_after(client->timeout_ms);

	while (redis_client_queued(client) > 0)
		if (redis_client_move(client, deadline_ns, err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
}

enum status
redis_client_receive(struct redis_client *client,
    const struct redis_reply **out, struct error *err)
{
	return redis_client_await(
	    client, moment_ns_after(client->timeout_ms), out, err);
}

enum status
redis_client_await(struct redis_client *client, uint64_t deadline_ns,
    const struct redis_reply **out, struct error *err)
{
	size_t size;

	for (;;) {
		if (redis_reply_read(&client->reader,
			redis_client_input(client), out, &size,
			err) != STATUS_OK)
			return err->code;
		if (*out != NULL)
			break;
		if (redis_client_move(client, deadline_ns, err) != STATUS_OK)
			return err->code;
	}
	redis_client_take(client, size);
	if ((*out)->type == REDIS_REPLY_ERROR && client->error[0] == '\0') {
		struct slice text = (*out)->text;

		(void)text_take(&text, REDIS_REPLY_EXEC_REFUSED);
		text_copy(client->error, sizeof(client->error), text);
	}
	return STATUS_OK;
}

bool
redis_client_has_error(const struct redis_client *client, const char *start)
{
	return client != NULL &&
	    strncmp(client->error, start, strlen(start)) == 0;
}

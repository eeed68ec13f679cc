#include "kvctl/migrate/stream/document_reader.h"

#include <stdio.h>

#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/codec/name_table.h"
#include "common/os/clock.h"
#include "common/client/redis/redis_client.h"
#include "kvctl/migrate/source/redis_connect.h"
#include "common/client/redis/redis_server.h"
#include "kvctl/migrate/spool/spool.h"

#define REPLY_MS 10000
#define HELD_BYTES_MAX (8u << 20)
/*
 * One pipeline. Redis reads 16 KiB of requests at a time, so it usually runs
 * no other client in between, and even a busy document gets a valid result.
 */
#define GROUP_KEYS 100
/* The replies wait in the source's memory. */
#define GROUP_BYTES (2u << 20)
/* Assumed for a document if the source refuses MEMORY USAGE. */
#define UNKNOWN_BYTES (GROUP_BYTES / 16)
#define TTL_OF_ABSENT_KEY (-2)

struct queued_read {
	struct named named;
	struct document_read result;
	uint64_t bytes; /* an estimate */
	uint64_t first_offset;
	uint64_t last_offset;
	bool is_outdated;
};

struct document_reader {
	const struct redis_address *address;
	const struct import_scope *scope;
	bool has_expiretime;
	char id[REPLICATION_ID_BYTES + 1];
	struct redis_client *client;
	unsigned selected; /* the source's database */
	bool is_replica;
	bool has_tried;
	enum edit_mode mode;

	struct name_table queue;
	/* The numbers of its first keys that are ... */
	size_t sized;
	size_t read;
	size_t removed;
};

static struct queued_read *
queued_at(const struct document_reader *reader, size_t index)
{
	return reader->queue.all[index];
}

static void
clear_queue(struct document_reader *reader)
{
	for (size_t i = 0; i < reader->queue.count; i++)
		buffer_deinit(&queued_at(reader, i)->result.text);
	name_table_deinit(&reader->queue);
	reader->sized = reader->read = reader->removed = 0;
}

struct document_reader *
document_reader_create(const struct redis_address *address,
    const struct import_scope *scope, bool has_expiretime)
{
	struct document_reader *reader = mem_new(sizeof(*reader));

	reader->address = address;
	reader->scope = scope;
	reader->has_expiretime = has_expiretime;
	reader->mode = EDIT_MODE_DEFER;
	return reader;
}

void
document_reader_close(struct document_reader *reader)
{
	if (reader == NULL)
		return;
	clear_queue(reader);
	redis_client_close(reader->client);
	mem_free(reader);
}

void
document_reader_set_id(struct document_reader *reader, const char *id)
{
	if (strcmp(id, reader->id) == 0)
		return;
	clear_queue(reader);
	snprintf(reader->id, sizeof(reader->id), "%s", id);
}

enum edit_mode
document_reader_mode(const struct document_reader *reader)
{
	return reader->mode;
}

void
document_reader_add(
    struct document_reader *reader, unsigned database, struct slice key)
{
	struct queued_read *read;

	if (name_table_find(&reader->queue, database, key) != NULL)
		return;
	read = name_table_add(&reader->queue, database, key, sizeof(*read));
	read->result.database = database;
	read->result.key = read->named.name;
}

bool
document_reader_is_empty(const struct document_reader *reader)
{
	return reader->queue.count == 0;
}

/* -- Reading -- */

/* Notices a command that an ACL or rename-command forbids. */
static enum status
receive_reply(struct document_reader *reader, const struct redis_reply **out,
    struct error *err)
{
	static const char *const refusals[] = {
	    "NOPERM", "ERR unknown command", NULL};
	enum status status = redis_server_receive(reader->client, out, err);

	if (status != STATUS_OK && *out != NULL &&
	    text_starts_with_any((*out)->text, refusals))
		reader->mode = EDIT_MODE_REPLAY;
	return status;
}

static enum status
open_database(struct document_reader *reader, struct error *err)
{
	unsigned database = reader->scope->database < 0
	    ? queued_at(reader, 0)->result.database
	    : (unsigned)reader->scope->database;
	const struct redis_reply *reply;

	if (reader->client == NULL) {
		reader->selected = 0;
		if (redis_connect(reader->address, REPLY_MS, &reader->client,
			err) != STATUS_OK)
			return err->code;
	}
	if (database == reader->selected)
		return STATUS_OK;
	reader->selected = database;
	redis_client_send_line(reader->client, "SELECT %u", database);
	return receive_reply(reader, &reply, err);
}

static enum status
estimate_sizes(struct document_reader *reader, struct error *err)
{
	const struct redis_reply *reply;
	size_t end = reader->sized;

	for (; end < reader->queue.count && end < reader->read + GROUP_KEYS;
	     end++)
		redis_client_send_on(reader->client,
		    queued_at(reader, end)->result.key, "MEMORY USAGE @");
	for (; reader->sized < end; reader->sized++) {
		if (redis_client_receive(reader->client, &reply, err) !=
		    STATUS_OK)
			return err->code;
		queued_at(reader, reader->sized)->bytes =
		    reply->type == REDIS_REPLY_INTEGER
		    ? (uint64_t)reply->integer
		    : UNKNOWN_BYTES;
	}
	return STATUS_OK;
}

static enum status
receive_offset(struct document_reader *reader, uint64_t *out, struct error *err)
{
	const struct redis_reply *reply;

	if (receive_reply(reader, &reply, err) != STATUS_OK)
		return err->code;
	if (!redis_info_is(reply->text, "master_replid", reader->id))
		return error_set(err, STATUS_UNAVAILABLE,
		    "the source has another replication id; it may have "
		    "restarted or failed over");
	reader->is_replica = redis_info_is(reply->text, "role", "slave");
	*out = redis_info_number(reply->text, "master_repl_offset");
	return STATUS_OK;
}

static enum status
receive_document(struct document_reader *reader, struct document_read *out,
    struct error *err)
{
	const struct redis_reply *reply;

	if (receive_reply(reader, &reply, err) != STATUS_OK)
		return err->code;
	out->exists = reply->integer != TTL_OF_ABSENT_KEY;
	out->deadline_ms = reply->integer < 0 ? 0 : (uint64_t)reply->integer;
	if (reply->integer >= 0 && !reader->has_expiretime)
		out->deadline_ms += clock_wall_ms(&clock_system);
	if (receive_reply(reader, &reply, err) != STATUS_OK)
		return err->code;
	out->exists &= !redis_reply_is(reply, "none");
	buffer_clear(&out->text, 0);
	/* Each module has its own error for a key of another type. */
	if (!redis_reply_is(reply, "ReJSON-RL"))
		return receive_reply(reader, &reply, err) == STATUS_OK ||
			(reply != NULL && reader->mode != EDIT_MODE_REPLAY)
		    ? STATUS_OK
		    : err->code;
	if (receive_reply(reader, &reply, err) != STATUS_OK)
		return err->code;
	/* The key may expire between two of the commands. */
	out->exists &= reply->type == REDIS_REPLY_TEXT;
	if (out->exists)
		buffer_append_slice(&out->text, reply->text);
	return STATUS_OK;
}

/* Returns the end of the group in the queue. */
static size_t
send_group(struct document_reader *reader)
{
	struct redis_client *client = reader->client;
	size_t end = reader->read;

	redis_client_send_line(client, "INFO replication");
	for (uint64_t bytes = 0; end < reader->sized && bytes < GROUP_BYTES;
	     end++) {
		struct slice key = queued_at(reader, end)->result.key;

		bytes += queued_at(reader, end)->bytes;
		redis_client_send_on(client, key, "%s @",
		    reader->has_expiretime ? "PEXPIRETIME" : "PTTL");
		redis_client_send_on(client, key, "TYPE @");
		redis_client_send_on(client, key, "JSON.GET @");
	}
	redis_client_send_line(client, "INFO replication");
	return end;
}

static enum status
read_group(struct document_reader *reader, size_t *bytes, struct error *err)
{
	size_t end = send_group(reader);
	size_t held = reader->read;
	uint64_t first_offset = 0;
	uint64_t last_offset = 0;

	if (receive_offset(reader, &first_offset, err) != STATUS_OK)
		return err->code;
	for (size_t i = reader->read; i < end; i++) {
		struct queued_read *read = queued_at(reader, i);

		if (receive_document(reader, &read->result, err) != STATUS_OK)
			return err->code;
		read->bytes = buffer_size(&read->result.text);
		/* The estimates were too low. Now the size is known. */
		if (*bytes >= HELD_BYTES_MAX) {
			buffer_deinit(&read->result.text);
			continue;
		}
		*bytes += sizeof(*read) + read->result.key.size + read->bytes;
		held++;
	}
	if (receive_offset(reader, &last_offset, err) != STATUS_OK)
		return err->code;
	for (; reader->read < held; reader->read++) {
		struct queued_read *read = queued_at(reader, reader->read);

		read->first_offset = first_offset;
		read->last_offset = last_offset;
		/*
		 * A replica hides an expired key, whose deadline its master may
		 * have extended. The cutover reads that key from the master.
		 */
		read->is_outdated = !read->result.exists && reader->is_replica;
	}
	return STATUS_OK;
}

static enum status
read_groups(struct document_reader *reader, size_t *bytes, struct error *err)
{
	enum status status = open_database(reader, err);

	while (status == STATUS_OK && reader->read < reader->queue.count &&
	    *bytes < HELD_BYTES_MAX - GROUP_BYTES) {
		status = estimate_sizes(reader, err);
		if (status == STATUS_OK)
			status = read_group(reader, bytes, err);
	}
	if (status == STATUS_OK) {
		reader->mode = EDIT_MODE_READ;
		return STATUS_OK;
	}
	redis_client_close(reader->client);
	reader->client = NULL;
	return status;
}

enum status
document_reader_read(
    struct document_reader *reader, size_t *bytes, struct error *err)
{
	bool was_connected = reader->client != NULL;

	*bytes = 0;
	if (reader->removed < reader->read ||
	    reader->read == reader->queue.count)
		return STATUS_OK;
	reader->has_tried = true;
	reader->mode = EDIT_MODE_DEFER;
	/* The source closes a connection that is idle for its `timeout`. */
	if (read_groups(reader, bytes, err) == STATUS_OK ||
	    (was_connected && read_groups(reader, bytes, err) == STATUS_OK))
		return STATUS_OK;
	clear_queue(reader);
	return err->code;
}

void
document_reader_probe(
    struct document_reader *reader, unsigned database, struct slice key)
{
	struct error ignored;
	size_t bytes;

	if (reader->has_tried)
		return;
	document_reader_add(reader, database, key);
	(void)!document_reader_read(reader, &bytes, &ignored);
	clear_queue(reader);
}

/* -- Following the stream -- */

static void
outdate(struct queued_read *read, const struct stream_command *command)
{
	if (read != NULL && command->position > read->first_offset)
		read->is_outdated = true;
}

void
document_reader_see(struct document_reader *reader, unsigned database,
    const struct stream_command *command)
{
	const struct queued_read *first;
	struct resp_keys keys;

	if (reader->removed == reader->read)
		return;
	first = queued_at(reader, reader->removed);
	if (command->position <= first->first_offset ||
	    (database != first->result.database &&
		!command_names_have("MOVE COPY FLUSHALL", command->words[0])))
		return;
	keys = command_find_keys(command->words, command->count);
	/* A write without known keys, such as FLUSHDB, may change any. */
	if (resp_keys_next(&keys, 0) == 0)
		for (size_t i = reader->removed; i < reader->read; i++)
			outdate(queued_at(reader, i), command);
	for (uint32_t i = 0; (i = resp_keys_next(&keys, i)) != 0;)
		outdate(name_table_find(&reader->queue, first->result.database,
			    command->words[i]),
		    command);
}

const struct document_read *
document_reader_next(struct document_reader *reader, uint64_t position)
{
	while (reader->removed < reader->queue.count) {
		struct queued_read *read = queued_at(reader, reader->removed);

		if (reader->removed > 0)
			buffer_deinit(&queued_at(reader, reader->removed - 1)
					   ->result.text);
		if (reader->removed == reader->read ||
		    read->last_offset > position)
			return NULL;
		reader->removed++;
		if (!read->is_outdated)
			return &read->result;
	}
	clear_queue(reader);
	return NULL;
}

#include "frontend/migration/redis_server.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/text.h"
#include "frontend/migration/redis_client.h"
#include "frontend/protocol/frame_request.h"

#define SCAN_COUNT "1000"

enum status
redis_server_refuse(struct slice text, struct error *err)
{
	/* The server may do later what it refuses so. */
	static const char *const passing[] = {"LOADING", "OOM", "MISCONF",
	    "BUSY ", "READONLY", "MASTERDOWN", "TRYAGAIN", "NOREPLICAS",
	    "CLUSTERDOWN", "ERR max number of clients", NULL};

	return error_set(err,
	    text_starts_with_any(text, passing) ? STATUS_UNAVAILABLE
						: STATUS_INVALID,
	    "the Redis replied: %.*s", (int)text.size, (const char *)text.data);
}

enum status
redis_server_receive(struct redis_client *client,
    const struct redis_reply **out, struct error *err)
{
	enum status status = redis_client_receive(client, out, err);

	if (status == STATUS_TIMEOUT)
		err->code = STATUS_UNAVAILABLE;
	if (status != STATUS_OK) {
		*out = NULL;
		return err->code;
	}
	return (*out)->type == REDIS_REPLY_ERROR
	    ? redis_server_refuse((*out)->text, err)
	    : STATUS_OK;
}

enum status
redis_server_expect(
    struct redis_client *client, unsigned count, struct error *err)
{
	const struct redis_reply *reply;

	for (; count > 0; count--)
		if (redis_server_receive(client, &reply, err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
}

struct slice
redis_info_find(struct slice text, const char *name)
{
	while (text.size > 0) {
		struct slice line;
		struct slice first;

		(void)text_cut_line(&text, &line);
		if (text_cut(&line, ':', &first) &&
		    slice_equal(first, slice_of_string(name)))
			return line;
	}
	return SLICE_EMPTY;
}

bool
redis_info_is(struct slice text, const char *name, const char *value)
{
	return slice_equal(redis_info_find(text, name), slice_of_string(value));
}

enum status
redis_info_refuse_sentinel(struct slice text, struct error *err)
{
	/* Valkey has renamed the field. */
	if (!redis_info_is(text, "redis_mode", "sentinel") &&
	    !redis_info_is(text, "server_mode", "sentinel"))
		return STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    "this server is a Sentinel, which has no keys; name its master, "
	    "as in redis+sentinel://HOST:PORT/mymaster");
}

enum status
redis_server_tell(struct redis_client *client, const char *section,
    const char *name, char out[REDIS_SERVER_TEXT_BYTES], struct error *err)
{
	const struct redis_reply *reply;
	struct slice text;

	redis_client_send_line(client, "INFO %s", section);
	if (redis_server_receive(client, &reply, err) != STATUS_OK)
		return err->code;
	text = redis_info_find(reply->text, name);
	if (text.size == 0)
		return error_set(err, STATUS_INVALID,
		    "the server does not report %s in INFO", name);
	snprintf(out, REDIS_SERVER_TEXT_BYTES, "%.*s", (int)text.size,
	    (const char *)text.data);
	return STATUS_OK;
}

enum status
redis_server_is_in_cluster(
    struct redis_client *client, bool *out, struct error *err)
{
	char text[REDIS_SERVER_TEXT_BYTES] = "0";
	enum status status =
	    redis_server_tell(client, "cluster", "cluster_enabled", text, err);

	*out = text[0] == '1';
	/* A server without cluster support may lack the field. */
	return status == STATUS_INVALID ? STATUS_OK : status;
}

bool
redis_nodes_have_all_slots(struct slice text)
{
	static const char myself[] = " myself,";
	static const char slots[] = " 0-16383";

	while (text.size > 0) {
		struct slice line;

		(void)text_cut_line(&text, &line);
		if (memmem(line.data, line.size, myself, strlen(myself)) !=
		    NULL)
			return memmem(line.data, line.size, slots,
				   strlen(slots)) != NULL;
	}
	return false;
}

/* Lines such as "db3:keys=7,expires=0,avg_ttl=0". */
enum status
redis_server_databases(
    struct redis_client *client, struct redis_databases *out, struct error *err)
{
	const struct redis_reply *reply;
	struct slice line;
	struct slice rest;

	*out = (struct redis_databases){0};
	redis_client_send_line(client, "INFO keyspace");
	if (redis_server_receive(client, &reply, err) != STATUS_OK)
		return err->code;
	rest = reply->text;
	if (!text_take(&rest, "# Keyspace"))
		return error_set(err, STATUS_INVALID,
		    "the server does not list its databases in INFO keyspace");
	while (rest.size > 0) {
		unsigned long number;

		(void)text_cut_line(&rest, &line);
		if (!slice_starts_with(line, slice_of_string("db")))
			continue;
		number = strtoul((const char *)line.data + 2, NULL, 10);
		if (number < 256)
			out->bits[number / 64] |= UINT64_C(1) << number % 64;
		else
			out->has_others = true;
	}
	return STATUS_OK;
}

enum status
redis_server_select(
    struct redis_client *client, unsigned database, struct error *err)
{
	redis_client_send_line(client, "SELECT %u", database);
	return redis_server_expect(client, 1, err);
}

/* Appends a pattern that all keys with this prefix match, and no others. */
static void
append_pattern(struct buffer *out, struct slice prefix)
{
	for (size_t i = 0; i < prefix.size; i++) {
		if (prefix.data[i] != '\0' &&
		    strchr("*?[]\\", prefix.data[i]) != NULL)
			buffer_append_byte(out, '\\');
		buffer_append_byte(out, prefix.data[i]);
	}
	buffer_append_byte(out, '*');
}

enum status
redis_server_scan(struct redis_client *client, struct slice prefix,
    uint64_t *cursor, struct buffer *list, struct error *err)
{
	char digits[24];
	struct buffer pattern = {0};
	const struct redis_reply *reply;
	const struct redis_reply *key;

	append_pattern(&pattern, prefix);
	redis_client_send_on(client, buffer_slice(&pattern),
	    "SCAN %" PRIu64 " MATCH @ COUNT " SCAN_COUNT, *cursor);
	buffer_deinit(&pattern);
	if (redis_server_receive(client, &reply, err) != STATUS_OK)
		return err->code;
	key = redis_reply_first(reply);
	if (reply->type != REDIS_REPLY_ARRAY || reply->count != 2 ||
	    key->type != REDIS_REPLY_TEXT || key->text.size >= sizeof(digits))
		return error_set(
		    err, STATUS_INVALID, "the reply to SCAN is malformed");
	memcpy(digits, key->text.data, key->text.size);
	digits[key->text.size] = '\0';
	*cursor = strtoull(digits, NULL, 10);
	reply = redis_reply_next(key);
	buffer_clear(list, SIZE_MAX);
	key = redis_reply_first(reply);
	for (uint32_t i = 0; i < reply->count; i++, key = redis_reply_next(key))
		frame_list_add_key(list, key->text);
	return STATUS_OK;
}

#include "common/client/redis/redis_server.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/text.h"
#include "common/codec/decimal.h"
#include "common/client/redis/redis_client.h"
#include "common/protocols/binary/frame_request.h"

#define SCAN_COUNT "1000"

static enum status
classify_error(struct slice text, bool is_node, struct error *err)
{
	static const char *const temporary[] = {"LOADING", "OOM", "MISCONF",
	    "BUSY ", "READONLY", "MASTERDOWN", "TRYAGAIN", "NOREPLICAS",
	    "CLUSTERDOWN", "UNKNOWN ", "ERR max number of clients", NULL};
	enum status status;

	(void)text_take(&text, REDIS_REPLY_EXEC_REFUSED);
	status = text_starts_with_any(text, temporary) ? STATUS_UNAVAILABLE
						       : STATUS_INVALID;
	/* A node replies OOM only if waiting cannot make room. */
	if (is_node && slice_starts_with(text, slice_of_string("OOM")))
		status = STATUS_OVER_QUOTA;
	if (is_node &&
	    slice_starts_with(text, slice_of_string("READONLY not applied")))
		status = STATUS_READ_ONLY;
	if (is_node && slice_starts_with(text, slice_of_string("MOVED ")))
		status = STATUS_MOVED;
	return error_set(err, status, "%s%.*s",
	    is_node ? "" : "the Redis replied: ", (int)text.size,
	    (const char *)text.data);
}

enum status
redis_server_refuse(struct slice text, struct error *err)
{
	return classify_error(text, false, err);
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
	    ? classify_error((*out)->text, redis_client_is_node(client), err)
	    : STATUS_OK;
}

enum status
redis_server_receive_all(struct redis_client *client, uint32_t count,
    const struct redis_reply **last, uint32_t *failed, struct error *err)
{
	enum status status = STATUS_OK;
	struct error failure;

	for (uint32_t i = 0; i < count; i++) {
		if (redis_server_receive(client, last, &failure) != STATUS_OK &&
		    (status == STATUS_OK || *last == NULL)) {
			status = error_copy(err, &failure);
			if (failed != NULL)
				*failed = i;
		}
		if (*last == NULL)
			break;
	}
	return status;
}

enum status
redis_server_expect(
    struct redis_client *client, unsigned count, struct error *err)
{
	const struct redis_reply *last;

	return redis_server_receive_all(client, count, &last, NULL, err);
}

enum status
redis_server_watch(struct redis_client *client, unsigned database,
    struct slice key, const struct redis_reply **out, struct error *err)
{

	redis_client_send_line(client, "SELECT %u", database);
	redis_client_send_on(client, key, "WATCH @");
	redis_client_send_on(client, key, "GET @");
	return redis_server_receive_all(client, 3, out, NULL, err);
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

uint64_t
redis_info_number(struct slice text, const char *name)
{
	struct slice value = redis_info_find(text, name);

	/* Each reply ends with a line break. */
	return value.size > 0 ? strtoull((const char *)value.data, NULL, 10)
			      : 0;
}

enum status
redis_server_info(struct redis_client *client, const char *section,
    struct slice *out, struct error *err)
{
	const struct redis_reply *reply;
	enum status status;

	redis_client_send_line(client, "INFO %s", section);
	status = redis_server_receive(client, &reply, err);
	*out = status == STATUS_OK ? reply->text : SLICE_EMPTY;
	return status;
}

/* Parses lines such as "db3:keys=7,expires=0,avg_ttl=0". */
void
redis_info_databases(struct slice text, struct redis_databases *out)
{
	struct slice line;
	struct slice name;
	int64_t number;

	*out = (struct redis_databases){.last = -1};
	while (text_cut_line(&text, &line)) {
		if (!text_take(&line, "db") || !text_cut(&line, ':', &name) ||
		    !decimal_parse(name, &number))
			continue;
		if (number >= 0 && number <= UINT8_MAX)
			out->has_keys[number] = true;
		out->last = number > out->last ? number : out->last;
		if (text_take(&line, "keys="))
			out->key_count +=
			    strtoull((const char *)line.data, NULL, 10);
	}
}

enum status
redis_server_databases(
    struct redis_client *client, struct redis_databases *out, struct error *err)
{
	struct slice info;

	if (redis_server_info(client, "keyspace", &info, err) != STATUS_OK)
		return err->code;
	redis_info_databases(info, out);
	if (text_take(&info, "# Keyspace"))
		return STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    "the server does not list its databases in INFO keyspace");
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
	    key->type != REDIS_REPLY_TEXT)
		return error_set(
		    err, STATUS_INVALID, "the reply to SCAN is malformed");
	*cursor = strtoull((const char *)key->text.data, NULL, 10);
	reply = redis_reply_next(key);
	buffer_clear(list, SIZE_MAX);
	key = redis_reply_first(reply);
	for (uint32_t i = 0; i < reply->count; i++, key = redis_reply_next(key))
		frame_list_add_key(list, key->text);
	return STATUS_OK;
}

#include "common/client/library/store.h"

#include <string.h>

#include "common/base/mem.h"
#include "common/base/version.h"
#include "common/client/library/request.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"

#define BUFFER_KEPT_BYTES (1u << 20)

struct kvstore *
kvstore_open(const char *endpoints)
{
	struct kvstore *store = mem_new(sizeof(*store));

	failover_init(&store->nodes, endpoints);
	store->nodes.options.timeout_ms = CLIENT_TIMEOUT_MS_DEFAULT;
	store_set_result(store, KVSTORE_OK, "");
	return store;
}

/* Settings are the store's own, and none is left in memory. */
static void
replace(const char **setting, const char *text)
{
	char *former = (char *)(uintptr_t)*setting;

	*setting = text != NULL ? mem_dup_string(text) : NULL;
	if (former != NULL)
		explicit_bzero(former, strlen(former));
	mem_free(former);
}

void
kvstore_close(struct kvstore *store)
{
	if (store == NULL)
		return;
	kvstore_set_user(store, NULL, NULL);
	kvstore_set_tls(store, NULL, NULL, NULL);
	replace(&store->nodes.options.tls_authority, NULL);
	failover_deinit(&store->nodes);
	buffer_deinit(&store->value);
	mem_free(store);
}

void
kvstore_set_user(struct kvstore *store, const char *user, const char *secret)
{
	replace(&store->nodes.options.user, user);
	replace(&store->nodes.options.secret, secret);
	failover_disconnect(&store->nodes);
}

void
kvstore_set_tls(struct kvstore *store, const char *authority,
    const char *certificate, const char *key)
{
	replace(&store->nodes.options.tls_authority,
	    authority != NULL ? authority : "");
	replace(&store->nodes.options.tls_certificate, certificate);
	replace(&store->nodes.options.tls_key, key);
	failover_disconnect(&store->nodes);
}

void
kvstore_set_timeout(struct kvstore *store, uint64_t timeout_ms)
{
	store->nodes.options.timeout_ms =
	    timeout_ms != 0 ? timeout_ms : CLIENT_TIMEOUT_MS_DEFAULT;
}

void
kvstore_set_database(struct kvstore *store, unsigned database)
{
	store->database = database;
}

void
kvstore_set_local(struct kvstore *store, bool is_local)
{
	store->is_local = is_local;
}

void
kvstore_set_consistency(
    struct kvstore *store, enum kvstore_consistency consistency)
{
	store->read_flags =
	    frame_consistency_flag((enum consistency)consistency);
}

const struct kvstore_result *
kvstore_last_result(const struct kvstore *store)
{
	return &store->result;
}

const char *
kvstore_error(const struct kvstore *store)
{
	return store->result.error;
}

const char *
kvstore_version(void)
{
	return KVSTORE_VERSION;
}

enum kvstore_status
store_check(struct kvstore *store, unsigned database,
    const struct frame_request *request)
{
	const struct client_options *options = &store->nodes.options;
	enum kvstore_status status = KVSTORE_INVALID;
	const char *why = "";

	if (database > UINT8_MAX)
		why = "the database number is out of range";
	else if (options->user != NULL && options->secret == NULL)
		why = "a user name requires a password or token";
	else
		status =
		    request != NULL ? request_check(request, &why) : KVSTORE_OK;
	return store_set_result(store, status, why);
}

enum kvstore_status
store_call(struct kvstore *store, const struct frame_request *request,
    struct frame_reply *reply)
{
	struct frame_request sent;

	if (store_check(store, store->database, request) != KVSTORE_OK)
		return store->result.status;
	if (request != NULL) {
		sent = *request;
		sent.database = (uint8_t)store->database;
		request = &sent;
	}
	if (failover_call(&store->nodes, request, reply, &store->err) !=
	    STATUS_OK)
		return request_take_failure(&reply->failure, &store->result);
	store->err.text[0] = '\0';
	return KVSTORE_OK;
}

enum kvstore_status
store_set_result(
    struct kvstore *store, enum kvstore_status status, const char *text)
{
	error_set(&store->err, STATUS_INVALID, "%s", text);
	store->result = (struct kvstore_result){.status = status,
	    .error = store->err.text,
	    .value = kvstore_text("")};
	return status;
}

struct kvstore_bytes
store_keep(struct buffer *buffer, struct slice bytes)
{
	buffer_clear(buffer, BUFFER_KEPT_BYTES);
	buffer_append_slice(buffer, bytes);
	buffer_append_byte(buffer, '\0');
	return kvstore_data(buffer->data + buffer->start, bytes.size);
}

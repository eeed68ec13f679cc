#include "common/client/library/request.h"
#include "common/client/library/store.h"

static enum kvstore_status
write_to(struct kvstore *store, struct frame_request request)
{
	struct frame_reply reply;

	if (store_call(store, &request, &reply) == KVSTORE_OK)
		request_take_result(&request, &reply.result, &store->result);
	return store->result.status;
}

/* GET or STAT. */
static enum kvstore_status
read_from(
    struct kvstore *store, enum frame_opcode opcode, struct kvstore_bytes key)
{
	struct frame_request request = {.opcode = opcode,
	    .flags = store->read_flags,
	    .key = request_slice(key)};
	struct frame_reply reply;
	enum kvstore_status status = store_call(store, &request, &reply);

	if (status != KVSTORE_OK)
		return status;
	store->result.sequence = reply.entry.sequence;
	store->result.ttl_ms = reply.entry.ttl_ms;
	store->result.value = store_keep(&store->value, reply.entry.value);
	return KVSTORE_OK;
}

enum kvstore_status
kvstore_ping(struct kvstore *store)
{
	/* Unlike a ping, this request requires authentication. */
	struct frame_request request = {.opcode = FRAME_OPCODE_INFO};
	struct frame_reply reply;

	return store_call(store, &request, &reply);
}

enum kvstore_status
kvstore_get(struct kvstore *store, struct kvstore_bytes key,
    struct kvstore_bytes *value)
{
	enum kvstore_status status = read_from(store, FRAME_OPCODE_GET, key);

	*value = store->result.value;
	return status;
}

enum kvstore_status
kvstore_ttl(struct kvstore *store, struct kvstore_bytes key, uint64_t *ttl_ms)
{
	enum kvstore_status status = read_from(store, FRAME_OPCODE_STAT, key);

	*ttl_ms = store->result.ttl_ms;
	return status;
}

enum kvstore_status
kvstore_put(struct kvstore *store, struct kvstore_bytes key,
    struct kvstore_bytes value, uint64_t ttl_ms)
{
	return write_to(store, request_put(key, value, ttl_ms));
}

enum kvstore_status
kvstore_put_if(struct kvstore *store, struct kvstore_bytes key,
    struct kvstore_bytes value, uint64_t ttl_ms, uint64_t condition)
{
	struct frame_request request = request_put(key, value, ttl_ms);

	request_set_condition(&request, condition);
	return write_to(store, request);
}

enum kvstore_status
kvstore_delete(struct kvstore *store, struct kvstore_bytes key)
{
	return write_to(store, request_on(FRAME_OPCODE_DELETE, key));
}

enum kvstore_status
kvstore_delete_if(
    struct kvstore *store, struct kvstore_bytes key, uint64_t condition)
{
	struct frame_request request = request_on(FRAME_OPCODE_DELETE, key);

	request_set_condition(&request, condition);
	return write_to(store, request);
}

enum kvstore_status
kvstore_increment(struct kvstore *store, struct kvstore_bytes key,
    int64_t delta, int64_t *sum)
{
	enum kvstore_status status =
	    write_to(store, request_increment(key, delta));

	if (sum != NULL)
		*sum = store->result.number;
	return status;
}

enum kvstore_status
kvstore_expire(struct kvstore *store, struct kvstore_bytes key, uint64_t ttl_ms)
{
	return write_to(store, request_expire(key, ttl_ms));
}

enum kvstore_status
kvstore_expire_if(struct kvstore *store, struct kvstore_bytes key,
    uint64_t ttl_ms, uint64_t condition)
{
	struct frame_request check = request_on(FRAME_OPCODE_CHECK, key);
	struct frame_request expire = request_expire(key, ttl_ms);
	struct frame_request batch;
	struct frame_result result;
	struct frame_reply reply;
	struct buffer list = {0};
	const char *why;
	enum kvstore_status status = request_check(&expire, &why);

	if (status != KVSTORE_OK)
		return store_set_result(store, status, why);
	request_set_condition(&check, condition);
	batch = frame_request_checked(&check, &expire, &list);
	if (store_call(store, &batch, &reply) == KVSTORE_OK) {
		result = frame_reply_last_result(&reply);
		request_take_result(&expire, &result, &store->result);
	}
	buffer_deinit(&list);
	return store->result.status;
}

enum kvstore_status
kvstore_persist(struct kvstore *store, struct kvstore_bytes key)
{
	return write_to(store, request_on(FRAME_OPCODE_PERSIST, key));
}

enum kvstore_status
kvstore_delete_range(
    struct kvstore *store, struct kvstore_bytes start, struct kvstore_bytes end)
{
	struct frame_request request = request_delete_range(start, end);

	request.is_local = store->is_local;
	return write_to(store, request);
}

enum kvstore_status
kvstore_delete_prefix(struct kvstore *store, struct kvstore_bytes prefix)
{
	struct buffer end = {0};
	enum kvstore_status status;

	if (prefix.size == 0)
		return store_set_result(store, KVSTORE_INVALID,
		    "an empty prefix would delete all keys");
	buffer_append_prefix_end(&end, request_slice(prefix));
	status = kvstore_delete_range(store, prefix,
	    kvstore_data(end.data + end.start, buffer_size(&end)));
	buffer_deinit(&end);
	return status;
}

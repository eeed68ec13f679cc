/*
 * etcd's gRPC API. A lock is that of its Lock service, which queues the
 * contenders inside the server. The field numbers are those of rpc.proto and
 * v3lock.proto.
 */
#include <err.h>

#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/codec/integer.h"
#include "tests/bench/coordination/grpc.h"
#include "tests/bench/coordination/store.h"

#define WIRE_VARINT 0u
#define WIRE_BYTES 2u

#define RESPONSE_HEADER 1
#define HEADER_REVISION 3
#define LOCK_RESPONSE_KEY 2
#define WATCH_RESPONSE_CREATED 3
#define WATCH_RESPONSE_CANCELED 4
#define WATCH_RESPONSE_EVENTS 11

struct etcd_client {
	struct grpc grpc;
	/* Handles the replies to the calls in flight, which are of one kind. */
	void (*on_reply)(struct store_client *client, struct slice message);
	struct buffer request;
	struct slice lock_name;
	struct buffer lock_key;
};

struct field {
	uint64_t number;
	uint64_t integer;
	struct slice bytes;
};

/* -- Protocol buffers -- */

static void
add_bytes(struct buffer *message, uint64_t number, struct slice bytes)
{
	varint_append(message, number << 3 | WIRE_BYTES);
	varint_sized_append(message, bytes);
}

static void
add_integer(struct buffer *message, uint64_t number, uint64_t integer)
{
	varint_append(message, number << 3 | WIRE_VARINT);
	varint_append(message, integer);
}

static bool
next_field(struct slice *message, struct field *out)
{
	uint64_t tag;

	if (!varint_take(message, &tag))
		return false;
	*out = (struct field){.number = tag >> 3};
	if ((tag & 7) == WIRE_VARINT ? varint_take(message, &out->integer)
				     : varint_sized_take(message, &out->bytes))
		return true;
	errx(1, "a reply of etcd is malformed");
}

static struct field
find_field(struct slice message, uint64_t number)
{
	struct field field;

	while (next_field(&message, &field))
		if (field.number == number)
			return field;
	errx(1, "a reply of etcd lacks field %u", (unsigned)number);
}

/* -- Replies -- */

static void
on_put(struct store_client *client, struct slice message)
{
	(void)message;
	client->writes++;
}

static void
on_watch(struct store_client *client, struct slice message)
{
	struct field field;

	while (next_field(&message, &field)) {
		if (field.number == WATCH_RESPONSE_CANCELED)
			errx(1, "etcd has cancelled a watch");
		client->is_ready |= field.number == WATCH_RESPONSE_CREATED;
		client->events += field.number == WATCH_RESPONSE_EVENTS;
	}
}

static void
on_lease(struct store_client *client, struct slice message)
{
	(void)message;
	client->is_ready = true;
}

static void
on_lock(struct store_client *client, struct slice message)
{
	struct etcd_client *etcd = client->state;
	struct slice header = find_field(message, RESPONSE_HEADER).bytes;

	buffer_replace(
	    &etcd->lock_key, find_field(message, LOCK_RESPONSE_KEY).bytes);
	client->token = find_field(header, HEADER_REVISION).integer;
}

static void
on_unlock(struct store_client *client, struct slice message)
{
	(void)message;
	store_etcd.lock(client);
}

static void
on_message(void *context, struct slice message)
{
	struct store_client *client = context;
	const struct etcd_client *etcd = client->state;

	etcd->on_reply(client, message);
}

static void
receive_frames(struct store_client *client)
{
	struct etcd_client *etcd = client->state;

	grpc_receive(&etcd->grpc, &client->input, on_message, client);
}

/* -- Requests -- */

static void
open_client(struct store_client *client)
{
	struct etcd_client *etcd = mem_new(sizeof(*etcd));

	client->state = etcd;
	grpc_init(&etcd->grpc, &client->output);
}

static void
close_client(struct store_client *client)
{
	struct etcd_client *etcd = client->state;

	grpc_deinit(&etcd->grpc);
	buffer_deinit(&etcd->request);
	buffer_deinit(&etcd->lock_key);
	mem_free(etcd);
}

static void
send_request(struct etcd_client *etcd, const char *path,
    void (*on_reply)(struct store_client *, struct slice))
{
	etcd->on_reply = on_reply;
	grpc_call(&etcd->grpc, path, buffer_slice(&etcd->request),
	    on_reply == on_watch);
	buffer_clear(&etcd->request, SIZE_MAX);
}

static void
put_key(struct store_client *client, struct slice key, struct slice value)
{
	struct etcd_client *etcd = client->state;

	add_bytes(&etcd->request, 1, key);
	add_bytes(&etcd->request, 2, value);
	send_request(etcd, "/etcdserverpb.KV/Put", on_put);
}

static void
watch_prefix(struct store_client *client, struct slice prefix)
{
	struct etcd_client *etcd = client->state;
	struct buffer create = {0};
	struct buffer end = {0};

	buffer_append_prefix_end(&end, prefix);
	add_bytes(&create, 1, prefix);
	add_bytes(&create, 2, buffer_slice(&end));
	add_bytes(&etcd->request, 1, buffer_slice(&create));
	send_request(etcd, "/etcdserverpb.Watch/Watch", on_watch);
	buffer_deinit(&create);
	buffer_deinit(&end);
}

/* The client's number is the id of its lease. */
static void
grant_lease(struct store_client *client, struct slice name)
{
	struct etcd_client *etcd = client->state;

	etcd->lock_name = name;
	add_integer(&etcd->request, 1, STORE_LOCK_TTL_S);
	add_integer(&etcd->request, 2, client->number);
	send_request(etcd, "/etcdserverpb.Lease/LeaseGrant", on_lease);
}

static void
acquire_lock(struct store_client *client)
{
	struct etcd_client *etcd = client->state;

	add_bytes(&etcd->request, 1, etcd->lock_name);
	add_integer(&etcd->request, 2, client->number);
	send_request(etcd, "/v3lockpb.Lock/Lock", on_lock);
}

static void
release_lock(struct store_client *client)
{
	struct etcd_client *etcd = client->state;

	add_bytes(&etcd->request, 1, buffer_slice(&etcd->lock_key));
	send_request(etcd, "/v3lockpb.Lock/Unlock", on_unlock);
}

const struct store store_etcd = {.name = "etcd",
    .open = open_client,
    .close = close_client,
    .receive = receive_frames,
    .put = put_key,
    .watch = watch_prefix,
    .contend = grant_lease,
    .lock = acquire_lock,
    .pass_lock = release_lock};

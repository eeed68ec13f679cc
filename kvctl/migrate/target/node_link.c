#include "kvctl/migrate/target/node_link.h"

#include "common/base/mem.h"
#include "kvctl/migrate/target/key_range.h"
#include "common/client/redis/redis_client.h"
#include "common/client/redis/redis_server.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"

/* A transaction of 64 MiB may take some time. */
#define PATIENT_REPLY_MS 60000

static void
disconnect(struct redis_client **client)
{
	redis_client_close(*client);
	*client = NULL;
}

void
node_link_deinit(struct node_link *link)
{
	disconnect(&link->client);
	failover_deinit(&link->nodes);
}

static enum status
log_in(struct redis_client *client, const struct client_options *options,
    const char *secret, struct error *err)
{
	redis_client_send_with(client,
	    WORDS(client_user_of(options), slice_of_string(secret)), "AUTH");
	return redis_server_expect(client, 1, err);
}

enum status
node_link_open(const struct client_options *options, struct redis_client **out,
    struct error *err)
{
	struct connection *connection;

	*out = NULL;
	if (client_connect(options, &connection, err) != STATUS_OK)
		return err->code;
	*out = redis_client_of(connection, options->timeout_ms, true);
	if (options->secret == NULL)
		return STATUS_OK;
	if (log_in(*out, options, options->secret, err) == STATUS_OK ||
	    (options->other_secret != NULL &&
		log_in(*out, options, options->other_secret, err) == STATUS_OK))
		return STATUS_OK;
	disconnect(out);
	return err->code;
}

bool
node_link_retry(struct node_link *link, struct error *err)
{
	bool has_mismatch = link->nodes.mismatch.code != STATUS_OK;

	/* Replies may still be due. */
	disconnect(&link->client);
	if (!failover_is_passing(err->code))
		return false;
	/* Waiting an hour would hide that another store answers. */
	if (has_mismatch && link->is_patient)
		error_copy(err, &link->nodes.mismatch);
	if (link->nodes.endpoint_count > 1 && err->code != STATUS_BUSY)
		failover_leave(&link->nodes);
	if (link->retries.delay_ms == 0 && link->shard != 0)
		link->report(
		    "waiting for shard %u: %s", link->shard, err->text);
	else if (link->retries.delay_ms == 0 && link->report != NULL)
		link->report("waiting for the node: %s", err->text);
	return (link->may_retry == NULL || link->may_retry(link->context)) &&
	    retries_wait(&link->retries,
		link->is_patient && !has_mismatch
		    ? RETRIES_LONG_MS
		    : link->nodes.options.timeout_ms,
		err);
}

enum status
node_link_call(struct node_link *link, const struct frame_request *request,
    struct frame_reply *out, struct error *err)
{
	enum status status;

	do
		status = failover_call(&link->nodes, request, out, err);
	while (status != STATUS_OK && node_link_retry(link, err));
	link->retries = (struct retries){0};
	return status;
}

/* An import commits the commands of many slots together with its mark. */
static enum status
allow_cross_slot(void *context, struct redis_client *client, struct error *err)
{
	(void)context;
	redis_client_send_line(client, "CLIENT CROSS-SLOT ON");
	if (redis_server_expect(client, 1, err) == STATUS_OK)
		return STATUS_OK;
	return err->code == STATUS_INVALID
	    ? error_wrap(err, "this import needs the right +client|cross-slot")
	    : err->code;
}

static enum status
pass_fences(struct redis_client *client, struct error *err)
{
	redis_client_send_line(client, "CLIENT IMPORT-SOURCE ON");
	if (redis_server_expect(client, 1, err) == STATUS_OK)
		return STATUS_OK;
	return err->code == STATUS_INVALID
	    ? error_wrap(
		  err, "this import needs the right +client|import-source")
	    : err->code;
}

static enum status
connect_client(struct node_link *link, struct error *err)
{
	const struct frame_request ping = {.opcode = FRAME_OPCODE_PING};
	const struct redis_reply *reply;
	struct client_options options;
	struct frame_reply pong;

	/* The ping selects an endpoint that answers. */
	if (failover_call(&link->nodes, &ping, &pong, err) != STATUS_OK)
		return err->code;
	options = link->nodes.options;
	if (link->is_patient)
		options.timeout_ms = PATIENT_REPLY_MS;
	if (node_link_open(&options, &link->client, err) != STATUS_OK ||
	    (options.is_import &&
		pass_fences(link->client, err) != STATUS_OK) ||
	    (link->shard != 0 && link->is_patient &&
		allow_cross_slot(NULL, link->client, err) != STATUS_OK))
		return err->code;
	if (link->name != NULL) {
		redis_client_send_line(
		    link->client, "CLIENT SETNAME %s", link->name);
		if (redis_client_receive(link->client, &reply, err) !=
		    STATUS_OK)
			return err->code;
	}
	if (link->consistency == CONSISTENCY_DEFAULT)
		return STATUS_OK;
	redis_client_send_line(link->client, "CLIENT CONSISTENCY %s",
	    consistency_name(link->consistency));
	/* A refusal matters only to an import, which must read its mark. */
	return link->is_patient
	    ? redis_server_receive(link->client, &reply, err)
	    : redis_client_receive(link->client, &reply, err);
}

enum status
node_link_run(struct node_link *link,
    enum status (*job)(
	void *context, struct redis_client *client, struct error *err),
    void *context, struct error *err)
{
	enum status status;

	do {
		status = link->client == NULL ? connect_client(link, err)
					      : STATUS_OK;
		if (status == STATUS_OK)
			status = job(context, link->client, err);
	} while (status != STATUS_OK && node_link_retry(link, err));
	link->retries = (struct retries){0};
	return status;
}

enum status
node_link_check_cross_slot(struct node_link *link, struct error *err)
{
	return link->shard != 0
	    ? node_link_run(link, allow_cross_slot, NULL, err)
	    : STATUS_OK;
}

struct request {
	unsigned database;
	const struct slice *words;
	size_t count;
	const struct redis_reply **reply;
};

static enum status
send_request(void *context, struct redis_client *client, struct error *err)
{
	const struct request *request = context;

	if (redis_server_select(client, request->database, err) != STATUS_OK)
		return err->code;
	if (request->count == 0)
		return STATUS_OK;
	redis_client_send(client, request->words, request->count);
	return redis_server_receive(client, request->reply, err);
}

enum status
node_link_request(struct node_link *link, unsigned database,
    const struct slice *words, size_t count, const struct redis_reply **out,
    struct error *err)
{
	struct request request = {database, words, count, out};

	return node_link_run(link, send_request, &request, err);
}

enum status
node_link_scan(struct node_link *link, unsigned database,
    const struct import_range *range,
    enum status (*on_page)(
	void *context, const struct key_page *page, struct error *err),
    void *context, struct error *err)
{
	struct frame_request request = {.opcode = FRAME_OPCODE_SCAN,
	    .flags = FRAME_KEYS_ONLY | FRAME_WITH_DEADLINES | FRAME_WITH_TYPES |
		FRAME_CONSISTENCY_QUORUM,
	    .database = (uint8_t)database,
	    .is_local = link->shard != 0 && database == 0,
	    .start = range->start,
	    .end = range->end,
	    .count_max = KEY_PAGE_MAX};
	struct frame_entry *entries =
	    mem_new_array(KEY_PAGE_MAX, sizeof(*entries));
	struct frame_reply reply = {.more = true};
	enum status status = STATUS_OK;
	struct buffer copy = {0};

	while (reply.more && status == STATUS_OK &&
	    (status = node_link_call(link, &request, &reply, err)) ==
		STATUS_OK) {
		struct key_page page = {database, entries, 0};

		/* The next use of the link frees the reply. */
		buffer_replace(&copy, reply.list);
		buffer_append_slice(&copy, reply.next);
		reply.list.data = copy.data;
		request.start =
		    slice_of(copy.data + reply.list.size, reply.next.size);
		while (page.count < KEY_PAGE_MAX &&
		    frame_reply_next_entry(&reply.list, &entries[page.count]))
			page.count +=
			    key_range_has(range, entries[page.count].key);
		status = on_page(context, &page, err);
	}
	buffer_deinit(&copy);
	mem_free(entries);
	return status;
}

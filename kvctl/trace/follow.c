#include "kvctl/trace/follow.h"

#include <string.h>
#include <unistd.h>

#include "common/base/buffer.h"
#include "common/base/mem.h"
#include "common/os/sleep.h"
#include "common/client/failover.h"
#include "common/client/moment.h"
#include "kvctl/connect/node_client.h"
#include "kvctl/migrate/target/node_link.h"
#include "common/client/redis/redis_server.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"

/* Until a node is looked for again that was not there. */
#define RETRY_NS 200000000u

struct follow {
	const struct kvctl *kvctl;
	struct slice words[3 + FOLLOW_WORDS_MAX]; /* the command */
	size_t word_count;
	struct redis_client *link; /* NULL: it is lost */
	uint64_t lost_ns;
	uint64_t retry_ns;
	struct buffer memory;
};

enum status
follow_ask(const struct kvctl *kvctl, const struct slice *words, size_t count,
    struct redis_client **out, struct error *err)
{
	if (node_link_open(&node_client_nodes(kvctl)->options, out, err) !=
	    STATUS_OK)
		return err->code;
	redis_client_send(*out, words, count);
	return STATUS_OK;
}

/* The caller closes the link after a failure. */
static enum status
begin(struct follow *follow, struct error *err)
{
	const struct redis_reply *reply;

	if (follow_ask(follow->kvctl, follow->words, follow->word_count,
		&follow->link, err) != STATUS_OK)
		return err->code;
	return redis_server_receive(follow->link, &reply, err);
}

/* Says why it is refused, and what would help. */
static enum exit_code
refuse(const struct redis_client *link, struct error *err)
{
	if (redis_client_has_error(link, "NOPERM"))
		error_set(err, STATUS_INVALID,
		    "this verb shows the keys of all users, so it requires a "
		    "user with full permissions (+@all ~*), or --data-dir as "
		    "the node's system user");
	return kvctl_refuse(err);
}

enum exit_code
follow_open(const struct kvctl *kvctl, const struct slice *words, size_t count,
    struct follow **out)
{
	const struct frame_request info = {.opcode = FRAME_OPCODE_INFO};
	const struct slice command[] = {slice_of_string("client"),
	    slice_of_string("trace"), slice_of_string("details")};
	struct follow *follow;
	struct frame_reply reply;
	struct error err;
	/* This request also finds out how the node can be accessed. */
	enum exit_code code = node_client_ask(kvctl, &info, &reply);

	*out = NULL;
	if (code != EXIT_DONE)
		return code;
	follow = mem_new(sizeof(*follow));
	follow->kvctl = kvctl;
	memcpy(follow->words, command, sizeof(command));
	memcpy(follow->words + 3, words, count * sizeof(*words));
	follow->word_count = 3 + count;
	if (begin(follow, &err) == STATUS_OK) {
		*out = follow;
		return EXIT_DONE;
	}
	code = refuse(follow->link, &err);
	follow_close(follow);
	return code;
}

void
follow_close(struct follow *follow)
{
	if (follow == NULL)
		return;
	redis_client_close(follow->link);
	buffer_deinit(&follow->memory);
	mem_free(follow);
}

/* Waits for the next time to try, then does so. */
static enum status
begin_again(struct follow *follow, uint64_t deadline_ns, struct error *err)
{
	uint64_t until_ns =
	    follow->retry_ns < deadline_ns ? follow->retry_ns : deadline_ns;
	uint64_t now = moment_ns();

	if (now < until_ns)
		sleep_ns(until_ns - now);
	if (until_ns < follow->retry_ns)
		return error_set(
		    err, STATUS_TIMEOUT, "the node is unreachable");
	if (begin(follow, err) == STATUS_OK)
		return STATUS_OK;
	redis_client_close(follow->link);
	follow->link = NULL;
	follow->retry_ns = moment_ns() + RETRY_NS;
	if (moment_ns() - follow->lost_ns > follow->kvctl->timeout_ms * 1000000)
		return err->code;
	return error_set(err, STATUS_TIMEOUT, "the node is unreachable");
}

enum status
follow_next(struct follow *follow, uint64_t deadline_ns, struct trace_line *out,
    struct error *err)
{
	const struct redis_reply *reply;
	enum status status;

	if (follow->link == NULL &&
	    begin_again(follow, deadline_ns, err) != STATUS_OK)
		return err->code;
	status = redis_client_await(follow->link, deadline_ns, &reply, err);
	if (status == STATUS_OK && reply->type != REDIS_REPLY_ERROR) {
		trace_line_parse(reply->text, &follow->memory, out);
		return STATUS_OK;
	}
	if (status == STATUS_TIMEOUT)
		return status;
	redis_client_close(follow->link);
	follow->link = NULL;
	follow->lost_ns = follow->retry_ns = moment_ns();
	*out = (struct trace_line){.kind = TRACE_LINE_GAP};
	return STATUS_OK;
}

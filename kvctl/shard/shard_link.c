#include "kvctl/shard/shard_link.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/base/text.h"
#include "common/base/word.h"
#include "common/os/sleep.h"
#include "common/engine/shard/shard_fence.h"
#include "common/engine/shard/shard_instance.h"
#include "common/client/failover.h"
#include "common/client/moment.h"
#include "common/client/store_mark.h"
#include "kvctl/cli/advice.h"
#include "kvctl/connect/node_client.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"

/* Without --timeout, a shard that hangs delays the others by at most this. */
#define SEARCH_TIMEOUT_MS 10000
/* How long a cluster that has just started may take to list its members. */
#define MEMBERS_TIMEOUT_MS 5000
#define POLL_MS 50

static enum status
ask_once(struct node_client *node, unsigned flags, struct frame_reply *reply,
    struct shard_report *out, struct error *err)
{
	const struct frame_request request = {
	    .opcode = FRAME_OPCODE_SHARD, .flags = (uint8_t)flags};
	uint64_t end_ms =
	    moment_ms() + node_client_failover(node)->options.timeout_ms;
	enum status status;

	*out = (struct shard_report){0};
	do
		status = node_client_call(node, &request, reply, err);
	while (node_client_waits(status, reply, end_ms));
	return status == STATUS_OK ? shard_report_decode(reply->bytes, out, err)
				   : status;
}

static bool
has_leader(const struct shard_info *info)
{
	for (size_t i = 0; i < info->node_count; i++)
		if (info->nodes[i].is_leader)
			return true;
	return false;
}

/*
 * A node that has just started may yet turn out to be a copy, whose map leads
 * to the live shards. Without a leader it cannot find out, and counts as down.
 */
static enum status
ask_report(struct node_client *node, unsigned flags, struct frame_reply *reply,
    struct shard_report *out, struct error *err)
{
	uint64_t end_ms =
	    moment_ms() + node_client_failover(node)->options.timeout_ms;

	while (ask_once(node, flags, reply, out, err) == STATUS_OK) {
		if (!out->is_starting ||
		    ((flags & FRAME_CONSISTENCY_LOCAL) != 0 &&
			!has_leader(&out->info)))
			return STATUS_OK;
		shard_report_deinit(out);
		if (moment_ms() >= end_ms)
			return error_set(err, STATUS_UNAVAILABLE,
			    "the node has just started, and has not checked "
			    "its slots with the other shards yet");
		sleep_ms(POLL_MS);
	}
	return err->code;
}

static void
set_state(struct shard_link *link)
{
	const struct slot_table *table = link->info.table;
	const struct shard_report *report = &link->report;

	link->number = table != NULL ? table->shard : 0;
	link->state = table != NULL && table->instance_id == INSTANCE_REPLACED
	    ? SHARD_REPLACED
	    : SHARD_WAITING;
	if (link->state == SHARD_REPLACED ||
	    (table != NULL && shard_fence_of(table) != FENCE_NONE &&
		(report->is_enabled || !table->is_whole)))
		shard_fence_explain(table, STATUS_CONFLICT, &link->failure);
	else if (table == NULL && report->is_enabled)
		error_set(&link->failure, STATUS_CONFLICT,
		    "shards.enabled is set, but the store is not a shard, and "
		    "serves no keys: run %s, or, if the shard has lost its "
		    "data, see kvctl shard rejoin --help",
		    ADVICE("shard init"));
	else if (table != NULL &&
	    !shard_instance_has_joined(table, report->instance_id) &&
	    (report->is_enabled || !table->is_whole))
		error_set(&link->failure, STATUS_CONFLICT,
		    "it was restored or recovered, and waits for kvctl shard "
		    "rejoin");
	else
		link->state = SHARD_UP;
	if (link->state == SHARD_UP)
		link->failure = (struct error){0};
}

/* Moves the report into the link, which keeps its contact. */
static void
set_report(struct shard_link *link, struct shard_report *report)
{
	memcpy(report->info.contact, link->info.contact, SHARD_CONTACT_BYTES);
	shard_info_deinit(&link->info);
	shard_report_deinit(&link->report);
	link->report = *report;
	link->info = report->info;
	link->report.info = (struct shard_info){0};
	set_state(link);
}

static enum status
read_report(struct shard_link *link, enum consistency consistency,
    unsigned flags, struct error *err)
{
	struct shard_report report;
	struct frame_reply reply;

	flags |= FRAME_WITH_MAP | frame_consistency_flag(consistency);
	if (ask_report(link->node, flags, &reply, &report, err) != STATUS_OK)
		return err->code;
	set_report(link, &report);
	return STATUS_OK;
}

static enum status
read_login(struct shard_link *link, struct error *err)
{
	const struct frame_request request = {.opcode = FRAME_OPCODE_INFO};
	struct frame_reply reply;
	struct slice access;

	if (shard_link_call(link, &request, &reply, err) != STATUS_OK)
		return err->code;
	access = frame_reply_info(&reply, "access");
	text_copy(
	    link->user, sizeof(link->user), frame_reply_info(&reply, "user"));
	link->needs_login = slice_is_word(access, "users");
	link->admits_only_its_host = slice_is_word(access, "local");
	link->has_sentinel = frame_reply_info(&reply, "sentinel").size > 0;
	return STATUS_OK;
}

enum status
shard_link_refresh(struct shard_link *link, struct error *err)
{
	return read_report(link, CONSISTENCY_QUORUM, 0, err);
}

enum status
shard_link_read_move(
    struct shard_link *link, enum consistency consistency, struct error *err)
{
	const struct frame_request request = {.opcode = FRAME_OPCODE_MOVE,
	    .flags = frame_consistency_flag(consistency)};
	struct move_status status;
	struct frame_reply reply;

	if (shard_link_call(link, &request, &reply, err) != STATUS_OK)
		return err->code;
	if (!move_status_decode(reply.bytes, &status))
		return error_set(
		    err, STATUS_CORRUPT, "the status of its move is malformed");
	status.cursor.key = SLICE_EMPTY;
	link->move = status;
	return STATUS_OK;
}

static bool
are_members_known(const struct shard_info *info)
{
	for (size_t i = 0; i < info->node_count; i++) {
		const struct shard_node *node = &info->nodes[i];

		if (!node->is_up || !shard_node_is_described(node))
			return false;
	}
	return has_leader(info);
}

enum status
shard_link_inspect(struct shard_link *link, struct error *err)
{
	uint64_t end_ms = moment_ms() + MEMBERS_TIMEOUT_MS;

	while (read_report(link, CONSISTENCY_QUORUM, FRAME_WITH_EMPTINESS,
		   err) == STATUS_OK) {
		if (are_members_known(&link->info) || moment_ms() >= end_ms)
			return read_login(link, err);
		sleep_ms(POLL_MS);
	}
	return err->code;
}

static enum consistency
consistency_of(const struct kvctl *kvctl)
{
	return kvctl->consistency != CONSISTENCY_DEFAULT ? kvctl->consistency
							 : CONSISTENCY_QUORUM;
}

static void
begin_search(struct node_client *node, const struct kvctl *kvctl)
{
	if (!arguments_has(kvctl->arguments, OPTION_TIMEOUT))
		node_client_failover(node)->options.timeout_ms =
		    SEARCH_TIMEOUT_MS;
}

static void
end_search(struct node_client *node, const struct kvctl *kvctl)
{
	node_client_failover(node)->options.timeout_ms = kvctl->timeout_ms;
}

enum status
shard_link_open_addressed(
    struct shard_link *link, const struct kvctl *kvctl, struct error *err)
{
	enum status status;

	link->node = *kvctl->node;
	link->is_addressed = true;
	node_client_failover(link->node)->is_bound = true;
	/* A store that is not sharded does not wait for its leader here. */
	status = read_report(link, CONSISTENCY_LOCAL, 0, err);
	if (status != STATUS_OK ||
	    (!link->report.is_enabled &&
		(link->info.table == NULL || link->info.table->is_whole)))
		return status;
	node_client_failover(link->node)->is_pinned = true;
	begin_search(link->node, kvctl);
	status = read_report(link, consistency_of(kvctl), 0, err);
	end_search(link->node, kvctl);
	if (status == STATUS_OK)
		return read_login(link, err);
	if (link->info.table == NULL)
		return status;
	link->state = SHARD_DOWN;
	error_copy(&link->failure, err);
	return STATUS_OK;
}

enum status
shard_link_open(struct shard_link *link, const struct kvctl *kvctl,
    const char *addresses, struct error *err)
{
	const struct failover *nodes;
	struct buffer contact = {0};

	if (addresses[strspn(addresses, ", ")] == '\0' ||
	    strstr(addresses, "://") != NULL)
		return error_set(err, STATUS_INVALID,
		    "an address must be HOST:PORT without a scheme, with the "
		    "port of tcp.addr (default 9090)");
	link->node = node_client_create_other(kvctl, addresses);
	nodes = node_client_failover(link->node);
	for (size_t i = 0; i < nodes->endpoint_count; i++)
		buffer_printf(
		    &contact, "%s%s", i > 0 ? "," : "", nodes->endpoints[i]);
	if (buffer_size(&contact) < SHARD_CONTACT_BYTES &&
	    shard_text_is_valid(buffer_slice(&contact)))
		text_copy(link->info.contact, SHARD_CONTACT_BYTES,
		    buffer_slice(&contact));
	buffer_deinit(&contact);
	if (link->info.contact[0] == '\0')
		return error_set(err, STATUS_INVALID,
		    "a shard's addresses must be ASCII, and have fewer than %d "
		    "bytes in total",
		    SHARD_CONTACT_BYTES);
	if (shard_link_refresh(link, err) != STATUS_OK)
		return err->code;
	return read_login(link, err);
}

static enum status
check_identity(const struct slot_table *table, unsigned number,
    const uint8_t deployment_id[DEPLOYMENT_ID_BYTES], struct error *err)
{
	if (table == NULL)
		return error_set(err, STATUS_CONFLICT,
		    "the store is not a shard: if the shard has lost its data, "
		    "see kvctl shard rejoin --help");
	if (memcmp(table->deployment_id, deployment_id, DEPLOYMENT_ID_BYTES) !=
	    0)
		return error_set(err, STATUS_CONFLICT,
		    "the store belongs to another deployment");
	if (table->shard != number)
		return error_set(err, STATUS_CONFLICT, "the store is shard %u",
		    table->shard);
	return STATUS_OK;
}

void
shard_link_find(struct shard_link *link, const struct kvctl *kvctl,
    const char *addresses, const uint8_t deployment_id[DEPLOYMENT_ID_BYTES])
{
	struct node_client *node = node_client_create_other(kvctl, addresses);
	struct failover *nodes = node_client_failover(node);
	unsigned flags =
	    FRAME_WITH_MAP | frame_consistency_flag(consistency_of(kvctl));
	struct error *err = &link->failure;

	begin_search(node, kvctl);
	/* Another store may have taken over one of the addresses. */
	for (size_t i = 0; i < nodes->endpoint_count; i++) {
		struct shard_report report;
		struct frame_reply reply;

		if (ask_report(node, flags, &reply, &report, err) ==
			STATUS_OK &&
		    check_identity(report.info.table, link->number,
			deployment_id, err) == STATUS_OK) {
			end_search(node, kvctl);
			link->node = node;
			set_report(link, &report);
			if (read_login(link, err) != STATUS_OK)
				link->state = SHARD_DOWN;
			return;
		}
		shard_report_deinit(&report);
		if (failover_is_passing(err->code))
			break;
		if (reply.failure.status == FRAME_STATUS_FORBIDDEN &&
		    nodes->options.secret == NULL)
			error_set(err, STATUS_INVALID,
			    "other shards need a login: use --user and "
			    "--secret-file");
		error_wrap(err, "%s", nodes->options.endpoint);
		failover_leave(nodes);
		failover_forget_identity(nodes);
	}
	node_client_close(node);
}

void
shard_link_deinit(struct shard_link *link)
{
	if (!link->is_addressed)
		node_client_close(link->node);
	shard_info_deinit(&link->info);
	shard_report_deinit(&link->report);
	*link = (struct shard_link){0};
}

enum status
shard_link_probe(const struct kvctl *kvctl, const char *address,
    struct shard_report *out, struct error *err)
{
	struct node_client *node = node_client_create_other(kvctl, address);
	struct frame_reply reply;
	enum status status;

	begin_search(node, kvctl);
	status = ask_once(node,
	    FRAME_WITH_MAP | frame_consistency_flag(CONSISTENCY_LOCAL), &reply,
	    out, err);
	/* The text of a failure is empty unless a node has sent it. */
	if (failover_is_passing(status) && reply.failure.text.size > 0)
		status = err->code = STATUS_BUSY;
	node_client_close(node);
	return status;
}

enum status
shard_link_compare(const struct shard_link *link, const struct kvctl *kvctl,
    const char *address, bool *is_same, struct error *err)
{
	struct frame_request request;
	struct frame_reply reply;
	struct node_client *node;
	struct store_mark mark;
	enum status status;

	store_mark_init(&mark);
	request = store_mark_write(&mark);
	if (shard_link_call(link, &request, &reply, err) != STATUS_OK)
		return err->code;
	node = node_client_create_other(kvctl, address);
	begin_search(node, kvctl);
	request = store_mark_read(&mark);
	status = node_client_call(node, &request, &reply, err);
	node_client_close(node);
	*is_same = status == STATUS_OK;
	return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status
shard_link_call(const struct shard_link *link,
    const struct frame_request *request, struct frame_reply *out,
    struct error *err)
{
	struct failover *nodes = node_client_failover(link->node);
	uint64_t end_ms = moment_ms() + nodes->options.timeout_ms;
	enum status status;

	do
		status = node_client_call(link->node, request, out, err);
	while (node_client_waits(status, out, end_ms));
	if (out->failure.status != FRAME_STATUS_FORBIDDEN)
		return status;
	/* Copying users may have replaced the hash that the login rests on. */
	failover_disconnect(nodes);
	return node_client_call(link->node, request, out, err);
}

enum exit_code
shard_link_fail(const struct shard_link *link, const struct error *err)
{
	enum exit_code code = kvctl_exit_code(err->code);

	if (link->number == 0)
		return kvctl_fail(err);
	return kvctl_say(code, "shard %u: %s", link->number, err->text);
}

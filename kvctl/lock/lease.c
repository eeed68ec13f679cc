#include "kvctl/lock/lease.h"

#include <inttypes.h>
#include <limits.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "common/client/failover.h"
#include "common/client/moment.h"
#include "common/engine/command/sequence_jump.h"
#include "common/os/random.h"
#include "common/os/sleep.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/connect/node_client.h"

#define RETRY_PAUSE_MS 50

void
lease_init(struct lease *lease, const struct kvctl *kvctl, uint64_t ttl_ms)
{
	char host[HOST_NAME_MAX + 1] = "";
	uint64_t nonce;

	*lease = (struct lease){.kvctl = kvctl, .ttl_ms = ttl_ms};
	(void)gethostname(host, sizeof(host) - 1);
	random_fill(&nonce, sizeof(nonce));
	buffer_printf(
	    &lease->identity, "%s:%d:%016" PRIx64, host, (int)getpid(), nonce);
}

void
lease_deinit(struct lease *lease)
{
	buffer_deinit(&lease->identity);
	buffer_deinit(&lease->holder);
}

/* The endpoints share the remaining time, so a hung node cannot use it up. */
static enum status
call_store(const struct lease *lease, const struct frame_request *request,
    uint64_t until_ms, struct frame_reply *reply, struct error *err)
{
	const struct kvctl *kvctl = lease->kvctl;
	struct failover *nodes = node_client_nodes(kvctl);
	enum status status;

	nodes->options.timeout_ms = u64_min(
	    kvctl->timeout_ms, u64_max(u64_excess(until_ms, moment_ms()), 1));
	status = node_client_call(*kvctl->node, request, reply, err);
	if (status == STATUS_UNKNOWN && nodes->client != NULL)
		failover_leave(nodes);
	return status;
}

/* Returns true, after a pause, if a failure may pass before the deadline. */
static bool
pause_for_retry(enum status status, uint64_t until_ms)
{
	if (!failover_is_passing(status) ||
	    moment_ms() + RETRY_PAUSE_MS >= until_ms)
		return false;
	sleep_ms(RETRY_PAUSE_MS);
	return true;
}

enum status
lease_call(const struct lease *lease, const struct frame_request *request,
    uint64_t until_ms, struct frame_reply *reply, struct error *err)
{
	enum status status;

	do
		status = call_store(lease, request, until_ms, reply, err);
	while (pause_for_retry(status, until_ms));
	return status;
}

/* Reads the key. OK: it is this contender's; NOT_FOUND; CONFLICT: another's. */
static enum status
read_lock(struct lease *lease, uint64_t until_ms, struct error *err)
{
	const struct frame_request get = {.opcode = FRAME_OPCODE_GET,
	    .flags = FRAME_CONSISTENCY_QUORUM,
	    .key = kvctl_key(lease->kvctl)};
	struct frame_reply reply;

	if (call_store(lease, &get, until_ms, &reply, err) != STATUS_OK)
		return err->code;
	buffer_replace(&lease->holder, reply.entry.value);
	lease->remaining_ms = reply.entry.ttl_ms;
	if (!slice_equal(reply.entry.value, buffer_slice(&lease->identity)))
		return error_set(
		    err, STATUS_CONFLICT, "another client holds it");
	lease->sequence = reply.entry.sequence;
	return STATUS_OK;
}

/*
 * Sends an EXPIRE or a DELETE, if the key is this contender's. Sets *sent_ms
 * for each attempt that may have been applied.
 */
static enum status
write_if_held(struct lease *lease, const struct frame_request *write,
    uint64_t until_ms, uint64_t *sent_ms, struct error *err)
{
	struct frame_request check = {.opcode = FRAME_OPCODE_CHECK,
	    .flags = FRAME_IF_SEQUENCE,
	    .key = write->key};
	struct frame_request batch;
	struct frame_reply reply;
	struct buffer list = {0};
	enum status status =
	    lease->sequence != 0 ? STATUS_OK : read_lock(lease, until_ms, err);
	uint64_t now_ms = moment_ms();

	if (status == STATUS_NOT_FOUND)
		return error_set(err, STATUS_CONFLICT, "its key is gone");
	if (status != STATUS_OK)
		return status;
	check.sequence = lease->sequence;
	batch = frame_request_checked(&check, write, &list);
	status = call_store(lease, &batch, until_ms, &reply, err);
	buffer_deinit(&list);
	lease->sequence =
	    status == STATUS_OK ? frame_reply_last_result(&reply).sequence : 0;
	if (status == STATUS_OK || status == STATUS_UNKNOWN)
		*sent_ms = now_ms;
	/* The other write may be a delayed attempt of this contender. */
	return status == STATUS_CONFLICT
	    ? error_set(err, STATUS_BUSY, "its key has changed")
	    : status;
}

enum status
lease_renew(struct lease *lease, uint64_t until_ms, struct error *err)
{
	const struct frame_request expire = {.opcode = FRAME_OPCODE_EXPIRE,
	    .key = kvctl_key(lease->kvctl),
	    .ttl_ms = lease->ttl_ms};
	uint64_t sent_ms = 0;
	enum status status;

	/* A read leaves a hung node of a shard sooner than a write does. */
	lease->sequence = 0;
	do
		status = write_if_held(lease, &expire, until_ms, &sent_ms, err);
	while (pause_for_retry(status, until_ms));
	if (status == STATUS_OK)
		lease->renewed_ms = sent_ms;
	return status;
}

enum status
lease_release(struct lease *lease, uint64_t until_ms, struct error *err)
{
	const struct frame_request delete = {
	    .opcode = FRAME_OPCODE_DELETE, .key = kvctl_key(lease->kvctl)};
	uint64_t sent_ms = 0;
	enum status status;

	do
		status = write_if_held(lease, &delete, until_ms, &sent_ms, err);
	while (pause_for_retry(status, until_ms));
	/* An attempt with an unknown outcome has deleted the key. */
	return status == STATUS_CONFLICT && sent_ms != 0 ? STATUS_OK : status;
}

static enum status
try_acquire(struct lease *lease, const struct frame_request *write,
    uint64_t until_ms, struct error *err)
{
	struct frame_reply reply;
	uint64_t sent_ms = moment_ms();
	enum status status = call_store(lease, write, until_ms, &reply, err);

	if (status == STATUS_OK) {
		lease->token = lease->sequence =
		    frame_reply_last_result(&reply).sequence;
		lease->renewed_ms = sent_ms;
		if (moment_ms() < lease_time_ms(lease, LEASE_RENEW_PERCENT))
			return STATUS_OK;
	} else if (status == STATUS_CONFLICT &&
	    read_lock(lease, until_ms, err) == STATUS_OK) {
		lease->token = lease->sequence;
	} else {
		return err->code;
	}
	/* The write was slow, or an earlier attempt has taken the lock. */
	status = lease_renew(lease, until_ms, err);
	return status == STATUS_CONFLICT ? STATUS_NOT_FOUND : status;
}

enum status
lease_acquire(struct lease *lease, struct slice queue_key, struct error *err)
{
	const struct frame_request delete = {
	    .opcode = FRAME_OPCODE_DELETE, .key = queue_key};
	struct frame_request write = {.opcode = FRAME_OPCODE_PUT,
	    .flags = FRAME_IF_ABSENT,
	    .key = kvctl_key(lease->kvctl),
	    .value = buffer_slice(&lease->identity),
	    .ttl_ms = lease->ttl_ms};
	uint64_t until_ms = moment_ms() + lease->kvctl->timeout_ms;
	struct buffer list = {0};
	enum status status;

	if (queue_key.size > 0) {
		frame_list_add_command(&list, &delete);
		frame_list_add_command(&list, &write);
		write = (struct frame_request){.opcode = FRAME_OPCODE_BATCH,
		    .count = 2,
		    .list = buffer_slice(&list)};
	}
	/* NOT_FOUND: the lock became free during the attempt. */
	do
		status = try_acquire(lease, &write, until_ms, err);
	while (status == STATUS_NOT_FOUND || pause_for_retry(status, until_ms));
	buffer_deinit(&list);
	return status;
}

/*
 * A restored store continues at the clock's sequence number, and its writes
 * then fall behind the clock. So a token bounds the time of the last restore.
 * A shard that takes over slots may make the same jump.
 */
enum status
lease_find_restore_delay(struct lease *lease, uint64_t until_ms,
    uint64_t *delay_ms, struct error *err)
{
	const struct frame_request get = {.opcode = FRAME_OPCODE_GET,
	    .flags = FRAME_CONSISTENCY_QUORUM | FRAME_WITH_DEADLINES,
	    .key = kvctl_key(lease->kvctl)};
	struct frame_reply reply;
	uint64_t token_ms = lease->token / SEQUENCES_PER_MS;
	uint64_t written_ms;

	*delay_ms = 0;
	if (lease->token < SHARD_SEQUENCES)
		return STATUS_OK;
	if (lease_call(lease, &get, until_ms, &reply, err) != STATUS_OK)
		return err->code;
	written_ms =
	    sequence_of_time(u64_excess(reply.entry.ttl_ms, lease->ttl_ms)) /
	    SEQUENCES_PER_MS;
	/* A token far ahead of the clock reveals nothing, and stays so. */
	if (token_ms <= written_ms + lease->ttl_ms)
		*delay_ms =
		    u64_excess(lease->ttl_ms, u64_excess(written_ms, token_ms));
	return STATUS_OK;
}

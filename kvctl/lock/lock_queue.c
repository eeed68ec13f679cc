#include "kvctl/lock/lock_queue.h"

#include <inttypes.h>

#include "common/base/arithmetic.h"
#include "common/client/moment.h"
#include "common/codec/decimal.h"
#include "common/codec/key_slot.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/lock/lease.h"

/* A dead waiter delays the others this long, even if the lock's TTL is more. */
#define TTL_MS_MAX 10000
#define RENEWALS_PER_TTL 3

#define LEAVE_MS 1000
#define TICKET_DIGITS 16

void
lock_queue_init(struct lock_queue *queue, const struct lease *lease)
{
	struct slice name = kvctl_key(lease->kvctl);
	struct buffer *prefix = &queue->prefix;

	*queue = (struct lock_queue){.lease = lease};
	buffer_append_slice(prefix, name);
	buffer_printf(prefix, "/queue{");
	buffer_append_slice(prefix, key_tag(name));
	buffer_printf(prefix, "}/");
	if (!slice_equal(key_tag(buffer_slice(prefix)), key_tag(name)))
		(void)error_set(&queue->refusal, STATUS_INVALID,
		    "the braces in its name are not a hash tag");
}

void
lock_queue_deinit(struct lock_queue *queue)
{
	buffer_deinit(&queue->prefix);
	buffer_deinit(&queue->key);
	buffer_deinit(&queue->predecessor);
}

/* Ignores the queue from now on if the store refuses its keys. */
static enum status
call_queue(struct lock_queue *queue, const struct frame_request *request,
    uint64_t timeout_ms, struct frame_reply *reply, struct error *err)
{
	enum status status = lease_call(
	    queue->lease, request, moment_ms() + timeout_ms, reply, err);

	if (status == STATUS_INVALID) {
		queue->refusal = *err;
		buffer_clear(&queue->key, SIZE_MAX);
	}
	return status;
}

enum status
lock_queue_check_turn(struct lock_queue *queue, struct error *err)
{
	struct frame_request scan = {.opcode = FRAME_OPCODE_SCAN,
	    .flags = FRAME_KEYS_ONLY | FRAME_REVERSE | FRAME_CONSISTENCY_LEASE,
	    .start = buffer_slice(&queue->prefix),
	    .count_max = 1};
	struct buffer end = {0};
	struct frame_reply reply;
	struct frame_entry entry;
	enum status status;

	buffer_clear(&queue->predecessor, SIZE_MAX);
	if (queue->refusal.code != STATUS_OK)
		return STATUS_OK;
	buffer_append_prefix_end(&end, scan.start);
	scan.end =
	    buffer_slice(buffer_size(&queue->key) > 0 ? &queue->key : &end);
	status = call_queue(
	    queue, &scan, queue->lease->kvctl->timeout_ms, &reply, err);
	buffer_deinit(&end);
	if (status != STATUS_OK)
		return status == STATUS_INVALID ? STATUS_OK : status;
	if (!frame_reply_next_entry(&reply.list, &entry))
		return STATUS_OK;
	buffer_append_slice(&queue->predecessor, entry.key);
	queue->predecessor_ttl_ms = entry.ttl_ms;
	return error_set(err, STATUS_CONFLICT, "other clients wait for it");
}

/* Waiters that arrive together share a ticket; their identities order them. */
static void
choose_key(struct lock_queue *queue)
{
	struct slice prefix = buffer_slice(&queue->prefix);
	struct slice last = buffer_slice(&queue->predecessor);
	uint64_t ticket;

	if (last.size < prefix.size + TICKET_DIGITS ||
	    !decimal_parse_digits(
		slice_of(last.data + prefix.size, TICKET_DIGITS), &ticket))
		ticket = 0;
	buffer_append_slice(&queue->key, prefix);
	buffer_printf(&queue->key, "%0*" PRIu64 "-", TICKET_DIGITS, ticket + 1);
	buffer_append_slice(&queue->key, buffer_slice(&queue->lease->identity));
}

void
lock_queue_stay(struct lock_queue *queue)
{
	struct frame_request put = {.opcode = FRAME_OPCODE_PUT,
	    .ttl_ms = u64_min(queue->lease->ttl_ms, TTL_MS_MAX)};
	uint64_t interval_ms = put.ttl_ms / RENEWALS_PER_TTL;
	struct frame_reply reply;
	struct error ignored;

	if (queue->refusal.code != STATUS_OK || moment_ms() < queue->renew_ms)
		return;
	if (buffer_size(&queue->key) == 0)
		choose_key(queue);
	put.key = buffer_slice(&queue->key);
	queue->renew_ms = moment_ms() + interval_ms;
	(void)call_queue(queue, &put, interval_ms, &reply, &ignored);
}

void
lock_queue_leave(struct lock_queue *queue)
{
	const struct frame_request delete = {
	    .opcode = FRAME_OPCODE_DELETE, .key = buffer_slice(&queue->key)};
	struct frame_reply reply;
	struct error ignored;

	if (delete.key.size > 0)
		(void)call_queue(queue, &delete, LEAVE_MS, &reply, &ignored);
}

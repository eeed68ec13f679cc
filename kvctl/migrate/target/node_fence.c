#include "kvctl/migrate/target/node_fence.h"

#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"

/* Another migration may change the entry of all fences at the same time. */
#define ATTEMPTS_MAX 100

enum status
node_fence_list(struct node_link *link, struct buffer *out, struct error *err)
{
	const struct frame_request request = {
	    .opcode = FRAME_OPCODE_FENCES, .flags = FRAME_CONSISTENCY_QUORUM};
	struct frame_reply reply;

	if (node_link_call(link, &request, &reply, err) == STATUS_OK) {
		buffer_append_slice(out, reply.bytes);
		return STATUS_OK;
	}
	return err->code != STATUS_VERSION
	    ? err->code
	    : error_set(err, STATUS_VERSION, FAILOVER_LACKS_FENCES_TEXT);
}

static enum status
send_change(struct node_link *link, int action, const struct fence *fence,
    struct error *err)
{
	struct frame_request request = {
	    .opcode = FRAME_OPCODE_FENCE, .delta = action};
	enum status status = STATUS_CONFLICT;
	struct buffer bytes = {0};
	struct frame_reply reply;

	fence_encode(fence, &bytes);
	request.value = buffer_slice(&bytes);
	for (int i = 0; i < ATTEMPTS_MAX && status == STATUS_CONFLICT; i++)
		status = node_link_call(link, &request, &reply, err);
	buffer_deinit(&bytes);
	return status;
}

/*
 * A leader judges batches by the fences that it has applied, which may be later
 * than the reply. The repetition passes only a leader that knows the change.
 */
enum status
node_fence_change(struct node_link *link, int action, const struct fence *fence,
    struct error *err)
{
	if (send_change(link, action, fence, err) != STATUS_OK)
		return err->code;
	return send_change(link, action, fence, err);
}

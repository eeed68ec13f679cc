#include "common/client/shard_call.h"

#include "common/engine/command/command.h"
#include "common/client/client.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"

enum status
shard_call(struct client *client, uint8_t flags, struct shard_report *out,
    struct error *err)
{
	const struct frame_request request = {
	    .opcode = FRAME_OPCODE_SHARD, .flags = flags};
	struct frame_reply reply;
	enum status status = client_call(client, &request, &reply, err);

	*out = (struct shard_report){0};
	if (status != STATUS_OK)
		return status;
	status = shard_report_decode(reply.bytes, out, err);
	if (status == STATUS_INVALID)
		status = err->code = STATUS_CORRUPT;
	return status;
}

enum status
shard_call_move(struct client *client, uint8_t flags, uint64_t instance_id,
    struct slice *out, struct error *err)
{
	const struct frame_request request = {.opcode = FRAME_OPCODE_MOVE,
	    .flags = flags,
	    .sequence = instance_id};
	struct frame_reply reply;
	enum status status = client_call(client, &request, &reply, err);

	*out = status == STATUS_OK ? reply.bytes : SLICE_EMPTY;
	return status;
}

struct frame_request
shard_step_request(const struct command *step)
{
	bool has_condition = (step->flags & COMMAND_IF_SEQUENCE) != 0;

	return (struct frame_request){.opcode = FRAME_OPCODE_STEP,
	    .flags = has_condition ? FRAME_IF_SEQUENCE : 0,
	    .sequence = step->sequence,
	    .delta = step->delta,
	    .value = step->value};
}

enum status
shard_call_step(
    struct client *client, const struct command *step, struct error *err)
{
	const struct frame_request request = shard_step_request(step);
	struct frame_reply reply;

	return client_call(client, &request, &reply, err);
}

#include "frontend/client/shard_call.h"

#include "frontend/client/client.h"
#include "frontend/protocol/frame_reply.h"
#include "frontend/protocol/frame_request.h"

enum status
shard_call(struct client *client, uint8_t flags, struct shard_report *out,
    struct error *err)
{
	const struct frame_request request = {
	    .opcode = FRAME_OPCODE_SHARD, .flags = flags};
	struct frame_reply reply;
	enum status status = client_call(client, &request, &reply, err);

	*out = (struct shard_report){0};
	if (reply.failure.status == FRAME_STATUS_UNKNOWN_OPCODE)
		return error_set(err, STATUS_VERSION,
		    "the server's release does not support shards");
	if (status != STATUS_OK)
		return status;
	status = shard_report_decode(reply.bytes, out, err);
	if (status == STATUS_INVALID)
		status = err->code = STATUS_CORRUPT;
	return status;
}

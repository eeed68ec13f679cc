#include "frontend/binary/frame_queued_reads.h"

#include <string.h>

#include "common/base/text.h"
#include "common/engine/command/key_space.h"
#include "frontend/binary/frame_access.h"
#include "frontend/binary/frame_call.h"
#include "frontend/core/call/tcp_shared.h"
#include "frontend/core/store/entity_tags.h"
#include "common/protocols/binary/frame.h"
#include "common/protocols/binary/frame_format.h"

bool
frame_queued_is_eligible(const struct frame_request *request)
{
	switch (request->opcode) {
	case FRAME_OPCODE_PING:
	case FRAME_OPCODE_GET:
	case FRAME_OPCODE_STAT:
	case FRAME_OPCODE_MULTI_GET:
	case FRAME_OPCODE_SCAN:
	case FRAME_OPCODE_LIST:
		return request->database != SYSTEM_DATABASE;
	default:
		return false;
	}
}

static bool
take_frame(struct slice *input, struct frame *out)
{
	struct error ignored;
	size_t wanted;

	return frame_take(input, FRAME_MAGIC_REQUEST, SIZE_MAX, out, &wanted,
		   &ignored) == FRAME_TAKEN;
}

bool
frame_queued_find_write(
    const struct session *session, struct slice input, size_t *offset)
{
	struct slice rest = input;
	struct frame frame;

	*offset = 0;
	for (unsigned i = 0;
	     i < QUEUED_READS_AHEAD_MAX && take_frame(&rest, &frame); i++) {
		if (frame.opcode >= FRAME_OPCODE_PUT)
			return true;
		*offset = input.size - rest.size;
	}
	return false;
}

static void
run_request(struct session *session, const struct queued_read *read,
    const struct frame_request *request, struct type_filter types)
{
	struct tcp_shared *tcp = session->front->context;
	struct entity_tags tags = {.reader = read->reader};
	struct tcp_task task = {0};
	struct frame_call call = {
	    .request = request,
	    .front = session->front,
	    .server = &tcp->server,
	    .types = types,
	    .tags = &tags,
	    .store = &tcp->store,
	    .task = &task,
	    .out = read->out,
	};
	enum answer answer;

	tcp->reader.view = read->reader;
	do
		answer = frame_call_run(&call);
	while (answer == ANSWER_AGAIN);
	tcp->reader.view = session->front->reader;
	if (answer == ANSWER_DENIED)
		frame_access_refuse_type(&session->identity, &call);
	if (tcp_task_has_begun(&task))
		tcp_task_deinit(&task);
	entity_tags_deinit(&tags);
}

void
frame_queued_run(struct session *session, const struct queued_read *read)
{
	struct tcp_shared *tcp = session->front->context;
	size_t mark = buffer_size(read->out);
	struct frame_queued_header header;
	struct slice bytes = text_behind(read->request, sizeof(header));
	struct frame_request request;
	struct error ignored;
	struct frame frame;
	uint32_t index;
	uint8_t status;

	memcpy(&header, read->request.data, sizeof(header));
	CHECK(take_frame(&bytes, &frame) &&
	    frame_request_decode(&frame, &header.limits, &request, &index,
		&ignored) == FRAME_STATUS_OK);
	tcp_forget_failure(tcp);
	if (read->reader != NULL) {
		run_request(session, read, &request, header.types);
	} else {
		tcp->reader.failure = read->failure->code;
		frame_read_fail(&request, read->failure, read->out);
	}
	status = buffer_slice(read->out).data[mark + FRAME_CODE_OFFSET];
	if (status != FRAME_STATUS_OK && status != FRAME_STATUS_NOT_FOUND)
		tally_error(&tcp->front->tally, tcp_take_reason(tcp),
		    METRIC_PROTOCOL_BINARY);
}

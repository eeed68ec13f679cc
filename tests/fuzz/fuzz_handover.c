/*
 * The packets and the state file of a handover. The input has a packet, and
 * then the file. Its records are decoded as the replicator's outbox, which must
 * stay within its limit. tests/system/processes/test_handover_damage covers the
 * records that need a running worker.
 */
#include <sys/socket.h>
#include <unistd.h>

#include "common/handover/handover_channel.h"
#include "replicator/pubsub/outbox.h"
#include "tests/fuzz/fuzz.h"

static void
decode_records(struct state_batch *batch)
{
	struct state_coder coder;
	uint8_t type;

	batch->now_ms = 1000;
	while (state_next_record(batch, &type, &coder)) {
		struct outbox outbox;

		CHECK(batch->read_bytes <= buffer_size(&batch->bytes));
		outbox_init(&outbox);
		outbox_code(&outbox, &coder);
		CHECK(outbox.bytes <= OUTBOX_BYTES_MAX);
		outbox_deinit(&outbox);
	}
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice file = slice_of(data, size);
	struct slice packet = fuzz_take_bytes(&file, 40);
	struct state_batch batch = {0};
	struct handover_end receiver;
	struct handover_end sender;
	struct error err;

	CHECK(handover_channel_open(&sender, &receiver, &err) == STATUS_OK);
	CHECK(write(sender.file, file.data, file.size) == (ssize_t)file.size);
	CHECK(send(sender.socket, packet.data, packet.size, 0) >= 0);
	if (handover_receive(&receiver, &batch, &err) == STATUS_OK) {
		CHECK(buffer_size(&batch.bytes) <= file.size);
		decode_records(&batch);
	}
	state_batch_deinit(&batch);
	handover_end_close(&sender);
	handover_end_close(&receiver);
	return 0;
}

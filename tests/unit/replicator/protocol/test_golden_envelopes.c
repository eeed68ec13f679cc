/*
 * The golden file has an envelope of each kind. Its HELLO ends after the names;
 * test_hello has the other fields.
 */
#include <string.h>

#include "common/codec/append.h"
#include "common/os/file.h"
#include "replicator/protocol/charter.h"
#include "replicator/protocol/digest_message.h"
#include "replicator/protocol/envelope.h"
#include "replicator/protocol/forward.h"
#include "replicator/protocol/hello.h"
#include "replicator/protocol/manage.h"
#include "replicator/protocol/piece_message.h"
#include "replicator/protocol/read_message.h"
#include "replicator/protocol/refusal.h"
#include "replicator/protocol/roster.h"
#include "tests/support/formats/hello_size.h"
#include "tests/support/suite.h"

#define GOLDEN "tests/golden/nodes-0.1.0"

static const struct charter charter = {.cluster_id = "0123456789abcdef",
    .count = 3,
    .founders = {{7, "node1"}, {8, "node2"}, {9, "node3"}}};

/* Puts an envelope around the body, which is emptied. */
static void
seal(struct buffer *out, enum envelope_kind kind, struct buffer *body)
{
	struct envelope envelope = {.kind = kind,
	    .cluster_id = "0123456789abcdef",
	    .sender = 7,
	    .receiver = 8,
	    .incarnation = 0x0102030405060708};
	uint8_t head[ENVELOPE_HEAD_BYTES];

	envelope_encode(head, &envelope, buffer_slice(body));
	buffer_append(out, head, sizeof(head));
	buffer_append_slice(out, buffer_slice(body));
	buffer_clear(body, SIZE_MAX);
}

static void
say_who(struct buffer *out, struct buffer *body)
{
	static const struct roster roster = {.index = 9,
	    .is_committed = true,
	    .count = 2,
	    .members = {{7, "node1", "10.0.0.1:10001"}, {8, "node2", ""}}};
	struct hello hello = {.number = 900,
	    .echo = 12,
	    .echo_incarnation = 13,
	    .settings = {500, 50, 2},
	    .disk_wait_ms = 250,
	    .space = SPACE_SOFT,
	    .health = STORE_WAITING,
	    .turn = 8,
	    .arriving_from = 9,
	    .wall_ms = 1700000000000,
	    .name = "node1",
	    .address = "10.0.0.1:10001",
	    .software = "0.1.0"};

	charter_names(&charter, &hello.names);
	hello_encode(&hello, body);
	body->end = body->start + hello_required_size(&hello);
	seal(out, ENVELOPE_HELLO, body);
	refusal_encode(REFUSAL_NOT_A_MEMBER, body);
	seal(out, ENVELOPE_REFUSE, body);
	charter_encode(&charter, body);
	seal(out, ENVELOPE_CHARTER, body);
	admission_encode(&charter, 11, body);
	seal(out, ENVELOPE_ADMIT, body);
	roster_encode(&roster, body);
	seal(out, ENVELOPE_ROSTER, body);
}

static void
say_log(struct buffer *out, struct buffer *body)
{
	static const struct read_message read = {
	    .step = READ_CONFIRM, .number = 7, .term = 5};
	static const struct fetch_message fetch = {
	    .part = PIECE_TABLE, .number = 3, .checkpoint = 4, .table = 5};
	static const struct piece_message piece = {.answer = PIECE_HERE,
	    .number = 3,
	    .checkpoint = 4,
	    .size = 5,
	    .bytes = {(const uint8_t *)"table", 5}};
	static const struct digest_message digest = {
	    7, DIGEST_READ, "digest of bytes"};
	struct managed managed = {7, STATUS_BUSY, slice_of_string("not yet")};

	read_message_encode(&read, body);
	seal(out, ENVELOPE_READ, body);
	CU_ASSERT_TRUE(forward_add(body, slice_of_string("a batch")));
	seal(out, ENVELOPE_FORWARD, body);
	u64_append(body, 77);
	seal(out, ENVELOPE_QUORUM, body);
	fetch_message_encode(&fetch, body);
	seal(out, ENVELOPE_FETCH, body);
	piece_message_encode(&piece, body);
	seal(out, ENVELOPE_PIECE, body);
	manage_encode(7, slice_of_string("a request"), body);
	seal(out, ENVELOPE_MANAGE, body);
	managed_encode(&managed, body);
	seal(out, ENVELOPE_MANAGED, body);
	digest_message_encode(&digest, body);
	seal(out, ENVELOPE_DIGEST, body);
}

static void
say_all(struct buffer *out)
{
	struct buffer body = {0};

	u64_append(&body, 1);
	seal(out, ENVELOPE_PING, &body);
	seal(out, ENVELOPE_PONG, &body);
	say_who(out, &body);
	buffer_append_slice(&body, slice_of_string("a frame"));
	seal(out, ENVELOPE_FRAME, &body);
	say_log(out, &body);
	buffer_deinit(&body);
}

static void
read_golden(struct buffer *out)
{
	struct error err;

	ASSERT_OK(
	    file_read_whole(file_system_real(), GOLDEN, 1 << 20, out, &err),
	    &err);
}

static void
each_kind_has_its_golden_bytes(void)
{
	struct buffer golden = {0};
	struct buffer said = {0};

	read_golden(&golden);
	say_all(&said);
	CU_ASSERT_TRUE(slice_equal(buffer_slice(&said), buffer_slice(&golden)));
	buffer_deinit(&said);
	buffer_deinit(&golden);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(each_kind_has_its_golden_bytes),
	};

	return suite_run(
	    "golden_envelopes", cases, SUITE_COUNT(cases), argc, argv);
}

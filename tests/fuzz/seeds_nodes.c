#include <stdio.h>

#include "common/base/check.h"
#include "common/base/version.h"
#include "replicator/audit/audit_entry.h"
#include "replicator/bootstrap/replica_file.h"
#include "replicator/protocol/digest_message.h"
#include "replicator/protocol/envelope.h"
#include "replicator/protocol/forward.h"
#include "replicator/protocol/hello.h"
#include "replicator/protocol/key_message.h"
#include "replicator/protocol/manage.h"
#include "replicator/protocol/piece_message.h"
#include "replicator/protocol/pubsub_message.h"
#include "replicator/protocol/read_message.h"
#include "replicator/protocol/refusal.h"
#include "replicator/protocol/roster.h"
#include "replicator/snapshots/adopted_file.h"
#include "replicator/snapshots/listing.h"
#include "tests/fuzz/seeds.h"
#include "tests/support/formats/hello_size.h"

static const struct envelope sample = {.cluster_id = "0123456789abcdef",
    .sender = 0x1122334455667788,
    .receiver = 0x99aabbccddeeff00,
    .incarnation = 0x0102030405060708};

static void
seed_envelope(enum envelope_kind kind, struct slice body)
{
	uint8_t head[ENVELOPE_HEAD_BYTES];
	struct envelope envelope = sample;
	struct buffer bytes = {0};

	envelope.kind = kind;
	envelope_encode(head, &envelope, body);
	buffer_append(&bytes, head, sizeof(head));
	buffer_append_slice(&bytes, body);
	seed_write("envelope", buffer_slice(&bytes));
	buffer_deinit(&bytes);
}

static const struct replica replica = {.id = 7,
    .name = "node1",
    .is_formed = true,
    .charter = {.cluster_id = "0123456789abcdef",
	.count = 3,
	.founders = {{7, "node1"}, {8, "node2"}, {9, "node3"}}}};

static void
seed_bodies(void)
{
	struct hello hello = {.number = 900,
	    .echo = 12,
	    .echo_incarnation = 0x0102030405060708,
	    .settings = {500, 50, 2},
	    .name = "node1",
	    .address = "10.0.0.1:10001",
	    .software = "0.1.0"};
	static const struct read_message reads[] = {
	    {.step = READ_ASK, .number = 7},
	    {.step = READ_CONFIRM, .number = 7, .term = 5},
	    {.step = READ_INDEX, .number = 7, .index = 9}};
	const struct managed managed = {
	    7, STATUS_BUSY, slice_of_string("not yet")};
	static const struct digest_message digest = {
	    7, DIGEST_READ, "digest of bytes"};
	static const struct roster roster = {.index = 9,
	    .is_committed = true,
	    .count = 2,
	    .members = {{7, "node1", "10.0.0.1:10001"}, {8, "node2", ""}}};
	static const struct pubsub_message pubsub = {.step = PUBSUB_EVENTS,
	    .message_count = 1,
	    .run = 7,
	    .index = 9,
	    .changes = 3,
	    .events = {(const uint8_t *)"an event", 8}};
	struct buffer body = {0};

	pubsub_message_encode(&pubsub, &body);
	seed_write("node_bodies", buffer_slice(&body));
	buffer_clear(&body, SIZE_MAX);
	digest_message_encode(&digest, &body);
	seed_write("node_bodies", buffer_slice(&body));
	buffer_clear(&body, SIZE_MAX);
	for (size_t i = 0; i < sizeof(reads) / sizeof(reads[0]); i++) {
		read_message_encode(&reads[i], &body);
		seed_write("node_bodies", buffer_slice(&body));
		buffer_clear(&body, SIZE_MAX);
	}
	charter_names(&replica.charter, &hello.names);
	hello_encode(&hello, &body);
	body.end = body.start + hello_required_size(&hello);
	seed_write("node_bodies", buffer_slice(&body));
	buffer_clear(&body, SIZE_MAX);
	snprintf(hello.software, sizeof(hello.software), KVSTORE_VERSION);
	hello.certificate_end_s = 1924992000;
	hello_encode(&hello, &body);
	seed_write("node_bodies", buffer_slice(&body));
	buffer_clear(&body, SIZE_MAX);
	charter_encode(&replica.charter, &body);
	seed_write("node_bodies", buffer_slice(&body));
	buffer_clear(&body, SIZE_MAX);
	refusal_encode(REFUSAL_NOT_A_MEMBER, &body);
	seed_write("node_bodies", buffer_slice(&body));
	buffer_clear(&body, SIZE_MAX);
	CHECK(forward_add(&body, slice_of_string("a batch")) &&
	    forward_add(&body, slice_of_string("another")));
	seed_write("node_bodies", buffer_slice(&body));
	buffer_clear(&body, SIZE_MAX);
	manage_encode(7, slice_of_string("a request"), &body);
	seed_write("node_bodies", buffer_slice(&body));
	buffer_clear(&body, SIZE_MAX);
	roster_encode(&roster, &body);
	seed_write("node_bodies", buffer_slice(&body));
	buffer_clear(&body, SIZE_MAX);
	admission_encode(&replica.charter, 11, &body);
	seed_write("node_bodies", buffer_slice(&body));
	buffer_clear(&body, SIZE_MAX);
	managed_encode(&managed, &body);
	seed_write("node_bodies", buffer_slice(&body));
	buffer_deinit(&body);
}

static void
seed_key_message(void)
{
	static const struct key_message granted = {.step = KEY_GRANTED,
	    .has_password = true,
	    .made_ms = 7,
	    .proof = "a proof",
	    .key = "a key",
	    .name = "node1"};
	struct buffer body = {0};

	key_message_encode(&granted, &body);
	seed_write("node_bodies", buffer_slice(&body));
	buffer_deinit(&body);
}

static void
seed_replica(void)
{
	struct replica unformed = replica;
	struct buffer bytes = {0};

	replica_encode(&replica, &bytes);
	seed_write("replica", buffer_slice(&bytes));
	buffer_clear(&bytes, SIZE_MAX);
	unformed.id = 11; /* it joined later */
	replica_encode(&unformed, &bytes);
	seed_write("replica", buffer_slice(&bytes));
	buffer_clear(&bytes, SIZE_MAX);
	unformed.is_formed = false;
	replica_encode(&unformed, &bytes);
	seed_write("replica", buffer_slice(&bytes));
	buffer_deinit(&bytes);
	seed_write_text("replica", "node2:10002,n3=10.0.0.3:10003,[::1]:4");
	seed_write_text("replica", "a:1\nb=host:2 non-voter\n");
}

static void
seed_pieces(void)
{
	static const struct fetch_message fetches[] = {
	    {.part = PIECE_LISTING, .number = 7, .index = 9},
	    {.part = PIECE_TABLE, .number = 8, .checkpoint = 5, .table = 3}};
	const struct piece_message pieces[] = {
	    {.answer = PIECE_SOON, .number = 7},
	    {.number = 8,
		.checkpoint = 5,
		.size = 256,
		.offset = 10,
		.bytes = slice_of_string("a piece")}};
	struct buffer body = {0};

	for (size_t i = 0; i < 2; i++) {
		fetch_message_encode(&fetches[i], &body);
		seed_write("node_bodies", buffer_slice(&body));
		buffer_clear(&body, SIZE_MAX);
		piece_message_encode(&pieces[i], &body);
		seed_write("node_bodies", buffer_slice(&body));
		buffer_clear(&body, SIZE_MAX);
	}
	buffer_deinit(&body);
}

static void
seed_shipping(void)
{
	static struct listed_table tables[] = {{3, 4096, 0x11}, {9, 100, 0x22}};
	static struct copied_table copied[] = {{0x11, 3, 0x33}};
	const struct listing listing = {.store_id = "0123456789abcde",
	    .applied_index = 1000,
	    .applied_term = 7,
	    .manifest_size = 300,
	    .manifest_checksum = 0x44,
	    .tables = tables,
	    .count = 2};
	const struct adopted adopted = {
	    .index = 1000, .tables = copied, .count = 1};
	struct buffer bytes = {0};

	listing_encode(&listing, &bytes);
	seed_write("shipping", buffer_slice(&bytes));
	buffer_clear(&bytes, SIZE_MAX);
	adopted_encode(&adopted, &bytes);
	seed_write("shipping", buffer_slice(&bytes));
	buffer_deinit(&bytes);
}

static void
seed_audit(void)
{
	static const struct audit_entry entry = {
	    .verdict = {FINDING_DIFFERENT, {7, 9}, 2},
	    .bytes_aim = 1 << 20,
	    .start = {(const uint8_t *)"key", 3}};
	struct buffer bytes = {0};

	audit_entry_encode(&entry, &bytes);
	seed_write("audit_entry", buffer_slice(&bytes));
	buffer_deinit(&bytes);
}

void
seeds_nodes(void)
{
	seed_audit();
	seed_bodies();
	seed_pieces();
	seed_shipping();
	seed_key_message();
	seed_replica();
	seed_envelope(ENVELOPE_PING, slice_of("12345678", 8));
	seed_envelope(ENVELOPE_PONG, slice_of("12345678", 8));
	seed_envelope(ENVELOPE_HELLO, slice_of_string("a hello"));
	seed_envelope(ENVELOPE_REFUSE, SLICE_EMPTY);
	seed_envelope(ENVELOPE_CHARTER, slice_of_string("a charter"));
	seed_envelope(ENVELOPE_FRAME, slice_of_string("a frame"));
	seed_envelope(ENVELOPE_READ, slice_of_string("a read"));
	seed_envelope(ENVELOPE_FORWARD, slice_of_string("batches"));
	seed_envelope(ENVELOPE_QUORUM, slice_of("12345678", 8));
	seed_envelope(ENVELOPE_FETCH, slice_of_string("a question"));
	seed_envelope(ENVELOPE_PIECE, slice_of_string("a piece"));
	seed_envelope(ENVELOPE_MANAGE, slice_of_string("a request"));
	seed_envelope(ENVELOPE_MANAGED, slice_of_string("an answer"));
	seed_envelope(ENVELOPE_DIGEST, slice_of_string("a digest"));
	seed_envelope(ENVELOPE_ROSTER, slice_of_string("a roster"));
	seed_envelope(ENVELOPE_ADMIT, slice_of_string("an admission"));
	seed_envelope(ENVELOPE_PUBSUB, slice_of_string("events"));
}

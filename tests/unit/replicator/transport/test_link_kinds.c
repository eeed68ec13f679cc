/* test_link_kinds - what a peer may send and get, by what it has proved. */
#include <unistd.h>

#include "common/log/log.h"
#include "common/tls/tls_psk.h"
#include "tests/support/transport/raw_peer.h"

/* Longer than two of the transport's ticks. */
#define SETTLE_MS 600

static const uint8_t other_key[TLS_PSK_BYTES] = "another key";

/* Sends as member 2 of the node's cluster. */
static void
claim(struct raw_peer *peer, enum envelope_kind kind, uint64_t incarnation)
{
	const struct envelope envelope = {.kind = kind,
	    .cluster_id = "0123456789abcdef",
	    .sender = 2,
	    .receiver = 1,
	    .incarnation = incarnation};

	raw_peer_send(peer, &envelope, SLICE_EMPTY);
	node_loop_pass(peer->loop, 20);
}

static void
send_all_ways(struct node *node, size_t peer)
{
	transport_send(node->transport, peer, ENVELOPE_FRAME, SLICE_EMPTY);
	transport_send_behind(
	    node->transport, peer, ENVELOPE_FRAME, SLICE_EMPTY);
	transport_send(node->transport, peer, ENVELOPE_HELLO, SLICE_EMPTY);
	node_loop_pass(node->loop, 20);
}

static bool
has_hello(void *context)
{
	const struct node *node = context;

	return node->hellos > 0;
}

static void
a_guest_with_a_members_id_neither_sends_nor_gets_frames(void)
{
	struct loop *loop = loop_create();
	struct node one;
	char address[32];
	int listening = raw_peer_listen(address);
	struct raw_peer dialed;
	struct raw_peer dialing;
	size_t peer;

	node_init(&one, loop, 1, NULL);
	peer = node_dial(&one, "two", address, 2);
	node_loop_pass(loop, SETTLE_MS);
	dialed = raw_peer_accept(loop, listening, LINK_GUEST);
	dialing = raw_peer_connect(&one, LINK_GUEST);
	for (int i = 0; i < 2; i++) {
		struct raw_peer *guest = i == 0 ? &dialed : &dialing;

		claim(guest, ENVELOPE_PING, 5);
		claim(guest, ENVELOPE_PONG, 5);
		claim(guest, ENVELOPE_FRAME, 5);
	}
	claim(&dialing, ENVELOPE_HELLO, 5);
	NODE_AWAIT(has_hello, &one);
	send_all_ways(&one, peer);
	CU_ASSERT_EQUAL(raw_peer_count(&dialed, ENVELOPE_HELLO), 1);
	CU_ASSERT_EQUAL(raw_peer_count(&dialed, ENVELOPE_FRAME), 0);
	CU_ASSERT_EQUAL(raw_peer_count(&dialing, ENVELOPE_FRAME), 0);
	CU_ASSERT_EQUAL(one.frames, 0);
	CU_ASSERT_EQUAL(one.trusted, 0);
	CU_ASSERT_EQUAL(one.up, 0);
	raw_peer_close(&dialed);
	raw_peer_close(&dialing);
	close(listening);
	node_deinit(&one);
	loop_close(loop);
}

static void
links_end_with_their_key(void)
{
	struct loop *loop = loop_create();
	struct node one;
	struct node two;
	size_t peer = node_pair_init(&one, &two, loop, NULL);

	transport_set_key(two.transport, other_key);
	send_all_ways(&one, peer);
	NODE_AWAIT(node_is_down, &one);
	node_loop_pass(loop, SETTLE_MS);
	send_all_ways(&one, peer);
	NODE_AWAIT(has_hello, &two);
	CU_ASSERT_EQUAL(two.frames, 0);
	CU_ASSERT_EQUAL(two.trusted, 0);
	transport_set_key(one.transport, other_key);
	NODE_AWAIT(node_is_up, &one);
	send_all_ways(&one, peer);
	NODE_AWAIT(node_has_frame, &two);
	node_deinit(&one);
	node_deinit(&two);
	loop_close(loop);
}

static void
plaintext_is_trusted_only_at_the_known_address(void)
{
	struct loop *loop = loop_create();
	struct node one;
	char address[32];
	int listening = raw_peer_listen(address);
	struct raw_peer dialed;
	struct raw_peer member;
	struct raw_peer other;
	size_t peer;

	node_init(&one, loop, 1, NULL);
	transport_allow_plaintext(one.transport, true);
	node_loop_pass(loop, SETTLE_MS);
	member = raw_peer_connect(&one, LINK_PLAINTEXT);
	other = raw_peer_connect(&one, LINK_PLAINTEXT);
	claim(&member, ENVELOPE_PING, 5);
	claim(&member, ENVELOPE_FRAME, 5);
	CU_ASSERT_EQUAL(one.frames, 0);

	peer = node_dial(&one, "two", address, 2);
	dialed = raw_peer_accept(loop, listening, LINK_PLAINTEXT);
	claim(&dialed, ENVELOPE_PONG, 5);
	NODE_AWAIT(node_is_up, &one);
	claim(&other, ENVELOPE_FRAME, 6);
	claim(&member, ENVELOPE_FRAME, 5);
	NODE_AWAIT(node_has_frame, &one);
	CU_ASSERT_EQUAL(one.frames, 1);
	transport_send(one.transport, peer, ENVELOPE_FRAME, SLICE_EMPTY);
	node_loop_pass(loop, 20);
	CU_ASSERT_EQUAL(raw_peer_count(&dialed, ENVELOPE_FRAME), 1);

	transport_allow_plaintext(one.transport, false);
	claim(&member, ENVELOPE_FRAME, 5);
	NODE_AWAIT(node_is_down, &one);
	CU_ASSERT_EQUAL(one.frames, 1);
	raw_peer_close(&other);
	other = raw_peer_connect(&one, LINK_PLAINTEXT);
	claim(&other, ENVELOPE_PING, 5);
	CU_ASSERT_TRUE(node_loop_await(
	    loop, raw_peer_is_closed, &other, NODE_PATIENCE_MS));
	raw_peer_close(&other);
	raw_peer_close(&member);
	raw_peer_close(&dialed);
	close(listening);
	node_deinit(&one);
	loop_close(loop);
}

static void
a_plaintext_dialer_is_not_taken_for_a_moved_member(void)
{
	struct loop *loop = loop_create();
	struct raw_peer stranger;
	struct node one;
	size_t peer;

	node_init(&one, loop, 1, NULL);
	transport_allow_plaintext(one.transport, true);
	peer = node_dial(&one, "two", "127.0.0.1:1", 2);
	node_loop_pass(loop, SETTLE_MS);
	stranger = raw_peer_connect(&one, LINK_PLAINTEXT);
	claim(&stranger, ENVELOPE_PING, 5);
	claim(&stranger, ENVELOPE_PONG, 5);
	node_loop_pass(loop, SETTLE_MS);
	send_all_ways(&one, peer);
	CU_ASSERT_TRUE(raw_peer_count(&stranger, ENVELOPE_PONG) > 0);
	CU_ASSERT_EQUAL(raw_peer_count(&stranger, ENVELOPE_FRAME), 0);
	CU_ASSERT_EQUAL(one.up, 0);
	/* A node of this release announces itself, and has to use TLS. */
	claim(&stranger, ENVELOPE_KEY, 5);
	CU_ASSERT_TRUE(raw_peer_is_closed(&stranger));
	raw_peer_close(&stranger);
	node_deinit(&one);
	loop_close(loop);
}

static void
guests_cannot_use_up_memory_or_connections(void)
{
	static const uint8_t large[10000];
	const struct envelope frame = {
	    .kind = ENVELOPE_FRAME, .incarnation = 5};
	struct loop *loop = loop_create();
	struct tcp_transport_counts counts;
	struct raw_peer guests[80];
	struct raw_peer member;
	struct node one;

	node_init(&one, loop, 1, NULL);
	member = raw_peer_connect(&one, LINK_KEYED);
	claim(&member, ENVELOPE_PING, 5);
	for (size_t i = 0; i < SUITE_COUNT(guests); i++) {
		guests[i] = raw_peer_connect(&one, LINK_GUEST);
		CU_ASSERT_FALSE(guests[i].is_closed);
	}
	CU_ASSERT_TRUE(raw_peer_is_closed(&guests[0]));
	claim(&member, ENVELOPE_FRAME, 5);
	NODE_AWAIT(node_has_frame, &one);
	raw_peer_send(&guests[79], &frame, slice_of(large, sizeof(large)));
	CU_ASSERT_TRUE(node_loop_await(
	    loop, raw_peer_is_closed, &guests[79], NODE_PATIENCE_MS));
	tcp_transport_counts(one.transport, &counts);
	CU_ASSERT_EQUAL(counts.malformed, 1);
	for (size_t i = 0; i < SUITE_COUNT(guests); i++)
		raw_peer_close(&guests[i]);
	raw_peer_close(&member);
	node_deinit(&one);
	loop_close(loop);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_guest_with_a_members_id_neither_sends_nor_gets_frames),
	    SUITE_CASE(links_end_with_their_key),
	    SUITE_CASE(plaintext_is_trusted_only_at_the_known_address),
	    SUITE_CASE(a_plaintext_dialer_is_not_taken_for_a_moved_member),
	    SUITE_CASE(guests_cannot_use_up_memory_or_connections),
	};

	log_open("test", LOG_ERROR);
	return suite_run("link_kinds", cases, SUITE_COUNT(cases), argc, argv);
}

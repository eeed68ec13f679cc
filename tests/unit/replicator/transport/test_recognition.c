/* Two processes have the id 2: a member, and a copy of its data directory. */
#include <string.h>

#include "common/log/log.h"
#include "tests/support/transport/node.h"

/* Longer than a node takes to recognize a member that has moved. */
#define RECOGNITION_MS 1000
/* Longer than a copy takes to find that it is one. */
#define DETECTION_MS 2750

struct fixture {
	struct loop *loop;
	struct node peer;
	struct node original;
	struct node copy;
};

static void
fixture_init(struct fixture *fixture)
{
	fixture->loop = loop_create();
	node_init(&fixture->peer, fixture->loop, 1, NULL);
	node_init(&fixture->original, fixture->loop, 2, NULL);
	node_init(&fixture->copy, fixture->loop, 2, NULL);
}

/* Each case stops the original itself. */
static void
fixture_deinit(struct fixture *fixture)
{
	node_deinit(&fixture->peer);
	node_deinit(&fixture->copy);
	loop_close(fixture->loop);
}

static void
send_frame(struct node *node)
{
	transport_send(
	    node->transport, 0, ENVELOPE_FRAME, slice_of_string("frame"));
}

static bool
is_known_copy(void *context)
{
	struct node *node = context;
	struct transport_peer_status status;

	send_frame(node);
	transport_peer_status(node->transport, 0, &status);
	return strstr(status.failure, "is a copy") != NULL;
}

static void
known_copy_stays_out_until_it_is_dialed(void)
{
	struct fixture f;
	struct error err;

	fixture_init(&f);
	(void)node_dial(&f.copy, "one", f.peer.address, 1);
	(void)node_dial(&f.peer, "two", f.original.address, 2);
	NODE_AWAIT(is_known_copy, &f.copy);
	node_deinit(&f.original);
	NODE_AWAIT(node_is_down, &f.peer);
	node_loop_pass(f.loop, RECOGNITION_MS);
	CU_ASSERT_EQUAL(f.copy.up + f.peer.up + f.peer.frames, 0);
	ASSERT_OK(transport_set_peer_address(
		      f.peer.transport, 0, f.copy.address, &err),
	    &err);
	NODE_AWAIT(node_is_up, &f.copy);
	send_frame(&f.copy);
	NODE_AWAIT(node_has_frame, &f.peer);
	fixture_deinit(&f);
}

static void
original_that_cannot_be_dialed_is_kept(void)
{
	struct fixture f;

	fixture_init(&f);
	(void)node_dial(&f.original, "one", f.peer.address, 1);
	NODE_AWAIT(node_is_up, &f.original);
	(void)node_dial(&f.copy, "one", f.peer.address, 1);
	NODE_AWAIT(is_known_copy, &f.copy);
	CU_ASSERT_EQUAL(f.peer.frames, 0);
	send_frame(&f.original);
	NODE_AWAIT(node_has_frame, &f.peer);
	node_deinit(&f.original);
	fixture_deinit(&f);
}

static bool
is_dialed(void *context)
{
	const struct node *node = context;
	struct transport_peer_status status;

	transport_peer_status(node->transport, 0, &status);
	return status.is_dialed;
}

static void
copy_counts_as_moved_until_its_original_answers(void)
{
	struct fixture f;

	fixture_init(&f);
	(void)node_dial(&f.copy, "one", f.peer.address, 1);
	NODE_AWAIT(node_is_up, &f.copy);
	send_frame(&f.copy);
	NODE_AWAIT(node_has_frame, &f.peer);
	(void)node_dial(&f.peer, "two", f.original.address, 2);
	NODE_AWAIT(is_dialed, &f.peer);
	NODE_AWAIT(is_known_copy, &f.copy);
	CU_ASSERT_EQUAL(f.peer.frames, 1);
	node_deinit(&f.original);
	fixture_deinit(&f);
}

static void
member_at_the_address_of_a_peer_is_no_copy(void)
{
	struct fixture f;

	fixture_init(&f);
	(void)node_dial(&f.original, "three", f.original.address, 3);
	(void)node_dial(&f.original, "four", f.copy.address, 4);
	node_loop_pass(f.loop, DETECTION_MS);
	(void)node_dial(&f.original, "one", f.peer.address, 1);
	NODE_AWAIT(node_is_up, &f.original);
	node_deinit(&f.original);
	fixture_deinit(&f);
}

/* Runs both loops until the node's peer has answered. */
static void
await_pong(struct node *node, struct loop *other)
{
	struct transport_peer_status status = {0};

	for (unsigned ms = 0; status.round_trip_ns == 0; ms += 2) {
		CU_ASSERT_TRUE_FATAL(ms < NODE_PATIENCE_MS);
		node_loop_pass(other, 1);
		node_loop_pass(node->loop, 1);
		transport_peer_status(node->transport, 0, &status);
	}
}

/*
 * A busy peer takes longer to give up on the member than the successor waits on
 * one connection. The member freezes when its loop no longer runs.
 */
static void
successor_of_a_frozen_member_starts_its_wait_again(void)
{
	struct loop *loop = loop_create();
	struct loop *frozen_loop = loop_create();
	struct transport_peer_status status;
	struct node peer;
	struct node frozen;
	struct node successor;

	node_init(&peer, loop, 1, NULL);
	node_init(&frozen, frozen_loop, 2, NULL);
	node_init(&successor, loop, 2, NULL);
	(void)node_dial(&peer, "two", frozen.address, 2);
	await_pong(&peer, frozen_loop);
	(void)node_dial(&successor, "one", peer.address, 1);
	await_pong(&successor, frozen_loop);
	NODE_AWAIT(node_is_up, &successor);
	transport_peer_status(successor.transport, 0, &status);
	CU_ASSERT_STRING_NOT_EQUAL(status.failure, "");
	node_deinit(&successor);
	node_deinit(&frozen);
	node_deinit(&peer);
	loop_close(frozen_loop);
	loop_close(loop);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(known_copy_stays_out_until_it_is_dialed),
	    SUITE_CASE(original_that_cannot_be_dialed_is_kept),
	    SUITE_CASE(copy_counts_as_moved_until_its_original_answers),
	    SUITE_CASE(member_at_the_address_of_a_peer_is_no_copy),
	    SUITE_CASE(successor_of_a_frozen_member_starts_its_wait_again),
	};

	log_open("test", LOG_ERROR);
	return suite_run("recognition", cases, SUITE_COUNT(cases), argc, argv);
}

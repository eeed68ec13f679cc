/* Two processes have the id 2: a member, and a copy of its data directory. */
#include <string.h>

#include "common/log/log.h"
#include "tests/support/transport/node.h"

/* Longer than a node takes to recognize a member that has moved. */
#define RECOGNITION_MS 1000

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

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(known_copy_stays_out_until_it_is_dialed),
	    SUITE_CASE(original_that_cannot_be_dialed_is_kept),
	    SUITE_CASE(copy_counts_as_moved_until_its_original_answers),
	};

	log_open("test", LOG_ERROR);
	return suite_run("recognition", cases, SUITE_COUNT(cases), argc, argv);
}

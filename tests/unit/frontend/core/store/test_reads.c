/* The reads of a frontend, beside a replicator that does what a case says. */
#include "common/base/mem.h"
#include "common/codec/integer.h"
#include "common/ipc/ipc_server.h"
#include "common/ipc/lease_page.h"
#include "common/ipc/message.h"
#include "common/loop/loop.h"
#include "common/os/clock.h"
#include "frontend/core/store/reads.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"
#include "tests/unit/common/engine/lsm/view/mini_store.h"

#define PATIENCE_MS 20000
#define CLIENTS 3

struct client {
	struct read_permit permit; /* first: found by it */
	struct fixture *fixture;
	unsigned settled;
};

struct fixture {
	struct loop *loop;
	struct loop_timer *patience;
	struct scratch scratch;
	struct mini_store store;
	struct view_reader *reader;
	struct ipc_server *server;
	struct ipc_request *question; /* the one that is not answered */
	uint64_t asked; /* its index */
	unsigned questions;
	struct reads *reads;
	struct client clients[CLIENTS];
};

static void
on_question(void *context, struct ipc_request *request, enum ipc_type type,
    struct slice payload)
{
	struct fixture *fixture = context;

	CU_ASSERT_EQUAL(type, IPC_READ);
	CU_ASSERT_PTR_NULL(fixture->question);
	fixture->question = request;
	fixture->questions++;
	CU_ASSERT_TRUE(u64_take(&payload, &fixture->asked));
	loop_stop(fixture->loop);
}

static void
on_settled(struct read_permit *permit)
{
	struct client *client = (struct client *)permit;

	client->settled++;
	loop_stop(client->fixture->loop);
}

static void
on_late(void *context)
{
	struct fixture *fixture = context;

	CU_FAIL("nothing happens");
	loop_stop(fixture->loop);
}

static void
serve(struct fixture *fixture)
{
	struct ipc_server_options options = {
	    .path = scratch_path(&fixture->scratch, "sink"),
	    .on_request = on_question,
	    .context = fixture,
	};
	struct error err;

	ASSERT_OK(
	    ipc_server_create(fixture->loop, &options, &fixture->server, &err),
	    &err);
}

static struct fixture *
fixture_create(uint64_t wait_ms)
{
	struct fixture *fixture = mem_new(sizeof(*fixture));
	struct reads_options options = {.clock = &clock_system,
	    .standard = CONSISTENCY_QUORUM,
	    .wait_ms = wait_ms};
	struct error err;

	fixture->loop = loop_create();
	fixture->patience = loop_timer_create(fixture->loop, on_late, fixture);
	scratch_init(&fixture->scratch);
	mini_open(&fixture->store, fixture->scratch.path);
	mini_publish_view(&fixture->store);
	fixture->reader = mini_reader(&fixture->store, &clock_system);
	options.reader = fixture->reader;
	options.runtime_directory = fixture->store.runtime;
	options.sink = scratch_path(&fixture->scratch, "sink");
	ASSERT_OK(
	    reads_create(fixture->loop, &options, &fixture->reads, &err), &err);
	for (size_t i = 0; i < CLIENTS; i++)
		fixture->clients[i] = (struct client){
		    .permit = {.on_settled = on_settled}, .fixture = fixture};
	return fixture;
}

static void
fixture_close(struct fixture *fixture)
{
	reads_close(fixture->reads);
	ipc_server_close(fixture->server);
	view_reader_close(fixture->reader);
	mini_close(&fixture->store);
	scratch_deinit(&fixture->scratch);
	loop_timer_close(fixture->patience);
	loop_close(fixture->loop);
	mem_free(fixture);
}

/* Until the next question or the next turn with an answer. */
static void
await(struct fixture *fixture)
{
	loop_timer_start(fixture->patience, PATIENCE_MS);
	loop_run(fixture->loop);
	loop_timer_stop(fixture->patience);
}

static void
answer(struct fixture *fixture, enum status status, uint64_t index)
{
	struct ipc_request *question = fixture->question;
	uint8_t bytes[8];

	CU_ASSERT_PTR_NOT_NULL_FATAL(question);
	u64_store(bytes, index);
	fixture->question = NULL;
	ipc_request_reply(question, status,
	    status == STATUS_OK ? slice_of(bytes, sizeof(bytes))
				: slice_of_string("no"));
}

static enum read_verdict
judge(struct fixture *fixture, unsigned client, enum consistency consistency,
    uint64_t end, uint64_t arrived)
{
	struct read_wish wish = {
	    .consistency = consistency, .end = end, .arrived = arrived};
	struct error err;

	return reads_judge(
	    fixture->reads, &fixture->clients[client].permit, &wish, &err);
}

static void
a_turn_asks_once_and_what_comes_later_asks_again(void)
{
	struct fixture *fixture = fixture_create(PATIENCE_MS);

	serve(fixture);
	for (unsigned i = 0; i < 2; i++)
		CU_ASSERT_EQUAL(
		    judge(fixture, i, CONSISTENCY_DEFAULT, 10, 30), READ_WAITS);
	await(fixture);
	CU_ASSERT_EQUAL(fixture->asked, 0);
	/* It came when the question was under way. */
	CU_ASSERT_EQUAL(
	    judge(fixture, 2, CONSISTENCY_QUORUM, 10, 10), READ_WAITS);
	CU_ASSERT_EQUAL(
	    judge(fixture, 0, CONSISTENCY_DEFAULT, 10, 30), READ_WAITS);
	answer(fixture, STATUS_OK, 5);
	while (fixture->questions < 2)
		await(fixture);
	CU_ASSERT_EQUAL(fixture->clients[0].settled, 1);
	CU_ASSERT_EQUAL(fixture->clients[1].settled, 1);
	CU_ASSERT_EQUAL(fixture->clients[2].settled, 0);
	CU_ASSERT_EQUAL(fixture->clients[0].permit.index, 5);
	/* It holds for all that had come, and for nothing behind that. */
	CU_ASSERT_EQUAL(
	    judge(fixture, 0, CONSISTENCY_QUORUM, 30, 60), READ_GOES);
	CU_ASSERT_EQUAL(
	    judge(fixture, 0, CONSISTENCY_LEASE, 30, 60), READ_GOES);
	CU_ASSERT_EQUAL(
	    judge(fixture, 0, CONSISTENCY_QUORUM, 31, 60), READ_WAITS);
	fixture_close(fixture);
}

static void
a_lost_replicator_is_asked_again(void)
{
	struct fixture *fixture = fixture_create(PATIENCE_MS);

	serve(fixture);
	CU_ASSERT_EQUAL(
	    judge(fixture, 0, CONSISTENCY_QUORUM, 1, 1), READ_WAITS);
	await(fixture);
	ipc_server_close(fixture->server);
	fixture->question = NULL;
	serve(fixture);
	await(fixture);
	CU_ASSERT_EQUAL(fixture->questions, 2);
	answer(fixture, STATUS_OK, 8);
	await(fixture);
	CU_ASSERT_EQUAL(judge(fixture, 0, CONSISTENCY_QUORUM, 1, 1), READ_GOES);
	fixture_close(fixture);
}

static void
what_is_refused_stays_so_for_what_had_come(void)
{
	struct fixture *fixture = fixture_create(PATIENCE_MS);

	serve(fixture);
	CU_ASSERT_EQUAL(
	    judge(fixture, 0, CONSISTENCY_QUORUM, 1, 2), READ_WAITS);
	await(fixture);
	answer(fixture, STATUS_NOT_LEADER, 0);
	await(fixture);
	CU_ASSERT_EQUAL(
	    judge(fixture, 0, CONSISTENCY_QUORUM, 1, 2), READ_FAILS);
	CU_ASSERT_EQUAL(
	    judge(fixture, 0, CONSISTENCY_QUORUM, 2, 3), READ_FAILS);
	CU_ASSERT_EQUAL(
	    judge(fixture, 0, CONSISTENCY_QUORUM, 3, 3), READ_WAITS);
	fixture_close(fixture);
}

static void
nobody_waits_for_ever(void)
{
	struct fixture *fixture = fixture_create(50);

	/* There is no replicator at all. */
	CU_ASSERT_EQUAL(
	    judge(fixture, 0, CONSISTENCY_QUORUM, 1, 1), READ_WAITS);
	CU_ASSERT_EQUAL(
	    judge(fixture, 1, CONSISTENCY_QUORUM, 1, 1), READ_WAITS);
	/* Whoever goes is not told. */
	reads_release(fixture->reads, &fixture->clients[1].permit);
	await(fixture);
	CU_ASSERT_EQUAL(
	    judge(fixture, 0, CONSISTENCY_QUORUM, 1, 1), READ_FAILS);
	CU_ASSERT_EQUAL(fixture->clients[1].settled, 0);
	fixture_close(fixture);
}

/* The store has applied so much, and the reader has seen it. */
static void
apply(struct fixture *fixture, uint64_t index)
{
	struct error err;

	control_publish_index(
	    view_publisher_control(fixture->store.publisher), index);
	ASSERT_OK(view_reader_refresh(fixture->reader, &err), &err);
	CU_ASSERT_EQUAL(view_reader_applied_index(fixture->reader), index);
}

static void
local_reads_ask_until_the_node_has_settled(void)
{
	struct fixture *fixture = fixture_create(PATIENCE_MS);
	struct lease_page *lease_page;
	struct error err;

	serve(fixture);
	apply(fixture, 3);
	CU_ASSERT_EQUAL(judge(fixture, 0, CONSISTENCY_LOCAL, 1, 1), READ_WAITS);
	await(fixture);
	CU_ASSERT_EQUAL(fixture->asked, 0);
	answer(fixture, STATUS_OK, 5);
	await(fixture);
	ASSERT_OK(
	    lease_page_create(fixture->store.runtime, &lease_page, &err), &err);
	CU_ASSERT_EQUAL(reads_history(fixture->reads), 0);
	lease_page_set_history(lease_page, 7);
	CU_ASSERT_EQUAL(reads_history(fixture->reads), 7);
	lease_page_settle(lease_page, 5);
	/* Applied are 3: it is known what to wait for. */
	CU_ASSERT_EQUAL(judge(fixture, 0, CONSISTENCY_LOCAL, 2, 2), READ_WAITS);
	await(fixture);
	CU_ASSERT_EQUAL(fixture->asked, 5);
	apply(fixture, 5);
	CU_ASSERT_EQUAL(judge(fixture, 1, CONSISTENCY_LOCAL, 2, 2), READ_GOES);
	/* That is no permit for more. */
	CU_ASSERT_EQUAL(
	    judge(fixture, 1, CONSISTENCY_QUORUM, 2, 2), READ_WAITS);
	lease_page_close(lease_page);
	fixture_close(fixture);
}

static void
a_lease_spares_the_question(void)
{
	struct fixture *fixture = fixture_create(PATIENCE_MS);
	struct lease_page *lease_page;
	uint64_t now_ms = clock_monotonic_ms(&clock_system);
	struct error err;

	serve(fixture);
	ASSERT_OK(
	    lease_page_create(fixture->store.runtime, &lease_page, &err), &err);
	lease_page_update(lease_page, 5, now_ms + 1000000);
	/* The reader finds by itself that so much is applied. */
	control_publish_index(
	    view_publisher_control(fixture->store.publisher), 5);
	CU_ASSERT_EQUAL(judge(fixture, 0, CONSISTENCY_LEASE, 1, 1), READ_GOES);
	CU_ASSERT_EQUAL(fixture->clients[0].permit.index, 5);
	/* More is committed than is applied here. */
	lease_page_update(lease_page, 6, now_ms + 1000000);
	CU_ASSERT_EQUAL(judge(fixture, 0, CONSISTENCY_LEASE, 1, 1), READ_GOES);
	CU_ASSERT_EQUAL(judge(fixture, 0, CONSISTENCY_LEASE, 2, 2), READ_WAITS);
	await(fixture);
	CU_ASSERT_EQUAL(fixture->asked, 6);
	answer(fixture, STATUS_OK, 6);
	await(fixture);
	/* A lease that is over is no reason to believe anything. */
	lease_page_update(lease_page, 6, now_ms);
	CU_ASSERT_EQUAL(judge(fixture, 0, CONSISTENCY_LEASE, 3, 3), READ_WAITS);
	await(fixture);
	CU_ASSERT_EQUAL(fixture->asked, IPC_READ_BY_LEASE);
	answer(fixture, STATUS_OK, 6);
	await(fixture);
	/* What another one needs is enough for both. */
	CU_ASSERT_EQUAL(judge(fixture, 0, CONSISTENCY_LEASE, 4, 4), READ_WAITS);
	CU_ASSERT_EQUAL(
	    judge(fixture, 1, CONSISTENCY_QUORUM, 4, 4), READ_WAITS);
	await(fixture);
	CU_ASSERT_EQUAL(fixture->asked, 0);
	lease_page_close(lease_page);
	fixture_close(fixture);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_turn_asks_once_and_what_comes_later_asks_again),
	    SUITE_CASE(a_lost_replicator_is_asked_again),
	    SUITE_CASE(what_is_refused_stays_so_for_what_had_come),
	    SUITE_CASE(nobody_waits_for_ever),
	    SUITE_CASE(a_lease_spares_the_question),
	    SUITE_CASE(local_reads_ask_until_the_node_has_settled),
	};

	return suite_run("reads", cases, SUITE_COUNT(cases), argc, argv);
}

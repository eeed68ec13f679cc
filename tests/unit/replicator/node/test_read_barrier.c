/*
 * Reads of three servers whose network and standing are the test's: what they
 * are told is never older than what was committed when they began.
 */
#include <stdio.h>
#include <string.h>

#include "replicator/node/read_barrier.h"
#include "tests/support/suite.h"

#define SERVERS 3
#define REPEAT_MS 50
#define SENT_MAX 256

struct side {
	struct stage *stage;
	struct read_barrier barrier;
	struct read_barrier_view view;
};

struct sent {
	uint64_t from;
	uint64_t to;
	struct read_message message;
};

struct stage {
	struct side sides[SERVERS + 1]; /* by id, from 1 */
	struct configuration configuration;
	struct sent queue[SENT_MAX];
	size_t count;
	unsigned sent; /* so far */
	bool is_cut[SERVERS + 1];
};

struct reader {
	struct read_request request;
	unsigned answers;
	enum status status;
	uint64_t index;
};

static void
on_done(void *context, enum status status, uint64_t index)
{
	struct reader *reader = context;

	reader->answers++;
	reader->status = status;
	reader->index = index;
}

static void
on_send(void *context, uint64_t to, const struct read_message *message)
{
	struct side *side = context;
	struct stage *stage = side->stage;

	stage->sent++;
	if (stage->is_cut[side->view.self] || stage->is_cut[to])
		return;
	CU_ASSERT_TRUE_FATAL(stage->count < SENT_MAX);
	stage->queue[stage->count++] =
	    (struct sent){side->view.self, to, *message};
}

/* Server 1 leads term 5 and has committed up to 10. */
static void
stage_init(struct stage *stage, size_t voters)
{
	memset(stage, 0, sizeof(*stage));
	stage->configuration.count = SERVERS;
	for (size_t i = 1; i <= SERVERS; i++) {
		struct server *server = &stage->configuration.servers[i - 1];
		struct side *side = &stage->sides[i];
		struct read_barrier_host host = {side, on_send};

		server->id = i;
		server->role = i <= voters ? SERVER_VOTER : SERVER_STANDBY;
		snprintf(server->name, sizeof(server->name), "n%zu", i);
		side->stage = stage;
		side->view = (struct read_barrier_view){
		    .now_ms = 1000,
		    .self = i,
		    .term = 5,
		    .leader = 1,
		    .is_ready = i == 1,
		    .commit_index = i == 1 ? 10 : 7,
		    .configuration = &stage->configuration,
		};
		read_barrier_init(&side->barrier, &host, REPEAT_MS, 1000 * i);
	}
}

static void
settle(struct stage *stage)
{
	for (size_t i = 1; i <= SERVERS; i++)
		read_barrier_settle(
		    &stage->sides[i].barrier, &stage->sides[i].view);
}

/* Delivers what is on its way, and what follows from it. */
static void
run(struct stage *stage)
{
	settle(stage);
	while (stage->count > 0) {
		struct sent first = stage->queue[0];
		struct side *to = &stage->sides[first.to];

		stage->count--;
		memmove(stage->queue, stage->queue + 1,
		    stage->count * sizeof(stage->queue[0]));
		read_barrier_receive(
		    &to->barrier, &to->view, first.from, &first.message);
		settle(stage);
	}
}

static void
pass(struct stage *stage, uint64_t ms)
{
	for (size_t i = 1; i <= SERVERS; i++)
		stage->sides[i].view.now_ms += ms;
	run(stage);
}

/* Reads on a server, for a second. */
static void
begin(struct stage *stage, size_t server, struct reader *reader)
{
	struct side *side = &stage->sides[server];

	*reader =
	    (struct reader){.request = {.on_done = on_done, .context = reader}};
	read_barrier_add(
	    &side->barrier, &reader->request, side->view.now_ms + 1000);
	CU_ASSERT_EQUAL(reader->answers, 0);
}

static void
expect(const struct reader *reader, enum status status, uint64_t index)
{
	CU_ASSERT_EQUAL(reader->answers, 1);
	CU_ASSERT_EQUAL(reader->status, status);
	CU_ASSERT_EQUAL(reader->index, index);
}

static void
every_node_learns_what_the_leader_has_committed(void)
{
	struct stage stage;
	struct reader readers[SERVERS];

	stage_init(&stage, SERVERS);
	for (size_t i = 0; i < SERVERS; i++)
		begin(&stage, i + 1, &readers[i]);
	run(&stage);
	for (size_t i = 0; i < SERVERS; i++) {
		expect(&readers[i], STATUS_OK, 10);
		CU_ASSERT_EQUAL(
		    read_barrier_due_ms(&stage.sides[i + 1].barrier),
		    UINT64_MAX);
	}
}

static void
begin_by_lease(struct stage *stage, size_t server, struct reader *reader)
{
	begin(stage, server, reader);
	reader->request.by_lease = true;
}

static void
lease_spares_the_round(void)
{
	struct stage stage;
	struct reader readers[2];

	stage_init(&stage, SERVERS);
	stage.sides[1].view.lease_ms = stage.sides[1].view.now_ms + 1;
	begin_by_lease(&stage, 2, &readers[0]);
	run(&stage);
	expect(&readers[0], STATUS_OK, 10);
	CU_ASSERT_EQUAL(stage.sent, 2);
	/* With one that needs a quorum, both have it. */
	begin_by_lease(&stage, 2, &readers[0]);
	begin(&stage, 2, &readers[1]);
	stage.is_cut[3] = true;
	run(&stage);
	expect(&readers[0], STATUS_OK, 10);
	expect(&readers[1], STATUS_OK, 10);
	CU_ASSERT_EQUAL(stage.sent, 2 + 5);
	/* A leader without followers and lease is silent. */
	stage.sides[1].view.lease_ms = stage.sides[1].view.now_ms;
	stage.sides[2].view.term = 6;
	begin_by_lease(&stage, 2, &readers[0]);
	run(&stage);
	CU_ASSERT_EQUAL(readers[0].answers, 0);
	read_barrier_end(&stage.sides[2].barrier);
}

static void
reads_of_one_turn_share_a_question(void)
{
	struct stage stage;
	struct reader readers[20];
	unsigned sent;

	stage_init(&stage, SERVERS);
	begin(&stage, 2, &readers[0]);
	run(&stage);
	pass(&stage, REPEAT_MS);
	sent = stage.sent;
	for (size_t i = 0; i < 20; i++)
		begin(&stage, 2, &readers[i]);
	run(&stage);
	for (size_t i = 0; i < 20; i++)
		expect(&readers[i], STATUS_OK, 10);
	CU_ASSERT_EQUAL(stage.sent, 2 * sent);
}

/* What is answered to it must have begun after it: not what is under way. */
static void
read_that_comes_during_a_round_waits_for_the_next(void)
{
	struct stage stage;
	struct reader early[SERVERS];
	struct reader late[SERVERS];

	stage_init(&stage, SERVERS);
	for (size_t i = 0; i < SERVERS; i++)
		begin(&stage, i + 1, &early[i]);
	settle(&stage);
	/* Acknowledged before the late ones begin, amid the round. */
	stage.sides[1].view.commit_index = 20;
	for (size_t i = 0; i < SERVERS; i++)
		begin(&stage, i + 1, &late[i]);
	run(&stage);
	expect(&early[0], STATUS_OK, 10);
	for (size_t i = 0; i < SERVERS; i++) {
		CU_ASSERT_EQUAL(early[i].answers, 1);
		expect(&late[i], STATUS_OK, 20);
	}
}

static void
only_voter_answers_itself(void)
{
	struct stage stage;
	struct reader reader;

	stage_init(&stage, 1);
	begin(&stage, 1, &reader);
	settle(&stage);
	expect(&reader, STATUS_OK, 10);
	CU_ASSERT_EQUAL(stage.sent, 0);
}

/* Those that do not vote are not asked, and do not count. */
static void
majority_is_of_the_voters(void)
{
	struct stage stage;
	struct reader reader;

	stage_init(&stage, 2);
	stage.is_cut[2] = true;
	begin(&stage, 1, &reader);
	pass(&stage, 0);
	pass(&stage, 900);
	CU_ASSERT_EQUAL(reader.answers, 0);
	stage.is_cut[2] = false;
	pass(&stage, 50);
	expect(&reader, STATUS_OK, 10);
}

/* Reads at the leader, and returns the number of messages for that. */
static unsigned
count_messages(struct stage *stage)
{
	unsigned before = stage->sent;
	struct reader reader;

	begin(stage, 1, &reader);
	run(stage);
	CU_ASSERT_EQUAL_FATAL(reader.answers, 1);
	return stage->sent - before;
}

static void
frequent_rounds_ask_only_a_majority(void)
{
	struct stage stage;
	struct reader reader;

	stage_init(&stage, SERVERS);
	CU_ASSERT_EQUAL(count_messages(&stage), 4);
	CU_ASSERT_EQUAL(count_messages(&stage), 2);

	/* The silence of that voter delays one read. */
	stage.is_cut[2] = true;
	begin(&stage, 1, &reader);
	run(&stage);
	CU_ASSERT_EQUAL(reader.answers, 0);
	CU_ASSERT_EQUAL(read_barrier_due_ms(&stage.sides[1].barrier),
	    stage.sides[1].view.now_ms + READ_NARROW_MS);
	pass(&stage, READ_NARROW_MS);
	CU_ASSERT_EQUAL_FATAL(reader.answers, 1);
	CU_ASSERT_EQUAL(reader.status, STATUS_OK);
	CU_ASSERT_EQUAL(count_messages(&stage), 2);

	stage.is_cut[2] = false;
	pass(&stage, REPEAT_MS);
	CU_ASSERT_EQUAL(count_messages(&stage), 4);
}

static void
what_is_lost_is_sent_again(void)
{
	struct stage stage;
	struct reader reader;

	stage_init(&stage, SERVERS);
	stage.is_cut[1] = true;
	begin(&stage, 2, &reader);
	run(&stage);
	CU_ASSERT_EQUAL(stage.sent, 1);
	CU_ASSERT_EQUAL(
	    read_barrier_due_ms(&stage.sides[2].barrier), 1000 + REPEAT_MS);
	pass(&stage, REPEAT_MS - 1);
	CU_ASSERT_EQUAL(stage.sent, 1);
	pass(&stage, 1);
	CU_ASSERT_EQUAL(stage.sent, 2);
	/* The question arrives, and the round does not. */
	stage.is_cut[1] = false;
	stage.is_cut[3] = true;
	pass(&stage, REPEAT_MS);
	expect(&reader, STATUS_OK, 10);
}

static void
without_a_majority_it_is_not_known(void)
{
	struct stage stage;
	struct reader readers[2];

	stage_init(&stage, SERVERS);
	stage.is_cut[2] = stage.is_cut[3] = true;
	begin(&stage, 1, &readers[0]);
	begin(&stage, 2, &readers[1]);
	for (unsigned i = 0; i < 19; i++)
		pass(&stage, 50);
	CU_ASSERT_EQUAL(readers[0].answers + readers[1].answers, 0);
	pass(&stage, 50);
	expect(&readers[0], STATUS_UNAVAILABLE, 0);
	expect(&readers[1], STATUS_UNAVAILABLE, 0);
}

/* The others have elected another, and have committed more. */
static void
leader_of_the_past_answers_nobody(void)
{
	struct stage stage;
	struct reader readers[2];

	stage_init(&stage, SERVERS);
	for (size_t i = 2; i <= SERVERS; i++) {
		stage.sides[i].view.term = 6;
		stage.sides[i].view.leader = 3;
	}
	stage.sides[3].view.is_ready = true;
	stage.sides[3].view.commit_index = 30;
	begin(&stage, 1, &readers[0]);
	begin(&stage, 2, &readers[1]);
	run(&stage);
	for (unsigned i = 0; i < 10; i++)
		pass(&stage, 50);
	CU_ASSERT_EQUAL(readers[0].answers, 0);
	expect(&readers[1], STATUS_OK, 30);
	/* It hears of the other, and asks there. */
	stage.sides[1].view.term = 6;
	stage.sides[1].view.leader = 3;
	stage.sides[1].view.is_ready = false;
	run(&stage);
	expect(&readers[0], STATUS_OK, 30);
}

/* The voters confirmed, and the leader has lost its place since. */
static void
round_of_a_term_that_is_over_answers_nobody(void)
{
	struct stage stage;
	struct reader reader;
	struct side *leader = &stage.sides[1];

	stage_init(&stage, SERVERS);
	begin(&stage, 1, &reader);
	settle(&stage);
	leader->view.term = 7;
	leader->view.is_ready = false;
	leader->view.leader = 0;
	run(&stage);
	CU_ASSERT_EQUAL(reader.answers, 0);
	/* Leading again, it needs a round of this term. */
	leader->view.is_ready = true;
	leader->view.leader = 1;
	leader->view.commit_index = 40;
	run(&stage);
	pass(&stage, 50);
	CU_ASSERT_EQUAL(reader.answers, 0);
	for (size_t i = 2; i <= SERVERS; i++)
		stage.sides[i].view.term = 7;
	pass(&stage, 50);
	expect(&reader, STATUS_OK, 40);
}

/* It leads again, in another term, before it has looked. */
static void
round_of_an_older_term_is_begun_anew(void)
{
	struct stage stage;
	struct reader reader;
	struct side *leader = &stage.sides[1];

	stage_init(&stage, SERVERS);
	begin(&stage, 1, &reader);
	settle(&stage);
	leader->view.term = 7;
	leader->view.commit_index = 40;
	run(&stage);
	CU_ASSERT_EQUAL(reader.answers, 0);
	for (size_t i = 2; i <= SERVERS; i++)
		stage.sides[i].view.term = 7;
	pass(&stage, 50);
	expect(&reader, STATUS_OK, 40);
}

static void
confirmation_of_an_older_round_counts_for_nothing(void)
{
	struct stage stage;
	struct reader reader;
	struct read_message old = {.step = READ_CONFIRM, .term = 5};
	struct side *leader = &stage.sides[1];

	stage_init(&stage, SERVERS);
	begin(&stage, 1, &reader);
	run(&stage);
	expect(&reader, STATUS_OK, 10);
	old.number = leader->barrier.round;
	begin(&stage, 1, &reader);
	stage.is_cut[2] = stage.is_cut[3] = true;
	run(&stage);
	read_barrier_receive(&leader->barrier, &leader->view, 2, &old);
	read_barrier_receive(&leader->barrier, &leader->view, 3, &old);
	settle(&stage);
	CU_ASSERT_EQUAL(reader.answers, 0);
	/* Nor does the right one of somebody who does not vote. */
	old.number = leader->barrier.round;
	read_barrier_receive(&leader->barrier, &leader->view, 99, &old);
	settle(&stage);
	CU_ASSERT_EQUAL(reader.answers, 0);
	read_barrier_receive(&leader->barrier, &leader->view, 2, &old);
	settle(&stage);
	expect(&reader, STATUS_OK, 10);
}

static void
answer_to_an_older_question_is_none(void)
{
	struct stage stage;
	struct reader reader;
	struct side *side = &stage.sides[2];
	struct read_message answer = {.step = READ_INDEX, .index = 3};

	stage_init(&stage, SERVERS);
	stage.is_cut[1] = true;
	begin(&stage, 2, &reader);
	run(&stage);
	answer.number = side->barrier.asked_number - 1;
	read_barrier_receive(&side->barrier, &side->view, 1, &answer);
	settle(&stage);
	CU_ASSERT_EQUAL(reader.answers, 0);
	answer.number++;
	read_barrier_receive(&side->barrier, &side->view, 1, &answer);
	expect(&reader, STATUS_OK, 3);
}

/* Before it has committed something of its term it does not know enough. */
static void
leader_that_is_not_ready_makes_reads_wait(void)
{
	struct stage stage;
	struct reader readers[2];

	stage_init(&stage, SERVERS);
	stage.sides[1].view.is_ready = false;
	begin(&stage, 1, &readers[0]);
	begin(&stage, 2, &readers[1]);
	pass(&stage, 0);
	pass(&stage, 200);
	CU_ASSERT_EQUAL(readers[0].answers + readers[1].answers, 0);
	stage.sides[1].view.is_ready = true;
	stage.sides[1].view.commit_index = 12;
	pass(&stage, 50);
	expect(&readers[0], STATUS_OK, 12);
	expect(&readers[1], STATUS_OK, 12);
}

static void
end_answers_all(void)
{
	struct stage stage;
	struct reader readers[2];

	stage_init(&stage, SERVERS);
	stage.is_cut[1] = true;
	begin(&stage, 2, &readers[0]);
	run(&stage);
	begin(&stage, 2, &readers[1]);
	read_barrier_end(&stage.sides[2].barrier);
	expect(&readers[0], STATUS_UNAVAILABLE, 0);
	expect(&readers[1], STATUS_UNAVAILABLE, 0);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(every_node_learns_what_the_leader_has_committed),
	    SUITE_CASE(lease_spares_the_round),
	    SUITE_CASE(reads_of_one_turn_share_a_question),
	    SUITE_CASE(read_that_comes_during_a_round_waits_for_the_next),
	    SUITE_CASE(only_voter_answers_itself),
	    SUITE_CASE(majority_is_of_the_voters),
	    SUITE_CASE(frequent_rounds_ask_only_a_majority),
	    SUITE_CASE(what_is_lost_is_sent_again),
	    SUITE_CASE(without_a_majority_it_is_not_known),
	    SUITE_CASE(leader_of_the_past_answers_nobody),
	    SUITE_CASE(round_of_a_term_that_is_over_answers_nobody),
	    SUITE_CASE(round_of_an_older_term_is_begun_anew),
	    SUITE_CASE(confirmation_of_an_older_round_counts_for_nothing),
	    SUITE_CASE(answer_to_an_older_question_is_none),
	    SUITE_CASE(leader_that_is_not_ready_makes_reads_wait),
	    SUITE_CASE(end_answers_all),
	};

	return suite_run("read_barrier", cases, SUITE_COUNT(cases), argc, argv);
}

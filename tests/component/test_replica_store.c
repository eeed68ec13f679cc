/*
 * A storaged of a replicated store, as a process, and this program in place of
 * the replicator: it applies a log, kills the process, asks the next one where
 * to go on, and finds the answers and the content to be right.
 *
 * KVSTORE_BUILD names the build.
 */
#include "common/base/check.h"
#include "common/protocols/workers/apply_message.h"
#include "common/loop/loop.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/lsm/view/view_scan.h"
#include "common/os/clock.h"
#include "common/worker/settings.h"
#include "tests/support/apply/log_sample.h"
#include "tests/support/ipc/ipc_peer.h"
#include "tests/support/engine/store_folders.h"
#include "tests/support/suite.h"
#include "tests/support/nodes/worker_process.h"

#define ENTRIES 600

struct stage {
	struct store_folders folders;
	char sink[PATH_BYTES_MAX];
	struct worker_process worker;
	struct loop *loop;
	struct asking asking;
	struct view_reader *reader;
	struct log_sample sample;
	struct apply_state state;
	uint64_t durable_index; /* the greatest that was reported */
	struct buffer request;
};

static void
start_worker(struct stage *stage, bool is_replicated)
{
	struct buffer settings = {0};

	worker_settings_storaged(
	    &settings, &stage->folders, stage->sink, is_replicated);
	settings_add(&settings, CONFIG_DISK_SOFT_LIMIT, "1");
	worker_process_start(&stage->worker, "storaged", &settings);
	worker_process_await_ready(&stage->worker);
	buffer_deinit(&settings);
}

static void
kill_worker(struct stage *stage)
{
	worker_process_kill(&stage->worker);
}

/* The client connects by itself; what it is told meanwhile is passed over. */
static void
await_client(struct stage *stage)
{
	while (!ipc_client_is_ready(stage->asking.client))
		asking_await(&stage->asking);
}

static enum status
ask(struct stage *stage, enum ipc_type type, struct slice payload)
{
	unsigned replies = stage->asking.replies;

	await_client(stage);
	ipc_client_send(stage->asking.client, type, payload);
	asking_await(&stage->asking);
	CU_ASSERT_EQUAL_FATAL(stage->asking.replies, replies + 1);
	return stage->asking.status;
}

static void
ask_state(struct stage *stage)
{
	struct error err;

	CU_ASSERT_EQUAL_FATAL(ask(stage, IPC_STATE, SLICE_EMPTY), STATUS_OK);
	ASSERT_OK(apply_state_decode(
		      buffer_slice(&stage->asking.reply), &stage->state, &err),
	    &err);
	CU_ASSERT_TRUE_FATAL(
	    stage->state.durable_index >= stage->durable_index);
	CU_ASSERT_EQUAL(stage->state.store_id[0], 7);
	stage->durable_index = stage->state.durable_index;
}

static void
set_up(struct stage *stage, bool is_replicated)
{
	struct view_reader_options reader = {.clock = &clock_system,
	    .runtime_directory = stage->folders.runtime,
	    .data_directory = stage->folders.data,
	    .cache_bytes = 1 << 16};

	*stage = (struct stage){0};
	store_folders_init(&stage->folders);
	path_join(stage->sink, stage->folders.runtime, "storaged-0.sock");
	log_sample_init(&stage->sample, suite_seed());
	start_worker(stage, is_replicated);
	stage->loop = loop_create();
	asking_init(&stage->asking, stage->loop, stage->sink);
	stage->reader = view_reader_create(&reader);
}

static void
tear_down(struct stage *stage)
{
	view_reader_close(stage->reader);
	asking_deinit(&stage->asking);
	loop_close(stage->loop);
	kill_worker(stage);
	log_sample_deinit(&stage->sample);
	buffer_deinit(&stage->request);
	store_folders_deinit(&stage->folders);
}

/* The entries from `from` on, as many as there are, `count` at most. */
static void
build_request(struct stage *stage, uint64_t from, uint64_t count, bool wants)
{
	apply_request_start(&stage->request, from, wants);
	for (uint64_t i = from; i < from + count && i <= stage->sample.count;
	     i++) {
		const struct log_sample_entry *entry =
		    log_sample_at(&stage->sample, i);

		CHECK(apply_request_add(&stage->request, entry->term,
		    buffer_slice(&entry->bundle)));
	}
}

static void
compare_answers(struct stage *stage, struct apply_reply *reply, uint64_t from)
{
	uint32_t batches;

	for (uint64_t i = from; apply_reply_next_entry(reply, &batches); i++) {
		struct buffer answers = {0};
		struct slice content;
		enum status status;

		for (; batches > 0; batches--) {
			CU_ASSERT_TRUE_FATAL(
			    apply_reply_next_answer(reply, &status, &content));
			log_sample_add_answer(&answers, status, content);
		}
		CU_ASSERT_TRUE_FATAL(slice_equal(buffer_slice(&answers),
		    buffer_slice(&log_sample_at(&stage->sample, i)->answers)));
		buffer_deinit(&answers);
	}
}

/* Sends entries until all are applied; those not taken go once more. */
static void
apply_up_to(struct stage *stage, uint64_t index, uint64_t each, bool wants)
{
	uint64_t next = stage->state.applied_index + 1;

	while (next <= index) {
		bool is_part = stage->state.applied_batches > 0;
		struct apply_reply reply;
		struct error err;

		build_request(stage, next,
		    each < index + 1 - next ? each : index + 1 - next, wants);
		CU_ASSERT_EQUAL_FATAL(
		    ask(stage, IPC_APPLY, buffer_slice(&stage->request)),
		    STATUS_OK);
		ASSERT_OK(apply_reply_decode(
			      buffer_slice(&stage->asking.reply), &reply, &err),
		    &err);
		CU_ASSERT_TRUE_FATAL(
		    reply.status == STATUS_OK || reply.status == STATUS_BUSY);
		CU_ASSERT_EQUAL_FATAL(
		    reply.progress.applied_index, next + reply.entry_count - 1);
		/* What was applied before is answered as it is known. */
		if (!is_part && reply.status == STATUS_OK)
			compare_answers(stage, &reply, next);
		next = reply.progress.applied_index + 1;
		ask_state(stage);
	}
}

static void
compare_content(struct stage *stage, uint64_t index)
{
	const struct view_scan_limits limits = {
	    .entries_max = 1000, .bytes_max = 8 << 20, .steps_max = 1000};
	struct buffer dump = {0};
	struct view_scan_page page;
	struct view_scan *scan;
	struct error err;

	ASSERT_OK(view_reader_refresh(stage->reader, &err), &err);
	ASSERT_OK(view_reader_scan(
		      stage->reader, SLICE_EMPTY, SLICE_EMPTY, &scan, &err),
	    &err);
	do {
		ASSERT_OK(view_scan_read(scan, &limits, &page, &err), &err);
		for (size_t i = 0; i < page.count; i++)
			log_sample_dump(&dump, &page.entries[i]);
	} while (!page.is_end);
	view_scan_close(scan);
	CU_ASSERT_EQUAL_FATAL(log_sample_digest(buffer_slice(&dump)),
	    log_sample_at(&stage->sample, index)->digest);
	buffer_deinit(&dump);
}

static void
killed_and_started_it_says_where_to_go_on(void)
{
	struct rng rng = rng_seeded(suite_seed());
	struct stage stage;
	unsigned lost;

	set_up(&stage, true);
	for (unsigned i = 0; i < ENTRIES; i++)
		log_sample_grow(&stage.sample);
	for (uint64_t goal = ENTRIES / 4; goal <= ENTRIES;
	     goal += ENTRIES / 4) {
		ask_state(&stage);
		apply_up_to(
		    &stage, goal, 1 + rng_below(&rng, 20), goal != ENTRIES / 2);
		compare_content(&stage, goal);
		lost = stage.asking.lost;
		kill_worker(&stage);
		start_worker(&stage, true);
		while (stage.asking.lost == lost)
			asking_await(&stage.asking);
		ask_state(&stage);
		CU_ASSERT_EQUAL(
		    stage.state.applied_index, stage.state.durable_index);
		CU_ASSERT_EQUAL(
		    stage.state.is_live, stage.state.applied_index == goal);
		/* Readers see what they saw, before and after. */
		compare_content(&stage, goal);
		apply_up_to(&stage, goal, 7, true);
		CU_ASSERT_EQUAL(stage.state.is_live, 1);
		CU_ASSERT_EQUAL(stage.state.sequence,
		    log_sample_at(&stage.sample, goal)->sequence);
		compare_content(&stage, goal);
	}
	/* A flush is the checkpoint that lets the log go. */
	CU_ASSERT_EQUAL(ask(&stage, IPC_FLUSH, SLICE_EMPTY), STATUS_OK);
	ask_state(&stage);
	CU_ASSERT_EQUAL(stage.state.durable_index, ENTRIES);
	CU_ASSERT_EQUAL(stage.state.durable_term,
	    log_sample_at(&stage.sample, ENTRIES)->term);
	tear_down(&stage);
}

static void
what_is_no_entry_for_it_is_refused(void)
{
	struct batch_origin origin = {{9}, 0, 0};
	struct batch_builder batch = {0};
	struct apply_reply reply;
	struct stage stage;
	struct error err;

	set_up(&stage, true);
	log_sample_grow(&stage.sample);
	log_sample_grow(&stage.sample);
	CU_ASSERT_EQUAL(
	    ask(&stage, IPC_WRITE, batch_builder_finish(&batch, &origin, 0)),
	    STATUS_INVALID);
	CU_ASSERT_EQUAL(
	    ask(&stage, IPC_APPLY, slice_of("no entries", 10)), STATUS_INVALID);
	build_request(&stage, 2, 1, true);
	CU_ASSERT_EQUAL(
	    ask(&stage, IPC_APPLY, buffer_slice(&stage.request)), STATUS_OK);
	ASSERT_OK(
	    apply_reply_decode(buffer_slice(&stage.asking.reply), &reply, &err),
	    &err);
	CU_ASSERT_EQUAL(reply.status, STATUS_INVALID);
	CU_ASSERT_EQUAL(reply.entry_count, 0);
	CU_ASSERT_EQUAL(reply.progress.applied_index, 0);
	CU_ASSERT_TRUE(reply.text.size > 0);
	ask_state(&stage);
	CU_ASSERT_EQUAL(stage.state.sequence, 0);
	batch_builder_deinit(&batch);
	tear_down(&stage);
}

static void
a_store_with_a_journal_takes_no_log(void)
{
	struct batch_origin origin = {{9}, 0, 0};
	struct batch_builder batch = {0};
	struct stage stage;

	set_up(&stage, false);
	log_sample_grow(&stage.sample);
	build_request(&stage, 1, 1, true);
	CU_ASSERT_EQUAL(ask(&stage, IPC_APPLY, buffer_slice(&stage.request)),
	    STATUS_INVALID);
	/* The replicator of a node that is yet to be in a cluster asks. */
	CU_ASSERT_EQUAL(ask(&stage, IPC_STATE, SLICE_EMPTY), STATUS_OK);
	CU_ASSERT_EQUAL(
	    ask(&stage, IPC_WRITE, batch_builder_finish(&batch, &origin, 0)),
	    STATUS_OK);
	batch_builder_deinit(&batch);
	tear_down(&stage);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(killed_and_started_it_says_where_to_go_on),
	    SUITE_CASE(what_is_no_entry_for_it_is_refused),
	    SUITE_CASE(a_store_with_a_journal_takes_no_log),
	};

	return suite_run(
	    "replica_store", cases, SUITE_COUNT(cases), argc, argv);
}

/*
 * The cutover back to a Redis. Writes at the node are paused and fenced until
 * the Redis has caught up; then clients are redirected, and the export ends.
 * The fence stays, so that a forgotten client loses no write.
 */
#include <inttypes.h>

#include "common/base/limits.h"
#include "common/base/mem.h"
#include "common/client/failover.h"
#include "common/client/moment.h"
#include "common/os/sleep.h"
#include "common/protocols/binary/frame_format.h"
#include "kvctl/cli/advice.h"
#include "kvctl/migrate/export/export_redis.h"
#include "kvctl/connect/node_client.h"
#include "kvctl/cli/switch_answer.h"
#include "kvctl/migrate/loader/import_run.h"
#include "common/client/redis/redis_client.h"
#include "kvctl/migrate/source/redis_source.h"
#include "kvctl/migrate/source/write_gate.h"
#include "kvctl/migrate/target/node_fence.h"

/* Time limit for the final catch-up; then clients resume, and it is retried. */
#define REST_MS 5000
#define TRIES_MAX 20
/*
 * So little is left before writes are held; or more after a while, where large
 * values change all the time.
 */
#define BEHIND_MS 500
#define CALM_MS 10000
#define ANSWER_POLL_MS 20

struct node_gate {
	struct client_options options;
	struct redis_source source;
	struct write_gate gate;
};

struct switching {
	struct export_run *run;
	struct node_gate *nodes; /* one for each endpoint */
	size_t count;
	struct node_link link;
	struct buffer keys_end;
	struct fence fence;
	bool is_fenced; /* or it may be */
};

/* Returns the sequence of the last write that any node has acknowledged. */
static enum status
read_sequence(struct redis_client *node, uint64_t *out, struct error *err)
{
	struct slice info;

	redis_client_send_line(node, "CLIENT CONSISTENCY quorum");
	redis_client_send_line(node, "EXISTS a");
	if (redis_server_expect(node, 2, err) != STATUS_OK ||
	    redis_server_info(node, "replication", &info, err) != STATUS_OK)
		return err->code;
	*out = redis_info_number(info, "master_repl_offset");
	return STATUS_OK;
}

static enum status
hold(struct switching *switching, struct error *err)
{
	for (size_t i = 0; i < switching->count; i++)
		if (write_gate_hold(&switching->nodes[i].gate, err) !=
		    STATUS_OK)
			return error_wrap(err, "cannot pause writes");
	return STATUS_OK;
}

/* The fence of an import would be replaced, and its deadlines would show. */
static enum status
check_no_import(struct switching *switching, struct error *err)
{
	struct buffer list = {0};
	enum status status = node_fence_list(&switching->link, &list, err);
	struct slice rest = buffer_slice(&list);
	struct fence other;

	while (fence_decode(&rest, &other))
		if (other.kind == FENCE_IMPORT &&
		    fence_overlaps(&other, &switching->fence))
			status = error_set(err, STATUS_INVALID,
			    "the node is still importing these keys; end that "
			    "with its cutover, or with %s",
			    ADVICE("import --finish"));
	buffer_deinit(&list);
	return status;
}

/* The pause makes Redis clients wait. The fence also covers all others. */
static enum status
set_fence(struct switching *switching, bool is_fenced, struct error *err)
{
	enum status status;

	if (switching->is_fenced == is_fenced)
		return STATUS_OK;
	status = node_fence_change(&switching->link,
	    is_fenced ? FRAME_FENCE_RAISE : FRAME_FENCE_REMOVE,
	    &switching->fence, err);
	switching->is_fenced = is_fenced || status != STATUS_OK;
	return status;
}

static void
release(struct switching *switching)
{
	struct error err;

	for (size_t i = 0; i < switching->count; i++)
		if (write_gate_let_go(&switching->nodes[i].gate, &err) !=
		    STATUS_OK)
			import_print(
			    "cannot resume writes on the node now; they "
			    "resume automatically within %d ms: %s",
			    WRITE_GATE_HOLD_MS, err.text);
}

static void
reopen(struct switching *switching)
{
	struct error err;

	if (set_fence(switching, false, &err) != STATUS_OK &&
	    failover_is_passing(err.code))
		kvctl_warn(
		    "the node may still refuse writes (%s); %s ends that",
		    err.text, ADVICE("import --finish"));
	release(switching);
}

/* Continues the export while writes are paused. */
static enum status
step(struct switching *switching, struct error *err)
{
	bool is_current;

	if (hold(switching, err) != STATUS_OK ||
	    export_run_step(switching->run, &is_current, err) != STATUS_OK)
		return err->code;
	return kvctl_is_interrupted()
	    ? error_set(err, STATUS_SHUTDOWN, "interrupted")
	    : STATUS_OK;
}

/*
 * Exports all remaining writes. Writes that were in flight at the pause may
 * still complete, so this repeats until no new one has arrived.
 */
static enum status
take_rest(struct switching *switching, struct error *err)
{
	const struct redis_export_stats *figures = &switching->run->figures;
	uint64_t end_ms = moment_ms() + REST_MS;
	uint64_t wanted;
	uint64_t sequence = 0;

	do {
		wanted = sequence;
		if (read_sequence(switching->nodes->source.client, &sequence,
			err) != STATUS_OK)
			return err->code;
		while (figures->sequence < sequence || figures->is_copying) {
			if (step(switching, err) != STATUS_OK)
				return err->code;
			if (moment_ms() > end_ms)
				return error_set(err, STATUS_TIMEOUT,
				    "the last writes take longer than %d ms to "
				    "send",
				    REST_MS);
		}
	} while (wanted != sequence);
	if (redis_export_definitions(switching->run->export, err) != STATUS_OK)
		return err->code = STATUS_TIMEOUT;
	switching->run->figures = redis_export_stats(switching->run->export);
	if (figures->refused > 0)
		return error_set(err, STATUS_INVALID,
		    "the Redis has refused %" PRIu64 " values",
		    figures->refused);
	if (redis_export_save(switching->run->export, err) == STATUS_OK)
		return STATUS_OK;
	/* It has to be sent again. */
	return err->code = STATUS_TIMEOUT;
}

/* Has the node wait, with everything at the Redis. */
static enum status
stand_still(struct switching *switching, struct error *err)
{
	const struct redis_export_stats *figures = &switching->run->figures;
	enum status status = STATUS_TIMEOUT;
	bool is_current;

	for (int i = 0; i < TRIES_MAX && status == STATUS_TIMEOUT; i++) {
		uint64_t calm_ms = moment_ms() + CALM_MS;

		do {
			if (export_run_step(switching->run, &is_current, err) !=
			    STATUS_OK)
				return err->code;
		} while (!kvctl_is_interrupted() &&
		    (figures->is_copying ||
			(figures->behind_ms > BEHIND_MS &&
			    moment_ms() < calm_ms)));
		status = hold(switching, err);
		if (status == STATUS_OK)
			status = set_fence(switching, true, err);
		if (status == STATUS_OK)
			status = take_rest(switching, err);
		if (status != STATUS_OK)
			reopen(switching);
	}
	return status;
}

/* Waits until clients were led to the Redis; OK if they were. */
static enum status
await_clients(struct switching *switching, struct error *err)
{
	struct switch_question question;
	uint64_t evicted;

	if (redis_export_count_evicted(switching->run->export, &evicted, err) !=
	    STATUS_OK)
		return err->code;
	/* A full cache always evicts, and must still be able to go back. */
	if (evicted > 0)
		kvctl_shortfall("the Redis has evicted %" PRIu64
				" keys during the export (maxmemory)",
		    evicted);
	import_print(
	    "now: the Redis has everything, and writes at the node are paused");
	switch_question_ask(&question, switching->run->kvctl);
	if (question.command == NULL && !question.is_answered)
		import_print(
		    "point your clients to the Redis, then type go, or back to "
		    "cancel");
	/* Nothing more is sent, because clients may write to the Redis now. */
	while (switch_question_look(&question, kvctl_is_interrupted(), err) ==
	    STATUS_OK) {
		if (question.is_answered)
			return STATUS_OK;
		/* If the pause ends, the fence refuses the waiting writes. */
		(void)hold(switching, err);
		sleep_ms(ANSWER_POLL_MS);
	}
	return err->code;
}

static void
describe_fence(struct switching *switching)
{
	const struct redis_export_options *options = switching->run->options;
	bool is_all = options->database < 0;

	buffer_append_prefix_end(&switching->keys_end, options->prefix);
	switching->fence = (struct fence){.kind = FENCE_EXPORT,
	    .flags = is_all && options->prefix.size == 0
		? FENCE_COVERS_LIBRARIES
		: 0,
	    .first_database = is_all ? 0 : (uint8_t)options->database,
	    .last_database = is_all ? DATABASE_MAX : (uint8_t)options->database,
	    .keys = {options->prefix, buffer_slice(&switching->keys_end)}};
}

static void
finish(struct switching *switching)
{
	uint64_t waited_ms = moment_ms() - switching->nodes->gate.closed_ms;
	struct error err;

	release(switching);
	if (redis_export_forget(switching->run->export, &err) != STATUS_OK)
		kvctl_note("the key " EXPORT_KEY " remains in the Redis: %s",
		    err.text);
	import_print(
	    "switched: writes waited for %" PRIu64
	    " ms, and the node refuses them from now on; %s undoes that",
	    waited_ms, ADVICE("import --finish"));
}

enum exit_code
export_switch(struct export_run *run)
{
	const struct failover *nodes = node_client_nodes(run->kvctl);
	struct switching switching = {.run = run,
	    .nodes =
		mem_new_array(nodes->endpoint_count, sizeof(*switching.nodes)),
	    .count = nodes->endpoint_count};
	struct error err;
	enum status status;

	for (size_t i = 0; i < switching.count; i++) {
		struct node_gate *node = &switching.nodes[i];

		*node = (struct node_gate){nodes->options,
		    {.node = &node->options}, {.source = &node->source}};
		node->options.endpoint = nodes->endpoints[i];
	}
	failover_init_like(&switching.link.nodes, nodes);
	describe_fence(&switching);
	kvctl_catch_signals();
	status = check_no_import(&switching, &err);
	if (status == STATUS_OK)
		status = stand_still(&switching, &err);
	if (status == STATUS_OK)
		status = await_clients(&switching, &err);
	if (status == STATUS_OK)
		finish(&switching);
	else
		reopen(&switching);
	node_link_deinit(&switching.link);
	buffer_deinit(&switching.keys_end);
	for (size_t i = 0; i < switching.count; i++)
		redis_source_deinit(&switching.nodes[i].source);
	mem_free(switching.nodes);
	return status == STATUS_OK
	    ? EXIT_DONE
	    : kvctl_say(EXIT_REFUSED,
		  "the cutover is cancelled, and the node accepts writes "
		  "again: %s. Run the same command to retry",
		  err.text);
}

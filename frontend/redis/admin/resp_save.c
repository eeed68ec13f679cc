#include "frontend/redis/admin/resp_save.h"

#include "common/base/arithmetic.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/os/clock.h"
#include "common/worker/settings.h"
#include "frontend/core/session/identity.h"
#include "frontend/redis/admin/save_request.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/redis/server/resp_server.h"
#include "frontend/redis/server/resp_state.h"

/* How long INFO reports a refusal. Without a saver nothing else clears it. */
#define REFUSAL_SHOWN_MS 3600000

#define NO_FILE_REPLY                                                         \
	"-ERR there is nothing to save: writes are persisted automatically; " \
	"use `kvctl checkpoint DIR` to make a copy for a backup, or set "     \
	"backup.rdb_file\r\n"
#define NO_AOF_REPLY                                                       \
	"-ERR there is no append only file: the space of overwritten and " \
	"deleted data is reclaimed automatically\r\n"

/* Returns NULL if the node writes no RDB file. */
static const char *
find_file(const struct settings *settings)
{
	return settings != NULL
	    ? settings_string_or(settings, CONFIG_RDB_FILE, NULL)
	    : NULL;
}

static struct save_state
read_state(const struct settings *settings)
{
	return find_file(settings) == NULL
	    ? (struct save_state){0}
	    : save_state_read(settings_string(settings, CONFIG_RUNTIME_DIR),
		  settings_string(settings, CONFIG_DATA_DIR));
}

/* The time changes when a save ends, although the file is renamed before. */
static uint64_t
find_time_s(const struct settings *settings, const struct save_state *state)
{
	if (settings == NULL)
		return 0;
	return save_is_running(state)
	    ? state->previous_s
	    : save_time_s(find_file(settings),
		  settings_string(settings, CONFIG_DATA_DIR));
}

static bool
is_recent(uint64_t refused_ms)
{
	return clock_wall_ms(&clock_system) - refused_ms < REFUSAL_SHOWN_MS;
}

static uint64_t
count_changes(const struct resp_call *call, const struct save_state *state)
{
	struct view_reader *reader = resp_of(call)->tcp->front->reader;
	const char *path = find_file(call->server->settings);

	return path != NULL
	    ? save_count_changes(state, path, view_reader_sequence(reader))
	    : 0;
}

struct resp_save_status
resp_save_status_of(const struct resp_call *call)
{
	const struct resp_server *server = resp_server_of(call);
	struct save_state state = read_state(call->server->settings);

	return (struct resp_save_status){
	    .is_running = save_is_running(&state),
	    .has_failed = state.phase == SAVE_FAILED ||
		state.phase == SAVE_RUNNING_AFTER_FAILURE ||
		(server->save_refused_ms > state.started_ms &&
		    is_recent(server->save_refused_ms)),
	    .has_rewrite_failed = is_recent(server->rewrite_refused_ms),
	    .time_s = find_time_s(call->server->settings, &state),
	    .change_count = count_changes(call, &state),
	    .save_count = state.save_count,
	    .last_duration_s =
		state.save_count > 0 ? (int64_t)(state.duration_ms / 1000) : -1,
	    .running_s = save_is_running(&state)
		? (int64_t)(u64_excess(clock_wall_ms(&clock_system),
				state.started_ms) /
		      1000)
		: -1,
	};
}

enum answer
resp_run_lastsave(struct resp_call *call)
{
	struct save_state state = read_state(call->server->settings);

	resp_write_integer(
	    call->out, (int64_t)find_time_s(call->server->settings, &state));
	return ANSWER_REPLIED;
}

void
resp_part_save_refused(struct resp_server *server,
    const struct slice *arguments, uint32_t count, struct buffer *out)
{
	server->save_refused_ms = clock_wall_ms(&clock_system);
}

void
resp_part_rewrite_refused(struct resp_server *server,
    const struct slice *arguments, uint32_t count, struct buffer *out)
{
	server->rewrite_refused_ms = clock_wall_ms(&clock_system);
}

/* Replies with the error after every worker has noted the refusal for INFO. */
static enum answer
refuse_on_all_workers(
    struct resp_call *call, resp_part *part, const char *reply)
{
	size_t mark = buffer_size(call->out);

	if (resp_server_broadcast(call, part, NULL, 0) == ANSWER_WAITS)
		return ANSWER_WAITS;
	call->out->end = call->out->start + mark;
	buffer_append_slice(call->out, slice_of_string(reply));
	return ANSWER_REPLIED;
}

/* A transaction cannot wait. Its own writes are applied by now. */
static enum answer
schedule_save(struct resp_call *call)
{
	if (!save_request_schedule(call->identity->session))
		return refuse_on_all_workers(
		    call, resp_part_save_refused, SAVE_DOWN_REPLY);
	resp_write_simple(call->out, "Background saving scheduled");
	return ANSWER_REPLIED;
}

/* Returns the saver's reply; empty while the command must wait. */
static struct slice
ask_saver(struct resp *resp, enum save_kind kind)
{
	if (resp->save == NULL) {
		/* The file must have the client's earlier writes. */
		if (resp->session->writes.count > 0)
			return SLICE_EMPTY;
		resp->task.is_started = true;
		resp->save = save_request_start(resp->session, kind);
	}
	return save_request_reply(resp->save);
}

const char *
resp_save_file(const struct resp_call *call)
{
	return find_file(call->server->settings);
}

bool
resp_save_may_wait(const struct resp_call *call)
{
	return call->identity->session != NULL && resp_may_wait(resp_of(call));
}

bool
resp_save_await(struct resp_call *call, struct slice *reply)
{
	*reply = resp_save_file(call) != NULL
	    ? ask_saver(resp_of(call), SAVE_FOREGROUND)
	    : slice_of_string(NO_FILE_REPLY);
	return reply->size > 0;
}

static enum answer
request_save(struct resp_call *call, enum save_kind kind)
{
	struct slice reply;
	struct resp *resp;

	/* The caller expects a file to copy, so "OK" would be misleading. */
	if (find_file(call->server->settings) == NULL)
		return refuse_on_all_workers(
		    call, resp_part_save_refused, NO_FILE_REPLY);
	resp = resp_of(call);
	if (!resp_may_wait(resp))
		return schedule_save(call);
	reply = ask_saver(resp, kind);
	if (reply.size == 0)
		return ANSWER_WAITS;
	if (slice_equal(reply, slice_of_string(SAVE_DOWN_REPLY)))
		return refuse_on_all_workers(
		    call, resp_part_save_refused, SAVE_DOWN_REPLY);
	buffer_append_slice(call->out, reply);
	return ANSWER_DONE;
}

enum answer
resp_run_save(struct resp_call *call)
{
	if (call->identity->session != NULL && !resp_may_wait(resp_of(call)))
		return refuse_on_all_workers(call, resp_part_save_refused,
		    "-ERR SAVE cannot run in a transaction: use BGSAVE\r\n");
	return request_save(call, SAVE_FOREGROUND);
}

/* SCHEDULE makes Redis wait for a rewrite of its AOF, and none runs here. */
enum answer
resp_run_bgsave(struct resp_call *call)
{
	if (call->count > 2 ||
	    (call->count == 2 && !resp_is_word(call->arguments[1], "schedule")))
		return resp_refuse(call, RESP_ERROR_SYNTAX);
	return request_save(call, SAVE_BACKGROUND);
}

enum answer
resp_run_bgrewriteaof(struct resp_call *call)
{
	return refuse_on_all_workers(
	    call, resp_part_rewrite_refused, NO_AOF_REPLY);
}

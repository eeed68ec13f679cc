#include "storaged/service/service.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/failure_timeout.h"
#include "common/base/mem.h"
#include "common/codec/integer.h"
#include "common/codec/json_text.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/format_floor.h"
#include "common/ipc/adopt_message.h"
#include "common/ipc/ipc_server.h"
#include "common/protocols/workers/write_hold.h"
#include "common/log/log.h"
#include "common/loop/loop.h"
#include "common/engine/lsm/view/control.h"
#include "common/engine/lsm/view/view_path.h"
#include "common/os/clock.h"
#include "common/os/path.h"
#include "common/protocols/workers/script_batch.h"
#include "common/sequencer/sequencer.h"
#include "common/store/store_identity.h"
#include "common/store/store_layout.h"
#include "common/store/store_mark.h"
#include "common/worker/later_features.h"
#include "common/worker/settings.h"
#include "common/worker/worker.h"
#include "storaged/adoption/adoption.h"
#include "storaged/bootstrap/bootstrap.h"
#include "storaged/bootstrap/rewound.h"
#include "storaged/manifest/shard_files.h"
#include "storaged/service/checkpoint_request.h"
#include "storaged/service/linger.h"
#include "storaged/service/log_feed.h"
#include "storaged/service/remote_backup.h"
#include "storaged/service/store_floor.h"

#define TICK_MS 100

/* Requests in a group; more than the server hands over at a time. */
#define GROUP_MAX IPC_REQUESTS_MAX

/* Requests that wait for tables; they must not take the room of writes. */
#define WAITING_MAX 8

/* The last flush may take this fraction of the time for a stop. */
#define STOP_FLUSH_DIVISOR 3
/* A longer one would save less than it takes. */
#define STOP_FLUSH_MS_MAX failure_timeout(SILENCE_OF_WORKER, 10000)

struct service {
	struct worker *worker;
	struct engine *engine;
	struct ipc_server *server;
	bool has_marked_features; /* common/worker/later_features.h */
	struct loop_timer *tick;
	struct loop_timer *delay; /* running: writes wait for compaction */
	struct loop_watch *watch; /* of the engine's finished jobs */
	struct ipc_request *writes[GROUP_MAX];
	struct engine_request requests[GROUP_MAX];
	size_t write_count;
	struct linger linger;
	struct loop_timer *linger_timer;
	struct write_hold *hold;
	struct sequencer *sequencer; /* empty if `replicated` */
	struct loop_task sequencer_task;
	struct waiting {
		struct ipc_request *request;
		uint64_t sequence; /* to be in tables */
		bool settled; /* and nothing be left to compact */
	} waiting[WAITING_MAX];
	size_t waiting_count;
	uint64_t stop_sequence; /* to be in tables before the worker ends */
	uint64_t stop_by_ms; /* 0: no stop waits for that */
	struct checkpoint_request checkpoint;
	struct remote_backup *backup;
	struct store_floor floor; /* zeroed if `replicated` */
	bool replicated; /* writes come as APPLY, not as WRITE */
	struct error write_refusal; /* OK unless the node lacks its quorum */
	uint8_t store_id[16];
};

static void tick(struct service *service);
static void watch_engine(struct service *service);
static void add_status(struct service *service, struct buffer *json);

static void
reply_error(struct ipc_request *request, const struct error *err)
{
	ipc_request_reply(request, err->code, slice_of_string(err->text));
}

/* Lets the server refuse a rollback before it stops any worker. */
static void
mark_later_features(struct service *service)
{
	struct engine_log_state state;
	struct error ignored;

	if (service->has_marked_features)
		return;
	engine_log_state(service->engine, &state);
	service->has_marked_features =
	    (state.features & ~FEATURES_PREVIOUS) != 0 &&
	    store_mark_set(file_system_real(),
		settings_string(
		    worker_settings(service->worker), CONFIG_RUNTIME_DIR),
		LATER_FEATURES_NAME, &ignored) == STATUS_OK;
}

static enum status
commit_group(struct service *service, size_t count, struct error *err)
{
	uint64_t begun_ns = clock_monotonic_ns(&clock_system);
	uint64_t before = engine_sequence(service->engine);
	enum status status = store_floor_write(
	    &service->floor, service->engine, service->requests, count, err);
	uint64_t now_ns = clock_monotonic_ns(&clock_system);

	loop_timer_stop(service->linger_timer);
	linger_end_group(&service->linger, now_ns - begun_ns,
	    engine_sequence(service->engine) - before, now_ns);
	return status;
}

/* Puts a write at this place of the next group. */
static void
insert_write(struct service *service, size_t place, struct ipc_request *request,
    struct slice payload)
{
	struct engine_request *slot = &service->requests[place];
	size_t later = service->write_count - place;
	struct buffer reply;

	CHECK(service->write_count < GROUP_MAX);
	reply = slot[later].reply;
	for (size_t i = service->write_count++; i > place; i--) {
		service->requests[i] = service->requests[i - 1];
		service->writes[i] = service->writes[i - 1];
	}
	/* The message is this process's own copy: it may be stamped. */
	*slot = (struct engine_request){
	    .batch = (uint8_t *)(uintptr_t)payload.data,
	    .batch_size = payload.size,
	    .reply = reply,
	};
	service->writes[place] = request;
}

/* The outcomes of scripts come first, since the scripts saw no other write. */
static void
insert_outcomes(struct service *service)
{
	struct sequenced_batch outcome;

	for (size_t i = 0; sequencer_take(service->sequencer, &outcome); i++)
		insert_write(service, i, outcome.owner, outcome.bytes);
}

static void
write_group(struct service *service)
{
	struct error err;
	size_t count;

	insert_outcomes(service);
	count = service->write_count;
	service->write_count = 0;
	if (count == 0)
		return;
	if (!service->replicated &&
	    commit_group(service, count, &err) != STATUS_OK) {
		worker_fail(service->worker, &err);
		return;
	}
	mark_later_features(service);
	for (size_t i = 0; i < count; i++) {
		struct engine_request *request = &service->requests[i];

		/* Those of a replicated log are answered one by one. */
		if (service->replicated &&
		    log_feed_apply(service->engine, request, &err) !=
			STATUS_OK) {
			worker_fail(service->worker, &err);
			return;
		}
		if (request->status == STATUS_OK)
			ipc_request_reply(service->writes[i], STATUS_OK,
			    buffer_slice(&request->reply));
		else
			reply_error(service->writes[i], &request->error);
		buffer_clear(&request->reply, 1 << 20);
	}
	sequencer_release(service->sequencer);
	if (!sequencer_is_empty(service->sequencer))
		loop_defer(
		    worker_loop(service->worker), &service->sequencer_task);
	/* A memtable that is full is flushed at once, not at the next tick. */
	if (engine_is_due(service->engine))
		tick(service);
}

/* Writes the group, unless it has to wait for a round of scripts. */
static void
advance(struct service *service)
{
	uint64_t sequence = engine_sequence(service->engine);

	if (!sequencer_advance(service->sequencer, sequence, sequence, true))
		write_group(service);
}

static void
on_delay(void *context)
{
	advance(context);
}

static void
on_turn_end(void *context)
{
	struct service *service = context;
	uint32_t delay_us = engine_delay_us(service->engine);
	uint64_t linger_ns;

	if ((service->write_count == 0 &&
		sequencer_is_empty(service->sequencer)) ||
	    loop_timer_is_running(service->delay))
		return;
	linger_ns = linger_delay_ns(
	    &service->linger, loop_now_ns(worker_loop(service->worker)));
	/* The writes of a round have had their delay before it. */
	if (sequencer_has_round(service->sequencer))
		advance(service);
	else if (delay_us > 0)
		loop_timer_start_ns(service->delay, (uint64_t)delay_us * 1000);
	else if (linger_ns > 0)
		loop_timer_start_ns(service->linger_timer, linger_ns);
	else
		advance(service);
}

static void
on_sequencer_change(void *context)
{
	struct service *service = context;

	loop_defer(worker_loop(service->worker), &service->sequencer_task);
}

/* Returns true if the sequencer has taken the write, which has scripts. */
static bool
add_scripts(
    struct service *service, struct ipc_request *request, struct slice payload)
{
	struct engine_log_state state;
	struct error ignored;
	struct batch batch;

	if (LIKELY(!script_batch_may_be(payload)))
		return false;
	/* Below the floor, the store may have no place for their replies. */
	engine_log_state(service->engine, &state);
	return format_floor_is_in(state.features) &&
	    batch_decode(payload, &batch, &ignored) == STATUS_OK &&
	    sequencer_add(service->sequencer, &batch, request);
}

static void
add_write(
    struct service *service, struct ipc_request *request, struct slice payload)
{
	struct batch_origin origin;
	struct error ignored;

	if (service->replicated || !add_scripts(service, request, payload))
		insert_write(service, service->write_count, request, payload);
	if (linger_is_active(&service->linger) &&
	    batch_decode_origin(payload, &origin, &ignored) == STATUS_OK)
		linger_add(&service->linger, u64_load(origin.writer));
}

/* A registration passes, or each frontend would retry it without end. */
static bool
is_refused(const struct service *service, struct slice batch)
{
	struct batch_origin origin;
	struct error ignored;

	return UNLIKELY(service->write_refusal.code != STATUS_OK) &&
	    batch_decode_origin(batch, &origin, &ignored) == STATUS_OK &&
	    origin.number > 0;
}

static void
add_hold(
    struct service *service, struct ipc_request *request, struct slice payload)
{
	write_hold_add(service->hold, request, payload);
	if (!write_hold_is_pending(service->hold))
		return;
	loop_timer_stop(service->delay);
	sequencer_abort(service->sequencer);
	write_group(service);
	write_hold_confirm(service->hold);
}

/* True if it has been answered. */
static bool
answer_waiting(struct service *service, const struct waiting *waiting)
{
	struct engine_status status;
	struct error outcome = {0};
	const char *trouble;

	engine_status(service->engine, &status);
	trouble = waiting->settled ? status.trouble : status.flush_trouble;
	if (trouble[0] != '\0')
		error_set(&outcome,
		    waiting->settled && status.disk_state != SPACE_OK
			? STATUS_NO_SPACE
			: STATUS_UNAVAILABLE,
		    "%s", trouble);
	else if (status.recovery_sequence < waiting->sequence ||
	    (waiting->settled && engine_busy(service->engine)))
		return false;
	else if (waiting->settled && status.compaction_lacks_bytes > 0)
		error_set(&outcome, STATUS_NO_SPACE,
		    "the disk has no room to compact all tables; free at least "
		    "%" PRIu64 " bytes, and try again",
		    status.compaction_lacks_bytes);
	else if (waiting->settled && status.has_left_linked_garbage)
		error_set(&outcome, STATUS_NO_SPACE,
		    "a checkpoint or backup shares tables by hard links, and "
		    "the "
		    "disk has no room to copy them; remove it, and try again");
	reply_error(waiting->request, &outcome);
	return true;
}

static void
continue_stop(struct service *service)
{
	struct engine_status status;

	engine_status(service->engine, &status);
	if (status.recovery_sequence < service->stop_sequence &&
	    status.flush_trouble[0] == '\0' &&
	    loop_now_ms(worker_loop(service->worker)) < service->stop_by_ms)
		return;
	service->stop_by_ms = 0;
	worker_stopped(service->worker);
}

static void
tick(struct service *service)
{
	struct error err;
	size_t kept = 0;

	if (engine_tick(service->engine, &err) != STATUS_OK) {
		worker_fail(service->worker, &err);
		return;
	}
	for (size_t i = 0; i < service->waiting_count; i++) {
		if (!answer_waiting(service, &service->waiting[i]))
			service->waiting[kept++] = service->waiting[i];
	}
	service->waiting_count = kept;
	checkpoint_request_poll(&service->checkpoint, service->engine);
	remote_backup_poll(service->backup, service->engine);
	if (service->stop_by_ms != 0)
		continue_stop(service);
}

static void
flush(struct service *service, struct ipc_request *request, enum ipc_type type)
{
	if (service->waiting_count == WAITING_MAX) {
		ipc_request_reply(request, STATUS_BUSY,
		    slice_of_string("too many flush requests are pending"));
		return;
	}
	service->waiting[service->waiting_count++] = (struct waiting){
	    .request = request,
	    .sequence = type == IPC_COMPACT
		? engine_request_compaction(service->engine)
		: engine_request_flush(service->engine),
	    .settled = type == IPC_COMPACT,
	};
	tick(service);
}

static void
refuse(struct service *service, struct ipc_request *request)
{
	struct error err;

	error_set(&err, STATUS_INVALID, "%s",
	    service->replicated
		? "this store applies a replicated log: writes go to the "
		  "replicator"
		: "this store is standalone, and has no replicated log");
	reply_error(request, &err);
}

static void
answer_state(struct service *service, struct ipc_request *request)
{
	struct buffer reply = {0};

	log_feed_state(service->engine, service->store_id, &reply);
	ipc_request_reply(request, STATUS_OK, buffer_slice(&reply));
	buffer_deinit(&reply);
}

/* Who waits for what an engine does that is about to be closed. */
static void
dismiss_waiting(struct service *service)
{
	struct error err;

	error_set(&err, STATUS_UNAVAILABLE,
	    "the store is installing a snapshot from another node");
	for (size_t i = 0; i < service->waiting_count; i++)
		reply_error(service->waiting[i].request, &err);
	service->waiting_count = 0;
	checkpoint_request_abort(&service->checkpoint, &err);
	remote_backup_abort(service->backup, &err);
}

/* Has the engine take over what the request, a TAKE, names. */
static enum status
adopt_tables(struct service *service, struct adopt_request *request,
    struct error *refusal, struct error *err)
{
	struct adopted_table *tables =
	    mem_new_array(request->table_count + 1, sizeof(*tables));
	char folder[ADOPT_FOLDER_BYTES_MAX + 1];
	struct adoption adoption = {
	    .folder = folder,
	    .source_id = request->source_id,
	    .tables = tables,
	    .applied_index = request->applied_index,
	    .applied_term = request->applied_term,
	};
	struct adopt_table table;
	enum status status;

	memcpy(folder, request->folder.data, request->folder.size);
	folder[request->folder.size] = '\0';
	while (adopt_request_next(request, &table))
		tables[adoption.table_count++] = (struct adopted_table){
		    table.source_number, table.seal, table.number};
	status = engine_adopt(&service->engine, &adoption, refusal, err);
	mem_free(tables);
	return status;
}

static void
take_over(struct service *service, struct ipc_request *request,
    struct adopt_request *adopt)
{
	struct error refusal;
	struct error err;

	dismiss_waiting(service);
	loop_watch_close(service->watch);
	service->watch = NULL;
	if (adopt_tables(service, adopt, &refusal, &err) != STATUS_OK) {
		worker_fail(service->worker, &err);
		return;
	}
	watch_engine(service);
	if (refusal.code == STATUS_OK)
		answer_state(service, request);
	else
		reply_error(request, &refusal);
}

static void
adopt(
    struct service *service, struct ipc_request *request, struct slice payload)
{
	struct adopt_request adopt;
	uint8_t first_bytes[sizeof(uint64_t)];
	uint64_t first;
	struct error err;

	if (adopt_request_decode(payload, &adopt, &err) != STATUS_OK) {
		reply_error(request, &err);
	} else if (adopt.step == ADOPT_TAKE) {
		take_over(service, request, &adopt);
	} else if (engine_reserve_numbers(service->engine, adopt.table_count,
		       &first, &err) != STATUS_OK) {
		reply_error(request, &err);
	} else {
		u64_store(first_bytes, first);
		ipc_request_reply(request, STATUS_OK,
		    slice_of(first_bytes, sizeof(first_bytes)));
	}
}

static void
suspect_table(
    struct service *service, struct ipc_request *request, struct slice payload)
{
	uint64_t number;

	if (!u64_take(&payload, &number)) {
		ipc_request_reply(request, STATUS_INVALID,
		    slice_of_string("the table number is missing"));
		return;
	}
	engine_suspect_table(service->engine, number);
	ipc_request_reply(request, STATUS_OK, SLICE_EMPTY);
}

static void
use_checkpoint(struct service *service, struct ipc_request *request,
    enum ipc_type type, struct slice payload)
{
	if (type == IPC_BACKUP)
		remote_backup_answer(
		    service->backup, service->engine, request, payload);
	else
		checkpoint_request_begin(
		    &service->checkpoint, service->engine, request, payload);
	tick(service);
}

static void
on_request(void *context, struct ipc_request *request, enum ipc_type type,
    struct slice payload)
{
	struct service *service = context;
	struct buffer json = {0};

	switch (type) {
	case IPC_WRITE:
	case IPC_APPLY:
		if (service->replicated != (type == IPC_APPLY))
			refuse(service, request);
		else if (is_refused(service, payload))
			reply_error(request, &service->write_refusal);
		else if (!write_hold_postpone(service->hold, request, payload))
			add_write(service, request, payload);
		break;
	case IPC_HOLD:
		if (service->replicated)
			refuse(service, request);
		else
			add_hold(service, request, payload);
		break;
	case IPC_STATE:
		/* Also of a store that stands alone: supervisor/plan/plan.h */
		answer_state(service, request);
		break;
	case IPC_CLUSTER:
		ipc_request_reply(request, STATUS_INVALID,
		    slice_of_string(
			"storaged does not handle cluster requests"));
		break;
	case IPC_ADOPT:
		if (service->replicated)
			adopt(service, request, payload);
		else
			refuse(service, request);
		break;
	case IPC_READ:
	case IPC_SCRIPT:
	case IPC_SEARCH:
	case IPC_SAVE:
	case IPC_SEQUENCE:
		refuse(service, request);
		break;
	case IPC_STATUS:
		add_status(service, &json);
		ipc_request_reply(request, STATUS_OK, buffer_slice(&json));
		buffer_deinit(&json);
		break;
	case IPC_FLUSH:
	case IPC_COMPACT:
		flush(service, request, type);
		break;
	case IPC_CHECKPOINT:
	case IPC_BACKUP:
		use_checkpoint(service, request, type, payload);
		break;
	case IPC_DAMAGE:
		suspect_table(service, request, payload);
		break;
	case IPC_FORMAT:
		ipc_request_reply(request, STATUS_OK, slice_of("\1", 1));
		break;
	case IPC_HELLO:
		/* The server answers this one itself. */
		CHECK(type != IPC_HELLO);
	}
}

static void
on_tick(void *context)
{
	struct service *service = context;

	loop_timer_start(service->tick, TICK_MS);
	tick(service);
	mark_later_features(service);
}

static void
on_jobs_done(void *context, unsigned ready)
{
	tick(context);
}

static void
watch_engine(struct service *service)
{
	service->watch = loop_watch_create(worker_loop(service->worker),
	    engine_descriptor(service->engine), on_jobs_done, service);
	loop_watch_set(service->watch, LOOP_READ);
}

/* Of a node that is in no cluster yet. */
static enum status
open_forming(struct service *service, const struct engine_options *options,
    struct error *err)
{
	struct engine_options forming = *options;

	forming.keeps_tables = true;
	return bootstrap_prepare(options, err) == STATUS_OK
	    ? engine_open(&forming, &service->engine, err)
	    : err->code;
}

/* Readers begin anew, too: they would wait for the sequences of that store. */
static void
put_diverged_aside(const struct engine_options *options)
{
	char control[PATH_BYTES_MAX];
	char reserve[PATH_BYTES_MAX];
	char runtime[PATH_BYTES_MAX];
	char path[PATH_BYTES_MAX];
	struct error err;

	if (adoption_put_diverged_aside(file_system_real(),
		options->data_directory, options->shard, path,
		&err) != STATUS_OK) {
		if (err.code != STATUS_NOT_FOUND)
			log_event(LOG_ERROR, "store_not_put_aside",
			    "reason=\"%s\"", err.text);
		return;
	}
	log_event(LOG_ERROR, "store_put_aside",
	    "path=%s text=\"this store has acknowledged writes that the "
	    "cluster lacks: 'kvctl db dump %s' shows them; remove it when it "
	    "is no longer needed. The node copies the cluster's data\"",
	    path, path);
	store_path(runtime, options->runtime_directory, options->shard, "");
	path_join(control, runtime, VIEW_CONTROL_NAME);
	(void)!path_remove(file_system_real(), control, &err);
	store_path(reserve, path, options->shard, "reserve");
	(void)!path_remove(file_system_real(), reserve, &err);
}

/* What a replica cannot open, the others have. */
static enum status
open_engine(struct service *service, const struct engine_options *options,
    struct error *err)
{
	enum status status;
	char path[PATH_BYTES_MAX];
	struct error other;

	if (settings_has(worker_settings(service->worker), DERIVED_FORMING) &&
	    !store_is_member(options->data_directory))
		return open_forming(service, options, err);
	if (rewound_prepare(options, err) != STATUS_OK)
		return err->code;
	if (options->replicated)
		put_diverged_aside(options);
	status = engine_open(options, &service->engine, err);
	if (status != STATUS_CORRUPT || !options->replicated)
		return status;
	if (adoption_put_aside(file_system_real(), options->data_directory,
		options->shard, path, &other) != STATUS_OK) {
		log_event(LOG_ERROR, "store_not_put_aside", "reason=\"%s\"",
		    other.text);
		return status;
	}
	log_event(LOG_ERROR, "store_put_aside",
	    "path=%s reason=\"%s\" text=\"the node starts with an empty store, "
	    "and catches up from the log and the other nodes\"",
	    path, err->text);
	return engine_open(options, &service->engine, err);
}

/* In a cluster, the replicator orders the scripts. */
static void
open_sequencer(struct service *service, const char *socket_path)
{
	const struct settings *settings = worker_settings(service->worker);
	struct sequencer_options options = {
	    .runtime_directory = settings_string(settings, CONFIG_RUNTIME_DIR),
	    .storaged = socket_path,
	    .databases =
		(unsigned)settings_u64_or(settings, CONFIG_DATABASES, 1),
	    .hold_ms = SEQUENCER_HOLD_MS,
	    .silence_ms = SEQUENCER_SILENCE_MS,
	    .on_change = on_sequencer_change,
	    .context = service,
	};

	if (!service->replicated)
		options.worker_count = (unsigned)settings_u64_or(
		    settings, DERIVED_SCRIPT_PROCESSES, 0);
	service->sequencer_task =
	    (struct loop_task){.run = on_turn_end, .context = service};
	service->sequencer =
	    sequencer_create(worker_loop(service->worker), &options);
}

static enum status
start(struct service *service, const struct engine_options *options,
    const char *socket_path, struct error *err)
{
	struct loop *loop = worker_loop(service->worker);
	struct ipc_server_options server = {
	    .path = socket_path,
	    .on_request = on_request,
	    .on_turn_end = on_turn_end,
	    .context = service,
	};

	if (open_engine(service, options, err) != STATUS_OK)
		return err->code;
	if (!service->replicated)
		service->floor = store_floor_make(service->engine);
	mark_later_features(service);
	service->tick = loop_timer_create(loop, on_tick, service);
	service->delay = loop_timer_create(loop, on_delay, service);
	service->linger_timer = loop_timer_create(loop, on_delay, service);
	service->hold = write_hold_create(loop, NULL, NULL);
	open_sequencer(service, socket_path);
	watch_engine(service);
	loop_timer_start(service->tick, TICK_MS);
	return ipc_server_create(loop, &server, &service->server, err);
}

enum status
service_create(struct worker *worker, const struct engine_options *options,
    const char *socket_path, struct service **out, struct error *err)
{
	struct service *service = mem_new(sizeof(*service));

	*out = NULL;
	service->worker = worker;
	service->backup = remote_backup_create(worker_loop(worker),
	    settings_string(worker_settings(worker), CONFIG_DATA_DIR));
	service->replicated = options->replicated;
	if (options->is_read_only)
		error_set(&service->write_refusal, STATUS_NOT_LEADER, "%s",
		    settings_string(
			worker_settings(worker), DERIVED_WRITE_REFUSAL));
	memcpy(service->store_id, options->store_id, sizeof(service->store_id));
	if (start(service, options, socket_path, err) != STATUS_OK) {
		service_close(service);
		return err->code;
	}
	*out = service;
	return STATUS_OK;
}

/* Returns the version of the rules by which the next write is applied. */
static enum apply_version
apply_version(const struct service *service)
{
	struct engine_log_state state;

	engine_log_state(service->engine, &state);
	if (service->floor.is_due)
		return service->floor.version;
	return format_floor_apply_version(state.features);
}

/* Appends a JSON object that tells how the store is. */
static void
add_status(struct service *service, struct buffer *json)
{
	static const char *const writes[] = {
	    [CONTROL_WRITES_OK] = "taken",
	    [CONTROL_WRITES_DELAYED] = "delayed",
	    [CONTROL_WRITES_READ_ONLY] = "refused",
	    [CONTROL_WRITES_DOWN] = "down",
	    [CONTROL_WRITES_DELETES_ONLY] = "deletes_only",
	};
	struct engine_status status;

	engine_status(service->engine, &status);
	buffer_printf(json,
	    "{\"sequence\":%" PRIu64 ",\"recovery_sequence\":%" PRIu64
	    ",\"store_clock_ms\":%" PRIu64 ",\"memtables\":%zu"
	    ",\"memtable_bytes\":%" PRIu64 ",\"tables\":%zu"
	    ",\"table_bytes\":%" PRIu64 ",\"compaction_debt_bytes\":%" PRIu64
	    ",\"disk_free_bytes\":%" PRIu64 ",\"disk_reserve_bytes\":%" PRIu64
	    ",\"disk_state\":\"%s\",\"writes\":\"%s\",\"writers\":%zu"
	    ",\"compacting\":%s,\"counting\":%s,\"levels\":[",
	    status.sequence, status.recovery_sequence, status.store_clock_ms,
	    status.memtable_count, status.memtable_bytes, status.table_count,
	    status.table_bytes, status.compaction_debt_bytes,
	    status.disk_free_bytes, status.disk_reserve_bytes,
	    status.disk_state, writes[status.write_state], status.writer_count,
	    engine_busy(service->engine) ? "true" : "false",
	    engine_is_counting(service->engine) ? "true" : "false");
	for (unsigned i = 0; i < ENGINE_LEVEL_COUNT; i++)
		buffer_printf(json, "%s{\"tables\":%zu,\"bytes\":%" PRIu64 "}",
		    i == 0 ? "" : ",", status.levels[i].tables,
		    status.levels[i].bytes);
	buffer_printf(
	    json, "]%s", status.has_fences ? ",\"has_fences\":true" : "");
	buffer_printf(json,
	    ",\"apply_version\":%d,\"apply_version_max\":%d"
	    ",\"entry_checksums\":true,\"old_format_tables\":%zu"
	    ",\"scrub\":{\"rounds\":%" PRIu64 ",\"round_bytes\":%" PRIu64
	    ",\"done_bytes\":%" PRIu64 ",\"errors\":%" PRIu64
	    ",\"damaged_tables\":%zu,\"damage\":",
	    (int)apply_version(service), APPLY_VERSION_NEWEST,
	    status.old_table_count, status.scrub.rounds,
	    status.scrub.round_bytes, status.scrub.done_bytes,
	    status.scrub.error_count, status.scrub.damaged_tables);
	json_text_append(json, slice_of_string(status.scrub.damage));
	buffer_printf(json, "},\"databases\":");
	engine_append_databases(service->engine, json);
	if (!service->replicated)
		buffer_printf(json, ",\"standalone\":true");
	if (service->write_refusal.code != STATUS_OK)
		json_member_text(
		    json, "write_refusal", service->write_refusal.text);
	buffer_append_byte(json, '}');
}

void
service_stop(struct service *service)
{
	struct worker *worker = service->worker;
	uint64_t stop_ms =
	    settings_u64(worker_settings(worker), DERIVED_STOP_MS);

	if (!engine_replays_slowly(service->engine)) {
		worker_stopped(worker);
		return;
	}
	service->stop_by_ms = loop_now_ms(worker_loop(worker)) +
	    u64_min(stop_ms / STOP_FLUSH_DIVISOR, STOP_FLUSH_MS_MAX);
	service->stop_sequence = engine_request_flush(service->engine);
	tick(service);
}

void
service_close(struct service *service)
{
	struct error err;

	if (service == NULL)
		return;
	ipc_server_close(service->server);
	write_hold_close(service->hold);
	sequencer_close(service->sequencer);
	loop_task_cancel(
	    worker_loop(service->worker), &service->sequencer_task);
	remote_backup_close(service->backup);
	loop_timer_close(service->tick);
	loop_timer_close(service->delay);
	loop_timer_close(service->linger_timer);
	loop_watch_close(service->watch);
	if (engine_close(service->engine, &err) != STATUS_OK)
		log_event(LOG_ERROR, "close_failed", "error=\"%s\"", err.text);
	for (size_t i = 0; i < GROUP_MAX; i++)
		buffer_deinit(&service->requests[i].reply);
	mem_free(service);
}

#include "workers/exporter/node_probe.h"

#include <string.h>

#include "common/base/mem.h"
#include "common/base/version.h"
#include "common/ipc/index_status.h"
#include "common/log/log.h"
#include "common/engine/lsm/view/view_path.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/os/bus_guard.h"
#include "common/os/clock.h"
#include "common/os/path.h"
#include "common/os/small_file.h"
#include "common/os/time_note.h"
#include "common/engine/quota/access_log.h"
#include "common/engine/quota/usage_page.h"
#include "common/store/backup_status.h"
#include "common/store/crash_record.h"
#include "common/store/store_layout.h"
#include "common/worker/reload_trial.h"
#include "workers/exporter/health.h"
#include "workers/exporter/history.h"
#include "workers/exporter/outage.h"
#include "workers/exporter/shard_source.h"

struct node_probe {
	struct node_probe_options options;
	char control_path[PATH_BYTES_MAX];
	struct view_reader *reader;
	struct node_worker *workers;
	struct history *history;
	struct buffer cluster; /* what the state's view of it borrows */
	struct shard_source shards;
	struct usage_reader usage;
	struct access_log *access_log;
	struct database_figures databases[SHARED_LIMIT];
	struct outage outage;
	struct node_state state;
};

static void resume_outage(struct node_probe *probe);

/* Workers whose segments cannot be read are left out. */
static void
segments_open(
    struct node_probe *probe, const struct node_probe_options *options)
{
	for (size_t i = 0; i < options->segment_count; i++) {
		struct metrics_segment *segment;
		struct error err;

		if (metrics_segment_open(options->segment_fds[i], false,
			&segment, &err) != STATUS_OK) {
			log_event(LOG_WARN, "worker_not_seen",
			    "segment=%zu reason=\"%s\"", i, err.text);
			continue;
		}
		probe->workers[probe->state.worker_count++].segment = segment;
	}
}

struct node_probe *
node_probe_open(const struct node_probe_options *options)
{
	struct view_reader_options reader = {
	    .runtime_directory = options->runtime_directory,
	    .data_directory = options->data_directory,
	    .shard = STORE_ONLY_SHARD,
	    .clock = options->clock,
	    .cache_bytes = 0, /* few blocks are ever read */
	};
	struct node_probe *probe = mem_new(sizeof(*probe));
	char folder[PATH_BYTES_MAX];

	probe->options = *options;
	store_path(folder, options->runtime_directory, STORE_ONLY_SHARD, "");
	path_join(probe->control_path, folder, VIEW_CONTROL_NAME);
	probe->workers = mem_new_array(
	    options->segment_count + 1, sizeof(struct node_worker));
	probe->history = history_create();
	probe->state = (struct node_state){
	    .version = KVSTORE_VERSION,
	    .node_id = options->node_id,
	    .store_id = options->store_id,
	    .http_address = options->http_address,
	    .workers = probe->workers,
	    .databases = probe->databases,
	    .history = probe->history,
	    .groups = options->groups,
	    .slots = options->slots,
	};
	probe->shards = (struct shard_source){
	    .runtime_directory = options->runtime_directory,
	    .is_enabled = options->has_shards,
	    .instance_id = options->instance_id,
	};
	bus_guard_install();
	probe->reader = view_reader_create(&reader);
	usage_reader_init(&probe->usage, options->runtime_directory);
	probe->access_log = access_log_open(options->runtime_directory);
	segments_open(probe, options);
	resume_outage(probe);
	return probe;
}

/* "http-0" is number 0 of role http; "exporter" has no number. */
static void
name_split(struct node_worker *worker)
{
	const char *name = worker->worker.name;
	const char *dash = strrchr(name, '-');

	if (dash == NULL)
		dash = name + strlen(name);
	memcpy(worker->role, name, (size_t)(dash - name));
	worker->role[dash - name] = '\0';
	worker->number = *dash == '-' ? dash + 1 : dash;
}

/* What they count, and whether they are up. */
static void
look_at_workers(const struct node_probe *probe)
{
	for (size_t i = 0; i < probe->state.worker_count; i++) {
		struct node_worker *worker = &probe->workers[i];

		metrics_segment_refresh(
		    worker->segment, probe->options.runtime_directory);
		metrics_segment_worker(worker->segment, &worker->worker);
		name_split(worker);
	}
}

/* Needs look_at_workers(). */
static void
look_at_requests(struct node_probe *probe)
{
	const char *folder = probe->options.runtime_directory;
	uint64_t now_ms = clock_monotonic_ms(probe->options.clock);
	struct node_state *state = &probe->state;
	struct crash_record crash;

	state->requests = (struct health_survey){0};
	for (size_t i = 0; i < state->worker_count; i++) {
		const struct metrics_worker *worker = &probe->workers[i].worker;
		struct health_record record;

		if (worker->up &&
		    health_page_read(folder, worker->name, &record))
			health_survey_add(
			    &state->requests, worker->name, &record, now_ms);
	}
	state->is_in_crash_loop =
	    crash_record_read(folder, &crash) && crash.report[0] != '\0';
}

/*
 * After a cold start, a member takes no traffic until it has caught up. An
 * upgrade marks a member's runtime directory. In a restart, the exporter's
 * segment still describes the previous process, or counts the restart. A single
 * node has no mark, and at any start its clients only wait for the frontends.
 */
static void
resume_outage(struct node_probe *probe)
{
	bool has_predecessor =
	    reload_trial_is_pending(probe->options.runtime_directory);

	look_at_workers(probe);
	for (size_t i = 0; i < probe->state.worker_count; i++) {
		const struct metrics_worker *worker = &probe->workers[i].worker;

		if (strcmp(probe->workers[i].role, ROLE_EXPORTER) == 0)
			has_predecessor |= worker->up || worker->restarts > 0;
	}
	probe->state.now_ms = clock_wall_ms(probe->options.clock);
	if (has_predecessor || !health_has_role(&probe->state, ROLE_REPLICATOR))
		outage_resume(&probe->outage, &probe->state,
		    clock_monotonic_ms(probe->options.clock));
}

static void
update_outage(struct node_probe *probe)
{
	outage_update(&probe->outage, &probe->state,
	    clock_monotonic_ms(probe->options.clock), probe->options.hold_ms);
}

struct control_look {
	const struct control *control;
	struct control_state *out;
};

static enum status
control_read(void *context, struct error *err)
{
	const struct control_look *look = context;

	control_load(look->control, look->out);
	return STATUS_OK;
}

/* Opened anew each time: a damaged block is replaced by another file. */
static enum status
look_at_control(const struct node_probe *probe, struct control_state *out,
    struct error *err)
{
	struct control *control;
	struct control_look look = {.out = out};
	enum status status =
	    control_open(probe->control_path, STORE_ONLY_SHARD, &control, err);

	*out = (struct control_state){.write_state = CONTROL_WRITES_DOWN};
	if (status != STATUS_OK)
		return status;
	look.control = control;
	status = bus_guard_run(control_read, &look, err);
	control_close(control);
	return status;
}

static void
look_at_store(struct node_probe *probe, struct node_store *store)
{
	*store = (struct node_store){0};
	/* A failure leaves its status in the error. */
	if (look_at_control(probe, &store->control, &store->control_error) !=
	    STATUS_OK)
		error_wrap(&store->control_error, "control block");
	if (view_reader_idle_refresh(probe->reader, &store->view_error) ==
	    STATUS_OK)
		store->key_estimate = view_reader_key_estimate(
		    probe->reader, SLICE_EMPTY, SLICE_EMPTY);
	view_reader_rest(probe->reader);
}

static void
forget_indexes(struct node_indexes *indexes)
{
	buffer_deinit(&indexes->summary);
	buffer_deinit(&indexes->metrics);
	buffer_deinit(&indexes->problem);
}

static void
read_indexes(const struct node_probe *probe, struct node_indexes *out)
{
	const char *folder = probe->options.runtime_directory;
	bool is_up = false;

	for (size_t i = 0; i < probe->state.worker_count; i++)
		if (strcmp(probe->workers[i].role, ROLE_INDEXER) == 0)
			is_up = probe->workers[i].worker.up;
	forget_indexes(out);
	out->is_known = is_up && !probe->state.requests.indexer_hangs &&
	    index_status_read(folder, INDEX_STATUS_SUMMARY, &out->summary) &&
	    index_status_read(folder, INDEX_STATUS_METRICS, &out->metrics) &&
	    index_status_read(folder, INDEX_STATUS_PROBLEM, &out->problem);
}

void
node_probe_set_certificate_end(struct node_probe *probe, uint64_t end_s)
{
	probe->state.certificate_end_s = end_s;
}

void
node_probe_set_hold(struct node_probe *probe, uint64_t hold_ms)
{
	probe->options.hold_ms = hold_ms;
}

const struct node_state *
node_probe_look(struct node_probe *probe)
{
	struct node_state *state = &probe->state;

	state->now_ms = clock_wall_ms(probe->options.clock);
	state->backup_s =
	    time_note_read(probe->options.data_directory, BACKUP_NOTE_NAME);
	backup_target_list_deinit(&state->backup_targets);
	backup_status_read(probe->options.data_directory,
	    &state->backup_targets, &state->archive);
	cluster_view_read(probe->options.runtime_directory, state->now_ms,
	    &probe->cluster, &state->cluster);
	small_file_text(probe->options.runtime_directory,
	    STORE_REFUSED_FILES_NAME, state->refused_files,
	    sizeof(state->refused_files));
	process_usage_read(probe->options.server_pid, &state->server);
	look_at_workers(probe);
	for (size_t i = 0; i < probe->state.worker_count; i++)
		process_usage_read(
		    probe->workers[i].worker.pid, &probe->workers[i].usage);
	look_at_requests(probe);
	look_at_store(probe, &state->store);
	read_indexes(probe, &state->indexes);
	usage_reader_refresh(&probe->usage);
	state->store.view = probe->reader;
	shard_source_read(&probe->shards, state, &state->shards);
	if (state->store.view_error.code == STATUS_OK)
		state->store.database_count = probe->usage.page->database_count;
	state->database_count = database_figures_list(
	    probe->usage.page, probe->access_log, probe->databases);
	update_outage(probe);
	return state;
}

void
node_probe_refresh(struct node_probe *probe)
{
	probe->state.now_ms = clock_wall_ms(probe->options.clock);
	look_at_store(probe, &probe->state.store);
	look_at_workers(probe);
	look_at_requests(probe);
	cluster_view_read(probe->options.runtime_directory, probe->state.now_ms,
	    &probe->cluster, &probe->state.cluster);
	history_take(probe->history, &probe->state);
	update_outage(probe);
}

void
node_probe_close(struct node_probe *probe)
{
	if (probe == NULL)
		return;
	shard_source_deinit(&probe->shards);
	view_reader_close(probe->reader);
	access_log_close(probe->access_log);
	usage_reader_deinit(&probe->usage);
	for (size_t i = 0; i < probe->state.worker_count; i++)
		metrics_segment_close(probe->workers[i].segment);
	backup_target_list_deinit(&probe->state.backup_targets);
	forget_indexes(&probe->state.indexes);
	history_close(probe->history);
	buffer_deinit(&probe->cluster);
	mem_free(probe->workers);
	mem_free(probe);
}

/*
 * replicator - has the writes of a node agreed upon by its cluster.
 *
 * Job         Takes batches of writes over its nng socket, has them put into
 *             the log that all nodes share, hands what is committed to
 *             storaged, and answers what storaged says.
 * Peers       The supervisor over descriptor 3; frontends as clients of its
 *             socket; storaged, whose client it is; the replicators of the
 *             other nodes.
 * Privileges  Writes the data and runtime directories; listens at the
 *             replication address (common/worker/sandbox.h).
 * Files       DATA/replica and the log (replicator/FORMAT.md), its sockets, and
 *             RUNTIME/standing (common/ipc/lease_page.h).
 * Signals     SIGTERM asks for a restart; SIGINT and SIGHUP are ignored.
 * Exit codes  sysexits: 0 after STOP, 65 for damaged data, 74 for a failed
 *             disk, 78 for a store that has no replicated log, 70 otherwise.
 * Settings    supervisor/PROTOCOL.md has them.
 * Failure     When the node or storaged's store cannot go on, the worker ends:
 *             clients lose the connection, keep what was not answered, and send
 *             it again to the next incarnation.
 *
 * It brings the parts together: what frontends ask (on_request), what other
 * nodes say (on_message) and what becomes of the log (on_change) goes to who
 * does it.
 */
#include "common/base/check.h"
#include "common/protocols/workers/apply_message.h"
#include "common/handover/handover_channel.h"
#include "common/ipc/ipc_server.h"
#include "common/ipc/lease_page.h"
#include "common/log/log.h"
#include "common/loop/loop.h"
#include "common/engine/lsm/view/control_monitor.h"
#include "common/os/clock.h"
#include "common/os/file_system.h"
#include "common/os/path.h"
#include "common/worker/settings.h"
#include "common/worker/worker.h"
#include "config/peers.h"
#include "replicator/apply/applier.h"
#include "replicator/apply/cluster_floor.h"
#include "replicator/apply/log_features.h"
#include "replicator/apply/store_requests.h"
#include "replicator/membership/admin_requests.h"
#include "replicator/membership/members_file.h"
#include "replicator/membership/node_status.h"
#include "replicator/membership/reconciler.h"
#include "replicator/node/replicator.h"
#include "replicator/pubsub/relay.h"
#include "replicator/reads/reads.h"
#include "replicator/repair/audit.h"
#include "replicator/repair/repair.h"
#include "replicator/service/link_access.h"
#include "replicator/service/node_options.h"
#include "replicator/snapshots/snapshots.h"
#include "replicator/writes/writes.h"

/* So that serving a member that lacks much does not disturb much. */
#define SHIPPING_BYTES_PER_S ((uint64_t)128 << 20)

/* How long until the supervisor is asked again to start all workers anew. */
#define RESTART_MS 3000

/* How long until a full disk is looked at again for room to start. */
#define FULL_MS 1000

struct service {
	struct worker *worker;
	const struct settings *settings;
	struct peers peers;
	const char *members_file; /* NULL: none */
	struct member_list listed; /* in that file */
	struct tls_files tls;
	uint64_t disk_bytes; /* of all */
	struct applier *applier;
	struct log_features log_features;
	struct store_requests *slow; /* FLUSH, COMPACT, CHECKPOINT */
	struct store_call flush; /* of a store that is to be put aside */
	bool is_flushing;
	uint64_t flush_ms; /* when that may be tried again */
	struct store_requests *quick; /* STATUS, which waits for none of them */
	struct apply_state found; /* storaged, when it was there */
	struct loop_timer *retry; /* NULL: the disk was not full */
	/* Once storaged is there: */
	struct replicator *replicator;
	struct writes *writes;
	struct control_monitor *store_monitor;
	struct lease_page *lease_page;
	struct reads *reads;
	struct ipc_server *server;
	struct admin_requests *admin_requests;
	struct reconciler *reconciler; /* NULL without a members file */
	struct snapshots snapshots;
	struct audit *audit;
	struct repair *repair;
	struct relay *relay;
	struct cluster_floor *floor;
	struct node_status *status;
	struct link_access *link_access;
};

/* What frontends ask */

static void
on_request(void *context, struct ipc_request *request, enum ipc_type type,
    struct slice payload)
{
	struct service *service = context;

	switch (type) {
	case IPC_WRITE:
		writes_add(service->writes, request, payload);
		break;
	case IPC_HOLD:
		writes_hold(service->writes, request, payload);
		break;
	case IPC_READ:
		reads_add(service->reads, request, payload);
		break;
	case IPC_FORMAT:
	case IPC_STATUS:
	case IPC_DAMAGE:
	case IPC_BACKUP:
		store_requests_pass(service->quick, request, type, payload);
		break;
	case IPC_FLUSH:
	case IPC_COMPACT:
	case IPC_CHECKPOINT:
		store_requests_pass(service->slow, request, type, payload);
		break;
	case IPC_CLUSTER:
		admin_requests_add(service->admin_requests, request, payload);
		break;
	case IPC_APPLY:
	case IPC_STATE:
	case IPC_ADOPT:
	case IPC_SCRIPT:
	case IPC_SEARCH:
	case IPC_SAVE:
	case IPC_SEQUENCE:
		ipc_request_reply(request, STATUS_INVALID,
		    slice_of_string("this is the replicator, and applies no "
				    "log itself"));
		break;
	case IPC_HELLO:
		/* The server answers this one itself. */
		CHECK(type != IPC_HELLO);
	}
}

/* What the node tells */

static struct space_room
find_room(void *context)
{
	struct service *service = context;
	struct control_status status = control_monitor_read(
	    service->store_monitor, clock_monotonic_ms(&clock_system));

	return status.space;
}

static uint64_t
find_fences(void *context)
{
	struct service *service = context;
	struct control_status status = control_monitor_read(
	    service->store_monitor, clock_monotonic_ms(&clock_system));

	return status.fences_sequence;
}

static void
on_await(void *context)
{
	struct service *service = context;

	applier_wake(service->applier);
}

static void
on_message(
    void *context, uint64_t from, enum envelope_kind kind, struct slice body)
{
	struct service *service = context;

	switch (kind) {
	case ENVELOPE_FORWARD:
		writes_receive(service->writes, body);
		break;
	case ENVELOPE_FETCH:
		sender_receive(service->snapshots.sender, from, body);
		break;
	case ENVELOPE_PIECE:
		fetcher_receive(service->snapshots.fetcher, from, body);
		break;
	case ENVELOPE_DIGEST:
		audit_receive(service->audit, from, body);
		break;
	case ENVELOPE_PUBSUB:
		relay_receive(service->relay, from, body);
		break;
	default:
		admin_requests_receive(
		    service->admin_requests, from, kind, body);
		break;
	}
}

static void
on_role(struct service *service)
{
	struct replicator_status status;

	replicator_status(service->replicator, &status);
	/* What it has is of the past, and no read is to be content with it. */
	if (status.is_removed)
		reads_on_removal(service->reads);
	writes_on_role(service->writes);
	cluster_floor_on_role(service->floor);
	audit_on_role(service->audit);
	node_status_on_role(service->status);
}

static void
on_change(void *context, enum replicator_change change)
{
	struct service *service = context;

	switch (change) {
	case REPLICATOR_COMMITTED:
		applier_wake(service->applier);
		break;
	case REPLICATOR_QUORUM:
		writes_on_quorum(service->writes);
		break;
	case REPLICATOR_ROLE:
		on_role(service);
		break;
	}
}

static void
on_behind(void *context, uint64_t index)
{
	struct service *service = context;

	fetcher_want(service->snapshots.fetcher, index);
}

static void
on_failure(void *context, const struct error *err)
{
	struct service *service = context;

	worker_fail(service->worker, err);
}

/* What was flushed stays where storaged puts the store aside. */
static void
on_flushed(void *context, enum status status, struct slice reply)
{
	struct service *service = context;

	service->is_flushing = false;
	if (status == STATUS_OK)
		worker_restart_node(service->worker);
}

/* The supervisor does nothing of the kind while the node starts. */
static void
on_diverged(void *context, uint64_t index)
{
	struct service *service = context;
	uint64_t now_ms = loop_now_ms(worker_loop(service->worker));

	if (applier_applied_index(service->applier) < index ||
	    service->is_flushing || now_ms < service->flush_ms)
		return;
	service->is_flushing = true;
	service->flush_ms = now_ms + RESTART_MS;
	service->flush = (struct store_call){.type = IPC_FLUSH,
	    .waits = true,
	    .on_done = on_flushed,
	    .context = service};
	store_requests_call(service->slow, &service->flush);
}

static enum status
check_entry(void *context, struct slice commands, struct error *err)
{
	struct service *service = context;

	return log_features_add(&service->log_features, commands, err);
}

/* Start */

static const char *
text(const struct service *service, enum config_key key)
{
	return settings_string(service->settings, key);
}

static uint64_t
number(const struct service *service, enum config_key key)
{
	return settings_u64(service->settings, key);
}

static unsigned
count_databases(const struct settings *settings)
{
	return (unsigned)settings_u64_or(settings, CONFIG_DATABASES, 1);
}

static enum status
on_settings(void *context, const struct settings *settings, struct error *err)
{
	struct service *service = context;
	struct replicator_options options =
	    node_options_read(settings, service->disk_bytes);

	if (service->replicator != NULL)
		replicator_set_budgets(service->replicator, &options);
	if (service->writes != NULL)
		writes_set_databases(
		    service->writes, count_databases(settings));
	return STATUS_OK;
}

static enum status
start_node(
    struct service *service, const struct apply_state *state, struct error *err)
{
	struct replicator_options options =
	    node_options_read(service->settings, service->disk_bytes);

	options.peers = &service->peers;
	options.tls =
	    service->tls.certificate[0] == '\0' ? NULL : &service->tls;
	options.requires_key = (state->features & FEATURE_APPLY_V5) != 0;
	options.applied_index = state->applied_index;
	options.adopted_index = snapshots_adopted_index(options.directory);
	options.lease_page = service->lease_page;
	options.handlers = (struct replicator_handlers){on_change, on_message,
	    on_behind, on_failure, service, on_diverged, check_entry};
	return replicator_create(
	    worker_loop(service->worker), &options, &service->replicator, err);
}

static struct audit *
start_audit(struct service *service)
{
	struct audit_options options = {
	    .replicator = service->replicator,
	    .applier = service->applier,
	    .runtime_directory = text(service, CONFIG_RUNTIME_DIR),
	    .data_directory = text(service, CONFIG_DATA_DIR),
	    .pace.bytes_per_s = number(service, CONFIG_AUDIT_RATE),
	    .pace.interval_ms = number(service, CONFIG_AUDIT_INTERVAL),
	};

	return audit_create(worker_loop(service->worker), &options);
}

static struct repair *
start_repair(struct service *service)
{
	struct repair_options options = {
	    .replicator = service->replicator,
	    .applier = service->applier,
	    .audit = service->audit,
	    .fetcher = service->snapshots.fetcher,
	};

	return repair_create(worker_loop(service->worker), &options);
}

static enum status
start_snapshots(
    struct service *service, const uint8_t *store_id, struct error *err)
{
	service->snapshots.parts = (struct snapshot_parts){
	    .data_directory = text(service, CONFIG_DATA_DIR),
	    .bytes_per_s = settings_u64_or(service->settings,
		DERIVED_SHIPPING_BYTES_PER_S, SHIPPING_BYTES_PER_S),
	    .replicator = service->replicator,
	    .applier = service->applier,
	};

	memcpy(service->snapshots.parts.store_id, store_id, STORE_ID_BYTES);
	return snapshots_start(&service->snapshots,
	    worker_loop(service->worker),
	    text(service, DERIVED_STORAGED_SOCKET), err);
}

static void
start_admin(struct service *service)
{
	struct loop *loop = worker_loop(service->worker);
	struct node_parts parts = {
	    .name = text(service, CONFIG_NODE_ID),
	    .runtime_directory = text(service, CONFIG_RUNTIME_DIR),
	    .election_timeout_ms = number(service, CONFIG_ELECTION_TIMEOUT),
	    .settings = service->settings,
	    .lease_page = service->lease_page,
	    .replicator = service->replicator,
	    .applier = service->applier,
	    .writes = service->writes,
	    .fetcher = service->snapshots.fetcher,
	    .audit = service->audit,
	    .listed = service->members_file != NULL ? &service->listed : NULL,
	};
	struct admin_actions actions = {
	    .replicator = service->replicator,
	    .writes = service->writes,
	    .worker = service->worker,
	    .listed = parts.listed,
	};

	service->status = node_status_create(loop, &parts);
	actions.status = service->status;
	service->admin_requests = admin_requests_create(loop, &actions);
}

static struct reconciler *
start_reconciler(struct service *service)
{
	struct reconciler_options options = {
	    .path = service->members_file,
	    .name = text(service, CONFIG_NODE_ID),
	    .listed = &service->listed,
	    .replicator = service->replicator,
	    .requests = service->admin_requests,
	};

	return reconciler_create(worker_loop(service->worker), &options);
}

static struct cluster_floor *
start_floor(struct service *service)
{
	struct cluster_floor_options options = {
	    .worker = service->worker,
	    .replicator = service->replicator,
	    .applier = service->applier,
	    .writes = service->writes,
	    .sink = text(service, DERIVED_SINK),
	    .store = text(service, DERIVED_STORAGED_SOCKET),
	};

	return cluster_floor_create(&options);
}

static enum status
serve(
    struct service *service, const struct apply_state *state, struct error *err)
{
	struct loop *loop = worker_loop(service->worker);
	struct ipc_server_options server = {
	    .path = text(service, DERIVED_SINK),
	    .on_request = on_request,
	    .context = service,
	};
	struct writes_options writes = {
	    .features = state->features,
	    .clock = &clock_system,
	    .clock_ms = state->store_clock_ms,
	    .wait_ms = number(service, CONFIG_WRITE_TIMEOUT),
	    .scripts = {.runtime_directory = text(service, CONFIG_RUNTIME_DIR),
		.storaged = text(service, DERIVED_STORAGED_SOCKET),
		.worker_count = (unsigned)settings_u64_or(
		    service->settings, CONFIG_SCRIPT_WORKERS, 0),
		.databases = count_databases(worker_settings(service->worker))},
	    .find_room = find_room,
	    .find_fences = find_fences,
	    .on_await = on_await,
	    .context = service,
	};

	struct reads_options reads = {
	    .applier = service->applier,
	    .wait_ms = number(service, CONFIG_WRITE_TIMEOUT),
	};

	struct relay_options relay = {
	    .applier = service->applier,
	    .runtime_directory = text(service, CONFIG_RUNTIME_DIR),
	};

	/* No handler of the node's comes before this turn is over. */
	if ((service->lease_page == NULL &&
		lease_page_create(text(service, CONFIG_RUNTIME_DIR),
		    &service->lease_page, err) != STATUS_OK) ||
	    start_node(service, state, err) != STATUS_OK)
		return err->code;
	service->store_monitor =
	    control_monitor_create(text(service, CONFIG_RUNTIME_DIR), 0);
	writes.lease_page = service->lease_page;
	writes.replicator = service->replicator;
	service->writes = writes_create(loop, &writes);
	reads.replicator = service->replicator;
	reads.lease_page = service->lease_page;
	service->reads = reads_create(loop, &reads);
	service->audit = start_audit(service);
	applier_begin(service->applier, service->replicator, service->writes,
	    state->applied_index);
	replicator_note_durable(service->replicator, state->durable_index);
	if (start_snapshots(service, state->store_id, err) != STATUS_OK)
		return err->code;
	service->repair = start_repair(service);
	start_admin(service);
	service->link_access = link_access_create(service->worker,
	    service->replicator, service->writes, service->status);
	if (service->members_file != NULL)
		service->reconciler = start_reconciler(service);
	relay.replicator = service->replicator;
	if (relay_create(loop, &relay, &service->relay, err) != STATUS_OK)
		return err->code;
	if (!worker_awaits_handover(service->worker))
		relay_start(service->relay);
	return ipc_server_create(loop, &server, &service->server, err);
}

static void start_serving(struct service *service);

/* A new log needs a segment; an existing one opens without free space. */
static void
on_retry(void *context)
{
	struct service *service = context;
	struct directory_space space;
	struct error ignored;

	if (directory_space(file_system_real(), text(service, CONFIG_DATA_DIR),
		&space, &ignored) == STATUS_OK &&
	    space.free_bytes <
		node_options_read(service->settings, service->disk_bytes)
		    .segment_bytes)
		loop_timer_start(service->retry, FULL_MS);
	else
		start_serving(service);
}

/* To end for want of space would be to try the same again, only later. */
static void
wait_for_space(struct service *service, const struct error *err)
{
	if (service->retry == NULL) {
		log_event(
		    LOG_WARN, "waits_for_space", "reason=\"%s\"", err->text);
		service->retry = loop_timer_create(
		    worker_loop(service->worker), on_retry, service);
	}
	loop_timer_start(service->retry, FULL_MS);
}

/* A log that has lost something may have lost a vote, or what was promised. */
static void
refuse_to_start(struct service *service, const struct error *err)
{
	const char *name = text(service, CONFIG_NODE_ID);

	if (err->code == STATUS_CORRUPT && service->replicator == NULL)
		log_event(LOG_ERROR, "log_damaged",
		    "reason=\"%s\" text=\"this node cannot take part with "
		    "what is left: on another one, 'kvctl cluster remove %s'; "
		    "start this one with another, empty -data-dir, and keep %s "
		    "until it is well; then, on the other one, 'kvctl cluster "
		    "add %s --voter'\"",
		    err->text, name, text(service, CONFIG_DATA_DIR), name);
	worker_fail(service->worker, err);
}

static void
start_serving(struct service *service)
{
	struct error err;
	enum status status = serve(service, &service->found, &err);

	if (status == STATUS_OK)
		service->floor = start_floor(service);
	else if (status == STATUS_NO_SPACE && service->replicator == NULL)
		wait_for_space(service, &err);
	else
		refuse_to_start(service, &err);
}

static void
on_state(void *context, const struct apply_state *state)
{
	struct service *service = context;

	service->found = *state;
	if (service->retry == NULL)
		start_serving(service);
}

static enum status
read_settings(struct service *service, struct error *err)
{
	const char *peers = text(service, CONFIG_PEERS);
	struct directory_space disk;

	service->tls = (struct tls_files){
	    .certificate = settings_string_or(
		service->settings, CONFIG_TLS_CERTIFICATE, ""),
	    .key = settings_string_or(service->settings, CONFIG_TLS_KEY, ""),
	    .authority =
		settings_string_or(service->settings, CONFIG_TLS_AUTHORITY, ""),
	};
	if (directory_space(file_system_real(), text(service, CONFIG_DATA_DIR),
		&disk, err) != STATUS_OK)
		return err->code;
	service->disk_bytes = disk.total_bytes;
	if (settings_has(service->settings, CONFIG_MEMBERS_FILE)) {
		service->members_file = text(service, CONFIG_MEMBERS_FILE);
		return members_file_read_or_copy(service->members_file,
		    text(service, CONFIG_NODE_ID), &service->peers,
		    &service->listed, err);
	}
	if (peers[0] != '\0' &&
	    peers_parse(peers, text(service, CONFIG_NODE_ID), &service->peers,
		err) != STATUS_OK)
		return error_wrap(err, "peers");
	return STATUS_OK;
}

/* Waits for storaged, then takes part in the cluster and serves. */
static enum status
on_start(void *context, struct worker *worker, struct error *err)
{
	struct service *service = context;
	struct loop *loop = worker_loop(worker);
	struct applier_options applier = {
	    .on_state = on_state,
	    .on_failure = on_failure,
	    .context = service,
	};

	service->worker = worker;
	service->settings = worker_settings(worker);
	service->log_features.runtime_directory =
	    text(service, CONFIG_RUNTIME_DIR);
	applier.path = text(service, DERIVED_STORAGED_SOCKET);
	if (read_settings(service, err) != STATUS_OK ||
	    store_requests_create(loop, applier.path, &service->slow, err) !=
		STATUS_OK ||
	    store_requests_create(loop, applier.path, &service->quick, err) !=
		STATUS_OK)
		return err->code;
	return applier_create(loop, &applier, &service->applier, err);
}

static void
on_status(void *context, struct buffer *json)
{
	struct service *service = context;

	if (service->replicator == NULL)
		buffer_printf(json, "{\"role\":\"waiting for %s\"}",
		    service->retry == NULL ? "storaged" : "space on the disk");
	else
		node_status_report(service->status, json);
}

static void
on_node(void *context, struct slice json)
{
	struct service *service = context;

	admin_requests_on_node(service->admin_requests, json);
}

static void
on_adopt(void *context, struct handover_end end)
{
	struct service *service = context;

	relay_adopt(service->relay, &end);
	handover_end_close(&end);
}

/* on_close() also follows a failure or the supervisor's death. */
static void
on_stop(void *context, struct worker *worker)
{
	struct service *service = context;

	if (service->replicator != NULL)
		replicator_say_goodbye(service->replicator);
	worker_stopped(worker);
}

/* Answers nothing more. */
static void
on_close(void *context)
{
	struct service *service = context;

	loop_timer_close(service->retry);
	reconciler_close(service->reconciler);
	link_access_close(service->link_access);
	store_requests_close(service->slow);
	store_requests_close(service->quick);
	cluster_floor_close(service->floor);
	repair_close(service->repair);
	snapshots_stop(&service->snapshots);
	applier_close(service->applier);
	reads_mute(service->reads);
	ipc_server_close(service->server);
	admin_requests_close(service->admin_requests);
	replicator_close(service->replicator);
	node_status_close(service->status);
	audit_close(service->audit);
	writes_close(service->writes);
	control_monitor_close(service->store_monitor);
	reads_close(service->reads);
	relay_pass(service->relay, worker_successor(service->worker));
	relay_close(service->relay);
	lease_page_close(service->lease_page);
	*service = (struct service){0};
}

int
main(void)
{
	static const struct worker_job job = {
	    .on_start = on_start,
	    .on_stop = on_stop,
	    .on_status = on_status,
	    .on_node = on_node,
	    .on_adopt = on_adopt,
	    .on_settings = on_settings,
	    .on_close = on_close,
	    .prefaults = true,
	};
	struct service service = {0};

	return worker_main(&job, &service);
}

#include "kvctl/node/collection_sweep.h"

#include "common/engine/lsm/view/view_reader.h"
#include "common/os/bus_guard.h"
#include "common/os/clock.h"
#include "common/os/path.h"
#include "common/os/random.h"
#include "common/os/sleep.h"
#include "frontend/core/collector/garbage_scan.h"
#include "common/engine/reader/key_reader.h"
#include "kvctl/cli/field.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/connect/control.h"
#include "kvctl/connect/sink.h"

#define BUSY_DELAY_MS 50
#define CACHE_BYTES (4u << 20)

struct sweep {
	const struct kvctl *kvctl;
	uint64_t end_ms; /* monotonic */
	struct batch_origin origin; /* its number is 0 until it is registered */
};

static bool
has_time(const struct sweep *sweep)
{
	return clock_monotonic_ms(&clock_system) < sweep->end_ms;
}

static enum status
send_batch(struct sweep *sweep, struct batch_builder *batch, struct error *err)
{
	struct slice bytes = batch_builder_finish(batch, &sweep->origin, 0);
	enum status status;

	while ((status = sink_ask(sweep->kvctl, sweep->kvctl->timeout_ms,
		    IPC_WRITE, bytes, NULL, err)) == STATUS_BUSY &&
	    has_time(sweep))
		sleep_ms(BUSY_DELAY_MS);
	sweep->origin.answered = sweep->origin.number++;
	return status;
}

/* An empty batch registers the writer. */
static enum status
send_deletions(
    struct sweep *sweep, struct batch_builder *deletions, struct error *err)
{
	struct batch_builder empty = {0};
	enum status status = STATUS_OK;

	if (sweep->origin.number == 0)
		status = send_batch(sweep, &empty, err);
	batch_builder_deinit(&empty);
	return status == STATUS_OK ? send_batch(sweep, deletions, err) : status;
}

static enum status
run_rounds(struct sweep *sweep, struct garbage_scan *scan,
    const struct view_reader *reader, struct error *err)
{
	struct garbage_pass pass = {.end_ms = UINT64_MAX};
	enum status status;

	do {
		struct garbage_round round = {0};
		struct garbage_view view;

		status = has_time(sweep)
		    ? garbage_scan_refresh(scan, &view, err)
		    : error_set(err, STATUS_UNKNOWN,
			  "timed out; raise --timeout to wait longer");
		/* A store without key spaces has no large collections. */
		if (status != STATUS_OK ||
		    view_reader_spaces(reader).mark_bytes == 0)
			break;
		garbage_scan_run(scan, &pass, &round);
		if (round.writes.end.group_count > 0)
			status = send_deletions(sweep, &round.writes, err);
		batch_builder_deinit(&round.writes);
	} while (status == STATUS_OK && buffer_size(&pass.cursor) > 0);
	buffer_deinit(&pass.cursor);
	return status;
}

static enum status
sweep_store(struct sweep *sweep, const struct view_reader_options *options,
    struct error *err)
{
	struct key_reader keys = {.view = view_reader_create(options)};
	struct garbage_scan *scan = garbage_scan_create(
	    &keys, options->runtime_directory, options->goes_by_store_clock);
	enum status status;

	bus_guard_install();
	status = run_rounds(sweep, scan, keys.view, err);
	garbage_scan_close(scan);
	key_reader_deinit(&keys);
	view_reader_close(keys.view);
	return status;
}

enum status
collection_sweep(const struct kvctl *kvctl, struct error *err)
{
	struct sweep sweep = {.kvctl = kvctl,
	    .end_ms = clock_monotonic_ms(&clock_system) + kvctl->timeout_ms};
	char runtime[PATH_BYTES_MAX];
	struct view_reader_options options = {.runtime_directory = runtime,
	    .clock = &clock_system,
	    .cache_bytes = CACHE_BYTES};
	json_t *store = NULL;
	json_t *node = NULL;
	enum status status;

	random_fill(sweep.origin.writer, sizeof(sweep.origin.writer));
	if ((status = control_find_runtime(kvctl, runtime, err)) == STATUS_OK &&
	    (status = control_ask(kvctl, "status", &node, err)) == STATUS_OK)
		status = sink_ask(kvctl, kvctl->timeout_ms, IPC_STATUS,
		    SLICE_EMPTY, &store, err);
	/* The node may see the directory under another path. */
	options.data_directory = kvctl->data_dir != NULL
	    ? kvctl->data_dir
	    : field_text(node, "data_dir");
	options.goes_by_store_clock =
	    !json_is_true(json_object_get(store, "standalone"));
	if (status == STATUS_OK) {
		/* Without a quorum, the local state must do. */
		(void)!sink_pass_read_barrier(kvctl, err);
		status = sweep_store(&sweep, &options, err);
	}
	json_decref(store);
	json_decref(node);
	return status == STATUS_OK && sweep.origin.number > 0
	    ? sink_pass_read_barrier(kvctl, err)
	    : status;
}

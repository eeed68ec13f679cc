#include <stdio.h>

#include "common/base/check.h"
#include "common/codec/append.h"
#include "common/codec/checksum.h"
#include "common/codec/integer.h"
#include "common/engine/command/features.h"
#include "common/ipc/adopt_message.h"
#include "common/protocols/workers/apply_message.h"
#include "common/ipc/cluster_request.h"
#include "common/ipc/message.h"
#include "common/protocols/workers/script_message.h"
#include "common/pubsub/pubsub_event.h"
#include "common/engine/lsm/view/control.h"
#include "common/engine/lsm/view/view_description.h"
#include "common/metrics/metrics_series.h"
#include "common/os/file.h"
#include "common/os/path.h"
#include "common/store/store_identity.h"
#include "common/worker/control_message.h"
#include "common/worker/settings.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/seeds.h"

static const uint8_t store_id[16] = "0123456789abcdef";

/* Two requests, and the same cut short. */
static void
seed_connection(void)
{
	static const uint8_t bytes[] = {0, 'S', 'P', 0, 0, 0x30, 0, 0, 1, 0, 0,
	    0, 0, 0, 0, 0, 7, 0x80, 0, 0, 1, 'o', 'n', 'e', 1, 0, 0, 0, 0, 0, 0,
	    0, 4, 0x80, 0, 0, 2};

	seed_write("sp_connection", slice_of(bytes, sizeof(bytes)));
	seed_write("sp_connection", slice_of(bytes, sizeof(bytes) - 16));
	seed_write("sp_connection", slice_of(bytes, 8));
	seed_write_text("sp_connection", "GET / HTTP/1.1\r\n\r\n");
}

static void
seed_view(size_t memtables, size_t tables)
{
	struct view_description view = {.number = 9,
	    .incarnation = 2,
	    .first_sequence = 1000,
	    .store_clock_ms = 1700000000000};
	struct buffer bytes = {0};

	memcpy(view.store_id, store_id, sizeof(store_id));
	for (size_t i = 0; i < memtables; i++)
		view_description_add_memtable(&view, 30 - i);
	for (size_t i = 0; i < tables; i++) {
		char key[64];
		struct view_table table = {.number = 100 - i,
		    .size_bytes = 4096,
		    .sequence_min = 1,
		    .sequence_max = 999 - i,
		    .level = (uint8_t)(i / 3),
		    .has_ranges = i % 2 == 0};

		snprintf(key, sizeof(key), "key/%02zu/%s", i,
		    i % 2 == 0 ? "" : "and.a.tail.that.is.longer.than.bounds");
		table.first = table.last = view_bound_of(slice_of_string(key));
		view_description_add_table(&view, &table);
	}
	view_description_encode(&view, &bytes);
	seed_write("view", buffer_slice(&bytes));
	buffer_deinit(&bytes);
	view_description_deinit(&view);
}

static void
seed_control(void)
{
	struct buffer content = {0};
	struct control *control;
	char path[PATH_BYTES_MAX];
	struct error err;

	path_join(path, fuzz_folder(), "control");
	CHECK(control_create(file_system_real(), path, 0, store_id, &control,
		  &err) == STATUS_OK);
	control_publish_sequence(control, 700, 1700000000000);
	control_publish_view(control, 3);
	control_set_write_state(control, CONTROL_WRITES_DELAYED, 250);
	control_close(control);
	CHECK(file_read_whole(file_system_real(), path, 1 << 20, &content,
		  &err) == STATUS_OK);
	seed_write("control", buffer_slice(&content));
	seed_write("control", slice_of(content.data, 120));
	buffer_deinit(&content);
}

static void
seed_metrics_file(void)
{
	struct metrics_map map = {0};
	struct buffer content = {0};
	char path[PATH_BYTES_MAX];
	struct error err;

	path_join(path, fuzz_folder(), "metrics");
	CHECK(metrics_map_file(&map, path, METRIC_PLACE_STORAGED, &err) ==
	    STATUS_OK);
	for (unsigned i = 0; i < METRIC_SERIES_COUNT; i++)
		if (map.cells[i] != NULL)
			*map.cells[i] = i;
	CHECK(file_read_whole(file_system_real(), path, 1 << 20, &content,
		  &err) == STATUS_OK);
	seed_write("metrics_file", buffer_slice(&content));
	seed_write("metrics_file", slice_of(content.data, 1000));
	buffer_deinit(&content);
}

static void
seed_messages(void)
{
	static const enum ipc_type types[] = {
	    IPC_HELLO, IPC_WRITE, IPC_STATUS, IPC_FLUSH};
	struct buffer settings = {0};
	struct buffer packet = {0};

	for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++) {
		uint8_t bytes[IPC_HEADER_BYTES + 8] = {0};
		size_t payload = ipc_request_bytes_max(types[i]) < 8 ? 0 : 8;

		ipc_header_encode(bytes, types[i], STATUS_OK, payload);
		seed_write(
		    "ipc_message", slice_of(bytes, IPC_HEADER_BYTES + payload));
		ipc_header_encode(bytes, types[i], STATUS_IO, 8);
		seed_write("ipc_message", slice_of(bytes, sizeof(bytes)));
	}
	settings_add_named(&settings, "name", "http-%d", 0);
	settings_add_named(&settings, "log_level", "info");
	settings_add_named(&settings, "data.dir", "/a\\b\nc=d");
	seed_write("control_message", buffer_slice(&settings));
	control_message_encode(&packet, CONTROL_HEARTBEAT, slice_of("", 0));
	seed_write("control_message", buffer_slice(&packet));
	buffer_clear(&packet, SIZE_MAX);
	control_message_encode(
	    &packet, CONTROL_SETTINGS, buffer_slice(&settings));
	seed_write("control_message", buffer_slice(&packet));
	buffer_deinit(&packet);
	buffer_deinit(&settings);
}

static void
seed_store(void)
{
	uint8_t bytes[STORE_IDENTITY_BYTES];

	store_identity_encode(bytes, store_id);
	seed_write("store", slice_of(bytes, sizeof(bytes)));
}

/* Between the replicator and who applies its log. */
static void
write_apply_messages(void)
{
	struct apply_state state = {.applied_index = 9,
	    .durable_index = 4,
	    .is_live = 1,
	    .features = FEATURE_SPACES};
	uint8_t state_bytes[APPLY_STATE_BYTES];
	const struct apply_progress progress = {7, 4, SPACE_OK, false};
	struct apply_reply_builder builder;
	struct buffer bytes = {0};
	struct error refusal;

	apply_request_start(&bytes, 7, true);
	CHECK(apply_request_add(&bytes, 3, slice_of("a bundle", 8)));
	CHECK(apply_request_add(&bytes, 4, SLICE_EMPTY));
	seed_write("apply_message", buffer_slice(&bytes));
	buffer_clear(&bytes, SIZE_MAX);
	apply_reply_start(&builder, true);
	apply_reply_answer(&builder, STATUS_OK, slice_of("reply", 5));
	apply_reply_answer(&builder, STATUS_INVALID, slice_of("why", 3));
	apply_reply_end_entry(&builder);
	error_set(&refusal, STATUS_BUSY, "later");
	apply_reply_finish(&builder, &progress, &refusal, &bytes);
	seed_write("apply_message", buffer_slice(&bytes));
	apply_state_encode(&state, state_bytes);
	seed_write("apply_message", slice_of(state_bytes, sizeof(state_bytes)));
	buffer_deinit(&bytes);
}

static void
write_cluster_requests(void)
{
	static const struct cluster_request requests[] = {
	    {.verb = CLUSTER_STATUS, .timeout_ms = 1000},
	    {.verb = CLUSTER_TRANSFER,
		.timeout_ms = 1000,
		.id = 7,
		.name = "node2"},
	    {.verb = CLUSTER_ADD,
		.timeout_ms = 1000,
		.id = 8,
		.name = "node3",
		.address = "10.0.0.3:10001"},
	};
	struct buffer bytes = {0};

	for (size_t i = 0; i < sizeof(requests) / sizeof(requests[0]); i++) {
		buffer_clear(&bytes, SIZE_MAX);
		cluster_request_encode(&requests[i], &bytes);
		seed_write("cluster_request", buffer_slice(&bytes));
	}
	buffer_deinit(&bytes);
}

static void
write_adopt_messages(void)
{
	struct adopt_request request = {
	    .step = ADOPT_RESERVE, .table_count = 2};
	struct buffer bytes = {0};

	adopt_request_start(&request, &bytes);
	seed_write("adopt_message", buffer_slice(&bytes));
	buffer_clear(&bytes, SIZE_MAX);
	request.step = ADOPT_TAKE;
	request.applied_index = 9;
	adopt_request_start(&request, &bytes);
	adopt_request_add(&(struct adopt_table){3, 4, 5}, &bytes);
	adopt_request_add(&(struct adopt_table){6, 7, 8}, &bytes);
	adopt_request_finish(slice_of_string("/copy"), &bytes);
	seed_write("adopt_message", buffer_slice(&bytes));
	buffer_deinit(&bytes);
}

static void
write_pubsub_events(void)
{
	struct pubsub_event event = {.type = PUBSUB_MESSAGE,
	    .name = slice_of_string("news"),
	    .text = slice_of_string("text")};
	struct buffer bytes = {0};

	pubsub_event_append(&bytes, &event);
	event = (struct pubsub_event){.type = PUBSUB_COUNT,
	    .kind = SUBSCRIPTION_PATTERN,
	    .number = 3,
	    .name = slice_of_string("n*")};
	pubsub_event_append(&bytes, &event);
	event = (struct pubsub_event){.type = PUBSUB_NOTICE,
	    .number = 3,
	    .text = slice_of_string("text")};
	pubsub_event_append(&bytes, &event);
	seed_write("pubsub_event", buffer_slice(&bytes));
	buffer_deinit(&bytes);
}

static void
write_script_messages(void)
{
	struct script_request request = {
	    .key_count = 1, .argument_count = 2, .client = 7};
	struct script_result result = {.reply = slice_of_string(":1\r\n")};
	struct buffer arguments = {0};
	struct buffer bytes = {0};

	sized_append(&arguments, slice_of_string("key"));
	sized_append(&arguments, slice_of_string("value"));
	request.arguments = buffer_slice(&arguments);
	request.text = slice_of_string("return 1");
	script_request_add(&bytes, &request);
	request.is_multi = true;
	request.text = slice_of("\1\0\0\0\4\0\0\0ping", 12);
	script_request_add(&bytes, &request);
	seed_write("script_message", buffer_slice(&bytes));
	buffer_clear(&bytes, SIZE_MAX);
	buffer_append_byte(&bytes, 2);
	script_result_add(&bytes, &result);
	result.outcome = SCRIPT_AGAIN;
	script_result_add(&bytes, &result);
	sized_append(&bytes, slice_of_string("batch"));
	seed_write("script_message", buffer_slice(&bytes));
	buffer_deinit(&arguments);
	buffer_deinit(&bytes);
}

void
seeds_processes(void)
{
	seed_view(1, 0);
	seed_view(3, 9);
	seed_control();
	seed_metrics_file();
	seed_messages();
	write_adopt_messages();
	write_apply_messages();
	write_cluster_requests();
	write_script_messages();
	write_pubsub_events();
	seed_store();
	seed_connection();
}

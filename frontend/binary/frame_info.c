#include "frontend/binary/frame_info.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/base/limits.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/quota/usage_page.h"
#include "common/worker/settings.h"
#include "frontend/binary/frame_figures.h"
#include "frontend/core/session/identity.h"
#include "frontend/core/session/import_room.h"
#include "frontend/core/worker/front.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"

static void
add_number(struct frame_reply_list *list, const char *name, uint64_t value)
{
	char text[24];
	int size = snprintf(text, sizeof(text), "%" PRIu64, value);

	frame_reply_list_add_pair(list, name, slice_of(text, (size_t)size));
}

static void
add_evicting_databases(
    struct frame_reply_list *list, const struct usage_page *usage)
{
	struct buffer text = {0};

	for (unsigned i = 0; usage != NULL && i < usage->database_count; i++)
		if (usage->databases[i].eviction != EVICT_NOTHING)
			buffer_printf(&text, "%s%u",
			    buffer_size(&text) > 0 ? "," : "", i);
	frame_reply_list_add_pair(
	    list, "evicting_databases", buffer_slice(&text));
	buffer_deinit(&text);
}

static void
add_size_limits(struct frame_reply_list *list, const struct usage_page *usage)
{
	struct size_limits limits = {0};
	struct buffer text = {0};

	if (usage != NULL)
		usage_page_read_limits(usage, &limits);
	size_limits_append_list(&limits, &text);
	frame_reply_list_add_pair(list, "size_limits", buffer_slice(&text));
	buffer_deinit(&text);
}

static void
add_shard_figures(struct frame_reply_list *list, const struct frame_call *call)
{
	const struct frame_figures figures =
	    frame_figures_read(call->server->settings, call->usage);
	uint64_t import_bytes = import_room_bytes(call->front);

	if (import_bytes != UINT64_MAX)
		add_number(list, "import_room_bytes", import_bytes);
	if (figures.room_bytes != UINT64_MAX)
		add_number(list, "database_0_room_bytes", figures.room_bytes);
	add_number(list, "sequence", view_reader_sequence(call->front->reader));
	add_number(list, "backup_time", figures.backup_s);
	add_number(list, "cross_slot_total", figures.cross_slot_count);
	if (figures.restore_record[0] != '\0')
		frame_reply_list_add_pair(list, "restore_record",
		    slice_of_string(figures.restore_record));
}

enum answer
frame_info_run(struct frame_call *call)
{
	const struct tcp_server *server = call->server;
	const struct secret_limits hashing =
	    identities_hash_limits(server->settings);
	bool is_shard = server->settings != NULL && call->usage != NULL &&
	    settings_is(server->settings, CONFIG_SHARDS_ENABLED, "yes");
	bool has_size =
	    is_shard && (call->request->flags & FRAME_WITH_SIZE) != 0;
	struct frame_size size = {0};
	struct frame_reply_list list;

	if (has_size && !frame_figures_estimate_size(call->front, &size))
		return ANSWER_WAITS;
	frame_reply_list_begin(
	    &list, call->out, FRAME_OPCODE_INFO, call->request->id);
	frame_reply_list_add_pair(
	    &list, "version", slice_of_string(server->version));
	add_number(&list, "protocol", FRAME_VERSION);
	frame_reply_list_add_pair(
	    &list, "node_id", slice_of_string(server->node_id));
	frame_reply_list_add_pair(
	    &list, "store_id", slice_of_string(server->store_id));
	frame_reply_list_add_pair(&list, "user", slice_of_string(call->user));
	frame_reply_list_add_pair(
	    &list, "access", slice_of_string(server->access));
	add_number(&list, "key_bytes_max", server->key_bytes_max);
	add_number(&list, "value_bytes_max", server->value_bytes_max);
	add_number(&list, "payload_bytes_max", server->payload_bytes_max);
	add_number(&list, "deadline_ms_max", TIME_MS_MAX);
	add_number(&list, "uptime_ms", server->uptime_ms);
	add_evicting_databases(&list, call->usage);
	add_size_limits(&list, call->usage);
	frame_reply_list_add_pair(&list, "password_cost",
	    slice_of_string(hashing.is_small ? "small" : "standard"));
	add_number(&list, "password_bytes_max", hashing.bytes_max);
	if (server->settings != NULL &&
	    identities_have_configured_password(server->settings))
		add_number(&list, "configured_password", 1);
	if (server->settings != NULL &&
	    settings_has(server->settings, DERIVED_SENTINEL_FD))
		add_number(&list, "sentinel", 1);
	if (call->front != NULL)
		add_number(&list, "format_features",
		    view_reader_features(call->front->reader));
	if (is_shard)
		add_shard_figures(&list, call);
	if (has_size) {
		add_number(&list, "database_0_bytes", size.bytes);
		add_number(&list, "database_0_keys", size.key_count);
	}
	frame_reply_list_end(&list);
	return ANSWER_REPLIED;
}

#include "frontend/http/reads/http_shards.h"

#include <stdio.h>

#include "common/base/buffer.h"
#include "common/codec/json_text.h"
#include "common/engine/lsm/view/view_reader.h"
#include "frontend/core/session/session.h"
#include "frontend/core/worker/front_shard.h"
#include "frontend/http/message/http_problem.h"
#include "frontend/http/message/http_redirect.h"

static void
append_origin(
    struct buffer *body, const struct shard_info *info, const char *scheme)
{
	const struct shard_node *node =
	    shard_info_choose_node(info, SHARD_PORT_HTTP);
	char origin[HTTP_ORIGIN_BYTES];

	if (node == NULL) {
		buffer_printf(body, "null");
		return;
	}
	snprintf(origin, sizeof(origin), "%s://%s", scheme,
	    node->addresses[SHARD_PORT_HTTP]);
	json_text_append(body, slice_of_string(origin));
}

void
http_shards_append(struct buffer *body, struct session *session)
{
	struct front *front = session->front;
	const struct shard_map *map = front_shard_client_map(front);
	const struct slot_table *own = view_reader_slots(front->reader);

	if (own == NULL)
		buffer_printf(body, "{\"shard\":null,\"shards\":[");
	else
		buffer_printf(body, "{\"shard\":%u,\"shards\":[", own->shard);
	for (size_t i = 0; i < map->count; i++) {
		const struct shard_info *info = &map->shards[i];

		buffer_printf(body,
		    "%s{\"shard\":%u,\"origin\":", i > 0 ? "," : "",
		    info->table->shard);
		append_origin(body, info, http_redirect_scheme(session));
		buffer_printf(body, ",\"slots\":[");
		slot_table_print_served(info->table, body);
		buffer_printf(body, "]}");
	}
	buffer_printf(body, "]}\n");
}

#include "workers/exporter/cluster_view.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include <jansson.h>

#include "common/base/space_state.h"
#include "common/codec/json_field.h"
#include "common/ipc/cluster_report.h"
#include "common/os/file.h"
#include "common/os/path.h"

static bool
is_fresh(const char *path, uint64_t now_ms)
{
	struct stat file;

	return stat(path, &file) == 0 &&
	    (uint64_t)file.st_mtim.tv_sec * 1000 + CLUSTER_REPORT_FRESH_MS >
	    now_ms;
}

/* A peer that has just started reports no load, and adds nothing. */
static void
add_load(const json_t *load, struct peer_load *sum)
{
	sum->reads += json_number_value(json_object_get(load, "reads"));
	sum->writes += json_number_value(json_object_get(load, "writes"));
	sum->hits += json_number_value(json_object_get(load, "hits"));
	sum->misses += json_number_value(json_object_get(load, "misses"));
}

static bool
has_space(const json_t *member)
{
	const char *space = json_string_value(json_object_get(member, "space"));

	return space != NULL &&
	    strcmp(space, space_state_name(SPACE_HARD)) != 0;
}

static void
count_members(const json_t *members, struct cluster_view *out)
{
	const json_t *member;
	size_t i;

	json_array_foreach(members, i, member)
	{
		const char *name =
		    json_string_value(json_object_get(member, "name"));

		if (field_is_true(member, "self"))
			continue;
		out->peer_count++;
		if (name != NULL && field_is_true(member, "limits_differ"))
			snprintf(out->other_limits, sizeof(out->other_limits),
			    "%s", name);
		if (field_is_true(member, "up")) {
			out->up_count++;
			out->has_peer_with_space |= has_space(member);
			add_load(json_object_get(member, "load"), &out->load);
		} else {
			snprintf(out->away, sizeof(out->away), "%s",
			    name == NULL ? "" : name);
		}
	}
}

void
cluster_view_read(const char *runtime_directory, uint64_t now_ms,
    struct buffer *report, struct cluster_view *out)
{
	char path[PATH_BYTES_MAX];
	struct error ignored;
	json_t *object;

	*out = (struct cluster_view){.report = SLICE_EMPTY};
	buffer_clear(report, CLUSTER_REPORT_BYTES_MAX);
	path_join(path, runtime_directory, CLUSTER_REPORT_NAME);
	if (!is_fresh(path, now_ms) ||
	    file_read_whole(file_system_real(), path, CLUSTER_REPORT_BYTES_MAX,
		report, &ignored) != STATUS_OK)
		return;
	object = json_loadb((const char *)buffer_slice(report).data,
	    buffer_size(report), 0, NULL);
	if (object == NULL)
		return;
	out->report = buffer_slice(report);
	out->awaits_promotion = field_is_true(object, "awaits_promotion");
	out->is_catching_up = field_is_true(object, "catching_up");
	snprintf(out->write_refusal, sizeof(out->write_refusal), "%s",
	    field_text(object, "write_refusal"));
	count_members(json_object_get(object, "members"), out);
	json_decref(object);
}

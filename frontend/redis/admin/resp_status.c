/*
 * KV.STATUS: the facts of common/protocols/status/node_facts.h, as one JSON
 * string.
 */
#include <stdlib.h>

#include "common/codec/json_field.h"
#include "common/engine/command/fence.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/ipc/server_status.h"
#include "common/metrics/exposition.h"
#include "common/os/clock.h"
#include "common/os/small_file.h"
#include "common/store/crash_record.h"
#include "common/worker/settings.h"
#include "common/protocols/access/rights.h"
#include "common/protocols/access/user.h"
#include "frontend/core/session/identity.h"
#include "frontend/redis/admin/status_request.h"
#include "frontend/redis/commands/connection/resp_access.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/redis/search/search_catalog.h"
#include "frontend/redis/server/resp_server.h"
#include "frontend/redis/server/resp_state.h"
#include "common/protocols/status/node_facts.h"

/* Each takes two of the connections that the sink also needs for writes. */
#define REQUESTS_MAX 8u

#define CRASH_LOOP_WITHOUT_KEYS                                               \
	"storaged keeps dying at one batch; its keys are shown to users who " \
	"may read all keys"

struct visible_indexes {
	struct search_catalog catalog;
	const struct user *user;
	json_t *names; /* as the indexer's report encodes them */
};

static void
add_uptime(json_t *process, long long age_ms)
{
	long long uptime_ms = field_number(process, "uptime_ms");

	if (field_number(process, "pid") > 0)
		json_object_set_new(
		    process, "uptime_ms", json_integer(uptime_ms + age_ms));
}

/* Adds nothing if the supervisor hangs. */
static void
add_server(json_t *facts, const char *runtime_directory)
{
	long long now_ms = (long long)clock_monotonic_ms(&clock_system);
	struct buffer text = {0};
	json_t *file = NULL;
	struct error ignored;
	json_t *server;
	json_t *worker;
	size_t i;

	if (small_file_read(file_system_real(), runtime_directory,
		SERVER_STATUS_NAME, SERVER_STATUS_BYTES_MAX, &text,
		&ignored) == STATUS_OK)
		file = json_loadb((const char *)text.data, text.end, 0, NULL);
	server = json_object_get(file, "status");
	if (now_ms < field_number(file, "expires_ms")) {
		long long written_ms = field_number(file, "written_ms");
		long long age_ms =
		    now_ms > written_ms ? now_ms - written_ms : 0;

		json_object_del(server, "ok");
		add_uptime(server, age_ms);
		json_array_foreach(json_object_get(server, "workers"), i,
		    worker) add_uptime(worker, age_ms);
		json_object_set(facts, "server", server);
	}
	json_decref(file);
	buffer_deinit(&text);
}

static void
add_crash_loop(json_t *facts, const char *runtime_directory, bool reads_all)
{
	struct crash_record crash;

	if (crash_record_read(runtime_directory, &crash) &&
	    crash.report[0] != '\0')
		json_object_set_new(facts, "crash_loop",
		    json_string(
			reads_all ? crash.report : CRASH_LOOP_WITHOUT_KEYS));
}

static void
add_visible_name(void *context, const struct catalog_entry *index)
{
	struct visible_indexes *visible = context;

	if (search_catalog_allows(
		&visible->catalog, visible->user, index->value, KEY_READ))
		json_object_set_new(visible->names,
		    exposition_encode_name(
			index->name, &visible->catalog.memory),
		    json_true());
}

/* Returns the names that FT._LIST shows the user in a database. */
static json_t *
list_visible_names(
    struct resp_call *call, const struct user *user, unsigned database)
{
	struct visible_indexes visible = {
	    .catalog = {.reader = &resp_of(call)->tcp->reader,
		.database = (uint8_t)database},
	    .user = user,
	    .names = json_object()};
	struct error ignored;

	/* If the catalog cannot be read, nothing is shown. */
	if (rights_list_indexes(user, database) == ACCESS_GRANTED &&
	    front_refresh(resp_of(call)->tcp->front, &ignored) == STATUS_OK)
		(void)!search_catalog_list(&visible.catalog, CATALOG_INDEX,
		    add_visible_name, &visible, &ignored);
	search_catalog_deinit(&visible.catalog);
	return visible.names;
}

static void
hide_indexes(struct resp_call *call, const struct user *user, json_t *facts)
{
	const json_t *indexes = json_object_get(facts, "indexes");
	json_t *names[UINT8_MAX + 1] = {NULL};
	json_t *shown;
	json_t *index;
	size_t i;

	if (indexes == NULL)
		return;
	shown = json_array();
	json_array_foreach(indexes, i, index)
	{
		uint8_t database = (uint8_t)field_number(index, "db");

		if (names[database] == NULL)
			names[database] =
			    list_visible_names(call, user, database);
		if (field_is_true(names[database], field_text(index, "name")))
			json_array_append(shown, index);
	}
	for (i = 0; i <= UINT8_MAX; i++)
		json_decref(names[i]);
	json_object_set_new(facts, "indexes", shown);
}

static void
add_migration(struct front *front, json_t *facts)
{
	const struct fence_set *fences;
	struct error ignored;

	(void)!front_refresh(front, &ignored);
	fences = view_reader_fences(front->reader);
	FOR_EACH_FENCE(fence, fences)
		if (!fence_is_open(fence, view_reader_now_ms(front->reader)))
			json_object_set_new(facts, "migration",
			    json_string(fence_refusal(fence)));
}

static void
complete_facts(struct resp_call *call, const struct user *user, json_t *facts)
{
	const char *runtime_directory =
	    settings_string(call->server->settings, CONFIG_RUNTIME_DIR);
	bool reads_all = resp_access_reads_all(call->identity);

	add_server(facts, runtime_directory);
	add_crash_loop(facts, runtime_directory, reads_all);
	add_migration(resp_of(call)->tcp->front, facts);
	if (json_object_get(facts, "server") != NULL) {
		node_facts_add_files(facts);
		node_facts_add_indexes(facts);
	}
	if (!reads_all || rights_list_indexes(user, 0) != ACCESS_GRANTED)
		hide_indexes(call, user, facts);
	node_facts_judge(facts);
}

enum answer
resp_run_kv_status(struct resp_call *call)
{
	struct resp *resp = resp_of(call);
	unsigned *count = &resp->tcp->resp->status_request_count;
	const struct user *user;
	struct error err;
	json_t *facts;
	char *text;

	if (resp->status == NULL && *count >= REQUESTS_MAX)
		return resp_refuse(
		    call, "TRYAGAIN too many clients wait for the status");
	if (resp->status == NULL) {
		resp->task.is_started = true;
		resp->status = status_request_start(resp->session, count);
	}
	facts = status_request_facts(resp->status);
	if (facts == NULL)
		return ANSWER_WAITS;
	user = identity_rights(call->identity, &err);
	if (user == NULL)
		return resp_reply_failure(call, &err);
	complete_facts(call, user, facts);
	text = json_dumps(facts, JSON_COMPACT);
	CHECK(text != NULL);
	resp_write_bulk_string(call->out, text);
	free(text);
	return ANSWER_DONE;
}

#include "common/protocols/status/node_facts.h"

#include "common/codec/json_field.h"
#include "common/health/health_survey.h"
#include "common/ipc/index_status.h"
#include "common/ipc/password_state.h"
#include "common/ipc/token_expiry.h"
#include "common/os/clock.h"
#include "common/os/small_file.h"
#include "common/store/backup_status.h"
#include "common/protocols/status/cluster_voters.h"

/* How writes are taken; the first five are words of `storaged`. */
static const struct write_state {
	const char *word;
	const char *text;
	bool are_taken;
} write_states[] = {
    {"taken", "taken", true},
    {"delayed", "taken, but throttled so that compaction keeps up", true},
    {"deletes_only",
	"NOT TAKEN except deletes: low disk space; free some space, or delete "
	"keys",
	false},
    {"refused", "NOT TAKEN: low disk space or memory, or compaction is behind",
	false},
    {"down", "NOT TAKEN: storaged is recovering or stopping", false},
    {"silent", "NOT TAKEN: storaged does not respond", false},
    {"no_quorum", "NOT TAKEN by the cluster: see kvctl cluster status", false},
    {"crash_loop", "NOT TAKEN: storaged keeps dying at one batch", false},
    {"failing", "NOT TAKEN: they stall or fail in the node", false},
};

/* Returns NULL for an unknown word. */
static const struct write_state *
find_write_state(const char *word)
{
	for (size_t i = 0; i < sizeof(write_states) / sizeof(write_states[0]);
	     i++)
		if (strcmp(write_states[i].word, word) == 0)
			return &write_states[i];
	return NULL;
}

/* Returns NULL if the node has no such worker. */
static const json_t *
find_worker(const json_t *facts, const char *role)
{
	const json_t *workers =
	    json_object_get(json_object_get(facts, "server"), "workers");
	const json_t *worker;
	size_t i;

	json_array_foreach(workers, i, worker)
	{
		if (field_is(worker, "role", role))
			return worker;
	}
	return NULL;
}

bool
node_facts_has_worker(const json_t *facts, const char *role)
{
	return find_worker(facts, role) != NULL;
}

static void
add_backups(json_t *facts)
{
	uint64_t now_ms = clock_wall_ms(&clock_system);
	struct backup_target_list targets;
	struct archive_state state;
	struct buffer text = {0};
	uint64_t checked_s;

	backup_status_read(
	    field_text(json_object_get(facts, "server"), "data_dir"), &targets,
	    &state);
	backup_status_append_targets(&text, &targets, now_ms / 1000);
	json_object_set_new(facts, "backup_targets",
	    json_loadb((const char *)text.data, text.end, 0, NULL));
	buffer_deinit(&text);
	checked_s = backup_status_archive_checked_s(&targets);
	backup_target_list_deinit(&targets);
	if (find_worker(facts, "archiver") != NULL)
		json_object_set_new(facts, "archive",
		    json_pack("{s:I, s:b, s:I, s:s}", "complete_s",
			(json_int_t)archive_state_complete_s(&state),
			"uploaded", state.uploaded_s > 0, "checked_s",
			(json_int_t)checked_s, "trouble",
			archive_state_trouble(&state, now_ms)));
}

static bool
read_index_report(const json_t *facts, const char *name, struct buffer *out)
{
	return field_is(find_worker(facts, "indexer"), "state", "ready") &&
	    index_status_read(
		field_text(json_object_get(facts, "server"), "runtime_dir"),
		name, out);
}

static void
survey_workers(const json_t *server, struct health_survey *survey)
{
	uint64_t now_ms = clock_monotonic_ms(&clock_system);
	const json_t *worker;
	size_t i;

	json_array_foreach(json_object_get(server, "workers"), i, worker)
	{
		const char *name = field_text(worker, "name");
		struct health_record record;

		/* After a rollback, a page may be that of another release. */
		if (health_page_read(
			field_text(server, "runtime_dir"), name, &record) &&
		    record.pid == (uint64_t)field_number(worker, "pid"))
			health_survey_add(survey, name, &record, now_ms);
	}
}

static void
add_requests(json_t *facts, const struct health_survey *survey)
{
	json_t *requests = json_object();

	for (enum health_class i = 0; i < HEALTH_CLASSES; i++) {
		struct health_finding finding = health_survey_find(survey, i);

		if (finding.trouble != HEALTH_OK)
			json_object_set_new(requests, health_class_name(i),
			    json_string(finding.text));
	}
	json_object_set_new(facts, "requests", requests);
}

/* The node does not wait for its indexer's first start, which may be slow. */
static bool
has_died(const json_t *indexer)
{
	return !field_is(indexer, "state", "ready") &&
	    !field_is(indexer, "last_exit", "");
}

static void
add_password(json_t *facts)
{
	const struct password_state state = password_state_read(
	    field_text(json_object_get(facts, "server"), "runtime_dir"));
	const char *word = NULL;

	if (state.is_write_delayed)
		word = "not_stored";
	else if (state.needs_reload)
		word = "needs_reload";
	else if (state.verdict == PASSWORD_REFUSED)
		word = "outdated";
	else if (state.keeps_former)
		word = "keeps_former";
	else if (state.verdict == PASSWORD_ACCEPTED && !state.holds_logins)
		word = "current";
	if (word != NULL)
		json_object_set_new(facts, "password", json_string(word));
	if (state.open_users[0] != '\0')
		json_object_set_new(
		    facts, "open_users", json_string(state.open_users));
}

static void
add_token(json_t *facts)
{
	struct token_expiry expiry = {0};
	struct buffer bytes = {0};
	struct error ignored;

	if (small_file_read(file_system_real(),
		field_text(json_object_get(facts, "server"), "runtime_dir"),
		TOKEN_EXPIRY_FILE, sizeof(expiry), &bytes,
		&ignored) == STATUS_OK &&
	    buffer_size(&bytes) == sizeof(expiry))
		memcpy(&expiry, buffer_slice(&bytes).data, sizeof(expiry));
	buffer_deinit(&bytes);
	expiry.user[sizeof(expiry.user) - 1] = '\0';
	if (expiry.end_s != 0)
		json_object_set_new(facts, "next_token",
		    json_pack("{s:s, s:I}", "user", expiry.user, "end_s",
			(json_int_t)expiry.end_s));
}

void
node_facts_add_files(json_t *facts)
{
	const json_t *indexer = find_worker(facts, "indexer");
	struct health_survey survey = {0};
	struct buffer text = {0};

	add_backups(facts);
	add_password(facts);
	add_token(facts);
	survey_workers(json_object_get(facts, "server"), &survey);
	add_requests(facts, &survey);
	if (indexer == NULL)
		return;
	if (survey.indexer_hangs || has_died(indexer))
		json_object_set_new(facts, "indexer_failed", json_true());
	if (survey.indexer_hangs ||
	    !read_index_report(facts, INDEX_STATUS_PROBLEM, &text))
		buffer_printf(&text, INDEX_STATUS_UNKNOWN);
	json_object_set_new(facts, "index_problem",
	    json_stringn(text.end > 0 ? (char *)text.data : "", text.end));
	buffer_deinit(&text);
}

void
node_facts_add_indexes(json_t *facts)
{
	struct buffer text = {0};

	if (read_index_report(facts, INDEX_STATUS_LIST, &text))
		json_object_set_new(facts, "indexes",
		    json_loadb((char *)text.data, text.end, 0, NULL));
	buffer_deinit(&text);
}

static const struct write_state *
find_store_state(const json_t *facts)
{
	return find_write_state(field_is_true(facts, "store_silent")
		? "silent"
		: field_text(json_object_get(facts, "store"), "writes"));
}

bool
node_facts_need_cluster(const json_t *facts)
{
	const struct write_state *state = find_store_state(facts);

	return find_worker(facts, "replicator") != NULL &&
	    !field_is_true(json_object_get(facts, "store"), "standalone") &&
	    (state == NULL || state->are_taken);
}

const char *
node_facts_write_refusal(const json_t *facts)
{
	const json_t *cluster = json_object_get(facts, "cluster");

	return field_text(node_facts_need_cluster(facts) && cluster != NULL
		? cluster
		: json_object_get(facts, "store"),
	    "write_refusal");
}

void
node_facts_judge(json_t *facts)
{
	const json_t *cluster = json_object_get(facts, "cluster");
	const json_t *requests = json_object_get(facts, "requests");
	const struct write_state *writes = find_store_state(facts);
	const char *state =
	    field_text(json_object_get(facts, "server"), "state");

	if (node_facts_write_refusal(facts)[0] != '\0' ||
	    (node_facts_need_cluster(facts) &&
		(cluster == NULL || !cluster_takes_writes(cluster))))
		writes = find_write_state("no_quorum");
	/* In a crash loop, a member is ready until it reaches the batch. */
	if (writes == NULL || writes->are_taken) {
		if (!field_is(facts, "crash_loop", ""))
			writes = find_write_state("crash_loop");
		else if (!field_is(requests, "writes", ""))
			writes = find_write_state("failing");
	}
	/* Without its workers, it is not known whether it has a cluster. */
	if (state[0] == '\0')
		state = "unknown";
	else if (writes != NULL)
		json_object_set_new(facts, "writes", json_string(writes->word));
	if (strcmp(state, "ready") == 0 &&
	    (node_facts_refuse_writes(facts) ||
		json_object_size(requests) > 0 ||
		field_is_true(facts, "indexer_failed")))
		state = "degraded";
	json_object_set_new(facts, "state", json_string(state));
}

bool
node_facts_refuse_writes(const json_t *facts)
{
	const struct write_state *writes =
	    find_write_state(field_text(facts, "writes"));

	return writes != NULL && !writes->are_taken;
}

const char *
node_facts_describe_writes(const json_t *facts)
{
	const struct write_state *writes =
	    find_write_state(field_text(facts, "writes"));

	return writes != NULL ? writes->text : "";
}

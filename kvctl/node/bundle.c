#include "kvctl/node/bundle.h"

#include <errno.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "common/base/text.h"
#include "common/base/version.h"
#include "common/client/connection.h"
#include "common/client/moment.h"
#include "common/os/clock.h"
#include "common/os/file_tree.h"
#include "common/os/processors.h"
#include "common/os/small_file.h"
#include "common/os/usable_memory.h"
#include "common/protocols/status/node_facts.h"
#include "common/revision/revision.h"
#include "common/store/store_identity.h"
#include "common/store/store_layout.h"
#include "kvctl/cli/field.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/cli/output.h"
#include "kvctl/cluster/cluster.h"
#include "kvctl/connect/control.h"
#include "kvctl/connect/crash_report.h"
#include "kvctl/node/facts_source.h"
#include "kvctl/node/redaction.h"
#include "storaged/manifest/manifest.h"

#define SETTINGS_BYTES_MAX (64U << 10)
#define PAGE_BYTES_MAX (16U << 20)

/* Takes `part`. NULL: it could not be read. */
static void
add_part(json_t *bundle, const char *name, json_t *part)
{
	if (part != NULL)
		json_object_set_new(bundle, name, part);
	else
		json_array_append_new(
		    json_object_get(bundle, "missing"), json_string(name));
}

static json_t *
describe_host(const char *directory)
{
	struct utsname system = {0};
	struct statfs disk = {0};

	(void)uname(&system);
	(void)statfs(directory, &disk);
	return json_pack("{s:s, s:s, s:i, s:I, s:o, s:I, s:I}", "kernel",
	    system.release, "machine", system.machine, "processors",
	    (int)processors_usable(), "memory_bytes",
	    (json_int_t)usable_memory_bytes(), "file_system",
	    json_sprintf("0x%lx", (unsigned long)disk.f_type), "disk_bytes",
	    (json_int_t)disk.f_blocks * disk.f_bsize, "disk_free_bytes",
	    (json_int_t)disk.f_bavail * disk.f_bsize);
}

/* The server writes that file without secrets. */
static json_t *
read_settings(const char *directory)
{
	struct buffer text = {0};
	json_t *settings = NULL;
	struct error ignored;
	struct slice name;
	struct slice line;
	struct slice rest;

	if (small_file_read(file_system_real(), directory, STORE_SETTINGS_NAME,
		SETTINGS_BYTES_MAX, &text, &ignored) == STATUS_OK)
		settings = json_object();
	rest = buffer_slice(&text);
	while (settings != NULL && text_cut(&rest, '\n', &line))
		if (text_cut(&line, '=', &name))
			json_object_setn_new(settings, (const char *)name.data,
			    name.size,
			    json_stringn((const char *)line.data, line.size));
	buffer_deinit(&text);
	return settings;
}

static json_t *
describe_level(const struct level *level)
{
	uint64_t sums[5] = {0};
	json_t *object = json_object();

	for (size_t i = 0; i < level->count; i++) {
		const struct table_summary *table = &level->tables[i]->summary;

		sums[0] += table->raw_bytes;
		sums[1] += table->entry_count;
		sums[2] += table->tombstone_count;
		sums[3] += table->range_count;
		sums[4] += table->expiring_count;
	}
	output_set_number(object, "tables", level->count);
	output_set_number(object, "bytes", level->bytes);
	output_set_number(object, "uncompressed_bytes", sums[0]);
	output_set_number(object, "entries", sums[1]);
	output_set_number(object, "tombstones", sums[2]);
	output_set_number(object, "range_tombstones", sums[3]);
	output_set_number(object, "expiring_entries", sums[4]);
	return object;
}

static json_t *
describe_tables(const char *directory)
{
	uint8_t store_id[STORE_ID_BYTES];
	struct catalog catalog = {0};
	json_t *tables = NULL;
	struct error ignored;

	if (store_identity_read(directory, store_id, &ignored) == STATUS_OK &&
	    manifest_read_store(directory, store_id, &catalog, &ignored) ==
		STATUS_OK) {
		json_t *levels = json_array();

		for (size_t i = 0; i < LEVEL_COUNT; i++)
			json_array_append_new(
			    levels, describe_level(&catalog.levels[i]));
		tables = json_pack("{s:o, s:b}", "levels", levels, "was_open",
		    catalog.was_open);
		output_set_number(
		    tables, "sequence", catalog.recovery.sequence);
		output_set_number(
		    tables, "clock_ms", catalog.recovery.clock_ms);
		output_set_number(
		    tables, "applied_index", catalog.recovery.applied_index);
		output_set_number(
		    tables, "applied_term", catalog.recovery.applied_term);
	}
	catalog_deinit(&catalog);
	return tables;
}

struct usage {
	char path[PATH_BYTES_MAX];
	json_int_t file_count;
	json_int_t bytes;
};

static enum status
count_file(void *context, const char *name, struct error *err)
{
	struct usage *usage = context;
	char path[PATH_BYTES_MAX];
	struct stat file;

	path_join(path, usage->path, name);
	if (stat(path, &file) == 0) {
		usage->file_count++;
		usage->bytes += file.st_size;
	}
	return STATUS_OK;
}

/* Only the product's own names are shown: an operator may have added others. */
static json_t *
describe_files(const char *directory)
{
	static const char *const names[] = {
	    (STORE_ONLY_SHARD_NAME "/" STORE_TABLES),
	    (STORE_ONLY_SHARD_NAME "/" STORE_JOURNAL),
	    (STORE_ONLY_SHARD_NAME ".damaged"), "log", "archive", STORE_INDEX,
	    STORE_INCOMING, STORE_OUTGOING, STORE_IDENTITY_NAME,
	    REPLICA_FILE_NAME, STORE_BOOTSTRAP_NAME, STORE_GROWING_NAME,
	    STORE_REWOUND_NAME, "lost", "diverged", "superseded"};
	json_t *files = json_object();

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		struct usage usage = {0};
		const struct file_tree_visitor visitor = {
		    .on_file = count_file, .context = &usage};
		struct error ignored;
		struct stat file;

		path_join(usage.path, directory, names[i]);
		if (stat(usage.path, &file) != 0)
			continue;
		if (S_ISDIR(file.st_mode))
			(void)!file_tree_walk(usage.path, &visitor, &ignored);
		else
			usage = (struct usage){
			    .file_count = 1, .bytes = file.st_size};
		json_object_set_new(files, names[i],
		    json_pack("{s:I, s:I}", "files", usage.file_count, "bytes",
			usage.bytes));
	}
	return files;
}

static const char *
find_metrics_address(const json_t *server)
{
	const json_t *listener;
	size_t i;

	json_array_foreach(json_object_get(server, "listeners"), i, listener)
	{
		if (field_is(listener, "role", "exporter"))
			return field_text(listener, "address");
	}
	return "";
}

/* A client on this host needs no login, and the reply ends the connection. */
static json_t *
scrape(const json_t *server)
{
	uint64_t deadline_ns = moment_ns_after(NODE_FACTS_TIMEOUT_MS);
	struct connection *connection;
	struct buffer request = {0};
	struct buffer page = {0};
	struct error ignored;
	json_t *samples;

	if (connection_open(find_metrics_address(server), NULL,
		NODE_FACTS_TIMEOUT_MS, &connection, &ignored) != STATUS_OK)
		return NULL;
	buffer_printf(&request,
	    "GET /metrics HTTP/1.1\r\nHost: localhost\r\nConnection: "
	    "close\r\n\r\n");
	while (buffer_size(&page) < PAGE_BYTES_MAX &&
	    connection_move(connection, &request, &page, deadline_ns,
		&ignored) == STATUS_OK)
		continue;
	connection_close(connection);
	samples = redaction_take_samples(buffer_slice(&page));
	buffer_deinit(&request);
	buffer_deinit(&page);
	if (json_array_size(samples) > 0)
		return samples;
	json_decref(samples);
	return NULL;
}

/* Takes `server`, the supervisor's status. */
static json_t *
describe_status(const struct kvctl *kvctl, json_t *server)
{
	json_t *facts = json_pack("{s:o}", "server", server);
	struct kvctl brief = *kvctl;
	struct error ignored;

	facts_source_complete(kvctl, facts);
	brief.timeout_ms = NODE_FACTS_TIMEOUT_MS;
	if (json_object_get(facts, "cluster") == NULL &&
	    node_facts_has_worker(facts, "replicator"))
		json_object_set_new(
		    facts, "cluster", cluster_ask_status(&brief, &ignored));
	redaction_apply(facts);
	return facts;
}

static json_t *
collect(const struct kvctl *kvctl, const char *directory, json_t *server,
    bool is_running)
{
	struct crash_record crash;
	json_t *bundle =
	    json_pack("{s:s, s:s, s:I, s:b, s:b, s:[]}", "kvctl_version",
		KVSTORE_VERSION, "kvctl_commit", revision_commit(), "time_ms",
		(json_int_t)clock_wall_ms(&clock_system), "running", is_running,
		"crash_loop", crash_report_find(kvctl, &crash), "missing");

	add_part(bundle, "host", describe_host(directory));
	add_part(bundle, "settings", read_settings(directory));
	add_part(bundle, "files", describe_files(directory));
	add_part(bundle, "tables", describe_tables(directory));
	if (server != NULL) {
		/* Before the status is redacted. */
		json_t *metrics = scrape(server);

		add_part(bundle, "status",
		    describe_status(kvctl, json_incref(server)));
		add_part(bundle, "metrics", metrics);
	} else if (is_running) {
		add_part(bundle, "status", NULL);
		add_part(bundle, "metrics", NULL);
	}
	return bundle;
}

static void
find_directory(
    const struct kvctl *kvctl, const json_t *server, char out[PATH_BYTES_MAX])
{
	char runtime[PATH_BYTES_MAX] = "";
	struct error ignored;

	(void)!control_find_runtime(kvctl, runtime, &ignored);
	text_copy(out, PATH_BYTES_MAX,
	    slice_of_string(server != NULL
		    ? field_text(server, "data_dir")
		    : control_data_directory(kvctl, runtime)));
}

enum status
bundle_write(const struct kvctl *kvctl, json_t *processes, const char *path,
    struct error *err)
{
	char directory[PATH_BYTES_MAX];
	char identity[PATH_BYTES_MAX];
	enum status status = STATUS_OK;
	struct kvctl brief = *kvctl;
	json_t *bundle = NULL;
	json_t *server = NULL;
	bool is_running;

	brief.timeout_ms = NODE_FACTS_TIMEOUT_MS;
	is_running = control_ask(&brief, "status", &server, err) == STATUS_OK ||
	    err->code == STATUS_UNKNOWN;
	find_directory(kvctl, server, directory);
	path_join(identity, directory, STORE_IDENTITY_NAME);
	if (access(identity, R_OK) != 0)
		status = error_set_errno(err, errno, "%.200s", identity);
	else
		bundle = collect(kvctl, directory, server, is_running);
	if (bundle != NULL) {
		json_object_set(bundle, "processes", processes);
		if (json_dump_file(bundle, path, JSON_INDENT(1)) != 0)
			status = error_set_errno(err, errno, "%.200s", path);
	}
	json_decref(bundle);
	json_decref(server);
	return status == STATUS_OK ? status
				   : error_wrap(err, "no bundle was written");
}

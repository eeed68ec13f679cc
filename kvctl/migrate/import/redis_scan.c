#include "kvctl/migrate/import/redis_scan.h"

#include <stdio.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/text.h"
#include "common/codec/append.h"
#include "common/os/clock.h"
#include "common/os/file.h"
#include "common/os/path.h"
#include "common/engine/types/opaque.h"
#include "common/engine/types/value_module.h"
#include "common/client/failover.h"
#include "kvctl/migrate/source/cluster_layout.h"
#include "kvctl/migrate/target/function_libraries.h"
#include "kvctl/migrate/indexes/index_info.h"
#include "common/client/redis/redis_client.h"
#include "kvctl/migrate/source/redis_connect.h"
#include "kvctl/migrate/to_redis/redis_export.h"
#include "common/client/redis/redis_server.h"
#include "common/client/redis/retries.h"
#include "common/protocols/binary/frame_request.h"
#include "common/protocols/rdb/function_dump.h"
#include "common/protocols/rdb/rdb_file.h"
#include "common/protocols/rdb/resp_dump.h"

/*
 * Keys that are asked for at a time. Their values wait in the memory of the
 * server, so there are fewer where these are large.
 */
#define DEPTH_FIRST 64u
#define DEPTH_MAX 1000u
#define ROUND_BYTES (8u << 20)

#define WRITE_BYTES (1u << 20)
#define LIBRARIES_MAX 100000
#define VERSION_MAX 999 /* that the header of a file can have */

#define RUN_ID_BYTES 64
#define VERSION_BYTES 32
#define KVROCKS_NO_DUMP "ERR Invalid or Not supported object type"

struct scan {
	const struct redis_scan_options *options;
	struct redis_client *client;
	char run_id[RUN_ID_BYTES];
	bool is_node; /* the source is a kvstore */
	char dragonfly_version[VERSION_BYTES]; /* "" for other servers */
	struct file *file;
	struct buffer output; /* the next bytes of the file */
	struct buffer undumped; /* the keys of a round that have no DUMP */
	uint32_t version; /* of the RDB format, the highest one */
	uint32_t depth;
	uint64_t libraries; /* of functions, on the server */
	struct redis_scan_counts *counts;
};

static enum status
write_out(struct scan *scan, struct error *err)
{
	struct slice bytes = buffer_slice(&scan->output);

	buffer_consume(&scan->output, bytes.size);
	scan->counts->bytes += bytes.size;
	scan->options->on_progress(scan->options->context, scan->counts);
	return file_write_at(
	    scan->file, scan->counts->bytes - bytes.size, bytes, err);
}

/* A DUMP has the value as the file has it, between its type and its end. */
static enum status
add_entry(struct scan *scan, struct slice key, int64_t ttl_ms,
    struct slice dump, struct error *err)
{
	uint32_t version;

	if (dump.size <= RESP_DUMP_FOOTER_BYTES)
		return error_set(
		    err, STATUS_INVALID, "the reply to DUMP is malformed");
	version = resp_dump_version(dump);
	if (version > scan->version)
		scan->version = version;
	rdb_file_append_foreign_key(&scan->output, key,
	    ttl_ms < 0 ? 0 : clock_wall_ms(&clock_system) + (uint64_t)ttl_ms,
	    slice_of(dump.data, dump.size - RESP_DUMP_FOOTER_BYTES),
	    scan->dragonfly_version[0] != '\0' ? RDB_OF_DRAGONFLY
					       : rdb_product_of(version));
	scan->counts->keys++;
	return buffer_size(&scan->output) < WRITE_BYTES ? STATUS_OK
							: write_out(scan, err);
}

/* Kvrocks has no DUMP for streams, HyperLogLogs and JSON. */
static enum status
receive_dump(struct scan *scan, struct slice key,
    const struct redis_reply **out, struct error *err)
{
	if (redis_server_receive(scan->client, out, err) == STATUS_OK)
		return STATUS_OK;
	if (*out == NULL ||
	    !slice_starts_with((*out)->text, slice_of_string(KVROCKS_NO_DUMP)))
		return err->code;
	frame_list_add_key(&scan->undumped, key);
	return STATUS_OK;
}

static enum status
leave_out(const struct scan *scan, struct slice key, struct error *err)
{
	if (scan->options->on_left_out == NULL)
		return error_set(err, STATUS_INVALID,
		    "the source cannot DUMP the key %.*s, because of its type "
		    "(--skip DUMP continues without such keys)",
		    TEXT_SHOWN(key, 60));
	scan->options->on_left_out(key);
	return STATUS_OK;
}

/* The text is checked when the file is imported. */
static enum status
add_document(struct scan *scan, struct slice key, int64_t ttl_ms,
    struct slice text, struct error *err)
{
	const enum value_type type = (enum value_type)VALUE_JSON;
	struct buffer value = {0};
	struct buffer dump = {0};
	enum status status;

	opaque_begin(&value, type);
	buffer_append_slice(&value, text);
	CHECK(resp_dump_encode(
	    RESP_DUMP_ANY_VERSION, type, buffer_slice(&value), &dump));
	status = add_entry(scan, key, ttl_ms, buffer_slice(&dump), err);
	buffer_deinit(&value);
	buffer_deinit(&dump);
	return status;
}

/* Copies the documents among the keys without a DUMP, and adds to *bytes. */
static enum status
copy_documents(struct scan *scan, uint64_t *bytes, struct error *err)
{
	struct slice keys = buffer_slice(&scan->undumped);
	const struct redis_reply *reply;
	enum status status = STATUS_OK;
	struct slice key;

	for (struct slice rest = keys; frame_list_next_key(&rest, &key);) {
		redis_client_send_on(scan->client, key, "PTTL @");
		redis_client_send_on(scan->client, key, "JSON.GET @");
	}
	while (status == STATUS_OK && frame_list_next_key(&keys, &key)) {
		int64_t ttl_ms;

		if (redis_server_receive(scan->client, &reply, err) !=
		    STATUS_OK)
			return err->code;
		ttl_ms = reply->integer;
		if (redis_client_receive(scan->client, &reply, err) !=
		    STATUS_OK)
			return err->code;
		*bytes += reply->text.size;
		if (reply->type == REDIS_REPLY_ERROR)
			status = leave_out(scan, key, err);
		else if (reply->type == REDIS_REPLY_TEXT)
			status =
			    add_document(scan, key, ttl_ms, reply->text, err);
	}
	return status;
}

/* Takes the keys of a page off the list, many at a time. */
static enum status
copy_page(struct scan *scan, struct slice keys, struct error *err)
{
	const struct redis_reply *reply;
	struct slice key;

	while (keys.size > 0) {
		struct slice asked = keys;
		uint32_t count = 0;
		uint64_t bytes = 0;

		buffer_clear(&scan->undumped, SIZE_MAX);
		while (
		    count < scan->depth && frame_list_next_key(&keys, &key)) {
			redis_client_send_on(scan->client, key, "PTTL @");
			redis_client_send_on(scan->client, key, "DUMP @");
			count++;
		}
		for (uint32_t i = 0; i < count; i++) {
			int64_t ttl_ms;

			(void)!frame_list_next_key(&asked, &key);
			if (redis_server_receive(scan->client, &reply, err) !=
			    STATUS_OK)
				return err->code;
			ttl_ms = reply->integer;
			if (receive_dump(scan, key, &reply, err) != STATUS_OK)
				return err->code;
			/* It may have gone by now, or be no data. */
			if (reply->type != REDIS_REPLY_TEXT ||
			    !redis_export_is_data(key))
				continue;
			bytes += reply->text.size;
			if (add_entry(scan, key, ttl_ms, reply->text, err) !=
			    STATUS_OK)
				return err->code;
		}
		if (copy_documents(scan, &bytes, err) != STATUS_OK)
			return err->code;
		if (bytes > ROUND_BYTES)
			scan->depth = (scan->depth + 1) / 2;
		else if (scan->depth < DEPTH_MAX)
			scan->depth *= 2;
	}
	return STATUS_OK;
}

/* A node that refuses CLUSTER NODES counts as one of several. */
static bool
has_all_slots(struct redis_client *client)
{
	struct cluster_layout layout = {0};
	const struct redis_reply *nodes;
	struct error ignored;
	bool is_alone;

	redis_client_send_line(client, "CLUSTER NODES");
	is_alone =
	    redis_server_receive(client, &nodes, &ignored) == STATUS_OK &&
	    cluster_layout_parse(nodes->text, &layout, &ignored) == STATUS_OK &&
	    layout.count == 1;
	cluster_layout_deinit(&layout);
	return is_alone;
}

/* KeyDB counts a key with deadlines of members among those that expire. */
static bool
may_hide_member_deadlines(struct slice info)
{
	struct slice line;
	struct slice keys;

	if (redis_info_find(info, "mvcc_depth").size == 0)
		return false;
	while (text_cut_line(&info, &line))
		if (text_take(&line, "db") && text_cut(&line, ',', &keys) &&
		    text_take(&line, "expires=") && !text_take(&line, "0"))
			return true;
	return false;
}

/*
 * Connects. Refuses a server on which SCAN would succeed without all keys, and
 * one that has restarted, because its cursors are then different.
 */
static enum status
connect_server(struct scan *scan, struct error *err)
{
	struct slice info;
	struct slice id;

	redis_client_close(scan->client);
	if (redis_connect(scan->options->address, scan->options->timeout_ms,
		&scan->client, err) != STATUS_OK ||
	    redis_server_info(scan->client, "", &info, err) != STATUS_OK ||
	    redis_info_refuse_sentinel(info, err) != STATUS_OK)
		return err->code;
	if (redis_info_is(info, "loading", "1"))
		return error_set(err, STATUS_UNAVAILABLE,
		    "the source is still loading its data; try again later");
	if (redis_info_is(info, "master_link_status", "down"))
		return error_set(err, STATUS_INVALID,
		    "the source is a replica whose link to its master is down, "
		    "so it may lack keys; use the master, or promote this "
		    "replica with REPLICAOF NO ONE");
	if (!scan->options->omits_member_deadlines &&
	    may_hide_member_deadlines(info))
		return error_set(err, STATUS_INVALID,
		    "KeyDB's DUMP omits the deadlines of EXPIREMEMBER, and the "
		    "source may have some; import it without --scan, or accept "
		    "their loss with --skip MEMBERTTL");
	id = redis_info_find(info, "run_id");
	/* Kvrocks has no run id. */
	if (id.size == 0)
		id = redis_info_find(info, "process_id");
	if (scan->run_id[0] != '\0' &&
	    !slice_equal(id, slice_of_string(scan->run_id)))
		return error_set(err, STATUS_INVALID,
		    "the source restarted during the scan; run the import "
		    "again");
	text_copy(scan->run_id, sizeof(scan->run_id), id);
	scan->is_node = redis_info_find(info, "kvstore_version").size > 0;
	text_copy(scan->dragonfly_version, sizeof(scan->dragonfly_version),
	    redis_info_find(info, "dragonfly_version"));
	scan->libraries = redis_info_number(info, "number_of_libraries");
	scan->counts->is_part = redis_info_is(info, "cluster_enabled", "1") &&
	    !has_all_slots(scan->client);
	return STATUS_OK;
}

/* Copies a page; *cursor moves on only when all of it is there. */
static enum status
copy_next(struct scan *scan, uint64_t *cursor, struct error *err)
{
	const struct redis_scan_counts before = *scan->counts;
	uint64_t next = *cursor;
	struct buffer keys = {0};
	enum status status = redis_server_scan(
	    scan->client, scan->options->prefix, &next, &keys, err);

	if (status == STATUS_OK)
		status = copy_page(scan, buffer_slice(&keys), err);
	buffer_deinit(&keys);
	if (status == STATUS_OK) {
		*cursor = next;
		return write_out(scan, err);
	}
	/* The retry overwrites this page, so no key is in the file twice. */
	buffer_clear(&scan->output, WRITE_BYTES);
	*scan->counts = before;
	return status;
}

/* Without its synonyms, an index would find fewer documents. */
static enum status
check_synonyms(struct scan *scan, struct slice name, struct error *err)
{
	const struct redis_reply *terms;

	if (scan->is_node)
		return STATUS_OK;
	redis_client_send_on(scan->client, name, "FT.SYNDUMP @");
	if (redis_client_receive(scan->client, &terms, err) != STATUS_OK)
		return err->code;
	return terms->type == REDIS_REPLY_ARRAY && terms->count > 0
	    ? error_set(err, STATUS_INVALID, "synonyms are not supported")
	    : STATUS_OK;
}

static enum status
copy_index(struct scan *scan, unsigned database, struct slice name,
    struct buffer *out, struct error *err)
{
	struct buffer script = {0};
	enum status status = index_info_read(scan->client, name, &script, err);

	if (status == STATUS_OK)
		status = check_synonyms(scan, name, err);
	if (status == STATUS_OK) {
		rdb_file_append_index(out, database, buffer_slice(&script));
	} else if (status == STATUS_INVALID) {
		rdb_file_append_omitted_index(out, name);
		scan->options->on_index_left_out(name, err);
	}
	scan->counts->has_indexes |= status == STATUS_OK;
	buffer_deinit(&script);
	return status == STATUS_INVALID ? STATUS_OK : status;
}

/* A server without search refuses the command, which is no failure. */
static enum status
copy_indexes(struct scan *scan, unsigned database, struct error *err)
{
	enum status status = STATUS_OK;
	const struct redis_reply *reply;
	struct buffer names = {0};
	struct buffer out = {0};
	struct slice rest;
	struct slice name;

	/* RediSearch lists the indexes of database 0 in every database. */
	if (database != 0 && !scan->is_node)
		return STATUS_OK;
	redis_client_send_line(scan->client, "FT._LIST");
	if (redis_server_receive(scan->client, &reply, err) != STATUS_OK) {
		scan->counts->hides_indexes |=
		    redis_client_has_error(scan->client, "NOPERM");
		return reply != NULL ? STATUS_OK : err->code;
	}
	for (uint32_t i = 1; i < reply->span; i++)
		sized_append(&names, reply[i].text);
	rest = buffer_slice(&names);
	while (status == STATUS_OK && sized_take(&rest, &name))
		status = copy_index(scan, database, name, &out, err);
	if (status == STATUS_OK) {
		buffer_append_slice(&scan->output, buffer_slice(&out));
		status = write_out(scan, err);
	}
	buffer_deinit(&names);
	buffer_deinit(&out);
	return status;
}

static enum status
copy_database(struct scan *scan, unsigned database, struct error *err)
{
	struct retries retries = {0};
	bool has_indexes = false;
	uint64_t cursor = 0;

	rdb_file_append_database(&scan->output, database);
	if (write_out(scan, err) != STATUS_OK)
		return err->code;
	do {
		if ((retries.delay_ms > 0 &&
			connect_server(scan, err) != STATUS_OK) ||
		    redis_server_select(scan->client, database, err) !=
			STATUS_OK ||
		    (!has_indexes &&
			copy_indexes(scan, database, err) != STATUS_OK))
			continue;
		has_indexes = true;
		while (copy_next(scan, &cursor, err) == STATUS_OK) {
			if (cursor == 0)
				return STATUS_OK;
			retries = (struct retries){0};
		}
	} while (err->code == STATUS_UNAVAILABLE &&
	    retries_wait(&retries, scan->options->timeout_ms, err));
	return err->code;
}

/* A node's database may have indexes, but no keys yet. */
static enum status
copy_keyless_indexes(struct scan *scan, const struct redis_databases *databases,
    struct error *err)
{
	for (unsigned i = 1; scan->is_node && i <= UINT8_MAX; i++) {
		if (databases->has_keys[i])
			continue;
		if (redis_server_select(scan->client, i, err) != STATUS_OK)
			return failover_is_passing(err->code) ? err->code
							      : STATUS_OK;
		if (copy_indexes(scan, i, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

static enum status
copy_databases(struct scan *scan, struct error *err)
{
	int only = scan->options->address->database;
	struct redis_databases databases = {0};

	if (only < 0 &&
	    redis_server_databases(scan->client, &databases, err) != STATUS_OK)
		return err->code;
	if (databases.last > UINT8_MAX)
		return error_set(err, STATUS_INVALID,
		    "the source has keys in databases above 255; name the "
		    "database to copy, as in redis://host:6379/0");
	/* Kvrocks reports no keys until DBSIZE SCAN has counted them. */
	databases.has_keys[0] |= databases.last < 0;
	if (scan->options->on_begin(scan->options->context, &databases, err) !=
	    STATUS_OK)
		return err->code;
	if (only >= 0)
		return copy_database(scan, (unsigned)only, err);
	for (unsigned i = 0; i < 256; i++)
		if ((i == 0 || databases.has_keys[i]) &&
		    copy_database(scan, i, err) != STATUS_OK)
			return err->code;
	return copy_keyless_indexes(scan, &databases, err);
}

/* A library that the source does not list is empty, and counts as lost. */
static enum status
copy_libraries(struct scan *scan, struct error *err)
{
	struct function_libraries list = {0};
	struct function_library library;
	struct slice rest;

	if (function_libraries_read(&list, scan->client, err) != STATUS_OK)
		return err->code;
	rest = buffer_slice(&list.bytes);
	while (function_library_next(&rest, &library))
		function_dump_add(&scan->output, library.code);
	for (uint64_t i = 0;
	     list.count == 0 && i < scan->libraries && i < LIBRARIES_MAX; i++)
		function_dump_add(&scan->output, SLICE_EMPTY);
	function_libraries_deinit(&list);
	return STATUS_OK;
}

/* The end, without a checksum, and the version, which is known by now. */
static enum status
complete(struct scan *scan, struct error *err)
{
	char header[RDB_MAGIC_BYTES + 1];

	rdb_file_append_end(&scan->output);
	u64_append(&scan->output, 0);
	if (write_out(scan, err) != STATUS_OK ||
	    file_truncate(scan->file, scan->counts->bytes, err) != STATUS_OK)
		return err->code;
	snprintf(header, sizeof(header),
	    scan->version < RDB_VERSION_VALKEY ? "REDIS%04u" : "VALKEY%03u",
	    (unsigned)u64_min(scan->version, VERSION_MAX));
	return file_write_at(
	    scan->file, 0, slice_of(header, RDB_MAGIC_BYTES), err);
}

static enum status
fill(struct scan *scan, struct error *err)
{
	buffer_append(&scan->output, "REDIS0006", RDB_MAGIC_BYTES);
	if (connect_server(scan, err) != STATUS_OK)
		return err->code;
	if (scan->dragonfly_version[0] != '\0')
		rdb_file_append_dragonfly(
		    &scan->output, slice_of_string(scan->dragonfly_version));
	if (copy_libraries(scan, err) != STATUS_OK ||
	    copy_databases(scan, err) != STATUS_OK)
		return err->code;
	return complete(scan, err);
}

enum status
redis_scan_copy(const struct redis_scan_options *options,
    struct redis_scan_counts *out, struct error *err)
{
	struct file_system *fs = file_system_real();
	struct scan scan = {.options = options,
	    .version = 6,
	    .depth = DEPTH_FIRST,
	    .counts = out};
	char part[PATH_BYTES_MAX];
	enum status status;

	*out = (struct redis_scan_counts){0};
	if (snprintf(part, sizeof(part), "%s.part", options->path) >=
	    (int)sizeof(part))
		return error_set(err, STATUS_INVALID, "the path is too long");
	status = file_create(fs, part, &scan.file, err);
	if (status == STATUS_OK)
		status = fill(&scan, err);
	if (status == STATUS_OK)
		status = path_rename(fs, part,
		    out->is_part ? options->shard_path : options->path, err);
	redis_client_close(scan.client);
	file_close(scan.file);
	buffer_deinit(&scan.output);
	buffer_deinit(&scan.undumped);
	return status;
}

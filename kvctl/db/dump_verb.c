/* kvctl db dump: one line of JSON for each entry. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "common/base/buffer.h"
#include "common/base/check.h"
#include "common/os/clock.h"
#include "common/engine/types/large.h"
#include "common/engine/types/packed.h"
#include "common/engine/types/json/value_json.h"
#include "config/value.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/cli/privacy.h"
#include "kvctl/db/cluster_log.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/cli/output.h"
#include "storaged/inspect/data_folder.h"
#include "storaged/inspect/db_dump.h"

/* Builds the members before the value, which identify the entry. */
static json_t *
make_front(const struct db_dump_entry *entry)
{
	json_t *object = json_object();

	if (entry->database != 0)
		output_set_number(object, "db", entry->database);
	output_set(
	    object, entry->kind == DB_DUMP_RANGE ? "start" : "key", entry->key);
	return object;
}

static json_t *
make_back(const struct db_dump_entry *entry, bool is_raw)
{
	static const char *const kinds[] = {
	    [DB_DUMP_PUT] = "put",
	    [DB_DUMP_TOMBSTONE] = "deletion",
	    [DB_DUMP_RANGE] = "range_deletion",
	};
	json_t *object = json_object();

	output_set_number(object, "sequence", entry->sequence);
	if (entry->kind == DB_DUMP_PUT)
		json_object_set_new(object, "deadline_ms",
		    entry->deadline_ms == 0
			? json_null()
			: json_integer((json_int_t)entry->deadline_ms));
	if (is_raw) {
		json_object_set_new(
		    object, "kind", json_string(kinds[entry->kind]));
		json_object_set_new(
		    object, "source", json_string(entry->source));
		output_set_number(object, "level", entry->level);
	}
	return object;
}

/* Adds the metadata that a large value stores at its key. */
static void
set_head(json_t *object, const struct large *large)
{
	json_t *head = json_object();
	char name[32];

	output_set_number(head, "version", large->version);
	output_set_number(head, "count", large->count);
	output_set_number(head, "bytes", large->bytes);
	if (large_has_buckets(large->type)) {
		output_set_number(head, "buckets", large->buckets);
		json_object_set_new(
		    head, "seed", json_sprintf("%016" PRIx64, large->seed));
	}
	if (large->cuts.size > 0)
		output_set_number(
		    head, "cuts", large->cuts.size / BUCKET_CUT_BYTES);
	if (large->sparse_buckets > 0)
		output_set_number(
		    head, "sparse_below", large_sparse_end(large));
	if (value_type_is_ordered(large->type))
		output_set_number(head, "levels", large->level + 1u);
	snprintf(name, sizeof(name), "large_%s", value_type_name(large->type));
	json_object_set_new(object, name, head);
}

/* Prints an entry that is all in memory, and releases both objects. */
static void
print_inline(const struct db_dump_entry *entry, json_t *front, json_t *back)
{
	struct large large;

	if (entry->kind == DB_DUMP_RANGE && entry->value.size > 0)
		output_set(front, "end", entry->value);
	if (entry->kind == DB_DUMP_PUT) {
		if (!value_type_has_header(entry->type) ||
		    !large_open(entry->value, &large)) {
			output_entry(front, entry->type, entry->value, back);
			return;
		}
		set_head(front, &large);
	}
	CHECK(json_object_update_new(front, back) == 0);
	output_json(front);
}

static bool
find_other_bytes(void *context, const struct packed *part)
{
	bool *is_text = context;

	*is_text = value_json_is_text(*part);
	return *is_text;
}

/* Prints the text, and empties it. */
static void
print_text(struct buffer *text)
{
	if (buffer_size(text) > 0)
		fwrite(buffer_slice(text).data, 1, buffer_size(text), stdout);
	buffer_clear(text, SIZE_MAX);
}

struct part_output {
	struct value_json_writer writer;
	struct buffer text; /* not printed yet */
};

static bool
print_part(void *context, const struct packed *part)
{
	struct part_output *output = context;

	value_json_add(&output->writer, &output->text, *part);
	print_text(&output->text);
	return ferror(stdout) == 0;
}

/* A line with a value that may be too large for the memory. */
static bool
print_large(
    const struct db_dump_entry *entry, const json_t *front, const json_t *back)
{
	struct part_output output = {0};
	bool is_text = true;
	char *texts[2];
	bool is_done;

	if (!db_dump_elements(entry->elements, find_other_bytes, &is_text))
		return false;
	texts[0] = json_dumps(front, JSON_COMPACT);
	texts[1] = json_dumps(back, JSON_COMPACT);
	CHECK(texts[0] != NULL && texts[1] != NULL);
	/* Both are objects, which become one. */
	printf("%.*s,", (int)strlen(texts[0]) - 1, texts[0]);
	output.writer = value_json_begin(&output.text, entry->type, is_text);
	print_text(&output.text);
	is_done = db_dump_elements(entry->elements, print_part, &output);
	value_json_finish(&output.writer, &output.text);
	buffer_printf(&output.text, ",%s\n", texts[1] + 1);
	if (is_done)
		print_text(&output.text);
	buffer_deinit(&output.text);
	free(texts[0]);
	free(texts[1]);
	return is_done;
}

static bool
print_entry(void *context, const struct db_dump_entry *entry)
{
	const bool *is_raw = context;
	json_t *front = make_front(entry);
	json_t *back = make_back(entry, *is_raw);
	bool is_done = true;

	if (entry->elements != NULL) {
		is_done = print_large(entry, front, back);
		json_decref(front);
		json_decref(back);
	} else {
		print_inline(entry, front, back);
	}
	/* The reader of a pipe may have seen enough. */
	return is_done && ferror(stdout) == 0;
}

enum exit_code
kvctl_db_dump(const struct kvctl *kvctl)
{
	const char *limit = kvctl->arguments->options[OPTION_LIMIT];
	unsigned shard = 0;
	struct db_dump_options options = {
	    .database = arguments_has(kvctl->arguments, OPTION_DB)
		? kvctl->database
		: DB_DUMP_ALL,
	    .prefix = buffer_slice(&kvctl->keys.prefix),
	    .start = buffer_slice(&kvctl->keys.start),
	    .end = buffer_slice(&kvctl->keys.end),
	    .raw = arguments_has(kvctl->arguments, OPTION_RAW),
	    .now_ms = clock_wall_ms(&clock_system),
	    .on_entry = print_entry,
	    .context = &options.raw,
	    .shard = &shard,
	};
	struct data_folder *folder;
	struct cluster_log log;
	struct error err;
	enum status status;

	if (options.raw && options.database != DB_DUMP_ALL)
		return kvctl_misuse(kvctl,
		    "--raw prints the entries of all databases, so it cannot "
		    "be combined with --db");
	privacy_protect_output();
	if (limit != NULL &&
	    (value_parse_count(limit, &options.limit, &err) != STATUS_OK ||
		options.limit == 0))
		return kvctl_say(
		    EXIT_MISUSED, "--limit must be a number of at least 1");
	if (data_folder_open(kvctl->words[0], &folder, &err) != STATUS_OK)
		return kvctl_refuse(&err);
	cluster_log_attach(&log, folder);
	status = db_dump_run(folder, &options, &err);
	data_folder_close(folder);
	if (log.unconfirmed_count > 0)
		kvctl_note("the dump includes the writes of %" PRIu64
			   " log entries that may not be committed",
		    log.unconfirmed_count);
	if (shard != 0)
		kvctl_note(
		    "the dump covers only shard %u of a deployment", shard);
	if (status == STATUS_OK)
		return EXIT_DONE;
	return kvctl_say(
	    err.code == STATUS_CORRUPT || err.code == STATUS_INVALID
		? EXIT_DAMAGED
		: EXIT_REFUSED,
	    "%s", err.text);
}

#include "kvctl/backup/bucket/provenance.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/text.h"
#include "common/codec/hex.h"
#include "common/os/small_file.h"
#include "common/engine/shard/slot_table.h"
#include "common/store/store_mark.h"
#include "kvctl/backup/bucket/archive_piece.h"
#include "kvctl/backup/bucket/bucket_layout.h"
#include "kvctl/cli/field.h"
#include "kvctl/db/cluster_log.h"
#include "kvctl/backup/s3/s3_text.h"
#include "storaged/inspect/offline_store.h"

#define MEMBER_NAME "provenance"
#define INSTANCE_DIGITS 16
/* Above a table with a range for each slot. */
#define FILE_BYTES_MAX ((size_t)1 << 20)

static void
encode_number(json_t *object, const char *name, uint64_t number)
{
	if (number != 0)
		json_object_set_new(
		    object, name, json_integer((json_int_t)number));
}

static json_t *
encode_table(const struct slot_table *table)
{
	struct buffer bytes = {0};
	struct buffer digits = {0};
	json_t *text;

	slot_table_encode(table, &bytes);
	hex_append(&digits, buffer_slice(&bytes).data, buffer_size(&bytes));
	text = json_stringn(
	    (const char *)buffer_slice(&digits).data, buffer_size(&digits));
	buffer_deinit(&bytes);
	buffer_deinit(&digits);
	return text;
}

void
provenance_encode(const struct provenance *provenance, json_t *parent)
{
	char node[sizeof(provenance->node)];
	json_t *object;

	if (!provenance->is_recorded)
		return;
	s3_copy_printable(
	    node, sizeof(node), slice_of_string(provenance->node));
	object = json_pack("{s:s, s:o}", "node", node, "instance",
	    json_sprintf("%016" PRIx64, provenance->instance_id));
	if (provenance->directory_id != 0)
		json_object_set_new(object, "directory",
		    json_sprintf("%016" PRIx64, provenance->directory_id));
	encode_number(object, "keys", provenance->key_count);
	encode_number(object, "interval_ms", provenance->interval_ms);
	if (provenance->table != NULL)
		json_object_set_new(
		    object, "slots", encode_table(provenance->table));
	encode_number(object, "slots_from_ms", provenance->table_from_ms);
	encode_number(object, "slots_until_ms", provenance->table_until_ms);
	json_object_set_new(parent, MEMBER_NAME, object);
}

static bool
decode_number(const json_t *object, const char *name, uint64_t *out)
{
	const json_t *member = json_object_get(object, name);

	*out = (uint64_t)json_integer_value(member);
	return member == NULL || (json_is_integer(member) && *out <= INT64_MAX);
}

static bool
decode_table(const json_t *object, struct slot_table **out)
{
	const char *digits = field_text(object, "slots");
	size_t size = strlen(digits) / 2;
	struct buffer bytes = {0};
	struct error ignored;
	enum status status;

	if (json_object_get(object, "slots") == NULL)
		return true;
	if (size == 0 || !bucket_is_hex(digits, 2 * size))
		return false;
	for (size_t i = 0; i < size; i++)
		buffer_append_byte(&bytes,
		    (uint8_t)text_hex_byte(slice_of(digits + 2 * i, 2)));
	status = slot_table_decode(buffer_slice(&bytes), out, &ignored);
	buffer_deinit(&bytes);
	return status == STATUS_OK;
}

void
provenance_decode(const json_t *parent, struct provenance *out)
{
	const json_t *object = json_object_get(parent, MEMBER_NAME);
	const char *instance = field_text(object, "instance");
	const char *directory = field_text(object, "directory");
	struct provenance found = {
	    .is_recorded = true, .instance_id = strtoull(instance, NULL, 16)};

	if (bucket_is_hex(directory, INSTANCE_DIGITS))
		found.directory_id = strtoull(directory, NULL, 16);
	s3_copy_printable(found.node, sizeof(found.node),
	    slice_of_string(field_text(object, "node")));
	*out = bucket_is_hex(instance, INSTANCE_DIGITS) &&
		decode_number(object, "keys", &found.key_count) &&
		decode_number(object, "interval_ms", &found.interval_ms) &&
		decode_number(object, "slots_from_ms", &found.table_from_ms) &&
		decode_number(
		    object, "slots_until_ms", &found.table_until_ms) &&
		decode_table(object, &found.table)
	    ? found
	    : (struct provenance){0};
}

enum status
provenance_write(const char *checkpoint, const struct provenance *provenance,
    struct error *err)
{
	json_t *root = json_object();
	struct buffer bytes = {0};
	char *text;

	provenance_encode(provenance, root);
	text = json_dumps(root, JSON_COMPACT);
	archive_object_seal(
	    slice_of_string(text), slice_of_string("\n"), &bytes);
	free(text);
	json_decref(root);
	return small_file_replace(
	    file_system_real(), checkpoint, PROVENANCE_NAME, &bytes, err);
}

void
provenance_read(const char *backup, struct provenance *out)
{
	struct buffer bytes = {0};
	struct error ignored;
	json_t *root = NULL;
	struct slice text;

	if (small_file_read(file_system_real(), backup, PROVENANCE_NAME,
		FILE_BYTES_MAX, &bytes, &ignored) == STATUS_OK &&
	    archive_object_open(buffer_slice(&bytes), &text))
		root = field_parse(text);
	provenance_decode(root, out);
	json_decref(root);
	buffer_deinit(&bytes);
}

enum status
provenance_forget(const char *directory, struct error *err)
{
	return store_mark_remove(
	    file_system_real(), directory, PROVENANCE_NAME, err);
}

void
provenance_inspect(const char *directory, struct provenance *out)
{
	struct offline_store *store = NULL;
	struct data_folder *folder;
	struct cluster_log log;
	struct error ignored;

	*out = (struct provenance){0};
	if (data_folder_open(directory, &folder, &ignored) != STATUS_OK)
		return;
	cluster_log_attach(&log, folder);
	/* A malformed entry gives a table of shard 0. */
	out->is_recorded =
	    offline_store_open(folder, NULL, &store, &ignored) == STATUS_OK &&
	    offline_store_check_replay(store, &ignored) == STATUS_OK &&
	    offline_store_slots(store, &out->table, &ignored) == STATUS_OK &&
	    (out->table == NULL || out->table->shard != 0) &&
	    offline_store_count_keys(
		store, out->table, &out->key_count, &ignored) == STATUS_OK;
	if (!out->is_recorded)
		provenance_deinit(out);
	offline_store_close(store);
	data_folder_close(folder);
}

void
provenance_copy(struct provenance *to, const struct provenance *from)
{
	struct provenance copy = *from;

	(void)slot_table_retain(copy.table);
	provenance_deinit(to);
	*to = copy;
}

void
provenance_deinit(struct provenance *provenance)
{
	slot_table_close(provenance->table);
	*provenance = (struct provenance){0};
}

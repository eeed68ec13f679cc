#include "workers/script/net_change.h"

#include "common/engine/types/elements.h"
#include "common/engine/types/value_parts.h"
#include "common/engine/types/type_encoding.h"
#include "workers/script/mutation_writer.h"
#include "workers/script/overlay_private.h"

/* The size of each command of a rebuild. */
#define PIECE_BYTES (64u << 10)

static enum status
get_part_after(void *context, struct slice name, struct slice *value,
    bool *found, struct error *err)
{
	struct tcp_entry entry = {0};
	enum status status =
	    overlay_get(context, ELEMENTS_DATABASE, name, &entry, found, err);

	*value = entry.value;
	return status;
}

static enum status
get_part_before(void *context, struct slice name, struct slice *value,
    bool *found, struct error *err)
{
	const struct tcp_store *snapshot = context;
	struct tcp_entry entry = {0};
	enum status status = snapshot->get(
	    snapshot->context, ELEMENTS_DATABASE, name, &entry, found, err);

	*value = entry.value;
	return status;
}

/* Sets *is_same if the snapshot's collection was changed in place. */
static enum status
open_before(struct net_change *change, bool *is_same, struct error *err)
{
	struct tcp_store *snapshot = &change->overlay->snapshot;
	const struct overlay_key *key = change->key;
	struct tcp_entry entry;
	bool found;

	*is_same = false;
	if (!key->was_large ||
	    overlay_is_flushed(change->overlay, key->database, key->name))
		return STATUS_OK;
	if (snapshot->get(snapshot->context, key->database, key->name, &entry,
		&found, err) != STATUS_OK)
		return err->code;
	if (!found)
		return STATUS_OK;
	buffer_append_slice(&change->before_metadata, entry.value);
	change->before_deadline_ms = entry.deadline_ms;
	change->before =
	    (struct buckets){.context = snapshot, .get = get_part_before};
	*is_same = large_open(buffer_slice(&change->before_metadata),
		       &change->before.large) &&
	    change->before.large.version == change->after.large.version;
	return STATUS_OK;
}

enum status
net_change_plan(struct overlay *overlay, const struct overlay_key *key,
    uint64_t room_bytes, struct net_change *out, struct error *err)
{
	uint64_t delta_bytes;
	bool is_same;

	*out = (struct net_change){.overlay = overlay,
	    .key = key,
	    .form = NET_VALUE,
	    .cost_bytes = overlay_key_value(key).size,
	    .after = {.context = overlay,
		.get = get_part_after,
		.keeps_deadlines = true}};
	if (!key->is_large)
		return STATUS_OK;
	if (!large_open(overlay_key_value(key), &out->after.large))
		return error_set(err, STATUS_CORRUPT,
		    "the metadata of a collection is corrupt");
	out->form = NET_REBUILD;
	out->cost_bytes = out->after.large.bytes;
	if (value_type_is_bytes(key->type))
		return STATUS_OK;
	if (open_before(out, &is_same, err) != STATUS_OK)
		return err->code;
	if (is_same && net_delta_estimate(out, &delta_bytes) &&
	    (delta_bytes < out->cost_bytes || out->cost_bytes > room_bytes)) {
		out->form = NET_DELTA;
		out->cost_bytes = delta_bytes;
	}
	return STATUS_OK;
}

void
net_change_deinit(struct net_change *change)
{
	buffer_deinit(&change->before_metadata);
}

bool
net_change_add_value(const struct overlay_key *key, struct command command,
    struct batch_builder *out)
{
	struct buffer mutation = {0};
	bool has_room = true;

	command.op = key->is_present ? COMMAND_PUT : COMMAND_DELETE;
	if (key->is_present)
		command.value = overlay_key_value(key);
	if (key->is_present && value_type_is_collection(key->type)) {
		has_room = elements_replace(&mutation, command.value);
		command.op = COMMAND_ELEMENTS;
		command.value = buffer_slice(&mutation);
		command.delta = elements_rules(command.value);
	}
	if (key->is_present && value_type_is_opaque(key->type)) {
		command.op = COMMAND_EXTENSION;
		command.delta = EXTENSION_PUT_ANY_TYPE;
	}
	if (key->is_present && key->deadline_ms != 0) {
		command.flags |= COMMAND_EXPIRY_ABSOLUTE;
		command.expiry_ms = (int64_t)key->deadline_ms;
	}
	has_room = has_room && batch_builder_add(out, &command);
	buffer_deinit(&mutation);
	return has_room;
}

static enum status
add_rebuild(const struct net_change *change, struct mutation_writer *writer,
    struct error *err)
{
	const struct tcp_store store = overlay_reads(change->overlay);
	struct buckets after = change->after;
	struct buffer whole = {0};
	struct buffer piece = {0};
	struct value_parts parts;
	struct packed packed;
	enum status status;

	if (change->after.large.bytes +
		batch_builder_commands_bytes(writer->out) >
	    BATCH_BYTES_MAX)
		return error_set(err, STATUS_INVALID, OVERLAY_ERROR_BATCH);
	after.store = &store;
	status = buckets_gather(&after, &whole, err);
	if (status == STATUS_OK && !packed_open(buffer_slice(&whole), &packed))
		status = error_set(err, STATUS_CORRUPT,
		    "the elements of a collection are missing");
	if (status == STATUS_OK) {
		value_parts_init(&parts, packed, PIECE_BYTES);
		while (value_parts_next(&parts, &piece)) {
			mutation_writer_add_whole(writer, buffer_slice(&piece));
			buffer_clear(&piece, SIZE_MAX);
		}
	}
	buffer_deinit(&piece);
	buffer_deinit(&whole);
	return status;
}

static bool
add_label(const struct net_change *change, enum event_label label,
    struct batch_builder *out)
{
	const struct command command = event_label_command(
	    label, (uint8_t)change->key->database, change->key->name);

	return !change->overlay->has_events || batch_builder_add(out, &command);
}

/* The deadline comes last, so the key cannot expire between two commands. */
static bool
add_deadline(const struct net_change *change, struct batch_builder *out)
{
	const struct overlay_key *key = change->key;
	bool expires = key->deadline_ms != 0;
	const struct command command = {
	    .op = expires ? COMMAND_EXPIRE : COMMAND_PERSIST,
	    .flags = expires ? COMMAND_EXPIRY_ABSOLUTE : 0,
	    .database = (uint8_t)key->database,
	    .key = key->name,
	    .expiry_ms = (int64_t)key->deadline_ms};
	uint64_t current_ms =
	    change->form == NET_DELTA ? change->before_deadline_ms : 0;

	return key->deadline_ms == current_ms ||
	    batch_builder_add(out, &command);
}

/* A rebuild has one event, named as if its elements were added. */
static enum status
add_collection(const struct net_change *change, struct batch_builder *out,
    struct error *err)
{
	const struct overlay_key *key = change->key;
	bool is_rebuild = change->form == NET_REBUILD;
	enum event_label label =
	    event_label_find(mutation_command_find(key->type, ELEMENTS_PUT,
		(uint8_t)type_encoding(key->type)->append_flags)
				 ->event);
	bool has_room = !is_rebuild || add_label(change, label, out);
	struct mutation_writer writer;
	enum status status;

	mutation_writer_init(&writer, (uint8_t)key->database, key->name, out);
	status = is_rebuild ? add_rebuild(change, &writer, err)
			    : net_delta_add(change, &writer, err);
	has_room &= mutation_writer_finish(&writer);
	if (status != STATUS_OK)
		return status;
	if (writer.has_oversized_element)
		return error_set(err, STATUS_INVALID,
		    "an element may have at most %u bytes, including its value "
		    "and metadata",
		    ELEMENT_BYTES_MAX);
	if (has_room &&
	    (!is_rebuild || add_label(change, EVENT_LABEL_NONE, out)) &&
	    add_deadline(change, out))
		return STATUS_OK;
	return error_set(err, STATUS_INVALID, OVERLAY_ERROR_BATCH);
}

/* Writes a value with chunks whole. The next edit of a string splits it. */
static enum status
add_bytes(const struct net_change *change, struct command command,
    struct batch_builder *out, struct error *err)
{
	struct overlay_key key = *change->key;
	struct buffer whole = {0};
	enum status status = buckets_gather(&change->after, &whole, err);

	key.type = (uint8_t)value_type_visible(key.type);
	key.is_held = false;
	key.value = whole.data;
	key.value_size = (uint32_t)buffer_size(&whole);
	if (status == STATUS_OK && !net_change_add_value(&key, command, out))
		status = error_set(err, STATUS_INVALID, OVERLAY_ERROR_BATCH);
	buffer_deinit(&whole);
	return status;
}

enum status
net_change_add(const struct net_change *change, struct batch_builder *out,
    struct error *err)
{
	const struct overlay_key *key = change->key;
	const struct command command = {
	    .database = (uint8_t)key->database, .key = key->name};

	if (change->form != NET_VALUE)
		return value_type_is_bytes(key->type)
		    ? add_bytes(change, command, out, err)
		    : add_collection(change, out, err);
	if (!overlay_key_is_changed(key) ||
	    net_change_add_value(key, command, out))
		return STATUS_OK;
	return error_set(err, STATUS_INVALID, OVERLAY_ERROR_BATCH);
}

/*
 * net_change_plan() chooses a form for a written key, such as its final value,
 * a rebuild of the whole collection, or a delta against the snapshot.
 * net_change_add() then encodes the commands of that form.
 */
#include "workers/script/net_change.h"

#include "common/engine/types/elements.h"
#include "common/engine/types/hash_fields.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/types/sorted_set.h"
#include "common/engine/types/stream.h"
#include "common/engine/types/tree_splice.h"
#include "common/engine/types/type_encoding.h"
#include "common/engine/types/value_parts.h"
#include "workers/script/mutation_writer.h"
#include "workers/script/overlay_private.h"

/* The size of each command of a rebuild. */
#define PIECE_BYTES (64u << 10)

/* The parts of a collection that the overlay has written or deleted. */
struct written_parts {
	uint64_t node_count;
	uint64_t bytes;
};

/* The elements at both ends of a list that may have been pushed. */
struct list_ends {
	uint64_t left;
	uint64_t right;
};

/* One direction of the comparison of buckets. */
struct comparison {
	struct buckets from; /* has the elements to report */
	struct buckets to;
	bool compares_values;
	bool is_timed; /* differences are reported with their deadlines */
	struct buffer from_bucket;
	struct buffer to_bucket;
	struct buffer other_bucket;
	struct arena copies;
	struct buffer differences; /* an array of struct element */
	enum status status;
	struct error *err;
};

/*
 * The difference between a large collection in the snapshot and in the overlay.
 * Its cost depends on what the scripts changed, not on the collection's size.
 *
 * For hashes, sets and sorted sets, the written buckets are compared with their
 * old versions. Lists and streams have a delta only if just their ends changed.
 * No command of a delta empties the collection, which would lose its deadline.
 */

static bool
is_node(uint32_t part)
{
	return part % 2 != 0;
}

static void
visit_parts(const struct net_change *change,
    void (*visit)(void *context, const struct overlay_key *key), void *context)
{
	uint64_t version = change->after.large.version;
	const struct large_key start = large_bucket_key(version, 0);
	const struct large_key end = large_owner_key(version + 1);
	const struct key_range range = {
	    large_key_slice(&start), large_key_slice(&end)};

	overlay_index_visit(
	    change->overlay, ELEMENTS_DATABASE, &range, visit, context);
}

static void
count_part(void *context, const struct overlay_key *key)
{
	struct written_parts *parts = context;
	uint32_t number;

	if (!large_bucket_take(key->name, &number))
		return;
	parts->node_count += is_node(number);
	parts->bytes += overlay_key_value(key).size;
}

/* Returns false unless an element of the snapshot is left between the ends. */
static bool
find_list_ends(const struct net_change *change, struct list_ends *out)
{
	const struct list_past *before = &change->before.large.past;
	const struct list_past *after = &change->after.large.past;

	out->left = after->pushed_left - before->pushed_left;
	out->right = after->pushed_right - before->pushed_right;
	return after->middle == before->middle &&
	    out->left + out->right < change->after.large.count;
}

/* Estimates the cost of a delta. Returns false if the key cannot have one. */
static bool
net_delta_estimate(const struct net_change *change, uint64_t *cost_bytes)
{
	const struct large *before = &change->before.large;
	const struct large *after = &change->after.large;
	struct written_parts parts = {0};
	struct list_ends ends;

	visit_parts(change, count_part, &parts);
	/* An element is carried by a command, and then written to its part. */
	*cost_bytes = 2 * parts.bytes;
	if (after->type == VALUE_LIST) {
		if (!find_list_ends(change, &ends))
			return false;
		*cost_bytes +=
		    (ends.left + ends.right) * (after->bytes / after->count);
		return true;
	}
	if (!large_has_buckets(after->type))
		return !change->key->has_middle_edit && !change->key->is_copied;
	/* Each changed leaf rewrites its path from the root. */
	*cost_bytes +=
	    parts.node_count * after->level * TREE_NODE_BYTES_MAX / 2;
	if (before->bytes > after->bytes)
		*cost_bytes += before->bytes - after->bytes;
	return true;
}

/* Hashes, sets and sorted sets */

/* The buckets of a sorted set are those of a hash from members to scores. */
static struct buckets
hash_of(const struct buckets *buckets)
{
	struct buckets hash = *buckets;

	if (hash.large.type == VALUE_SORTED_SET)
		hash.large.type = VALUE_HASH;
	return hash;
}

/* Opens a copy of the bucket, because the next lookup invalidates it. */
static enum status
copy_bucket(const struct comparison *comparison, const struct buckets *buckets,
    uint32_t bucket, struct buffer *copy, struct packed *out)
{
	if (buckets_open(buckets, bucket, out, comparison->err) != STATUS_OK)
		return comparison->err->code;
	buffer_clear(copy, SIZE_MAX);
	if (comparison->is_timed) {
		(void)hash_fields_append(copy, VALUE_TIMED_HASH, *out, 0);
		out->type = VALUE_TIMED_HASH;
	} else {
		buffer_append_slice(copy, out->elements);
	}
	out->elements = buffer_slice(copy);
	return STATUS_OK;
}

/* A split or a join may have moved the member to another bucket. */
static enum status
find_moved(struct comparison *comparison, struct slice member,
    struct element *out, bool *found)
{
	const struct large *large = &comparison->to.large;
	struct packed bucket;

	if (copy_bucket(comparison, &comparison->to,
		large_bucket_of(large, member), &comparison->other_bucket,
		&bucket) != STATUS_OK)
		return comparison->err->code;
	*found = packed_find(&bucket, member, out);
	return STATUS_OK;
}

static enum status
compare_bucket(struct comparison *comparison, uint32_t bucket)
{
	struct error *err = comparison->err;
	struct element element;
	struct element other;
	struct packed from;
	struct packed to;

	if (copy_bucket(comparison, &comparison->from, bucket,
		&comparison->from_bucket, &from) != STATUS_OK ||
	    copy_bucket(comparison, &comparison->to, bucket,
		&comparison->to_bucket, &to) != STATUS_OK)
		return err->code;
	while (packed_next(&from, &element)) {
		bool found = packed_find(&to, element.member, &other);

		if (!found &&
		    find_moved(comparison, element.member, &other, &found) !=
			STATUS_OK)
			return err->code;
		if (found &&
		    (!comparison->compares_values ||
			slice_equal(element.value, other.value)))
			continue;
		element.member = arena_dup(&comparison->copies, element.member);
		element.value = arena_dup(&comparison->copies, element.value);
		buffer_append(
		    &comparison->differences, &element, sizeof(element));
	}
	if (comparison->copies.size_bytes > BATCH_BYTES_MAX)
		return error_set(err, STATUS_INVALID, OVERLAY_ERROR_BATCH);
	return STATUS_OK;
}

static void
on_part(void *context, const struct overlay_key *key)
{
	struct comparison *comparison = context;
	uint32_t number;

	if (comparison->status == STATUS_OK &&
	    large_bucket_take(key->name, &number) && !is_node(number))
		comparison->status = compare_bucket(comparison, number);
}

/* Adds the new and changed elements, or the removed ones. */
static enum status
add_differences(const struct net_change *change, bool removes,
    struct mutation_writer *writer, struct error *err)
{
	enum value_type type = change->after.large.type;
	struct comparison comparison = {
	    .from = hash_of(removes ? &change->before : &change->after),
	    .to = hash_of(removes ? &change->after : &change->before),
	    .compares_values = !removes,
	    .is_timed = large_has_deadlines(&change->before.large) ||
		large_has_deadlines(&change->after.large),
	    .err = err};
	struct buffer *header = mutation_writer_begin(writer);
	struct element *elements;
	size_t count;

	visit_parts(change, on_part, &comparison);
	elements = (void *)comparison.differences.data;
	count = buffer_size(&comparison.differences) / sizeof(*elements);
	if (type == VALUE_SORTED_SET) {
		/* In this order each leaf is rewritten once. */
		sorted_set_sort(elements, count);
		ordered_begin(header,
		    &(struct ordered_change){.type = type,
			.op = removes ? ORDERED_REMOVE : ORDERED_PUT});
	} else if (comparison.is_timed && !removes) {
		elements_begin(header, ELEMENTS_PUT, VALUE_TIMED_HASH);
	} else {
		elements_begin(
		    header, removes ? ELEMENTS_REMOVE : ELEMENTS_PUT, type);
	}
	for (size_t i = 0; i < count; i++)
		mutation_writer_add(writer, &elements[i]);
	buffer_deinit(&comparison.from_bucket);
	buffer_deinit(&comparison.to_bucket);
	buffer_deinit(&comparison.other_bucket);
	buffer_deinit(&comparison.differences);
	arena_deinit(&comparison.copies);
	return comparison.status;
}

/* Lists and streams */

static bool
add_element(void *context, uint64_t rank, const struct element *element)
{
	struct mutation_writer *writer = context;

	mutation_writer_add(writer, element);
	return writer->has_room;
}

static enum status
add_pushes(const struct tree *tree, const struct tree_range *range,
    uint32_t flags, struct mutation_writer *writer, struct error *err)
{
	if (range->from == range->end)
		return STATUS_OK;
	ordered_begin(mutation_writer_begin(writer),
	    &(struct ordered_change){
		.type = tree->type, .op = ORDERED_PUT, .flags = flags});
	return tree_visit(tree, range, add_element, writer, err);
}

static void
add_trim(const struct ordered_change *trim, struct mutation_writer *writer)
{
	struct buffer mutation = {0};

	ordered_begin(&mutation, trim);
	mutation_writer_add_whole(writer, buffer_slice(&mutation));
	buffer_deinit(&mutation);
}

/* LTRIM to the elements that are surely old, then LPUSH and RPUSH. */
static enum status
add_list_delta(const struct net_change *change, const struct tree *list,
    struct mutation_writer *writer, struct error *err)
{
	const struct large *before = &change->before.large;
	uint64_t popped =
	    change->after.large.past.popped_left - before->past.popped_left;
	struct list_ends ends;
	uint64_t kept;

	(void)find_list_ends(change, &ends);
	kept = list->count - ends.left - ends.right;
	if (kept < before->count)
		add_trim(&(struct ordered_change){.type = VALUE_LIST,
			     .op = ORDERED_CUT,
			     .first = (int64_t)popped,
			     .second = (int64_t)(popped + kept - 1)},
		    writer);
	if (add_pushes(list,
		&(struct tree_range){.end = ends.left, .is_backwards = true}, 0,
		writer, err) != STATUS_OK)
		return err->code;
	return add_pushes(list,
	    &(struct tree_range){.from = ends.left + kept, .end = list->count},
	    LIST_RIGHT, writer, err);
}

/* XADD of the new entries, XTRIM, and XSETID if some were added and trimmed. */
static enum status
add_stream_delta(const struct net_change *change, const struct tree *stream,
    struct mutation_writer *writer, struct error *err)
{
	const struct tree_nodes nodes = {
	    .context = (void *)(uintptr_t)&change->before,
	    .get = buckets_get_node};
	const struct tree old = large_tree(&change->before.large, &nodes);
	struct tree_range added = {.end = stream_count(stream)};
	struct stream_state before;
	struct stream_state after;
	struct buffer mutation = {0};
	uint64_t added_count;

	if (stream_state_find(&old, &before, err) != STATUS_OK ||
	    stream_state_find(stream, &after, err) != STATUS_OK)
		return err->code;
	added_count = after.added - before.added;
	added.from = added_count < added.end ? added.end - added_count : 0;
	if (add_pushes(stream, &added, 0, writer, err) != STATUS_OK)
		return err->code;
	if (added.from < stream_count(&old))
		add_trim(&(struct ordered_change){.type = stream->type,
			     .op = ORDERED_CUT,
			     .flags = STREAM_BY_COUNT,
			     .first = (int64_t)added.end},
		    writer);
	if (added_count > added.end) {
		stream_state_restore(&after, &mutation);
		mutation_writer_add_whole(writer, buffer_slice(&mutation));
		buffer_deinit(&mutation);
	}
	return STATUS_OK;
}

static enum status
net_delta_add(const struct net_change *change, struct mutation_writer *writer,
    struct error *err)
{
	const struct tree_nodes nodes = {
	    .context = (void *)(uintptr_t)&change->after,
	    .get = buckets_get_node};
	struct tree tree;

	if (large_has_buckets(change->after.large.type))
		return add_differences(change, false, writer, err) == STATUS_OK
		    ? add_differences(change, true, writer, err)
		    : err->code;
	tree = large_tree(&change->after.large, &nodes);
	return tree.type == VALUE_LIST
	    ? add_list_delta(change, &tree, writer, err)
	    : add_stream_delta(change, &tree, writer, err);
}

/* Planning and encoding */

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

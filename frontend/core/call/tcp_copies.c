#include "frontend/core/call/tcp_copies.h"

#include "common/base/arithmetic.h"
#include "common/codec/checksum.h"
#include "common/codec/hash_table.h"
#include "common/engine/command/read.h"
#include "common/engine/types/chunked_string.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/large.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/types/tree_splice.h"
#include "common/engine/reader/value_view.h"

struct tcp_size {
	uint64_t hash; /* of the key and its database */
	size_t bytes; /* of the value; of a large one, of its head */
	bool is_large;
	bool is_chunked; /* a string; `bytes` is its length */
	bool is_detached; /* also a string, but an edit rewrites all of it */
	/* Its elements, if all that commands have named came new: */
	uint64_t count;
	uint64_t elements_bytes;
};

struct estimate {
	struct tcp_copies total;
	struct hash_table sizes; /* of tcp_size, after the commands so far */
};

/* Beside twice what a bucket or a leaf of a large value has on average. */
#define BUCKET_BYTES_SLACK 512u

/* The root, as far as it may grow, and the nodes from there to a leaf. */
#define ROOT_BYTES TREE_ROOT_CHILDREN_BYTES_MAX
#define PATH_BYTES ((size_t)5 * TREE_NODE_BYTES_MAX)

static struct tcp_size *
size_of(struct estimate *copies, uint8_t database, struct slice key)
{
	return hash_table_add(
	    &copies->sizes, hash64(key) + database, sizeof(struct tcp_size));
}

static void
measure(struct tcp_size *size, const struct tcp_store *store,
    const struct tcp_entry *entry)
{
	struct value_view view;

	size->bytes = entry->value.size;
	if (!value_type_has_header(entry->type) ||
	    !value_view_open(store, entry, &view))
		return;
	if (value_type_is_bytes(view.type)) {
		size->is_detached = value_view_is_detached(&view);
		size->is_chunked = view.is_large && !size->is_detached;
		size->bytes = (size_t)view.bytes;
		return;
	}
	size->is_large = view.is_large;
	size->count = view.count;
	size->elements_bytes = view.bytes;
}

/* Makes *bytes that of the key's value, if it is larger. */
static enum status
look_up(struct estimate *copies, const struct tcp_store *store,
    uint8_t database, struct slice key, size_t *bytes, struct error *err)
{
	size_t known = copies->sizes.count;
	struct tcp_size *size = size_of(copies, database, key);
	struct tcp_entry entry;
	bool found;

	if (copies->sizes.count > known) {
		if (store->ask(store->context, database, key, &entry, &found,
			err) != STATUS_OK)
			return err->code;
		if (found)
			measure(size, store, &entry);
	}
	*bytes = u64_max(*bytes, size->bytes);
	return STATUS_OK;
}

/* Finds the longest of the values from which the command makes its own. */
static enum status
look_up_old(struct estimate *copies, const struct tcp_store *store,
    const struct command *command, size_t *bytes, struct error *err)
{
	struct slice list = command->value;
	struct slice key;

	if (command->op == COMMAND_COPY)
		return look_up(copies, store, command->source_database,
		    command->value, bytes, err);
	if (command->op != COMMAND_COMBINE)
		return look_up(
		    copies, store, command->database, command->key, bytes, err);
	while (command_list_take(&list, &key))
		if (look_up(copies, store, command->database, key, bytes,
			err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
}

/* Adds the elements that a list names to the value's; returns how many. */
static uint64_t
add_named(struct tcp_size *size, struct slice list)
{
	struct packed named = elements_named(list);
	struct element element;
	uint64_t count = 0;

	while (packed_next(&named, &element))
		count++;
	size->count += count;
	size->elements_bytes += count > 0 ? list.size : 0;
	return count;
}

/* How many elements a list takes from an end of an ordered value. */
static uint64_t
count_taken(const struct tcp_size *size, struct slice list)
{
	struct ordered_change change;

	if (!value_type_is_ordered(elements_list_type(list)) ||
	    !ordered_open(list, &change) || change.op != ORDERED_TAKE)
		return 0;
	return u64_min((uint64_t)change.first, size->count);
}

/* About the most that a list with so many elements writes of a large value. */
static size_t
large_bytes(const struct tcp_size *size, struct slice list, uint64_t named)
{
	enum value_type type = elements_list_type(list);
	uint64_t count = size->count > 0 ? size->count : 1;
	uint64_t buckets = large_buckets(count, size->elements_bytes);
	uint64_t piece =
	    BUCKET_BYTES_SLACK + 2 * size->elements_bytes / buckets;
	uint64_t taken = count_taken(size, list);
	uint64_t bytes =
	    2 * (list.size + taken * (size->elements_bytes / count));
	uint64_t pieces = named + taken + (named + taken == 0);
	/* In a sparse hash each field has a bucket. */
	uint64_t all = size->elements_bytes +
	    (type == VALUE_HASH ? u64_max(buckets, named) : buckets) * 2 *
		PACKED_HEAD_BYTES_MAX;

	/* Each bucket is written once. */
	if (large_has_buckets(type))
		bytes += u64_min(pieces * piece, all);
	if (!value_type_is_ordered(type))
		return bytes;
	/* A member leaves one leaf for another; all else is in one place. */
	if (type != VALUE_SORTED_SET || named == 0)
		pieces = 1;
	else
		pieces = u64_min(2 * named, buckets);
	return bytes + ROOT_BYTES + pieces * (piece + PATH_BYTES);
}

/* The target of a COPY or RENAME has the elements of its source. */
static void
copy_elements(struct estimate *copies, const struct command *copy)
{
	struct tcp_size source =
	    *size_of(copies, copy->source_database, copy->value);
	struct tcp_size *target = size_of(copies, copy->database, copy->key);

	target->is_large = source.is_large;
	target->count = source.count;
	target->elements_bytes = source.elements_bytes;
}

/*
 * Returns about the most that a command rewrites of a chunked string that then
 * has `bytes`. The string may have been deleted, and be inline again.
 */
static size_t
rewritten_chunk_bytes(const struct command *command, size_t bytes)
{
	/* A field that writes takes at least 4 bytes, and two chunks. */
	size_t most = STRING_INLINE_BYTES_MAX +
	    command->value.size *
		(command->op == COMMAND_BITS ? STRING_CHUNK_BYTES / 2 : 1);

	return u64_min(most, bytes);
}

static enum status
add(struct estimate *copies, const struct tcp_store *store,
    const struct command *command, struct error *err)
{
	bool is_put = command_is(command->op, COMMAND_PUTS);
	struct tcp_size *size;
	size_t bytes = 0;

	/* What others leave is small, or no longer than it was. */
	if (!is_put && !command_copies(command))
		return STATUS_OK;
	if (command_reads(command) &&
	    look_up_old(copies, store, command, &bytes, err) != STATUS_OK)
		return err->code;
	if (command->op == COMMAND_COPY)
		copy_elements(copies, command);
	size = size_of(copies, command->database, command->key);
	if (is_put || command_is(command->op, COMMAND_HAS_KEYS | COMMAND_TYPED))
		size->is_chunked = size->is_detached = false;
	if (size->is_detached &&
	    (command->op == COMMAND_EXPIRE || command->op == COMMAND_PERSIST))
		return STATUS_OK;
	copies->total.reads_chunks |=
	    size->is_chunked && command_is_read(command);
	if (command->op == COMMAND_ELEMENTS) {
		uint64_t named = add_named(size, command->value);

		if (size->is_large) {
			/* Its head; or all, if it has not grown after all. */
			copies->total.rewritten +=
			    (bytes < SMALL_BYTES_MAX ? bytes
						     : SMALL_BYTES_MAX) +
			    large_bytes(size, command->value, named);
			return STATUS_OK;
		}
		size->is_large = size->elements_bytes > SMALL_BYTES_MAX;
	}
	if (command_is(command->op, COMMAND_CHANGES))
		bytes = command_result_bytes(command, bytes);
	if ((command->flags & COMMAND_RETURN_OLD) != 0)
		copies->total.returned += bytes;
	if (command_is(command->op, COMMAND_COPIES))
		copies->total.rewritten += size->is_chunked
		    ? rewritten_chunk_bytes(command, bytes)
		    : bytes;
	else if (!is_put)
		return STATUS_OK;
	/* One that may not take effect leaves the larger of the two. */
	if (is_put && command->value.size > bytes)
		bytes = command->value.size;
	size->bytes = bytes;
	return STATUS_OK;
}

enum status
tcp_copies_estimate(struct batch_cursor commands, const struct tcp_store *store,
    struct tcp_copies *out, struct error *err)
{
	struct estimate copies = {0};
	enum status status = STATUS_OK;
	struct command command;
	bool group_end;

	while (status == STATUS_OK &&
	    batch_cursor_next(&commands, &command, &group_end))
		status = add(&copies, store, &command, err);
	hash_table_deinit(&copies.sizes);
	*out = copies.total;
	return status;
}

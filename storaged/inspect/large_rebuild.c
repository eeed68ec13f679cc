#include "storaged/inspect/large_rebuild.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/array.h"
#include "common/base/buffer.h"
#include "common/base/mem.h"
#include "common/engine/command/key_space.h"
#include "common/engine/lsm/record/entry.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/types/sorted_set.h"
#include "common/engine/types/tree_splice.h"
#include "common/engine/types/type_encoding.h"
#include "storaged/inspect/offline_store.h"
#include "storaged/inspect/offline_tree.h"

/* An element that was found, and where. */
struct found {
	struct element element;
	bool is_in_hash;
	uint32_t bucket; /* where it is to be */
};

struct rebuild {
	const struct offline_store *store;
	const struct large *head;
	struct arena *memory;
	struct found *found;
	size_t count;
	struct rebuilt *out;
	bool keeps_buckets;
};

/* Elements that are left */

static void
add_found(struct rebuild *rebuild, const struct element *element, bool is_hash)
{
	rebuild->found =
	    array_grow(rebuild->found, rebuild->count, sizeof(*rebuild->found));
	rebuild->found[rebuild->count++] =
	    (struct found){{arena_dup(rebuild->memory, element->member),
			       arena_dup(rebuild->memory, element->value)},
		is_hash, 0};
}

static bool
on_leaf(void *context, const struct offline_part *leaf)
{
	struct packed rest = leaf->elements;
	struct element element;

	while (packed_next(&rest, &element))
		add_found(context, &element, false);
	return true;
}

static bool
on_bucket(void *context, const struct offline_part *bucket)
{
	struct packed rest = bucket->elements;
	struct element element;

	while (packed_next(&rest, &element))
		if (element.value.size == SCORE_BYTES)
			add_found(context, &element, true);
	return true;
}

static int
compare_members(const void *a, const void *b)
{
	const struct found *x = a;
	const struct found *y = b;
	int order = slice_compare(x->element.member, y->element.member);

	/* The version that wins sorts first. */
	return order != 0 ? order : y->is_in_hash - x->is_in_hash;
}

static int
compare_places(const void *a, const void *b)
{
	const struct found *x = a;
	const struct found *y = b;

	return sorted_set_compare(&x->element, &y->element);
}

/*
 * Moves the records out of the elements that were found, and appends a
 * consistent set of them to `out`.
 */
static void
extract_records(struct rebuild *rebuild, struct buffer *out)
{
	enum value_type type = rebuild->head->type;
	struct buffer row = {0};
	size_t kept = 0;

	if (!type_layout(type)->has_records)
		return;
	for (size_t i = 0; i < rebuild->count; i++) {
		const struct element *element = &rebuild->found[i].element;

		if (tree_is_record(element))
			ordered_add(
			    &row, type, element->member, element->value);
		else
			rebuild->found[kept++] = rebuild->found[i];
	}
	rebuild->count = kept;
	type_encoding(type)->repair_records(buffer_slice(&row), out);
	buffer_deinit(&row);
}

/* Inserts the records before the trailer. */
static void
restore_records(struct rebuild *rebuild, struct slice records)
{
	struct large *head = &rebuild->out->head;
	struct element element;
	struct element trailer;

	head->record_count = tree_record_count(head->type, records);
	head->has_records = head->record_count > 0;
	if (!head->has_records)
		return;
	trailer = rebuild->found[--rebuild->count].element;
	while (element_take(&records, head->type, &element))
		add_found(rebuild, &element, false);
	add_found(rebuild, &trailer, false);
}

/* Each member once, and all in their order. A stream's are their ids. */
static void
put_in_order(struct rebuild *rebuild)
{
	enum tree_key tree_key = type_layout(rebuild->head->type)->tree_key;
	struct found *found = rebuild->found;
	size_t kept = 0;

	if (tree_key == TREE_KEY_NONE || rebuild->count == 0)
		return;
	qsort(found, rebuild->count, sizeof(*found), compare_members);
	for (size_t i = 0; i < rebuild->count; i++)
		if (kept == 0 ||
		    !slice_equal(found[kept - 1].element.member,
			found[i].element.member))
			found[kept++] = found[i];
	rebuild->count = kept;
	if (tree_key == TREE_KEY_ELEMENT)
		qsort(found, kept, sizeof(*found), compare_places);
}

/* Replaces a lost trailer by one that follows from the elements. */
static void
complete_trailer(struct rebuild *rebuild, bool has_records)
{
	enum value_type type = rebuild->head->type;
	const struct type_encoding *encoding = type_encoding(type);
	const struct element *last = rebuild->count == 0
	    ? NULL
	    : &rebuild->found[rebuild->count - 1].element;
	struct buffer trailer = {0};
	struct element element;
	struct slice rest;

	if (!type_layout(type)->has_trailer || (last == NULL && !has_records) ||
	    (last != NULL && encoding->is_trailer(last)))
		return;
	encoding->derive_trailer(last, rebuild->count, &trailer);
	rest = buffer_slice(&trailer);
	if (element_take(&rest, type, &element))
		add_found(rebuild, &element, false);
	buffer_deinit(&trailer);
}

/* Entries */

static struct rebuilt_entry *
add_entry(struct rebuild *rebuild, struct large_key key)
{
	struct rebuilt *out = rebuild->out;

	out->entries =
	    array_grow(out->entries, out->count, sizeof(*out->entries));
	out->entries[out->count] =
	    (struct rebuilt_entry){.key = key, .type = rebuild->head->type};
	return &out->entries[out->count++];
}

/* Deletes each existing entry, unless a new one replaces it. */
static bool
on_entry(void *context, const struct entry *entry)
{
	struct rebuild *rebuild = context;
	struct large_key key = {.size = (uint8_t)entry->key.size};
	uint32_t bucket;

	if (!large_bucket_take(entry->key, &bucket) ||
	    (rebuild->keeps_buckets && bucket % 2 == 0))
		return true;
	memcpy(key.bytes, entry->key.data, entry->key.size);
	add_entry(rebuild, key)->sequence = entry->sequence;
	return true;
}

static enum status
find_entries(struct rebuild *rebuild, struct error *err)
{
	struct large_key start = large_owner_key(rebuild->head->version);
	struct large_key end = large_owner_key(rebuild->head->version + 1);
	const struct offline_scan scan = {
	    .database = ELEMENTS_DATABASE,
	    .range = {large_key_slice(&start), large_key_slice(&end)},
	    .on_entry = on_entry,
	    .context = rebuild,
	};

	return offline_store_scan(rebuild->store, &scan, err);
}

static int
compare_entries(const void *a, const void *b)
{
	const struct rebuilt_entry *x = a;
	const struct rebuilt_entry *y = b;

	return memcmp(x->key.bytes, y->key.bytes, x->key.size);
}

/* The entry of a key that is to have a value, be it there or not. */
static struct rebuilt_entry *
entry_for(struct rebuild *rebuild, size_t known, struct large_key key)
{
	const struct rebuilt_entry wanted = {.key = key};
	struct rebuilt_entry *entry = known == 0
	    ? NULL
	    : bsearch(&wanted, rebuild->out->entries, known, sizeof(wanted),
		  compare_entries);

	return entry != NULL ? entry : add_entry(rebuild, key);
}

/* The tree */

struct nodes {
	uint32_t first; /* its number */
	struct slice *list; /* by what their numbers are more */
	size_t capacity;
};

static enum status
get_node(void *context, uint32_t number, struct slice *node, struct error *err)
{
	const struct nodes *nodes = context;

	*node = nodes->list[number - nodes->first];
	return STATUS_OK;
}

static void
put_node(void *context, uint32_t number, struct slice node)
{
	struct nodes *nodes = context;
	size_t place = number - nodes->first;

	if (place >= nodes->capacity) {
		size_t capacity = 2 * place + 64;

		nodes->list =
		    mem_resize(nodes->list, capacity * sizeof(*nodes->list));
		memset(nodes->list + nodes->capacity, 0,
		    (capacity - nodes->capacity) * sizeof(*nodes->list));
		nodes->capacity = capacity;
	}
	nodes->list[place] = node;
}

static void
remove_node(void *context, uint32_t number)
{
	put_node(context, number, SLICE_EMPTY);
}

/*
 * Nodes get numbers that none has had: so their entries are not in doubt beside
 * deletions of the same time.
 */
static enum status
make_tree(struct rebuild *rebuild, size_t known, struct error *err)
{
	struct large *head = &rebuild->out->head;
	struct nodes nodes = {.first = head->next < TREE_NODES_MAX / 2
		? (uint32_t)head->next
		: 0};
	const struct tree_nodes functions = {
	    &nodes, get_node, put_node, remove_node};
	struct tree tree = {
	    .type = head->type, .next = nodes.first, .nodes = &functions};
	struct tree_splice splice = {0};
	struct buffer row = {0};
	enum status status;

	for (size_t i = 0; i < rebuild->count; i++) {
		const struct element *element = &rebuild->found[i].element;

		element_append(&row, head->type, element);
	}
	splice.inserted = arena_dup(rebuild->memory, buffer_slice(&row));
	buffer_deinit(&row);
	status = tree_splice(&tree, &splice, rebuild->memory, err);
	for (uint32_t i = 0; status == STATUS_OK && i < nodes.capacity; i++)
		if (nodes.list[i].size > 0)
			entry_for(rebuild, known,
			    large_node_key(head->version, nodes.first + i))
			    ->value = nodes.list[i];
	mem_free(nodes.list);
	head->next = tree.next;
	head->level = tree.level;
	head->root = tree.root;
	head->first = head->last = (struct tree_end){0};
	return status;
}

/* The hash of a sorted set */

static int
compare_buckets(const void *a, const void *b)
{
	const struct found *x = a;
	const struct found *y = b;

	return x->bucket < y->bucket ? -1 : x->bucket > y->bucket;
}

static void
make_bucket(struct rebuild *rebuild, size_t known, const struct found *found,
    size_t count)
{
	struct rebuilt_entry *entry;
	size_t size = 0;
	uint8_t *bytes;

	for (size_t i = 0; i < count; i++)
		size += element_size(VALUE_HASH, &found[i].element);
	bytes = arena_new(rebuild->memory, PACKED_HEAD_BYTES_MAX + size);
	bytes += PACKED_HEAD_BYTES_MAX;
	size = 0;
	for (size_t i = 0; i < count; i++)
		size +=
		    element_store(bytes + size, VALUE_HASH, &found[i].element);
	entry = entry_for(rebuild, known,
	    large_bucket_key(rebuild->head->version, found[0].bucket));
	entry->type = VALUE_HASH;
	entry->value = packed_finish(bytes, size, VALUE_HASH, (uint32_t)count);
}

/* Sorts the elements by bucket. Returns false if a bucket is too large. */
static bool
assign_buckets(struct rebuild *rebuild)
{
	struct found *found = rebuild->found;
	size_t size = 0;

	for (size_t i = 0; i < rebuild->count; i++)
		found[i].bucket = large_bucket_of(
		    &rebuild->out->head, found[i].element.member);
	qsort(found, rebuild->count, sizeof(*found), compare_buckets);
	for (size_t i = 0; i < rebuild->count; i++) {
		if (i == 0 || found[i].bucket != found[i - 1].bucket)
			size = PACKED_HEAD_BYTES_MAX;
		size += element_size(VALUE_HASH, &found[i].element);
		if (size > VALUE_BYTES_MAX)
			return false;
	}
	return true;
}

/* Afterwards the elements are in their order no more. */
static void
make_hash(struct rebuild *rebuild, size_t known)
{
	struct large *head = &rebuild->out->head;
	struct found *found = rebuild->found;

	head->buckets = large_buckets(head->count, head->bytes);
	head->cuts = SLICE_EMPTY;
	/* Huge members need more buckets: the store may not allow cuts. */
	while (!assign_buckets(rebuild) && head->buckets <= BUCKETS_MAX / 2)
		head->buckets *= 2;
	for (size_t i = 0, end; i < rebuild->count; i = end) {
		for (end = i; end < rebuild->count &&
		     found[end].bucket == found[i].bucket;)
			end++;
		make_bucket(rebuild, known, found + i, end - i);
	}
}

static enum status
make_value(struct rebuild *rebuild, struct error *err)
{
	struct large *head = &rebuild->out->head;
	size_t known = rebuild->out->count;

	head->count = rebuild->count;
	head->bytes = 0;
	for (size_t i = 0; i < rebuild->count; i++)
		head->bytes += element_size(
		    large_counted_type(head->type), &rebuild->found[i].element);
	if (head->count == 0)
		return STATUS_OK;
	if (make_tree(rebuild, known, err) != STATUS_OK)
		return err->code;
	if (large_has_index(head->type))
		make_hash(rebuild, known);
	return STATUS_OK;
}

enum status
large_rebuild(const struct offline_store *store, const struct large *head,
    struct arena *memory, struct rebuilt *out, struct error *err)
{
	struct rebuild rebuild = {
	    .store = store, .head = head, .memory = memory, .out = out};
	struct offline_tree ignored;
	struct buffer records = {0};
	enum status status;

	*out = (struct rebuilt){.head = *head};
	status =
	    offline_tree_read(store, head, on_leaf, &rebuild, &ignored, err);
	if (status == STATUS_OK && large_has_index(head->type))
		status = offline_store_buckets(
		    store, head, on_bucket, &rebuild, err);
	if (status == STATUS_OK)
		status = find_entries(&rebuild, err);
	extract_records(&rebuild, &records);
	put_in_order(&rebuild);
	complete_trailer(&rebuild, buffer_size(&records) > 0);
	restore_records(&rebuild, buffer_slice(&records));
	buffer_deinit(&records);
	if (status == STATUS_OK)
		status = make_value(&rebuild, err);
	mem_free(rebuild.found);
	return status;
}

enum status
large_rebuild_tree(const struct offline_store *store, const struct large *head,
    struct packed elements, struct arena *memory, struct rebuilt *out,
    struct error *err)
{
	struct large ordered = *head;
	struct rebuild rebuild = {.store = store,
	    .head = &ordered,
	    .memory = memory,
	    .out = out,
	    .keeps_buckets = true};
	enum status status;

	ordered.type = elements.type;
	*out = (struct rebuilt){.head = ordered};
	(void)on_leaf(&rebuild, &(struct offline_part){.elements = elements});
	put_in_order(&rebuild);
	status = find_entries(&rebuild, err);
	if (status == STATUS_OK && rebuild.count > 0)
		status = make_tree(&rebuild, out->count, err);
	out->head.type = head->type;
	mem_free(rebuild.found);
	return status;
}

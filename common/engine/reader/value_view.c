#include "common/engine/reader/value_view.h"

#include <inttypes.h>

#include "common/base/arithmetic.h"
#include "common/engine/types/chunked_string.h"
#include "common/engine/types/hash_fields.h"
#include "common/engine/types/json/type_json.h"
#include "common/engine/types/opaque.h"
#include "common/engine/reader/sparse_scan.h"
#include "common/engine/reader/tcp_reader.h"

/* Opening */

static enum status
ask_store(void *context, struct slice key, struct slice *value, bool *found,
    struct error *err)
{
	const struct tcp_store *store = context;
	struct tcp_entry entry = {0};
	enum status status = store->ask(
	    store->context, ELEMENTS_DATABASE, key, &entry, found, err);

	*value = entry.value;
	return status;
}

static enum status
block_on_store(void *context, struct slice key, struct slice *value,
    bool *found, struct error *err)
{
	struct tcp_store blocking = *(const struct tcp_store *)context;

	blocking.ask = blocking.get;
	return ask_store(&blocking, key, value, found, err);
}

/* Sets all but the source and the time. `large` is set only if it is large. */
static inline bool
decode(const struct tcp_entry *entry, struct value_view *out)
{
	enum value_type type = value_type_stored(entry->type);
	bool is_whole = !value_type_has_header(type) ||
	    opaque_is_inline(type, entry->value);
	struct large *large = &out->buckets.large;
	struct packed packed;

	out->key = entry->key;
	out->sequence = entry->sequence;
	out->deadline_ms = entry->deadline_ms;
	out->type = value_type_visible(type);
	out->is_large = false;
	out->has_deadlines = false;
	out->value = entry->value;
	out->count = is_whole;
	out->bytes = is_whole ? entry->value.size : 0;
	out->packed = (struct packed){.type = out->type};
	out->shown_ms = 0;
	out->buckets.now_ms = 0;
	if (is_whole)
		return true;
	/* Only metadata has further bits in its first byte. */
	if (entry->value.size > 0 && entry->value.data[0] <= VALUE_HEAD_TYPE) {
		if (!packed_open(entry->value, &packed) ||
		    value_type_stored(packed.type) != type)
			return false;
		out->packed = packed;
		out->count = packed.count;
		out->bytes = packed.elements.size;
	} else {
		if (!large_open(entry->value, large) || large->type != type)
			return false;
		out->is_large = true;
		out->count = value_type_is_bytes(type) ? 1 : large->count;
		out->bytes = large->bytes;
	}
	out->has_deadlines = hash_has_deadlines(type, entry->value);
	return true;
}

/* Metadata that a write has returned is read at the time of that write. */
static void
set_time(struct value_view *view, struct tcp_time time)
{
	uint64_t counted_ms =
	    view->is_large ? view->buckets.large.deadlines.counted_ms : 0;

	view->buckets.now_ms = counted_ms != 0
	    ? counted_ms
	    : hash_field_time(time.now_ms, time.resolves_held);
	view->shown_ms = time.shown_ms;
}

bool
value_view_open(const struct tcp_store *store, const struct tcp_entry *entry,
    struct value_view *out)
{
	bool is_open = decode(entry, out);

	out->buckets.context = (void *)(uintptr_t)store;
	out->buckets.get = ask_store;
	out->buckets.store = store;
	if (UNLIKELY(out->has_deadlines))
		set_time(out, store->time(store->context));
	return is_open;
}

bool
value_view_open_copy(const struct tcp_store *store,
    const struct tcp_entry *entry, struct value_view *out)
{
	bool is_open = decode(entry, out) && !value_type_is_bytes(out->type);

	out->buckets.context = (void *)(uintptr_t)store;
	out->buckets.get = ask_store;
	out->buckets.store = store;
	if (out->has_deadlines) {
		out->type = VALUE_TIMED_HASH;
		out->buckets.now_ms = hash_field_time(
		    0, store->time(store->context).resolves_held);
	}
	return is_open || entry->value.size == 0;
}

bool
value_view_of_elements(
    enum value_type type, struct slice elements, struct value_view *out)
{
	struct slice rest = elements;
	struct element element;
	uint32_t count = 0;

	while (element_take(&rest, type, &element))
		count++;
	*out = (struct value_view){.type = type,
	    .count = count,
	    .bytes = elements.size,
	    .packed = {type, count, elements}};
	return rest.size == 0;
}

void
value_view_block(struct value_view *view)
{
	view->buckets.get = block_on_store;
}

struct packed
value_result_elements(struct slice result)
{
	struct packed elements = {0};

	(void)packed_open(result, &elements);
	return elements;
}

bool
value_result_is_large(struct slice result)
{
	struct large large;

	return large_open(result, &large);
}

/* Counting and searching */

static struct tree_nodes
nodes_of(const struct value_view *view)
{
	return (struct tree_nodes){.context = (void *)(uintptr_t)&view->buckets,
	    .get = buckets_get_node};
}

enum status
value_view_count(struct value_view *view, struct error *err)
{
	const struct tree_nodes nodes = nodes_of(view);
	const struct large *large = &view->buckets.large;
	struct value_page page = value_view_only_page(view);
	struct element field;
	uint64_t expired;

	if (view->has_deadlines && !view->is_large) {
		for (view->count = 0; value_page_next(&page, &field);)
			view->count++;
	} else if (view->has_deadlines && large->deadlines.counted_ms == 0) {
		if (hash_count_expired(large, &nodes, view->buckets.now_ms,
			&expired, err) != STATUS_OK)
			return err->code;
		view->count -= expired;
	}
	return STATUS_OK;
}

size_t
value_view_size(const struct value_view *view)
{
	return view->is_large ? large_packed_size(&view->buckets.large)
			      : view->value.size;
}

/* Opens the stored elements among which a member is, if it exists. */
static inline enum status
open_candidates(const struct value_view *view, struct slice member,
    struct packed *out, struct error *err)
{
	const struct large *large = &view->buckets.large;

	if (!view->is_large)
		*out = view->packed;
	else if (view->type == VALUE_SORTED_SET && large->level == 0)
		*out = (struct packed){
		    view->type, (uint32_t)view->count, large->root};
	else
		return buckets_open(
		    &view->buckets, large_bucket_of(large, member), out, err);
	return STATUS_OK;
}

enum status
value_view_find(const struct value_view *view, struct slice member,
    struct element *out, bool *found, struct error *err)
{
	struct packed packed;

	if (open_candidates(view, member, &packed, err) != STATUS_OK)
		return err->code;
	*found = LIKELY(packed.type != VALUE_TIMED_HASH)
	    ? packed_find(&packed, member, out)
	    : packed_find_live(&packed, member, view->buckets.now_ms, out);
	return STATUS_OK;
}

static bool
pick_in_page(struct value_page page, struct rng *rng, struct element *out)
{
	struct element element;
	uint64_t seen = 0;
	uint64_t passed;

	if (page.rest.type == VALUE_TIMED_HASH) {
		while (value_page_next(&page, &element))
			if (rng_below(rng, ++seen) == 0)
				*out = element;
		return seen > 0;
	}
	passed = page.rest.count == 0 ? 0 : rng_below(rng, page.rest.count);
	while (packed_next(&page.rest, out))
		if (passed-- == 0)
			return true;
	return false;
}

/* Empty buckets that a random pick passes over. */
#define PICK_PAGES_MAX 2048u

/* Draws from a sparse hash, before a pick takes the next field instead. */
#define PICK_DRAWS_MAX 64u

static enum status
pick_in_bucket(const struct value_view *view, uint32_t bucket, struct rng *rng,
    struct value_pick *out, struct error *err)
{
	struct value_page page = {.view = view};

	if (buckets_open(&view->buckets, bucket, &page.rest, err) != STATUS_OK)
		return err->code;
	out->lookups++;
	out->is_found = pick_in_page(page, rng, &out->element);
	return STATUS_OK;
}

/* Picks from the first page with a live field. It wraps around at most once. */
static enum status
pick_next(const struct value_view *view, uint32_t hash, struct rng *rng,
    struct value_pick *out, struct error *err)
{
	struct buffer memory = {0};
	struct page_request request = {.count_max = PAGE_FIELDS_MAX,
	    .bytes_max = PAGE_FIELD_BYTES_MAX,
	    .memory = &memory};
	enum status status = STATUS_OK;
	struct value_page page;

	for (uint64_t at = hash; at < hash + VALUE_CURSOR_END && !out->is_found;
	     at += page.next - request.cursor) {
		request.cursor = (uint32_t)at;
		status = value_view_page(view, &request, &page, err);
		if (status != STATUS_OK)
			break;
		out->lookups += page.lookups;
		out->is_found = pick_in_page(page, rng, &out->element);
	}
	/* The field must not be borrowed from the page. */
	if (out->is_found &&
	    request.cursor < large_sparse_end(&view->buckets.large))
		status = value_view_find(view, out->element.member,
		    &out->element, &out->is_found, err);
	buffer_deinit(&memory);
	return status;
}

/*
 * The next field after a random hash would favour those that follow a wide gap.
 * So the sparse buckets are drawn by rejection sampling. Among many tombstones
 * that would pass them up to twenty times, so there the bias is accepted.
 */
static enum status
pick_sparse(const struct value_view *view, uint32_t hash, struct rng *rng,
    struct value_pick *out, struct error *err)
{
	uint64_t end = large_sparse_end(&view->buckets.large);
	struct draw draw;

	for (unsigned i = 0; i < PICK_DRAWS_MAX && hash < end && !out->is_found;
	     i++) {
		if (sparse_scan_draw(&view->buckets, rng, &draw, err) !=
			STATUS_OK ||
		    (draw.result == DRAW_FOUND &&
			pick_in_bucket(view, draw.bucket, rng, out, err) !=
			    STATUS_OK))
			return err->code;
		out->lookups += draw.lookups;
		if (draw.result == DRAW_ABANDONED)
			return pick_next(view, draw.bucket, rng, out, err);
	}
	return out->is_found ? STATUS_OK : pick_next(view, hash, rng, out, err);
}

enum status
value_view_pick(const struct value_view *view, struct rng *rng,
    struct value_pick *out, struct error *err)
{
	struct value_page page = {.next = rng_next(rng) >> 32};
	uint32_t pages_max = 1;

	*out = (struct value_pick){0};
	if (view->is_large && view->buckets.large.sparse_buckets > 0)
		return pick_sparse(view, (uint32_t)page.next, rng, out, err);
	/* Any number of buckets may have only expired fields. */
	if (view->is_large)
		pages_max = view->has_deadlines ? view->buckets.large.buckets +
			(uint32_t)(view->buckets.large.cuts.size /
			    BUCKET_CUT_BYTES)
						: PICK_PAGES_MAX;
	for (; out->lookups < pages_max && !out->is_found; out->lookups++) {
		const struct page_request request = {
		    .cursor = (uint32_t)page.next};

		if (value_view_page(view, &request, &page, err) != STATUS_OK)
			return err->code;
		out->is_found = pick_in_page(page, rng, &out->element);
	}
	return STATUS_OK;
}

uint32_t
value_view_cursor(const struct value_view *view, struct slice member)
{
	return large_hash(view->buckets.large.seed, member);
}

enum status
value_view_page(const struct value_view *view,
    const struct page_request *request, struct value_page *out,
    struct error *err)
{
	struct bucket_page page = {
	    view->packed, request->is_reverse ? 0 : VALUE_CURSOR_END, 1};

	if (view->is_large &&
	    buckets_read_page(&view->buckets, request, &page, err) != STATUS_OK)
		return err->code;
	*out = (struct value_page){
	    view, page.elements, page.next, page.lookups, 0};
	return STATUS_OK;
}

bool
value_page_next(struct value_page *page, struct element *out)
{
	const struct buckets *buckets = &page->view->buckets;

	while (packed_next_live(&page->rest, buckets->now_ms, out))
		if (page->from == 0 || !page->view->is_large ||
		    large_hash(buckets->large.seed, out->member) >= page->from)
			return true;
	return false;
}

void
value_view_prefetch(const struct value_view *view, uint32_t cursor)
{
	buckets_prefetch(&view->buckets, cursor);
}

/* Reading by rank */

const struct tree *
value_tree_open(struct value_tree *value)
{
	const struct value_view *view = &value->view;

	value->nodes = nodes_of(view);
	value->tree = view->is_large
	    ? large_tree(&view->buckets.large, &value->nodes)
	    : tree_of_packed(&view->packed);
	return &value->tree;
}

void
value_tree_use_cache(struct value_tree *value, unsigned search_count)
{
	const struct value_view *view = &value->view;
	const struct tcp_store *store = view->buckets.store;

	if (!view->is_large || store->nodes == NULL)
		return;
	value->cached = (struct cached_tree){store->nodes(store->context),
	    store, &view->buckets.large, view->sequence};
	if (value->cached.cache == NULL ||
	    !node_cache_admits(&value->cached, search_count))
		return;
	value->cache = (struct tree_cache){&value->cached, node_cache_open};
	value->tree.cache = &value->cache;
}

enum status
value_tree_load(struct key_reader *keys, unsigned database, struct slice key,
    struct value_tree *out, struct error *err)
{
	struct tcp_store store = tcp_reader_store(keys);
	struct tcp_entry entry;
	struct tcp_store *kept;
	bool found;

	*out = (struct value_tree){0};
	if (store.get(keys, database, key, &entry, &found, err) != STATUS_OK)
		return err->code;
	if (!found || !value_type_is_ordered(entry.type))
		return STATUS_OK;
	entry.value = arena_dup(&out->memory, entry.value);
	kept = arena_new(&out->memory, sizeof(*kept));
	*kept = store;
	if (!value_view_open(kept, &entry, &out->view))
		return error_set(err, STATUS_CORRUPT, "the value is corrupt");
	value_view_block(&out->view);
	(void)value_tree_open(out);
	return STATUS_OK;
}

void
value_tree_close(struct value_tree *value)
{
	arena_deinit(&value->memory);
}

/* Gathering */

enum status
value_view_borrow(struct value_view *view, struct error *err)
{
	struct chunked_string string;

	if (!value_view_is_detached(view))
		return STATUS_OK;
	string = buckets_string(&view->buckets);
	if (chunked_string_borrow(&string, &view->value, err) != STATUS_OK)
		return err->code;
	view->is_large = false;
	return STATUS_OK;
}

enum status
value_view_read(const struct value_view *view, size_t offset, size_t size,
    uint8_t *out, struct error *err)
{
	const struct chunked_string string = buckets_string(&view->buckets);

	return chunked_string_read(&string, offset, size, out, err);
}

enum status
value_view_gather(struct value_view *view, size_t bytes_max,
    bool keeps_deadlines, struct buffer *memory, struct error *err)
{
	bool is_bytes = value_type_is_bytes(view->type);

	/* Such a value has a count of 1, unless it could not be opened. */
	if (is_bytes && view->count == 0)
		return error_set(err, STATUS_CORRUPT,
		    "the metadata of a %s is corrupt",
		    value_type_name(view->type));
	if (!view->is_large && !view->has_deadlines)
		return STATUS_OK;
	if (view->is_large && !is_bytes && view->bytes > bytes_max)
		return error_set(err, STATUS_LIMITED,
		    "the %s has %" PRIu64 " bytes in %" PRIu64
		    " elements, but a whole value is returned only up to %zu "
		    "bytes: read %s",
		    value_type_name(view->type), view->bytes, view->count,
		    bytes_max, type_json(view->type)->read_hint);
	buffer_clear(memory, bytes_max);
	view->buckets.keeps_deadlines = keeps_deadlines;
	if (!view->is_large)
		buckets_gather_inline(&view->buckets, view->packed, memory);
	else if (buckets_gather(&view->buckets, memory, err) != STATUS_OK)
		return err->code;
	view->is_large = false;
	view->value = buffer_slice(memory);
	if (is_bytes)
		return STATUS_OK;
	view->packed = value_result_elements(view->value);
	view->has_deadlines = view->packed.type == VALUE_TIMED_HASH;
	view->count = view->packed.count;
	view->bytes = view->packed.elements.size;
	return STATUS_OK;
}

enum status
value_complete(const struct tcp_store *store, struct tcp_entry *entry,
    size_t bytes_max, bool keeps_deadlines, struct buffer *memory,
    struct error *err)
{
	struct value_view view;

	if (!value_type_has_header(entry->type) || entry->value.size == 0)
		return STATUS_OK;
	(void)value_view_open(store, entry, &view);
	if (value_view_borrow(&view, err) != STATUS_OK ||
	    value_view_gather(&view, bytes_max, keeps_deadlines, memory, err) !=
		STATUS_OK)
		return err->code;
	entry->type = view.type;
	entry->value = view.value;
	return STATUS_OK;
}

enum status
value_complete_string(const struct tcp_store *store, struct tcp_entry *entry,
    struct buffer *memory, struct error *err)
{
	return entry->type == VALUE_CHUNKED_STRING
	    ? value_complete(store, entry, SIZE_MAX, false, memory, err)
	    : STATUS_OK;
}

size_t
value_size(const struct tcp_store *store, const struct tcp_entry *entry)
{
	struct value_view view;

	(void)value_view_open(store, entry, &view);
	return value_view_size(&view);
}

/* Field deadlines */

static uint64_t
ttl_ms(const struct value_view *view, uint64_t deadline_ms)
{
	if (deadline_ms == 0)
		return 0;
	return deadline_ms > view->shown_ms ? deadline_ms - view->shown_ms : 1;
}

enum status
value_view_find_expiry(const struct value_view *view, struct slice name,
    struct field_expiry *out, bool *found, struct error *err)
{
	struct hash_field field = {0};
	struct element element;
	struct packed fields;

	if (open_candidates(view, name, &fields, err) != STATUS_OK)
		return err->code;
	*found = packed_find(&fields, name, &element) &&
	    hash_field_decode(fields.type, &element, &field) &&
	    !hash_field_is_expired(&field, view->buckets.now_ms);
	out->deadline_ms =
	    hash_field_deadline(field.deadline_ms, view->buckets.now_ms);
	out->ttl_ms = ttl_ms(view, out->deadline_ms);
	return STATUS_OK;
}

uint64_t
value_view_fresh_ms(const struct value_view *view)
{
	if (!view->has_deadlines)
		return 0;
	if (!view->is_large)
		return ttl_ms(view,
		    hash_fields_next_deadline(
			view->packed, view->buckets.now_ms));
	if (value_view_has_expired(view))
		return 1;
	return ttl_ms(view,
	    hash_field_deadline(
		view->buckets.large.deadlines.first_ms, view->buckets.now_ms));
}

bool
value_view_has_expired(const struct value_view *view)
{
	return view->has_deadlines &&
	    hash_has_expired_field(view->value, view->buckets.now_ms);
}

static void
visit_expiring_inline(
    struct packed fields, uint64_t after_ms, tree_visitor *visit, void *context)
{
	uint64_t deadline_ms = hash_fields_next_deadline(fields, after_ms);
	uint8_t score[SCORE_BYTES];
	struct hash_field field;

	score_store(score, (double)deadline_ms);
	while (deadline_ms != 0 && hash_field_next(&fields, &field)) {
		if (hash_field_deadline(field.deadline_ms, after_ms) !=
		    deadline_ms)
			continue;
		(void)visit(context, 0,
		    &(struct element){
			field.name, slice_of(score, sizeof(score))});
		return;
	}
}

static enum status
visit_expiring_large(const struct value_view *view, uint64_t after_ms,
    tree_visitor *visit, void *context, struct error *err)
{
	const struct tree_nodes nodes = nodes_of(view);
	struct tree_range next = {0};
	struct arena memory = {0};
	enum status status;
	struct large large;
	struct tree tree;

	/* The root is searched twice, with lookups between. */
	large = view->buckets.large;
	large.root = arena_dup(&memory, large.root);
	tree = large_deadline_tree(&large, &nodes);
	status = hash_count_expired(&large, &nodes, after_ms, &next.from, err);
	next.end = next.from + 1;
	if (status == STATUS_OK && next.from < tree.count)
		status = tree_visit(&tree, &next, visit, context, err);
	arena_deinit(&memory);
	return status;
}

struct expiry_visit {
	uint64_t hold_ms;
	tree_visitor *visit;
	void *context;
};

static bool
visit_true_deadline(void *context, uint64_t rank, const struct element *field)
{
	const struct expiry_visit *call = context;
	uint8_t score[SCORE_BYTES];

	score_store(score, score_load(field->value) - (double)call->hold_ms);
	return call->visit(call->context, rank,
	    &(struct element){field->member, slice_of(score, sizeof(score))});
}

enum status
value_view_visit_expiring(const struct value_view *view, uint64_t after_ms,
    tree_visitor *visit, void *context, struct error *err)
{
	uint64_t resolves = view->buckets.now_ms & FIELD_TIME_RESOLVES_HELD;
	struct expiry_visit call = {0, visit, context};

	if (!view->has_deadlines)
		return STATUS_OK;
	if (!view->is_large) {
		visit_expiring_inline(
		    view->packed, after_ms | resolves, visit, context);
		return STATUS_OK;
	}
	call.hold_ms = hash_field_hold_ms(
	    view->buckets.large.deadlines.first_ms, resolves);
	return visit_expiring_large(
	    view, after_ms + call.hold_ms, visit_true_deadline, &call, err);
}

/* Planning writes */

/* A sparse bucket has about one field. */
static uint32_t
count_buckets(const struct large *large)
{
	uint64_t sparse = large->sparse_buckets;

	return (uint32_t)((sparse * u64_min(large->count, BUCKETS_MAX) +
			      (BUCKETS_MAX - sparse) * large->buckets) /
	    BUCKETS_MAX);
}

struct value_shape
value_view_shape(const struct value_view *view)
{
	const struct large *large = &view->buckets.large;

	return view->is_large ? (struct value_shape){count_buckets(large),
				    large->level, large->next}
			      : (struct value_shape){0};
}

struct list_hints
value_view_list_state(const struct value_view *view)
{
	return (struct list_hints){.version = view->buckets.large.version,
	    .past = view->buckets.large.past};
}

enum status
value_view_find_contents(
    const struct value_view *view, bool *found, struct error *err)
{
	const struct buckets *buckets = &view->buckets;
	struct large_key owner;
	struct slice ignored;

	*found = true;
	if (!view->is_large)
		return STATUS_OK;
	owner = large_owner_key(buckets->large.version);
	return buckets->get(
	    buckets->context, large_key_slice(&owner), &ignored, found, err);
}

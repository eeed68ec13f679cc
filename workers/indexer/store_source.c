#include "workers/indexer/store_source.h"

#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/types/opaque.h"
#include "common/engine/types/value_module.h"
#include "common/engine/reader/tcp_reader.h"

#define PAGE_STEPS 4096U
#define PAGE_BYTES (128U << 10)

static enum value_type
type_of(const struct store_source *source)
{
	return source->source.is_json ? VALUE_JSON : VALUE_HASH;
}

/* The store's functions may write to their error although they succeed. */
static bool
keep_failure(enum status status, const struct error *cause, struct error *err)
{
	if (status != STATUS_OK)
		error_set(
		    err, STATUS_IO, "cannot read the store: %s", cause->text);
	return status == STATUS_OK;
}

static bool
note_field_deadline(void *context, uint64_t rank, const struct element *element)
{
	struct document_version *version = context;
	uint64_t deadline_ms = (uint64_t)score_load(element->value);

	if (version->due_ms == 0 || deadline_ms < version->due_ms)
		version->due_ms = deadline_ms;
	return false;
}

static enum status
open_hash(struct store_source *self, struct tcp_entry *entry, struct error *err)
{
	struct document_version *version = &self->source.version;

	if (!value_view_open(&self->store, entry, &self->hash))
		return error_set(err, STATUS_CORRUPT, "a hash is corrupt");
	/* The lookups of its buckets would overwrite the entry. */
	if (self->hash.is_large) {
		buffer_replace(&self->memory, entry->value);
		entry->value = buffer_slice(&self->memory);
		(void)value_view_open(&self->store, entry, &self->hash);
	}
	if (!self->hash.has_deadlines)
		return STATUS_OK;
	version->since_ms = view_reader_now_ms(self->reader.view);
	return value_view_visit_expiring(
	    &self->hash, version->since_ms, note_field_deadline, version, err);
}

static enum status
open_json(struct store_source *self, struct tcp_entry *entry, struct error *err)
{
	enum value_type type;

	if (value_complete(&self->store, entry, SIZE_MAX, false, &self->memory,
		err) != STATUS_OK)
		return err->code;
	return opaque_open(entry->value, &type, &self->source.json)
	    ? STATUS_OK
	    : error_set(err, STATUS_CORRUPT, "a document is corrupt");
}

static bool
open_document(struct source *source, struct slice key, struct error *err)
{
	struct store_source *self = (struct store_source *)source;
	struct tcp_entry entry;
	struct error cause;
	bool is_found;

	source->json = SLICE_EMPTY;
	if (!keep_failure(self->store.get(self->store.context, self->database,
			      key, &entry, &is_found, &cause),
		&cause, err) ||
	    !is_found || value_type_visible(entry.type) != type_of(self))
		return false;
	entry.key = key;
	source->version = (struct document_version){
	    .sequence = entry.sequence, .due_ms = entry.deadline_ms};
	return keep_failure(
	    (source->is_json ? open_json : open_hash)(self, &entry, &cause),
	    &cause, err);
}

static bool
find_field(struct source *source, struct slice name, struct slice *value,
    struct error *err)
{
	struct store_source *self = (struct store_source *)source;
	struct element element;
	struct error cause;
	bool is_found;

	if (!keep_failure(
		value_view_find(&self->hash, name, &element, &is_found, &cause),
		&cause, err) ||
	    !is_found)
		return false;
	*value = element.value;
	return true;
}

static void
visit_fields(struct source *source, source_field_visitor *visit,
    void (*between_pages)(void *context), void *context, struct error *err)
{
	struct store_source *self = (struct store_source *)source;
	struct buffer memory = {0};
	struct page_request request = {.count_max = KEY_PAGE_COUNT_MAX,
	    .bytes_max = PAGE_BYTES,
	    .memory = &memory};
	struct value_page page = {0};
	struct element element;
	struct error cause;
	bool goes_on = true;

	while (goes_on && page.next < VALUE_CURSOR_END) {
		request.cursor = (uint32_t)page.next;
		goes_on = keep_failure(
		    value_view_page(&self->hash, &request, &page, &cause),
		    &cause, err);
		while (goes_on && value_page_next(&page, &element))
			goes_on = visit(context, element.member, element.value);
		if (goes_on && page.next < VALUE_CURSOR_END)
			between_pages(context);
	}
	buffer_deinit(&memory);
}

void
store_source_init(struct store_source *source, struct view_reader *view)
{
	*source = (struct store_source){.source = {.open = open_document,
					    .find_field = find_field,
					    .visit_fields = visit_fields},
	    .reader.view = view,
	    .store = tcp_reader_store(&source->reader)};
}

void
store_source_deinit(struct store_source *source)
{
	key_reader_deinit(&source->reader);
	buffer_deinit(&source->memory);
}

struct listing {
	struct key_page *page;
	enum value_type type;
};

static void
list_entry(void *context, const struct tcp_entry *entry)
{
	const struct listing *listing = context;
	struct key_page *page = listing->page;

	if (value_type_visible(entry->type) == listing->type)
		page->keys[page->count++] = (struct stored_key){
		    .key = arena_dup(&page->memory, entry->key),
		    .sequence = entry->sequence};
}

void
store_source_list(struct store_source *source, const struct key_range *range,
    struct key_page *out, struct error *err)
{
	struct tcp_range wanted = {.database = source->database,
	    .start = range->start,
	    .end = range->end,
	    .keys_only = true,
	    .steps_max = PAGE_STEPS,
	    .entries_max = KEY_PAGE_COUNT_MAX,
	    .bytes_max = PAGE_BYTES};
	struct listing listing = {out, type_of(source)};
	struct error cause;
	bool is_end;

	out->count = 0;
	out->resume = (struct buffer){0};
	out->memory = (struct arena){0};
	(void)keep_failure(
	    source->store.scan(source->store.context, &wanted, list_entry,
		&listing, &out->resume, &is_end, &cause),
	    &cause, err);
}

void
key_page_deinit(struct key_page *page)
{
	buffer_deinit(&page->resume);
	arena_deinit(&page->memory);
}

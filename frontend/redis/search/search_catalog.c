#include "frontend/redis/search/search_catalog.h"

#include "common/engine/command/key_space.h"
#include "common/engine/lsm/table/table_misses.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/lsm/view/view_scan.h"
#include "common/engine/shard/slot_table.h"
#include "common/protocols/access/user.h"
#include "common/engine/reader/tcp_reader.h"
#include "common/protocols/search/definition.h"

#define PAGE_BYTES_MAX (256U << 10)

struct listing {
	enum catalog_kind kind;
	bool keys_only;
	search_catalog_visit_fn *visit;
	void *context;
};

void
search_catalog_deinit(struct search_catalog *catalog)
{
	arena_deinit(&catalog->memory);
}

static struct slice
make_key(
    struct search_catalog *catalog, enum catalog_kind kind, struct slice name)
{
	struct buffer bytes = {0};
	struct slice key;

	catalog_key_append(&bytes,
	    (struct catalog_key){catalog->database, (uint8_t)kind, name});
	key = arena_dup(&catalog->memory, buffer_slice(&bytes));
	buffer_deinit(&bytes);
	return key;
}

enum status
search_catalog_find(struct search_catalog *catalog, enum catalog_kind kind,
    struct slice name, struct catalog_entry *out, struct error *err)
{
	struct entry entry;
	bool found;

	*out = (struct catalog_entry){.name = name};
	if (name.size > SEARCH_NAME_BYTES_MAX)
		return STATUS_OK;
	out->key = make_key(catalog, kind, name);
	if ((catalog->never_blocks ? key_reader_ask : key_reader_get)(
		catalog->reader, SYSTEM_DATABASE, out->key, &entry, &found,
		err) != STATUS_OK)
		return err->code;
	if (found) {
		out->value = arena_dup(&catalog->memory, entry.value);
		out->sequence = entry.sequence;
	}
	return STATUS_OK;
}

enum status
search_catalog_resolve(struct search_catalog *catalog, struct slice name,
    struct catalog_entry *out, struct error *err)
{
	struct catalog_entry alias;

	if (search_catalog_find(catalog, CATALOG_INDEX, name, out, err) !=
	    STATUS_OK)
		return err->code;
	if (out->sequence != 0)
		return STATUS_OK;
	if (search_catalog_find(catalog, CATALOG_ALIAS, name, &alias, err) !=
	    STATUS_OK)
		return err->code;
	return alias.sequence != 0
	    ? search_catalog_find(catalog, CATALOG_INDEX, alias.value, out, err)
	    : STATUS_OK;
}

static void
visit_entry(void *context, const struct tcp_entry *entry)
{
	const struct listing *listing = context;
	struct catalog_key key;

	if (catalog_key_decode(entry->key, &key) && key.kind == listing->kind)
		listing->visit(listing->context,
		    &(struct catalog_entry){
			key.name, entry->key, entry->value, entry->sequence});
}

static enum status
scan_entries(struct search_catalog *catalog, struct slice prefix,
    struct listing *listing, struct error *err)
{
	struct tcp_range range = {.database = SYSTEM_DATABASE,
	    .start = prefix,
	    .keys_only = listing->keys_only,
	    .steps_max = VIEW_SCAN_STEPS_DEFAULT,
	    .entries_max = VIEW_SCAN_STEPS_DEFAULT,
	    .bytes_max = PAGE_BYTES_MAX};
	const struct tcp_store store = tcp_reader_store(catalog->reader);
	struct view_reader *view = catalog->reader->view;
	struct table_misses *misses = view_reader_misses(view);
	enum status status = STATUS_OK;
	struct buffer end = {0};
	bool is_end = false;

	buffer_append_prefix_end(&end, range.start);
	range.end = buffer_slice(&end);
	if (!catalog->never_blocks)
		(void)view_reader_defer(view, NULL);
	while (status == STATUS_OK && !is_end) {
		struct buffer resume = {0};

		status = store.scan(store.context, &range, visit_entry, listing,
		    &resume, &is_end, err);
		range.start =
		    arena_dup(&catalog->memory, buffer_slice(&resume));
		buffer_deinit(&resume);
		if (status == STATUS_OK && !is_end && catalog->never_blocks &&
		    misses != NULL && misses->is_new)
			status = error_set(
			    err, STATUS_COLD, "the catalog is not in memory");
	}
	buffer_deinit(&end);
	(void)view_reader_defer(view, misses);
	return status;
}

enum status
search_catalog_list(struct search_catalog *catalog, enum catalog_kind kind,
    search_catalog_visit_fn *visit, void *context, struct error *err)
{
	struct listing listing = {
	    .kind = kind, .visit = visit, .context = context};

	return scan_entries(
	    catalog, make_key(catalog, kind, SLICE_EMPTY), &listing, err);
}

static void
count_entry(void *count, const struct catalog_entry *entry)
{
	++*(uint64_t *)count;
}

enum status
search_catalog_check_room(struct search_catalog *catalog,
    enum catalog_kind kind, struct catalog_count *last, struct error *err)
{
	struct catalog_count now = {
	    .sequence = view_reader_sequence(catalog->reader->view)};
	struct listing listing = {.kind = kind,
	    .keys_only = true,
	    .visit = count_entry,
	    .context = &now.count};

	/* Each new entry has taken a sequence, which often spares the scan. */
	if (now.sequence >= last->sequence &&
	    last->count + (now.sequence - last->sequence) < SEARCH_INDEXES_MAX)
		return STATUS_OK;
	if (scan_entries(catalog, slice_of_string(INDEX_KEY_PREFIX), &listing,
		err) != STATUS_OK)
		return err->code;
	*last = now;
	if (now.count < SEARCH_INDEXES_MAX)
		return STATUS_OK;
	return error_set(err, STATUS_INVALID, "a store has at most %u %s",
	    SEARCH_INDEXES_MAX, kind == CATALOG_INDEX ? "indexes" : "aliases");
}

enum status
search_catalog_check_whole(
    const struct search_catalog *catalog, struct error *err)
{
	const struct slot_table *table =
	    view_reader_slots(catalog->reader->view);

	if (catalog->database != 0 || table == NULL ||
	    (table->is_whole && !slot_table_has(table, SLOTS_EXPORTING)))
		return STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    "search is not supported in database 0, which is spread over "
	    "several shards; use another database, on shard 1");
}

static bool
allows_prefix(const struct search_catalog *catalog, const struct user *user,
    struct slice prefix, unsigned rights)
{
	struct buffer end = {0};
	bool is_allowed;

	buffer_append_prefix_end(&end, prefix);
	is_allowed = user_may_use_range(
	    user, catalog->database, prefix, buffer_slice(&end), rights);
	buffer_deinit(&end);
	return is_allowed;
}

bool
search_catalog_allows(const struct search_catalog *catalog,
    const struct user *user, struct slice definition, unsigned rights)
{
	struct index_definition decoded;
	struct arena memory = {0};
	struct error ignored;
	bool is_allowed;

	/* Such a user can also drop an index of a later release. */
	if (allows_prefix(catalog, user, SLICE_EMPTY, rights))
		return true;
	is_allowed = definition_decode(
			 definition, &memory, &decoded, &ignored) == STATUS_OK;
	for (size_t i = 0; is_allowed && i < decoded.prefix_count; i++)
		is_allowed =
		    allows_prefix(catalog, user, decoded.prefixes[i], rights);
	arena_deinit(&memory);
	return is_allowed;
}

#include "workers/indexer/index_catalog.h"

#include "common/codec/checksum.h"
#include "common/log/log.h"
#include "common/os/progress.h"
#include "common/protocols/search/catalog_key.h"
#include "workers/indexer/search/command/cursors.h"

#define UNDEFINED_TICKS_MAX 60U
#define PAGE_ENTRIES 256U

struct index_name {
	struct named named;
	struct index *index;
	uint64_t load_count; /* when the definition was last seen */
};

static struct index *
find_or_add(struct index_catalog *catalog, uint64_t hash)
{
	struct slice name = slice_of(&hash, sizeof(hash));
	struct index *index = name_table_find(&catalog->indexes, 0, name);

	if (index == NULL) {
		index =
		    name_table_add(&catalog->indexes, 0, name, sizeof(*index));
		index->shared = catalog->shared;
		index->hash = hash;
	}
	return index;
}

static enum status
adopt_file(void *context, const char *name, struct error *err)
{
	struct index_catalog *catalog = context;
	struct segment_identity identity = {0};

	progress_report();
	if (segment_parse_name(name, &identity))
		index_add_segment(find_or_add(catalog, identity.index_hash),
		    segment_writer_adopt(&catalog->shared->writer, &identity));
	return STATUS_OK;
}

void
index_catalog_init(struct index_catalog *catalog, struct index_shared *shared)
{
	struct error ignored;

	*catalog = (struct index_catalog){.shared = shared,
	    .hash_seed = languages_fingerprint() + SEGMENT_VERSION};
	/*
	 * A directory that is not usable is reported when a segment is written.
	 */
	(void)!directory_list(
	    shared->writer.pool.directory, adopt_file, catalog, &ignored);
}

void
index_catalog_deinit(struct index_catalog *catalog)
{
	for (size_t i = 0; i < catalog->indexes.count; i++)
		index_deinit(catalog->indexes.all[i]);
	name_table_deinit(&catalog->indexes);
	name_table_deinit(&catalog->names);
	routes_deinit(&catalog->routes);
}

static uint64_t
hash_index(const struct index_catalog *catalog, unsigned database,
    struct slice name, uint64_t definition_hash)
{
	uint64_t parts[] = {
	    catalog->hash_seed, database, hash64(name), definition_hash};

	return hash64(slice_of(parts, sizeof(parts)));
}

struct index *
index_catalog_find(const struct index_catalog *catalog, unsigned database,
    struct slice name, uint64_t definition_hash)
{
	const struct index_name *found =
	    name_table_find(&catalog->names, database, name);

	return found != NULL &&
		found->index->hash ==
		    hash_index(catalog, database, name, definition_hash)
	    ? found->index
	    : NULL;
}

bool
index_catalog_has_dropped(
    const struct index_catalog *catalog, const struct index *index)
{
	const struct index_name *found;

	if (index->is_defined)
		return false;
	found = name_table_find(&catalog->names, index->database, index->name);
	return found == NULL || found->index->cursor_hash != index->cursor_hash;
}

static void
stop_following(struct index_catalog *catalog, struct index *index)
{
	routes_remove(&catalog->routes, index);
	index_undefine(index);
}

static void
supersede(struct index_catalog *catalog, struct index *index)
{
	stop_following(catalog, index);
	index->is_superseded = true;
}

static void
undefine(struct index_catalog *catalog, struct index_name *name)
{
	struct index *index = name->index;

	if (index->predecessor != NULL)
		stop_following(catalog, index->predecessor);
	index->predecessor = NULL;
	cursors_remove_index(catalog->shared->cursors, index->cursor_hash);
	stop_following(catalog, index);
	name_table_remove(&catalog->names, &name->named);
}

/* Returns NULL if this release cannot read the definition. */
static struct index *
start_following(struct index_catalog *catalog, const struct catalog_key *key,
    struct slice stored)
{
	struct index *index = find_or_add(catalog,
	    hash_index(catalog, key->database, key->name, hash64(stored)));
	struct error err;

	if (index_define(index, key->database, key->name, stored, &err) !=
	    STATUS_OK) {
		log_event(LOG_WARN, "index_not_readable",
		    "database=%u status=%s", key->database,
		    status_name(err.code));
		return NULL;
	}
	routes_add(&catalog->routes, index);
	return index;
}

static void
set_predecessor(struct index *index, struct index *predecessor)
{
	index->predecessor = predecessor;
	if (predecessor != NULL)
		predecessor->is_predecessor = true;
}

/* The search for the files of an index from before FT.ALTER. */
struct earlier_files {
	const struct index_catalog *catalog;
	const struct catalog_key *key;
	struct buffer stored; /* the definition with the most bytes in files */
	uint64_t bytes;
};

static void
weigh_files(void *context, struct slice stored)
{
	struct earlier_files *best = context;
	uint64_t hash = hash_index(best->catalog, best->key->database,
	    best->key->name, hash64(stored));
	const struct index *index = name_table_find(
	    &best->catalog->indexes, 0, slice_of(&hash, sizeof(hash)));
	uint64_t bytes;

	if (index == NULL || index->is_superseded)
		return;
	bytes = index_get_figures(index).disk_bytes;
	if (bytes > best->bytes) {
		best->bytes = bytes;
		buffer_replace(&best->stored, stored);
	}
}

static void
define(struct index_catalog *catalog, const struct catalog_key *key,
    struct slice stored, bool is_new)
{
	struct index *index = start_following(catalog, key, stored);
	struct earlier_files earlier = {.catalog = catalog, .key = key};
	struct index_name *name;

	if (index == NULL)
		return;
	name = name_table_add(
	    &catalog->names, key->database, key->name, sizeof(*name));
	index->is_new = is_new && index->segment_count == 0;
	name->index = index;
	name->load_count = catalog->load_count;
	/* The last process may have ended during a rebuild. */
	definition_visit_earlier(stored, weigh_files, &earlier);
	if (earlier.bytes > 0)
		set_predecessor(index,
		    start_following(
			catalog, key, buffer_slice(&earlier.stored)));
	buffer_deinit(&earlier.stored);
}

/* After a restart, an index with files is only one scan away from that. */
static bool
can_answer(const struct index *index)
{
	return index->is_built ||
	    (index->segment_count > 0 && index->segments[0]->is_unverified);
}

/* After two changes in a row, the index from before both keeps answering. */
static void
alter(struct index_catalog *catalog, const struct catalog_key *key,
    struct slice stored, struct index_name *name)
{
	struct index *index = start_following(catalog, key, stored);
	struct index *old = name->index;
	struct index *kept = index_stand_in(old);

	if (index == NULL) {
		undefine(catalog, name);
		return;
	}
	if (kept == NULL && can_answer(old))
		kept = old;
	if (old->predecessor != NULL && old->predecessor != kept)
		supersede(catalog, old->predecessor);
	old->predecessor = NULL;
	if (old != kept)
		supersede(catalog, old);
	set_predecessor(index, kept);
	index->is_new = old->is_new;
	index->cursor_hash = old->cursor_hash;
	name->index = index;
	name->load_count = catalog->load_count;
}

/* An entry without a value is a deleted one. */
static void
apply_entry(void *context, const struct tcp_entry *entry)
{
	struct index_catalog *catalog = context;
	struct index_name *name;
	struct catalog_key key;
	uint64_t hash;
	bool is_new;

	if (!catalog_key_decode(entry->key, &key) || key.kind != CATALOG_INDEX)
		return;
	progress_report_now();
	hash =
	    hash_index(catalog, key.database, key.name, hash64(entry->value));
	name = name_table_find(&catalog->names, key.database, key.name);
	if (name != NULL && name->index->hash == hash) {
		name->load_count = catalog->load_count;
		return;
	}
	if (name != NULL &&
	    definition_extends(entry->value, name->index->stored)) {
		alter(catalog, &key, entry->value, name);
		return;
	}
	is_new = name == NULL && entry->sequence >= catalog->start_sequence;
	if (name != NULL)
		undefine(catalog, name);
	if (entry->value.size > 0)
		define(catalog, &key, entry->value, is_new);
}

enum status
index_catalog_load(struct index_catalog *catalog, struct error *err)
{
	const struct tcp_store *store = &catalog->shared->source.store;
	struct tcp_range range = {.database = SYSTEM_DATABASE,
	    .start = slice_of_string(INDEX_KEY_PREFIX),
	    .end = slice_of_string(INDEX_KEYS_END),
	    .steps_max = PAGE_ENTRIES,
	    .entries_max = PAGE_ENTRIES,
	    .bytes_max = DEFINITION_BYTES_MAX};
	enum status status = STATUS_OK;
	struct buffer start = {0};
	bool is_end = false;

	catalog->load_count++;
	while (status == STATUS_OK && !is_end) {
		struct buffer resume = {0};

		status = store->scan(store->context, &range, apply_entry,
		    catalog, &resume, &is_end, err);
		buffer_deinit(&start);
		start = resume;
		range.start = buffer_slice(&start);
	}
	buffer_deinit(&start);
	for (size_t i = catalog->names.count; status == STATUS_OK && i-- > 0;) {
		struct index_name *name = catalog->names.all[i];

		if (name->load_count != catalog->load_count)
			undefine(catalog, name);
	}
	return status;
}

enum status
index_catalog_load_key(
    struct index_catalog *catalog, struct slice key, struct error *err)
{
	const struct tcp_store *store = &catalog->shared->source.store;
	struct tcp_entry entry = {0};
	bool is_found;

	if (store->get(store->context, SYSTEM_DATABASE, key, &entry, &is_found,
		err) != STATUS_OK)
		return err->code;
	entry.key = key;
	apply_entry(catalog, &entry);
	return STATUS_OK;
}

/* A file that was not read yet gets its lineage checked when it is opened. */
static bool
has_other_lineage(
    const struct index_shared *shared, const struct segment *segment)
{
	return segment->document_count > 0 &&
	    memcmp(segment->identity.lineage, shared->lineage,
		SEGMENT_LINEAGE_BYTES) != 0;
}

void
index_catalog_reconcile(struct index_catalog *catalog)
{
	for (size_t i = 0; i < catalog->indexes.count; i++) {
		struct index *index = catalog->indexes.all[i];

		for (size_t j = index->segment_count; j-- > 0;)
			if (has_other_lineage(
				catalog->shared, index->segments[j]))
				index_remove_segment(index, j);
		if (index->is_defined)
			index_note_all(index);
	}
}

/* An operator may have dropped the index because the disk is short. */
static bool
is_worth_keeping(struct index *index)
{
	return index->segment_count > 0 && !index->is_superseded &&
	    index->shared->writer.failure.code == STATUS_OK &&
	    ++index->undefined_ticks <= UNDEFINED_TICKS_MAX;
}

void
index_catalog_tick(struct index_catalog *catalog)
{
	for (size_t i = catalog->indexes.count; i-- > 0;) {
		struct index *index = catalog->indexes.all[i];

		index->is_paused = false;
		if (index->is_built && index->predecessor != NULL) {
			supersede(catalog, index->predecessor);
			index->predecessor = NULL;
		}
		/* Documents become due without a write. */
		if (index->is_defined && !index->is_busy)
			index_set_busy(index, true);
		if (index->is_defined || index->command_count > 0 ||
		    index->is_listed || is_worth_keeping(index))
			continue;
		while (index->segment_count > 0) {
			index_remove_segment(index, index->segment_count - 1);
			progress_report_now();
		}
		index_deinit(index);
		name_table_remove(&catalog->indexes, &index->named);
	}
}

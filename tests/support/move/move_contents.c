#include "tests/support/move/move_contents.h"

#include "common/base/check.h"
#include "common/codec/checksum.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/lsm/view/view_scan.h"
#include "common/engine/types/hash_fields.h"
#include "common/engine/types/large.h"
#include "tests/support/apply/apply_fixture.h"
#include "tests/support/suite.h"

static uint64_t
digest_of(struct slice value, enum value_type type, uint64_t number)
{
	return hash64(value) * (2 * (number * 16 + type) + 1);
}

static struct contents
contents_of_entry(const struct entry *entry)
{
	struct contents contents = {
	    .sequence = entry->sequence, .type = entry->type};
	struct slice value = entry->value;
	struct arena memory = {0};
	struct large large;

	if (entry->type != VALUE_STRING && large_open(value, &large)) {
		contents.version = large.version;
		large_rebase(&large, 1, 0, 0);
		value = large_head(
		    &large, arena_new(&memory, large_head_bytes_max(&large)));
	}
	contents.digest = digest_of(value, entry->type, entry->deadline_ms);
	arena_deinit(&memory);
	return contents;
}

static void
add_part(void *context, const struct entry *entry)
{
	struct contents *contents = context;
	uint64_t version;
	uint32_t number;

	if (!large_bucket_take(entry->key, &number) ||
	    !large_key_version(entry->key, &version) ||
	    version != contents->version)
		return;
	contents->digest += digest_of(entry->value, entry->type, number + 1ULL);
	contents->part_count++;
}

struct contents
contents_of_fixture(
    struct apply_fixture *fixture, const char *key, uint64_t now_ms)
{
	const struct key_spaces *spaces = apply_spaces(fixture->apply);
	struct contents contents = {0};
	struct arena memory = {0};
	struct slice stored;
	struct entry entry;

	CHECK(
	    key_space_place(spaces, 0, slice_of_string(key), &memory, &stored));
	if (map_store_find(&fixture->map, stored, now_ms, &entry))
		contents = contents_of_entry(&entry);
	for (size_t i = 0;
	     contents.version != 0 && i < fixture->map.record_count; i++) {
		struct slice name;
		uint64_t version;

		stored = map_store_key(&fixture->map, i);
		if (key_space_database(spaces, stored) != ELEMENTS_DATABASE)
			continue;
		name = key_space_strip(spaces, ELEMENTS_DATABASE, stored);
		if (large_key_version(name, &version) &&
		    version == contents.version &&
		    map_store_find(&fixture->map, stored, now_ms, &entry)) {
			entry.key = name;
			add_part(&contents, &entry);
		}
	}
	arena_deinit(&memory);
	return contents;
}

void
contents_visit(struct view_reader *reader, unsigned database,
    struct slice start, struct slice end,
    void (*visit)(void *context, const struct entry *entry), void *context)
{
	static const struct view_scan_limits limits = {
	    .entries_max = 1024, .bytes_max = 1 << 20, .steps_max = 4096};
	const struct key_spaces spaces = view_reader_spaces(reader);
	struct view_scan_page page = {0};
	struct arena memory = {0};
	struct view_scan *scan;
	struct key_range range;
	struct error err;

	CHECK(key_space_range(&spaces, database,
	    &(struct key_range){start, end}, &memory, &range));
	CHECK(view_reader_scan(reader, range.start, range.end, &scan, &err) ==
	    STATUS_OK);
	view_scan_stored(scan, UINT64_MAX, NULL, &spaces);
	while (!page.is_end) {
		CHECK(view_scan_read(scan, &limits, &page, &err) == STATUS_OK);
		for (size_t i = 0; i < page.count; i++) {
			struct entry entry = page.entries[i];

			entry.key =
			    key_space_strip(&spaces, database, entry.key);
			visit(context, &entry);
		}
	}
	view_scan_close(scan);
	arena_deinit(&memory);
}

static void
count_entry(void *context, const struct entry *entry)
{
	++*(unsigned *)context;
}

unsigned
contents_count(
    struct view_reader *reader, unsigned database, struct slice prefix)
{
	struct buffer end = {0};
	unsigned count = 0;

	buffer_append_prefix_end(&end, prefix);
	contents_visit(
	    reader, database, prefix, buffer_slice(&end), count_entry, &count);
	buffer_deinit(&end);
	return count;
}

static bool
find(struct view_reader *reader, struct slice stored, struct entry *out)
{
	enum lookup found;
	struct error err;

	CHECK(view_reader_find(reader, stored, out, &found, &err) == STATUS_OK);
	return found == LOOKUP_FOUND && out->kind == ENTRY_PUT;
}

/* Returns true if an entry of ELEMENTS_DATABASE has that key as its value. */
static bool
names_key(struct view_reader *reader, struct large_key name, struct slice key)
{
	const struct key_spaces spaces = view_reader_spaces(reader);
	struct arena memory = {0};
	struct slice stored;
	struct entry entry;
	bool is_named;

	CHECK(key_space_place(&spaces, ELEMENTS_DATABASE,
	    large_key_slice(&name), &memory, &stored));
	is_named =
	    find(reader, stored, &entry) && slice_equal(entry.value, key);
	arena_deinit(&memory);
	return is_named;
}

struct contents
contents_of_reader(struct view_reader *reader, const char *key, uint64_t now_ms)
{
	const struct key_spaces spaces = view_reader_spaces(reader);
	struct contents contents = {0};
	struct arena memory = {0};
	struct slice stored;
	struct entry entry;

	CHECK(key_space_place(
	    &spaces, 0, slice_of_string(key), &memory, &stored));
	if (find(reader, stored, &entry) && !entry_is_expired(&entry, now_ms)) {
		contents = contents_of_entry(&entry);
		CU_ASSERT_TRUE(!hash_has_deadlines(entry.type, entry.value) ||
		    names_key(reader,
			large_field_due_key(
			    hash_first_deadline(entry.value), stored),
			stored));
	}
	if (contents.version != 0) {
		const struct large_key first =
		    large_owner_key(contents.version);
		const struct large_key end =
		    large_owner_key(contents.version + 1);

		CU_ASSERT_TRUE(names_key(reader, first, stored));
		contents_visit(reader, ELEMENTS_DATABASE,
		    large_key_slice(&first), large_key_slice(&end), add_part,
		    &contents);
	}
	arena_deinit(&memory);
	return contents;
}

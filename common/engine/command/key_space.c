#include "common/engine/command/key_space.h"

#include "common/base/check.h"
#include "common/codec/integer.h"
#include "common/engine/command/batch.h"

/* The byte that follows the mark. */
enum space {
	SPACE_DATABASE_0 = 0,
	SPACE_DATABASES = 1, /* followed by the database number */
	SPACE_ELEMENTS = 2,
	SPACE_OTHERS = 3,
};

static const char last_name[] = "\xfespaces";
#define LAST_NAME_BYTES (sizeof(last_name) - 1)

#define PREFIX_BYTES_MAX (KEY_MARK_BYTES_MAX + 2)
#define MARK_BITS 8

/* A truncated bound gets a zero byte appended. */
_Static_assert(PREFIX_BYTES_MAX + DATABASE_KEY_BYTES_MAX + 1 == KEY_BYTES_MAX,
    "every place has room");
_Static_assert(DATABASE_KEY_BYTES_MAX == 65400 && KEY_MARK_BYTES_MAX == 132,
    "GROUP_NO_PLACE_TEXT says so");
_Static_assert(KEY_MARK_BYTES_MAX < 1 << MARK_BITS, "a word has room for it");

uint64_t
key_spaces_encode(const struct key_spaces *spaces)
{
	return spaces->since << MARK_BITS | spaces->mark_bytes;
}

bool
key_spaces_decode(uint64_t word, struct key_spaces *out)
{
	out->since = word >> MARK_BITS;
	out->mark_bytes = (unsigned)(word & ((1u << MARK_BITS) - 1));
	return out->mark_bytes <= KEY_MARK_BYTES_MAX &&
	    (out->since > 0) == (out->mark_bytes > 0);
}

size_t
key_spaces_last_key(
    const struct key_spaces *spaces, uint8_t key[LAST_KEY_BYTES_MAX])
{
	memset(key, KEY_MARK_BYTE, spaces->mark_bytes);
	memcpy(key + spaces->mark_bytes, last_name, LAST_NAME_BYTES);
	return spaces->mark_bytes + LAST_NAME_BYTES;
}

unsigned
key_spaces_of_last_key(struct slice key)
{
	size_t mark_bytes = key_mark_size(key);

	return mark_bytes <= KEY_MARK_BYTES_MAX &&
		key.size == mark_bytes + LAST_NAME_BYTES &&
		memcmp(key.data + mark_bytes, last_name, LAST_NAME_BYTES) == 0
	    ? (unsigned)mark_bytes
	    : 0;
}

size_t
key_mark_size(struct slice key)
{
	size_t size = 0;

	/* A script worker has the longest mark before most keys. */
	while (size + sizeof(uint64_t) <= key.size &&
	    u64_load(key.data + size) == UINT64_MAX)
		size += sizeof(uint64_t);
	while (size < key.size && key.data[size] == KEY_MARK_BYTE)
		size++;
	return size;
}

/* Writes the mark and what opens a space; returns the size. */
static size_t
put_prefix(
    uint8_t *out, const struct key_spaces *spaces, unsigned space, int database)
{
	uint8_t *end = out + spaces->mark_bytes;

	/* Nearly every store has a mark of one byte. */
	out[0] = KEY_MARK_BYTE;
	if (UNLIKELY(spaces->mark_bytes > 1))
		memset(out, KEY_MARK_BYTE, spaces->mark_bytes);
	*end++ = (uint8_t)space;
	if (database >= 0)
		*end++ = (uint8_t)database;
	return (size_t)(end - out);
}

/* Writes the prefix of a key in this database, and returns its size. */
static size_t
prefix_of(const struct key_spaces *spaces, unsigned database, struct slice key,
    uint8_t out[PREFIX_BYTES_MAX])
{
	if (database == ELEMENTS_DATABASE)
		return put_prefix(out, spaces, SPACE_ELEMENTS, -1);
	if (database > 0)
		return put_prefix(out, spaces, SPACE_DATABASES, (int)database);
	if (spaces->mark_bytes == 0 || key_mark_size(key) < spaces->mark_bytes)
		return 0;
	return put_prefix(out, spaces, SPACE_DATABASE_0, -1);
}

static struct slice
join(struct arena *memory, const uint8_t *prefix, size_t prefix_size,
    struct slice key, bool with_zero)
{
	size_t size = prefix_size + key.size;
	uint8_t *bytes = arena_new(memory, size + with_zero);

	memcpy(bytes, prefix, prefix_size);
	if (key.size > 0)
		memcpy(bytes + prefix_size, key.data, key.size);
	if (with_zero)
		bytes[size++] = 0;
	return slice_of(bytes, size);
}

bool
key_space_place(const struct key_spaces *spaces, unsigned database,
    struct slice key, struct arena *memory, struct slice *out)
{
	uint8_t prefix[PREFIX_BYTES_MAX];
	size_t size;

	if (database > 0 && spaces->mark_bytes == 0)
		return false;
	/* These keys are short, and each node and bucket needs one. */
	if (database == ELEMENTS_DATABASE && key.size > 0 &&
	    key.size <= DATABASE_KEY_BYTES_MAX) {
		uint8_t *bytes =
		    arena_new(memory, spaces->mark_bytes + 1 + key.size);

		size = put_prefix(bytes, spaces, SPACE_ELEMENTS, -1);
		memcpy(bytes + size, key.data, key.size);
		*out = slice_of(bytes, size + key.size);
		return true;
	}
	size = prefix_of(spaces, database, key, prefix);
	if (size > 0 && key.size > DATABASE_KEY_BYTES_MAX)
		return false;
	*out = size == 0 ? key : join(memory, prefix, size, key, false);
	return true;
}

/*
 * A bound that is longer than any key sorts between the same keys as its
 * truncated form with a zero byte appended.
 */
static struct slice
place_bound(const struct key_spaces *spaces, unsigned database,
    struct slice bound, struct arena *memory)
{
	uint8_t prefix[PREFIX_BYTES_MAX];
	size_t size = prefix_of(spaces, database, bound, prefix);
	bool is_long = bound.size > DATABASE_KEY_BYTES_MAX;

	if (size == 0)
		return bound;
	if (is_long)
		bound.size = DATABASE_KEY_BYTES_MAX;
	return join(memory, prefix, size, bound, is_long);
}

/* Where the database ends. */
static struct slice
place_end(
    const struct key_spaces *spaces, unsigned database, struct arena *memory)
{
	uint8_t prefix[PREFIX_BYTES_MAX];
	size_t size;

	if (database == 0)
		size = put_prefix(prefix, spaces, SPACE_DATABASES, -1);
	else if (database == SYSTEM_DATABASE)
		size = put_prefix(prefix, spaces, SPACE_ELEMENTS, -1);
	else if (database == ELEMENTS_DATABASE)
		size = put_prefix(prefix, spaces, SPACE_OTHERS, -1);
	else
		size = put_prefix(
		    prefix, spaces, SPACE_DATABASES, (int)database + 1);
	return join(memory, prefix, size, SLICE_EMPTY, false);
}

bool
key_space_range(const struct key_spaces *spaces, unsigned database,
    const struct key_range *range, struct arena *memory, struct key_range *out)
{
	*out = *range;
	if (spaces->mark_bytes == 0)
		return database == 0;
	out->start = place_bound(spaces, database, range->start, memory);
	out->end = range->end.size == 0
	    ? place_end(spaces, database, memory)
	    : place_bound(spaces, database, range->end, memory);
	return slice_compare(out->start, out->end) < 0;
}

struct slice
key_space_strip(
    const struct key_spaces *spaces, unsigned database, struct slice stored)
{
	size_t size = 0;

	if (database == ELEMENTS_DATABASE)
		size = spaces->mark_bytes + 1;
	else if (database > 0)
		size = spaces->mark_bytes + 2;
	else if (spaces->mark_bytes > 0 && stored.size > spaces->mark_bytes &&
	    key_mark_size(stored) >= spaces->mark_bytes)
		size = spaces->mark_bytes + 1;
	CHECK(size <= stored.size);
	return slice_of(stored.data + size, stored.size - size);
}

/* All keys of all clients: what no bounds at all mean in a command. */
static void
locate_all(const struct key_spaces *spaces, struct command *command,
    struct arena *memory)
{
	uint8_t prefix[PREFIX_BYTES_MAX];

	if (spaces->mark_bytes > 0)
		command->value = join(memory, prefix,
		    put_prefix(
			prefix, spaces, SPACE_DATABASES, SYSTEM_DATABASE),
		    SLICE_EMPTY, false);
}

bool
key_space_locate(const struct key_spaces *spaces, struct command *command,
    struct arena *memory)
{
	struct key_range range = {command->key, command->value};

	if (command->op == COMMAND_COPY &&
	    !key_space_place(spaces, command->source_database, command->value,
		memory, &command->value))
		return false;
	if (command->op != COMMAND_DELETE_RANGE)
		return key_space_place(spaces, command->database, command->key,
		    memory, &command->key);
	if (command->database == 0 && range.start.size + range.end.size == 0) {
		locate_all(spaces, command, memory);
		return true;
	}
	if (!key_space_range(spaces, command->database, &range, memory, &range))
		return false;
	command->key = range.start;
	command->value = range.end;
	return true;
}

size_t
key_space_growth(const struct key_spaces *spaces, const struct batch *batch)
{
	/* It may be this batch that chooses the mark. */
	size_t prefix_bytes = spaces->mark_bytes > 0 ? spaces->mark_bytes + 2
	    : batch->features != 0                   ? PREFIX_BYTES_MAX
						     : 0;

	return batch->prefixed_count * prefix_bytes +
	    (spaces->mark_bytes == 0 && batch->features != 0
		    ? LAST_KEY_BYTES_MAX
		    : 0);
}

int
key_space_database(const struct key_spaces *spaces, struct slice stored)
{
	size_t mark_bytes = spaces->mark_bytes;

	if (mark_bytes == 0 || key_mark_size(stored) < mark_bytes)
		return 0;
	if (stored.size > mark_bytes &&
	    stored.data[mark_bytes] == SPACE_DATABASE_0)
		return 0;
	if (stored.size > mark_bytes &&
	    stored.data[mark_bytes] == SPACE_ELEMENTS)
		return ELEMENTS_DATABASE;
	return stored.size > mark_bytes + 1 &&
		stored.data[mark_bytes] == SPACE_DATABASES
	    ? stored.data[mark_bytes + 1]
	    : -1;
}

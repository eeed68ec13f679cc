#include "common/engine/command/fence.h"

#include <string.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/codec/append.h"
#include "common/codec/checksum.h"
#include "common/codec/integer.h"
#include "common/engine/command/range_check.h"
#include "common/engine/command/read.h"
#include "common/engine/command/system_keys.h"

void
fence_encode(const struct fence *fence, struct buffer *out)
{
	const uint8_t head[] = {(uint8_t)fence->kind, fence->flags,
	    fence->first_database, fence->last_database};

	buffer_append(out, head, sizeof(head));
	u64_append(out, fence->open_until_ms);
	sized_append(out, fence->keys.start);
	sized_append(out, fence->keys.end);
	sized_append(out, fence->mark_key);
}

static bool
take_key(struct slice *bytes, struct slice *out)
{
	return sized_take(bytes, out) && out->size <= KEY_BYTES_MAX;
}

bool
fence_decode(struct slice *bytes, struct fence *out)
{
	uint8_t kind;

	if (!u8_take(bytes, &kind) || kind < FENCE_IMPORT || kind > FENCE_SCAN)
		return false;
	out->kind = (enum fence_kind)kind;
	return u8_take(bytes, &out->flags) &&
	    u8_take(bytes, &out->first_database) &&
	    u8_take(bytes, &out->last_database) &&
	    u64_take(bytes, &out->open_until_ms) &&
	    take_key(bytes, &out->keys.start) &&
	    take_key(bytes, &out->keys.end) &&
	    take_key(bytes, &out->mark_key) &&
	    out->first_database <= out->last_database &&
	    out->last_database < SYSTEM_DATABASE;
}

/* The number of databases is a setting, and may change during a migration. */
bool
fence_has_same_scope(const struct fence *fence, const struct fence *other)
{
	if ((fence->kind == FENCE_SCAN || other->kind == FENCE_SCAN) &&
	    (fence->kind != other->kind ||
		!slice_equal(fence->mark_key, other->mark_key)))
		return false;
	return fence->first_database == other->first_database &&
	    (fence->first_database == fence->last_database) ==
	    (other->first_database == other->last_database) &&
	    slice_equal(fence->keys.start, other->keys.start) &&
	    slice_equal(fence->keys.end, other->keys.end);
}

static bool
has_database(const struct fence *fence, unsigned database)
{
	return database >= fence->first_database &&
	    database <= fence->last_database;
}

bool
fence_overlaps(const struct fence *fence, const struct fence *other)
{
	return fence->first_database <= other->last_database &&
	    other->first_database <= fence->last_database &&
	    key_ranges_overlap(&fence->keys, &other->keys);
}

bool
fence_has_key(const struct fence *fence, unsigned database, struct slice key)
{
	return has_database(fence, database) &&
	    slice_compare(key, fence->keys.start) >= 0 &&
	    key_is_before_end(key, fence->keys.end);
}

/* A full resync of a whole database also replaces its search indexes. */
static bool
covers_definition(const struct fence *fence, const struct command *command)
{
	struct slice key = command->key;
	uint8_t database;

	if (command_is_read(command))
		return false;
	if (command_is_on_functions(command))
		return (fence->flags & FENCE_COVERS_LIBRARIES) != 0;
	return fence->keys.start.size + fence->keys.end.size == 0 &&
	    text_take(&key, INDEX_KEY_PREFIX) && u8_take(&key, &database) &&
	    has_database(fence, database);
}

bool
fence_covers(const struct fence *fence, const struct command *command)
{
	struct written_keys written;

	if (command->database == SYSTEM_DATABASE)
		return covers_definition(fence, command);
	if (!written_keys_find(command, &written))
		return false;
	if (written.extent == WRITTEN_KEY)
		return fence_has_key(fence, command->database, command->key);
	return written.extent == WRITTEN_ALL ||
	    (has_database(fence, command->database) &&
		key_ranges_overlap(&fence->keys, &written.keys));
}

const char *
fence_refusal(const struct fence *fence)
{
	if (fence->kind == FENCE_SCAN)
		return "the imported keys are read-only until import --scan "
		       "has "
		       "completed; to abandon it, run kvctl import --finish";
	return fence->kind == FENCE_IMPORT
	    ? "the imported keys are read-only until the cutover; to abandon "
	      "the migration, run kvctl import --finish"
	    : "the exported keys are read-only since the cutover to Redis; to "
	      "accept writes here again, run kvctl import --finish";
}

const char *
fence_state(const struct fence *fence, uint64_t now_ms)
{
	if (fence->kind == FENCE_EXPORT)
		return "export";
	return fence_is_open(fence, now_ms) ? "cutover" : "import";
}

void
fence_written_key(const struct fence *fence, struct buffer *out)
{
	buffer_append_slice(out, slice_of_string(FENCE_WRITTEN_KEY_PREFIX));
	buffer_append_byte(out, fence->first_database);
	u64_append(
	    out, checksum64(fence->keys.start, checksum64(fence->keys.end, 0)));
}

struct fence_set *
fence_set_decode(struct slice value,
    bool (*is_valid)(void *context, const struct fence *fence), void *context)
{
	struct fence_set *set = mem_new(sizeof(*set) + value.size);
	struct slice rest = slice_of(set->bytes, value.size);
	struct fence fence;

	atomic_init(&set->references, 1);
	if (value.size > 0)
		memcpy(set->bytes, value.data, value.size);
	while (set->count < FENCES_MAX && fence_decode(&rest, &fence)) {
		if (!is_valid(context, &fence))
			continue;
		set->fences[set->count++] = fence;
		set->holds_deadlines |= fence.kind == FENCE_IMPORT;
	}
	if (set->count > 0)
		return set;
	mem_free(set);
	return NULL;
}

struct fence_set *
fence_set_retain(struct fence_set *set)
{
	if (set != NULL)
		atomic_fetch_add(&set->references, 1);
	return set;
}

void
fence_set_close(struct fence_set *set)
{
	if (set != NULL && atomic_fetch_sub(&set->references, 1) == 1)
		mem_free(set);
}

bool
fence_add_empty_group(struct batch_builder *batch)
{
	const struct command check = {.op = COMMAND_CHECK,
	    .database = SYSTEM_DATABASE,
	    .key = slice_of_string(PLACEHOLDER_KEY)};

	if (!batch_builder_add(batch, &check))
		return false;
	batch_builder_end_group(batch);
	return true;
}

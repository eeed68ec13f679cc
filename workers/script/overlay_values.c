/*
 * The values of the overlay's written keys. The overlay copies a string. A
 * collection, with its nodes and buckets, stays in the write set, where the
 * next command edits it (common/engine/apply/held_value.h). Reads and commits
 * borrow it from there. It is copied only if it has to outlast the write set.
 */
#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/base/spill.h"
#include "common/engine/types/large.h"
#include "workers/script/overlay_private.h"
#include "common/engine/apply/write_set.h"

/* Under a memory limit, values beyond this part of the budget are pooled. */
#define HEAP_SHARE 4U

/* Returns the bytes of a large value that any commit has to carry. */
static size_t
large_commit_bytes(const struct large *large)
{
	return large->version >= OVERLAY_SEQUENCE_MIN &&
		value_type_is_collection(large->type)
	    ? large->bytes
	    : 0;
}

/* Updates what the key records about its new value. */
static void
describe_value(
    struct overlay *overlay, struct overlay_key *key, enum value_type type)
{
	struct slice value = overlay_key_value(key);
	const struct large *head =
	    key->is_held ? held_value_head(key->cell) : NULL;
	size_t bytes = value.size;
	struct large decoded;

	key->type = (uint8_t)type;
	if (overlay_key_is_part(key))
		return;
	key->is_large = head != NULL ||
	    (value_type_has_header(type) && large_version(value) != 0);
	if (head != NULL)
		bytes = large_commit_bytes(head);
	else if (key->is_large)
		bytes = large_open(value, &decoded)
		    ? large_commit_bytes(&decoded)
		    : 0;
	overlay->commit_bytes -= key->commit_bytes;
	key->commit_bytes = (uint32_t)u64_min(bytes, UINT32_MAX);
	overlay->commit_bytes += key->commit_bytes;
}

static void
free_value(struct overlay *overlay, struct overlay_key *key)
{
	if (key->is_pooled) {
		value_pool_free(&overlay->pool, key->value, key->value_size);
		overlay->pooled_bytes -= key->value_size;
		key->is_pooled = false;
	} else if (!key->is_held) {
		mem_free(key->value);
	}
	overlay->value_bytes -= key->value_size;
	key->value_size = 0;
}

/* A value of SPILL_BYTES_MIN can move to a file by itself. */
static bool
needs_pool(const struct overlay *overlay, size_t size)
{
	return overlay->value_bytes - overlay->pooled_bytes + size >
	    overlay->budget_bytes / HEAP_SHARE &&
	    overlay->budget_bytes < OVERLAY_BYTES_MAX && size > 0 &&
	    size < SPILL_BYTES_MIN;
}

/* Gives the key a new value of `size` bytes, which begins with `prefix`. */
static void
allocate_value(struct overlay *overlay, struct overlay_key *key,
    struct slice prefix, size_t size)
{
	key->is_held = false;
	key->is_pooled = needs_pool(overlay, size);
	key->value = NULL;
	key->value_size = (uint32_t)size;
	if (size == 0)
		return;
	key->value = key->is_pooled ? value_pool_allocate(&overlay->pool, size)
				    : mem_resize(NULL, size);
	memcpy(key->value, prefix.data, prefix.size);
	overlay->value_bytes += size;
	overlay->pooled_bytes += key->is_pooled ? size : 0;
}

void
overlay_extend_value(
    struct overlay *overlay, struct overlay_key *key, size_t size)
{
	struct overlay_key old = *key;
	size_t added = size - key->value_size;

	if (added == 0)
		return;
	if (key->is_pooled ? size > value_pool_block_bytes(key->value_size)
			   : needs_pool(overlay, size)) {
		allocate_value(overlay, key, overlay_key_value(&old), size);
		free_value(overlay, &old);
	} else {
		if (key->is_pooled)
			overlay->pooled_bytes += added;
		else
			key->value = mem_resize(key->value, size);
		key->value_size = (uint32_t)size;
		overlay->value_bytes += added;
	}
	memset(key->value + size - added, 0, added);
	key->commit_bytes = key->value_size;
	overlay->commit_bytes += added;
}

static void
copy_value(struct overlay *overlay, struct overlay_key *key, struct slice value)
{
	if (value.size == key->value_size && value.size > 0) {
		memcpy(key->value, value.data, value.size);
		return;
	}
	free_value(overlay, key);
	allocate_value(overlay, key, value, value.size);
}

void
overlay_set_value(struct overlay *overlay, struct overlay_key *key,
    enum value_type type, struct slice value)
{
	copy_value(overlay, key, value);
	describe_value(overlay, key, type);
}

void
overlay_hold_value(struct overlay *overlay, struct overlay_key *key,
    enum value_type type, struct cell *cell)
{
	uint32_t index = (uint32_t)(key - overlay->keys);

	if (!key->was_held)
		buffer_append(&overlay->held_keys, &index, sizeof(index));
	free_value(overlay, key);
	key->is_held = key->was_held = true;
	key->cell = cell;
	describe_value(overlay, key, type);
}

void
overlay_copy_held(struct overlay *overlay)
{
	const uint32_t *indexes = (const void *)overlay->held_keys.data;
	size_t count = buffer_size(&overlay->held_keys) / sizeof(*indexes);

	for (size_t i = 0; i < count; i++) {
		struct overlay_key *key = &overlay->keys[indexes[i]];

		key->was_held = false;
		overlay_encode(overlay, key);
		if (key->is_held)
			copy_value(overlay, key, overlay_key_value(key));
	}
	buffer_clear(&overlay->held_keys, SIZE_MAX);
	write_set_reset(overlay->writes, 0);
}

#include "workers/script/script_cursors.h"

#include "common/base/arena.h"
#include "common/base/array.h"
#include "common/base/mem.h"
#include "common/protocols/workers/script_message.h"
#include "frontend/redis/commands/keys/scan_cursor.h"

/* With more notes in a round, its iterations continue in hash order. */
#define NOTES_BYTES_MAX (2u << 20)

struct script_cursors {
	struct scan_cursor_store store;
	const struct tcp_store *snapshot;
	struct buffer *notes;
	struct cursor_cache *cache; /* borrowed; may be NULL */
	struct scan_cursor *created; /* by the current request */
	size_t count;
	size_t capacity;
	struct arena memory; /* for their keys */
};

static bool
can_save(void *context, const struct resp_call *call)
{
	const struct script_cursors *cursors = context;

	return buffer_size(cursors->notes) < NOTES_BYTES_MAX;
}

static enum status
find_cursor(
    void *context, struct scan_cursor *out, bool *found, struct error *err)
{
	const struct script_cursors *cursors = context;

	for (size_t i = cursors->count; i > 0; i--) {
		const struct scan_cursor *cursor = &cursors->created[i - 1];

		if (cursor->id == out->id &&
		    cursor->database == out->database) {
			*out = *cursor;
			*found = true;
			return STATUS_OK;
		}
	}
	return scan_cursor_find(
	    cursors->snapshot, cursors->cache, out, found, err);
}

static enum scan_cursor_progress
save_cursor(void *context, const struct resp_call *call,
    const struct scan_cursor *cursor)
{
	struct script_cursors *cursors = context;
	struct scan_cursor *copy;
	struct buffer encoded = {0};

	/* A script cannot wait; it sees what its consistency guarantees. */
	if (cursor == NULL)
		return SCAN_CURSOR_DONE;
	cursors->created = array_reserve(cursors->created, cursors->count,
	    &cursors->capacity, 1, sizeof(*cursors->created));
	copy = &cursors->created[cursors->count++];
	*copy = *cursor;
	copy->start = arena_dup(&cursors->memory, cursor->start);
	copy->end = arena_dup(&cursors->memory, cursor->end);
	scan_cursor_encode(cursor, &encoded);
	script_cursor_add(cursors->notes, buffer_slice(&encoded));
	buffer_deinit(&encoded);
	return SCAN_CURSOR_DONE;
}

struct script_cursors *
script_cursors_create(const struct tcp_store *store, struct buffer *notes)
{
	struct script_cursors *cursors = mem_new(sizeof(*cursors));

	cursors->store = (struct scan_cursor_store){.context = cursors,
	    .is_writable = can_save,
	    .find = find_cursor,
	    .save = save_cursor};
	cursors->snapshot = store;
	cursors->notes = notes;
	return cursors;
}

void
script_cursors_close(struct script_cursors *cursors)
{
	if (cursors == NULL)
		return;
	arena_deinit(&cursors->memory);
	mem_free(cursors->created);
	mem_free(cursors);
}

void
script_cursors_set_cache(
    struct script_cursors *cursors, struct cursor_cache *cache)
{
	cursors->cache = cache;
}

const struct scan_cursor_store *
script_cursors_begin(struct script_cursors *cursors)
{
	if (cursors->count > 0)
		arena_deinit(&cursors->memory);
	cursors->count = 0;
	return &cursors->store;
}

#include "frontend/redis/commands/keys/cursor_cache.h"

#include <stdatomic.h>
#include <string.h>

#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/codec/sealed.h"
#include "common/os/path.h"
#include "common/os/shared_file.h"
#include "frontend/redis/commands/keys/scan_cursor.h"

/* A cursor is in one of PROBES consecutive cells, starting at its id. */
#define CELLS 32768u
#define PROBES 8u

/* A cell has an entry's end in the ring, and its size in the lower bits. */
#define SIZE_BITS 18
#define ENTRY_BYTES_MAX ((1u << SIZE_BITS) - 1)

_Static_assert(ENTRY_BYTES_MAX < CURSOR_CACHE_BYTES, "an entry fits the ring");

/* An entry is the result of scan_cursor_encode(), sealed with a checksum. */
struct cursor_ring {
	_Atomic uint64_t end; /* counts all bytes that were ever added */
	_Atomic uint64_t cells[CELLS];
	uint8_t bytes[CURSOR_CACHE_BYTES];
};

struct cursor_cache {
	struct shared_file file;
	struct buffer entry; /* the last one that was added or read */
};

struct cursor_cache *
cursor_cache_open(const char *runtime_directory)
{
	char path[PATH_BYTES_MAX];
	struct cursor_cache *cache;
	struct shared_file file;
	struct error ignored;

	path_join(path, runtime_directory, "cursors.1");
	if (shared_file_map(path, sizeof(struct cursor_ring), SHARED_FILE_WRITE,
		&file, &ignored) != STATUS_OK)
		return NULL;
	cache = mem_new(sizeof(*cache));
	cache->file = file;
	return cache;
}

void
cursor_cache_close(struct cursor_cache *cache)
{
	if (cache == NULL)
		return;
	shared_file_unmap(&cache->file);
	buffer_deinit(&cache->entry);
	mem_free(cache);
}

/* Returns how many of `size` bytes at `offset` precede the end of the ring. */
static size_t
contiguous_size(size_t offset, size_t size)
{
	size_t room = CURSOR_CACHE_BYTES - offset;

	return size < room ? size : room;
}

/* Writes the entry to the ring, and returns the value for its cell. */
static uint64_t
write_entry(struct cursor_ring *ring, struct slice entry)
{
	uint64_t start = atomic_fetch_add(&ring->end, entry.size);
	size_t offset = start % CURSOR_CACHE_BYTES;
	size_t part = contiguous_size(offset, entry.size);

	memcpy(ring->bytes + offset, entry.data, part);
	memcpy(ring->bytes, entry.data + part, entry.size - part);
	return (start + entry.size) << SIZE_BITS | entry.size;
}

/* Puts the value into the cell with the oldest entry among those of `id`. */
static void
index_entry(struct cursor_ring *ring, uint64_t id, uint64_t value)
{
	_Atomic uint64_t *oldest;
	uint64_t expected;

	do {
		oldest = &ring->cells[id % CELLS];
		expected = *oldest;
		for (unsigned i = 1; i < PROBES; i++) {
			_Atomic uint64_t *cell = &ring->cells[(id + i) % CELLS];
			uint64_t other = *cell;

			if (other < expected) {
				oldest = cell;
				expected = other;
			}
		}
	} while (!atomic_compare_exchange_strong(oldest, &expected, value));
}

bool
cursor_cache_add(struct cursor_cache *cache, const struct scan_cursor *cursor)
{
	if (cache == NULL)
		return false;
	buffer_clear(&cache->entry, ENTRY_BYTES_MAX);
	scan_cursor_encode(cursor, &cache->entry);
	sealed_end(&cache->entry, 0);
	if (buffer_size(&cache->entry) > ENTRY_BYTES_MAX)
		return false;
	index_entry(cache->file.bytes, cursor->id,
	    write_entry(cache->file.bytes, buffer_slice(&cache->entry)));
	return true;
}

/* Returns false if the cell is empty, or its entry has been overwritten. */
static bool
read_entry(struct cursor_cache *cache, uint64_t cell, struct scan_cursor *out)
{
	const struct cursor_ring *ring = cache->file.bytes;
	size_t size = cell & ENTRY_BYTES_MAX;
	size_t offset = ((cell >> SIZE_BITS) - size) % CURSOR_CACHE_BYTES;
	size_t part = contiguous_size(offset, size);
	struct slice entry;

	if (size == 0)
		return false;
	buffer_clear(&cache->entry, ENTRY_BYTES_MAX);
	buffer_append_slice(
	    &cache->entry, slice_of(ring->bytes + offset, part));
	buffer_append_slice(&cache->entry, slice_of(ring->bytes, size - part));
	entry = buffer_slice(&cache->entry);
	return sealed_check(&entry) && scan_cursor_decode(entry, out);
}

bool
cursor_cache_find(struct cursor_cache *cache, struct scan_cursor *out)
{
	for (unsigned i = 0; cache != NULL && i < PROBES; i++) {
		struct cursor_ring *ring = cache->file.bytes;
		struct scan_cursor cursor;

		if (read_entry(
			cache, ring->cells[(out->id + i) % CELLS], &cursor) &&
		    cursor.id == out->id && cursor.database == out->database) {
			*out = cursor;
			return true;
		}
	}
	return false;
}

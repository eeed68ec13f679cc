#include "common/engine/feed/feed_reader.h"

#include <errno.h>
#include <linux/futex.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "common/base/mem.h"
#include "common/engine/feed/feed_format.h"
#include "common/os/file.h"
#include "common/os/file_lock.h"
#include "common/os/path.h"

/* While there are changes the writer may save itself a wake: see wake(). */
#define BUSY_WAIT_NS 2000000
#define IDLE_WAIT_S 1

/*
 * Each request of a long poll opens a reader where the last one was closed.
 * Remembering such positions saves it a search through the whole ring.
 */
#define HINT_COUNT 128U

/* No record before `position` is after `sequence`. */
struct hint {
	uint64_t position;
	uint64_t sequence;
};

struct feed {
	char path[PATH_BYTES_MAX];
	struct file *file;
	const struct feed_page *page; /* mapped; the ring follows it */
	const uint8_t *ring;
	uint32_t bytes;
	struct hint hints[HINT_COUNT];
	unsigned last_hint;
};

struct feed_reader {
	struct feed *feed; /* borrowed */
	uint64_t position; /* of the next record */
	uint64_t end; /* up to which there were some */
	uint64_t after; /* changes after this sequence are returned */
	uint64_t passed; /* no record before `position` is after this */
	bool has_returned_change; /* one of them */
	struct feed_record record; /* the last one */
	uint8_t *bytes; /* all of it; grows, as there may be many readers */
	size_t capacity;
};

static enum status
check(const struct feed *feed, uint64_t size, struct error *err)
{
	const struct feed_page *page = feed->page;

	if (page->magic != FEED_MAGIC || page->version != FEED_VERSION ||
	    page->bytes % 8 != 0 || page->bytes < FEED_BYTES_MIN ||
	    page->bytes != size - FEED_PAGE_BYTES)
		return error_set(
		    err, STATUS_CORRUPT, "%s: not a change feed", feed->path);
	return STATUS_OK;
}

/* The writer asks for such locks: see is_heard() there. */
static enum status
listen_to(const struct feed *feed, struct error *err)
{
	return file_lock_from(feed->file, 0)
	    ? STATUS_OK
	    : error_set_errno(err, errno, "lock %s", feed->path);
}

enum status
feed_open(const char *folder, struct feed **out, struct error *err)
{
	return feed_open_named(folder, FEED_FILE_NAME, out, err);
}

enum status
feed_open_named(
    const char *folder, const char *name, struct feed **out, struct error *err)
{
	struct feed *feed = mem_new(sizeof(*feed));
	void *mapping;
	uint64_t size;

	*out = NULL;
	path_join(feed->path, folder, name);
	if (file_open(file_system_real(), feed->path, &feed->file, err) !=
		STATUS_OK ||
	    file_size(feed->file, &size, err) != STATUS_OK)
		goto fail;
	/* It is being made. */
	if (size < FEED_PAGE_BYTES + FEED_BYTES_MIN ||
	    size > FEED_PAGE_BYTES + (uint64_t)INT32_MAX) {
		(void)error_set(err, STATUS_NOT_FOUND,
		    "%s: the change feed is not initialized yet", feed->path);
		goto fail;
	}
	if (file_map(feed->file, size, false, &mapping, err) != STATUS_OK)
		goto fail;
	feed->page = mapping;
	feed->ring = (const uint8_t *)mapping + FEED_PAGE_BYTES;
	feed->bytes = (uint32_t)(size - FEED_PAGE_BYTES);
	if (check(feed, size, err) != STATUS_OK ||
	    listen_to(feed, err) != STATUS_OK)
		goto fail;
	*out = feed;
	return STATUS_OK;
fail:
	feed_close(feed);
	return err->code;
}

void
feed_close(struct feed *feed)
{
	if (feed == NULL)
		return;
	if (feed->page != NULL)
		file_unmap((void *)(uintptr_t)feed->page,
		    FEED_PAGE_BYTES + (size_t)feed->bytes);
	file_close(feed->file);
	mem_free(feed);
}

bool
feed_is_current(const struct feed *feed)
{
	return path_leads_to(feed->path, file_descriptor(feed->file));
}

bool
feed_is_live(const struct feed *feed, uint64_t *sequence)
{
	if (atomic_load(&feed->page->is_live) == 0)
		return false;
	*sequence = atomic_load(&feed->page->sequence);
	return true;
}

const uint8_t *
feed_store_id(const struct feed *feed)
{
	return feed->page->store;
}

const uint8_t *
feed_history(const struct feed *feed)
{
	return feed->page->history;
}

/*
 * The writer skips a wakeup only within a millisecond of another one. A reader
 * that has just seen a change therefore checks again before its long wait.
 */
void
feed_wait(const struct feed *feed, uint32_t *seen)
{
	struct timespec busy = {.tv_nsec = BUSY_WAIT_NS};
	struct timespec idle = {.tv_sec = IDLE_WAIT_S};
	const struct timespec *limits[] = {&busy, &idle};

	for (int i = 0; i < 2; i++) {
		uint32_t now = atomic_load(&feed->page->wake);

		if (now != *seen) {
			*seen = now;
			return;
		}
		(void)syscall(SYS_futex, &feed->page->wake, FUTEX_WAIT, now,
		    limits[i], NULL, 0);
	}
	*seen = atomic_load(&feed->page->wake);
}

/* Returns a position from `begin` on, before all changes after `sequence`. */
static uint64_t
find_hint(const struct feed *feed, uint64_t begin, uint64_t sequence)
{
	for (unsigned i = 0; i < HINT_COUNT; i++)
		if (feed->hints[i].sequence <= sequence &&
		    feed->hints[i].position > begin)
			begin = feed->hints[i].position;
	return begin;
}

static void
add_hint(struct feed *feed, struct hint hint)
{
	if (feed->hints[feed->last_hint].position == hint.position)
		return;
	feed->last_hint = (feed->last_hint + 1) % HINT_COUNT;
	feed->hints[feed->last_hint] = hint;
}

bool
feed_reader_open(struct feed *feed, uint64_t sequence, struct feed_reader **out)
{
	const struct feed_page *page = feed->page;
	uint64_t end = atomic_load(&page->end);
	bool is_at_end = atomic_load(&page->last_change) <= sequence;
	uint64_t begin = atomic_load(&page->begin);
	/* Loaded after `begin`, so it belongs to that one or a later one. */
	uint64_t known_after = atomic_load(&page->known_after);
	uint64_t last = atomic_load(&page->sequence);

	*out = NULL;
	if (atomic_load(&page->is_live) == 0 || sequence < known_after ||
	    sequence > last)
		return false;
	*out = mem_new(sizeof(**out));
	(*out)->feed = feed;
	(*out)->capacity = sizeof(struct feed_record);
	(*out)->bytes = mem_new((*out)->capacity);
	/* Else it is looked for: there may be many in front. */
	(*out)->position =
	    is_at_end && end >= begin ? end : find_hint(feed, begin, sequence);
	(*out)->end = (*out)->position;
	(*out)->after = (*out)->passed = sequence;
	return true;
}

void
feed_reader_close(struct feed_reader *reader)
{
	if (reader == NULL)
		return;
	add_hint(reader->feed, (struct hint){reader->position, reader->passed});
	mem_free(reader->bytes);
	mem_free(reader);
}

/* Behind what the writer did before the last word was stored: feed_format.h. */
static void
copy_out(uint8_t *to, const uint8_t *from, size_t size)
{
	for (size_t i = 0; i < size; i += 8) {
		uint64_t word =
		    __atomic_load_n((const uint64_t *)(const void *)(from + i),
			__ATOMIC_ACQUIRE);

		memcpy(to + i, &word, sizeof(word));
	}
}

/* Whether there may be a record as long as it says. */
static bool
is_well_formed(const struct feed_reader *reader)
{
	const struct feed_record *record = &reader->record;
	uint64_t rest =
	    reader->feed->bytes - reader->position % reader->feed->bytes;

	if (record->size % 8 != 0 || record->size > rest)
		return false;
	return record->kind == FEED_PAD ? record->size >= FEED_PAD_BYTES
					: record->kind <= 1 + CHANGE_EXPIRED &&
		record->size >= sizeof(*record) &&
		record->size <= FEED_RECORD_BYTES_MAX + 8;
}

/* Whether key and value are within it. */
static bool
has_sizes(const struct feed_record *record)
{
	return record->kind == FEED_PAD ||
	    (uint64_t)record->key_size + record->value_size <=
	    record->size - sizeof(*record);
}

static void
copy_whole(struct feed_reader *reader, const uint8_t *place)
{
	if (reader->record.size > reader->capacity) {
		reader->capacity = reader->record.size;
		reader->bytes = mem_resize(reader->bytes, reader->capacity);
	}
	copy_out(reader->bytes, place, reader->record.size);
}

/* Copies the record at the place; false if it is none, or none any more. */
static bool
take_record(struct feed_reader *reader)
{
	const struct feed *feed = reader->feed;
	const uint8_t *place = feed->ring + reader->position % feed->bytes;
	struct feed_record *record = &reader->record;

	copy_out(reader->bytes, place, FEED_PAD_BYTES);
	memcpy(record, reader->bytes, FEED_PAD_BYTES);
	if (!is_well_formed(reader))
		return false;
	if (record->kind != FEED_PAD) {
		copy_out(reader->bytes, place, sizeof(*record));
		memcpy(record, reader->bytes, sizeof(*record));
		/* Records before the reader's position are skipped. */
		if (record->sequence > reader->after && is_well_formed(reader))
			copy_whole(reader, place);
	}
	return atomic_load(&feed->page->begin) <= reader->position &&
	    is_well_formed(reader) && has_sizes(record);
}

static void
decode(const struct feed_reader *reader, struct change *out)
{
	const struct feed_record *record = &reader->record;
	const uint8_t *bytes = reader->bytes + sizeof(*record);

	*out = (struct change){
	    .sequence = record->sequence,
	    .kind = (enum change_kind)(record->kind - 1),
	    .op = (enum command_op)record->op,
	    .elements_op = (enum elements_op)record->elements_op,
	    .elements_flags = record->elements_flags,
	    .type = (enum value_type)record->type,
	    .database = record->database,
	    .is_last = record->is_last != 0,
	    .has_value = record->has_value != 0,
	    .variant = (enum change_variant)record->variant,
	    .label = (enum event_label)record->label,
	    .time_ms = record->time_ms,
	    .deadline_ms = record->deadline_ms,
	    .key = slice_of(bytes, record->key_size),
	    .value = slice_of(bytes + record->key_size, record->value_size),
	};
}

/*
 * A reader searches for its position from the start of the ring, which may
 * advance meanwhile; the search then restarts there. Returns false if the
 * position is lost or the record at it is malformed.
 */
static bool
look_again(struct feed_reader *reader)
{
	const struct feed_page *page = reader->feed->page;
	uint64_t begin = atomic_load(&page->begin);

	if (reader->has_returned_change || begin == reader->position ||
	    reader->after < atomic_load(&page->known_after))
		return false;
	reader->position = begin;
	if (reader->end < begin)
		reader->end = begin;
	return true;
}

enum feed_result
feed_reader_next(
    struct feed_reader *reader, struct change *out, uint64_t *sequence)
{
	const struct feed_page *page = reader->feed->page;
	const struct feed_record *record = &reader->record;

	for (;;) {
		if (reader->position == reader->end) {
			/*
			 * Load `sequence` before `end`, which is stored first.
			 */
			*sequence = atomic_load(&page->sequence);
			reader->end = atomic_load(&page->end);
		}
		if (atomic_load(&page->begin) <= reader->position &&
		    reader->position == reader->end)
			return FEED_NOTHING;
		if (atomic_load(&page->begin) > reader->position ||
		    !take_record(reader)) {
			if (!look_again(reader))
				return FEED_GAP;
			continue;
		}
		reader->position += record->size;
		if (record->kind == FEED_PAD ||
		    record->sequence <= reader->after)
			continue;
		decode(reader, out);
		reader->has_returned_change = true;
		*sequence = reader->passed = record->sequence;
		return FEED_CHANGE;
	}
}

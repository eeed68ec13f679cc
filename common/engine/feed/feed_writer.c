#include "common/engine/feed/feed_writer.h"

#include <fcntl.h>
#include <limits.h>
#include <linux/futex.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/engine/feed/feed_format.h"
#include "common/os/file.h"
#include "common/os/path.h"
#include "common/os/random.h"

/* Keep writing for this long after the last listener, which may reconnect. */
#define LINGER_MS 60000u

/*
 * Readers are woken for the first publication of each millisecond, and for this
 * many further changes. The rest share a later wakeup: see feed_wait().
 */
#define PROMPT_CHANGES_PER_MS 8u

struct feed_writer {
	struct file *file;
	struct feed_page *page; /* mapped; the ring follows it */
	uint8_t *ring;
	uint32_t bytes;
	uint64_t head; /* where the next record goes */
	uint64_t last; /* record of the group that is being written; or head */
	uint64_t last_change; /* its sequence, or that of one before */
	uint64_t sequence; /* of the last one that was shown */
	bool is_live;
	/* The next change is not contiguous with the ring's contents. */
	bool is_torn;
	uint64_t heard_ms; /* when there last was a listener */
	uint64_t woken_ms;
	uint64_t woken_sequence; /* at the first wakeup of that millisecond */
	uint8_t record[FEED_RECORD_BYTES_MAX + 8];
};

static void
unmap(struct feed_writer *writer)
{
	if (writer->page != NULL)
		file_unmap(writer->page, FEED_PAGE_BYTES + writer->bytes);
	writer->page = NULL;
	file_close(writer->file);
	writer->file = NULL;
}

static enum status
map(struct feed_writer *writer, struct error *err)
{
	void *mapping;

	if (file_map(writer->file, FEED_PAGE_BYTES + writer->bytes, true,
		&mapping, err) != STATUS_OK)
		return err->code;
	writer->page = mapping;
	writer->ring = (uint8_t *)mapping + FEED_PAGE_BYTES;
	return STATUS_OK;
}

/* Returns true if this writer can continue with the existing page. */
static bool
fits(const struct feed_writer *writer, const uint8_t *store_id)
{
	const struct feed_page *page = writer->page;
	uint64_t begin = atomic_load(&page->begin);
	uint64_t end = atomic_load(&page->end);

	return page->magic == FEED_MAGIC && page->version == FEED_VERSION &&
	    page->bytes == writer->bytes &&
	    memcmp(page->store, store_id, FEED_ID_BYTES) == 0 && begin <= end &&
	    end - begin <= writer->bytes && end % 8 == 0;
}

/* Takes over what the last incarnation left; false if that is of no use. */
static bool
adopt(struct feed_writer *writer, const char *path, const uint8_t *store_id)
{
	struct error ignored;
	uint64_t size;

	if (file_open_writable(file_system_real(), path, &writer->file,
		&ignored) == STATUS_OK &&
	    file_size(writer->file, &size, &ignored) == STATUS_OK &&
	    size == FEED_PAGE_BYTES + (uint64_t)writer->bytes &&
	    map(writer, &ignored) == STATUS_OK && fits(writer, store_id))
		return true;
	unmap(writer);
	return false;
}

/* Readers of the old one find out by feed_is_current(). */
static enum status
replace(struct feed_writer *writer, const char *path, const uint8_t *store_id,
    struct error *err)
{
	struct feed_page page = {
	    .magic = FEED_MAGIC,
	    .version = FEED_VERSION,
	    .bytes = writer->bytes,
	};

	random_fill(page.history, sizeof(page.history));
	memcpy(page.store, store_id, sizeof(page.store));
	if (file_put(file_system_real(), path, slice_of(&page, sizeof(page)),
		err) != STATUS_OK ||
	    file_open_writable(file_system_real(), path, &writer->file, err) !=
		STATUS_OK ||
	    /* Memory is allocated only once there is a listener. */
	    file_truncate(writer->file,
		FEED_PAGE_BYTES + (uint64_t)writer->bytes, err) != STATUS_OK)
		return err->code;
	return map(writer, err);
}

enum status
feed_writer_open(const struct feed_writer_options *options, uint64_t sequence,
    struct feed_writer **out, struct error *err)
{
	struct feed_writer *writer = mem_new(sizeof(*writer));
	char path[PATH_BYTES_MAX];

	CHECK(options->bytes >= FEED_BYTES_MIN && options->bytes <= INT32_MAX);
	*out = NULL;
	writer->bytes = (uint32_t)(options->bytes / 8 * 8);
	path_join(path, options->folder,
	    options->name != NULL ? options->name : FEED_FILE_NAME);
	if (!adopt(writer, path, options->store_id) &&
	    replace(writer, path, options->store_id, err) != STATUS_OK) {
		feed_writer_close(writer);
		return error_wrap(err, "feed");
	}
	writer->head = atomic_load(&writer->page->end);
	writer->last = writer->head;
	writer->sequence = atomic_load(&writer->page->sequence);
	writer->last_change = atomic_load(&writer->page->last_change);
	writer->is_live = atomic_load(&writer->page->is_live) != 0;
	/* Changes applied in between are in tables, and are not replayed. */
	writer->is_torn = sequence > writer->sequence;
	*out = writer;
	return STATUS_OK;
}

void
feed_writer_close(struct feed_writer *writer)
{
	if (writer == NULL)
		return;
	unmap(writer);
	mem_free(writer);
}

bool
feed_writer_is_live(const struct feed_writer *writer)
{
	return writer->is_live;
}

/* Restarts the ring after `sequence`. Every reader sees a gap there. */
static void
forget(struct feed_writer *writer, uint64_t sequence)
{
	struct feed_page *page = writer->page;

	/* Numbers that come again mean something else now. */
	if (sequence < writer->sequence)
		random_fill(page->history, sizeof(page->history));
	/* Beyond every place that a reader may have. */
	writer->head += 8;
	writer->last = writer->head;
	writer->sequence = writer->last_change = sequence;
	writer->is_torn = false;
	atomic_store(&page->known_after, sequence);
	atomic_store(&page->begin, writer->head);
	atomic_store(&page->last_change, sequence);
	atomic_store(&page->end, writer->head);
	atomic_store(&page->sequence, sequence);
}

/* Whether another process has the file locked, which is how one listens. */
static bool
is_heard(const struct feed_writer *writer)
{
	struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};

	return fcntl(file_descriptor(writer->file), F_OFD_GETLK, &lock) == 0 &&
	    lock.l_type != F_UNLCK;
}

static void
stop(struct feed_writer *writer)
{
	writer->is_live = false;
	atomic_store(&writer->page->is_live, 0);
	/* The memory is of use elsewhere. */
	(void)fallocate(file_descriptor(writer->file),
	    FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, FEED_PAGE_BYTES,
	    writer->bytes);
}

enum status
feed_writer_start(struct feed_writer *writer, uint64_t sequence,
    uint64_t now_ms, struct error *err)
{
	writer->heard_ms = now_ms;
	if (writer->is_live)
		return STATUS_OK;
	if (file_allocate(writer->file,
		FEED_PAGE_BYTES + (uint64_t)writer->bytes, err) != STATUS_OK)
		return error_wrap(err, "feed");
	forget(writer, writer->sequence);
	/* Writes that are applied but not yet published are not in the ring. */
	atomic_store(
	    &writer->page->known_after, u64_max(sequence, writer->sequence));
	writer->is_live = true;
	atomic_store(&writer->page->is_live, 1);
	return STATUS_OK;
}

enum status
feed_writer_tick(struct feed_writer *writer, uint64_t now_ms, struct error *err)
{
	bool heard = is_heard(writer);

	/* Listeners of the last incarnation get the same grace period. */
	if (heard || writer->heard_ms == 0)
		writer->heard_ms = now_ms;
	if (writer->is_live && now_ms >= writer->heard_ms + LINGER_MS)
		stop(writer);
	return heard ? feed_writer_start(writer, writer->sequence, now_ms, err)
		     : STATUS_OK;
}

static uint8_t *
place_of(const struct feed_writer *writer, uint64_t position)
{
	return writer->ring + position % writer->bytes;
}

/* Gives up old changes for room up to `end`; false: there is none. */
static bool
make_room(struct feed_writer *writer, uint64_t end)
{
	struct feed_page *page = writer->page;
	uint64_t begin =
	    atomic_load_explicit(&page->begin, memory_order_relaxed);
	uint64_t shown = atomic_load_explicit(&page->end, memory_order_relaxed);
	uint64_t known_after = 0;

	if (end - begin <= writer->bytes)
		return true;
	while (begin < shown && end - begin > writer->bytes) {
		struct feed_record record;

		memcpy(&record, place_of(writer, begin), FEED_PAD_BYTES);
		/* Another process has written here. */
		if (record.size == 0)
			return false;
		if (record.kind != FEED_PAD) {
			memcpy(
			    &record, place_of(writer, begin), sizeof(record));
			known_after = record.sequence;
		}
		begin += record.size;
	}
	if (end - begin > writer->bytes)
		return false;
	if (known_after > 0)
		atomic_store_explicit(
		    &page->known_after, known_after, memory_order_release);
	atomic_store_explicit(&page->begin, begin, memory_order_release);
	return true;
}

/* Copies word by word, each ordered after earlier stores: feed_format.h. */
static void
copy_in(uint8_t *to, const uint8_t *from, size_t size)
{
	for (size_t i = 0; i < size; i += 8) {
		uint64_t word;

		memcpy(&word, from + i, sizeof(word));
		__atomic_store_n(
		    (uint64_t *)(void *)(to + i), word, __ATOMIC_RELEASE);
	}
}

/* Fills the ring up to its end, if the record does not fit there. */
static bool
pad(struct feed_writer *writer, size_t size)
{
	uint32_t rest =
	    writer->bytes - (uint32_t)(writer->head % writer->bytes);
	struct feed_record pad = {.size = rest, .kind = FEED_PAD};

	if (size <= rest)
		return true;
	if (!make_room(writer, writer->head + rest))
		return false;
	copy_in(place_of(writer, writer->head), (const uint8_t *)&pad,
	    FEED_PAD_BYTES);
	writer->head += rest;
	return true;
}

static size_t
encode(struct feed_writer *writer, const struct change *change)
{
	struct slice value = change->has_value || change->kind != CHANGE_PUT
	    ? change->value
	    : SLICE_EMPTY;
	size_t size =
	    sizeof(struct feed_record) + change->key.size + value.size;
	struct feed_record record = {
	    .size = (uint32_t)((size + 7) / 8 * 8),
	    .kind = (uint8_t)(1 + change->kind),
	    .op = (uint8_t)change->op,
	    .elements_op = (uint8_t)change->elements_op,
	    .elements_flags = change->elements_flags,
	    .type = (uint8_t)change->type,
	    .sequence = change->sequence,
	    .time_ms = change->time_ms,
	    .deadline_ms = change->deadline_ms,
	    .key_size = (uint32_t)change->key.size,
	    .value_size = (uint32_t)value.size,
	    .database = change->database,
	    .has_value = change->has_value,
	    .variant = (uint8_t)change->variant,
	    .label = (uint8_t)change->label,
	};
	uint8_t *bytes = writer->record;

	CHECK(record.size <= sizeof(writer->record));
	memcpy(bytes, &record, sizeof(record));
	bytes += sizeof(record);
	if (change->key.size > 0)
		memcpy(bytes, change->key.data, change->key.size);
	if (value.size > 0)
		memcpy(bytes + change->key.size, value.data, value.size);
	memset(writer->record + size, 0, record.size - size);
	return record.size;
}

void
feed_writer_add(struct feed_writer *writer, const struct change *change)
{
	size_t size;

	if (writer->is_torn || change->sequence <= writer->sequence)
		return;
	size = encode(writer, change);
	if (!pad(writer, size) || !make_room(writer, writer->head + size)) {
		writer->is_torn = true;
		return;
	}
	copy_in(place_of(writer, writer->head), writer->record, size);
	writer->last = writer->head;
	writer->last_change = change->sequence;
	writer->head += size;
}

void
feed_writer_add_gap(struct feed_writer *writer, uint64_t sequence)
{
	writer->is_torn |= sequence > writer->sequence;
}

void
feed_writer_end_group(struct feed_writer *writer)
{
	uint8_t *record = place_of(writer, writer->last);

	/* The record is not visible to readers yet. */
	if (writer->last != writer->head && !writer->is_torn)
		record[offsetof(struct feed_record, is_last)] = true;
	writer->last = writer->head;
}

static void
wake(struct feed_writer *writer, uint64_t now_ms)
{
	atomic_fetch_add(&writer->page->wake, 1);
	if (now_ms != writer->woken_ms) {
		writer->woken_ms = now_ms;
		writer->woken_sequence = writer->sequence;
	}
	if (writer->sequence > writer->woken_sequence + PROMPT_CHANGES_PER_MS)
		return;
	(void)syscall(
	    SYS_futex, &writer->page->wake, FUTEX_WAKE, INT_MAX, NULL, NULL, 0);
}

void
feed_writer_publish(
    struct feed_writer *writer, uint64_t sequence, uint64_t now_ms)
{
	struct feed_page *page = writer->page;

	if (!writer->is_live) {
		writer->sequence = sequence;
		return;
	}
	if (writer->is_torn || sequence < writer->sequence) {
		forget(writer, sequence);
	} else {
		bool is_change = writer->head !=
		    atomic_load_explicit(&page->end, memory_order_relaxed);

		writer->sequence = sequence;
		atomic_store_explicit(&page->last_change, writer->last_change,
		    memory_order_release);
		atomic_store_explicit(
		    &page->end, writer->head, memory_order_release);
		atomic_store_explicit(
		    &page->sequence, sequence, memory_order_release);
		if (!is_change)
			return;
	}
	wake(writer, now_ms);
}

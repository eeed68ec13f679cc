#include "common/engine/lsm/table/table_reader.h"

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/engine/lsm/record/iterator.h"
#include "common/engine/lsm/table/block_cursor.h"
#include "common/engine/lsm/table/table_reader_private.h"

/*
 * The mapping is not read ahead by the kernel, since lookups come from
 * anywhere. Where something was missing in memory lately, an iterator asks for
 * what it will need: at a seek for as much as the walks before have read, and
 * where it goes on, for ever more. On a long walk through memory it looks now
 * and then whether that has come to an end.
 */
#define LOOK_AFTER_BLOCKS 64
#define AHEAD_BYTES_MAX (1u << 20)
/* Who stops where something is missing has so much read for what follows. */
#define AHEAD_BYTES_COLD (256u << 10)

/*
 * From memory to the processor the iterator lets lines come that many bytes
 * ahead; less after a seek, since most walks are short.
 */
#define FETCH_BYTES_MIN 2048
#define FETCH_BYTES_MAX 4096

/* How far a seek has come. */
enum approach {
	APPROACH_NONE,
	APPROACH_NARROWED, /* the range is known */
	APPROACH_PLACED, /* the block is known, and on its way */
	APPROACH_COLD, /* what it needs for that was noted */
};

struct table_iterator {
	struct iterator base;
	struct table_reader *reader; /* borrowed */
	struct table_misses *const
	    *misses; /* table_iterator_defer(); or NULL */
	struct block_cursor cursor; /* past the current entry */
	uint64_t first; /* the block that the last seek led to */
	bool is_walk; /* there was one, and its length is not yet noted */
	/* What was found out on the way to a seek. */
	enum approach approach;
	struct seek_range range;
	struct seek_place place;
	unsigned run; /* blocks gone through since the last seek */
	/*
	 * The kernel was asked for the file up to here, and is again from
	 * there, counted from the end that the walk comes from.
	 */
	uint64_t ahead;
	uint64_t ask_at;
	uint64_t ask_bytes; /* for so many */
	const uint8_t *fetched; /* lines up to here, its way, were let come */
	size_t fetch_bytes; /* so far ahead */
};

/*
 * Blocks follow one another, so what comes behind an entry is what comes
 * next; but decompressed ones lie elsewhere.
 */
static inline void
fetch(struct table_iterator *it, const uint8_t *here)
{
	const struct table_reader *reader = it->reader;
	const struct table_section *blocks =
	    &reader->sections[TABLE_SECTION_BLOCKS];
	const uint8_t *limit = here + it->fetch_bytes;

	if (!table_reader_in_place(reader))
		return;
	if (limit > blocks->data + blocks->size)
		limit = blocks->data + blocks->size;
	if (it->fetched < here)
		it->fetched = here;
	for (; it->fetched < limit; it->fetched += TABLE_LINE_BYTES)
		__builtin_prefetch(it->fetched);
	if (it->fetch_bytes < FETCH_BYTES_MAX)
		it->fetch_bytes *= 2;
}

/* The same backwards, where what comes next lies before `here`. */
static inline void
fetch_back(struct table_iterator *it, const uint8_t *here)
{
	const struct table_reader *reader = it->reader;
	const uint8_t *begin = reader->sections[TABLE_SECTION_BLOCKS].data;
	const uint8_t *limit;

	if (!table_reader_in_place(reader))
		return;
	limit = (size_t)(here - begin) > it->fetch_bytes
	    ? here - it->fetch_bytes
	    : begin;
	if (it->fetched > here)
		it->fetched = here;
	for (; it->fetched > limit + TABLE_LINE_BYTES;
	     it->fetched -= TABLE_LINE_BYTES)
		__builtin_prefetch(it->fetched - TABLE_LINE_BYTES);
	if (it->fetch_bytes < FETCH_BYTES_MAX)
		it->fetch_bytes *= 2;
}

static inline bool
block_has_more(const struct table_iterator *it)
{
	return it->base.is_reverse ? block_cursor_has_previous(&it->cursor)
				   : block_cursor_has_next(&it->cursor);
}

static inline void
fetch_ahead(struct table_iterator *it)
{
	const uint8_t *here = it->cursor.block.view.data + it->cursor.position;

	if (UNLIKELY(it->base.is_reverse))
		fetch_back(it, here);
	else
		fetch(it, here);
}

/* Reads the next entry of the block in the iterator's direction. */
static inline enum status
read_next(struct table_iterator *it, struct entry *out, struct error *err)
{
	return UNLIKELY(it->base.is_reverse)
	    ? block_cursor_previous(&it->cursor, out, err)
	    : block_cursor_next(&it->cursor, out, err);
}

/* Loads a block; the cursor is at the end from which the iterator enters it. */
static enum status
load(struct table_iterator *it, uint64_t number, struct error *err)
{
	if (block_cursor_load(&it->cursor, number, err) != STATUS_OK)
		return table_reader_wrap(it->reader, err);
	if (it->base.is_reverse)
		block_cursor_to_end(&it->cursor);
	if (table_reader_in_place(it->reader))
		table_reader_fetch_end(it->reader, number + 1);
	return STATUS_OK;
}

/* How far a block begins from the end that the walk comes from. */
static uint64_t
distance(const struct table_iterator *it, uint64_t number)
{
	const struct table_reader *reader = it->reader;

	if (!it->base.is_reverse)
		return table_reader_block_offset(reader, number);
	return number + 1 == reader->block_count
	    ? 0
	    : reader->sections[TABLE_SECTION_BLOCKS].size -
		table_reader_block_offset(reader, number + 1);
}

/*
 * Asks for the bytes of the block it comes to, and behind, when it is time. Who
 * does not wait for them stops: STATUS_COLD.
 */
static enum status
read_ahead(struct table_iterator *it, uint64_t number, struct error *err)
{
	uint64_t end = it->reader->sections[TABLE_SECTION_BLOCKS].size;
	uint64_t here = distance(it, number);
	uint64_t from = it->ahead > here ? it->ahead : here;
	uint64_t size;

	if (here + it->reader->block_bytes <= it->ask_at || from >= end)
		return STATUS_OK;
	size = it->ask_bytes < end - from ? it->ask_bytes : end - from;
	if (table_reader_expect(it->reader, &it->cursor.pin,
		it->base.is_reverse ? end - from - size : from, size,
		err) != STATUS_OK)
		return err->code;
	it->ahead = from + it->ask_bytes;
	if (it->ask_at == 0) {
		/* Most walks end here, and of the others most soon. */
		it->ask_at = it->ahead;
		it->ask_bytes = it->cursor.pin.misses != NULL
		    ? AHEAD_BYTES_COLD
		    : it->ask_bytes / 2;
		return STATUS_OK;
	}
	it->ask_at = it->ahead - it->ask_bytes / 2;
	it->ask_bytes *= 2;
	if (it->ask_bytes > AHEAD_BYTES_MAX)
		it->ask_bytes = AHEAD_BYTES_MAX;
	return STATUS_OK;
}

/* Counts a walk that is over into the average. */
static void
note_walk(struct table_iterator *it)
{
	struct table_reader *reader = it->reader;
	uint64_t steps = it->cursor.number > it->first
	    ? it->cursor.number - it->first
	    : it->first - it->cursor.number;

	if (it->is_walk)
		reader->walk_eighths += steps + 1 - reader->walk_eighths / 8;
	it->is_walk = false;
}

static void
begin_walk(struct table_iterator *it)
{
	uint64_t eighths;

	note_walk(it);
	eighths = it->reader->walk_eighths;
	it->run = 0;
	it->ahead = 0;
	it->ask_at = 0;
	/* Some are longer than the average. */
	it->ask_bytes =
	    (eighths / 8 + eighths / 64 + 2) * it->reader->block_bytes;
	if (it->ask_bytes > AHEAD_BYTES_MAX)
		it->ask_bytes = AHEAD_BYTES_MAX;
}

static enum status
enter_entry(struct table_iterator *it, struct error *err)
{
	fetch_ahead(it);
	if (read_next(it, &it->base.entry, err) != STATUS_OK)
		return table_reader_wrap(it->reader, err);
	it->base.valid = true;
	return STATUS_OK;
}

/* Goes on to the next block its way, if there is one. */
static enum status
next_block(struct table_iterator *it, struct error *err)
{
	bool is_reverse = it->base.is_reverse;
	/* Before the first one there is none: it is the greatest number. */
	uint64_t number =
	    is_reverse ? it->cursor.number - 1 : it->cursor.number + 1;

	if (number >= it->reader->block_count)
		return STATUS_OK;
	if (it->reader->stream.path != NULL)
		table_stream_reach(&it->reader->stream,
		    table_reader_block_offset(it->reader, it->cursor.number));
	else if ((it->reader->cold_left > 0 ||
		     ++it->run % LOOK_AFTER_BLOCKS == 0) &&
	    read_ahead(it, number, err) != STATUS_OK)
		return err->code;
	if (load(it, number, err) != STATUS_OK)
		return err->code;
	return enter_entry(it, err);
}

static enum status
advance(struct table_iterator *it, struct error *err)
{
	it->base.valid = false;
	return block_has_more(it) ? enter_entry(it, err) : next_block(it, err);
}

static enum status
find_place(struct table_iterator *it, struct slice key, struct error *err)
{
	struct table_reader *reader = it->reader;

	if (it->base.is_reverse && key.size == 0)
		it->place = (struct seek_place){
		    .block = reader->block_count - 1, .share = UINT16_MAX};
	else if (seek_index_find(&reader->seek_index, key, &it->range,
		     &it->place, err) != STATUS_OK)
		return table_reader_wrap(reader, err);
	begin_walk(it);
	if (table_reader_is_due(reader) &&
	    read_ahead(it, it->place.block, err) != STATUS_OK)
		return err->code;
	/* Those that are compressed lie elsewhere, if in memory. */
	if (table_reader_in_place(reader))
		table_reader_fetch_block(reader, &it->place);
	it->approach = APPROACH_PLACED;
	return STATUS_OK;
}

static bool
approach(struct iterator *base, struct slice key)
{
	struct table_iterator *it = (struct table_iterator *)base;
	struct table_reader *reader = it->reader;
	struct error ignored;

	if (reader->block_count == 0)
		return false;
	if (it->approach == APPROACH_NONE) {
		it->cursor.pin.misses = it->misses != NULL ? *it->misses : NULL;
		if (table_reader_expect_index(
			reader, &it->cursor.pin, &ignored) != STATUS_OK) {
			it->approach = APPROACH_COLD;
			return false;
		}
		seek_index_narrow(&reader->seek_index, key, &it->range);
		seek_index_fetch(&reader->sections[TABLE_SECTION_BLOCK_TABLE],
		    it->range.guess, TABLE_BLOCK_RECORD_BYTES);
		it->approach = APPROACH_NARROWED;
		return true;
	}
	if (it->approach == APPROACH_NARROWED &&
	    find_place(it, key, &ignored) == STATUS_COLD)
		it->approach = APPROACH_COLD;
	return false;
}

static enum status
seek(struct iterator *base, struct slice key, struct error *err)
{
	struct table_iterator *it = (struct table_iterator *)base;

	base->valid = false;
	if (it->reader->block_count == 0)
		return STATUS_OK;
	while (approach(base, key))
		;
	if (it->approach == APPROACH_COLD)
		return error_set(err, STATUS_COLD, "the data is not in memory");
	/* It has come so far, or here is why not. */
	if (it->approach == APPROACH_NARROWED &&
	    find_place(it, key, err) != STATUS_OK) {
		it->approach = APPROACH_NONE;
		return err->code;
	}
	it->approach = APPROACH_NONE;
	if (load(it, it->place.block, err) != STATUS_OK)
		return err->code;
	it->first = it->cursor.number;
	it->is_walk = true;
	if (!(base->is_reverse && key.size == 0) &&
	    block_cursor_seek(&it->cursor, key, it->place.share, err) !=
		STATUS_OK)
		return table_reader_wrap(it->reader, err);
	it->fetched = it->cursor.block.view.data + it->cursor.position;
	it->fetch_bytes = FETCH_BYTES_MIN;
	return advance(it, err);
}

static enum status
next(struct iterator *base, struct error *err)
{
	CHECK(base->valid);
	return advance((struct table_iterator *)base, err);
}

/*
 * Takes no more than the block holds, so that one pin does for all. A damaged
 * entry fails only the call that would begin with it.
 */
static enum status
take(struct iterator *base, struct entry *out, size_t count_max, size_t *count,
    struct error *err)
{
	struct table_iterator *it = (struct table_iterator *)base;
	struct error later;
	size_t taken = 0;

	CHECK(base->valid);
	if (advance(it, err) != STATUS_OK)
		return err->code;
	if (!base->valid)
		return STATUS_OK;
	out[taken++] = base->entry;
	while (taken < count_max && block_has_more(it) &&
	    read_next(it, &out[taken], &later) == STATUS_OK)
		taken++;
	*count = taken;
	return STATUS_OK;
}

static void
close(struct iterator *base)
{
	struct table_iterator *it = (struct table_iterator *)base;

	note_walk(it);
	table_pin_release(&it->cursor.pin);
	mem_free(it);
}

struct iterator *
table_iterator_create(struct table_reader *reader)
{
	static const struct iterator_ops ops = {
	    .seek = seek,
	    .next = next,
	    .close = close,
	    .approach = approach,
	    .take = take,
	};
	struct table_iterator *it = mem_new(sizeof(*it));

	it->base.ops = &ops;
	it->reader = reader;
	it->cursor.reader = reader;
	return &it->base;
}

void
table_iterator_defer(struct iterator *base, struct table_misses *const *misses)
{
	((struct table_iterator *)base)->misses = misses;
}

void
table_iterator_defer_values(struct iterator *base)
{
	((struct table_iterator *)base)->cursor.defers_values = true;
}

/*
 * table_reader_private - an open table, for the files that read it.
 * table_reader.c opens it and finds blocks, table_lookup.c does point reads,
 * table_cold.c those that must not wait for the disk, table_iterator.c
 * iterates, table_sample.c draws random entries, and table_verify.c checks the
 * whole file. Together they exceed the limit of a file.
 */
#ifndef COMMON_ENGINE_LSM_TABLE_TABLE_READER_PRIVATE_H
#define COMMON_ENGINE_LSM_TABLE_TABLE_READER_PRIVATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/engine/lsm/table/cached_block.h"
#include "common/engine/lsm/table/seek_index.h"
#include "common/engine/lsm/table/table_block.h"
#include "common/engine/lsm/table/table_checksums.h"
#include "common/engine/lsm/table/table_footer.h"
#include "common/engine/lsm/table/table_reader.h"
#include "common/engine/lsm/table/table_section.h"
#include "common/engine/lsm/table/table_stream.h"
#include "common/engine/lsm/table/table_summary.h"

#define TABLE_READER_FETCH_BYTES_MAX 1024
#define TABLE_READER_LOOK_EVERY 64
/* So many bytes table_reader_look() looks at, at most. */
#define TABLE_READER_LOOK_BYTES (1u << 20)

/* A pin's memory is reused for later results, unless it is far too large. */
#define TABLE_PIN_SPARE_BYTES_MAX (256u << 10)
#define TABLE_PIN_STEP_BYTES 64u

struct block_codec;
struct table_file;

struct table_reader {
	char *path;
	const uint8_t *map; /* the whole file */
	size_t map_size;
	struct table_footer footer;
	struct buffer tail; /* the sections' checksums point into it */
	struct table_summary summary;
	struct table_section sections[TABLE_SECTION_COUNT];
	struct seek_index seek_index;
	uint64_t block_count;
	uint64_t line_count;
	uint32_t entry_bytes; /* as many as an average entry has */
	uint32_t block_bytes; /* and an average block */
	uint64_t walk_eighths; /* of blocks, in walks of late, on average */
	struct table_stream stream; /* if it is read from end to end */
	/*
	 * How many more times what is to be read is asked for beforehand, as
	 * some of it was not in memory lately; 0 where all comes from there.
	 */
	unsigned cold_left;
	unsigned visits; /* for which it was found out, or might have been */
	struct table_file *file; /* while it is cold, if there may be one */
	bool has_index; /* what leads to blocks was seen in memory */
	struct block_codec *codec;
	struct block_cache *cache; /* borrowed; may be NULL */
	struct table_block_list cached;
	uint64_t id; /* in the cache */
	bool has_unreported_damage;
};

/* A block that is open for reading. */
struct open_block {
	struct block_view view;
	/*
	 * The entries are in the mapping, and each must be verified when it is
	 * read. Otherwise they were decompressed from verified bytes.
	 */
	bool is_mapped;
};

/*
 * Whether the blocks lie in the mapping as they are read, and locators are
 * offsets there.
 */
static inline bool
table_reader_in_place(const struct table_reader *reader)
{
	return reader->footer.position_bits == 0;
}

/* Whether bytes of the file lie in more than one page. */
static inline bool
table_reader_crosses(uint64_t offset, uint64_t size)
{
	return offset % TABLE_PIECE_BYTES + size > TABLE_PIECE_BYTES;
}

/*
 * Lets all lines of the entry at `bytes` come at once: how many there are,
 * its header would tell only once it has come itself.
 */
static inline void
table_reader_fetch(const struct table_reader *reader, const uint8_t *bytes)
{
	uint32_t size = reader->entry_bytes < TABLE_READER_FETCH_BYTES_MAX
	    ? reader->entry_bytes
	    : TABLE_READER_FETCH_BYTES_MAX;
	const uint8_t *end = bytes + size;

	for (; bytes < end; bytes += TABLE_LINE_BYTES)
		__builtin_prefetch(bytes);
	__builtin_prefetch(end);
}

/*
 * Whether to find out if what is to be read now is in memory. That costs a
 * system call, so it is seldom done while nothing was missing lately.
 */
static inline bool
table_reader_is_due(struct table_reader *reader)
{
	return reader->cold_left > 0 ||
	    reader->visits++ % TABLE_READER_LOOK_EVERY == 0;
}

/*
 * Asks the kernel for all pages of some bytes of the blocks if some are not in
 * memory, so that there is one wait for the disk instead of one a page. A mere
 * hint.
 */
void
table_reader_bring(struct table_reader *reader, uint64_t offset, uint64_t size);

/*
 * Notes whether `size` bytes of the mapping from `pages` are in memory, and
 * returns it.
 */
bool table_reader_look(
    struct table_reader *reader, const uint8_t *pages, uint64_t size);

/* Memory for `size` bytes, the pin's alone until it is released. */
static inline uint8_t *
table_pin_room(struct table_pin *pin, size_t size)
{
	struct table_block *own = pin->block;

	if (UNLIKELY(own == NULL || own->cache != NULL ||
		own->capacity < size ||
		own->capacity - size > TABLE_PIN_SPARE_BYTES_MAX)) {
		table_pin_release(pin);
		own = pin->block =
		    table_block_create(size | (TABLE_PIN_STEP_BYTES - 1));
	}
	own->size = size;
	return own->data;
}

/*
 * Before a lookup touches `size` bytes at `offset` of the file: STATUS_COLD if
 * some are not in memory, and the pin's misses have them now. Without misses it
 * asks for them as table_reader_bring() does.
 */
enum status
table_reader_expect(struct table_reader *reader, struct table_pin *pin,
    uint64_t offset, uint64_t size, struct error *err) MUST_CHECK;

/*
 * The same for bytes of a section, which then count as read. Those that were
 * read before are checked only if `is_due`.
 */
enum status table_reader_expect_section(struct table_reader *reader,
    struct table_pin *pin, enum table_section_id id, uint64_t offset,
    uint64_t size, bool is_due, struct error *err) MUST_CHECK;

/* The same of all that leads from keys to blocks, until it is there. */
enum status table_reader_expect_index(struct table_reader *reader,
    struct table_pin *pin, struct error *err) MUST_CHECK;

/*
 * Reads the entry at `offset` of the blocks past the mapping, into memory of
 * the pin's, if the table is cold. Not *is_read if it is not, or if that does
 * not do: then the mapping has it, or tells what is wrong.
 */
enum status table_reader_get_cold(struct table_reader *reader, uint64_t offset,
    struct table_pin *pin, struct entry *out, bool *is_read,
    struct error *err) MUST_CHECK;

/* Closes what that has opened: the table is warm, or closed. */
void table_reader_leave_file(struct table_reader *reader);

/* STATUS_CORRUPT: the `what` at these mapped bytes failed its checksum. */
enum status table_reader_mismatch(const struct table_reader *reader,
    const char *what, const uint8_t *bytes, struct error *err);

/* Verifies mapped bytes of the blocks by the checksums of their pages. */
enum status table_reader_verify_pages(struct table_reader *reader,
    const uint8_t *bytes, size_t size, struct error *err) MUST_CHECK;

/*
 * Verifies the head (table_block.h) of `entry`, which was read from `bytes` in
 * the mapping. This vouches for what was read or copied before the call.
 */
static inline enum status MUST_CHECK
table_reader_verify_head(struct table_reader *reader, const uint8_t *bytes,
    const struct entry *entry, struct error *err)
{
	size_t size = block_entry_head_size(bytes, entry);
	uint32_t salt = reader->footer.salt;

	if (UNLIKELY(salt == 0))
		return table_reader_verify_pages(reader, bytes, size, err);
	if (LIKELY(size >= TABLE_ENTRY_HEADER_BYTES + TABLE_CHECKSUM_BYTES &&
		table_checksum_entry(salt, (uint64_t)(bytes - reader->map),
		    bytes, size) == u32_load(bytes + TABLE_ENTRY_HEADER_BYTES)))
		return STATUS_OK;
	return table_reader_mismatch(reader, "entry", bytes, err);
}

/* As table_reader_verify_value(), without the path in the error. */
enum status table_reader_verify_large(struct table_reader *reader,
    struct slice value, struct error *err) MUST_CHECK;

/*
 * Opens block `number`. Its size and its number of entries are verified. It is
 * borrowed until the pin is released or used again, and no longer than the
 * reader is open.
 */
enum status table_reader_block(struct table_reader *reader, uint64_t number,
    struct table_pin *pin, struct open_block *out,
    struct error *err) MUST_CHECK;

/*
 * Lets come what a search in an uncompressed block will touch: its end, and
 * the entries around the place. A mere hint: nothing is checked.
 */
void table_reader_fetch_block(
    const struct table_reader *reader, const struct seek_place *place);

/* Lets come the end of an uncompressed block: a mere hint. */
void table_reader_fetch_end(const struct table_reader *reader, uint64_t number);

/* The same as table_reader_block(), always from the file and past the cache. */
enum status table_reader_block_afresh(struct table_reader *reader,
    uint64_t number, struct table_pin *pin, struct open_block *out,
    struct error *err) MUST_CHECK;

/* Where a block that has been loaded begins in the file. */
uint64_t
table_reader_block_offset(const struct table_reader *reader, uint64_t number);

/* STATUS_CORRUPT, naming the block. */
enum status
table_reader_block_error(uint64_t number, const char *what, struct error *err);

/* As table_reader_ranges(), without the path in the error. */
enum status table_reader_read_ranges(struct table_reader *reader,
    struct range_set *into, struct error *err) MUST_CHECK;

/* Puts the file's path before the text of `err`, and notes damage. */
enum status table_reader_wrap(struct table_reader *reader, struct error *err);

#endif

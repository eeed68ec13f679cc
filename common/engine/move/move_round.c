#include "common/engine/move/move_round.h"

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/lsm/view/view_scan.h"
#include "common/engine/types/large.h"

#define PAGE_ENTRIES_MAX 1024u
#define PAGE_STEPS_MAX 4096u

/* Bounds the time of a piece for which few entries qualify. */
#define PIECE_PAGES_MAX 32u

/* The memory that is kept from one piece to the next. */
#define KEEP_BYTES_MAX (4 * MOVE_PIECE_BYTES)

struct piece {
	struct move_round *round;
	struct view_reader *reader;
	struct key_spaces spaces;
	struct arena memory;
	const struct move_step *step;
	struct move_cursor *cursor; /* its key is in `round` */
	size_t bytes_max;
	unsigned page_count;
	unsigned version_count;
};

void
move_round_deinit(struct move_round *round)
{
	buffer_deinit(&round->entries);
	buffer_deinit(&round->key);
}

static bool
is_purge(const struct piece *piece)
{
	return piece->step->kind == SLOTS_PURGE;
}

static bool
is_full(const struct piece *piece)
{
	return buffer_size(&piece->round->entries) >= piece->bytes_max ||
	    piece->page_count >= PIECE_PAGES_MAX ||
	    piece->version_count >= MOVE_PIECE_VERSIONS_MAX;
}

/* Sets *out to NULL if the range is empty. */
static enum status
open_scan(struct piece *piece, unsigned database, const struct key_range *range,
    uint64_t floor, struct view_scan **out, struct error *err)
{
	/* Before its first round, the target has nothing to delete. */
	uint64_t tombstones_after =
	    piece->cursor->floor == 0 ? UINT64_MAX : piece->step->id.sequence;
	struct key_range stored;

	*out = NULL;
	if (!key_space_range(
		&piece->spaces, database, range, &piece->memory, &stored))
		return STATUS_OK;
	if (view_reader_scan(
		piece->reader, stored.start, stored.end, out, err) != STATUS_OK)
		return err->code;
	view_scan_since(*out, floor);
	/* R21. */
	view_scan_stored(*out, tombstones_after,
	    database == 0 ? &piece->step->slots : NULL, &piece->spaces);
	return STATUS_OK;
}

static enum status
read_page(struct piece *piece, struct view_scan *scan,
    struct view_scan_page *out, struct error *err)
{
	const struct view_scan_limits limits = {.entries_max = PAGE_ENTRIES_MAX,
	    .bytes_max = piece->bytes_max - buffer_size(&piece->round->entries),
	    .steps_max = PAGE_STEPS_MAX,
	    .keys_only = is_purge(piece)};

	*out = (struct view_scan_page){.is_end = true};
	return scan == NULL ? STATUS_OK
			    : view_scan_read(scan, &limits, out, err);
}

static struct move_entry
entry_of(const struct piece *piece, const struct entry *entry)
{
	if (entry->kind != ENTRY_PUT || is_purge(piece))
		return (struct move_entry){.is_tombstone = true};
	return (struct move_entry){.type = entry->type,
	    .deadline_ms = u64_min(entry->deadline_ms, TIME_MS_MAX),
	    .value = entry->value};
}

/* R13: a value that has changed its key may never have been sent. */
static enum status
find_part_floor(struct piece *piece, uint64_t *floor, struct error *err)
{
	const struct large_key name = large_owner_key(piece->cursor->version);
	struct entry owner;
	enum lookup found;
	struct slice key;

	*floor = 0;
	if (piece->cursor->floor == 0 ||
	    !key_space_place(&piece->spaces, ELEMENTS_DATABASE,
		large_key_slice(&name), &piece->memory, &key))
		return STATUS_OK;
	if (view_reader_get(piece->reader, key, &owner, &found, err) !=
	    STATUS_OK)
		return err->code;
	if (found == LOOKUP_FOUND && owner.sequence <= piece->cursor->floor)
		*floor = piece->cursor->floor;
	return STATUS_OK;
}

/* Takes the stored key of a part, or a bound right after it. */
static bool
decode_part(const struct piece *piece, struct slice stored, uint32_t *part)
{
	struct slice key =
	    key_space_strip(&piece->spaces, ELEMENTS_DATABASE, stored);

	key.size = u64_min(key.size, large_bucket_key(0, 0).size);
	return large_bucket_take(key, part);
}

static enum status
scan_parts(struct piece *piece, struct view_scan *scan, struct error *err)
{
	struct move_cursor *cursor = piece->cursor;
	struct view_scan_page page;
	struct slice next;
	uint32_t part;

	while (!is_full(piece)) {
		if (read_page(piece, scan, &page, err) != STATUS_OK)
			return err->code;
		for (size_t i = 0; i < page.count; i++) {
			struct move_entry entry =
			    entry_of(piece, &page.entries[i]);

			entry.version = cursor->version;
			if (decode_part(
				piece, page.entries[i].key, &entry.part))
				move_entry_encode(
				    &entry, &piece->round->entries);
		}
		if (page.is_end) {
			cursor->version = cursor->part = 0;
			break;
		}
		piece->page_count++;
		next = view_scan_resume_key(scan);
		/* A bound after a part is longer than the part's key. */
		if (decode_part(piece, next, &part))
			cursor->part = (uint64_t)part +
			    !large_bucket_take(key_space_strip(&piece->spaces,
						   ELEMENTS_DATABASE, next),
				&part);
	}
	return STATUS_OK;
}

/* Adds parts of the cursor's version, and clears that after the last. */
static enum status
add_parts(struct piece *piece, struct error *err)
{
	struct move_cursor *cursor = piece->cursor;
	const struct large_key first =
	    large_bucket_key(cursor->version, (uint32_t)cursor->part);
	const struct large_key end = large_owner_key(cursor->version + 1);
	const struct key_range range = {
	    large_key_slice(&first), large_key_slice(&end)};
	struct view_scan *scan = NULL;
	enum status status;
	uint64_t floor;

	if (cursor->part > UINT32_MAX)
		cursor->version = cursor->part = 0;
	if (cursor->version == 0 || is_full(piece))
		return STATUS_OK;
	if (find_part_floor(piece, &floor, err) != STATUS_OK ||
	    open_scan(piece, ELEMENTS_DATABASE, &range, floor, &scan, err) !=
		STATUS_OK)
		return err->code;
	status = scan_parts(piece, scan, err);
	view_scan_close(scan);
	return status;
}

static enum status
add_key(struct piece *piece, const struct entry *stored, struct error *err)
{
	struct move_entry entry = entry_of(piece, stored);
	struct move_cursor *cursor = piece->cursor;

	entry.key = key_space_strip(&piece->spaces, 0, stored->key);
	move_entry_encode(&entry, &piece->round->entries);
	cursor->key_count++;
	buffer_replace(&piece->round->key, entry.key);
	buffer_append_byte(&piece->round->key, 0);
	if (value_type_has_header(entry.type))
		cursor->version = large_version(entry.value);
	if (cursor->version == 0)
		return STATUS_OK;
	piece->version_count++;
	return add_parts(piece, err);
}

static enum status
scan_keys(struct piece *piece, struct view_scan *scan, struct error *err)
{
	struct move_cursor *cursor = piece->cursor;
	struct view_scan_page page;

	while (!is_full(piece)) {
		if (read_page(piece, scan, &page, err) != STATUS_OK)
			return err->code;
		for (size_t i = 0; i < page.count; i++) {
			if (is_full(piece))
				return STATUS_OK;
			if (add_key(piece, &page.entries[i], err) != STATUS_OK)
				return err->code;
		}
		if (page.is_end && cursor->version == 0) {
			cursor->is_in_round = false;
			buffer_clear(&piece->round->key, KEEP_BYTES_MAX);
		}
		if (page.is_end)
			break;
		piece->page_count++;
		buffer_replace(&piece->round->key,
		    key_space_strip(
			&piece->spaces, 0, view_scan_resume_key(scan)));
	}
	return STATUS_OK;
}

static enum status
fill(struct piece *piece, struct error *err)
{
	const struct key_range range = {
	    .start = buffer_slice(&piece->round->key)};
	struct view_scan *scan;
	enum status status;

	if (add_parts(piece, err) != STATUS_OK)
		return err->code;
	/* The piece is full whenever parts remain. */
	if (is_full(piece))
		return STATUS_OK;
	if (open_scan(piece, 0, &range, piece->cursor->floor, &scan, err) !=
	    STATUS_OK)
		return err->code;
	status = scan_keys(piece, scan, err);
	view_scan_close(scan);
	return status;
}

enum status
move_round_read(struct move_round *round, struct view_reader *reader,
    size_t bytes_max, struct move_step *step, struct error *err)
{
	struct move_cursor *cursor = &step->after;
	struct piece piece = {.round = round,
	    .reader = reader,
	    .spaces = view_reader_spaces(reader),
	    .step = step,
	    .cursor = cursor,
	    .bytes_max = bytes_max};
	enum status status;

	CHECK(bytes_max > 0 && bytes_max <= MOVE_PIECE_BYTES);
	buffer_clear(&round->entries, KEEP_BYTES_MAX);
	*cursor = step->before;
	buffer_replace(&round->key, cursor->key);
	if (!cursor->is_in_round) {
		cursor->floor = cursor->start;
		cursor->start = view_reader_sequence(reader);
		cursor->is_in_round = true;
		cursor->round_count++;
	}
	status = fill(&piece, err);
	arena_deinit(&piece.memory);
	cursor->key = buffer_slice(&round->key);
	step->entries = buffer_slice(&round->entries);
	cursor->bytes += step->entries.size;
	return status;
}

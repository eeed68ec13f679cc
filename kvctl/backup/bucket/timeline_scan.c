#include "kvctl/backup/bucket/timeline_scan.h"

#include <inttypes.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"

#define BATCH_BYTES_LIMIT ((uint64_t)32 << 20)
#define BATCH_PIECES_MAX 256

/* Adds the segments that the pieces listed first do not replace. */
static void
add_segments(struct timeline_scan *scan)
{
	const struct timeline_segments *segments = &scan->timeline->segments;
	const struct piece_chain *chain = &scan->chain;
	uint64_t replaced = 0;

	if (chain->count > 0 &&
	    chain->links[0].piece.first_position <= scan->position)
		replaced = chain->links[0].piece.last_sequence + 1;
	for (size_t i =
		 timeline_state_first_needed(&segments->state, scan->position);
	     i < segments->state.count; i++) {
		struct archive_piece piece =
		    timeline_segments_piece(segments, i);

		if (piece.last_sequence < replaced)
			continue;
		piece_chain_add(&scan->chain, &piece);
		scan->has_segments = true;
	}
}

/* Without the head, the loss of the last pieces would go unnoticed. */
static void
add_head(struct timeline_scan *scan)
{
	const struct archive_piece *head = &scan->timeline->head;
	const struct piece_chain *chain = &scan->chain;

	if (head->kind != PIECE_MARK && head->kind != PIECE_RECORDS)
		return;
	for (size_t i = chain->count; i-- > 0;)
		if (chain->links[i].piece.id == head->id)
			return;
	piece_chain_add(&scan->chain, head);
}

static enum status
list_page(struct timeline_scan *scan, struct error *err)
{
	bool is_first = scan->pages.page_count == 0;
	struct piece_list page = {0};
	enum status status = timeline_list_page(
	    &scan->timeline->place, &scan->pages, &page, err);

	for (size_t i = 0; i < page.count; i++)
		piece_chain_add(&scan->chain, &page.pieces[i]);
	piece_list_deinit(&page);
	if (is_first)
		add_segments(scan);
	if (scan->pages.is_at_end)
		add_head(scan);
	return status;
}

static void
link_chain(struct timeline_scan *scan)
{
	piece_chain_sort(&scan->chain);
	piece_chain_link(&scan->chain, scan->position);
}

enum status
timeline_scan_extend(struct timeline_scan *scan, struct error *err)
{
	enum status status = list_page(scan, err);

	link_chain(scan);
	return status;
}

enum status
timeline_scan_complete(struct timeline_scan *scan, struct error *err)
{
	enum status status = STATUS_OK;

	while (status == STATUS_OK && !scan->pages.is_at_end)
		status = list_page(scan, err);
	link_chain(scan);
	return status;
}

enum status
timeline_scan_begin(struct timeline_scan *scan,
    struct bucket_timeline *timeline, uint64_t position, struct error *err)
{
	*scan = (struct timeline_scan){.timeline = timeline,
	    .position = position,
	    .pages.kind = PIECE_RECORDS};
	archive_piece_name_start(PIECE_RECORDS, position, 0, scan->pages.after);
	return timeline_scan_extend(scan, err);
}

void
timeline_scan_deinit(struct timeline_scan *scan)
{
	piece_chain_deinit(&scan->chain);
}

enum status
timeline_scan_check_segments(struct timeline_scan *scan, struct error *err)
{
	struct bucket_timeline *timeline = scan->timeline;
	struct error ignored;

	if (!scan->has_segments)
		return STATUS_OK;
	if (timeline_segments_list(
		&timeline->place, &timeline->segments, err) != STATUS_OK)
		return err->code;
	for (size_t i = 0; i < scan->chain.count; i++) {
		struct chain_link *link = &scan->chain.links[i];

		if (link->piece.kind == PIECE_SEGMENT &&
		    timeline_segments_check(&timeline->place,
			&timeline->segments, &link->piece,
			&ignored) != STATUS_OK)
			link->is_damaged = true;
	}
	piece_chain_link(&scan->chain, scan->position);
	return STATUS_OK;
}

void
timeline_scan_trust_listing(struct timeline_scan *scan)
{
	for (size_t i = 0; i < scan->chain.count; i++) {
		struct chain_link *link = &scan->chain.links[i];

		if (link->piece.kind == PIECE_RECORDS)
			link->is_damaged =
			    (link->piece.is_cold || link->piece.is_flagged) &&
			    link->piece.last_position > scan->position;
	}
	piece_chain_link(&scan->chain, scan->position);
}

/* The node may have been idle after the last piece that is reached. */
enum status
timeline_scan_end_before_break(
    const struct timeline_scan *scan, uint64_t *out_ms, struct error *err)
{
	const struct piece_chain *chain = &scan->chain;
	const struct archive_piece *last;
	struct archive_piece mark;

	*out_ms = piece_chain_end_ms(chain);
	if (chain->last == CHAIN_NONE)
		return STATUS_OK;
	last = &chain->links[chain->last].piece;
	if (timeline_find_mark(&scan->timeline->place, last, &mark, err) !=
	    STATUS_OK)
		return err->code;
	*out_ms = u64_max(*out_ms, mark.archived_s * 1000);
	return STATUS_OK;
}

bool
timeline_scan_explain(
    const struct timeline_scan *scan, size_t index, struct error *out)
{
	const struct bucket_timeline *timeline = scan->timeline;
	const struct archive_piece *piece = &scan->chain.links[index].piece;
	char prefix[S3_KEY_BYTES_MAX];

	if (piece->kind == PIECE_SEGMENT && timeline->segments.is_listed &&
	    timeline_segments_check(
		&timeline->place, &timeline->segments, piece, out) != STATUS_OK)
		return true;
	if (timeline->segments.damage.code != STATUS_OK) {
		(void)error_copy(out, &timeline->segments.damage);
		return true;
	}
	timeline_key(&timeline->place, "", prefix);
	if (piece->kind == PIECE_RECORDS &&
	    scan->chain.links[index].is_damaged) {
		error_set(out, STATUS_CORRUPT, "%spieces/*.%" PRIx64 ".%c %s",
		    prefix, piece->id, piece->is_log ? 'l' : 'j',
		    piece->is_flagged ? "was found damaged by verify"
				      : "is in cold storage");
		return true;
	}
	if (piece->previous_id == 0 || piece->kind == PIECE_SEGMENT) {
		error_set(out, STATUS_CORRUPT,
		    "%s has a gap: the writes before position %" PRIu64
		    " are missing",
		    prefix, piece->first_position);
		return false;
	}
	error_set(out, STATUS_CORRUPT, "%spieces/*.%" PRIx64 ".%c is missing",
	    prefix, piece->previous_id, piece->is_log ? 'l' : 'j');
	return true;
}

struct fetched_piece {
	struct piece_content content;
	struct error damage;
};

struct fetch {
	const struct timeline_scan *scan;
	const size_t *indexes; /* of this batch */
	struct fetched_piece *pieces;
};

static const struct archive_piece *
piece_at(const struct fetch *fetch, size_t at)
{
	return &fetch->scan->chain.links[fetch->indexes[at]].piece;
}

static enum status
record_damage(
    struct fetched_piece *piece, enum status status, struct error *err)
{
	if (status != STATUS_CORRUPT)
		return status;
	(void)error_copy(&piece->damage, err);
	return STATUS_OK;
}

static enum status
fetch_piece(
    void *context, struct s3_client *client, size_t at, struct error *err)
{
	const struct fetch *fetch = context;
	struct timeline_place place = fetch->scan->timeline->place;

	place.client = client;
	return record_damage(&fetch->pieces[at],
	    timeline_get_piece(
		&place, piece_at(fetch, at), &fetch->pieces[at].content, err),
	    err);
}

/* A segment is a batch of its own, because its chunks come in parallel. */
static enum status
fetch_batch(struct fetch *fetch, size_t left, size_t *count, struct error *err)
{
	struct bucket_timeline *timeline = fetch->scan->timeline;
	uint64_t bytes = piece_at(fetch, 0)->stored_bytes;

	*count = 1;
	if (piece_at(fetch, 0)->kind == PIECE_SEGMENT)
		return record_damage(fetch->pieces,
		    bucket_timeline_get(timeline, piece_at(fetch, 0),
			&fetch->pieces->content, err),
		    err);
	for (; *count < u64_min(left, BATCH_PIECES_MAX); ++*count) {
		const struct archive_piece *next = piece_at(fetch, *count);

		if (next->kind == PIECE_SEGMENT || bytes >= BATCH_BYTES_LIMIT)
			break;
		bytes += next->stored_bytes;
	}
	return s3_parallel(
	    timeline->place.client, *count, fetch_piece, fetch, err);
}

/* The pieces before a failed request are delivered, so that a rerun resumes. */
static enum status
deliver_batch(const struct fetch *fetch, size_t count,
    timeline_on_piece *on_piece, void *context, struct error *err)
{
	for (size_t i = 0; i < count; i++) {
		const struct fetched_piece *piece = &fetch->pieces[i];
		bool is_damaged = piece->damage.code != STATUS_OK;

		if (!is_damaged && piece->content.segment.size == 0)
			break;
		if (on_piece(context, fetch->indexes[i], &piece->content,
			is_damaged ? &piece->damage : NULL, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

enum status
timeline_scan_fetch(const struct timeline_scan *scan, const size_t *indexes,
    size_t count, timeline_on_piece *on_piece, void *context, struct error *err)
{
	struct fetch fetch = {scan, indexes,
	    mem_new_array(BATCH_PIECES_MAX, sizeof(*fetch.pieces))};
	enum status status = STATUS_OK;

	for (size_t done = 0; done < count && status == STATUS_OK;) {
		struct error failure = {0};
		size_t batch;

		fetch.indexes = indexes + done;
		if (fetch_batch(&fetch, count - done, &batch, err) != STATUS_OK)
			(void)error_copy(&failure, err);
		status = deliver_batch(&fetch, batch, on_piece, context, err);
		if (status == STATUS_OK && failure.code != STATUS_OK)
			status = error_copy(err, &failure);
		for (size_t i = 0; i < batch; i++) {
			buffer_deinit(&fetch.pieces[i].content.bytes);
			fetch.pieces[i] = (struct fetched_piece){0};
		}
		done += batch;
	}
	mem_free(fetch.pieces);
	return status;
}

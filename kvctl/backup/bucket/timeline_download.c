#include "kvctl/backup/bucket/timeline_download.h"

#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/os/archive_state.h"
#include "common/os/file.h"
#include "common/os/file_tree.h"
#include "common/os/time_note.h"
#include "kvctl/backup/bucket/record_summary.h"
#include "kvctl/backup/bucket/timeline_rebuild.h"
#include "kvctl/backup/bucket/timeline_scan.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/cli/time_text.h"
#include "storaged/archive/archive_restore.h"

struct download {
	struct timeline_scan scan;
	const char *directory;
	uint64_t until_ms;
	struct timeline_rebuild rebuild;
	struct timeline_writer writer;
	struct error damage; /* of the piece that was last found damaged */
	bool has_new_damage;
	bool has_conflict;
	uint64_t salvaged_ms; /* the last write taken from a damaged segment */
};

/* Only a clock or a log that went back can change what precedes the moment. */
static bool
needs_lookahead(const struct timeline_scan *scan)
{
	uint64_t rewound = scan->timeline->head.rewound_position;

	return scan->has_segments || (rewound > 0 && rewound >= scan->position);
}

/* Returns the first reached link after which nothing matters, if any. */
static size_t
find_enough(const struct download *download)
{
	const struct piece_chain *chain = &download->scan.chain;
	bool looks_ahead = needs_lookahead(&download->scan);
	uint64_t far_s =
	    download->until_ms / 1000 + ARCHIVE_LOOKAHEAD_MS / 1000;

	for (size_t i = 0; i < chain->count; i++) {
		const struct archive_piece *piece = &chain->links[i].piece;

		if (chain->links[i].is_reached &&
		    (looks_ahead ? piece->archived_s > far_s
				 : piece->last_write_ms > download->until_ms))
			return i;
	}
	return CHAIN_NONE;
}

/* Fails at a damaged piece, so that another path can be tried. */
static enum status
store_piece(void *context, size_t index, const struct piece_content *content,
    const struct error *damage, struct error *err)
{
	struct download *download = context;
	struct chain_link *link = &download->scan.chain.links[index];
	enum status status =
	    timeline_rebuild_append(&download->rebuild, content, err);
	char key[S3_KEY_BYTES_MAX];

	if (content->node[0] != '\0')
		memcpy(download->writer.node, content->node,
		    sizeof(content->node));
	if (status != STATUS_CONFLICT &&
	    (status != STATUS_OK || damage == NULL))
		return status;
	if (status == STATUS_CONFLICT) {
		timeline_key(&download->scan.timeline->place, "", key);
		error_wrap(err, "%s: piece %llx", key,
		    (unsigned long long)link->piece.id);
		err->code = STATUS_CORRUPT;
		download->has_conflict = true;
	} else {
		(void)error_copy(err, damage);
		download->salvaged_ms = u64_max(download->salvaged_ms,
		    record_find_last_write(content->segment, link->piece.is_log)
			.stamp_ms);
	}
	link->is_damaged = download->has_new_damage = true;
	return error_copy(&download->damage, err);
}

/* `may_begin`: the path's first piece begins the local timeline. */
static enum status
fetch_path(
    struct download *download, size_t end, bool may_begin, struct error *err)
{
	const struct chain_link *links = download->scan.chain.links;
	size_t count;
	size_t *path = piece_chain_path(&download->scan.chain, end, &count);
	enum status status = STATUS_OK;
	size_t first = 0;

	download->has_new_damage = false;
	if (may_begin)
		status = timeline_rebuild_open(&download->rebuild,
		    download->directory, &links[path[0]].piece, err);
	while (first < count &&
	    timeline_rebuild_has(&download->rebuild, &links[path[first]].piece))
		first++;
	if (status == STATUS_OK)
		status = timeline_scan_fetch(&download->scan, path + first,
		    count - first, store_piece, download, err);
	mem_free(path);
	return download->has_new_damage ? STATUS_OK : status;
}

static enum status
write_notes(struct download *download, uint64_t end_ms, struct error *err)
{
	struct file_system *fs = file_system_real();

	memcpy(download->writer.store_id,
	    download->scan.timeline->place.store_id, STORE_ID_BYTES);
	return timeline_writer_write(
		   fs, download->directory, &download->writer, err) == STATUS_OK
	    ? time_note_replace(
		  fs, download->directory, ARCHIVED_NAME, end_ms / 1000, err)
	    : err->code;
}

/* Sets *is_enough unless the chain ends or breaks before it has enough. */
static enum status
fetch_reached(struct download *download, bool *is_enough, struct error *err)
{
	struct timeline_scan *scan = &download->scan;

	for (;;) {
		size_t end = find_enough(download);

		*is_enough = end != CHAIN_NONE;
		if (!*is_enough && !scan->pages.is_at_end) {
			if (timeline_scan_extend(scan, err) != STATUS_OK)
				return err->code;
			continue;
		}
		if (!*is_enough)
			end = scan->chain.last;
		if (end == CHAIN_NONE)
			return STATUS_OK;
		if (fetch_path(download, end, true, err) != STATUS_OK)
			return err->code;
		if (!download->has_new_damage)
			return STATUS_OK;
		piece_chain_link(&scan->chain, scan->position);
	}
}

/* Fails if the break at the link `index` precedes the moment. */
static enum status
check_break(struct download *download, size_t index, uint64_t *end_ms,
    struct error *err)
{
	const struct timeline_scan *scan = &download->scan;
	char end[TIME_TEXT_BYTES];
	struct error cause = download->damage;

	if (timeline_scan_end_before_break(scan, end_ms, err) != STATUS_OK)
		return err->code;
	if (download->salvaged_ms > 0)
		*end_ms = u64_max(*end_ms, download->salvaged_ms + 1);
	if (!scan->chain.links[index].is_damaged)
		(void)timeline_scan_explain(scan, index, &cause);
	time_text_format(*end_ms, end);
	if (download->until_ms <= *end_ms) {
		kvctl_note("this backup cannot be rolled forward past %s: %s",
		    end, cause.text);
		return STATUS_OK;
	}
	kvctl_note("%s", cause.text);
	return *end_ms > 0
	    ? error_set(err, STATUS_CORRUPT,
		  "the archive lacks writes from before the requested time; "
		  "the latest moment before them is --until %s",
		  end)
	    : error_set(err, STATUS_CORRUPT,
		  "the archive lacks the writes that follow the backup");
}

static enum status
download_until(struct download *download, struct error *err)
{
	const struct timeline_scan *scan = &download->scan;
	uint64_t end_ms;
	bool is_enough;
	size_t broken;

	if (fetch_reached(download, &is_enough, err) != STATUS_OK)
		return err->code;
	end_ms = piece_chain_end_ms(&scan->chain);
	broken = is_enough ? CHAIN_NONE : piece_chain_find_break(&scan->chain);
	if (broken != CHAIN_NONE &&
	    check_break(download, broken, &end_ms, err) != STATUS_OK)
		return err->code;
	return write_notes(download, end_ms, err);
}

static enum status
finish(struct download *download, enum status status)
{
	struct error ignored;

	timeline_rebuild_close(&download->rebuild);
	timeline_scan_deinit(&download->scan);
	/* The other history may be the one that an earlier run has stored. */
	if (status != STATUS_OK && download->has_conflict)
		(void)!file_tree_remove(download->directory, &ignored);
	return status;
}

enum status
timeline_download_until(struct bucket_timeline *timeline, uint64_t position,
    uint64_t until_ms, const char *directory, struct error *err)
{
	struct download download = {
	    .directory = directory, .until_ms = until_ms};
	enum status status =
	    timeline_scan_begin(&download.scan, timeline, position, err);

	if (status == STATUS_OK)
		status = download_until(&download, err);
	return finish(&download, status);
}

/* Moves to just before the first intact link after a break, if there is one. */
static bool
pass_break(const struct piece_chain *chain, uint64_t *position)
{
	for (size_t i = piece_chain_find_break(chain); i < chain->count; i++) {
		const struct archive_piece *piece = &chain->links[i].piece;

		if (!chain->links[i].is_damaged &&
		    piece->first_position - 1 > *position &&
		    piece->first_position != UINT64_MAX) {
			*position = piece->first_position - 1;
			return true;
		}
	}
	return false;
}

static enum status
download_all(struct download *download, struct error *err)
{
	struct piece_chain *chain = &download->scan.chain;
	uint64_t position = download->scan.position;

	do {
		piece_chain_link(chain, position);
		download->has_new_damage = false;
		if (chain->last != CHAIN_NONE &&
		    fetch_path(download, chain->last,
			download->rebuild.number == 0, err) != STATUS_OK)
			return err->code;
		if (download->has_new_damage)
			kvctl_shortfall("%s", download->damage.text);
	} while (download->has_new_damage || pass_break(chain, &position));
	return download->rebuild.number > 0
	    ? write_notes(download, piece_chain_end_ms(chain), err)
	    : STATUS_OK;
}

enum status
timeline_download_all(struct bucket_timeline *timeline, uint64_t position,
    const char *directory, struct error *err)
{
	struct download download = {.directory = directory};
	enum status status =
	    timeline_scan_begin(&download.scan, timeline, position, err);

	if (status == STATUS_OK)
		status = timeline_scan_complete(&download.scan, err);
	if (status == STATUS_OK)
		status = download_all(&download, err);
	return finish(&download, status);
}

#include "kvctl/backup/bucket/bucket_archive.h"

#include <string.h>

#include "common/base/mem.h"
#include "common/os/file_tree.h"
#include "kvctl/backup/bucket/damage_flag.h"
#include "kvctl/backup/bucket/timeline_download.h"
#include "kvctl/backup/bucket/timeline_match.h"
#include "kvctl/backup/bucket/timeline_scan.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/backup/s3/s3_decryption.h"
#include "kvctl/backup/s3/s3_encryption.h"
#include "kvctl/backup/s3/s3_stored.h"
#include "storaged/archive/archive_list.h"
#include "storaged/archive/timeline_gaps.h"
#include "storaged/backup/backup_order.h"

/* An earlier restore into the same directory may have chosen another one. */
static enum status
remove_others(const char *directory, const char *kept, struct error *err)
{
	enum status status = STATUS_OK;
	struct name_list names;

	if (name_list_read(directory, &names, err) != STATUS_OK)
		return err->code;
	for (size_t i = 0; i < names.count && status == STATUS_OK; i++) {
		char path[PATH_BYTES_MAX];

		path_join(path, directory, names.names[i]);
		if (strcmp(names.names[i], kept) != 0)
			status = file_tree_remove(path, err);
	}
	name_list_deinit(&names);
	return status;
}

enum status
bucket_archive_download_until(struct bucket_timeline *timeline,
    const struct archive_backup *from, uint64_t until_ms, const char *archive,
    struct error *err)
{
	char directory[PATH_BYTES_MAX];

	if (timeline->head.kind == PIECE_NONE)
		return error_copy(err, &timeline->segments.damage);
	if (remove_others(archive, timeline->place.name, err) != STATUS_OK)
		return err->code;
	path_join(directory, archive, timeline->place.name);
	return timeline_download_until(timeline,
	    bucket_timeline_position(timeline, from), until_ms, directory, err);
}

enum status
bucket_archive_download_all(struct s3_client *client,
    const struct archive_backup *from, const char *only, const char *archive,
    struct error *err)
{
	struct bucket_timeline *own = NULL;
	struct bucket_timelines list;
	enum status status =
	    bucket_timelines_read(client, from->store_id, &list, err);

	if (status == STATUS_OK)
		status = only != NULL
		    ? bucket_timelines_find_named(&list, only, &own, err)
		    : timeline_match_find(&list, from, &own, err);
	for (size_t i = 0; status == STATUS_OK && i < list.count; i++) {
		struct bucket_timeline *timeline = &list.timelines[i];
		char directory[PATH_BYTES_MAX];

		if (only != NULL && timeline != own)
			continue;
		if (timeline->segments.damage.code != STATUS_OK)
			kvctl_shortfall("%s", timeline->segments.damage.text);
		path_join(directory, archive, timeline->place.name);
		status = timeline_download_all(timeline,
		    timeline == own && only == NULL
			? bucket_timeline_position(own, from)
			: 0,
		    directory, err);
	}
	bucket_timelines_deinit(&list);
	return status;
}

/* Lists all that follows the backup. The scan is zeroed or begun. */
static enum status
scan_all(struct timeline_scan *scan, struct bucket_timeline *timeline,
    const struct archive_backup *backup, struct error *err)
{
	uint64_t position = bucket_timeline_position(timeline, backup);

	/* `list` asks for one backup after another. */
	if (scan->timeline == timeline && scan->position <= position) {
		scan->position = position;
		piece_chain_link(&scan->chain, position);
		return STATUS_OK;
	}
	timeline_scan_deinit(scan);
	if (timeline_scan_begin(scan, timeline, position, err) != STATUS_OK ||
	    timeline_scan_complete(scan, err) != STATUS_OK)
		return err->code;
	return timeline_scan_check_segments(scan, err);
}

/* Returns CORRUPT if the bucket has lost a piece; a gap is no damage. */
static enum status
check_listed(const struct timeline_scan *scan, struct error *err)
{
	size_t broken = piece_chain_find_break(&scan->chain);

	if (scan->timeline->head.kind == PIECE_NONE)
		return error_copy(err, &scan->timeline->segments.damage);
	return broken != CHAIN_NONE && timeline_scan_explain(scan, broken, err)
	    ? STATUS_CORRUPT
	    : STATUS_OK;
}

static enum status
record_finding(void *context, size_t index, const struct piece_content *content,
    const struct error *damage, struct error *err)
{
	const struct timeline_scan *scan = context;
	const struct timeline_place *place = &scan->timeline->place;
	const struct archive_piece *piece = &scan->chain.links[index].piece;
	char key[S3_KEY_BYTES_MAX];

	if (piece->kind == PIECE_RECORDS &&
	    piece->is_flagged != (damage != NULL)) {
		timeline_flag_key(place, piece, key);
		damage_flag_set(place->client, key, damage != NULL);
	}
	return damage != NULL ? error_copy(err, damage) : STATUS_OK;
}

static enum status
verify_pieces(struct timeline_scan *scan, struct error *err)
{
	size_t count = scan->chain.count;
	size_t *indexes = mem_new_array(count + 1, sizeof(*indexes));
	enum status status;
	struct error loss;

	for (size_t i = 0; i < count; i++)
		indexes[i] = i;
	status = timeline_scan_fetch(
	    scan, indexes, count, record_finding, scan, err);
	mem_free(indexes);
	/* Only now, so that a missing piece leaves no outdated flag. */
	if ((status == STATUS_OK || status == STATUS_CORRUPT) &&
	    check_listed(scan, &loss) != STATUS_OK)
		return error_copy(err, &loss);
	return status;
}

static void
note_gap(const struct timeline_scan *scan)
{
	size_t broken = piece_chain_find_break(&scan->chain);
	struct error gap;

	if (broken != CHAIN_NONE && !timeline_scan_explain(scan, broken, &gap))
		kvctl_note("this backup cannot be rolled forward to the last "
			   "uploaded write: %s",
		    gap.text);
}

enum status
bucket_archive_verify(struct s3_client *client,
    const struct archive_backup *from, struct error *err)
{
	struct bucket_timeline *timeline = NULL;
	struct timeline_scan scan = {0};
	struct bucket_timelines list;
	enum status status =
	    bucket_timelines_read(client, from->store_id, &list, err);

	if (status == STATUS_OK)
		status = timeline_match_find(&list, from, &timeline, err);
	if (status == STATUS_OK && timeline != NULL &&
	    (scan_all(&scan, timeline, from, err) != STATUS_OK ||
		verify_pieces(&scan, err) != STATUS_OK))
		status = err->code;
	if (status == STATUS_OK && timeline != NULL)
		note_gap(&scan);
	timeline_scan_deinit(&scan);
	bucket_timelines_deinit(&list);
	return status;
}

/* The first layout records only the time at which a log skipped entries. */
static void
stop_at_noted_gap(const struct timeline_scan *scan,
    const struct archive_backup *backup, struct bucket_reach *reach)
{
	const struct piece_chain *chain = &scan->chain;
	struct slice gaps = buffer_slice(&scan->timeline->segments.state.gaps);
	uint64_t gap_s =
	    timeline_gaps_find_in(gaps, backup_order_name_time(backup->name));
	uint64_t end_s = 0;

	for (size_t i = 0; i < chain->count && scan->has_segments; i++) {
		const struct chain_link *link = &chain->links[i];
		const struct archive_piece *piece = &link->piece;

		if (!link->is_reached || piece->kind != PIECE_SEGMENT)
			continue;
		/* After a downgrade, 0.5.0 notes a gap where the pieces are. */
		if (link->parent != CHAIN_NONE &&
		    chain->links[link->parent].piece.kind != PIECE_SEGMENT)
			gap_s = timeline_gaps_find_in(gaps, gap_s);
		if (piece->archived_s >= gap_s) {
			reach->end_ms = end_s * 1000;
			error_set(&reach->problem, STATUS_CORRUPT,
			    "timeline %s has a gap",
			    scan->timeline->place.name);
			return;
		}
		end_s = piece->archived_s;
	}
}

/*
 * After a rotation, the first piece that a restore reads may be older than the
 * backup, and so need an older key. Reads only its header.
 */
static enum status
stop_at_missing_key(const struct timeline_scan *scan,
    struct bucket_reach *reach, struct error *err)
{
	const struct timeline_place *place = &scan->timeline->place;
	const struct archive_piece *piece;
	char key[S3_KEY_BYTES_MAX];
	size_t first = scan->chain.last;
	enum status status;
	size_t identity;

	if (first == CHAIN_NONE ||
	    !s3_encryption_is_on(s3_client_encryption(place->client)))
		return STATUS_OK;
	while (scan->chain.links[first].parent != CHAIN_NONE)
		first = scan->chain.links[first].parent;
	piece = &scan->chain.links[first].piece;
	if (piece->kind != PIECE_RECORDS || piece->is_cold)
		return STATUS_OK;
	timeline_piece_key(place, piece, key);
	status = s3_decryption_find_key(place->client, key, &identity, err);
	if (status == STATUS_OK && identity == S3_KEY_UNKNOWN) {
		reach->end_ms = 0;
		reach->is_loss = true;
		error_set(&reach->problem, STATUS_VERSION,
		    "piece %llx of timeline %s needs a key that is not "
		    "in " S3_KEY_FILE_VARIABLE,
		    (unsigned long long)piece->id, place->name);
	}
	/* A prune may have removed it, and damage is for verify to flag. */
	return status == STATUS_NOT_FOUND || status == STATUS_CORRUPT
	    ? STATUS_OK
	    : status;
}

enum status
bucket_archive_reach_along(struct timeline_scan *scan,
    struct bucket_timeline *timeline, const struct archive_backup *backup,
    struct bucket_reach *out, struct error *err)
{
	size_t broken;

	*out =
	    (struct bucket_reach){.is_loss = timeline->head.kind == PIECE_NONE};
	if (scan_all(scan, timeline, backup, err) != STATUS_OK)
		return err->code;
	timeline_scan_trust_listing(scan);
	out->end_ms = piece_chain_end_ms(&scan->chain);
	broken = piece_chain_find_break(&scan->chain);
	if (timeline->head.kind == PIECE_NONE)
		out->problem = timeline->segments.damage;
	if (broken != CHAIN_NONE) {
		out->is_loss =
		    timeline_scan_explain(scan, broken, &out->problem);
		if (timeline_scan_end_before_break(scan, &out->end_ms, err) !=
		    STATUS_OK)
			return err->code;
	}
	stop_at_noted_gap(scan, backup, out);
	return stop_at_missing_key(scan, out, err);
}

enum status
bucket_archive_reach(struct s3_client *client,
    const struct archive_backup *from, struct bucket_reach *out,
    struct error *err)
{
	struct bucket_timeline *timeline = NULL;
	struct timeline_scan scan = {0};
	struct bucket_timelines list;
	enum status status =
	    bucket_timelines_read(client, from->store_id, &list, err);

	*out = (struct bucket_reach){0};
	if (status == STATUS_OK)
		status = timeline_match_guess(&list, from, &timeline, err);
	if (status == STATUS_OK && timeline != NULL)
		status =
		    bucket_archive_reach_along(&scan, timeline, from, out, err);
	timeline_scan_deinit(&scan);
	bucket_timelines_deinit(&list);
	return status;
}

#include "frontend/kvctl/bucket/bucket_archive.h"

#include <stdio.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/os/file_tree.h"
#include "frontend/kvctl/bucket/bucket_catalog.h"
#include "frontend/kvctl/bucket/damage_flag.h"
#include "frontend/kvctl/bucket/timeline_download.h"
#include "frontend/kvctl/bucket/timeline_match.h"
#include "frontend/kvctl/bucket/timeline_scan.h"
#include "frontend/kvctl/cli/kvctl.h"
#include "frontend/kvctl/cli/time_text.h"
#include "frontend/kvctl/s3/s3_decryption.h"
#include "frontend/kvctl/s3/s3_encryption.h"
#include "frontend/kvctl/s3/s3_stored.h"
#include "storaged/archive/timeline_gaps.h"
#include "storaged/backup/backup_order.h"

/* Fails if a timeline has replaced `own` before the moment. */
static enum status
check_successor(const struct bucket_timelines *list,
    const struct bucket_timeline *own, uint64_t until_ms, struct error *err)
{
	for (const struct bucket_timeline *other =
		 list->timelines + list->count - 1;
	     other > own; other--) {
		uint64_t begin_s = bucket_timeline_begin_s(other);

		if (begin_s >= own->head.archived_s &&
		    begin_s <= until_ms / 1000)
			return error_set(err, STATUS_NOT_FOUND,
			    "a new journal was started at %s, as happens after "
			    "a restore, and no backup was made between then "
			    "and the requested time; to restore the one before "
			    "it, add --archive %s",
			    other->place.name, own->place.name);
	}
	return STATUS_OK;
}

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

static enum status
download_for_restore(const struct bucket_timelines *list,
    struct bucket_timeline *own, const struct bucket_archive_request *request,
    struct error *err)
{
	char directory[PATH_BYTES_MAX];

	if (own == NULL)
		return error_set(err, STATUS_NOT_FOUND,
		    "backup %s is older than the start of the archive, or is "
		    "from another node",
		    request->from->name);
	if (own->head.kind == PIECE_NONE)
		return error_copy(err, &own->segments.damage);
	if ((request->timeline == NULL &&
		check_successor(list, own, request->until_ms, err) !=
		    STATUS_OK) ||
	    remove_others(request->directory, own->place.name, err) !=
		STATUS_OK)
		return err->code;
	path_join(directory, request->directory, own->place.name);
	return timeline_download_until(own,
	    bucket_timeline_position(own, request->from), request->until_ms,
	    directory, err);
}

static enum status
download_for_log(const struct bucket_timelines *list,
    const struct bucket_timeline *own,
    const struct bucket_archive_request *request, struct error *err)
{
	for (size_t i = 0; i < list->count; i++) {
		struct bucket_timeline *timeline = &list->timelines[i];
		char directory[PATH_BYTES_MAX];

		if (request->timeline != NULL && timeline != own)
			continue;
		if (timeline->segments.damage.code != STATUS_OK)
			(void)kvctl_say(EXIT_DONE, "note: %s",
			    timeline->segments.damage.text);
		path_join(directory, request->directory, timeline->place.name);
		if (timeline_download_all(timeline,
			timeline == own && request->timeline == NULL
			    ? bucket_timeline_position(own, request->from)
			    : 0,
			directory, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

enum status
bucket_archive_download(struct s3_client *client,
    const struct bucket_archive_request *request, struct error *err)
{
	struct bucket_timeline *own = NULL;
	struct bucket_timelines list;
	enum status status =
	    bucket_timelines_read(client, request->from->store_id, &list, err);

	if (status == STATUS_OK && list.count == 0)
		status = error_set(err, STATUS_NOT_FOUND,
		    "%s has no archive for backup %s; kvctl backup follow "
		    "uploads it if the node has backup.archive",
		    s3_client_url(client), request->from->name);
	if (status == STATUS_OK)
		status = request->timeline != NULL
		    ? bucket_timelines_find_named(
			  &list, request->timeline, &own, err)
		    : timeline_match_find(&list, request->from, &own, err);
	if (status == STATUS_OK)
		status = request->is_for_log
		    ? download_for_log(&list, own, request, err)
		    : download_for_restore(&list, own, request, err);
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
		(void)kvctl_say(EXIT_DONE,
		    "note: this backup cannot be rolled forward to the last "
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

static enum status
find_reach(const struct bucket_timelines *list, struct timeline_scan *scan,
    const struct archive_backup *backup, struct bucket_reach *out,
    struct error *err)
{
	struct bucket_timeline *timeline;
	size_t broken;

	*out = (struct bucket_reach){0};
	if (timeline_match_guess(list, backup, &timeline, err) != STATUS_OK)
		return err->code;
	if (timeline == NULL)
		return STATUS_OK;
	if (scan_all(scan, timeline, backup, err) != STATUS_OK)
		return err->code;
	timeline_scan_trust_listing(scan);
	out->end_ms = piece_chain_end_ms(&scan->chain);
	broken = piece_chain_find_break(&scan->chain);
	if (timeline->head.kind == PIECE_NONE)
		out->problem = timeline->segments.damage;
	if (broken != CHAIN_NONE) {
		(void)timeline_scan_explain(scan, broken, &out->problem);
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
	struct timeline_scan scan = {0};
	struct bucket_timelines list;
	enum status status =
	    bucket_timelines_read(client, from->store_id, &list, err);

	if (status == STATUS_OK)
		status = find_reach(&list, &scan, from, out, err);
	timeline_scan_deinit(&scan);
	bucket_timelines_deinit(&list);
	return status;
}

/* What `list` has printed last. */
struct printed_range {
	const struct bucket_timeline *timeline;
	struct bucket_reach reach;
};

/* Of the backups that reach the same end, the oldest is printed. */
static void
print_range(const struct backup *backup, const struct timeline_scan *scan,
    const struct bucket_reach *reach, struct printed_range *printed)
{
	char end[TIME_TEXT_BYTES];
	struct error loss = reach->problem;

	if (reach->problem.code != STATUS_OK &&
	    strcmp(reach->problem.text, printed->reach.problem.text) != 0 &&
	    (loss.code == STATUS_VERSION ||
		check_listed(scan, &loss) != STATUS_OK))
		(void)kvctl_say(EXIT_DONE, "note: %s", loss.text);
	printed->reach.problem = reach->problem;
	if (reach->end_ms < backup->made_s * 1000 || reach->end_ms == 0 ||
	    (scan->timeline == printed->timeline &&
		reach->end_ms == printed->reach.end_ms))
		return;
	time_text_format(reach->end_ms, end);
	printf("any moment from %s to %s\n", backup->name, end);
	if (reach->problem.code != STATUS_OK)
		printf("a gap follows: later times need a later backup\n");
	*printed = (struct printed_range){scan->timeline, *reach};
}

static enum status
print_store(struct s3_client *client, const struct bucket_catalog *catalog,
    const uint8_t *store_id, struct error *err)
{
	struct printed_range printed = {0};
	struct timeline_scan scan = {0};
	struct bucket_timelines list;
	enum status status =
	    bucket_timelines_read(client, store_id, &list, err);

	for (size_t i = 0; i < catalog->list.count && status == STATUS_OK;
	     i++) {
		const struct backup *backup = &catalog->list.backups[i];
		struct bucket_reach reach;

		if (memcmp(backup->store_id, store_id, STORE_ID_BYTES) != 0 ||
		    catalog->errors[i].code != STATUS_OK)
			continue;
		status = find_reach(
		    &list, &scan, &catalog->indexes[i].position, &reach, err);
		if (status == STATUS_OK)
			print_range(backup, &scan, &reach, &printed);
	}
	timeline_scan_deinit(&scan);
	bucket_timelines_deinit(&list);
	return status;
}

enum status
bucket_archive_print(struct s3_client *client,
    const struct bucket_catalog *catalog, struct error *err)
{
	for (size_t i = 0; i < catalog->list.count; i++) {
		const struct backup *backup = &catalog->list.backups[i];

		if (backup ==
			backup_list_newest(&catalog->list, backup->store_id) &&
		    print_store(client, catalog, backup->store_id, err) !=
			STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

#include "kvctl/backup/follow/follow_rivals.h"

#include "common/codec/checksum.h"
#include "kvctl/backup/bucket/bucket_layout.h"
#include "kvctl/backup/restore/place_bucket.h"
#include "kvctl/backup/restore/restore_plan.h"
#include "kvctl/backup/restore/survey_read.h"

/* A copy looks like a successor until its idle source has uploaded again. */
#define SETTLE_MS (UINT64_C(3) * 60 * 1000)

static enum status
hash_folders(struct s3_client *client, const char *prefix, uint64_t *hash,
    struct error *err)
{
	struct s3_listing listing;

	if (s3_list(client, prefix, S3_ONE_LEVEL, &listing, err) != STATUS_OK)
		return err->code;
	for (size_t i = 0; i < listing.count; i++)
		*hash =
		    checksum64(slice_of_string(listing.objects[i].key), *hash);
	s3_listing_deinit(&listing);
	return STATUS_OK;
}

static void
examine(struct follow_rivals *rivals, struct survey *survey, const char *url)
{
	const struct restore_request request = {
	    .url = url, .avoids_downloads = true};
	size_t archive_count = 0;
	bool has_new = false;
	struct restore_plan plan;
	struct error ignored;

	for (size_t i = 0; i < survey->branches.count; i++) {
		const struct branch *branch = survey->branches.branches[i];

		archive_count += branch_has_archive(branch);
		has_new |= branch->begin_ms <= survey->now_ms &&
		    branch->begin_ms + SETTLE_MS > survey->now_ms;
	}
	rivals->is_settled = archive_count <= 1 || !has_new;
	rivals->has_rivals =
	    restore_plan_make(survey, &request, &plan, &ignored) != STATUS_OK &&
	    plan.rivals.count > 0;
	restore_plan_deinit(&plan);
}

enum status
follow_rivals_check(struct follow_rivals *rivals, struct s3_client *client,
    const uint8_t *store_id, struct error *err)
{
	char timelines[S3_KEY_BYTES_MAX];
	struct survey survey;
	enum status status;
	uint64_t hash = 0;

	bucket_key(timelines, store_id, BUCKET_ARCHIVE, "");
	if (hash_folders(client, "", &hash, err) != STATUS_OK ||
	    hash_folders(client, timelines, &hash, err) != STATUS_OK)
		return err->code;
	if (rivals->is_settled && hash == rivals->names_hash)
		return STATUS_OK;
	survey_begin(&survey);
	status = place_bucket_add(&survey, client, NULL, NULL, err);
	if (status == STATUS_OK) {
		examine(rivals, &survey, s3_client_url(client));
		rivals->names_hash = hash;
	}
	survey_close(&survey);
	return status;
}

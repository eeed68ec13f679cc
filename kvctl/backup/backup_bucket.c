#include "kvctl/backup/backup_bucket.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/os/file.h"
#include "kvctl/backup/backup_options.h"
#include "kvctl/backup/backup_report.h"
#include "kvctl/backup/backup_source.h"
#include "kvctl/backup/bucket/bucket_archive.h"
#include "kvctl/backup/bucket/bucket_catalog.h"
#include "kvctl/backup/bucket/bucket_download.h"
#include "kvctl/backup/bucket/bucket_layout.h"
#include "kvctl/backup/bucket/bucket_meter.h"
#include "kvctl/backup/bucket/bucket_upload.h"
#include "kvctl/backup/bucket/damage_flag.h"
#include "kvctl/cli/output.h"
#include "kvctl/cli/temporary_file.h"

enum status
backup_bucket_create(const struct kvctl *kvctl, struct backup_source *source,
    uint64_t bytes_per_s, struct error *err)
{
	struct bucket_upload upload = {.checkpoint = source->checkpoint,
	    .supply = source->supply,
	    .provenance = &source->provenance,
	    .made_ms = source->made_ms,
	    .bytes_per_s = bytes_per_s};
	struct s3_client *client;
	enum status status =
	    s3_client_open(kvctl->words[0], kvctl->timeout_ms, &client, err);

	kvctl_catch_signals();
	if (status == STATUS_OK)
		status = backup_options_part_size(
		    kvctl->arguments, &upload.part_bytes, err);
	if (status == STATUS_OK)
		status = bucket_upload_run(client, &upload, err);
	if (status == STATUS_OK) {
		source->named_s = upload.named_s;
		path_join(source->stored, s3_client_url(client), upload.key);
		backup_report_created(kvctl, source, source->stored,
		    upload.size.table_count, upload.size.bytes,
		    upload.size.own_bytes);
	}
	s3_client_close(client);
	return status;
}

/* Turns STATUS_CORRUPT into a finding, so that the verification continues. */
static enum status
collect_damage(enum status status, const struct error *err, json_t *findings)
{
	if (status != STATUS_CORRUPT)
		return status;
	json_array_append_new(findings,
	    json_pack("{s:b, s:o}", "damaged", true, "text",
		json_string_nocheck(err->text)));
	return STATUS_OK;
}

/* A hash covers a whole file, so all of its parts share the finding. */
static void
set_flags(struct s3_client *client, const struct bucket_index *index,
    const struct bucket_file *file, const struct s3_listing *files,
    bool is_altered)
{
	for (size_t i = 0; i < file->part_count; i++) {
		const struct bucket_part *part = &file->parts[i];
		char key[S3_KEY_BYTES_MAX];

		bucket_part_flag_key(key, index->position.store_id, file, part);
		if (bucket_part_is_flagged(file, part, files) != is_altered)
			damage_flag_set(client, key, is_altered);
	}
}

/* A matching hash proves that a table is the one that create has verified. */
static enum status
verify_files(struct s3_client *client, const struct bucket_index *index,
    struct file *scratch, json_t *findings, struct error *err)
{
	struct s3_listing files;
	enum status status = bucket_catalog_list_files(
	    client, index->position.store_id, &files, err);

	for (size_t i = 0; i < index->file_count && status == STATUS_OK; i++) {
		const struct bucket_file *file = &index->files[i];
		struct error ignored;

		status =
		    bucket_download_file(client, index, file, scratch, err);
		/* A loss that the listing shows needs no flag. */
		if (status == STATUS_OK ||
		    (status == STATUS_CORRUPT &&
			bucket_parts_check(file, &files, &ignored) ==
			    STATUS_OK))
			set_flags(
			    client, index, file, &files, status != STATUS_OK);
		status = collect_damage(status, err, findings);
	}
	s3_listing_deinit(&files);
	return status;
}

static enum status
verify_objects(struct s3_client *client, const struct bucket_index *index,
    bool reads_archive, json_t *findings, struct error *err)
{
	struct bucket_meter meter = {.verb = "verifying",
	    .total_bytes = bucket_index_measure(index).bytes};
	struct file *scratch = NULL;
	enum status status;

	if (temporary_file_create(&scratch, err) != STATUS_OK)
		return err->code;
	bucket_meter_start(&meter, client);
	status = verify_files(client, index, scratch, findings, err);
	bucket_meter_stop(&meter);
	file_close(scratch);
	if (status != STATUS_OK || !reads_archive)
		return status;
	meter = (struct bucket_meter){.verb = "verifying the archive"};
	bucket_meter_start(&meter, client);
	status = bucket_archive_verify(client, &index->position, err);
	bucket_meter_stop(&meter);
	return collect_damage(status, err, findings);
}

static void
print_verdict(const struct kvctl *kvctl, struct s3_client *client,
    const struct bucket_index *index, json_t *findings)
{
	struct backup_size size = bucket_index_measure(index);
	bool is_intact = json_array_size(findings) == 0;
	char key[S3_KEY_BYTES_MAX];
	char url[PATH_BYTES_MAX];

	bucket_key(key, index->position.store_id, BUCKET_BACKUPS,
	    index->position.name);
	path_join(url, s3_client_url(client), key);
	if (kvctl->is_json) {
		output_json(
		    json_pack("{s:b, s:s, s:I, s:I, s:O}", "sound", is_intact,
			"backup", url, "tables", (json_int_t)size.table_count,
			"bytes", (json_int_t)size.bytes, "findings", findings));
		return;
	}
	for (size_t i = 0; i < json_array_size(findings); i++)
		printf("damaged  %s\n",
		    json_string_value(
			json_object_get(json_array_get(findings, i), "text")));
	printf("%s: %s: %zu tables, %" PRIu64 " bytes\n", url,
	    is_intact ? "sound" : "damaged", size.table_count, size.bytes);
}

enum exit_code
backup_bucket_verify(const struct kvctl *kvctl, struct s3_client *client,
    const struct bucket_index *index, const struct error *problem,
    bool reads_archive)
{
	json_t *findings = json_array();
	enum exit_code code;
	struct error err;
	enum status status = error_copy(&err, problem) == STATUS_OK
	    ? verify_objects(client, index, reads_archive, findings, &err)
	    : collect_damage(err.code, &err, findings);

	if (status == STATUS_OK) {
		if (bucket_index_is_stale(index))
			backup_report_stale();
		print_verdict(kvctl, client, index, findings);
		code =
		    json_array_size(findings) == 0 ? EXIT_DONE : EXIT_DAMAGED;
	} else {
		code = kvctl_refuse(&err);
	}
	json_decref(findings);
	return code;
}

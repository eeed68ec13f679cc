/* kvctl backup list, and kvctl shard backups: they print the survey. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/codec/hex.h"
#include "kvctl/backup/backup_keys.h"
#include "kvctl/cli/field.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/cli/output.h"
#include "kvctl/cli/time_text.h"
#include "kvctl/backup/restore/backup_tar.h"
#include "kvctl/backup/restore/offer_text.h"
#include "kvctl/backup/restore/survey_read.h"
#include "kvctl/backup/restore/survey_sets.h"
#include "kvctl/backup/s3/s3_client.h"

struct listing {
	const struct kvctl *kvctl;
	struct survey survey;
	bool is_unpacked;
	size_t section_count;
};

/* The paths in a tar file are shown without the temporary directory. */
static const char *
shown_url(const struct listing *listing, const char *url)
{
	const char *relative = url + strlen(listing->survey.url);

	if (!listing->is_unpacked)
		return url;
	return relative[0] != '\0' ? relative + 1 : ".";
}

static void
begin_section(struct listing *listing, const char *url)
{
	if (listing->kvctl->is_json)
		return;
	if (listing->section_count++ > 0)
		putchar('\n');
	if (strcmp(url, listing->survey.url) == 0)
		return;
	output_escaped(slice_of_string(shown_url(listing, url)));
	printf(":\n");
}

static void
print_row(const struct listing *listing, const struct survey_backup *backup,
    const struct backup_size *size, bool is_complete)
{
	const struct backup *entry = &backup->entry;
	char store[2 * STORE_ID_BYTES + 1];
	char id[BRANCH_ID_BYTES];
	json_t *row;

	hex_format(store, entry->store_id, STORE_ID_BYTES);
	if (!listing->kvctl->is_json) {
		printf("%s  %.8s  %6zu  %14" PRIu64 "  %14" PRIu64 "%s%s\n",
		    entry->name, store, size->table_count, size->bytes,
		    size->own_bytes, entry->is_stale ? "  stale" : "",
		    is_complete ? "" : "  incomplete");
		return;
	}
	branch_id(backup->branch, id);
	row = json_pack("{s:s, s:s, s:I, s:I, s:I, s:b, s:b, s:s}", "name",
	    entry->name, "store_id", store, "tables",
	    (json_int_t)size->table_count, "bytes", (json_int_t)size->bytes,
	    "own_bytes", (json_int_t)size->own_bytes, "stale", entry->is_stale,
	    "complete", is_complete, "history", id);
	output_set(row, "place",
	    slice_of_string(shown_url(listing, backup->place->url)));
	output_json(row);
}

/* Leaves in backup->problem why no range of moments starts with it. */
static enum status
print_backup(const struct listing *listing, struct survey_backup *backup,
    struct error *err)
{
	struct backup_size size;
	struct error loss;

	if (backup->entry.is_closed ||
	    (backup->place->bucket != NULL &&
		backup->problem.code != STATUS_OK)) {
		kvctl_note("%s", backup->problem.text);
		return STATUS_OK;
	}
	if (survey_measure(backup, &size, err) != STATUS_OK ||
	    listing->survey.probes->check(backup, &loss, err) != STATUS_OK)
		return err->code;
	print_row(listing, backup, &size, loss.code == STATUS_OK);
	if (loss.code == STATUS_OK)
		return STATUS_OK;
	backup->problem = loss;
	kvctl_note(
	    "backup %s cannot be restored: %s", backup->entry.name, loss.text);
	return STATUS_OK;
}

/* The last printed range of a branch. */
struct printed_range {
	uint64_t end_ms;
	struct error problem;
};

/* Of the backups that reach the same end, the oldest is printed. */
static void
print_range(const struct survey_backup *backup,
    const struct bucket_reach *reach, struct printed_range *printed)
{
	char end[TIME_TEXT_BYTES];
	bool is_new_problem = reach->problem.code != STATUS_OK &&
	    strcmp(reach->problem.text, printed->problem.text) != 0;
	bool has_range = reach->end_ms > 0 &&
	    reach->end_ms >= backup->entry.made_s * 1000 &&
	    reach->end_ms != printed->end_ms;

	if (is_new_problem && reach->is_loss)
		kvctl_note("%s", reach->problem.text);
	time_text_format(reach->end_ms, end);
	if (has_range) {
		printf("any moment from %s to %s\n", backup->entry.name, end);
		printed->end_ms = reach->end_ms;
	}
	if (reach->problem.code == STATUS_CORRUPT &&
	    (has_range ||
		(is_new_problem && printed->problem.code == STATUS_OK)))
		printf("a gap follows: later times need a later backup\n");
	printed->problem = reach->problem;
}

static enum status
print_ranges(
    const struct survey *survey, const struct branch *branch, struct error *err)
{
	struct printed_range printed = {0};

	for (size_t i = 0; i < branch->place->backup_count; i++) {
		const struct survey_backup *backup = &branch->place->backups[i];
		bool is_continued = backup->branch == branch;
		struct bucket_reach reach;

		if (backup->problem.code != STATUS_OK ||
		    backup->entry.made_s == 0)
			continue;
		/* The archive may have been turned on after a backup. */
		if (!branch_has_archive(backup->branch) &&
		    memcmp(backup->entry.store_id, branch->store_id,
			STORE_ID_BYTES) == 0 &&
		    survey->probes->continues(
			branch, backup, &is_continued, err) != STATUS_OK)
			return err->code;
		if (!is_continued)
			continue;
		if (survey->probes->reach(branch, backup, &reach, err) !=
		    STATUS_OK)
			return err->code;
		print_range(backup, &reach, &printed);
	}
	return STATUS_OK;
}

/* Without its key, a prefix must not look like an empty one. */
static enum status
check_readable(
    const struct listing *listing, const struct place *place, struct error *err)
{
	size_t count = 0;

	while (count < place->backup_count &&
	    place->backups[count].problem.code == STATUS_VERSION)
		count++;
	if (place->bucket != NULL && count == place->backup_count)
		return error_copy(err, &place->backups[count - 1].problem);
	if (place->archive_problem.code == STATUS_NOT_FOUND &&
	    arguments_has(listing->kvctl->arguments, OPTION_ARCHIVE))
		return error_copy(err, &place->archive_problem);
	return STATUS_OK;
}

static enum status
print_place(struct listing *listing, struct place *place, struct error *err)
{
	const struct survey *survey = &listing->survey;
	bool is_json = listing->kvctl->is_json;

	if (check_readable(listing, place, err) != STATUS_OK)
		return err->code;
	begin_section(listing, place->url);
	if (!is_json)
		printf("%-20s  %-8s  %6s  %14s  %14s\n", "NAME", "STORE",
		    "TABLES", "BYTES", "ITS OWN");
	for (size_t i = 0; i < place->backup_count; i++)
		if (print_backup(listing, &place->backups[i], err) != STATUS_OK)
			return err->code;
	for (size_t i = 0; !is_json && i < survey->branches.count; i++) {
		const struct branch *branch = survey->branches.branches[i];

		if (branch->place == place && branch_has_archive(branch) &&
		    print_ranges(survey, branch, err) != STATUS_OK)
			return err->code;
	}
	return is_json || place->archive_problem.code == STATUS_NOT_FOUND
	    ? STATUS_OK
	    : error_copy(err, &place->archive_problem);
}

/* Returns EXIT_DAMAGED if the set is incomplete. */
static enum exit_code
print_set(const struct listing *listing, const struct survey_set *set)
{
	struct error loss, err;

	if (error_copy(&err, &set->problem) != STATUS_OK ||
	    survey_sets_check(&listing->survey, set, &loss, &err) != STATUS_OK)
		return kvctl_refuse(&err);
	if (listing->kvctl->is_json) {
		json_object_set_new(
		    set->record, "name", json_string(set->name));
		json_object_set_new(set->record, "complete",
		    json_boolean(loss.code == STATUS_OK));
		output_json(json_incref(set->record));
	} else {
		printf("%s  %6zu  ", set->name, set->shard_count);
		output_escaped(
		    slice_of_string(field_text(set->record, "time")));
		printf("%s\n", loss.code != STATUS_OK ? "  incomplete" : "");
	}
	return loss.code == STATUS_OK
	    ? EXIT_DONE
	    : kvctl_say(EXIT_DAMAGED, "backup %s cannot be restored: %s",
		  set->name, loss.text);
}

/* Only the newest set of a folder makes the result EXIT_DAMAGED. */
static enum exit_code
print_sets(struct listing *listing)
{
	const struct survey *survey = &listing->survey;
	enum exit_code worst = EXIT_DONE;

	for (size_t i = 0; i < survey->set_count; i++) {
		const struct survey_set *set = &survey->sets[i];
		enum exit_code code;

		if (!listing->kvctl->is_json &&
		    (i == 0 || strcmp(set->url, set[-1].url) != 0)) {
			begin_section(listing, set->url);
			printf("%-20s  SHARDS  MOMENT\n", "NAME");
		}
		code = print_set(listing, set);
		if (code > worst &&
		    (code != EXIT_DAMAGED || survey_is_last_set(survey, set)))
			worst = code;
	}
	return worst;
}

static void
print_offer(void *context, const struct restore_offer *offer)
{
	offer_text_print(context, offer);
	kvctl_say_notes(buffer_slice(&offer->plan->notes));
}

/*
 * The commands go to standard error, so that the last line of the output is the
 * newest backup or range.
 */
static void
print_commands(struct listing *listing)
{
	struct offer_text text = {.file = stderr,
	    .prefix = "kvctl: to restore ",
	    .verb = "restore",
	    .source = listing->is_unpacked || listing->survey.is_of_one_store
		? listing->kvctl->words[0]
		: NULL,
	    .target = "NEW_DIR",
	    .arguments = listing->kvctl->arguments};
	const struct restore_offers offers = {.survey = &listing->survey,
	    .request = {.url = listing->survey.url,
		.has_moment = true,
		.is_now = true,
		.avoids_downloads = true},
	    .keeps_url = listing->is_unpacked,
	    .on_offer = print_offer,
	    .context = &text};

	(void)fflush(stdout);
	restore_offers_make(&offers, NULL);
}

static enum exit_code
print_survey(struct listing *listing)
{
	struct survey *survey = &listing->survey;
	bool has_own = survey_has_own_place(survey);
	enum exit_code code = EXIT_DONE;
	struct error err;

	if (survey->name[0] != '\0' && s3_is_url(survey->url))
		return kvctl_say(EXIT_REFUSED,
		    "the URL names one backup; use s3://BUCKET/PREFIX");
	/* The survey of an empty or missing NAME is that of its parent. */
	if (survey->name[0] != '\0' && !path_exists(listing->kvctl->words[0]))
		return kvctl_say(EXIT_REFUSED, "there is no directory %s",
		    listing->kvctl->words[0]);
	if (survey->name[0] != '\0' ||
	    (survey->place_count == 0 && survey->set_count == 0)) {
		kvctl_note("%s contains no backup", listing->kvctl->words[0]);
		return EXIT_DONE;
	}
	/* Rows do not name their folder, so list only the URL's own, if any. */
	for (size_t i = 0; i < survey->place_count; i++) {
		struct place *place = survey->places[i];

		if ((!has_own || strcmp(place->url, survey->url) == 0) &&
		    print_place(listing, place, &err) != STATUS_OK)
			code = kvctl_refuse(&err);
	}
	if (listing->kvctl->is_json)
		return code;
	if (!has_own)
		(void)print_sets(listing);
	print_commands(listing);
	return code;
}

static enum exit_code
run_listing(const struct kvctl *kvctl, enum survey_depth depth,
    enum exit_code (*print)(struct listing *listing))
{
	struct survey_options options = {.url = kvctl->words[0],
	    .depth = depth,
	    .archive = kvctl->arguments->options[OPTION_ARCHIVE],
	    .timeout_ms = kvctl->timeout_ms};
	struct listing listing = {.kvctl = kvctl};
	struct backup_tar tar;
	enum exit_code code;
	struct error err;

	listing.is_unpacked =
	    !s3_is_url(options.url) && backup_tar_is(options.url);
	if (listing.is_unpacked) {
		if (backup_tar_unpack(options.url, NULL, (struct pace){0}, &tar,
			&err) != STATUS_OK)
			return kvctl_refuse(&err);
		options.url = tar.root;
	}
	code = survey_read(&options, &listing.survey, &err) == STATUS_OK
	    ? print(&listing)
	    : kvctl_refuse(&err);
	survey_close(&listing.survey);
	if (listing.is_unpacked)
		backup_tar_remove(&tar);
	return code;
}

enum exit_code
kvctl_backup_list(const struct kvctl *kvctl)
{
	if (arguments_has(kvctl->arguments, OPTION_KEYS))
		return backup_keys_list(kvctl);
	if (s3_is_url(kvctl->words[0]) &&
	    arguments_has(kvctl->arguments, OPTION_ARCHIVE))
		return kvctl_say(EXIT_REFUSED,
		    "with a bucket, only restore and log accept --archive");
	return run_listing(kvctl, SURVEY_ALL, print_survey);
}

static enum exit_code
report_no_sets(const struct kvctl *kvctl)
{
	return kvctl_say(EXIT_NOT_FOUND,
	    "%s has no backup of kvctl shard backup", kvctl->words[0]);
}

static enum exit_code
print_only_sets(struct listing *listing)
{
	return listing->survey.set_count > 0 && listing->survey.name[0] == '\0'
	    ? print_sets(listing)
	    : report_no_sets(listing->kvctl);
}

enum exit_code
kvctl_shard_backups(const struct kvctl *kvctl)
{
	const char *url = kvctl->words[0];

	/* Before the first backup, the directory does not exist. */
	if (!s3_is_url(url) && !path_exists(url))
		return report_no_sets(kvctl);
	return run_listing(kvctl, SURVEY_SHARDS, print_only_sets);
}

#include "frontend/kvctl/bucket/bucket_selection.h"

#include <string.h>

#include "common/base/mem.h"
#include "common/os/clock.h"
#include "frontend/kvctl/bucket/bucket_layout.h"
#include "frontend/kvctl/s3/s3_location.h"

/* Returns the last part of the URL's path; "" if the URL has only a bucket. */
static char *
last_part(char *url)
{
	char *slash = strrchr(url + strlen(S3_SCHEME), '/');

	return slash != NULL ? slash + 1 : url + strlen(url);
}

static void
cut_last_part(char *url)
{
	last_part(url)[-1] = '\0';
}

static enum status
read_catalog(const char *url, const uint8_t *store_id, uint64_t timeout_ms,
    struct bucket_selection *out, struct error *err)
{
	bucket_selection_close(out);
	if (s3_client_open(url, timeout_ms, &out->client, err) != STATUS_OK)
		return err->code;
	return bucket_catalog_read(out->client, store_id, &out->catalog, err);
}

static void
cut_backup_name(char *url, char name[BACKUP_NAME_BYTES])
{
	uint8_t store_id[STORE_ID_BYTES];
	char *directory;

	if (!backup_is_name(last_part(url)))
		return;
	memcpy(name, last_part(url), BACKUP_NAME_BYTES);
	cut_last_part(url);
	directory = last_part(url);
	if (strcmp(directory, "backups") != 0)
		return;
	/* "backups" is also a likely prefix. */
	directory[-1] = '\0';
	if (!bucket_parse_store(last_part(url), store_id))
		directory[-1] = '/';
}

static bool
is_selected(const struct bucket_selection *selection, size_t at)
{
	return selection->name[0] == '\0' ||
	    strcmp(selection->catalog.list.backups[at].name, selection->name) ==
	    0;
}

static bool
selects_any(const struct bucket_selection *selection)
{
	for (size_t i = 0; i < selection->catalog.list.count; i++)
		if (is_selected(selection, i))
			return true;
	return false;
}

/* A prefix that is made from the date may look like a backup's name. */
static enum status
try_as_prefix(
    struct bucket_selection *selection, uint64_t timeout_ms, struct error *err)
{
	if (read_catalog(selection->url, NULL, timeout_ms, selection, err) !=
	    STATUS_OK)
		return err->code;
	if (selection->catalog.list.count > 0)
		selection->name[0] = '\0';
	return STATUS_OK;
}

enum status
bucket_selection_open(const char *url, uint64_t timeout_ms,
    struct bucket_selection *out, struct error *err)
{
	uint8_t store_id[STORE_ID_BYTES];
	enum status status;
	char *rest;

	*out = (struct bucket_selection){.url = url};
	if (s3_client_open(url, timeout_ms, &out->client, err) != STATUS_OK)
		return err->code;
	rest = mem_dup_string(s3_client_url(out->client));
	cut_backup_name(rest, out->name);
	status = read_catalog(rest, NULL, timeout_ms, out, err);
	/* A prefix may itself look like a store's id. */
	if (status == STATUS_OK && out->catalog.list.count == 0 &&
	    bucket_parse_store(last_part(rest), store_id)) {
		cut_last_part(rest);
		status = read_catalog(rest, store_id, timeout_ms, out, err);
	}
	mem_free(rest);
	if (status == STATUS_OK && out->name[0] != '\0' && !selects_any(out))
		status = try_as_prefix(out, timeout_ms, err);
	if (status != STATUS_OK)
		bucket_selection_close(out);
	return status;
}

void
bucket_selection_close(struct bucket_selection *selection)
{
	bucket_catalog_deinit(&selection->catalog);
	s3_client_close(selection->client);
	selection->client = NULL;
}

/* Sets *oldest to the first selected backup. */
static enum status
check_one_store(
    const struct bucket_selection *selection, size_t *oldest, struct error *err)
{
	const struct backup_list *list = &selection->catalog.list;
	const struct backup *first = NULL;

	for (size_t i = 0; i < list->count; i++) {
		if (!is_selected(selection, i))
			continue;
		if (first == NULL) {
			first = &list->backups[i];
			*oldest = i;
		}
		if (memcmp(first->store_id, list->backups[i].store_id,
			STORE_ID_BYTES) != 0)
			return error_set(err, STATUS_INVALID,
			    "%.100s has backups of several stores; append the "
			    "name of one backup, or a store_id from kvctl "
			    "backup list -o json",
			    selection->url);
	}
	return first != NULL
	    ? STATUS_OK
	    : error_set(err, STATUS_NOT_FOUND,
		  "%.180s is not a backup and contains no backup",
		  selection->url);
}

enum status
bucket_selection_find(const struct bucket_selection *selection,
    uint64_t until_ms, size_t *at, struct error *err)
{
	const struct bucket_catalog *catalog = &selection->catalog;
	size_t oldest = 0;

	if (check_one_store(selection, &oldest, err) != STATUS_OK)
		return err->code;
	if (until_ms == UINT64_MAX && selection->name[0] == '\0') {
		*at = (size_t)(backup_list_current(&catalog->list, NULL) -
		    catalog->list.backups);
		return error_copy(err, &catalog->errors[*at]);
	}
	for (*at = catalog->list.count - 1; *at > oldest; (*at)--) {
		/* An unreadable index has no clock, but its name is a time. */
		uint64_t clock_ms = catalog->errors[*at].code == STATUS_OK
		    ? catalog->indexes[*at].position.clock_ms
		    : catalog->list.backups[*at].made_s * 1000;

		if (is_selected(selection, *at) && clock_ms < until_ms)
			break;
	}
	/* The oldest may date from when the clock was ahead. */
	if (catalog->indexes[*at].position.clock_ms >= until_ms &&
	    catalog->indexes[*at].position.clock_ms <=
		clock_wall_ms(&clock_system))
		return error_set(err, STATUS_NOT_FOUND,
		    "%.150s has no backup from before that time: the oldest is "
		    "%s",
		    selection->url, catalog->list.backups[*at].name);
	return error_copy(err, &catalog->errors[*at]);
}

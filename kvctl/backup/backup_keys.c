#include "kvctl/backup/backup_keys.h"

#include <inttypes.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "kvctl/backup/bucket/bucket_layout.h"
#include "kvctl/backup/bucket/timeline_objects.h"
#include "kvctl/cli/output.h"
#include "kvctl/cli/time_text.h"
#include "kvctl/backup/s3/s3_decryption.h"
#include "kvctl/backup/s3/s3_encryption.h"
#include "kvctl/backup/s3/s3_stored.h"

#define NOT_COUNTED (S3_KEY_UNKNOWN + 1)
#define KEY_COLUMNS (AGE_RECIPIENT_TEXT_BYTES - 1)

struct key_scan {
	struct s3_listing listing;
	size_t *keys; /* of each object, from s3_decryption_find_key() */
};

struct key_use {
	uint64_t objects;
	uint64_t bytes;
	uint64_t newest_s;
};

static bool
has_data(const char *key)
{
	char store[BUCKET_STORE_TEXT_BYTES];
	size_t size = strcspn(key, "/");

	text_copy(store, sizeof(store), slice_of(key, size));
	/* The object in TIMELINE_FENCE_NAME is constant, and unencrypted. */
	return size == sizeof(store) - 1 && bucket_is_hex(store, size) &&
	    key[size] == '/' && key[strlen(key) - 1] != '/' &&
	    bucket_flagged_length(key) == 0 &&
	    strstr(key, "/" BUCKET_ARCHIVE TIMELINE_FENCE_NAME "/") == NULL;
}

static enum status
scan_object(
    void *context, struct s3_client *client, size_t at, struct error *err)
{
	const struct key_scan *scan = context;
	const char *key = scan->listing.objects[at].key;
	enum status status = has_data(key)
	    ? s3_decryption_find_key(client, key, &scan->keys[at], err)
	    : STATUS_NOT_FOUND;

	/* A concurrent prune may have deleted it. */
	if (status == STATUS_NOT_FOUND)
		scan->keys[at] = NOT_COUNTED;
	return status == STATUS_NOT_FOUND || status == STATUS_CORRUPT
	    ? STATUS_OK
	    : status;
}

static enum status
count_uses(struct s3_client *client, struct key_use uses[NOT_COUNTED + 1],
    struct error *err)
{
	struct key_scan scan;
	enum status status;

	if (s3_list(client, "", S3_RECURSIVE, &scan.listing, err) != STATUS_OK)
		return err->code;
	scan.keys = mem_new_array(scan.listing.count + 1, sizeof(*scan.keys));
	status =
	    s3_parallel(client, scan.listing.count, scan_object, &scan, err);
	for (size_t i = 0; status == STATUS_OK && i < scan.listing.count; i++) {
		const struct s3_object *object = &scan.listing.objects[i];
		struct key_use *use = &uses[scan.keys[i]];

		use->objects++;
		use->bytes += object->size;
		use->newest_s = u64_max(use->newest_s, object->modified_s);
	}
	/* With a mistyped prefix, every key would look unused. */
	if (status == STATUS_OK &&
	    uses[NOT_COUNTED].objects == scan.listing.count)
		status = error_set(err, STATUS_NOT_FOUND,
		    "%.150s contains no store; use s3://BUCKET/PREFIX",
		    s3_client_url(client));
	mem_free(scan.keys);
	s3_listing_deinit(&scan.listing);
	return status;
}

static void
print_use(const struct kvctl *kvctl, const char *key, const struct key_use *use)
{
	char newest[TIME_TEXT_BYTES] = "";

	if (use->newest_s > 0)
		time_text_format(use->newest_s * 1000, newest);
	if (kvctl->is_json)
		output_json(json_pack("{s:s, s:I, s:I, s:s?}", "key", key,
		    "objects", (json_int_t)use->objects, "bytes",
		    (json_int_t)use->bytes, "newest",
		    use->newest_s > 0 ? newest : NULL));
	else
		printf("%-*s  %8" PRIu64 "  %14" PRIu64 "  %s\n", KEY_COLUMNS,
		    key, use->objects, use->bytes,
		    use->objects > 0 ? newest : "unused");
}

static void
print_uses(const struct kvctl *kvctl, const struct age_identities *identities,
    const struct key_use *uses)
{
	if (!kvctl->is_json)
		printf("%-*s  %8s  %14s  %s\n", KEY_COLUMNS, "KEY", "OBJECTS",
		    "BYTES", "NEWEST");
	for (size_t i = 0; i < identities->count; i++) {
		char key[AGE_RECIPIENT_TEXT_BYTES];

		age_key_format_recipient(identities->keys[i].recipient, key);
		print_use(kvctl, key, &uses[i]);
	}
	if (uses[S3_KEY_NONE].objects > 0)
		print_use(kvctl, "unencrypted", &uses[S3_KEY_NONE]);
	if (uses[S3_KEY_UNKNOWN].objects > 0)
		print_use(kvctl, "unknown", &uses[S3_KEY_UNKNOWN]);
}

enum exit_code
backup_keys_list(const struct kvctl *kvctl)
{
	struct key_use uses[NOT_COUNTED + 1] = {0};
	struct s3_client *client;
	enum status status;
	struct error err;

	if (!s3_is_url(kvctl->words[0]))
		return kvctl_misuse(kvctl,
		    "--keys needs s3://BUCKET/PREFIX; a directory is not "
		    "encrypted");
	status =
	    s3_client_open(kvctl->words[0], kvctl->timeout_ms, &client, &err);
	if (status == STATUS_OK)
		status = count_uses(client, uses, &err);
	if (status == STATUS_OK)
		print_uses(
		    kvctl, &s3_client_encryption(client)->identities, uses);
	s3_client_close(client);
	return status == STATUS_OK ? EXIT_DONE : kvctl_refuse(&err);
}

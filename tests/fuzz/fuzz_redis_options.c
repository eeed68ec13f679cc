/*
 * A redis.conf is translated or refused, and never fails a CHECK. Nor does the
 * record of a store.
 */
#include "config/validation.h"
#include "workers/launcher/store_record.h"
#include "workers/launcher/users.h"
#include "tests/fuzz/fuzz.h"

static void
check_users(
    const struct translation *translation, const struct directives *directives)
{
	struct users users = {0};
	struct error err;

	/* The input must not choose a file to read. */
	if (translation->acl_file[0] != '\0')
		return;
	(void)!users_load(&users, translation, directives, SLICE_EMPTY, &err);
	users_deinit(&users);
}

static void
check_record(struct slice input)
{
	struct store_record record = {0};
	struct buffer text = {0};
	struct error err;

	if (store_record_decode(input, &record, &err) == STATUS_OK) {
		store_record_encode(&record, &text);
		CHECK(buffer_size(&text) <= input.size);
	}
	buffer_deinit(&text);
	store_record_deinit(&record);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct directives directives;
	struct translation translation;
	struct error err;
	FILE *file;

	if (size == 0)
		return 0;
	check_record(slice_of(data, size));
	file = fmemopen((void *)(uintptr_t)data, size, "r");
	CHECK(file != NULL);
	directives_init(&directives);
	if (directives_parse(&directives, file, "redis.conf", &err) ==
	    STATUS_OK) {
		if (translation_init(&translation, &directives, &err) ==
		    STATUS_OK) {
			(void)!config_check(&translation.config, &err);
			check_users(&translation, &directives);
		} else {
			CHECK(err.code == STATUS_INVALID);
		}
		translation_deinit(&translation);
	}
	directives_deinit(&directives);
	fclose(file);
	return 0;
}

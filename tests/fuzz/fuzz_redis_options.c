/* A redis.conf is translated or refused, and never fails a CHECK. */
#include "config/validation.h"
#include "packaging/redis/translation.h"
#include "tests/fuzz/fuzz.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct directives directives;
	struct translation translation;
	struct error err;
	FILE *file;

	if (size == 0)
		return 0;
	file = fmemopen((void *)(uintptr_t)data, size, "r");
	CHECK(file != NULL);
	directives_init(&directives);
	if (directives_parse(&directives, file, "redis.conf", &err) ==
	    STATUS_OK) {
		if (translation_init(&translation, &directives, &err) ==
		    STATUS_OK)
			(void)!config_check(&translation.config, &err);
		else
			CHECK(err.code == STATUS_INVALID);
		translation_deinit(&translation);
	}
	directives_deinit(&directives);
	fclose(file);
	return 0;
}

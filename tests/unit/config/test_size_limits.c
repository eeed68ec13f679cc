#include <string.h>

#include "config/config.h"
#include "config/size_limits.h"
#include "tests/support/suite.h"

/* Returns the list, or the error. */
static const char *
list_of(const char *database_sizes)
{
	static struct error err;
	struct buffer list = {0};
	struct config config;

	config_init(&config);
	ASSERT_OK(config_set(&config, CONFIG_DATABASE_SIZES, database_sizes,
		      CONFIG_FROM_FLAG, "-sizes", &err),
	    &err);
	if (config_list_size_limits(&config, &list, &err) == STATUS_OK)
		error_set(&err, STATUS_INVALID, "%.*s", (int)buffer_size(&list),
		    (const char *)list.data);
	buffer_deinit(&list);
	config_deinit(&config);
	return err.text;
}

static void
sizes_are_converted_to_bytes(void)
{
	CU_ASSERT_STRING_EQUAL(
	    list_of("none"), "maxmemory=0,maxmemory-policy=noeviction");
	CU_ASSERT_STRING_EQUAL(list_of("15=1.5 KB, 1 = 2KiB : AllKeys-LRU,"),
	    "maxmemory=0,maxmemory-policy=noeviction,1=2048:allkeys-lru,"
	    "15=1500:noeviction");
}

static void
an_error_names_the_item_and_the_cause(void)
{
	static const char *const rows[][2] = {{"1=1MB,1MB", "\"1MB\": write"},
	    {"16=1MB", "limits.databases is 16"}, {"1=1MB,1=2MB", "repeated"},
	    {"1=1MB:lru", "\"lru\" is not a policy"}, {"one=1MB", "one"},
	    {"1=much", "much"}};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		const char *text = list_of(rows[i][0]);

		CU_ASSERT_PTR_NOT_NULL(strstr(text, "-sizes"));
		CU_ASSERT_PTR_NOT_NULL(strstr(text, rows[i][1]));
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(sizes_are_converted_to_bytes),
	    SUITE_CASE(an_error_names_the_item_and_the_cause),
	};

	return suite_run("size_limits", cases, SUITE_COUNT(cases), argc, argv);
}

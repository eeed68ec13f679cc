#include <stdio.h>
#include <string.h>

#include "workers/exporter/scrape_token.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

static void
write_bytes(const char *path, const char *bytes, size_t size)
{
	FILE *file = fopen(path, "w");

	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	CU_ASSERT_EQUAL(fwrite(bytes, 1, size, file), size);
	CU_ASSERT_EQUAL(fclose(file), 0);
}

static void
write_file(const char *path, const char *text)
{
	write_bytes(path, text, strlen(text));
}

static bool
allows(const struct scrape_token *token, const char *field)
{
	return scrape_token_allows(token, slice_of_string(field));
}

static void
who_has_the_token_is_let_in(void)
{
	struct scratch folder;
	char path[PATH_BYTES_MAX];
	struct scrape_token *token;

	scratch_init(&folder);
	path_join(path, folder.path, "token");
	/* As an editor of Windows saves it. */
	write_file(path, "\ufeffsecret\r\n");
	token = scrape_token_open(path);
	CU_ASSERT_TRUE(allows(token, "Bearer secret"));
	CU_ASSERT_TRUE(allows(token, "bearer  secret"));
	/* Basic, with any name: "prometheus:secret". */
	CU_ASSERT_TRUE(allows(token, "Basic cHJvbWV0aGV1czpzZWNyZXQ="));
	CU_ASSERT_FALSE(allows(token, "Bearer secre"));
	CU_ASSERT_FALSE(allows(token, "Bearer secret2"));
	CU_ASSERT_FALSE(allows(token, "Bearer "));
	CU_ASSERT_FALSE(allows(token, "secret"));
	CU_ASSERT_FALSE(allows(token, ""));
	CU_ASSERT_FALSE(allows(NULL, "Bearer secret"));
	/* UTF-16, as Windows writes it from its command line. */
	write_bytes(path, "\xff\xfet\0w\0o\0\r\0\n\0", 12);
	scrape_token_refresh(token);
	CU_ASSERT_TRUE(allows(token, "Bearer two"));
	write_file(path, "other");
	scrape_token_refresh(token);
	CU_ASSERT_FALSE(allows(token, "Bearer secret"));
	CU_ASSERT_TRUE(allows(token, "Bearer other"));
	/* A broken file changes nothing, but an empty one revokes the token. */
	write_file(path, "two\nlines\n");
	scrape_token_refresh(token);
	CU_ASSERT_TRUE(allows(token, "Bearer other"));
	write_file(path, "\n");
	scrape_token_refresh(token);
	CU_ASSERT_FALSE(allows(token, "Bearer other"));
	scrape_token_close(token);
	scratch_deinit(&folder);
}

static void
without_one_nobody_is(void)
{
	struct scratch folder;
	char path[PATH_BYTES_MAX];
	struct scrape_token *token;

	scratch_init(&folder);
	path_join(path, folder.path, "token");
	token = scrape_token_open(path);
	CU_ASSERT_FALSE(allows(token, "Bearer "));
	CU_ASSERT_FALSE(allows(token, "Bearer x"));
	write_file(path, "\n");
	scrape_token_refresh(token);
	CU_ASSERT_FALSE(allows(token, "Bearer "));
	scrape_token_close(token);
	scratch_deinit(&folder);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(who_has_the_token_is_let_in),
	    SUITE_CASE(without_one_nobody_is),
	};

	return suite_run("scrape_token", cases, SUITE_COUNT(cases), argc, argv);
}

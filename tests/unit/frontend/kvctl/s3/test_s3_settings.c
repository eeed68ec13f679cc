/* Reading the settings connects to nothing. */
#include <stdlib.h>
#include <string.h>

#include "common/base/check.h"
#include "frontend/kvctl/s3/s3_profile.h"
#include "frontend/kvctl/s3/s3_settings.h"
#include "tests/support/suite.h"

/* Returns the server's host, or the message. A NULL name sets nothing. */
static const char *
host_with(const char *name, const char *value, const char *name_2,
    const char *value_2)
{
	static struct s3_settings settings;
	static struct error err;

	CHECK(clearenv() == 0);
	CHECK(setenv("HOME", "/nonexistent", 1) == 0);
	CHECK(setenv(name, value, 1) == 0);
	CHECK(name_2 == NULL || setenv(name_2, value_2, 1) == 0);
	return s3_settings_read("s3://b", &settings, &err) == STATUS_OK
	    ? settings.location.server.host
	    : err.text;
}

static void
a_setting_for_google_selects_its_endpoint(void)
{
	CU_ASSERT_STRING_EQUAL(
	    host_with("KVCTL_BACKUP_INSTANCE_ROLE", "google", NULL, NULL),
	    "storage.googleapis.com");
	CU_ASSERT_STRING_EQUAL(host_with("KVCTL_BACKUP_SSE", "google:kms",
				   "KVCTL_BACKUP_SSE_KEY_NAME", "k"),
	    "storage.googleapis.com");
	CU_ASSERT_STRING_EQUAL(
	    host_with("KVCTL_BACKUP_INSTANCE_ROLE", "aws", NULL, NULL),
	    "b.s3.us-east-1.amazonaws.com");
}

static void
a_wrong_setting_is_named(void)
{
	static const char *const rows[][4] = {
	    {"KVCTL_BACKUP_INSTANCE_ROLE", "gcp"},
	    {"KVCTL_BACKUP_SSE", "kms"},
	    {"KVCTL_BACKUP_SSE", "google:kms"},
	    {"KVCTL_BACKUP_SSE_KEY_NAME", "k"},
	    {"KVCTL_BACKUP_SSE_KEY_NAME", "k", "KVCTL_BACKUP_SSE", "AES256"},
	    {"KVCTL_BACKUP_SSE_KEY_NAME", "k\r\nx: y", "KVCTL_BACKUP_SSE",
		"aws:kms"},
	    {"https_proxy", "socks5://p.test"},
	    {"AWS_MAX_ATTEMPTS", "0"},
	};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++)
		CU_ASSERT(strstr(host_with(rows[i][0], rows[i][1], rows[i][2],
				     rows[i][3]),
			      rows[i][0]) != NULL);
}

static bool
has_region(const char *name, const char *config, const char *expected)
{
	struct s3_profile profile = {.name = slice_of_string(name)};
	bool is_equal;

	buffer_printf(&profile.files[S3_CONFIG_FILE].text, "%s", config);
	is_equal = slice_equal(
	    s3_profile_bare(s3_profile_either_line(&profile, "region")),
	    slice_of_string(expected));
	s3_profile_deinit(&profile);
	return is_equal;
}

static void
the_config_file_has_its_own_syntax(void)
{
	CU_ASSERT(has_region("default", "[default]\nregion=a # b", "a"));
	CU_ASSERT(has_region("default", "[profile default]\nregion=a", "a"));
	CU_ASSERT(
	    has_region("p", "[profile  p]\nregion=a\n[p]\nregion=b", "a"));
	CU_ASSERT(has_region("p q", "[profile \"p q\"]\n  Region: a", "a"));
	CU_ASSERT(has_region("p", "[default]\nregion=a\n[profile p]", ""));
	CU_ASSERT(
	    has_region("p", "[profile p]\ns3 =\n  region=b\n#region=c", ""));
	CU_ASSERT(has_region("p", "[profile p]\ns3 =\n  x=b\nregion=a", "a"));
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_setting_for_google_selects_its_endpoint),
	    SUITE_CASE(a_wrong_setting_is_named),
	    SUITE_CASE(the_config_file_has_its_own_syntax),
	};

	return suite_run("s3_settings", cases, SUITE_COUNT(cases), argc, argv);
}

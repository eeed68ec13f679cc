/* Reading the settings connects to nothing. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/base/check.h"
#include "kvctl/backup/s3/s3_client.h"
#include "kvctl/backup/s3/s3_profile.h"
#include "kvctl/backup/s3/s3_settings.h"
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

/* Like host_with(), with a config file of this content. */
static const char *
host_of(const char *config, const char *name, const char *value)
{
	int fd = memfd_create("config", MFD_CLOEXEC);
	const char *host;
	char path[40];

	CHECK(fd >= 0 && dprintf(fd, "%s", config) >= 0);
	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	host = host_with("AWS_CONFIG_FILE", path, name, value);
	close(fd);
	return host;
}

#define AMAZON "b.s3.us-east-1.amazonaws.com"
#define GLOBAL "[default]\nendpoint_url = http://global.test\n"
#define SERVICES                                                       \
	"services = local\n[services local]\nsts =\n  endpoint_url = " \
	"http://sts.test\n"

static void
a_profile_has_an_endpoint(void)
{
	static const char *const rows[][4] = {
	    {GLOBAL, "global.test"},
	    {"\ufeff[default]\r\nendpoint_url = \"http://a.test\" # b\r\n",
		"a.test"},
	    {GLOBAL SERVICES, "global.test"},
	    {GLOBAL SERVICES
		"s3 = # c\n\n  x = y\n  endpoint_url = http://a.test",
		"a.test"},
	    {GLOBAL "s3 =\n  endpoint_url = http://a.test", "a.test"},
	    {"[default]\nsqs =\n  endpoint_url = http://a.test", AMAZON},
	    {GLOBAL "[profile p]", AMAZON, "AWS_PROFILE", "p"},
	    {GLOBAL "[profile p]\nendpoint_url=http://p.test", "p.test",
		"AWS_DEFAULT_PROFILE", "p"},
	    {GLOBAL "ignore_configured_endpoint_urls = True", AMAZON},
	    {GLOBAL, AMAZON, "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "true"},
	    {GLOBAL "services = absent", "v.test", "AWS_ENDPOINT_URL",
		"http://v.test"},
	    {GLOBAL, "v.test", "AWS_ENDPOINT_URL_S3", "http://v.test"},
	    {GLOBAL, "storage.googleapis.com", "KVCTL_BACKUP_INSTANCE_ROLE",
		"google"},
	};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++)
		CU_ASSERT_STRING_EQUAL(
		    host_of(rows[i][0], rows[i][2], rows[i][3]), rows[i][1]);
}

static void
an_unusable_endpoint_does_not_select_amazon(void)
{
	static const char *const rows[][4] = {
	    {"[default]\nendpoint_url = minio:9000", "invalid endpoint_url in"},
	    {"[default]\nservices = absent", "no section [services absent]"},
	    {GLOBAL, "no profile [mino]", "AWS_PROFILE", "mino"},
	    {"", "cannot read the profile", "AWS_CONFIG_FILE", "/"},
	    {"", "invalid AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL_S3", "\n"},
	};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++)
		CU_ASSERT(strstr(host_of(rows[i][0], rows[i][2], rows[i][3]),
			      rows[i][1]) != NULL);
}

static void
sts_has_its_own_endpoint(void)
{
	struct s3_profile profile = {.name = slice_of_string("default")};
	struct s3_endpoint sts;
	struct error err;

	CHECK(clearenv() == 0);
	CHECK(setenv("AWS_ENDPOINT_URL_S3", "http://s3.test", 1) == 0);
	buffer_printf(&profile.files[S3_CONFIG_FILE].text, GLOBAL SERVICES);
	CU_ASSERT(s3_endpoint_find(S3_SERVICE_STS, &profile, &sts, &err) ==
	    STATUS_OK);
	CU_ASSERT_STRING_EQUAL(sts.url, "http://sts.test");
	s3_profile_deinit(&profile);
}

static struct s3_client *
client_of(const char *endpoint, const char *region)
{
	struct s3_client *client;
	struct error err;

	(void)host_with("AWS_ENDPOINT_URL", endpoint, "AWS_REGION", region);
	CHECK(s3_client_open("s3://b", 1, &client, &err) == STATUS_OK);
	return client;
}

static void
clients_differ_in_their_endpoint_or_region(void)
{
	static const char *const rows[][2] = {{"http://a.test:1", "r"},
	    {"http://b.test:1", "r"}, {"https://a.test:1", "r"},
	    {"http://a.test:1/s3", "r"}, {"http://a.test:1", "s"}};
	struct s3_client *first = client_of(rows[0][0], rows[0][1]);

	for (size_t i = 0; i < SUITE_COUNT(rows); i++) {
		struct s3_client *other = client_of(rows[i][0], rows[i][1]);

		CU_ASSERT_EQUAL(
		    s3_client_has_same_settings(first, other), i == 0);
		s3_client_close(other);
	}
	s3_client_close(first);
}

static bool
has_region(const char *name, const char *config, const char *expected)
{
	struct s3_profile profile = {.name = slice_of_string(name)};
	bool is_equal;

	buffer_printf(&profile.files[S3_CONFIG_FILE].text, "%s", config);
	is_equal = slice_equal(
	    s3_profile_value(&profile, "region"), slice_of_string(expected));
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
	    SUITE_CASE(a_profile_has_an_endpoint),
	    SUITE_CASE(an_unusable_endpoint_does_not_select_amazon),
	    SUITE_CASE(sts_has_its_own_endpoint),
	    SUITE_CASE(clients_differ_in_their_endpoint_or_region),
	    SUITE_CASE(the_config_file_has_its_own_syntax),
	};

	return suite_run("s3_settings", cases, SUITE_COUNT(cases), argc, argv);
}

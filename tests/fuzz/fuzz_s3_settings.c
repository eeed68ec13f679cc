/* No file, URL, proxy, command or issuer's reply can break a header's line. */
#include <string.h>

#include "common/base/text.h"
#include "kvctl/backup/s3/s3_credentials.h"
#include "kvctl/backup/s3/s3_location.h"
#include "kvctl/backup/s3/s3_process.h"
#include "kvctl/backup/s3/s3_profile.h"
#include "tests/fuzz/fuzz.h"

static void
check_header_value(const char *value)
{
	CHECK(strpbrk(value, "\r\n ") == NULL);
}

static void
check_credentials(enum status status, const struct s3_credentials *credentials)
{
	if (status != STATUS_OK)
		return;
	check_header_value(credentials->access_key);
	check_header_value(credentials->token);
}

static void
decode_profile(struct slice input, enum s3_profile_kind kind)
{
	struct s3_profile profile = {.name = slice_of_string("default")};
	struct s3_credentials credentials = {0};
	struct slice values[S3_KEY_PARTS];
	struct buffer words = {0};
	struct slice endpoint;
	struct error err;

	buffer_append_slice(&profile.files[kind].text, input);
	for (size_t i = 0; i < S3_KEY_PARTS; i++)
		values[i] = s3_profile_bare(
		    s3_profile_line(&profile, kind, s3_key_variables[i]));
	check_credentials(
	    s3_credentials_set(&credentials, values, s3_key_variables, &err),
	    &credentials);
	(void)s3_process_split(
	    s3_profile_line(&profile, kind, "credential_process"), &words);
	CHECK(words.end == 0 || words.data[words.end - 1] == '\0');
	if (s3_profile_endpoint(&profile, "s3", &endpoint, &err) == STATUS_OK)
		CHECK(endpoint.size == 0 ||
		    memchr(endpoint.data, '\n', endpoint.size) == NULL);
	buffer_deinit(&words);
	s3_profile_deinit(&profile);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice input = slice_of(data, size);
	struct s3_endpoint endpoint = {.setting = "AWS_ENDPOINT_URL"};
	struct s3_location location;
	char words[5][1024];
	struct error err;

	decode_profile(input, S3_CREDENTIALS_FILE);
	decode_profile(input, S3_CONFIG_FILE);
	for (enum s3_json_kind kind = 0; kind <= S3_JSON_BEARER; kind++) {
		struct s3_credentials credentials = {0};

		check_credentials(
		    s3_credentials_decode(input, kind, 0, &credentials, &err),
		    &credentials);
	}
	for (size_t i = 0; i < 5; i++) {
		struct slice word;

		(void)text_cut(&input, '|', &word);
		text_copy(words[i], sizeof(words[i]), word);
	}
	text_copy(
	    endpoint.url, sizeof(endpoint.url), slice_of_string(words[1]));
	if (s3_location_parse(words[0], &endpoint, words[2], &location, &err) ==
	    STATUS_OK) {
		check_header_value(location.server.host);
		check_header_value(location.region);
		(void)s3_server_is_listed(&location.server, words[3]);
		if (s3_server_set_proxy(&location.server, words[4], &err) ==
		    STATUS_OK) {
			check_header_value(location.server.proxy);
			check_header_value(location.server.proxy_login);
		}
	}
	return 0;
}

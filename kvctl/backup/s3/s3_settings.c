#include "kvctl/backup/s3/s3_settings.h"

#include <stdio.h>
#include <string.h>

#include "common/base/text.h"
#include "common/codec/decimal.h"
#include "kvctl/backup/s3/s3_profile.h"
#include "kvctl/backup/s3/s3_text.h"

#define ATTEMPTS_DEFAULT 8
#define ATTEMPTS_MAX 1000
#define GOOGLE_ENDPOINT "https://storage.googleapis.com"

static bool
is_text(struct slice value, const char *text)
{
	return slice_equal(value, slice_of_string(text));
}

static enum status
read_instance(struct s3_settings *out, struct error *err)
{
	struct slice cloud = s3_trimmed_variable("KVCTL_BACKUP_INSTANCE_ROLE");

	if (is_text(cloud, "aws"))
		out->instance = S3_INSTANCE_AWS;
	else if (is_text(cloud, "google"))
		out->instance = S3_INSTANCE_GOOGLE;
	else if (cloud.size > 0)
		return error_set(err, STATUS_INVALID,
		    "KVCTL_BACKUP_INSTANCE_ROLE must be aws or google");
	return STATUS_OK;
}

static enum status
read_sse(struct s3_sse *out, struct error *err)
{
	struct slice kind = s3_trimmed_variable("KVCTL_BACKUP_SSE");
	struct slice key = s3_trimmed_variable("KVCTL_BACKUP_SSE_KEY_NAME");
	bool is_aws_kms =
	    is_text(kind, "aws:kms") || is_text(kind, "aws:kms:dsse");

	out->is_google = is_text(kind, "google:kms");
	if (kind.size > 0 && !is_text(kind, "AES256") && !is_aws_kms &&
	    !out->is_google)
		return error_set(err, STATUS_INVALID,
		    "KVCTL_BACKUP_SSE must be AES256, aws:kms, aws:kms:dsse or "
		    "google:kms");
	if (key.size > 0 && !is_aws_kms && !out->is_google)
		return error_set(err, STATUS_INVALID,
		    "KVCTL_BACKUP_SSE_KEY_NAME needs KVCTL_BACKUP_SSE=aws:kms "
		    "or google:kms");
	if (!s3_is_token(key) || key.size >= sizeof(out->key) ||
	    (out->is_google && key.size == 0))
		return error_set(err, STATUS_INVALID,
		    "KVCTL_BACKUP_SSE_KEY_NAME must be the name of a KMS key, "
		    "without spaces");
	if (!out->is_google)
		text_copy(out->algorithm, sizeof(out->algorithm), kind);
	text_copy(out->key, sizeof(out->key), key);
	return STATUS_OK;
}

static enum status
read_attempts(struct s3_settings *out, struct error *err)
{
	struct slice text = s3_trimmed_variable("AWS_MAX_ATTEMPTS");
	int64_t attempts = ATTEMPTS_DEFAULT;

	if (text.size > 0 &&
	    (!decimal_parse(text, &attempts) || attempts < 1 ||
		attempts > ATTEMPTS_MAX))
		return error_set(err, STATUS_INVALID,
		    "AWS_MAX_ATTEMPTS must be a number from 1 to %d",
		    ATTEMPTS_MAX);
	out->attempts_max = (unsigned)attempts;
	out->is_patient = text.size == 0;
	return STATUS_OK;
}

static enum status
read_location(const char *url, struct s3_settings *out, struct error *err)
{
	/* Google's token must not go to Amazon, or to a profile's server. */
	bool is_google =
	    out->instance == S3_INSTANCE_GOOGLE || out->sse.is_google;
	const char *region =
	    s3_either_variable("AWS_REGION", "AWS_DEFAULT_REGION");
	struct slice ca_file = s3_trimmed_variable("AWS_CA_BUNDLE");
	char of_profile[S3_REGION_BYTES_MAX + 1];
	struct s3_endpoint endpoint;
	struct s3_profile profile;
	enum status status;

	s3_profile_read(&profile);
	status = s3_endpoint_find(
	    S3_SERVICE_S3, is_google ? NULL : &profile, &endpoint, err);
	text_copy(of_profile, sizeof(of_profile),
	    s3_profile_value(&profile, "region"));
	if (ca_file.size == 0 && !is_google)
		ca_file = s3_profile_value(&profile, "ca_bundle");
	s3_expand_path(ca_file, out->ca_file);
	s3_profile_deinit(&profile);
	if (status != STATUS_OK)
		return status;
	if (is_google && endpoint.url[0] == '\0')
		snprintf(endpoint.url, sizeof(endpoint.url), GOOGLE_ENDPOINT);
	if (region == NULL && of_profile[0] != '\0')
		region = of_profile;
	if (s3_location_parse(url, &endpoint, region, &out->location, err) !=
	    STATUS_OK)
		return err->code;
	return s3_server_choose_proxy(&out->location.server, err);
}

enum status
s3_settings_read(const char *url, struct s3_settings *out, struct error *err)
{
	*out = (struct s3_settings){0};
	if (read_instance(out, err) != STATUS_OK ||
	    read_sse(&out->sse, err) != STATUS_OK ||
	    read_location(url, out, err) != STATUS_OK)
		return err->code;
	return read_attempts(out, err);
}

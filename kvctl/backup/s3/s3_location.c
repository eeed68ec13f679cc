#include "kvctl/backup/s3/s3_location.h"

#include <stdio.h>
#include <string.h>

#include "common/base/text.h"
#include "kvctl/backup/s3/s3_text.h"

static struct slice
trim_slashes(struct slice text)
{
	while (text.size > 0 && text.data[text.size - 1] == '/')
		text.size--;
	return text;
}

/* Servers and proxies disagree on the meaning of "", "." and "..". */
static bool
is_plain_path(struct slice path)
{
	struct slice part;

	for (size_t i = 0; i < path.size; i++)
		if (path.data[i] < ' ' || path.data[i] == 0x7f)
			return false;
	while (path.size > 0) {
		(void)text_cut(&path, '/', &part);
		if (slice_starts_with(slice_of_string(".."), part))
			return false;
	}
	return true;
}

static enum status
parse_url(const char *url, struct s3_location *out, struct error *err)
{
	struct slice rest = trim_slashes(slice_of_string(url));
	struct slice bucket = SLICE_EMPTY;

	if (text_take(&rest, S3_SCHEME))
		(void)text_cut(&rest, '/', &bucket);
	if (!s3_is_word(bucket, S3_NAME_CHARACTERS, sizeof(out->bucket)) ||
	    !is_plain_path(bucket))
		return error_set(err, STATUS_INVALID,
		    "invalid bucket name: use s3://BUCKET/PREFIX, where BUCKET "
		    "has up to 63 letters, digits, dots and hyphens; set "
		    "credentials and the endpoint in AWS_* variables");
	/* Other tools take keys there, and a prefix is printed and stored. */
	if (strchr(url, '?') != NULL)
		return error_set(err, STATUS_INVALID,
		    "invalid s3:// URL: it takes no parameters after \"?\"; "
		    "set credentials, the region and the endpoint in AWS_* "
		    "variables");
	if (rest.size + 1 >= sizeof(out->prefix) || !is_plain_path(rest))
		return error_set(err, STATUS_INVALID,
		    "invalid prefix in the s3:// URL: it must have at most %d "
		    "bytes, no control character, and no part that is empty, "
		    "\".\" or \"..\"",
		    S3_PREFIX_BYTES_MAX - 2);
	text_copy(out->bucket, sizeof(out->bucket), bucket);
	text_copy(out->prefix, sizeof(out->prefix), rest);
	if (rest.size > 0)
		out->prefix[rest.size] = '/';
	return STATUS_OK;
}

static enum status
parse_endpoint(const struct s3_endpoint *endpoint, struct s3_location *out,
    struct error *err)
{
	struct slice rest;

	if (!s3_server_parse(trim_slashes(slice_of_string(endpoint->url)),
		&out->server, &rest) ||
	    (rest.size > 0 && !s3_is_word(rest, S3_NAME_CHARACTERS "/", 254)))
		return error_set(err, STATUS_INVALID,
		    "invalid %s: use https://HOST[:PORT] or "
		    "http://HOST[:PORT], without a user name or password",
		    endpoint->setting);
	snprintf(out->path, sizeof(out->path), "/%.*s%s%s",
	    TEXT_SHOWN(rest, 253), rest.size > 0 ? "/" : "", out->bucket);
	return STATUS_OK;
}

static const char *
aws_domain(const char *region)
{
	/* GovCloud is a partition too, but has the common domain. */
	static const struct {
		const char *region_prefix;
		const char *domain;
	} partitions[] = {
	    {"cn-", "amazonaws.com.cn"},
	    {"eusc-", "amazonaws.eu"},
	    {"eu-isoe-", "cloud.adc-e.uk"},
	    {"us-iso-", "c2s.ic.gov"},
	    {"us-isob-", "sc2s.sgov.gov"},
	    {"us-isof-", "csp.hci.ic.gov"},
	};

	for (size_t i = 0; i < sizeof(partitions) / sizeof(*partitions); i++)
		if (slice_starts_with(slice_of_string(region),
			slice_of_string(partitions[i].region_prefix)))
			return partitions[i].domain;
	return "amazonaws.com";
}

enum status
s3_location_default_sts(const struct s3_location *location, bool is_signed,
    struct s3_endpoint *sts, struct error *err)
{
	const char *domain = aws_domain(location->region);

	if (sts->url[0] != '\0')
		return STATUS_OK;
	if (is_signed && !s3_server_is_listed(&location->server, domain))
		return error_set(err, STATUS_INVALID,
		    "the bucket is at %.60s, but STS has no endpoint; set "
		    "AWS_ENDPOINT_URL_STS to the server that knows the keys",
		    location->server.host);
	snprintf(sts->url, sizeof(sts->url), "https://sts.%s.%s",
	    location->region, domain);
	return STATUS_OK;
}

/* AWS's certificate does not cover a bucket name that has a dot. */
static void
address_aws(struct s3_location *out)
{
	struct s3_server *server = &out->server;
	bool is_in_host = strpbrk(out->bucket, "._") == NULL;

	server->is_tls = true;
	snprintf(server->host, sizeof(server->host), "%s%ss3.%s.%s",
	    is_in_host ? out->bucket : "", is_in_host ? "." : "", out->region,
	    aws_domain(out->region));
	snprintf(
	    server->endpoint, sizeof(server->endpoint), "%s:443", server->host);
	if (!is_in_host)
		snprintf(out->path, sizeof(out->path), "/%s", out->bucket);
}

enum status
s3_location_parse(const char *url, const struct s3_endpoint *endpoint,
    const char *region, struct s3_location *out, struct error *err)
{
	struct slice name =
	    s3_trim(slice_of_string(region != NULL ? region : "us-east-1"));

	*out = (struct s3_location){0};
	if (parse_url(url, out, err) != STATUS_OK)
		return err->code;
	if (!s3_is_word(name, S3_NAME_CHARACTERS, sizeof(out->region)))
		return error_set(err, STATUS_INVALID,
		    "invalid AWS_REGION, or region in the profile: use a name "
		    "such as eu-west-1");
	text_copy(out->region, sizeof(out->region), name);
	if (endpoint != NULL && endpoint->url[0] != '\0')
		return parse_endpoint(endpoint, out, err);
	address_aws(out);
	return STATUS_OK;
}

#include "kvctl/backup/s3/s3_endpoint.h"

#include <strings.h>
#include <unistd.h>

#include "common/base/text.h"
#include "kvctl/backup/s3/s3_profile.h"
#include "kvctl/backup/s3/s3_text.h"

static const struct {
	const char *name;
	const char *variable;
} services[] = {
    [S3_SERVICE_S3] = {"s3", "AWS_ENDPOINT_URL_S3"},
    [S3_SERVICE_STS] = {"sts", "AWS_ENDPOINT_URL_STS"},
};

static bool
ignores_endpoints(const struct s3_profile *profile)
{
	struct slice value =
	    s3_trimmed_variable("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS");
	char text[8];

	text_copy(text, sizeof(text),
	    value.size > 0
		? value
		: s3_profile_value(profile, "ignore_configured_endpoint_urls"));
	return strcasecmp(text, "true") == 0;
}

/*
 * Files that no variable selects are exempt: after sudo, $HOME may be that of
 * another user.
 */
static enum status
check_readable(const struct s3_profile *profile, struct error *err)
{
	const struct s3_profile_file *config = &profile->files[S3_CONFIG_FILE];

	if ((profile->is_chosen || config->is_chosen) &&
	    config->problem.code != STATUS_OK &&
	    access(config->path, F_OK) == 0)
		return error_set(err, STATUS_INVALID,
		    "cannot read the profile, which may have an endpoint_url: "
		    "%.120s; make the file readable, or change AWS_CONFIG_FILE",
		    config->problem.text);
	return slice_equal(profile->name, slice_of_string("default"))
	    ? STATUS_OK
	    : s3_profile_check_exists(profile, err);
}

enum status
s3_endpoint_find(enum s3_service service, const struct s3_profile *profile,
    struct s3_endpoint *out, struct error *err)
{
	const char *variable = services[service].variable;
	struct slice url;

	out->setting =
	    s3_variable(variable) != NULL ? variable : "AWS_ENDPOINT_URL";
	url = s3_trimmed_variable(out->setting);
	/* A secret with only a line feed must not select Amazon. */
	if (url.size == 0 && s3_variable(out->setting) != NULL)
		return error_set(err, STATUS_INVALID,
		    "invalid %s: it has only white space; set a URL, or unset "
		    "it",
		    out->setting);
	if (url.size == 0 && profile != NULL && !ignores_endpoints(profile)) {
		out->setting = "endpoint_url in the profile";
		if (check_readable(profile, err) != STATUS_OK ||
		    s3_profile_endpoint(profile, services[service].name, &url,
			err) != STATUS_OK)
			return err->code;
	}
	text_copy(out->url, sizeof(out->url), url);
	return STATUS_OK;
}

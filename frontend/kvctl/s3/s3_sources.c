#include "frontend/kvctl/s3/s3_sources.h"

#include <stdio.h>

#include "common/base/text.h"
#include "frontend/kvctl/s3/s3_issuers.h"
#include "frontend/kvctl/s3/s3_process.h"
#include "frontend/kvctl/s3/s3_profile.h"
#include "frontend/kvctl/s3/s3_text.h"

struct lookup {
	const struct s3_settings *settings;
	const struct s3_link *link;
	struct s3_profile profile;
	bool has_profile; /* it is read only when a source needs it */
	struct s3_credentials *out;
};

/* Returns STATUS_NOT_FOUND, without a message, if it is not configured. */
struct s3_source {
	enum status (*read)(struct lookup *lookup, struct error *err);
};

static const struct s3_profile *
profile_of(struct lookup *lookup)
{
	if (!lookup->has_profile)
		s3_profile_read(&lookup->profile);
	lookup->has_profile = true;
	return &lookup->profile;
}

static struct slice
profile_value(struct lookup *lookup, const char *name)
{
	return s3_profile_bare(
	    s3_profile_either_line(profile_of(lookup), name));
}

static void
name_source(struct lookup *lookup, enum s3_origin origin, const char *name)
{
	lookup->out->origin = origin;
	snprintf(
	    lookup->out->source, sizeof(lookup->out->source), "%.99s", name);
}

static enum status
read_instance(struct lookup *lookup, struct error *err)
{
	switch (lookup->settings->instance) {
	case S3_INSTANCE_AWS:
		name_source(lookup, S3_ISSUED, "the instance's role");
		return s3_issuers_aws_instance(lookup->link, lookup->out, err);
	case S3_INSTANCE_GOOGLE:
		name_source(
		    lookup, S3_ISSUED, "the instance's service account");
		return s3_issuers_google_instance(
		    lookup->link, lookup->out, err);
	default:
		return STATUS_NOT_FOUND;
	}
}

static enum status
set_keys(struct lookup *lookup, const struct slice values[S3_KEY_PARTS],
    struct error *err)
{
	return values[0].size == 0 && values[1].size == 0
	    ? STATUS_NOT_FOUND
	    : s3_credentials_set(lookup->out, values, s3_key_variables, err);
}

static enum status
read_variables(struct lookup *lookup, struct error *err)
{
	struct slice values[S3_KEY_PARTS];

	name_source(lookup, S3_FROM_VARIABLES, "the environment");
	for (size_t i = 0; i < S3_KEY_PARTS; i++)
		values[i] = s3_trimmed_variable(s3_key_variables[i]);
	return set_keys(lookup, values, err);
}

static enum status
read_file_keys(
    struct lookup *lookup, enum s3_profile_kind kind, struct error *err)
{
	const struct s3_profile *profile = profile_of(lookup);
	struct slice values[S3_KEY_PARTS];

	name_source(lookup, S3_FROM_FILE, profile->files[kind].path);
	for (size_t i = 0; i < S3_KEY_PARTS; i++)
		values[i] = s3_profile_bare(
		    s3_profile_line(profile, kind, s3_key_variables[i]));
	return set_keys(lookup, values, err);
}

static enum status
read_credentials_file(struct lookup *lookup, struct error *err)
{
	return read_file_keys(lookup, S3_CREDENTIALS_FILE, err);
}

static enum status
read_config_file(struct lookup *lookup, struct error *err)
{
	return read_file_keys(lookup, S3_CONFIG_FILE, err);
}

/* A later source would act under an identity that the operator did not mean. */
static enum status
check_profile(struct lookup *lookup, struct error *err)
{
	static const char *const unsupported[] = {"source_profile",
	    "credential_source", "sso_session", "sso_start_url"};
	const struct s3_profile *profile = profile_of(lookup);

	name_source(lookup, S3_FROM_FILE, "the profile");
	if (profile->is_chosen && !s3_profile_exists(profile))
		return error_set(err, STATUS_INVALID,
		    "there is no profile [%.*s] in %.70s or %.70s, or they "
		    "cannot be read",
		    TEXT_SHOWN(profile->name, 40),
		    profile->files[S3_CREDENTIALS_FILE].path,
		    profile->files[S3_CONFIG_FILE].path);
	/* Tools for single sign-on put their command beside these settings. */
	if (profile_value(lookup, "credential_process").size > 0 &&
	    profile_value(lookup, "role_arn").size == 0)
		return STATUS_NOT_FOUND;
	for (size_t i = 0; i < sizeof(unsupported) / sizeof(*unsupported); i++)
		if (profile_value(lookup, unsupported[i]).size > 0)
			return error_set(err, STATUS_INVALID,
			    "%s is not supported; use another profile, with "
			    "credential_process = aws configure "
			    "export-credentials --profile %.*s",
			    unsupported[i], TEXT_SHOWN(profile->name, 40));
	return STATUS_NOT_FOUND;
}

static struct slice
identity_value(struct lookup *lookup, const char *variable, const char *name)
{
	return s3_variable(variable) != NULL ? s3_trimmed_variable(variable)
					     : profile_value(lookup, name);
}

static enum status
read_web_identity(struct lookup *lookup, struct error *err)
{
	const struct s3_web_identity identity = {
	    .token_file = identity_value(lookup, "AWS_WEB_IDENTITY_TOKEN_FILE",
		"web_identity_token_file"),
	    .role = identity_value(lookup, "AWS_ROLE_ARN", "role_arn"),
	    .session = identity_value(
		lookup, "AWS_ROLE_SESSION_NAME", "role_session_name"),
	    .region = lookup->settings->location.region};

	name_source(lookup, S3_ISSUED, "the web identity");
	return identity.token_file.size == 0
	    ? STATUS_NOT_FOUND
	    : s3_issuers_web_identity(
		  &identity, lookup->link, lookup->out, err);
}

static enum status
read_process(struct lookup *lookup, struct error *err)
{
	struct slice command =
	    s3_profile_either_line(profile_of(lookup), "credential_process");

	name_source(lookup, S3_ISSUED, "credential_process");
	return command.size == 0
	    ? STATUS_NOT_FOUND
	    : s3_process_run(command, lookup->link, lookup->out, err);
}

static enum status
read_container(struct lookup *lookup, struct error *err)
{
	name_source(lookup, S3_ISSUED, "the container's role");
	return s3_issuers_container(lookup->link, lookup->out, err);
}

/*
 * The order is that of AWS's SDKs, with two exceptions. An instance's role is
 * only used on request, and so comes first. Keys in the credentials file
 * precede a web identity, which EKS may add to a pod that has used those keys.
 */
static const struct s3_source sources[] = {{read_instance}, {read_variables},
    {read_credentials_file}, {check_profile}, {read_web_identity},
    {read_process}, {read_config_file}, {read_container}};

static enum status
explain_absence(struct lookup *lookup, struct error *err)
{
	const struct s3_profile *profile = profile_of(lookup);
	const struct s3_profile_file *file =
	    &profile->files[S3_CREDENTIALS_FILE];

	if (file->problem.code != STATUS_OK)
		error_set(err, STATUS_INVALID, "%.120s", file->problem.text);
	else
		error_set(err, STATUS_INVALID, "%.70s has no keys for [%.*s]",
		    file->path, TEXT_SHOWN(profile->name, 30));
	return error_wrap(err,
	    "no S3 credentials; set AWS_ACCESS_KEY_ID and "
	    "AWS_SECRET_ACCESS_KEY, or provide a credentials file or a role");
}

enum status
s3_sources_read(const struct s3_settings *settings, const struct s3_link *link,
    const struct s3_source **source, struct s3_credentials *out,
    struct error *err)
{
	struct lookup lookup = {.settings = settings, .link = link, .out = out};
	enum status status = STATUS_NOT_FOUND;

	*out = (struct s3_credentials){0};
	for (size_t i = 0; i < sizeof(sources) / sizeof(*sources) &&
	     status == STATUS_NOT_FOUND;
	     i++) {
		if (*source == NULL || *source == &sources[i])
			status = sources[i].read(&lookup, err);
		if (status == STATUS_OK)
			*source = &sources[i];
	}
	if (status == STATUS_NOT_FOUND)
		status = explain_absence(&lookup, err);
	else if (status != STATUS_OK && status != STATUS_SHUTDOWN)
		status =
		    error_wrap(err, "no S3 credentials from %s", out->source);
	s3_profile_deinit(&lookup.profile);
	return status;
}

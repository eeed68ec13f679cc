#include "kvctl/backup/s3/s3_sources.h"

#include <stdio.h>
#include <string.h>

#include "common/base/text.h"
#include "kvctl/backup/s3/s3_issuers.h"
#include "kvctl/backup/s3/s3_process.h"
#include "kvctl/backup/s3/s3_profile.h"
#include "kvctl/backup/s3/s3_text.h"

/* The longest chain of source_profile. A longer one is taken for a loop. */
#define SOURCE_PROFILES_MAX 8

struct lookup {
	const struct s3_settings *settings;
	const struct s3_link *link;
	struct s3_profile profile;
	bool has_profile; /* it is read only when a source needs it */
	/* `profile`, or the profile whose source_profile leads to it. */
	const struct s3_profile *selected;
	unsigned depth; /* the number of source_profile links from there */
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
	return s3_profile_value(profile_of(lookup), name);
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

static enum status
refuse_setting(struct lookup *lookup, const char *name, struct error *err)
{
	name_source(lookup, S3_FROM_FILE, "the profile");
	return error_set(err, STATUS_INVALID,
	    "%s is not supported; use another profile, with "
	    "credential_process = aws configure export-credentials --profile "
	    "%.*s",
	    name, TEXT_SHOWN(profile_of(lookup)->name, 40));
}

/* A later source would act under an identity that the operator did not mean. */
static enum status
check_profile(struct lookup *lookup, struct error *err)
{
	static const char *const unsupported[] = {"credential_source",
	    "sso_session", "sso_start_url", "login_session"};
	const struct s3_profile *profile = profile_of(lookup);

	name_source(lookup, S3_FROM_FILE, "the profile");
	if ((profile->is_chosen || lookup->depth > 0) &&
	    s3_profile_check_exists(profile, err) != STATUS_OK)
		return err->code;
	/* Tools for single sign-on put their command beside these settings. */
	if (profile_value(lookup, "credential_process").size > 0)
		return STATUS_NOT_FOUND;
	if (profile_value(lookup, "source_profile").size > 0 &&
	    profile_value(lookup, "role_arn").size == 0)
		return error_set(err, STATUS_INVALID,
		    "source_profile is not supported without role_arn; add the "
		    "role to [%.*s]",
		    TEXT_SHOWN(profile->name, 40));
	for (size_t i = 0; i < sizeof(unsupported) / sizeof(*unsupported); i++)
		if (profile_value(lookup, unsupported[i]).size > 0)
			return refuse_setting(lookup, unsupported[i], err);
	return STATUS_NOT_FOUND;
}

/* Variables override the selected profile, but not a source_profile. */
static struct slice
identity_value(struct lookup *lookup, const char *variable, const char *name)
{
	return lookup->depth == 0 && s3_variable(variable) != NULL
	    ? s3_trimmed_variable(variable)
	    : profile_value(lookup, name);
}

static struct slice
token_file_of(struct lookup *lookup)
{
	return identity_value(
	    lookup, "AWS_WEB_IDENTITY_TOKEN_FILE", "web_identity_token_file");
}

/* All roles of a chain use the STS of the selected profile. */
static enum status
locate_sts(struct lookup *lookup, bool is_signed, struct s3_role *role,
    struct error *err)
{
	const struct s3_location *location = &lookup->settings->location;

	role->region = location->region;
	if (s3_endpoint_find(
		S3_SERVICE_STS, lookup->selected, &role->sts, err) != STATUS_OK)
		return err->code;
	return s3_location_default_sts(location, is_signed, &role->sts, err);
}

static enum status
read_web_identity(struct lookup *lookup, struct error *err)
{
	struct slice token_file = token_file_of(lookup);
	struct s3_role role = {
	    .arn = identity_value(lookup, "AWS_ROLE_ARN", "role_arn"),
	    .session = identity_value(
		lookup, "AWS_ROLE_SESSION_NAME", "role_session_name")};

	name_source(lookup, S3_ISSUED, "the web identity");
	if (token_file.size == 0)
		return STATUS_NOT_FOUND;
	if (locate_sts(lookup, false, &role, err) != STATUS_OK)
		return err->code;
	return s3_issuers_web_identity(
	    &role, token_file, lookup->link, lookup->out, err);
}

/*
 * EKS may add its variables to a pod that has used the keys of a mounted file.
 * So they do not override a profile or a file that another variable selects.
 */
static enum status
read_identity_variables(struct lookup *lookup, struct error *err)
{
	const struct s3_profile *profile = profile_of(lookup);

	return s3_variable("AWS_WEB_IDENTITY_TOKEN_FILE") == NULL ||
		profile->is_chosen ||
		profile->files[S3_CREDENTIALS_FILE].is_chosen
	    ? STATUS_NOT_FOUND
	    : read_web_identity(lookup, err);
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

static enum status read_role(struct lookup *lookup, struct error *err);

/* Reads the credentials that a profile has apart from its role. */
static enum status
read_own_keys(struct lookup *lookup, struct error *err)
{
	enum status status = read_credentials_file(lookup, err);

	if (status == STATUS_NOT_FOUND)
		status = check_profile(lookup, err);
	if (status == STATUS_NOT_FOUND)
		status = read_process(lookup, err);
	return status == STATUS_NOT_FOUND ? read_config_file(lookup, err)
					  : status;
}

/*
 * Reads the credentials that assume the profile's role. As in AWS's SDKs, the
 * keys of a source_profile precede its own role.
 */
static enum status
read_role_source(struct lookup *lookup, struct error *err)
{
	struct slice name = profile_value(lookup, "source_profile");
	struct lookup source = *lookup; /* borrows the text of the files */
	enum status status;

	if (name.size == 0 || slice_equal(name, lookup->profile.name))
		return read_own_keys(lookup, err);
	source.profile.name = name;
	if (++source.depth > SOURCE_PROFILES_MAX)
		return error_set(err, STATUS_INVALID,
		    "source_profile leads from [%.*s] through more than %d "
		    "profiles; remove the loop",
		    TEXT_SHOWN(lookup->selected->name, 40),
		    SOURCE_PROFILES_MAX);
	status = read_own_keys(&source, err);
	if (status == STATUS_NOT_FOUND)
		status = read_role(&source, err);
	if (status == STATUS_NOT_FOUND)
		return error_set(err, STATUS_INVALID,
		    "the source_profile [%.*s] has no keys; add them, or name "
		    "another profile",
		    TEXT_SHOWN(name, 40));
	return status;
}

/* Replaces the credentials in the lookup with those of the profile's role. */
static enum status
assume_role(struct lookup *lookup, struct error *err)
{
	struct s3_credentials keys = *lookup->out;
	struct s3_role role = {.arn = profile_value(lookup, "role_arn"),
	    .session = identity_value(
		lookup, "AWS_ROLE_SESSION_NAME", "role_session_name"),
	    .external_id = profile_value(lookup, "external_id"),
	    .duration_s = profile_value(lookup, "duration_seconds")};
	enum status status = locate_sts(lookup, true, &role, err);

	*lookup->out = (struct s3_credentials){0};
	name_source(lookup, S3_ISSUED, "the profile's role");
	if (status == STATUS_OK)
		status = s3_issuers_assume_role(
		    &role, &keys, lookup->link, lookup->out, err);
	explicit_bzero(&keys, sizeof(keys));
	return status;
}

/* A profile with role_arn never signs a request to the bucket with its keys. */
static enum status
read_role(struct lookup *lookup, struct error *err)
{
	enum status status;

	if (profile_value(lookup, "role_arn").size == 0)
		return STATUS_NOT_FOUND;
	if (profile_value(lookup, "web_identity_token_file").size > 0)
		return read_web_identity(lookup, err);
	if (profile_value(lookup, "mfa_serial").size > 0)
		return refuse_setting(lookup, "mfa_serial", err);
	if (profile_value(lookup, "credential_source").size > 0)
		return refuse_setting(lookup, "credential_source", err);
	status = read_role_source(lookup, err);
	if (status != STATUS_NOT_FOUND)
		return status == STATUS_OK ? assume_role(lookup, err) : status;
	if (token_file_of(lookup).size > 0)
		return read_web_identity(lookup, err);
	name_source(lookup, S3_FROM_FILE, "the profile");
	return error_set(err, STATUS_INVALID,
	    "[%.*s] has a role_arn, but no keys to assume it; add keys, "
	    "source_profile or web_identity_token_file",
	    TEXT_SHOWN(lookup->profile.name, 40));
}

/*
 * The order is that of the AWS CLI, with two exceptions. An instance's role is
 * only used on request, and so comes first. The other is explained at
 * read_identity_variables().
 */
static const struct s3_source sources[] = {{read_instance}, {read_variables},
    {read_identity_variables}, {read_role}, {read_credentials_file},
    {check_profile}, {read_web_identity}, {read_process}, {read_config_file},
    {read_container}};

static enum status
explain_absence(struct lookup *lookup, struct error *err)
{
	const struct s3_profile *profile = profile_of(lookup);
	const struct s3_profile_file *file =
	    &profile->files[S3_CREDENTIALS_FILE];

	if (file->problem.code != STATUS_OK)
		error_set(err, STATUS_INVALID, "%.110s", file->problem.text);
	else
		error_set(err, STATUS_INVALID, "%.70s has no keys for [%.*s]",
		    file->path, TEXT_SHOWN(profile->name, 30));
	return error_wrap(err,
	    "no S3 credentials; set AWS_ACCESS_KEY_ID and "
	    "AWS_SECRET_ACCESS_KEY, or for an instance's role "
	    "KVCTL_BACKUP_INSTANCE_ROLE=aws or google");
}

enum status
s3_sources_read(const struct s3_settings *settings, const struct s3_link *link,
    const struct s3_source **source, struct s3_credentials *out,
    struct error *err)
{
	struct lookup lookup = {.settings = settings, .link = link, .out = out};
	enum status status = STATUS_NOT_FOUND;

	lookup.selected = &lookup.profile;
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

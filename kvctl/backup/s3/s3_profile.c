#include "kvctl/backup/s3/s3_profile.h"

#include <stdio.h>
#include <string.h>

#include "common/base/text.h"
#include "common/base/word.h"
#include "kvctl/backup/s3/s3_text.h"

/* A setting in one of the files. */
struct query {
	const char *section_type; /* "profile" or "services" */
	struct slice section;
	const char *group; /* the setting is below "GROUP ="; NULL: it is not */
	const char *name;
};

static void
read_file(const char *variable, const char *name, struct s3_profile_file *out)
{
	const char *path = s3_variable(variable);
	const char *home = s3_variable("HOME");

	out->is_chosen = path != NULL;
	if (path != NULL)
		s3_expand_path(slice_of_string(path), out->path);
	else
		snprintf(out->path, sizeof(out->path), "%.900s/.aws/%s",
		    home != NULL ? home : "", name);
	out->problem.code = s3_read_text(out->path, &out->text, &out->problem);
}

void
s3_profile_read(struct s3_profile *out)
{
	const char *name =
	    s3_either_variable("AWS_PROFILE", "AWS_DEFAULT_PROFILE");

	*out = (struct s3_profile){
	    .name = s3_trim(slice_of_string(name != NULL ? name : "default")),
	    .is_chosen = name != NULL};
	read_file("AWS_SHARED_CREDENTIALS_FILE", "credentials",
	    &out->files[S3_CREDENTIALS_FILE]);
	read_file("AWS_CONFIG_FILE", "config", &out->files[S3_CONFIG_FILE]);
}

void
s3_profile_deinit(struct s3_profile *profile)
{
	for (size_t i = 0; i < S3_PROFILE_FILES; i++)
		buffer_forget(&profile->files[i].text);
}

/* The config file writes [TYPE NAME], except for the profile [default]. */
static bool
is_section(
    const struct query *query, enum s3_profile_kind kind, struct slice line)
{
	struct slice name;

	if (!text_cut(&line, ']', &name))
		return false;
	name = text_trim(name);
	if (kind == S3_CONFIG_FILE &&
	    (strcmp(query->section_type, "profile") != 0 ||
		!slice_equal(name, slice_of_string("default"))) &&
	    (!text_take(&name, query->section_type) || name.size == 0 ||
		!isblank(name.data[0])))
		return false;
	return slice_equal(s3_profile_bare(name), query->section);
}

/* Returns true if the line is "NAME = VALUE" or "NAME: VALUE". */
static bool
split_setting(struct slice line, struct slice *name, struct slice *value)
{
	for (size_t i = 0; i < line.size; i++)
		if (line.data[i] == '=' || line.data[i] == ':') {
			*name = text_trim(slice_of(line.data, i));
			*value = text_trim(text_behind(line, i + 1));
			return line.data[0] != '#' && line.data[0] != ';';
		}
	return false;
}

/* Returns true if the file has the section. The last value of a name counts. */
static bool
search(const struct s3_profile *profile, enum s3_profile_kind kind,
    const struct query *query, struct slice *found)
{
	struct slice text = buffer_slice(&profile->files[kind].text);
	/* Lines that are indented below a line like "s3 =" belong to it. */
	size_t group_indent = SIZE_MAX;
	struct slice group = SLICE_EMPTY;
	bool is_inside = false;
	bool exists = false;

	*found = SLICE_EMPTY;
	while (text.size > 0) {
		struct slice whole, line, name, value;
		bool is_nested;
		size_t indent;

		(void)text_cut_line(&text, &whole);
		line = text_trim(whole);
		indent = (size_t)(line.data - whole.data);
		if (text_take(&line, "[")) {
			is_inside = is_section(query, kind, line);
			exists |= is_inside;
			group_indent = SIZE_MAX;
			continue;
		}
		if (!is_inside || !split_setting(line, &name, &value))
			continue;
		is_nested = indent > group_indent;
		if (!is_nested) {
			group = name;
			group_indent = value.size == 0 ||
				value.data[0] == '#' || value.data[0] == ';'
			    ? indent
			    : SIZE_MAX;
		}
		if (slice_is_word(name, query->name) &&
		    (query->group != NULL
			    ? is_nested && slice_is_word(group, query->group)
			    : !is_nested))
			*found = value;
	}
	return exists;
}

enum status
s3_profile_check_exists(const struct s3_profile *profile, struct error *err)
{
	const struct query query = {"profile", profile->name, NULL, ""};
	struct slice ignored;

	if (search(profile, S3_CREDENTIALS_FILE, &query, &ignored) ||
	    search(profile, S3_CONFIG_FILE, &query, &ignored))
		return STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    "there is no profile [%.*s] in %.70s or %.70s, or they cannot be "
	    "read",
	    TEXT_SHOWN(profile->name, 40),
	    profile->files[S3_CREDENTIALS_FILE].path,
	    profile->files[S3_CONFIG_FILE].path);
}

struct slice
s3_profile_line(const struct s3_profile *profile, enum s3_profile_kind kind,
    const char *name)
{
	const struct query query = {"profile", profile->name, NULL, name};
	struct slice value;

	(void)search(profile, kind, &query, &value);
	return value;
}

struct slice
s3_profile_either_line(const struct s3_profile *profile, const char *name)
{
	struct slice value =
	    s3_profile_line(profile, S3_CREDENTIALS_FILE, name);

	return value.size > 0 ? value
			      : s3_profile_line(profile, S3_CONFIG_FILE, name);
}

struct slice
s3_profile_value(const struct s3_profile *profile, const char *name)
{
	return s3_profile_bare(s3_profile_either_line(profile, name));
}

enum status
s3_profile_endpoint(const struct s3_profile *profile, const char *service,
    struct slice *out, struct error *err)
{
	const struct query shared = {"services",
	    s3_profile_value(profile, "services"), service, "endpoint_url"};
	/* Providers document this form, for a plugin of the AWS CLI. */
	const struct query nested = {
	    "profile", profile->name, service, "endpoint_url"};

	*out = SLICE_EMPTY;
	if (shared.section.size > 0 &&
	    !search(profile, S3_CONFIG_FILE, &shared, out))
		return error_set(err, STATUS_INVALID,
		    "%.70s has no section [services %.*s]; add it, or remove "
		    "\"services\" from the profile [%.*s]",
		    profile->files[S3_CONFIG_FILE].path,
		    TEXT_SHOWN(shared.section, 40),
		    TEXT_SHOWN(profile->name, 40));
	for (enum s3_profile_kind kind = 0;
	     kind < S3_PROFILE_FILES && out->size == 0; kind++)
		(void)search(profile, kind, &nested, out);
	if (out->size == 0)
		*out = s3_profile_either_line(profile, "endpoint_url");
	*out = s3_profile_bare(*out);
	return STATUS_OK;
}

struct slice
s3_profile_bare(struct slice value)
{
	value = text_trim(value);
	for (size_t i = 1; i < value.size; i++)
		if (isblank(value.data[i - 1]) &&
		    (value.data[i] == '#' || value.data[i] == ';'))
			value = text_trim(slice_of(value.data, i));
	if (value.size >= 2 && value.data[0] == value.data[value.size - 1] &&
	    (value.data[0] == '"' || value.data[0] == '\''))
		return slice_of(value.data + 1, value.size - 2);
	return value;
}

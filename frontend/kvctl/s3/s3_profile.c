#include "frontend/kvctl/s3/s3_profile.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "common/base/text.h"
#include "frontend/kvctl/s3/s3_text.h"

static void
read_file(const char *variable, const char *name, struct s3_profile_file *out)
{
	const char *path = s3_variable(variable);
	const char *home = s3_variable("HOME");

	if (path != NULL)
		snprintf(out->path, sizeof(out->path), "%s", path);
	else
		snprintf(out->path, sizeof(out->path), "%.900s/.aws/%s",
		    home != NULL ? home : "", name);
	out->problem.code = s3_read_text(out->path, &out->text, &out->problem);
}

void
s3_profile_read(struct s3_profile *out)
{
	const char *name = s3_variable("AWS_PROFILE");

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

/* The config file writes [profile NAME], except for [default]. */
static bool
is_own_section(const struct s3_profile *profile, enum s3_profile_kind kind,
    struct slice line)
{
	struct slice name;

	if (!text_cut(&line, ']', &name))
		return false;
	name = text_trim(name);
	if (kind == S3_CONFIG_FILE && !text_take(&name, "profile ") &&
	    !slice_equal(name, slice_of_string("default")))
		return false;
	return slice_equal(s3_profile_bare(name), profile->name);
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

/* Returns true if the file has the profile. The last value of a name counts. */
static bool
search(const struct s3_profile *profile, enum s3_profile_kind kind,
    const char *wanted, struct slice *found)
{
	struct slice text = buffer_slice(&profile->files[kind].text);
	/* Lines that are indented below a line like "s3 =" belong to it. */
	size_t group_indent = SIZE_MAX;
	bool is_inside = false;
	bool exists = false;

	*found = SLICE_EMPTY;
	while (text.size > 0) {
		struct slice whole, line, name, value;
		size_t indent;

		(void)text_cut_line(&text, &whole);
		line = text_trim(whole);
		indent = (size_t)(line.data - whole.data);
		if (text_take(&line, "[")) {
			is_inside = is_own_section(profile, kind, line);
			exists |= is_inside;
			group_indent = SIZE_MAX;
		} else if (is_inside && indent <= group_indent &&
		    split_setting(line, &name, &value)) {
			group_indent = value.size == 0 ? indent : SIZE_MAX;
			if (name.size == strlen(wanted) &&
			    strncasecmp(wanted, (const char *)name.data,
				name.size) == 0)
				*found = value;
		}
	}
	return exists;
}

bool
s3_profile_exists(const struct s3_profile *profile)
{
	struct slice ignored;

	return search(profile, S3_CREDENTIALS_FILE, "", &ignored) ||
	    search(profile, S3_CONFIG_FILE, "", &ignored);
}

struct slice
s3_profile_line(const struct s3_profile *profile, enum s3_profile_kind kind,
    const char *name)
{
	struct slice value;

	(void)search(profile, kind, name, &value);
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

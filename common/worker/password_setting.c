#include "common/worker/password_setting.h"

#include <unistd.h>

#include "common/codec/placeholder.h"
#include "common/worker/accepted_files.h"
#include "common/worker/settings.h"
#include "common/codec/secret_line.h"

struct reading {
	const char *path;
	struct buffer *out;
};

bool
password_setting_is_given(const struct settings *settings)
{
	return settings_has(settings, CONFIG_PASSWORD) ||
	    settings_has(settings, CONFIG_PASSWORD_FILE);
}

static enum status
parse_file(void *context, struct slice content, struct error *err)
{
	const struct reading *reading = context;

	if (secret_line_take(reading->path, content, reading->out, err) ==
		STATUS_OK &&
	    placeholder_check_password(buffer_slice(reading->out), err) ==
		STATUS_OK)
		return STATUS_OK;
	buffer_forget(reading->out);
	return err->code;
}

static enum status
read_password(const struct settings *settings, enum config_key key,
    enum config_key file_key, struct buffer *out, struct error *err)
{
	struct reading reading = {.out = out};
	struct accepted_file file = {.key = file_key,
	    .bytes_max = SECRET_LINE_FILE_BYTES_MAX,
	    .parse = parse_file,
	    .context = &reading};

	/* The supervisor has checked it with the rest of the configuration. */
	if (settings_has(settings, key)) {
		buffer_append_slice(
		    out, slice_of_string(settings_string(settings, key)));
		return STATUS_OK;
	}
	reading.path = file.path = settings_string(settings, file_key);
	return accepted_files_read(&file, err) == STATUS_OK ||
		accepted_files_read_copy(&file)
	    ? STATUS_OK
	    : err->code;
}

enum status
password_setting_read(
    const struct settings *settings, struct buffer *out, struct error *err)
{
	if (read_password(settings, CONFIG_PASSWORD, CONFIG_PASSWORD_FILE, out,
		err) == STATUS_OK)
		return STATUS_OK;
	if (err->code != STATUS_NOT_FOUND)
		err->code = STATUS_INVALID;
	return error_wrap(err,
	    "auth.password_file (KVSTORE_PASSWORD_FILE), read as uid %u",
	    (unsigned)geteuid());
}

enum status
password_setting_read_for_shards(
    const struct settings *settings, struct buffer *out, struct error *err)
{
	return read_password(settings, CONFIG_SHARDS_PASSWORD,
	    CONFIG_SHARDS_PASSWORD_FILE, out, err);
}

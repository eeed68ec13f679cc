#include "common/worker/password_setting.h"

#include <unistd.h>

#include "common/codec/placeholder.h"
#include "common/worker/accepted_files.h"
#include "common/worker/settings.h"
#include "common/codec/secret_line.h"

#define FILE_BYTES_MAX 4096u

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
check_password(struct buffer *password, struct error *err)
{
	struct slice trimmed = secret_line_trim(buffer_slice(password));

	if (trimmed.size == 0)
		(void)error_set(err, STATUS_INVALID,
		    "the password contains only whitespace");
	else if (placeholder_check_password(trimmed, err) == STATUS_OK)
		return STATUS_OK;
	buffer_forget(password);
	return err->code;
}

static enum status
parse_file(void *context, struct slice content, struct error *err)
{
	const struct reading *reading = context;

	if (secret_line_take(reading->path, content, reading->out, err) ==
	    STATUS_OK)
		return check_password(reading->out, err);
	buffer_forget(reading->out);
	return err->code;
}

enum status
password_setting_read(
    const struct settings *settings, struct buffer *out, struct error *err)
{
	struct reading reading = {.out = out};
	struct accepted_file file = {.key = CONFIG_PASSWORD_FILE,
	    .bytes_max = FILE_BYTES_MAX,
	    .parse = parse_file,
	    .context = &reading};

	if (settings_has(settings, CONFIG_PASSWORD)) {
		buffer_append_slice(out,
		    slice_of_string(
			settings_string(settings, CONFIG_PASSWORD)));
		return check_password(out, err);
	}
	reading.path = file.path =
	    settings_string(settings, CONFIG_PASSWORD_FILE);
	if (accepted_files_read(&file, err) == STATUS_OK ||
	    accepted_files_read_copy(&file))
		return STATUS_OK;
	if (err->code != STATUS_NOT_FOUND)
		err->code = STATUS_INVALID;
	return error_wrap(err,
	    "auth.password_file (KVSTORE_PASSWORD_FILE), read as uid %u",
	    (unsigned)geteuid());
}

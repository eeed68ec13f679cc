#include "common/codec/secret_line.h"

#include <string.h>

#include "common/base/text.h"
#include "common/codec/encoding.h"

/* Text that was copied from a web page or a document has the invisible ones. */
static const char *const blanks[] = {
    " ", "\t", "\r", "\n", "\u00a0", "\u200b", "\u202f", "\u3000", "\ufeff"};

static bool
trim_once(struct slice *text)
{
	for (size_t i = 0; i < sizeof(blanks) / sizeof(blanks[0]); i++)
		if (text_take(text, blanks[i]) ||
		    text_take_suffix(text, blanks[i]))
			return true;
	return false;
}

struct slice
secret_line_trim(struct slice line)
{
	while (trim_once(&line))
		continue;
	return line;
}

const char *
secret_line_copy_trimmed(const char *line, struct buffer *out)
{
	struct slice trimmed = secret_line_trim(slice_of_string(line));

	if (trimmed.size == strlen(line))
		return NULL;
	buffer_append_slice(out, trimmed);
	buffer_append_byte(out, '\0');
	return (const char *)buffer_slice(out).data;
}

static enum status
find_line(
    const char *path, struct slice text, struct slice *out, struct error *err)
{
	struct slice line;

	*out = SLICE_EMPTY;
	while (text.size > 0) {
		(void)text_cut(&text, '\n', &line);
		if (secret_line_trim(line).size == 0)
			continue;
		if (out->size > 0)
			return error_set(err, STATUS_INVALID,
			    "%.200s has several lines; a secret must be a "
			    "single line",
			    path);
		while (line.data[line.size - 1] == '\r')
			line.size--;
		*out = line;
	}
	return out->size > 0
	    ? STATUS_OK
	    : error_set(err, STATUS_INVALID, "%.200s contains no secret", path);
}

enum status
secret_line_take(
    const char *path, struct slice file, struct buffer *out, struct error *err)
{
	struct buffer text = {0};
	struct slice line;
	enum status status;

	if (encoding_decode(file, &text, err) != STATUS_OK) {
		buffer_forget(&text);
		return error_wrap(err, "%.200s", path);
	}
	status = find_line(path, buffer_slice(&text), &line, err);
	buffer_append_slice(out, line);
	buffer_forget(&text);
	return status;
}

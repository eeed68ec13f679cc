#include "frontend/access/secret_line.h"

#include <string.h>

#include "common/codec/utf16.h"

enum status
secret_line_take(
    const char *path, struct slice file, struct buffer *out, struct error *err)
{
	size_t begun = buffer_size(out);

	utf16_append_any(file, out);
	while (buffer_size(out) > begun &&
	    (out->data[out->end - 1] == '\n' ||
		out->data[out->end - 1] == '\r'))
		out->end--;
	if (buffer_size(out) == begun)
		return error_set(
		    err, STATUS_INVALID, "%.200s contains no secret", path);
	if (memchr(out->data + out->start + begun, '\n',
		buffer_size(out) - begun) != NULL)
		return error_set(err, STATUS_INVALID,
		    "%.200s has several lines; a secret must be a single line",
		    path);
	return STATUS_OK;
}

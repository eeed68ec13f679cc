#include "common/store/crash_record.h"

#include <string.h>

#include "common/os/small_file.h"

bool
crash_record_read(const char *directory, struct crash_record *out)
{
	struct buffer bytes = {0};
	struct error ignored;
	size_t length = 0;
	bool is_read =
	    small_file_read(file_system_real(), directory, CRASH_RECORD_NAME,
		sizeof(*out), &bytes, &ignored) == STATUS_OK &&
	    buffer_size(&bytes) == sizeof(*out);

	*out = (struct crash_record){0};
	if (is_read)
		memcpy(out, bytes.data, sizeof(*out));
	buffer_deinit(&bytes);
	while (length < CRASH_REPORT_BYTES - 1 && out->report[length] >= ' ' &&
	    out->report[length] <= '~')
		length++;
	out->report[length] = '\0';
	return is_read;
}

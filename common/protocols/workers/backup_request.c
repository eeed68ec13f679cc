#include "common/protocols/workers/backup_request.h"

#include "common/base/text.h"
#include "common/codec/append.h"
#include "common/protocols/workers/write_hold.h"

/* The file of the last backup's time has twelve digits. */
#define TIME_S_END UINT64_C(1000000000000)

void
backup_request_encode(const struct backup_request *request, struct buffer *out)
{
	buffer_append_byte(out, (uint8_t)request->verb);
	u64_append(out, request->token);
	u64_append(out, request->number);
	buffer_append_slice(out, slice_of_string(request->name));
}

bool
backup_request_is_file_name(struct slice name)
{
	bool is_after_separator = true;

	for (size_t i = 0; i < name.size; i++) {
		uint8_t byte = name.data[i];
		bool is_separator = byte == '/' || byte == '.' || byte == '-';

		if (is_separator ? is_after_separator
				 : !(byte >= 'a' && byte <= 'z') &&
			    !(byte >= '0' && byte <= '9'))
			return false;
		is_after_separator = is_separator;
	}
	return !is_after_separator && name.size < BACKUP_FILE_NAME_BYTES;
}

bool
backup_request_decode(struct slice bytes, struct backup_request *out)
{
	uint8_t verb;

	if (!u8_take(&bytes, &verb) || !u64_take(&bytes, &out->token) ||
	    !u64_take(&bytes, &out->number) || out->token == 0 ||
	    verb < BACKUP_RESERVE || verb > BACKUP_RECORD)
		return false;
	out->verb = (enum backup_verb)verb;
	text_copy(out->name, sizeof(out->name), bytes);
	if (verb == BACKUP_READ)
		return backup_request_is_file_name(bytes) &&
		    out->number <= INT64_MAX / 2;
	return bytes.size == 0 &&
	    out->number <
	    (verb == BACKUP_HOLD ? WRITE_HOLD_MS_MAX + 1 : TIME_S_END);
}

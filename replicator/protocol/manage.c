#include "replicator/protocol/manage.h"

#include "common/codec/append.h"
#include "replicator/protocol/envelope.h"

#define MANAGED_HEAD_BYTES 16

void
manage_encode(uint64_t number, struct slice request, struct buffer *out)
{
	u64_append(out, number);
	buffer_append_slice(out, request);
}

bool
manage_decode(struct slice body, uint64_t *number, struct slice *request)
{
	*request = body;
	return u64_take(request, number) && *number != 0 && request->size > 0;
}

void
managed_encode(const struct managed *managed, struct buffer *out)
{
	size_t room =
	    envelope_body_bytes_max(ENVELOPE_MANAGED) - MANAGED_HEAD_BYTES;
	struct slice content = managed->content;

	if (content.size > room)
		content.size = room;
	u64_append(out, managed->number);
	u32_append(out, managed->status);
	u32_append(out, 0);
	buffer_append_slice(out, content);
}

bool
managed_decode(struct slice body, struct managed *out)
{
	uint32_t status;
	uint32_t zero;

	if (!u64_take(&body, &out->number) || !u32_take(&body, &status) ||
	    !u32_take(&body, &zero))
		return false;
	out->status = (enum status)status;
	out->content = body;
	return out->number != 0 && zero == 0 &&
	    status_name(out->status)[0] != '?';
}

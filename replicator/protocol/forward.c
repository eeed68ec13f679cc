#include "replicator/protocol/forward.h"

#include "common/base/check.h"
#include "common/codec/append.h"
#include "replicator/protocol/envelope.h"

bool
forward_add(struct buffer *body, struct slice batch)
{
	CHECK(batch.size > 0);
	if (buffer_size(body) + 4 + batch.size >
	    envelope_body_bytes_max(ENVELOPE_FORWARD))
		return false;
	sized_append(body, batch);
	return true;
}

bool
forward_check(struct slice body)
{
	struct slice batch;

	do {
		if (!sized_take(&body, &batch) || batch.size == 0)
			return false;
	} while (body.size > 0);
	return true;
}

bool
forward_take(struct slice *body, struct slice *batch)
{
	return sized_take(body, batch);
}

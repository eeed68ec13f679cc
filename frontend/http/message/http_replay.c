/* http_assembler.h: carries an incomplete request to another assembler. */
#include "frontend/http/message/http_assembler_private.h"

bool
http_assembler_can_replay(const struct http_assembler *assembler)
{
	if (assembler->phase == PHASE_DONE || assembler->phase == PHASE_HEAD)
		return true;
	return !assembler->is_skipping &&
	    (assembler->phase == PHASE_SIZED ||
		(assembler->phase == PHASE_CHUNKED &&
		    http_chunks_can_replay(&assembler->chunks)));
}

void
http_assembler_replay(
    const struct http_assembler *assembler, struct buffer *out)
{
	struct slice body = body_of(assembler);

	if (assembler->phase == PHASE_DONE)
		return;
	/* One byte stands for a spooled body, since no chunk can be empty. */
	if (http_assembler_spooled_body(assembler) != NULL)
		body.size = 1;
	buffer_append_slice(out, buffer_slice(&assembler->head));
	if (assembler->phase == PHASE_CHUNKED)
		http_chunks_replay(&assembler->chunks, body, out);
	else if (assembler->phase == PHASE_SIZED)
		buffer_append_slice(out, body);
}

struct spool_buffer *
http_assembler_spooled_body(const struct http_assembler *assembler)
{
	return is_in_body(assembler) &&
		spool_buffer_size(assembler->spooled_body) > 0
	    ? assembler->spooled_body
	    : NULL;
}

bool
http_assembler_adopt_body(
    struct http_assembler *assembler, struct spool_buffer *body)
{
	uint64_t added = spool_buffer_size(body) - 1;

	if (!is_in_body(assembler) || assembler->body_bytes != 1 ||
	    (assembler->phase == PHASE_SIZED && added >= assembler->body_left))
		return false;
	if (assembler->phase == PHASE_SIZED)
		assembler->body_left -= added;
	assembler->body_bytes += added;
	http_assembler_replace_body(assembler, body);
	return true;
}

#include "frontend/http/bridge/reply_scanner.h"

#include "common/base/arithmetic.h"
#include "common/base/text.h"

#define SUBSTITUTE "-" REPLY_TOO_LARGE_ERROR "\r\n"

_Static_assert(
    sizeof(SUBSTITUTE) <= REPLY_KEPT_BYTES, "a substitute is not replaced");

void
reply_substitute_append(struct buffer *out, struct slice reply)
{
	if (reply.data[0] != '-') {
		buffer_append_slice(out, slice_of_string(SUBSTITUTE));
		return;
	}
	buffer_append(out, reply.data, REPLY_KEPT_BYTES - strlen("...\r\n"));
	buffer_append_slice(out, slice_of_string("...\r\n"));
}

/* The state of one call. Kept bytes move forward over the discarded ones. */
struct pass {
	struct reply_scanner *scanner;
	uint8_t *kept; /* the first scanned_bytes are final */
	struct slice rest;
};

static void
keep(struct pass *pass, struct slice bytes)
{
	uint8_t *to = pass->kept + pass->scanner->scanned_bytes;

	if (to != bytes.data)
		memmove(to, bytes.data, bytes.size);
	pass->scanner->scanned_bytes += bytes.size;
}

/* Consumes `size` bytes of the current reply; its first ones are kept. */
static void
consume(struct pass *pass, size_t size)
{
	struct reply_scanner *scanner = pass->scanner;
	size_t end = scanner->scanned_bytes + size;
	size_t least = scanner->start + REPLY_KEPT_BYTES;

	if (end > scanner->bytes_max && end > least)
		scanner->is_discarded = true;
	if (scanner->is_discarded) {
		scanner->scanned_bytes = u64_min(scanner->scanned_bytes, least);
		end = u64_min(end, least);
		scanner->discarded_bytes += size;
	}
	keep(pass, slice_of(pass->rest.data, end - scanner->scanned_bytes));
	pass->rest = text_behind(pass->rest, size);
}

static void
end_reply(struct pass *pass)
{
	struct reply_scanner *scanner = pass->scanner;
	struct buffer error = {0};

	if (scanner->is_discarded) {
		reply_substitute_append(&error,
		    slice_of(pass->kept + scanner->start, REPLY_KEPT_BYTES));
		scanner->scanned_bytes = scanner->start;
		keep(pass, buffer_slice(&error));
		buffer_deinit(&error);
	}
	scanner->is_discarded = false;
	scanner->start = scanner->scanned_bytes;
	scanner->awaited_replies--;
}

/* Returns true if it has begun to skip an incomplete string. */
static bool
begin_skipping(struct pass *pass, const struct resp_token *token)
{
	struct reply_scanner *scanner = pass->scanner;
	struct slice text = pass->rest;
	struct slice header;
	uint64_t size;

	if (token->number <= REPLY_KEPT_BYTES || !text_cut_line(&text, &header))
		return false;
	size = pass->rest.size - text.size + (uint64_t)token->number + 2;
	if (!scanner->is_discarded &&
	    scanner->scanned_bytes + size <= scanner->bytes_max)
		return false;
	scanner->is_discarded = true;
	scanner->skipped_bytes = size;
	return true;
}

static void
count_token(struct reply_scanner *scanner, const struct resp_token *token)
{
	uint64_t elements = resp_token_elements(token);

	if (scanner->awaited_tokens > 0) {
		scanner->awaited_tokens += elements - 1;
	} else if (scanner->awaits_exec && scanner->awaited_replies == 2) {
		scanner->awaits_exec = false;
		scanner->awaited_replies += elements;
	} else {
		scanner->awaited_tokens = elements;
	}
}

static enum resp_read
scan_token(struct pass *pass, struct resp_token *token)
{
	struct reply_scanner *scanner = pass->scanner;
	struct slice after = pass->rest;
	size_t size;

	if (scanner->skipped_bytes == 0) {
		enum resp_read read = resp_reply_next(&after, token);

		if (read == RESP_READ_OK)
			consume(pass, pass->rest.size - after.size);
		else if (read == RESP_READ_MALFORMED ||
		    !begin_skipping(pass, token))
			return read;
		count_token(scanner, token);
		if (read == RESP_READ_OK)
			return read;
	}
	size = u64_min(scanner->skipped_bytes, pass->rest.size);
	consume(pass, size);
	scanner->skipped_bytes -= size;
	return scanner->skipped_bytes > 0 ? RESP_READ_INCOMPLETE : RESP_READ_OK;
}

enum resp_read
reply_scanner_scan(struct reply_scanner *scanner, struct buffer *replies)
{
	struct pass pass = {scanner, replies->data + replies->start,
	    text_behind(buffer_slice(replies), scanner->scanned_bytes)};
	enum resp_read read = RESP_READ_OK;
	struct resp_token token = {0};
	uint8_t *end;

	while (read == RESP_READ_OK && scanner->awaited_replies > 0) {
		read = scan_token(&pass, &token);
		if (read == RESP_READ_OK && scanner->awaited_tokens == 0)
			end_reply(&pass);
	}
	end = pass.kept + scanner->scanned_bytes;
	if (end != pass.rest.data)
		memmove(end, pass.rest.data, pass.rest.size);
	replies->end = replies->start + scanner->scanned_bytes + pass.rest.size;
	/* A worker that ends the connection may send one more error. */
	return read == RESP_READ_OK && (token.type != ':' || pass.rest.size > 0)
	    ? RESP_READ_MALFORMED
	    : read;
}

/*
 * RESP replies of an untrusted server. Every prefix of a token is incomplete,
 * and kvctl's reader ends a reply where resp_reply_take() does.
 */
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/codec/decimal.h"
#include "common/client/redis/redis_reply.h"
#include "common/protocols/resp/resp_reply.h"
#include "tests/fuzz/fuzz.h"

#define PREFIX_BYTES_MAX 64

static void
check_prefixes(struct slice bytes)
{
	for (size_t size = 0; size < bytes.size && size < PREFIX_BYTES_MAX;
	     size++) {
		uint8_t *copy = fuzz_copy(slice_of(bytes.data, size));
		struct slice prefix = slice_of(copy, size);
		struct resp_token token;

		CHECK(resp_reply_next(&prefix, &token) == RESP_READ_INCOMPLETE);
		CHECK(prefix.size == size);
		mem_free(copy);
	}
}

/* Short and long numbers have separate paths, and must follow one rule. */
static void
check_number(struct slice bytes, const struct resp_token *token)
{
	struct slice line;
	int64_t number = 0;

	CHECK(text_cut_line(&bytes, &line));
	CHECK(strchr("+-_,#(", token->type) != NULL ||
	    decimal_parse(text_behind(line, 1), &number));
	CHECK(token->number == number);
}

static void
check_tokens(struct slice input)
{
	struct slice rest = input;
	struct resp_token token;

	for (; resp_reply_next(&rest, &token) == RESP_READ_OK; input = rest) {
		struct slice bytes =
		    slice_of(input.data, input.size - rest.size);

		CHECK(token.text.size < bytes.size);
		check_prefixes(bytes);
		check_number(bytes, &token);
	}
	CHECK(rest.size == input.size);
}

static void
check_replies(struct slice input)
{
	struct redis_reply_reader reader = {0};
	const struct redis_reply *reply;
	struct slice whole;
	struct error err;
	size_t size;

	while (redis_reply_read(&reader, input, &reply, &size, &err) ==
		STATUS_OK &&
	    reply != NULL)
		CHECK(resp_reply_take(&input, &whole) && whole.size == size);
	redis_reply_reader_deinit(&reader);
	while (resp_reply_take(&input, &whole))
		CHECK(whole.size > 0 && whole.data + whole.size == input.data);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	check_tokens(slice_of(data, size));
	check_replies(slice_of(data, size));
	return 0;
}

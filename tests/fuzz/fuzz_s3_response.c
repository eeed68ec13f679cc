/* An HTTP response decodes the same in pieces, and its refusal is printable. */
#include "common/base/arithmetic.h"
#include "common/base/text.h"
#include "kvctl/backup/s3/s3_credentials.h"
#include "kvctl/backup/s3/s3_location.h"
#include "kvctl/backup/s3/s3_refusal.h"
#include "kvctl/backup/s3/s3_response.h"
#include "tests/fuzz/fuzz.h"

static void
decode(struct slice input, size_t piece_bytes, struct s3_response *out)
{
	struct error err;

	s3_response_init(out);
	while (input.size > 0) {
		size_t size = u64_min(input.size, piece_bytes);

		if (s3_response_feed(out, slice_of(input.data, size), &err) !=
		    STATUS_OK)
			return;
		input = text_behind(input, size);
	}
	s3_response_end(out);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct s3_credentials credentials = {.secret_key = "key"};
	static const struct s3_location location = {.region = "us-east-1"};
	struct s3_response whole;
	struct s3_response pieces;
	bool is_unauthenticated;
	struct error err;

	decode(slice_of(data, size), SIZE_MAX, &whole);
	decode(slice_of(data, size), 1 + size % 7, &pieces);
	if (whole.is_complete && pieces.is_complete) {
		CHECK(whole.status == pieces.status);
		CHECK(slice_equal(
		    buffer_slice(&whole.body), buffer_slice(&pieces.body)));
	}
	CHECK(s3_refusal_explain(&whole, &location, &credentials, 1369353600,
		  &is_unauthenticated, &err) != STATUS_OK);
	for (const char *at = err.text; *at != '\0'; at++)
		CHECK(*at >= ' ' && *at <= '~');
	s3_response_deinit(&whole);
	s3_response_deinit(&pieces);
	return 0;
}

/* No header of a reply gives a range outside its object, or a raw region. */
#include "common/base/text.h"
#include "kvctl/backup/s3/s3_http.h"
#include "tests/fuzz/fuzz.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice input = slice_of(data, size);
	struct s3_response response = {0};
	struct slice line;

	while (text_cut_line(&input, &line))
		s3_http_decode_header(line, &response);
	CHECK(
	    !response.has_range || response.range_first < response.object_size);
	for (const char *at = response.region; *at != '\0'; at++)
		CHECK(*at >= ' ' && *at <= '~');
	return 0;
}

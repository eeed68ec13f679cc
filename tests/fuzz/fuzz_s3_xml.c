/* A page of an S3 listing: each of its objects can be found by its key. */
#include "kvctl/backup/s3/s3_xml.h"
#include "tests/fuzz/fuzz.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char next[S3_XML_TEXT_BYTES_MAX];
	struct s3_listing listing = {0};
	struct s3_xml_error refusal;
	struct s3_credentials credentials;
	struct error err;

	(void)!s3_xml_page(slice_of(data, size), "p/", &listing, next, &err);
	s3_listing_sort(&listing);
	for (size_t i = 0; i < listing.count; i++)
		CHECK(s3_listing_find(&listing, listing.objects[i].key) ==
		    &listing.objects[i]);
	s3_listing_deinit(&listing);
	s3_xml_error(slice_of(data, size), &refusal);
	(void)!s3_xml_credentials(slice_of(data, size), 0, &credentials, &err);
	return 0;
}

#include "kvctl/backup/s3/s3_xml.h"
#include "tests/support/suite.h"

#define PAGE(content) "<ListBucketResult>" content "</ListBucketResult>"

static void
a_page_has_objects_directories_and_a_token(void)
{
	static const char body[] = PAGE(
	    "<Prefix>p/</Prefix><IsTruncated>true</IsTruncated>"
	    "<NextContinuationToken>t=</NextContinuationToken>"
	    "<Contents><Key>p/</Key><Size>0</Size></Contents>"
	    "<Contents><Size>7</Size><Key>p/x&amp;y</Key><Owner><ID/></Owner>"
	    "<LastModified>2013-05-24T00:00:01.500Z</LastModified></Contents>"
	    "<CommonPrefixes><Prefix>p/d/</Prefix></CommonPrefixes>");
	char next[S3_XML_TEXT_BYTES_MAX];
	struct s3_listing listing = {0};
	struct error err;

	ASSERT_OK(
	    s3_xml_page(slice_of_string(body), "p/", &listing, next, &err),
	    &err);
	s3_listing_sort(&listing);
	CU_ASSERT_STRING_EQUAL(next, "t=");
	CU_ASSERT_EQUAL_FATAL(listing.count, 2);
	CU_ASSERT_STRING_EQUAL(listing.objects[0].key, "d/");
	CU_ASSERT(s3_listing_find(&listing, "x&y") == &listing.objects[1]);
	CU_ASSERT_EQUAL(listing.objects[1].size, 7);
	CU_ASSERT_EQUAL(listing.objects[1].modified_s, 1369353601);
	s3_listing_deinit(&listing);
}

static void
a_listing_has_storage_classes_and_can_be_narrowed(void)
{
	static const char body[] =
	    "<ListBucketResult><Contents><Key>a</Key><Size>1</Size></Contents>"
	    "<Contents><StorageClass>GLACIER</StorageClass><Key>b</Key>"
	    "<Size>1</Size></Contents><Contents><Key>c</Key><Size>1</Size>"
	    "</Contents><Contents><Key>d</Key><Size>1</Size><StorageClass>"
	    "GLACIER_IR</StorageClass></Contents></ListBucketResult>";
	struct s3_listing listing = {0};
	char next[S3_XML_TEXT_BYTES_MAX];
	struct error err;

	CU_ASSERT_EQUAL(
	    s3_xml_page(slice_of_string(body), "", &listing, next, &err),
	    STATUS_OK);
	s3_listing_narrow(&listing, "a", 3);
	CU_ASSERT_EQUAL_FATAL(listing.count, 3);
	CU_ASSERT(!listing.has_more);
	for (size_t i = 0; i < listing.count; i++)
		CU_ASSERT(s3_object_is_cold(&listing.objects[i]) == (i == 0));
	s3_listing_narrow(&listing, "b", 1);
	CU_ASSERT(listing.count == 1 && listing.has_more);
	CU_ASSERT_STRING_EQUAL(listing.objects[0].key, "c");
	s3_listing_deinit(&listing);
}

static void
white_space_and_control_characters_do_not_spoil_a_page(void)
{
	static const char body[] = "\n <?xml version=\"1.0\"?>" PAGE(
	    "<Contents><Key>&#x1;&#31;&#x41;&amp;#1;</Key><Size>1</Size>"
	    "</Contents>");
	char next[S3_XML_TEXT_BYTES_MAX];
	struct s3_listing listing = {0};
	struct error err;

	ASSERT_OK(
	    s3_xml_page(slice_of_string(body), "", &listing, next, &err), &err);
	CU_ASSERT(s3_listing_find(&listing, "??A&#1;") != NULL);
	s3_listing_deinit(&listing);
}

/* A caller would take the objects that such a page lacks for deleted. */
static void
an_incomplete_or_foreign_page_is_refused(void)
{
	static const char *const bodies[] = {
	    "",
	    "<html></html>",
	    "<ListAllMyBucketsResult/>",
	    "<ListBucketResult><IsTruncated>false</IsTruncated>",
	    PAGE("<IsTruncated>true</IsTruncated>"),
	    PAGE("<Contents><Key>p/a</Key></Contents>"),
	    PAGE("<Contents><Key>p/a</Key><Size>-1</Size></Contents>"),
	    PAGE("<Contents><Key>q/a</Key><Size>1</Size></Contents>"),
	    "<!DOCTYPE a [<!ENTITY e \"x\">]>" PAGE(""),
	};

	for (size_t i = 0; i < SUITE_COUNT(bodies); i++) {
		char next[S3_XML_TEXT_BYTES_MAX];
		struct s3_listing listing = {0};
		struct error err;

		CU_ASSERT_EQUAL(s3_xml_page(slice_of_string(bodies[i]), "p/",
				    &listing, next, &err),
		    STATUS_CORRUPT);
		s3_listing_deinit(&listing);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_page_has_objects_directories_and_a_token),
	    SUITE_CASE(a_listing_has_storage_classes_and_can_be_narrowed),
	    SUITE_CASE(white_space_and_control_characters_do_not_spoil_a_page),
	    SUITE_CASE(an_incomplete_or_foreign_page_is_refused),
	};

	return suite_run("s3_xml", cases, SUITE_COUNT(cases), argc, argv);
}

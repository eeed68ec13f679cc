/*
 * The expected signatures are those of the four examples in the Amazon S3 API
 * Reference, "Signature Calculations for the Authorization Header:
 * Transferring Payload in a Single Chunk".
 */
#include <string.h>

#include "kvctl/backup/s3/s3_credentials.h"
#include "kvctl/backup/s3/s3_payload.h"
#include "kvctl/backup/s3/s3_server.h"
#include "kvctl/backup/s3/s3_sign.h"
#include "tests/support/suite.h"

#define EXAMPLE_TIME_S 1369353600 /* 2013-05-24 */

/* Returns true if the signed request contains the text. */
static bool
signs_with(
    struct s3_head *head, const char *body, const char *token, const char *text)
{
	static const struct s3_server server = {
	    .host = "examplebucket.s3.amazonaws.com"};
	struct s3_credentials credentials = {
	    .access_key = "AKIAIOSFODNN7EXAMPLE",
	    .secret_key = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"};
	struct s3_payload payload;
	struct buffer out = {0};
	bool is_found;

	snprintf(credentials.token, sizeof(credentials.token), "%s", token);
	s3_payload_of_bytes(slice_of_string(body), &payload);
	head->server = &server;
	head->region = "us-east-1";
	head->time_s = EXAMPLE_TIME_S;
	head->payload_sha256 = payload.sha256;
	s3_sign(head, &credentials, &out);
	head->payload_sha256 = NULL;
	is_found = memmem(out.data, out.end, text, strlen(text)) != NULL;
	buffer_deinit(&out);
	return is_found;
}

static void
get_object_matches_the_example(void)
{
	struct s3_head head = {.method = "GET",
	    .path = "/test.txt",
	    .headers = {{"range", "bytes=0-9"}}};

	CU_ASSERT(signs_with(&head, "", "",
	    "authorization: AWS4-HMAC-SHA256 Credential=AKIAIOSFODNN7EXAMPLE/"
	    "20130524/us-east-1/s3/aws4_request, SignedHeaders=host;range;"
	    "x-amz-content-sha256;x-amz-date, Signature=f0e8bdb87c964420e857bd"
	    "35b5d6ed310bd44f0170aba48dd91039c6036bdb41\r\n"
	    "accept-encoding: identity\r\n\r\n"));
}

static void
put_object_matches_the_example(void)
{
	struct s3_head head = {.method = "PUT",
	    .path = "/test$file.text",
	    .headers = {{"x-amz-storage-class", "REDUCED_REDUNDANCY"},
		{"date", "Fri, 24 May 2013 00:00:00 GMT"}}};

	CU_ASSERT(signs_with(&head, "Welcome to Amazon S3.", "",
	    "Signature=98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0"
	    "ece108bd"));
}

static void
get_lifecycle_matches_the_example(void)
{
	struct s3_head head = {
	    .method = "GET", .path = "/", .query = {{"lifecycle", ""}}};

	CU_ASSERT(signs_with(&head, "", "",
	    "Signature=fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a01"
	    "36783543"));
}

static void
list_objects_matches_the_example(void)
{
	struct s3_head head = {.method = "GET",
	    .path = "/",
	    .query = {{"prefix", "J"}, {"max-keys", "2"}}};

	CU_ASSERT(signs_with(&head, "", "",
	    "Signature=34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711e"
	    "f69dc6f7"));
}

static void
the_target_is_encoded_and_the_token_is_signed(void)
{
	struct s3_head head = {.method = "GET",
	    .path = "/a b/c:\xc3\xa9~",
	    .query = {{"prefix", "a/b+c="}}};

	CU_ASSERT(signs_with(&head, "", "",
	    "GET /a%20b/c%3A%C3%A9~?prefix=a%2Fb%2Bc%3D HTTP/1.1\r\n"));
	CU_ASSERT(signs_with(&head, "", "t", "\nx-amz-security-token: t\r"));
	CU_ASSERT(signs_with(&head, "", "t", "date;x-amz-security-token, "));
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(get_object_matches_the_example),
	    SUITE_CASE(put_object_matches_the_example),
	    SUITE_CASE(get_lifecycle_matches_the_example),
	    SUITE_CASE(list_objects_matches_the_example),
	    SUITE_CASE(the_target_is_encoded_and_the_token_is_signed),
	};

	return suite_run("s3_sign", cases, SUITE_COUNT(cases), argc, argv);
}

/*
 * s3_xml - decodes XML bodies: a listing's page, an error, and STS's reply.
 *
 * Threads  Pure.
 */
#ifndef KVCTL_BACKUP_S3_S3_XML_H
#define KVCTL_BACKUP_S3_S3_XML_H

#include "common/base/slice.h"
#include "common/base/status.h"
#include "kvctl/backup/s3/s3_credentials.h"
#include "kvctl/backup/s3/s3_listing.h"

#define S3_XML_TEXT_BYTES_MAX 4096

/*
 * Adds the objects of a ListObjectsV2 reply to `listing`, without `prefix`.
 * Sets `next` to the continuation token; "" on the last page. STATUS_CORRUPT
 * unless the body is a complete listing of keys with that prefix.
 */
enum status
s3_xml_page(struct slice body, const char *prefix, struct s3_listing *listing,
    char next[S3_XML_TEXT_BYTES_MAX], struct error *err) MUST_CHECK;

/* Printable ASCII, possibly truncated; "" for a missing element. */
struct s3_xml_error {
	char code[48];
	char message[768];
	char region[64];
};

/* Accepts any body, such as a proxy's HTML page. */
void s3_xml_error(struct slice body, struct s3_xml_error *out);

/* Decodes the reply to AssumeRole[WithWebIdentity]; else STATUS_INVALID. */
enum status s3_xml_credentials(struct slice body, uint64_t now_s,
    struct s3_credentials *out, struct error *err) MUST_CHECK;

#endif

/*
 * s3_error - the code and the text in the body of an HTTP error.
 *
 * Threads  Pure.
 */
#ifndef KVCTL_BACKUP_S3_S3_ERROR_H
#define KVCTL_BACKUP_S3_S3_ERROR_H

#include "kvctl/backup/s3/s3_xml.h"

/*
 * Accepts the XML of S3 and STS, and the JSON of credential services. Any other
 * body, such as a proxy's HTML page, has no code; its words are the message.
 */
void s3_error_decode(struct slice body, struct s3_xml_error *out);

#endif

/*
 * s3_observer - follows the progress of requests, and can cancel them.
 */
#ifndef KVCTL_BACKUP_S3_S3_OBSERVER_H
#define KVCTL_BACKUP_S3_S3_OBSERVER_H

#include <stdbool.h>
#include <stdint.h>

/*
 * Receives the number of body bytes just uploaded, or downloaded to a file. It
 * is also called with 0 several times a second while a request waits. It may
 * sleep to limit the rate, and returns false to cancel the request. During
 * s3_parallel() several threads call it at once.
 */
struct s3_observer {
	bool (*on_bytes)(void *context, uint64_t bytes); /* may be NULL */
	void *context;
};

#endif

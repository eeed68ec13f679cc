/*
 * bucket_meter - limits the rate of a transfer, and shows its progress.
 *
 * On a terminal the progress is in the current line. Otherwise a long transfer
 * writes a line to standard error every minute. A caught signal cancels the
 * transfer (kvctl_catch_signals()).
 *
 * Threads  The jobs of s3_parallel() may call bucket_meter_skip().
 */
#ifndef KVCTL_BACKUP_BUCKET_BUCKET_METER_H
#define KVCTL_BACKUP_BUCKET_BUCKET_METER_H

#include <pthread.h>
#include <stdint.h>

#include "kvctl/backup/s3/s3_client.h"
#include "storaged/backup/pace.h"

struct bucket_meter {
	/* Set by the caller; the rest is zeroed. */
	const char *verb; /* such as "uploading" */
	uint64_t total_bytes; /* 0: unknown */
	struct pace pace;
	/* Private. */
	struct s3_client *client;
	struct s3_observer previous;
	pthread_mutex_t lock;
	uint64_t moved_bytes;
	uint64_t skipped_bytes;
	uint64_t started_ms;
	uint64_t next_ms; /* when the progress is shown again */
	bool is_terminal;
};

/* Observes the client's transfers until bucket_meter_stop(). */
void bucket_meter_start(struct bucket_meter *meter, struct s3_client *client);
void bucket_meter_stop(struct bucket_meter *meter);

/* Counts bytes that need no transfer. */
void bucket_meter_skip(struct bucket_meter *meter, uint64_t bytes);

#endif

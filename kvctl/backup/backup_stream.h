/*
 * backup_stream - writes a checkpoint as a tar archive, with libarchive.
 *
 * The format is ustar, with a pax header for a file of 8 GiB or more.
 *
 * Durability  On STATUS_OK an archive that is a regular file is on disk.
 * Failure     The archive then lacks the store's identity file or its end
 *             marker. STATUS_UNAVAILABLE: the reader has closed the stream.
 */
#ifndef KVCTL_BACKUP_BACKUP_STREAM_H
#define KVCTL_BACKUP_BACKUP_STREAM_H

#include <stdint.h>

#include "common/base/status.h"
#include "storaged/backup/pace.h"

struct backup_stream {
	const char *from;
	const char *name; /* of the directory that contains all members */
	uint64_t time_s; /* since 1970, of all members */
	int fd;
	struct pace pace;
	/* Verifies each table after it was sent. */
	enum status (*check_table)(
	    const char *directory, const char *name, struct error *err);
};

enum status
backup_stream_run(struct backup_stream *stream, struct error *err) MUST_CHECK;

#endif

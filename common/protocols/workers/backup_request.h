/*
 * backup_request - a step of a backup that kvctl reads over the network. It is
 * the payload of the binary operation `backup`, and of the message BACKUP.
 *
 * Bytes: frontend/binary/PROTOCOL.md, "Remote backups".
 */
#ifndef COMMON_PROTOCOLS_WORKERS_BACKUP_REQUEST_H
#define COMMON_PROTOCOLS_WORKERS_BACKUP_REQUEST_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"

#define BACKUP_FILE_NAME_BYTES 64
#define BACKUP_READ_BYTES (512u << 10)
/* A reservation ends this long after its last request. */
#define BACKUP_LEASE_MS 30000u

/* These numbers are part of the encoding. */
enum backup_verb {
	BACKUP_RESERVE = 1,
	BACKUP_HOLD = 2,
	BACKUP_BEGIN = 3,
	BACKUP_SEAL = 4,
	BACKUP_LIST = 5,
	BACKUP_READ = 6,
	BACKUP_RENEW = 7,
	BACKUP_END = 8,
	BACKUP_RECORD = 9,
};

/* The first byte of a reply. */
enum backup_verdict {
	BACKUP_DONE = 0,
	BACKUP_PENDING = 1, /* repeat the request */
	BACKUP_MISSED = 2, /* a write came in between, so start again */
};

struct backup_request {
	enum backup_verb verb;
	uint64_t token; /* not 0; the same in all requests of a backup */
	/* HOLD: milliseconds. READ: the offset. RECORD: seconds since 1970. */
	uint64_t number;
	char name[BACKUP_FILE_NAME_BYTES]; /* READ */
};

void
backup_request_encode(const struct backup_request *request, struct buffer *out);

/* Returns false if it is malformed. */
bool backup_request_decode(struct slice bytes, struct backup_request *out);

/* Returns true for a relative path that stays inside a checkpoint. */
bool backup_request_is_file_name(struct slice name);

#endif

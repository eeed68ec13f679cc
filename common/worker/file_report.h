/*
 * file_report - the payload of FILES (control.def): a worker's verdict on each
 * file that its settings name.
 *
 * A report replaces the previous one. It carries hashes and no contents, so a
 * worker cannot make the supervisor keep anything but what a file contains.
 * Both sides are of one release, and send the struct as it is.
 */
#ifndef COMMON_WORKER_FILE_REPORT_H
#define COMMON_WORKER_FILE_REPORT_H

#include <stdint.h>

#include "common/base/status.h"

/* The replicator has the most: certificate, key, CA, members and password. */
#define FILE_REPORT_FILES_MAX 5
/* Of any file that a setting names. */
#define FILE_REPORT_CONTENT_BYTES_MAX (16u << 20)

struct file_verdict {
	uint32_t key; /* the enum config_key of the worker's setting */
	uint8_t is_used;
	uint64_t hash; /* hash64() of the content in use */
	uint8_t has_content; /* which a successor would need */
	char refusal[ERROR_TEXT_BYTES_MAX]; /* "": the file is accepted */
};

struct file_report {
	struct file_verdict files[FILE_REPORT_FILES_MAX];
};

#endif

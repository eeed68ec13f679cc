/*
 * crash_record - the file in which storaged notes the batch that it is
 * applying, for its next process and for kvctl (storaged/FORMAT.md).
 *
 * The record only leads to messages, so any content is harmless.
 */
#ifndef COMMON_STORE_CRASH_RECORD_H
#define COMMON_STORE_CRASH_RECORD_H

#include <stdbool.h>
#include <stdint.h>

#define CRASH_RECORD_NAME "applying"
#define CRASH_REPORT_BYTES 736

struct crash_record {
	uint64_t current_id; /* of the batch being applied; 0: none */
	uint64_t suspect_id; /* of the last batch at which a process died */
	uint64_t death_count; /* at that batch */
	uint64_t reported_sequence; /* of the batch that `report` names */
	char report[CRASH_REPORT_BYTES]; /* "": there is no crash loop */
};

/*
 * Returns false, and a zeroed record, if the directory has no readable one. The
 * report is cut before its first byte that is not printable ASCII.
 */
bool crash_record_read(const char *directory, struct crash_record *out);

#endif

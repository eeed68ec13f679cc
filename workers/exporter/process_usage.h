/*
 * process_usage - CPU time, memory and descriptors of a process, from /proc.
 *
 * Failure  A process that is gone, or a /proc that does not show it, is no
 *          failure: nothing is known of it then.
 */
#ifndef WORKERS_EXPORTER_PROCESS_USAGE_H
#define WORKERS_EXPORTER_PROCESS_USAGE_H

#include <stdbool.h>
#include <stdint.h>

struct process_usage {
	bool is_known;
	uint64_t cpu_ns; /* in user and kernel mode */
	uint64_t resident_bytes;
	uint64_t virtual_bytes;
	uint64_t thread_count;
	uint64_t descriptor_count; /* 0: not known, as the next */
	uint64_t descriptors_max;
};

/* Reads one process. */
void process_usage_read(uint32_t pid, struct process_usage *out);

/* Takes the content of /proc/PID/stat; false if it is none. */
bool process_usage_parse(const char *stat, uint64_t ticks_per_second,
    uint64_t page_bytes, struct process_usage *out);

#endif

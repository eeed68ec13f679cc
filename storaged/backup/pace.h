/*
 * pace - limits a rate in bytes per second by waiting.
 *
 * The caller supplies the time. Unused allowance accumulates for at most
 * PACE_BURST_MS.
 */
#ifndef STORAGED_BACKUP_PACE_H
#define STORAGED_BACKUP_PACE_H

#include <stdint.h>

#define PACE_BURST_MS 100

struct pace {
	uint64_t bytes_per_s; /* 0: as fast as it goes */
	uint64_t next_ns; /* when the next bytes are due; 0 at first */
};

/* Returns how long to wait from now, before or after transferring `bytes`. */
uint64_t pace_wait_ns(struct pace *pace, uint64_t bytes, uint64_t now_ns);

/* Waits so, by the system's clock. */
void pace_keep(struct pace *pace, uint64_t bytes);

#endif

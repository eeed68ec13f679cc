/*
 * frame_figures - the figures in a shard's reply to `info`, by which kvctl
 * plans moves of slots. PROTOCOL.md specifies them.
 */
#ifndef FRONTEND_BINARY_FRAME_FIGURES_H
#define FRONTEND_BINARY_FRAME_FIGURES_H

#include <stdint.h>

struct settings;
struct usage_page;

struct frame_figures {
	uint64_t bytes; /* of database 0 */
	uint64_t key_count;
	/* By how much database 0 can grow; UINT64_MAX if that is not known. */
	uint64_t room_bytes;
	uint64_t backup_s;
	uint64_t cross_slot_count;
};

/* `settings` are those of a TCP worker. Reads small files. */
struct frame_figures frame_figures_read(
    const struct settings *settings, const struct usage_page *usage);

#endif

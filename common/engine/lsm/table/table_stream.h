/*
 * table_stream - the pages of a mapped table that is read from end to end.
 *
 * What comes next is asked for before it is needed. Where that was not in
 * memory, memory is short or nobody else has use for it: then what has been
 * read is given back, or the kernel would have to find out by itself that it
 * goes first, and throw out what was just asked for. Pages that somebody else
 * has mapped stay.
 *
 * Failure  All of it is advice: where it fails, reading takes longer.
 * Threads  None inside.
 */
#ifndef COMMON_ENGINE_LSM_TABLE_TABLE_STREAM_H
#define COMMON_ENGINE_LSM_TABLE_TABLE_STREAM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct table_stream {
	const char *path; /* borrowed; NULL while nothing is streamed */
	const uint8_t *map; /* of the file, borrowed */
	uint64_t end; /* of what is read */
	struct table_stream *next; /* borrowed; goes on where this ends */
	uint64_t ahead; /* up to here it was asked for */
	uint64_t behind; /* up to here it was given back */
	uint64_t look_at; /* nothing is to be done before it comes here */
	bool is_cold; /* some of it was not in memory */
};

/* Begins with nothing but the first bytes, as `end` bytes of `map` at most. */
void table_stream_begin(struct table_stream *stream, const char *path,
    const uint8_t *map, uint64_t end);

/* Says that the reading has come to `here`, and goes on. */
void table_stream_reach(struct table_stream *stream, uint64_t here);

#endif

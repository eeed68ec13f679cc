/*
 * import_pieces - a reader of foreign files over a text that comes as a whole,
 * and in pieces: it must find the same. Every step takes something, and what it
 * finds is of a size that the protocol takes.
 */
#ifndef TESTS_FUZZ_IMPORT_PIECES_H
#define TESTS_FUZZ_IMPORT_PIECES_H

#include "common/base/slice.h"
#include "kvctl/migrate/formats/import_item.h"

#define IMPORT_PIECES_NOW_MS UINT64_C(1800000000000)

struct import_pieces_reader {
	void *(*create)(void);
	void (*close)(void *reader);
	enum import_found (*next)(void *reader, struct import_text *text,
	    struct frame_request *out, struct error *err);
};

/* The first byte of the input says how large the pieces are. */
void import_pieces_check(
    const struct import_pieces_reader *reader, struct slice input);

#endif

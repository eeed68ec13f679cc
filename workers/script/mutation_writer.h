/*
 * mutation_writer - encodes any number of elements for one collection as
 * commands that each fit the size limit of a mutation.
 *
 * Failure    mutation_writer_finish() reports a batch that had no room.
 * Ownership  The key and the builder are borrowed. Elements are copied.
 */
#ifndef WORKERS_SCRIPT_MUTATION_WRITER_H
#define WORKERS_SCRIPT_MUTATION_WRITER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/engine/command/command.h"

struct batch_builder;
struct element;

struct mutation_writer {
	struct batch_builder *out;
	struct command command;
	struct buffer mutation;
	size_t header_bytes; /* of `mutation`; 0 until its first element */
	bool has_room;
	bool has_oversized_element; /* a reason for the lack of room */
};

void mutation_writer_init(struct mutation_writer *writer, uint8_t database,
    struct slice key, struct batch_builder *out);

/*
 * Ends the current mutation, and returns an empty buffer for the header of the
 * next one. That mutation is written only if it gets elements.
 */
struct buffer *mutation_writer_begin(struct mutation_writer *writer);

void mutation_writer_add(
    struct mutation_writer *writer, const struct element *element);

/* Ends the current mutation, and adds a complete one. */
void mutation_writer_add_whole(
    struct mutation_writer *writer, struct slice mutation);

/* Frees the writer. Returns false if the batch had no room for a command. */
bool mutation_writer_finish(struct mutation_writer *writer) MUST_CHECK;

#endif

/*
 * state_coder - encodes the state that a worker passes to its successor, and
 * decodes it there.
 *
 * One function describes a structure for both directions, so the two cannot
 * differ. Each call takes the current value, and returns the value to keep:
 *
 *     client->is_resp3 = state_flag(coder, client->is_resp3);
 *     STATE_NUMBER(coder, client->database, databases - 1);
 *
 * Numbers are varints, and bytes have a varint size. A batch is a list of
 * records, each with a type and a size, so that one can be refused alone.
 *
 * Failure    Invalid input sets `has_failed`. All later calls then decode zero,
 *            so a caller may check once, before it acts on the values.
 * Ownership  Decoded bytes are borrowed from the batch.
 * Threads    None inside.
 */
#ifndef COMMON_HANDOVER_STATE_CODER_H
#define COMMON_HANDOVER_STATE_CODER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"

/* Records, and the descriptors that they refer to. Zeroed, it is empty. */
struct state_batch {
	struct buffer bytes;
	size_t read_bytes; /* of the records that were decoded */
	int *fds; /* -1: taken, or lost in transit */
	size_t fd_count;
	uint64_t now_ms; /* decoding: the receiver sets its current time */
	bool owns_fds; /* it was received; a sender keeps its descriptors */
};

/* Encodes or decodes one record. */
struct state_coder {
	struct state_batch *batch;
	bool is_decoding;
	bool has_failed;
	struct slice input; /* decoding: the rest of the record */
	size_t start; /* encoding: the offset of the record */
};

/* Also closes the received descriptors that no record has taken. */
void state_batch_deinit(struct state_batch *batch);

void state_batch_add_fd(struct state_batch *batch, int fd);

/* Appends a record, up to state_end_record(). */
struct state_coder state_begin_record(struct state_batch *batch, uint8_t type);
void state_end_record(struct state_coder *coder);

/*
 * Consumes the next record of a received batch. Returns false at the end, or if
 * the batch is truncated.
 */
bool state_next_record(
    struct state_batch *batch, uint8_t *type, struct state_coder *out);

/* Returns true while it decodes, and all input so far was valid. */
static inline bool
state_is_restoring(const struct state_coder *coder)
{
	return coder->is_decoding && !coder->has_failed;
}

/* Makes decoding fail unless `is_valid`. Returns state_is_restoring(). */
bool state_require(struct state_coder *coder, bool is_valid);

/* Decoding fails above `max`. */
uint64_t state_number(struct state_coder *coder, uint64_t value, uint64_t max);

#define STATE_NUMBER(coder, place, max) \
	((place) = (__typeof__(place))state_number(coder, place, max))

static inline bool
state_flag(struct state_coder *coder, bool value)
{
	return state_number(coder, value, 1) != 0;
}

/* A past time on the monotonic clock. Decoding limits it to `now_ms`. */
uint64_t state_past(struct state_coder *coder, uint64_t time_ms);

struct slice
state_bytes(struct state_coder *coder, struct slice value, size_t bytes_max);

/* Decoding appends to the buffer. */
void state_buffer(
    struct state_coder *coder, struct buffer *buffer, size_t bytes_max);

/* A string in an array of `size` bytes. */
void state_text(struct state_coder *coder, char *text, size_t size);

/* A decoded descriptor belongs to the caller. Returns -1 on failure. */
int state_descriptor(struct state_coder *coder, int fd);

#endif

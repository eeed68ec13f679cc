/*
 * piece_message - table files on their way to a node that is too far behind
 * for the log: the bodies of FETCH and PIECE.
 *
 * The bytes are specified in replicator/PROTOCOL.md.
 *
 * Ownership  What is decoded borrows the body.
 * Threads    Pure.
 */
#ifndef REPLICATOR_PROTOCOL_PIECE_MESSAGE_H
#define REPLICATOR_PROTOCOL_PIECE_MESSAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/attributes.h"
#include "common/base/buffer.h"
#include "common/base/slice.h"

#define PIECE_BYTES_MAX ((size_t)1 << 20)

/* What a checkpoint consists of. */
enum piece_part {
	PIECE_LISTING = 1, /* what else there is */
	PIECE_MANIFEST = 2,
	PIECE_TABLE = 3,
};

#define FETCH_FURTHER_MAX 15

struct fetch_message {
	enum piece_part part;
	uint64_t number; /* of the question; not 0 */
	uint64_t checkpoint; /* 0: any that is new enough; of LISTING alone */
	uint64_t index; /* of LISTING: the entry that it must reach; else 0 */
	uint64_t table; /* of TABLE: its number; else 0 */
	uint64_t offset;
	uint32_t further_count; /* of TABLE: pieces to send after this one */
};

enum piece_answer {
	PIECE_HERE = 0,
	PIECE_SOON = 1, /* the checkpoint is being made: ask again */
	PIECE_GONE = 2, /* there is no such checkpoint any more */
	/* This node does not reach the index itself, or cannot read. */
	PIECE_UNABLE = 3,
};

struct piece_message {
	enum piece_answer answer;
	uint64_t number; /* of the question */
	/* Of HERE, else 0: */
	uint64_t checkpoint; /* random, not 0 */
	uint64_t size; /* of the whole part */
	uint64_t offset;
	struct slice bytes; /* at most PIECE_BYTES_MAX */
};

/* Append the body. */
void
fetch_message_encode(const struct fetch_message *message, struct buffer *out);
void
piece_message_encode(const struct piece_message *message, struct buffer *out);

/* False for bytes that are no such body. */
bool
fetch_message_decode(struct slice body, struct fetch_message *out) MUST_CHECK;
bool
piece_message_decode(struct slice body, struct piece_message *out) MUST_CHECK;

#endif

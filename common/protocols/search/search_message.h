/*
 * search_message - the payload of IPC_SEARCH, from a frontend to the indexer.
 *
 * It has one request, or those of a MULTI one after the other. The indexer
 * answers these from one snapshot, and joins their replies.
 *
 * The status of the reply says what its payload is:
 *
 *   OK        The client's reply in the Redis protocol, which may be an error.
 *   BUSY      The index is being built, or lags. The frontend pauses, and sends
 *             the request again with a greater `waited_ms`. The indexer ends
 *             that with a LOADING error when the query's time is up.
 *   CONFLICT  The index is gone, or has another definition than the one whose
 *             rights the frontend checked. The frontend starts again.
 *
 * Threads  Pure.
 */
#ifndef COMMON_PROTOCOLS_SEARCH_SEARCH_MESSAGE_H
#define COMMON_PROTOCOLS_SEARCH_SEARCH_MESSAGE_H

#include "common/base/arena.h"
#include "common/base/buffer.h"

#define SEARCH_SOCKET_NAME "indexer.sock" /* in the runtime directory */
/* The indexer alternates between queries, so a short one passes long ones. */
#define SEARCH_CONNECTIONS_MAX 64U /* of one frontend */
/* The frontends of a port share these, but each may have a few. */
#define SEARCH_PORT_CONNECTIONS 128U
#define SEARCH_CONNECTIONS_ASSURED 8U
#define SEARCH_REPLY_BYTES_MAX ((size_t)64 << 20)
#define SEARCH_QUERY_BYTES_MAX (1U << 20)
#define SEARCH_REQUESTS_MAX 1024U /* in one message */
/* All words of a message, counting 16 more bytes for each. */
#define SEARCH_REQUEST_BYTES_MAX (4U << 20)

/* The words of a request are the arguments after the name of the index. */
enum search_verb {
	SEARCH_SEARCH,
	SEARCH_AGGREGATE,
	SEARCH_CURSOR_READ,
	SEARCH_CURSOR_DEL,
	SEARCH_INFO,
	SEARCH_TAGVALS,
	/*
	 * For FT.DROPINDEX DD. The words are a sequence and a cursor, which is
	 * empty at first. The reply is a RESP array: the next cursor, which is
	 * empty at the end, and then the keys and sequences of up to 1,024
	 * documents that were written up to that sequence.
	 */
	SEARCH_DOCUMENTS,
	/* The frontend has refused this query of a MULTI, with its one word. */
	SEARCH_REFUSED,
	SEARCH_VERB_COUNT,
};

struct search_request {
	enum search_verb verb;
	uint8_t protocol; /* 2 or 3 */
	uint8_t database;
	struct slice index; /* its name, not an alias */
	uint64_t definition_hash; /* hash64() of the stored definition */
	uint64_t waited_ms; /* since the command began */
	uint64_t fresh_ns; /* a view from after this monotonic time will do */
	uint64_t request_timeout_ms; /* for TIMEOUT 0 */
	const struct slice *words;
	size_t word_count;
};

struct search_requests {
	struct search_request *all;
	size_t count;
};

/* Appends a request to a message. */
void
search_request_encode(struct buffer *out, const struct search_request *request);

/* Returns false if the bytes are malformed. The result borrows them. */
bool search_requests_decode(
    struct slice bytes, struct arena *memory, struct search_requests *out);

/* A list of words: their count, and then each with its size, as varints. */
void search_words_append(
    struct buffer *out, const struct slice *words, size_t count);
bool search_words_take(struct slice *bytes, struct arena *memory,
    const struct slice **words, size_t *count);

#endif

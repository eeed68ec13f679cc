/*
 * net_private - a stream and the set of all streams. net.c works on the set,
 * listener.c accepts, stream.c receives and sends, and cipher.c encrypts. Each
 * stream_*.c builds one feature on stream.c, such as timeouts or spooling.
 * Together they exceed the limit of a file.
 */
#ifndef COMMON_NET_NET_PRIVATE_H
#define COMMON_NET_NET_PRIVATE_H

#include <netinet/in.h>
#include <sys/queue.h>
#include <sys/socket.h>

#include "common/loop/loop.h"
#include "common/net/spool_file.h"
#include "common/net/stream.h"
#include "common/net/stream_source.h"

/* One read takes at most so much, so that no stream keeps the loop. */
#define NET_READ_BYTES (64 * 1024)

/* How long a closing connection waits for a peer that reads nothing. */
#define LINGER_MS 1000

/* As many outputs as are sent together (stream.c). */
#define NET_SPARE_OUTPUTS 64

/*
 *            stream_finish()       all sent         peer closed, or LINGER_MS
 *   OPEN ------------------> FINISHING ----> LINGERING ----> CLOSED
 *     \__________________________\_______________\____________/
 *          stream_close(), connection broken, silence
 */
enum stream_state {
	STREAM_OPEN,
	STREAM_FINISHING, /* output is on its way out, input is ignored */
	STREAM_LINGERING, /* our side is shut; the peer may still be reading */
	STREAM_CLOSED, /* waits for its on_closed */
};

TAILQ_HEAD(stream_list, stream);

struct stream {
	struct net *net;
	struct loop_watch *watch;
	const struct stream_handlers *handlers;
	void *context;
	int fd;
	enum stream_state state;
	enum stream_phase phase;
	enum stream_end end;
	unsigned interest; /* what `watch` is set to */
	bool is_inside; /* on_data is running */
	bool had_output; /* when on_data was called */
	bool is_paused; /* by the owner */
	bool is_unwatched; /* since bytes came in a pause; until it ends */
	bool ends_with_peer; /* until then */
	bool receives_in_pause;
	bool is_blocked; /* by its waiting output */
	bool is_write_awaited; /* the kernel took less than all */
	bool has_ended; /* the peer sends no more */
	bool end_is_told;
	bool tells_drained; /* on_drained is due once no output waits */
	bool wants_turn; /* on_data is due, though no byte has come */
	bool is_queued; /* in the net's work */
	bool is_first; /* in the net's `first` */
	/*
	 * Input is in one of two places: bytes that were read in this turn
	 * are still in the net's own memory, what was left of earlier turns
	 * is in `kept`.
	 */
	struct slice fresh;
	struct buffer kept;
	size_t expected_bytes; /* stream_expect(); 0 outside on_data */
	struct buffer output;
	/* stream_hold.c: */
	size_t held_bytes; /* all of `output`; 0 if it is not held */
	uint64_t held_until_ns;
	TAILQ_ENTRY(stream) held_link;
	/* While there are sources, all bytes are sent through `chunk`. */
	STAILQ_HEAD(, stream_source) sources;
	struct buffer chunk;
	size_t gap_bytes; /* of `output` before the last source */
	size_t source_bytes; /* the memory of all sources */
	/* stream_shared.c: */
	size_t shared_bytes;
	struct shared_source *last_shared; /* among the sources, or NULL */
	/* stream_spool.c. Each buffer is NULL unless it has bytes. */
	struct spool_buffer *spooled_output; /* sent first; already encrypted */
	struct spool_buffer *spooled_input; /* in place of `kept` */
	uint64_t spooled_input_offset; /* of its first byte in the input */
	bool spools_sources;
	struct {
		uint64_t since_ms;
		uint64_t bytes; /* sent and received until then */
		bool is_slow;
	} pace;
	/* stream_read_ahead.c: */
	struct {
		struct spool_buffer *bytes; /* as received; NULL if empty */
		bool is_cut;
		bool is_receiving;
		bool is_observed; /* it is in the net's `observed` */
		uint64_t progress;
		uint64_t progress_ms;
		TAILQ_ENTRY(stream) link;
	} ahead;
	/* If it is encrypted (cipher.c): */
	struct tls_session *cipher; /* NULL: it is plain */
	struct buffer sealed; /* output on its way out */
	bool has_begun; /* the first byte has told */
	bool is_ready;
	bool awaits_handshake; /* it is in the net's `handshakes` */
	TAILQ_ENTRY(stream) handshake_link;
	bool has_finished; /* the last words are said */
	enum stream_phase phase_before; /* it was ready */
	size_t output_limit; /* for this turn */
	uint64_t active_ms; /* when bytes last went either way */
	uint64_t received_bytes; /* ever */
	uint64_t sent_bytes;
	int queued_bytes; /* in the kernel, when last checked */
	/* While the rest of a request is awaited: when some of it had come. */
	struct {
		uint64_t since_ms;
		uint64_t received_bytes;
		uint64_t taken_bytes; /* by the owner */
	} rest;
	uint64_t number;
	const struct stream_client *client; /* NULL: the peer is the client */
	TAILQ_ENTRY(stream) link; /* among the net's open ones */
	TAILQ_ENTRY(stream) work_link;
	TAILQ_ENTRY(stream) first_link;
	bool is_public;
	bool is_exempt; /* like its listener */
};

struct net {
	struct loop *loop;
	struct net_options options;
	struct stream_list streams;
	unsigned stream_count;
	unsigned exempt_count; /* of those streams */
	unsigned encrypted_count;
	int fd_end; /* connections have descriptors below it */
	uint64_t last_number;
	uint64_t refused_count;
	uint64_t received_bytes;
	uint64_t sent_bytes;
	uint64_t spooled_output_bytes;
	size_t shared_bytes;
	const struct shared_bytes *newest_shared; /* or NULL */
	/* Streams whose output, turn or end is due at the end of the turn. */
	struct stream_list work;
	struct stream_list
	    first; /* of those, the ones whose turn comes first */
	struct loop_task work_task;
	struct loop_timer *sweep_timer;
	struct stream_list held; /* with held output, oldest first */
	struct loop_timer *hold_timer;
	struct stream_list observed; /* their sockets have refused output */
	struct loop_timer *read_ahead_timer;
	struct stream_list handshakes;
	struct loop_timer *handshake_timer;
	uint64_t handshake_turn_ns; /* of the last one that was not queued */
	uint8_t *read_bytes; /* NET_READ_BYTES, shared by all streams */
	struct buffer plain; /* what they say, shared like it */
	/* Warm memory for the next outputs. */
	struct buffer spare_outputs[NET_SPARE_OUTPUTS];
	unsigned spare_count;
	size_t spare_bytes;
	/* Streams that were answered in this turn, and since when. */
	unsigned unsent_count;
	uint64_t unsent_ns;
};

/* Has net.c call stream_work() at the end of the turn. */
void net_queue(struct net *net, struct stream *stream);

/* Does what is due for all of them; no owner is being called. */
void net_work(struct net *net);

/* Calls on_data if that is due. */
void stream_take_due_turn(struct stream *stream);

/* Does what is due for a stream that was queued; may free it. */
void stream_work(struct stream *stream);

/* Ends the stream if it has been silent for too long. */
void stream_sweep(struct stream *stream, uint64_t now_ms);

/* Reads from the socket, and calls on_data. May free the stream. */
void stream_receive(struct stream *stream);

/*
 * Makes received bytes the stream's input, and calls on_data. They are in the
 * net's `read_bytes`, or directly follow those of `kept`.
 */
void stream_accept_bytes(struct stream *stream, struct slice bytes);

/* Makes the socket's watch match the stream's state, unless that is CLOSED. */
void stream_update_interest(struct stream *stream);

/* Returns true while the stream's next input is not that of the socket. */
static inline bool
read_ahead_replaces_socket(const struct stream *stream)
{
	return stream->ahead.bytes != NULL || stream->ahead.is_cut;
}

/* Call when the socket has refused output. */
void read_ahead_observe(struct stream *stream);

/* The callback of `read_ahead_timer`; `context` is the net. */
void read_ahead_on_timer(void *context);

/* Reads from the socket, while `ahead.is_receiving`. */
void read_ahead_receive(struct stream *stream);

/* While it replaces the socket: passes the next bytes on, or the end. */
void read_ahead_deliver(struct stream *stream);

/* For a handover: moves the bytes of a plain stream to its input, if few. */
void read_ahead_inline(struct stream *stream);

void read_ahead_close(struct stream *stream);

/*
 * For a readable stream that is not known to be ready for plaintext. Returns
 * true if it was queued, and is read later.
 */
bool handshake_must_wait(struct stream *stream);
void handshake_dequeue(struct stream *stream);
void handshake_on_timer(void *context);

/* Returns true if held output still waits. Otherwise releases it. */
bool hold_continues(struct stream *stream);

/* Ends the hold, if there is one. The next flush sends the output. */
void hold_release(struct stream *stream);

/* The callback of `hold_timer`; `context` is the net. */
void hold_on_timer(void *context);

static inline uint64_t
stream_silence_ms(const struct stream *stream)
{
	return loop_now_ms(stream->net->loop) - stream->active_ms;
}

static inline bool
stream_has_sources(const struct stream *stream)
{
	return !STAILQ_EMPTY(&stream->sources);
}

/* Returns the next bytes to send, of a stream that has sources. */
struct buffer *sources_output(struct stream *stream);

/* Call when those bytes are sent: fills the next chunk, or closes a source. */
void sources_advance(struct stream *stream);

void sources_close(struct stream *stream);

/* Restarts the measurement of how fast a request arrives. */
void stream_mark_rest(struct stream *stream, uint64_t now_ms);

/* Returns true for a source of stream_shared.h. */
bool source_is_shared(const struct stream_source *source);

/* Returns true if the stream has no source of another kind. */
bool sources_are_shared(const struct stream *stream);

/* Drops the references of a closed stream to shared bytes. */
void shared_sources_release(struct stream *stream);

/*
 * Returns how many of the bytes the socket took. If not all, the stream awaits
 * the socket, or has ended.
 */
size_t stream_send_bytes(struct stream *stream, struct slice bytes);

/* Sends the spooled output. Returns false if some remains. */
bool spooled_send(struct stream *stream);

/* Spools the current chunk. Returns true if a source may fill the next one. */
bool spooled_make_room(struct stream *stream);

/* Appends `fresh` to the spooled input. Returns false if the stream ended. */
bool spooled_receive(struct stream *stream);

/* Once the spooled request is consumed, moves the remaining input to memory. */
void spooled_settle_input(struct stream *stream);

void spooled_close(struct stream *stream);

/*
 * The first bytes have come: they tell whether it is encrypted. Of one that is,
 * cipher_take() takes what came, and makes it the stream's input; false if
 * there is none, or the stream has ended.
 */
void cipher_begin(struct stream *stream, uint8_t first);
bool cipher_take(struct stream *stream, struct slice bytes);

/* Where the next bytes to be sent are: for a plain stream its output. */
struct buffer *cipher_output(struct stream *stream);

/*
 * The connection is about to be closed: says the last words, if none are said
 * and no output is lost, and if the kernel takes them at once.
 */
void cipher_end(struct stream *stream);

/* Closes for the given reason; on_closed follows. */
void stream_end(struct stream *stream, enum stream_end why);

#endif

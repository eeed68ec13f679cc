/*
 * stream - client connections on the loop, and the listeners they come from.
 *
 * A stream reads what has come, gives it to its owner, and sends what the
 * owner has put into its output: at the end of the loop's turn, or earlier in
 * a long one. It stops reading by itself while too much output waits, and ends
 * connections that are silent for too long.
 *
 *     on_data: while (stream_takes(s) && one request is whole in
 *              stream_input(s)) { answer it into stream_output(s);
 *              stream_consume(s, its size); }
 *
 * on_data comes again by itself when more bytes have come, and with input
 * that was left when the output that was in the way is gone or after
 * stream_resume(). A request that is answered later calls stream_output()
 * whenever it likes.
 *
 * Failure    A connection that breaks is no failure of ours: on_closed says
 *            why. Exhausted descriptors pause the listener for a moment.
 * Ownership  The net owns its streams. A stream is valid until its on_closed
 *            has returned, which comes exactly once, never from inside a call
 *            of the owner. Input is borrowed until stream_consume() or the
 *            end of on_data; output until the next call for this stream.
 * Threads    All belongs to the loop's thread.
 * Limits     struct net_options.
 */
#ifndef COMMON_NET_STREAM_H
#define COMMON_NET_STREAM_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"

struct loop;
struct net;
struct listener;
struct sockaddr_storage;
struct spool_file;
struct stream;
struct tls_session;

/*
 * So many descriptors of the process are left to others than connections: to
 * the files of a view, to the socket of the write sink.
 */
#define NET_FDS_KEPT 32

/* A request that comes more slowly counts as silence. */
#define STREAM_REST_BYTES_MIN 16384u

/*
 * What encrypts connections; a constant table. Whether one is encrypted its
 * first byte tells.
 */
struct stream_cipher {
	/* Begins one whose first byte this is; NULL: it is plain. */
	struct tls_session *(*begin)(void *context, uint8_t first);
	/* Whether both sides have agreed. */
	bool (*is_ready)(const struct tls_session *session);
	/* Returns true if only a part of the last record has arrived. */
	bool (*is_in_record)(const struct tls_session *session);
	/* Whether the other side has said that it sends no more. */
	bool (*has_ended)(const struct tls_session *session);
	/*
	 * Takes what came; appends what it says to `plain`, and what is to be
	 * sent because of that to `out`. False: it ends.
	 */
	bool (*decrypt)(struct tls_session *session, struct slice bytes,
	    struct buffer *plain, struct buffer *out);
	/* False: it ends. */
	bool (*encrypt)(struct tls_session *session, struct slice plain,
	    struct buffer *out);
	/* Writes the name that the other side has proved to have, or "". */
	void (*name)(const struct tls_session *session, char *out, size_t size);
	/* The last words. */
	void (*finish)(struct tls_session *session, struct buffer *out);
	void (*close)(struct tls_session *session);
};

struct net_options {
	const struct stream_cipher *cipher; /* NULL: none */
	void *cipher_context;
	struct spool_file *spool; /* for stream_spool.h; borrowed, or NULL */
	/* Fewer where the process may not have so many descriptors. */
	unsigned connections_max;
	/* Unconsumed input at which a connection is ended. */
	size_t input_bytes_max;
	/*
	 * Output of one turn above which stream_takes() says no; what is left
	 * of the input then has its next turn after others.
	 */
	size_t output_bytes_high;
	/*
	 * Waiting output above which nothing more is taken until half of it
	 * is gone. Less than the above counts as that.
	 */
	size_t output_bytes_max;
	/* Silence while a request is awaited; 0: for ever. */
	uint64_t idle_ms;
	/*
	 * Silence in the middle of a request, or of taking our output. The rest
	 * of a request also has to bring STREAM_REST_BYTES_MIN in that time.
	 */
	uint64_t stall_ms;
	/* Called before a stream sends; it must not touch streams. Optional. */
	void (*before_send)(void *context);
	void *before_send_context;
};

/* What the owner of a stream waits for; decides which silence is too long. */
enum stream_phase {
	STREAM_AWAITS_REQUEST, /* idle_ms; so it is at first */
	STREAM_AWAITS_REST, /* stall_ms, and a least rate */
	STREAM_AWAITS_US, /* for ever: the reply is ours to make */
};

/* Why a stream was closed. */
enum stream_end {
	STREAM_END_PEER, /* the peer closed or the connection broke */
	STREAM_END_OURS, /* stream_close() or stream_finish() */
	STREAM_END_IDLE, /* silence while a request was awaited */
	STREAM_END_STALLED, /* silence in the middle of something */
	STREAM_END_FLOODED, /* input_bytes_max */
};

/* What an owner does with its streams; a constant table. */
struct stream_handlers {
	void (*on_data)(struct stream *stream, void *context);
	/*
	 * The peer will send no more; input that is left can still be taken.
	 * The owner calls stream_finish() once it has answered. NULL: that
	 * happens at once, after on_data.
	 */
	void (*on_end)(struct stream *stream, void *context);
	/* The stream goes; the last call. May be NULL. */
	void (*on_closed)(
	    struct stream *stream, void *context, enum stream_end why);
	/* What stream_tell_drained() asked for. May be NULL. */
	void (*on_drained)(struct stream *stream, void *context);
	/* Whether the peer may use the spool. NULL: no stream_read_ahead.h. */
	bool (*may_read_ahead)(struct stream *stream, void *context);
};

struct listener_options {
	/*
	 * A connection was accepted: the owner returns its context for the
	 * stream, and may already finish it.
	 */
	void *(*on_accept)(struct stream *stream, void *context);
	void *context;
	const struct stream_handlers *handlers;
	/* So many beyond net_options.connections_max are kept for its own. */
	unsigned connections_kept;
	/*
	 * Its peers bound their own number, and connections_max neither counts
	 * nor refuses them. `connections_kept` then only concerns descriptors.
	 */
	bool is_exempt;
	/* Sent to connections that there is no room for, before they end. */
	struct slice refusal;
	/*
	 * For how long the next connection is left to other processes, who may
	 * take it; 0: it is this one's. NULL: there are none.
	 */
	unsigned (*leave_ms)(void *context);
	/*
	 * connections_max is reached. Returns true if it has closed a stream,
	 * whose place the new connection takes. May be NULL.
	 */
	bool (*make_room)(void *context);
	bool is_deferred; /* connections wait until listener_start() */
};

/* How many connections there may be at most where so many are wanted. */
unsigned net_connections_max(unsigned wanted);

/* `options` is copied. */
struct net *net_create(struct loop *loop, const struct net_options *options);

/* New options also apply to the open streams, except for the cipher. */
const struct net_options *net_get_options(const struct net *net);
void net_set_options(struct net *net, const struct net_options *options);

/* Streams that are open. */
unsigned net_stream_count(const struct net *net);
unsigned net_encrypted_count(const struct net *net);

/* The open streams, except those of exempt listeners. */
unsigned net_client_count(const struct net *net);

/* Connections that were turned away since there was no room for them. */
uint64_t net_refused_count(const struct net *net);

/* Bytes of all streams, those that are gone too. */
uint64_t net_received_bytes(const struct net *net);
uint64_t net_sent_bytes(const struct net *net);

/* Closes what is open, each with its on_closed. NULL is allowed. */
void net_close(struct net *net);

/*
 * Accepts on `fd`, a listening socket that stays the caller's. The options
 * are copied, the strings in them borrowed.
 */
struct listener *
listener_open(struct net *net, int fd, const struct listener_options *options);

/* Starts accepting, for a deferred listener. NULL is allowed. */
void listener_start(struct listener *listener);

/* Stops accepting; its streams live on. NULL is allowed. */
void listener_close(struct listener *listener);

/* Takes over a connected socket, which it closes at the end. */
struct stream *stream_create(struct net *net, int fd,
    const struct stream_handlers *handlers, void *context);

/* What has come and is not consumed. */
struct slice stream_input(const struct stream *stream);
void stream_consume(struct stream *stream, size_t size);

/*
 * Inside on_data: the input will grow to this size. Its memory is then taken at
 * once, so that it is not copied as it grows.
 */
void stream_expect(struct stream *stream, size_t size);

/* How many bytes have ever come; those of the input are the last ones. */
uint64_t stream_received_bytes(const struct stream *stream);

/* How many bytes the kernel has ever taken. */
uint64_t stream_sent_bytes(const struct stream *stream);

/* Where to append output; it is sent by the end of the turn. */
struct buffer *stream_output(struct stream *stream);

/*
 * Bytes of output in memory that the kernel has not taken, and the memory of
 * the sources (stream_source.h).
 */
size_t stream_output_waiting(const struct stream *stream);

/* By how many bytes the output exceeds what this turn may add. */
size_t stream_output_excess(const struct stream *stream);

/*
 * A lower bound of stream_sent_bytes() at the moment when all output so far has
 * been sent. The bytes of sources are not known in advance.
 */
uint64_t stream_output_end(const struct stream *stream);

/* Sends now what the kernel takes; its owner hears of nothing until later. */
void stream_send_now(struct stream *stream);

/*
 * Return true if no byte has moved for `ms`, although output waits for the peer
 * to read it, or although the owner waits for the peer to send.
 */
bool stream_output_is_stalled(struct stream *stream, uint64_t ms);
bool stream_input_is_stalled(const struct stream *stream, uint64_t ms);

/*
 * Returns true if closing the socket could lose output: some is unsent, or is
 * in the kernel's queue while the peer keeps reading. Progress of that queue
 * since the last call counts as activity.
 */
bool stream_is_delivering(struct stream *stream);

/* Takes output back, all but the first `keep` bytes of what waits. */
void stream_drop_output(struct stream *stream, size_t keep);

/* Has on_drained come once, when no output waits any more. */
void stream_tell_drained(struct stream *stream);

/*
 * Whether the owner should go on taking requests from the input: false while
 * too much output waits, when this turn has made its share of it, after
 * stream_pause(), and once it is ending.
 */
bool stream_takes(const struct stream *stream);

/* No on_data until stream_resume(); calls do not nest. */
void stream_pause(struct stream *stream);
void stream_resume(struct stream *stream);

/*
 * Call after stream_pause(). Unless much input is waiting, the next bytes are
 * received during the pause, and cause one on_data.
 */
void stream_receive_in_pause(struct stream *stream);

/*
 * Call after stream_resume(). The streams get their on_data in the order of
 * these calls, and before the others whose turn is due.
 */
void stream_take_turn_first(struct stream *stream);

/*
 * The pause may be long: until its end the stream ends when the peer does, even
 * if that has just said that it sends no more.
 */
void stream_end_with_peer(struct stream *stream);

/* Whether the peer sends no more, or is gone: the kernel is asked. */
bool stream_peer_has_ended(const struct stream *stream);

void stream_await(struct stream *stream, enum stream_phase phase);

/*
 * Ends in good order: output is sent, then the peer is given a moment to read
 * it. No on_data afterwards.
 */
void stream_finish(struct stream *stream);

/* Ends at once; waiting output is lost, but for the last words of a cipher. */
void stream_close(struct stream *stream);

/* Once either of the two was called, or the connection is gone. */
bool stream_is_ending(const struct stream *stream);

/* A number that no other stream of this process had or will have. */
uint64_t stream_number(const struct stream *stream);

/* Its descriptor, to ask the kernel about the connection. */
int stream_fd(const struct stream *stream);

/* When bytes last went either way, by loop_now_ms(). */
uint64_t stream_active_ms(const struct stream *stream);

/* From another host (not loopback, not a UNIX socket). */
bool stream_is_public(const struct stream *stream);

bool stream_is_encrypted(const struct stream *stream);

/* Returns true in the middle of a handshake, or of an encrypted record. */
bool stream_awaits_encrypted(const struct stream *stream);

/* Writes the name that the peer's certificate has, or "". */
void stream_certified_name(const struct stream *stream, char *out, size_t size);

/*
 * Where the other end is: its IPv4 address, the 64 bits of an IPv6 address that
 * name its network, or by a UNIX socket a number for the user of this host.
 */
uint64_t stream_network(const struct stream *stream);

/* Writes who is at the other end: "192.0.2.7:4711", "[::1]:4711" or "unix". */
#define STREAM_PEER_BYTES_MAX 64
void stream_peer(const struct stream *stream, char out[STREAM_PEER_BYTES_MAX]);

/* The client for which a stream's peer acts. */
struct stream_client {
	char peer[STREAM_PEER_BYTES_MAX];
	uint64_t network;
};

/*
 * Makes stream_peer() and stream_network() describe this client, which is
 * borrowed. NULL ends that.
 */
void
stream_set_client(struct stream *stream, const struct stream_client *client);
bool stream_has_client(const struct stream *stream);

/* Like stream_peer(), for any address. */
void stream_print_address(
    const struct sockaddr_storage *address, char out[STREAM_PEER_BYTES_MAX]);

#endif

/*
 * client - the C library for the binary protocol of the TCP door.
 *
 * Blocking: client_call() and the functions below it send one request and wait
 * for its reply. Pipelined: client_send() any number of requests, then
 * client_receive() as many replies, which come in the same order.
 *
 *     struct client_options options = {.endpoint = "127.0.0.1:9090"};
 *
 *     client_open(&options, &client, &err);
 *     client_put(client, key, value, 0, &err);
 *     client_get(client, key, &entry, &found, &err);
 *     client_close(client);
 *
 * Failure    What a server refuses has a status: NOT_FOUND, CONFLICT (a
 *            condition does not hold), INVALID, VERSION, BUSY, UNAVAILABLE,
 *            NO_SPACE, IO. UNKNOWN is a write that may or may not have been
 *            applied; with every other status it was not applied. After a
 *            connection broke (UNAVAILABLE, TIMEOUT, CORRUPT or UNKNOWN), all
 *            requests in flight fail, each with what is known of it, and so
 *            does every later call: close the client and open another.
 * Ownership  Replies are borrowed until the next call with the same client.
 * Threads    None inside; a client belongs to one thread at a time.
 * Limits     Who pipelines bounds what is in flight: replies wait in memory.
 */
#ifndef COMMON_CLIENT_CLIENT_H
#define COMMON_CLIENT_CLIENT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"

#define CLIENT_ENDPOINT_DEFAULT "127.0.0.1:9090"
#define CLIENT_CONNECT_TIMEOUT_MS_DEFAULT 5000
#define CLIENT_TIMEOUT_MS_DEFAULT 30000

struct client;
struct connection;
struct frame_entry;
struct frame_reply;
struct frame_request;

/* Zeroes stand for the defaults. */
struct client_options {
	const char *endpoint; /* "host:port", or the path of a UNIX socket */
	uint64_t connect_timeout_ms;
	uint64_t timeout_ms; /* for one reply */
	uint8_t database; /* of requests that name none */
	/* Logs in, if there is a secret; without a user by a token. */
	const char *user;
	const char *secret;
	const char *other_secret; /* tried if that is refused; may be NULL */
	/*
	 * TLS, with who signed the server's certificate: a PEM file, or "" for
	 * the authorities of the system. NULL: it speaks in the clear.
	 */
	const char *tls_authority;
	/*
	 * Logs in by a certificate instead of a secret. The key's PEM file may
	 * be left out if the certificate's has it, too.
	 */
	const char *tls_certificate;
	const char *tls_key;
	/* For failover.h: an import's connections pass the store's fences. */
	bool is_import;
};

enum status client_open(const struct client_options *options,
    struct client **out, struct error *err) MUST_CHECK;

/* Takes an open connection, and does not log in. */
struct client *client_create(
    struct connection *connection, const struct client_options *options);

/* Returns true if TLS has failed, or the server requires it and got none. */
bool client_has_tls_failed(const struct client *client);

/* Just the connection, for who speaks another protocol there. */
enum status client_connect(const struct client_options *options,
    struct connection **out, struct error *err) MUST_CHECK;

/*
 * Who logs in by the secret of the options: of a token, the user whose it is.
 * Borrowed from them.
 */
struct slice client_user_of(const struct client_options *options);

/* NULL is allowed. What is in flight is abandoned. */
void client_close(struct client *client);

/*
 * Logs in with the user and the secrets of the options, as client_open() does.
 * A refusal is in out->failure.
 */
enum status
client_log_in(struct client *client, const struct client_options *options,
    struct frame_reply *out, struct error *err) MUST_CHECK;

/* For each reply that is waited for from now on. */
void client_set_timeout(struct client *client, uint64_t timeout_ms);

/*
 * Whether the connection still is good, as far as is known here; nothing is in
 * flight. Tells before a write is sent that its fate would not be known.
 */
bool client_is_connected(struct client *client);

/*
 * Queues a request under an id of the client's. It is sent with the next
 * client_receive() or client_flush(), which also tell of any failure.
 */
void client_send(struct client *client, const struct frame_request *request);

/* Sends what is queued, taking in replies meanwhile. */
enum status client_flush(struct client *client, struct error *err) MUST_CHECK;

/*
 * Waits for the reply to the oldest request in flight, of which there must be
 * one. A refusal is a failure here; out->failure has its details.
 */
enum status client_receive(struct client *client, struct frame_reply *out,
    struct error *err) MUST_CHECK;

/*
 * Waits for the next reply to the WATCH or EXPORT that was received last, as it
 * gets many; nothing is in flight. TIMEOUT: none has come until `deadline_ns`
 * of the monotonic clock, and the client is as it was.
 */
enum status client_receive_event(struct client *client, uint64_t deadline_ns,
    struct frame_reply *out, struct error *err) MUST_CHECK;

/*
 * Sends a PING between such replies. client_receive_event() returns its reply
 * too. A failure is reported by that call.
 */
void client_probe(struct client *client);

/* Returns the size of the input that is not yet a whole reply. */
size_t client_partial_bytes(const struct client *client);

/* Returns true if the connection is broken. */
bool client_has_failed(const struct client *client);

/* The server has ended the connection, and said why: it wants none. */
bool client_is_refused(const struct client *client);

/* Requests whose replies have not been received. */
size_t client_in_flight(const struct client *client);

/* Sends one request and waits for its reply; nothing else is in flight. */
enum status
client_call(struct client *client, const struct frame_request *request,
    struct frame_reply *out, struct error *err) MUST_CHECK;

enum status client_get(struct client *client, struct slice key,
    struct frame_entry *out, bool *found, struct error *err) MUST_CHECK;

/* `ttl_ms` 0: the entry never expires. */
enum status client_put(struct client *client, struct slice key,
    struct slice value, uint64_t ttl_ms, struct error *err) MUST_CHECK;

enum status client_delete(struct client *client, struct slice key,
    bool *existed, struct error *err) MUST_CHECK;

#endif

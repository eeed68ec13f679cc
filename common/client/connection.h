/*
 * connection - a client's TCP connection that never waits longer than told.
 *
 * Failure    UNAVAILABLE: nobody there, or gone; TIMEOUT: too slow. Either
 *            names the endpoint.
 * Threads    None inside; belongs to one thread.
 */
#ifndef COMMON_CLIENT_CONNECTION_H
#define COMMON_CLIENT_CONNECTION_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"

struct connection;
struct tls_files;

/*
 * Connects to "host:port", "[address]:port" or ":port" (this host), of which it
 * tries all addresses, or to the UNIX socket at a path that begins with a
 * slash. STATUS_INVALID if the endpoint is none of them. With `tls`, which may
 * be NULL, it speaks TLS to a host.
 */
enum status connection_open(const char *endpoint, const struct tls_files *tls,
    uint64_t timeout_ms, struct connection **out, struct error *err) MUST_CHECK;

/*
 * The two steps of connection_open(), for a caller that asks a proxy for a
 * tunnel between them. `first_address` is as in dial(). The server's
 * certificate must be for the host of `endpoint`.
 */
enum status connection_open_plain(const char *endpoint, unsigned first_address,
    uint64_t deadline_ns, struct connection **out,
    struct error *err) MUST_CHECK;
enum status connection_start_tls(struct connection *connection,
    const char *endpoint, const struct tls_files *files, uint64_t deadline_ns,
    struct error *err) MUST_CHECK;

/* Returns true if a failure was one of TLS, and not of the network. */
bool connection_has_tls_failed(const struct connection *connection);

/* NULL is allowed. */
void connection_close(struct connection *connection);

/*
 * Whether connection_move() would receive something, or learn of the end, by
 * `deadline_ns`; 0: now.
 */
bool connection_await_input(
    const struct connection *connection, uint64_t deadline_ns);

/*
 * Waits until something can be moved, at most until `deadline_ns` of the
 * monotonic clock: sends from the front of `output`, and receives to the end
 * of `input`. OK once at least a byte was moved.
 */
enum status
connection_move(struct connection *connection, struct buffer *output,
    struct buffer *input, uint64_t deadline_ns, struct error *err) MUST_CHECK;

#endif

/*
 * connection_share - spreads connections over the processes that accept from
 * one socket.
 *
 * The first process to wake would accept all pending connections, and clients
 * keep their connections for hours. Each process therefore publishes its
 * connection count in a page of shared memory, and briefly delays accepting
 * while another process has fewer (listener_options.leave_ms). A hung or dead
 * process delays a client by no more than that, unless all others are full.
 *
 * A spare process starts with a nonzero count: it gets connections once each of
 * the others has reached that count.
 *
 * Threads  No internal locking; the page is shared by processes.
 */
#ifndef COMMON_NET_CONNECTION_SHARE_H
#define COMMON_NET_CONNECTION_SHARE_H

#include "common/base/status.h"

#define CONNECTION_SHARE_PROCESSES_MAX 64u

/* The longest single wait. A full process repeats it while another has room. */
#define CONNECTION_SHARE_LEAVE_MS_MAX 50u

struct connection_share;

/*
 * The page is the file at `path`, which is made if there is none. `spare_count`
 * is what a spare process counts as having, 0 for the others.
 */
enum status connection_share_open(const char *path, unsigned number,
    unsigned process_count, unsigned spare_count, struct connection_share **out,
    struct error *err) MUST_CHECK;

/*
 * Publishes this process's connection count. Returns how long to leave the next
 * connection to processes that have fewer; 0 if there are none.
 */
unsigned connection_share_leave_ms(
    struct connection_share *share, unsigned connection_count);

/* This process takes no more. NULL is allowed. */
void connection_share_close(struct connection_share *share);

#endif

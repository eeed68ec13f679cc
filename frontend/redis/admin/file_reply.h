/*
 * file_reply - sends a file to a client, one chunk at a time, as the client
 * reads it. The event loop continues while the disk is read.
 *
 * Failure  A reply that has begun cannot become an error. If a read fails, the
 *          cause is logged and the connection is closed.
 * Threads  All on the loop's thread.
 */
#ifndef FRONTEND_REDIS_ADMIN_FILE_REPLY_H
#define FRONTEND_REDIS_ADMIN_FILE_REPLY_H

#include <stdint.h>

struct session;

/* Sends `size_bytes` of the file after the current output. Takes `fd`. */
void file_reply_send(struct session *session, int fd, uint64_t size_bytes);

#endif

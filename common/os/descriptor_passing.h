/*
 * descriptor_passing - sends file descriptors with a packet, over a UNIX
 * socket.
 *
 * Failure  As send(2) and recv(2): -1 and errno. No call raises SIGPIPE, or
 *          fails with EINTR.
 */
#ifndef COMMON_OS_DESCRIPTOR_PASSING_H
#define COMMON_OS_DESCRIPTOR_PASSING_H

#include <stddef.h>
#include <sys/types.h>

#include "common/base/slice.h"

/* The kernel's limit for one packet. */
#define DESCRIPTORS_MAX 253u

/* The descriptors stay open in this process. */
ssize_t
descriptors_send(int socket, struct slice bytes, const int *fds, size_t count);

/*
 * *count is the room in `fds`, and becomes the number received. The caller owns
 * them. Descriptors that do not fit are closed.
 */
ssize_t descriptors_receive(
    int socket, void *bytes, size_t size, int *fds, size_t *count);

#endif

#include "common/os/descriptor_passing.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>

#include "common/base/check.h"

union control {
	struct cmsghdr header;
	char bytes[CMSG_SPACE(DESCRIPTORS_MAX * sizeof(int))];
};

ssize_t
descriptors_send(int socket, struct slice bytes, const int *fds, size_t count)
{
	struct iovec part = {(void *)bytes.data, bytes.size};
	struct msghdr message = {.msg_iov = &part, .msg_iovlen = 1};
	union control control = {0};
	ssize_t sent;

	CHECK(count <= DESCRIPTORS_MAX);
	if (count > 0) {
		control.header.cmsg_level = SOL_SOCKET;
		control.header.cmsg_type = SCM_RIGHTS;
		control.header.cmsg_len = CMSG_LEN(count * sizeof(int));
		memcpy(control.bytes + CMSG_LEN(0), fds, count * sizeof(int));
		message.msg_control = &control;
		message.msg_controllen = CMSG_SPACE(count * sizeof(int));
	}
	do
		sent = sendmsg(socket, &message, MSG_NOSIGNAL);
	while (sent < 0 && errno == EINTR);
	return sent;
}

ssize_t
descriptors_receive(
    int socket, void *bytes, size_t size, int *fds, size_t *count)
{
	struct iovec part = {bytes, size};
	union control control;
	struct msghdr message = {.msg_iov = &part,
	    .msg_iovlen = 1,
	    .msg_control = &control,
	    .msg_controllen = CMSG_LEN(*count * sizeof(int))};
	ssize_t got;

	CHECK(*count <= DESCRIPTORS_MAX);
	do
		got = recvmsg(socket, &message, MSG_CMSG_CLOEXEC);
	while (got < 0 && errno == EINTR);
	*count = 0;
	if (got < 0 || message.msg_controllen <= CMSG_LEN(0) ||
	    control.header.cmsg_level != SOL_SOCKET ||
	    control.header.cmsg_type != SCM_RIGHTS)
		return got;
	*count = (control.header.cmsg_len - CMSG_LEN(0)) / sizeof(int);
	memcpy(fds, control.bytes + CMSG_LEN(0), *count * sizeof(int));
	return got;
}

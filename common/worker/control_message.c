#include "common/worker/control_message.h"

#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/codec/integer.h"
#include "common/os/descriptor_passing.h"

#define CONTROL_MAGIC 0x6b63 /* "ck" */
#define CONTROL_VERSION 1
#define CONTROL_HEADER_BYTES 8

const char *
control_type_name(enum control_type type)
{
	switch (type) {
#define CONTROL(name, number) \
	case CONTROL_##name:  \
		return #name;
#include "common/worker/control.def"
#undef CONTROL
	}
	return "?";
}

static void
store_header(uint8_t header[CONTROL_HEADER_BYTES], enum control_type type)
{
	u16_store(header, CONTROL_MAGIC);
	u16_store(header + 2, CONTROL_VERSION);
	u16_store(header + 4, (uint16_t)type);
	u16_store(header + 6, 0);
}

void
control_message_encode(
    struct buffer *out, enum control_type type, struct slice payload)
{
	uint8_t header[CONTROL_HEADER_BYTES];

	CHECK(payload.size <= CONTROL_PAYLOAD_BYTES_MAX);
	store_header(header, type);
	buffer_append(out, header, sizeof(header));
	buffer_append_slice(out, payload);
}

enum status
control_message_decode(
    struct slice packet, struct control_message *out, struct error *err)
{
	uint16_t magic = 0;
	uint16_t version = 0;
	uint16_t type = 0;
	uint16_t zero = 0;

	if (!u16_take(&packet, &magic) || !u16_take(&packet, &version) ||
	    !u16_take(&packet, &type) || !u16_take(&packet, &zero))
		return error_set(
		    err, STATUS_INVALID, "truncated control message");
	if (magic != CONTROL_MAGIC || zero != 0)
		return error_set(
		    err, STATUS_INVALID, "invalid control message");
	if (version != CONTROL_VERSION)
		return error_set(err, STATUS_VERSION,
		    "control message of version %u, not %u", version,
		    CONTROL_VERSION);
	if (packet.size > CONTROL_PAYLOAD_BYTES_MAX)
		return error_set(err, STATUS_INVALID,
		    "control message of %zu bytes", packet.size);
	out->type = (enum control_type)type;
	out->payload = packet;
	return STATUS_OK;
}

static enum status
socket_failed(struct error *err, const char *what)
{
	int errnum = errno;

	if (errnum == EAGAIN || errnum == EWOULDBLOCK)
		return error_set(err, STATUS_BUSY, "%s would block", what);
	if (errnum == EPIPE || errnum == ECONNRESET || errnum == ENOTCONN)
		return error_set(err, STATUS_SHUTDOWN,
		    "%s: the peer closed the connection", what);
	return error_set_errno(err, errnum, "%s", what);
}

enum status
control_message_send(
    int fd, enum control_type type, struct slice payload, struct error *err)
{
	return control_message_send_fds(
	    fd, type, payload, &(struct control_fds){0}, err);
}

enum status
control_message_send_fds(int fd, enum control_type type, struct slice payload,
    const struct control_fds *fds, struct error *err)
{
	struct buffer packet = {0};
	enum status status = STATUS_OK;

	control_message_encode(&packet, type, payload);
	if (descriptors_send(fd, buffer_slice(&packet), fds->list, fds->count) <
	    0)
		status = socket_failed(err, "control send");
	buffer_deinit(&packet);
	return status;
}

void
control_message_try_send(int fd, enum control_type type)
{
	uint8_t header[CONTROL_HEADER_BYTES];

	store_header(header, type);
	(void)send(fd, header, sizeof(header), MSG_NOSIGNAL | MSG_DONTWAIT);
}

/* *count is the room in `fds`, and becomes the number received. */
static enum status
receive(
    int fd, struct buffer *bytes, int *fds, size_t *count, struct error *err)
{
	size_t size_max = CONTROL_HEADER_BYTES + CONTROL_PAYLOAD_BYTES_MAX + 1;
	ssize_t got;

	buffer_clear(bytes, SIZE_MAX);
	got = descriptors_receive(
	    fd, buffer_reserve(bytes, size_max), size_max, fds, count);
	if (got < 0)
		return socket_failed(err, "control receive");
	if (got == 0)
		return error_set(err, STATUS_SHUTDOWN,
		    "control receive: the peer closed the connection");
	buffer_commit(bytes, (size_t)got);
	return STATUS_OK;
}

enum status
control_message_receive(int fd, struct buffer *bytes,
    struct control_message *out, struct error *err)
{
	size_t count = 0;

	if (receive(fd, bytes, NULL, &count, err) != STATUS_OK)
		return err->code;
	return control_message_decode(buffer_slice(bytes), out, err);
}

enum status
control_message_receive_fds(int fd, struct buffer *bytes,
    struct control_message *out, struct control_fds *fds, struct error *err)
{
	fds->count = CONTROL_FDS_MAX;
	if (receive(fd, bytes, fds->list, &fds->count, err) != STATUS_OK)
		return err->code;
	return control_message_decode(buffer_slice(bytes), out, err);
}

void
control_fds_close(struct control_fds *fds)
{
	while (fds->count > 0)
		close(fds->list[--fds->count]);
}

struct control_fds
control_fds_of_end(const struct handover_end *end)
{
	return (struct control_fds){
	    .list = {end->socket, end->file}, .count = end->is_open ? 2 : 0};
}

struct handover_end
control_fds_take_end(struct control_fds *fds)
{
	if (fds->count != 2)
		return (struct handover_end){0};
	fds->count = 0;
	return (struct handover_end){true, fds->list[0], fds->list[1]};
}

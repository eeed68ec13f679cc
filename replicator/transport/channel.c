#include "replicator/transport/channel.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/mem.h"
#include "common/tls/tls_psk.h"

/* So much is encrypted at a time. */
#define ENCRYPTED_BYTES_MAX ((size_t)256 << 10)

/* The first byte of TLS: a handshake. */
#define HANDSHAKE 0x16u

struct channel {
	int fd;
	bool is_blocked;
	bool may_be_clear; /* until something has come */
	struct tls_session *session; /* NULL: none, and no use for these: */
	struct buffer encrypted; /* came, and is being decrypted */
	struct buffer output; /* encrypted, and not sent */
};

struct channel *
channel_create(int fd, struct tls_session *session, bool may_be_clear)
{
	struct channel *channel = mem_new(sizeof(*channel));

	channel->fd = fd;
	channel->may_be_clear = may_be_clear;
	channel->session = session;
	return channel;
}

void
channel_close(struct channel *channel)
{
	tls_session_close(channel->session);
	buffer_deinit(&channel->encrypted);
	buffer_deinit(&channel->output);
	close(channel->fd);
	mem_free(channel);
}

static enum status
broken(int errnum, struct error *err)
{
	return error_set(err, STATUS_IO, "%s", strerror(errnum));
}

static enum status
socket_receive(int fd, struct buffer *input, size_t size, struct error *err)
{
	ssize_t got = recv(fd, buffer_reserve(input, size), size, 0);

	if (got == 0)
		return error_set(
		    err, STATUS_IO, "the peer closed the connection");
	if (got < 0 && errno != EAGAIN && errno != EINTR)
		return broken(errno, err);
	if (got > 0)
		buffer_commit(input, (size_t)got);
	return STATUS_OK;
}

/* In one system call. */
static enum status
socket_send(struct channel *channel, struct slice bytes, size_t *taken,
    struct error *err)
{
	ssize_t sent = send(channel->fd, bytes.data, bytes.size, MSG_NOSIGNAL);

	*taken = sent < 0 ? 0 : (size_t)sent;
	if (sent < 0 && errno != EAGAIN && errno != EINTR)
		return broken(errno, err);
	channel->is_blocked = *taken < bytes.size;
	return STATUS_OK;
}

static enum status
output_send(struct channel *channel, struct error *err)
{
	size_t taken;

	channel->is_blocked = false;
	if (buffer_size(&channel->output) == 0)
		return STATUS_OK;
	if (socket_send(channel, buffer_slice(&channel->output), &taken, err) !=
	    STATUS_OK)
		return err->code;
	buffer_consume(&channel->output, taken);
	return STATUS_OK;
}

/* Whether what came first is no TLS; from then on there is none. */
static bool
is_clear(struct channel *channel)
{
	if (!channel->may_be_clear)
		return false;
	channel->may_be_clear = false;
	if (buffer_slice(&channel->encrypted).data[0] == HANDSHAKE)
		return false;
	tls_session_close(channel->session);
	channel->session = NULL;
	return true;
}

enum status
channel_receive(struct channel *channel, struct buffer *input, size_t size,
    struct error *err)
{
	struct buffer *encrypted = &channel->encrypted;
	struct error ignored;

	if (channel->session == NULL)
		return socket_receive(channel->fd, input, size, err);
	if (socket_receive(channel->fd, encrypted, size, err) != STATUS_OK)
		return err->code;
	if (buffer_size(encrypted) == 0)
		return STATUS_OK;
	if (is_clear(channel)) {
		buffer_append_slice(input, buffer_slice(encrypted));
		return STATUS_OK;
	}
	if (tls_session_decrypt(channel->session, buffer_slice(encrypted),
		input, &channel->output, err) != STATUS_OK) {
		/* It tells the other side why. */
		(void)!output_send(channel, &ignored);
		return err->code;
	}
	buffer_consume(encrypted, buffer_size(encrypted));
	return channel->is_blocked ? STATUS_OK : output_send(channel, err);
}

enum status
channel_send(struct channel *channel, struct slice bytes, size_t *taken,
    struct error *err)
{
	bool is_taken;

	*taken = 0;
	if (channel->session == NULL)
		return bytes.size == 0
		    ? STATUS_OK
		    : socket_send(channel, bytes, taken, err);
	if (output_send(channel, err) != STATUS_OK)
		return err->code;
	if (channel->is_blocked || bytes.size == 0)
		return STATUS_OK;
	if (bytes.size > ENCRYPTED_BYTES_MAX)
		bytes.size = ENCRYPTED_BYTES_MAX;
	if (tls_session_encrypt(channel->session, bytes, &is_taken,
		&channel->output, err) != STATUS_OK)
		return err->code;
	*taken = is_taken ? bytes.size : 0;
	return output_send(channel, err);
}

bool
channel_is_blocked(const struct channel *channel)
{
	return channel->is_blocked;
}

bool
channel_has_tls_failed(const struct channel *channel)
{
	return tls_session_has_failed(channel->session);
}

enum link_kind
channel_kind(const struct channel *channel)
{
	static const enum link_kind kinds[] = {
	    [TLS_PROOF_CERTIFICATE] = LINK_CERTIFIED,
	    [TLS_PROOF_KEY] = LINK_KEYED,
	    [TLS_PROOF_NONE] = LINK_GUEST,
	};

	return channel->session == NULL
	    ? LINK_PLAINTEXT
	    : kinds[tls_session_proof(channel->session)];
}

void
channel_binding(const struct channel *channel, uint8_t *out)
{
	tls_session_binding(channel->session, out);
}

bool
channel_is_with(const struct channel *channel, const char *name)
{
	return channel_kind(channel) != LINK_CERTIFIED ||
	    tls_session_is_with(channel->session, name);
}

#include "tests/support/transport/raw_peer.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/tls/tls_psk.h"

#define TLS_HANDSHAKE_BYTE 0x16
#define OTHER_CONNECTIONS_MAX 20

static void
send_all(struct raw_peer *peer, struct slice bytes)
{
	if (bytes.size > 0 &&
	    send(peer->fd, bytes.data, bytes.size, MSG_NOSIGNAL) < 0)
		peer->is_closed = true;
}

static void
decrypt(struct raw_peer *peer, struct slice bytes)
{
	struct buffer output = {0};
	struct error err;

	if (tls_session_decrypt(
		peer->session, bytes, &peer->input, &output, &err) != STATUS_OK)
		peer->is_closed = true;
	send_all(peer, buffer_slice(&output));
	buffer_deinit(&output);
}

static void
receive(struct raw_peer *peer)
{
	uint8_t bytes[4096];
	ssize_t size;

	while ((size = recv(peer->fd, bytes, sizeof(bytes), MSG_DONTWAIT)) > 0)
		if (peer->session == NULL)
			buffer_append(&peer->input, bytes, (size_t)size);
		else
			decrypt(peer, slice_of(bytes, (size_t)size));
	peer->is_closed |= size == 0 || errno != EAGAIN;
}

static bool
has_shaken_hands(void *context)
{
	struct raw_peer *peer = context;

	receive(peer);
	return peer->is_closed || tls_session_is_ready(peer->session);
}

static void
await(struct loop *loop, bool (*is_done)(void *), void *context)
{
	CU_ASSERT_TRUE_FATAL(
	    node_loop_await(loop, is_done, context, NODE_PATIENCE_MS));
}

static void
start_tls(struct raw_peer *peer, enum link_kind link, bool is_dialer)
{
	const uint8_t *key = link == LINK_KEYED ? node_key : NULL;
	struct tls_psk *psk = tls_psk_create();

	peer->session =
	    is_dialer ? tls_psk_dial(psk, key) : tls_psk_accept(psk, key, NULL);
	tls_psk_close(psk);
	decrypt(peer, SLICE_EMPTY);
	await(peer->loop, has_shaken_hands, peer);
}

struct raw_peer
raw_peer_connect(const struct node *node, enum link_kind link)
{
	struct sockaddr_in address = {.sin_family = AF_INET,
	    .sin_port = htons(tcp_transport_port(node->transport)),
	    .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	struct raw_peer peer = {.loop = node->loop,
	    .fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};

	CU_ASSERT_EQUAL_FATAL(
	    connect(peer.fd, (struct sockaddr *)&address, sizeof(address)), 0);
	if (link != LINK_PLAINTEXT)
		start_tls(&peer, link, true);
	return peer;
}

int
raw_peer_listen(char address[32])
{
	struct sockaddr_in name = {
	    .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	socklen_t size = sizeof(name);
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	CU_ASSERT_EQUAL_FATAL(
	    bind(fd, (struct sockaddr *)&name, sizeof(name)), 0);
	CU_ASSERT_EQUAL_FATAL(listen(fd, 16), 0);
	CU_ASSERT_EQUAL_FATAL(
	    getsockname(fd, (struct sockaddr *)&name, &size), 0);
	snprintf(address, 32, "127.0.0.1:%u", ntohs(name.sin_port));
	return fd;
}

struct accepting {
	int listening;
	int fd;
	uint8_t first_byte;
};

static bool
has_first_byte(void *context)
{
	struct accepting *accepting = context;

	if (accepting->fd < 0)
		accepting->fd = accept(accepting->listening, NULL, NULL);
	return recv(accepting->fd, &accepting->first_byte, 1,
		   MSG_PEEK | MSG_DONTWAIT) >= 0;
}

struct raw_peer
raw_peer_accept(struct loop *loop, int listening, enum link_kind link)
{
	for (unsigned count = 0;; count++) {
		struct accepting accepting = {.listening = listening, .fd = -1};
		struct raw_peer peer = {.loop = loop};
		bool is_tls;

		CU_ASSERT_TRUE_FATAL(count < OTHER_CONNECTIONS_MAX);
		await(loop, has_first_byte, &accepting);
		peer.fd = accepting.fd;
		is_tls = accepting.first_byte == TLS_HANDSHAKE_BYTE;
		if (is_tls && link != LINK_PLAINTEXT)
			start_tls(&peer, link, false);
		if (is_tls == (link != LINK_PLAINTEXT) && !peer.is_closed)
			return peer;
		raw_peer_close(&peer);
	}
}

void
raw_peer_write(struct raw_peer *peer, struct slice bytes)
{
	struct buffer output = {0};
	struct error err;
	bool is_taken;

	if (peer->session == NULL) {
		send_all(peer, bytes);
		return;
	}
	ASSERT_OK(
	    tls_session_encrypt(peer->session, bytes, &is_taken, &output, &err),
	    &err);
	CU_ASSERT_TRUE(is_taken);
	send_all(peer, buffer_slice(&output));
	buffer_deinit(&output);
}

void
raw_peer_send(
    struct raw_peer *peer, const struct envelope *envelope, struct slice body)
{
	struct buffer bytes = {0};

	envelope_encode(
	    buffer_reserve(&bytes, ENVELOPE_HEAD_BYTES), envelope, body);
	buffer_commit(&bytes, ENVELOPE_HEAD_BYTES);
	buffer_append_slice(&bytes, body);
	raw_peer_write(peer, buffer_slice(&bytes));
	buffer_deinit(&bytes);
}

unsigned
raw_peer_count(struct raw_peer *peer, enum envelope_kind kind)
{
	struct envelope envelope;
	struct slice input;
	struct error err;
	unsigned count = 0;

	receive(peer);
	input = buffer_slice(&peer->input);
	for (size_t at = 0; at + ENVELOPE_HEAD_BYTES <= input.size;
	     at += ENVELOPE_HEAD_BYTES + envelope.body_size) {
		ASSERT_OK(
		    envelope_decode(input.data + at, &envelope, &err), &err);
		count += envelope.kind == kind;
	}
	return count;
}

bool
raw_peer_is_closed(void *context)
{
	struct raw_peer *peer = context;

	receive(peer);
	return peer->is_closed;
}

void
raw_peer_close(struct raw_peer *peer)
{
	tls_session_close(peer->session);
	buffer_deinit(&peer->input);
	close(peer->fd);
}

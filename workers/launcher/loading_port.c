#include "workers/launcher/loading_port.h"

#include <errno.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/mem.h"
#include "common/base/word.h"
#include "common/os/host.h"
#include "common/protocols/resp/resp_parser.h"
#include "common/protocols/resp/resp_writer.h"
#include "workers/launcher/process.h"
#include "supervisor/resources/listen.h"

#define CLIENTS_MAX 256
#define REQUEST_BYTES_MAX (64u << 10)
#define READ_BYTES 4096
#define LOADING_ERROR "-LOADING kvstore is importing the data of Redis\r\n"

struct client {
	struct buffer input;
	struct resp_parser parser;
	bool is_local;
};

struct loading_port {
	/* The clients, and then the listeners. A free slot has the fd -1. */
	struct pollfd watched[CLIENTS_MAX + LISTEN_FDS];
	struct client clients[CLIENTS_MAX];
};

static bool
send_all(int fd, struct slice bytes)
{
	return send(fd, bytes.data, bytes.size, MSG_NOSIGNAL) ==
	    (ssize_t)bytes.size;
}

static void
accept_client(struct loading_port *port, int listener)
{
	struct sockaddr_storage peer = {0};
	socklen_t size = sizeof(peer);
	int fd =
	    accept4(listener, (struct sockaddr *)&peer, &size, SOCK_NONBLOCK);

	if (fd < 0)
		return;
	for (size_t i = 0; i < CLIENTS_MAX; i++) {
		if (port->watched[i].fd >= 0)
			continue;
		port->watched[i].fd = fd;
		port->clients[i].is_local = !host_is_public(&peer);
		resp_parser_init(&port->clients[i].parser, REQUEST_BYTES_MAX,
		    REQUEST_BYTES_MAX);
		return;
	}
	(void)send_all(fd, slice_of_string(LOADING_ERROR));
	close(fd);
}

/*
 * A health check logs in, and then expects LOADING alone. No password can be
 * verified yet, but this connection never gets access to anything.
 */
static void
append_reply(const struct client *client, struct buffer *replies)
{
	struct slice command = client->parser.arguments[0];

	if (slice_is_word(command, "info"))
		resp_write_bulk_string(
		    replies, "# Persistence\r\nloading:1\r\n");
	else if (client->is_local && slice_is_word(command, "auth"))
		buffer_printf(replies, "+OK\r\n");
	else
		buffer_printf(replies, LOADING_ERROR);
}

/* Returns false if the connection must be closed. */
static bool
serve_client(struct client *client, int fd)
{
	ssize_t size =
	    recv(fd, buffer_reserve(&client->input, READ_BYTES), READ_BYTES, 0);
	enum resp_parsed parsed = RESP_PARSED_COMMAND;
	struct buffer replies = {0};
	bool is_sent;

	if (size <= 0)
		return size < 0 && errno == EAGAIN;
	buffer_commit(&client->input, (size_t)size);
	while (parsed == RESP_PARSED_COMMAND) {
		struct slice input = buffer_slice(&client->input);
		struct error ignored;
		size_t consumed;
		size_t wanted;

		parsed = resp_parser_next(&client->parser, input.data,
		    input.size, &consumed, &wanted, &ignored);
		if (parsed == RESP_PARSED_COMMAND)
			append_reply(client, &replies);
		else if (parsed != RESP_PARSED_MORE)
			buffer_append_slice(
			    &replies, slice_of_string(LOADING_ERROR));
		buffer_consume(&client->input, consumed);
	}
	is_sent =
	    buffer_size(&replies) == 0 || send_all(fd, buffer_slice(&replies));
	buffer_deinit(&replies);
	return is_sent && parsed == RESP_PARSED_MORE;
}

static _Noreturn void
serve_port(const int listeners[LISTEN_FDS])
{
	struct loading_port *port = mem_new(sizeof(*port));
	struct pollfd *watched = port->watched;

	for (size_t i = 0; i < CLIENTS_MAX + LISTEN_FDS; i++)
		watched[i] = (struct pollfd){.events = POLLIN,
		    .fd = i < CLIENTS_MAX ? -1 : listeners[i - CLIENTS_MAX]};
	for (;;) {
		if (poll(watched, CLIENTS_MAX + LISTEN_FDS, -1) < 0)
			continue;
		for (size_t i = 0; i < CLIENTS_MAX; i++) {
			if (watched[i].revents == 0 ||
			    serve_client(&port->clients[i], watched[i].fd))
				continue;
			close(watched[i].fd);
			watched[i].fd = -1;
			buffer_deinit(&port->clients[i].input);
			resp_parser_deinit(&port->clients[i].parser);
		}
		for (size_t i = 0; i < LISTEN_FDS; i++)
			if (watched[CLIENTS_MAX + i].revents != 0)
				accept_client(port, listeners[i]);
	}
}

enum status
loading_port_start(const struct config *config, pid_t *out, struct error *err)
{
	struct address address = config_address(config, CONFIG_TCP_ADDR);
	int listeners[LISTEN_FDS];
	enum status status;

	*out = 0;
	if (address.is_off ||
	    config_is(config, CONFIG_PORT_TLS_REQUIRED, "yes"))
		return STATUS_OK;
	if (listen_open(&address, "port", "KVSTORE_TCP_ADDR=", listeners,
		err) != STATUS_OK)
		return err->code;
	status = process_fork(out, err);
	if (status == STATUS_OK && *out == 0)
		serve_port(listeners);
	listen_close(listeners);
	return status;
}

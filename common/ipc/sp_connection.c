#include "common/ipc/sp_connection.h"

#include <endian.h>
#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/loop/loop.h"

#define GREETING_BYTES 8
/* 1, the size, and the number that the size counts in. */
#define HEADER_BYTES 13
#define NUMBER_BYTES 4

/* The minimum size of one read. A larger message gets larger reads. */
#define READ_BYTES_MIN (16 * 1024)
/* Memory that is kept for the next message. */
#define KEEP_BYTES_MAX (1024 * 1024)

/*
 *              greeting                 broken, or nonsense
 *   GREETING ------------> OPEN ------------------------------> LOST
 *        \___________________________________________________/
 */
enum connection_state {
	CONNECTION_GREETING,
	CONNECTION_OPEN,
	CONNECTION_LOST, /* on_lost is due, or was called */
};

struct sp_connection {
	struct sp_connection_options options;
	struct loop *loop;
	int fd;
	struct loop_watch *watch;
	struct loop_task task; /* on_lost, or input that a pause left */
	enum connection_state state;
	const char *reason; /* why it was lost */
	bool is_paused;
	bool is_inside; /* a callback runs: closing waits for its end */
	bool is_closed;
	struct buffer input;
	struct buffer output; /* what the kernel did not take at once */
	struct slice lent; /* unsent bytes after those, which are borrowed */
};

static void on_ready(void *context, unsigned ready);
static void task_run(void *context);

static void
send_greeting(struct sp_connection *connection)
{
	uint8_t greeting[GREETING_BYTES] = {
	    0, 'S', 'P', 0, 0, (uint8_t)connection->options.protocol, 0, 0};

	/* An empty socket takes so little. If not, the connection is gone. */
	if (send(connection->fd, greeting, sizeof(greeting), MSG_NOSIGNAL) !=
	    (ssize_t)sizeof(greeting))
		(void)shutdown(connection->fd, SHUT_RDWR);
}

struct sp_connection *
sp_connection_create(
    struct loop *loop, int fd, const struct sp_connection_options *options)
{
	struct sp_connection *connection = mem_new(sizeof(*connection));

	CHECK(options->on_message != NULL && options->on_lost != NULL);
	connection->options = *options;
	connection->loop = loop;
	connection->fd = fd;
	connection->watch = loop_watch_create(loop, fd, on_ready, connection);
	connection->task.run = task_run;
	connection->task.context = connection;
	loop_watch_set(connection->watch, LOOP_READ);
	send_greeting(connection);
	return connection;
}

static bool
has_unsent(const struct sp_connection *connection)
{
	return buffer_size(&connection->output) > 0 ||
	    connection->lent.size > 0;
}

/*
 * Stop reading from a peer that does not read its replies. Otherwise its output
 * buffer would grow for as long as it sends requests.
 */
static bool
may_take(const struct sp_connection *connection)
{
	return !connection->is_paused && !has_unsent(connection);
}

static void
interest_update(struct sp_connection *connection)
{
	unsigned interest = may_take(connection) ? LOOP_READ : 0;

	if (has_unsent(connection))
		interest |= LOOP_WRITE;
	loop_watch_set(connection->watch, interest);
}

static void
lose(struct sp_connection *connection, const char *reason)
{
	if (connection->state == CONNECTION_LOST)
		return;
	connection->state = CONNECTION_LOST;
	connection->reason = reason;
	connection->lent = SLICE_EMPTY;
	loop_watch_close(connection->watch);
	connection->watch = NULL;
	close(connection->fd);
	loop_defer(connection->loop, &connection->task);
}

static void
connection_free(struct sp_connection *connection)
{
	buffer_deinit(&connection->input);
	buffer_deinit(&connection->output);
	mem_free(connection);
}

/* Ends a callback; false if it has closed the connection. */
static bool
inside_end(struct sp_connection *connection)
{
	connection->is_inside = false;
	if (!connection->is_closed)
		return true;
	connection_free(connection);
	return false;
}

/* Takes the peer's introduction. False: nothing more can be done now. */
static bool
take_greeting(struct sp_connection *connection)
{
	const uint8_t wanted[GREETING_BYTES] = {0, 'S', 'P', 0, 0,
	    connection->options.protocol == SP_REQUESTER ? SP_REPLIER
							 : SP_REQUESTER,
	    0, 0};
	struct slice input = buffer_slice(&connection->input);

	if (input.size < GREETING_BYTES)
		return false;
	if (memcmp(input.data, wanted, GREETING_BYTES) != 0) {
		lose(connection, "the peer does not use this protocol");
		return false;
	}
	buffer_consume(&connection->input, GREETING_BYTES);
	connection->state = CONNECTION_OPEN;
	if (connection->options.on_open == NULL)
		return true;
	connection->is_inside = true;
	connection->options.on_open(connection->options.context);
	return inside_end(connection);
}

/* Gives away the message at the front, whose body has `size` bytes. */
static bool
give_message(struct sp_connection *connection, size_t size)
{
	struct buffer *input = &connection->input;
	struct buffer body = {0};
	uint32_t number;

	memcpy(&number, input->data + input->start + HEADER_BYTES - 4, 4);
	input->start += HEADER_BYTES;
	if (buffer_size(input) == size) {
		body = *input;
		*input = (struct buffer){0};
	} else {
		buffer_append(&body, input->data + input->start, size);
		buffer_consume(input, size);
	}
	connection->is_inside = true;
	connection->options.on_message(connection->options.context,
	    be32toh(number) & SP_NUMBER_MAX, &body);
	/* Reuse the remaining memory for the next message. */
	buffer_clear(&body, KEEP_BYTES_MAX);
	if (input->data == NULL)
		*input = body;
	else
		buffer_deinit(&body);
	return inside_end(connection);
}

/* The same for a whole message; makes room for one that is not. */
static bool
take_message(struct sp_connection *connection)
{
	struct buffer *input = &connection->input;
	const uint8_t *header = input->data + input->start;
	uint64_t size;
	size_t whole;

	if (buffer_size(input) < HEADER_BYTES)
		return false;
	memcpy(&size, header + 1, sizeof(size));
	size = be64toh(size);
	if (header[0] != 1 || size < NUMBER_BYTES ||
	    size - NUMBER_BYTES > connection->options.body_bytes_max ||
	    header[9] < 0x80) {
		lose(connection, "the peer sent an invalid message");
		return false;
	}
	whole = HEADER_BYTES - NUMBER_BYTES + (size_t)size;
	if (buffer_size(input) < whole) {
		(void)buffer_reserve(input, whole - buffer_size(input));
		return false;
	}
	return give_message(connection, whole - HEADER_BYTES);
}

static void
take_input(struct sp_connection *connection)
{
	if (connection->state == CONNECTION_GREETING &&
	    !take_greeting(connection))
		return;
	while (connection->state == CONNECTION_OPEN && may_take(connection) &&
	    take_message(connection))
		;
}

static void
receive(struct sp_connection *connection)
{
	struct buffer *input = &connection->input;
	uint8_t *place = buffer_reserve(input, READ_BYTES_MIN);
	ssize_t got =
	    recv(connection->fd, place, input->capacity - input->end, 0);

	if (got > 0) {
		buffer_commit(input, (size_t)got);
		take_input(connection);
	} else if (got == 0) {
		lose(connection, "the peer closed the connection");
	} else if (errno != EAGAIN && errno != EINTR) {
		lose(connection, "the connection was lost");
	}
}

static void
send_output(struct sp_connection *connection)
{
	struct buffer *output = &connection->output;
	bool is_lent = buffer_size(output) == 0;
	struct slice bytes = is_lent ? connection->lent : buffer_slice(output);
	ssize_t sent =
	    send(connection->fd, bytes.data, bytes.size, MSG_NOSIGNAL);

	if (sent < 0) {
		if (errno != EAGAIN && errno != EINTR)
			lose(connection, "the connection was lost");
		return;
	}
	if (is_lent)
		connection->lent =
		    slice_of(bytes.data + sent, bytes.size - (size_t)sent);
	else
		buffer_consume(output, (size_t)sent);
	if (has_unsent(connection))
		return;
	buffer_deinit(output);
	interest_update(connection);
	/* Messages may have come that were not taken. */
	loop_defer(connection->loop, &connection->task);
}

static void
on_ready(void *context, unsigned ready)
{
	struct sp_connection *connection = context;

	if (ready == LOOP_WRITE)
		send_output(connection);
	else if (may_take(connection))
		receive(connection);
}

static void
task_run(void *context)
{
	struct sp_connection *connection = context;

	if (connection->state != CONNECTION_LOST) {
		take_input(connection);
		return;
	}
	connection->is_inside = true;
	connection->options.on_lost(
	    connection->options.context, connection->reason);
	(void)inside_end(connection);
}

/* Copies the bytes that were borrowed. */
static void
end_loan(struct sp_connection *connection)
{
	if (connection->lent.size > 0)
		buffer_append_slice(&connection->output, connection->lent);
	connection->lent = SLICE_EMPTY;
}

/* Keeps the parts' data after the first `sent` bytes, and borrows the last. */
static void
keep_unsent(
    struct sp_connection *connection, const struct iovec parts[3], size_t sent)
{
	for (int i = 0; i < 3; i++) {
		size_t skipped =
		    sent < parts[i].iov_len ? sent : parts[i].iov_len;

		sent -= skipped;
		end_loan(connection);
		connection->lent =
		    slice_of((const uint8_t *)parts[i].iov_base + skipped,
			parts[i].iov_len - skipped);
	}
	interest_update(connection);
}

/* A message as the kernel takes it. */
struct frame {
	uint8_t header[HEADER_BYTES];
	struct iovec parts[3];
	size_t size;
};

static void
frame_init(
    struct frame *frame, uint32_t number, struct slice head, struct slice rest)
{
	uint64_t size = htobe64(NUMBER_BYTES + head.size + rest.size);

	*frame = (struct frame){.header = {1},
	    .parts = {{frame->header, HEADER_BYTES},
		{(void *)(uintptr_t)head.data, head.size},
		{(void *)(uintptr_t)rest.data, rest.size}},
	    .size = HEADER_BYTES + head.size + rest.size};
	memcpy(frame->header + 1, &size, sizeof(size));
	number = htobe32(number | ~SP_NUMBER_MAX);
	memcpy(frame->header + 9, &number, sizeof(number));
}

static ssize_t
frame_send(const struct sp_connection *connection, struct frame *frame)
{
	struct msghdr message = {.msg_iov = frame->parts, .msg_iovlen = 3};

	return sendmsg(connection->fd, &message, MSG_NOSIGNAL);
}

void
sp_connection_lend(struct sp_connection *connection, uint32_t number,
    struct slice head, struct slice rest)
{
	struct frame frame;
	ssize_t sent = 0;

	if (connection->state == CONNECTION_LOST)
		return;
	frame_init(&frame, number, head, rest);
	if (!has_unsent(connection))
		sent = frame_send(connection, &frame);
	if (sent < 0 && errno != EAGAIN && errno != EINTR) {
		lose(connection, "the connection was lost");
		return;
	}
	if (sent < 0)
		sent = 0;
	if ((size_t)sent < frame.size)
		keep_unsent(connection, frame.parts, (size_t)sent);
}

void
sp_connection_send(struct sp_connection *connection, uint32_t number,
    struct slice head, struct slice rest)
{
	sp_connection_lend(connection, number, head, rest);
	end_loan(connection);
}

void
sp_connection_send_at_once(struct sp_connection *connection, uint32_t number,
    struct slice head, struct slice rest)
{
	struct frame frame;

	if (connection->state == CONNECTION_LOST)
		return;
	frame_init(&frame, number, head, rest);
	/* Interrupted code may be in malloc: let the loop clean up. */
	if (has_unsent(connection) ||
	    frame_send(connection, &frame) != (ssize_t)frame.size)
		(void)shutdown(connection->fd, SHUT_RDWR);
}

void
sp_connection_pause(struct sp_connection *connection)
{
	connection->is_paused = true;
	if (connection->state != CONNECTION_LOST)
		interest_update(connection);
}

void
sp_connection_resume(struct sp_connection *connection)
{
	connection->is_paused = false;
	if (connection->state == CONNECTION_LOST)
		return;
	interest_update(connection);
	loop_defer(connection->loop, &connection->task);
}

bool
sp_connection_has_ended(const struct sp_connection *connection)
{
	struct pollfd peer = {.fd = connection->fd, .events = POLLRDHUP};

	return connection->state == CONNECTION_LOST || poll(&peer, 1, 0) > 0;
}

void
sp_connection_close(struct sp_connection *connection)
{
	if (connection == NULL)
		return;
	if (connection->state != CONNECTION_LOST) {
		loop_watch_close(connection->watch);
		close(connection->fd);
		connection->state = CONNECTION_LOST;
	}
	loop_task_cancel(connection->loop, &connection->task);
	connection->is_closed = true;
	if (!connection->is_inside)
		connection_free(connection);
}

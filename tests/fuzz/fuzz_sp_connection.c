/*
 * Arbitrary input to a worker's socket. Each delivered message is a part of the
 * input that follows all earlier messages. The remainder either closes the
 * connection or waits for more.
 */
#include <sys/socket.h>
#include <unistd.h>

#include "common/ipc/sp_connection.h"
#include "common/loop/loop.h"
#include "tests/fuzz/fuzz.h"

#define BODY_BYTES_MAX 1000
/* The most that the kernel accepts in one write. */
#define INPUT_BYTES_MAX 65536
#define GREETING_BYTES 8
#define HEADER_BYTES 13

struct taken {
	struct loop *loop;
	struct slice rest; /* of what was sent */
	unsigned lost;
};

static void
on_message(void *context, uint32_t number, struct buffer *body)
{
	struct taken *taken = context;
	size_t size = buffer_size(body);

	CHECK(size <= BODY_BYTES_MAX && number <= SP_NUMBER_MAX);
	CHECK(taken->rest.size >= HEADER_BYTES + size);
	CHECK(slice_equal(buffer_slice(body),
	    slice_of(taken->rest.data + HEADER_BYTES, size)));
	taken->rest.data += HEADER_BYTES + size;
	taken->rest.size -= HEADER_BYTES + size;
}

static void
on_lost(void *context, const char *reason)
{
	struct taken *taken = context;

	CHECK(taken->lost++ == 0);
	loop_stop(taken->loop);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct taken taken = {.loop = loop_create()};
	struct sp_connection_options options = {
	    .protocol = SP_REPLIER,
	    .body_bytes_max = BODY_BYTES_MAX,
	    .on_message = on_message,
	    .on_lost = on_lost,
	    .context = &taken,
	};
	struct sp_connection *connection;
	int ends[2];

	if (size > INPUT_BYTES_MAX)
		size = INPUT_BYTES_MAX;
	if (size >= GREETING_BYTES)
		taken.rest =
		    slice_of(data + GREETING_BYTES, size - GREETING_BYTES);
	CHECK(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends) == 0);
	connection = sp_connection_create(taken.loop, ends[0], &options);
	CHECK(size == 0 || send(ends[1], data, size, 0) == (ssize_t)size);
	/* The end of the input follows all the data. */
	CHECK(shutdown(ends[1], SHUT_WR) == 0);
	loop_run(taken.loop);
	CHECK(taken.lost == 1);
	sp_connection_close(connection);
	close(ends[1]);
	loop_close(taken.loop);
	return 0;
}

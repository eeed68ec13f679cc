/*
 * put_opaque SOCKET KEY BYTES - stores a value of the plain opaque type through
 * a node's write sink, which no client can do. Its payload is the letter x.
 * Then renews its deadline, which detaches a long value.
 *
 * Prints a refusal, and exits with 1.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/engine/command/batch.h"
#include "common/loop/loop.h"
#include "common/os/random.h"
#include "tests/support/ipc/ipc_peer.h"
#include "tests/support/values/plain_opaque.h"

#define LIFETIME_MS 86400000
#define PATIENCE_MS 120000

static void
send_batch(struct asking *asking, struct batch_builder *builder,
    const struct batch_origin *origin)
{
	ipc_client_send(asking->client, IPC_WRITE,
	    batch_builder_finish(builder, origin, 0));
	batch_builder_reset(builder);
	CHECK(asking_event(asking) && asking->lost == 0);
	if (asking->status == STATUS_OK)
		return;
	printf("%s: %.*s\n", status_name(asking->status),
	    (int)buffer_size(&asking->reply),
	    (const char *)buffer_slice(&asking->reply).data);
	exit(1);
}

static void
add_commands(struct batch_builder *builder, struct slice key, size_t size)
{
	uint8_t *value = mem_new(size);
	struct command command = {.flags = COMMAND_EXPIRY_RELATIVE,
	    .key = key,
	    .expiry_ms = LIFETIME_MS};
	struct command put = command;

	memset(value, 'x', size);
	value[0] = PLAIN_OPAQUE;
	put.op = COMMAND_EXTENSION;
	put.value = slice_of(value, size);
	put.delta = EXTENSION_PUT_ANY_TYPE;
	command.op = COMMAND_EXPIRE;
	CHECK(batch_builder_add(builder, &put));
	CHECK(batch_builder_add(builder, &command));
	batch_builder_end_group(builder);
	mem_free(value);
}

int
main(int argc, char **argv)
{
	struct batch_builder builder = {0};
	struct batch_origin origin = {0};
	struct asking asking;
	struct loop *loop;
	size_t size;

	CHECK(argc == 4);
	size = strtoul(argv[3], NULL, 10);
	CHECK(size > 0);
	loop = loop_create();
	asking_init(&asking, loop, argv[1]);
	asking.patience_ms = PATIENCE_MS;
	CHECK(asking_event(&asking) && asking.ready == 1);
	random_fill(origin.writer, sizeof(origin.writer));
	send_batch(&asking, &builder, &origin);
	origin.number = 1;
	add_commands(&builder, slice_of_string(argv[2]), size);
	send_batch(&asking, &builder, &origin);
	batch_builder_deinit(&builder);
	asking_deinit(&asking);
	loop_close(loop);
	return 0;
}

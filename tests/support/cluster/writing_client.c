#include "tests/support/cluster/writing_client.h"

#include <stdio.h>
#include <string.h>

#include "common/engine/command/reply.h"
#include "tests/support/suite.h"

#define HOLD_MS 20
#define KEYS 50

static void
renew(struct writing_client *client)
{
	memset(&client->origin, 0, sizeof(client->origin));
	for (size_t i = 0; i < WRITER_ID_BYTES; i++)
		client->origin.writer[i] =
		    (uint8_t)(1 + rng_below(&client->rng, 255));
	client->is_registered = false;
	client->is_repeating = false;
	client->is_prepared = false;
}

static void
add(struct writing_client *client, const struct command *command)
{
	CU_ASSERT_TRUE_FATAL(batch_builder_add(&client->batch, command));
}

static void
prepare(struct writing_client *client)
{
	struct command increment = {.op = COMMAND_INCREMENT,
	    .key = slice_of_string(client->name),
	    .delta = 1};
	char key[64];
	char value[400];
	struct command put = {.op = COMMAND_PUT};

	snprintf(key, sizeof(key), "%s-%u", client->name,
	    (unsigned)rng_below(&client->rng, KEYS));
	snprintf(value, sizeof(value), "%0*llu",
	    (int)(1 + rng_below(&client->rng, 300)),
	    (unsigned long long)client->applied + 1);
	put.key = slice_of_string(key);
	put.value = slice_of_string(value);
	batch_builder_reset(&client->batch);
	add(client, &increment);
	add(client, &put);
	batch_builder_end_group(&client->batch);
	client->origin.number++;
	client->origin.answered = client->origin.number - 1;
	client->is_prepared = true;
}

static void
send_next(struct writing_client *client)
{
	if (!ipc_client_is_ready(client->ipc))
		return;
	if (!client->is_registered) {
		batch_builder_reset(&client->batch);
	} else if (!client->is_prepared && !client->is_repeating) {
		if (client->is_paused)
			return;
		prepare(client);
	}
	ipc_client_send(client->ipc, IPC_WRITE,
	    batch_builder_finish(&client->batch, &client->origin, 0));
}

static void
check_reply(struct writing_client *client, struct slice payload)
{
	struct reply_command result;
	struct reply_cursor cursor;
	struct reply_group group;
	struct reply reply;
	struct error err;

	ASSERT_OK(reply_decode(payload, &reply, &err), &err);
	CU_ASSERT_EQUAL_FATAL(reply.number, client->origin.number);
	cursor = reply_cursor_at_start(&reply);
	CU_ASSERT_TRUE_FATAL(reply_cursor_next_group(&cursor, &group));
	CU_ASSERT_EQUAL_FATAL(group.result, GROUP_APPLIED);
	CU_ASSERT_TRUE_FATAL(reply_cursor_next_command(&cursor, &result));
	/* Each once: only those of unknown fate may have come between. */
	CU_ASSERT_TRUE((uint64_t)result.integer > client->applied);
	CU_ASSERT_TRUE(
	    (uint64_t)result.integer <= client->applied + client->unknown + 1);
}

static void
on_applied(struct writing_client *client, struct slice payload)
{
	if (!client->is_registered) {
		client->is_registered = true;
		return;
	}
	if (client->is_repeating) {
		CU_ASSERT_TRUE(
		    slice_equal(payload, buffer_slice(&client->last_reply)));
		client->repeated++;
		client->is_repeating = false;
		return;
	}
	check_reply(client, payload);
	client->applied++;
	client->is_prepared = false;
	buffer_clear(&client->last_reply, SIZE_MAX);
	buffer_append_slice(&client->last_reply, payload);
	client->is_repeating = rng_below(&client->rng, 4) == 0;
}

static void
on_reply(void *context, enum status status, struct slice payload)
{
	struct writing_client *client = context;

	client->last_status = status;
	switch (status) {
	case STATUS_OK:
		on_applied(client, payload);
		break;
	case STATUS_UNAVAILABLE:
	case STATUS_BUSY:
	case STATUS_NOT_LEADER:
		client->refused++;
		loop_timer_start(client->hold, HOLD_MS);
		return;
	case STATUS_TIMEOUT:
		if (client->is_prepared)
			client->unknown++;
		renew(client);
		break;
	default:
		fprintf(stderr, "%s: %s: %.*s\n", client->name,
		    status_name(status), (int)payload.size,
		    (const char *)payload.data);
		CU_FAIL("an answer that none should get");
		client->is_paused = true;
		return;
	}
	send_next(client);
}

static void
on_ready(void *context, uint64_t incarnation)
{
	send_next(context);
}

/* What was under way is sent again. */
static void
on_lost(void *context)
{
	struct writing_client *client = context;

	loop_timer_stop(client->hold);
}

static void
on_hold_over(void *context)
{
	send_next(context);
}

void
writing_client_init(struct writing_client *client, struct loop *loop,
    const char *name, const char *path, uint64_t seed)
{
	struct ipc_client_options options = {.path = path,
	    .on_ready = on_ready,
	    .on_reply = on_reply,
	    .on_lost = on_lost,
	    .context = client};
	struct error err;

	*client = (struct writing_client){
	    .name = name, .loop = loop, .rng = rng_seeded(seed)};
	client->is_paused = true;
	renew(client);
	client->hold = loop_timer_create(loop, on_hold_over, client);
	ASSERT_OK(ipc_client_create(loop, &options, &client->ipc, &err), &err);
}

void
writing_client_deinit(struct writing_client *client)
{
	ipc_client_close(client->ipc);
	loop_timer_close(client->hold);
	batch_builder_deinit(&client->batch);
	buffer_deinit(&client->last_reply);
}

void
writing_client_go(struct writing_client *client)
{
	client->is_paused = false;
	if (!loop_timer_is_running(client->hold))
		send_next(client);
}

void
writing_client_pause(struct writing_client *client)
{
	client->is_paused = true;
}

bool
writing_client_is_idle(const struct writing_client *client)
{
	return client->is_registered && !client->is_prepared &&
	    !client->is_repeating;
}

#include "common/ipc/damage_reporter.h"

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/codec/integer.h"
#include "common/ipc/ipc_client.h"

struct damage_reporter {
	struct loop *loop;
	char *path;
	struct ipc_client *client; /* NULL while there is nothing to report */
	uint64_t number; /* of the report under way; 0: none */
};

static void
on_ready(void *context, uint64_t incarnation)
{
	struct damage_reporter *reporter = context;
	uint8_t payload[8];

	if (reporter->number == 0)
		return;
	u64_store(payload, reporter->number);
	ipc_client_send(
	    reporter->client, IPC_DAMAGE, slice_of(payload, sizeof(payload)));
}

static void
on_reply(void *context, enum status status, struct slice payload)
{
	((struct damage_reporter *)context)->number = 0;
}

static void
on_lost(void *context)
{
	((struct damage_reporter *)context)->number = 0;
}

struct damage_reporter *
damage_reporter_create(struct loop *loop, const char *path)
{
	struct damage_reporter *reporter = mem_new(sizeof(*reporter));

	reporter->loop = loop;
	reporter->path = mem_dup_string(path);
	return reporter;
}

void
damage_reporter_close(struct damage_reporter *reporter)
{
	if (reporter == NULL)
		return;
	ipc_client_close(reporter->client);
	mem_free(reporter->path);
	mem_free(reporter);
}

bool
damage_reporter_is_busy(const struct damage_reporter *reporter)
{
	return reporter->number != 0;
}

void
damage_reporter_send(struct damage_reporter *reporter, uint64_t number)
{
	struct ipc_client_options options = {.path = reporter->path,
	    .on_ready = on_ready,
	    .on_reply = on_reply,
	    .on_lost = on_lost,
	    .context = reporter};
	struct error ignored;

	CHECK(reporter->number == 0);
	ipc_client_close(reporter->client);
	reporter->client = NULL;
	if (number != 0 &&
	    ipc_client_create(reporter->loop, &options, &reporter->client,
		&ignored) == STATUS_OK)
		reporter->number = number;
}

#include "frontend/redis/server/watch_memory.h"

#include <stddef.h>

#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/server/client_memory.h"
#include "frontend/redis/server/resp_state.h"

static struct resp *
connection_of(struct resp_session *session)
{
	return (struct resp *)((char *)session - offsetof(struct resp, client));
}

static void
charge_keys(struct resp_session *session, size_t bytes)
{
	client_memory_add(connection_of(session), bytes);
}

static void
release_keys(struct resp_session *session, size_t bytes)
{
	client_memory_remove(connection_of(session), bytes);
}

const struct watch_account watch_memory_account = {
    .admit = client_memory_admit,
    .charge = charge_keys,
    .release = release_keys,
};

enum answer
resp_run_watch(struct resp_call *call)
{
	return resp_watches_add(call, &watch_memory_account);
}

#include "frontend/redis/server/client_memory.h"

#include <sys/resource.h>

#include "common/base/check.h"
#include "common/worker/settings.h"
#include "frontend/core/messaging/messages.h"
#include "frontend/redis/server/resp_state.h"

/* A name is stored twice. This is for its list links and table entries. */
#define NAME_OVERHEAD_BYTES 320u

#define WHAT "subscriptions, tracking prefixes and blocked or watched keys"

void
client_memory_set_limit(
    struct client_memory *memory, const struct settings *settings)
{
	struct rlimit limit;

	memory->bytes_max = settings_u64(settings, CONFIG_CLIENT_MEMORY);
	if (getrlimit(RLIMIT_DATA, &limit) == 0 &&
	    limit.rlim_cur / 4 < memory->bytes_max)
		memory->bytes_max = limit.rlim_cur / 4;
}

size_t
client_memory_of_name(size_t name_bytes)
{
	return 2 * name_bytes + NAME_OVERHEAD_BYTES;
}

bool
client_memory_admit(struct resp_call *call, size_t bytes)
{
	const struct resp *resp = resp_of(call);
	const struct client_memory *memory = resp->tcp->client_memory;
	size_t wanted = resp->memory_bytes + bytes;
	size_t used;

	if (bytes == 0 || wanted <= CLIENT_MEMORY_BYTES_FREE)
		return true;
	if (identity_is_anonymous(call->identity))
		return resp_reject(call,
		    "ERR the subscriptions of a client that has not logged in "
		    "may take at most %u bytes",
		    CLIENT_MEMORY_BYTES_FREE);
	if (wanted > memory->bytes_max / 2)
		return resp_reject(call,
		    "ERR the " WHAT " of a connection may take at most %zu "
		    "bytes (half of limits.client_memory)",
		    memory->bytes_max / 2);
	used =
	    memory->bytes + messages_remote_bytes(resp->tcp->front->messages);
	if (used + bytes > memory->bytes_max)
		return resp_reject(call,
		    "ERR the " WHAT " of all clients may take at most %zu "
		    "bytes (limits.client_memory)",
		    memory->bytes_max);
	return true;
}

void
client_memory_add(struct resp *resp, size_t bytes)
{
	resp->memory_bytes += bytes;
	resp->tcp->client_memory->bytes += bytes;
}

void
client_memory_remove(struct resp *resp, size_t bytes)
{
	CHECK(resp->memory_bytes >= bytes);
	resp->memory_bytes -= bytes;
	resp->tcp->client_memory->bytes -= bytes;
}

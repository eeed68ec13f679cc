/* Measures the time of a commit, and derives a connection's share from it. */
#include "common/base/arithmetic.h"
#include "frontend/write_client/write_client_state.h"

/* Applying such a batch takes less time than its commit. */
#define SMALL_BATCH_BYTES 4096U

/* The store applies a plain write in about twice this time. */
#define NS_PER_WRITE 1000U
#define SHARE_MAX 65536U

void
client_note_sent(struct write_client *client, size_t size, uint64_t now_ns)
{
	client->small_sent_ns = size <= SMALL_BATCH_BYTES ? now_ns : 0;
}

/* The estimate rises slowly, since a batch may have waited for other work. */
void
client_note_reply(
    struct write_client *client, enum status status, uint64_t now_ns)
{
	uint64_t took_ns = now_ns - client->small_sent_ns;

	/* With any other status the batch waits on, or has timed out. */
	client->decision_count += status == STATUS_OK ||
	    status == STATUS_NO_SPACE || status == STATUS_CORRUPT ||
	    status == STATUS_IO || status == STATUS_VERSION;
	if (status != STATUS_OK || client->small_sent_ns == 0)
		return;
	client->commit_ns = client->commit_ns == 0
	    ? took_ns
	    : u64_min(took_ns, client->commit_ns + client->commit_ns / 32);
}

uint64_t
write_client_commit_ns(const struct write_client *client)
{
	return client->commit_ns;
}

uint32_t
write_client_share(const struct write_client *client)
{
	return (uint32_t)u64_max(WRITE_SHARE_MIN,
	    u64_min(client->commit_ns / NS_PER_WRITE, SHARE_MAX));
}

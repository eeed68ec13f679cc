#include "kvctl/shard/old_addresses.h"

#include "common/base/text.h"
#include "common/engine/command/key_space.h"
#include "common/engine/command/system_keys.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"
#include "kvctl/cli/advice.h"
#include "kvctl/connect/node_client.h"
#include "kvctl/shard/shard_addresses.h"

#define WATCH_MS (UINT64_C(30) * 24 * 3600 * 1000)

/* Returns what listens at an address whose probe has failed with `status`. */
static enum port_owner
find_owner(const char *address, enum status status)
{
	if (status == STATUS_BUSY || status == STATUS_INVALID)
		return PORT_OF_NODE;
	/* A failed or stalled handshake looks like a host that is down. */
	return node_client_find_port_owner(address);
}

enum exit_code
old_addresses_probe(const struct kvctl *kvctl, const char *address,
    struct shard_report *out, struct buffer *unanswered)
{
	const char *reused = kvctl->arguments->options[OPTION_REUSED];
	struct error err;
	enum status status = shard_link_probe(kvctl, address, out, &err);
	enum port_owner owner;

	if (status == STATUS_OK)
		return EXIT_DONE;
	address_list_add(unanswered, slice_of_string(address), NULL);
	if (reused != NULL &&
	    text_has_item(
		slice_of_string(reused), ',', slice_of_string(address)))
		return EXIT_DONE;
	owner = find_owner(address, status);
	if (owner != PORT_OF_NODE && owner != PORT_OF_SILENT)
		return EXIT_DONE;
	return kvctl_say(EXIT_REFUSED,
	    "%s %s (%s). The old instance may run there, and both would "
	    "accept writes: stop it permanently, or use %s for a drill. "
	    "If the address now belongs to something else, add --reused %s",
	    owner == PORT_OF_NODE
		? "a node that kvctl cannot identify still answers at"
		: "a program that may be a paused node accepts connections at",
	    address, err.text, ADVICE("shard clone"), address);
}

enum status
old_addresses_write(const struct shard_link *link,
    const uint8_t deployment_id[DEPLOYMENT_ID_BYTES],
    const struct buffer *unanswered, struct error *err)
{
	struct slice rest = buffer_slice(unanswered);
	char address[SHARD_ADDRESS_BYTES];
	enum status status = STATUS_OK;
	struct buffer key = {0};
	struct frame_reply reply;

	while (status == STATUS_OK && address_list_next(&rest, address)) {
		struct frame_request put = {.opcode = FRAME_OPCODE_PUT,
		    .database = SYSTEM_DATABASE,
		    .ttl_ms = WATCH_MS,
		    .value = slice_of(deployment_id, DEPLOYMENT_ID_BYTES)};

		buffer_clear(&key, SIZE_MAX);
		buffer_printf(&key, SHARD_OLD_KEY_PREFIX "%s", address);
		put.key = buffer_slice(&key);
		status = shard_link_call(link, &put, &reply, err);
	}
	buffer_deinit(&key);
	return status;
}

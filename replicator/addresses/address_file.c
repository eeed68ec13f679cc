#include "replicator/addresses/address_file.h"

#include <stdio.h>
#include <string.h>

#include "common/codec/checksum.h"
#include "common/codec/sealed.h"
#include "common/os/small_file.h"
#include "replicator/protocol/envelope.h"

/* What releases up to 0.7.0 wrote in place of the list's digest. */
#define UNKNOWN_LIST 1

void
address_list_of_peers(const struct peers *peers, struct roster *out)
{
	*out = (struct roster){.count = peers->count};
	for (size_t i = 0; i < peers->count; i++) {
		const struct peer *peer = &peers->peers[i];
		struct roster_member *member = &out->members[i];
		const char *host = peer->address.host;

		memcpy(member->name, peer->name, sizeof(member->name));
		snprintf(member->address, sizeof(member->address),
		    strchr(host, ':') != NULL ? "[%s]:%u" : "%s:%u", host,
		    peer->address.port);
	}
}

const char *
address_list_find(const struct roster *list, const char *name)
{
	for (size_t i = 0; i < list->count; i++)
		if (node_name_equal(list->members[i].name, name))
			return list->members[i].address;
	return "";
}

/* The order of the list does not matter. */
static uint64_t
digest_list(const struct roster *list)
{
	uint64_t digest = 0;

	for (size_t i = 0; i < list->count; i++)
		digest += checksum64(slice_of_string(list->members[i].address),
		    checksum64(slice_of_string(list->members[i].name), 0));
	return digest | (uint64_t)1 << 63;
}

enum status
address_file_read(struct file_system *fs, const char *directory,
    struct roster *out, struct error *err)
{
	struct buffer bytes = {0};
	enum status status = small_file_read(fs, directory, ADDRESS_FILE_NAME,
	    envelope_body_bytes_max(ENVELOPE_ROSTER) + sizeof(uint64_t), &bytes,
	    err);
	struct slice content = buffer_slice(&bytes);

	if (status == STATUS_OK)
		status = sealed_check(&content)
		    ? roster_decode(content, out, err)
		    : error_set(err, STATUS_CORRUPT, "damaged");
	buffer_deinit(&bytes);
	return status;
}

bool
address_file_applies(const struct roster *file, const struct roster *list)
{
	if (file->index != UNKNOWN_LIST)
		return file->index == digest_list(list);
	for (size_t i = 0; i < file->count; i++) {
		const struct roster_member *member = &file->members[i];
		const char *listed = address_list_find(list, member->name);

		if (listed[0] != '\0' && strcmp(listed, member->address) != 0)
			return false;
	}
	return true;
}

void
address_file_encode(
    struct roster *reached, const struct roster *list, struct buffer *out)
{
	size_t start = buffer_size(out);

	reached->index = digest_list(list);
	roster_encode(reached, out);
	sealed_end(out, start);
}

/* known_addresses - keeps the file of replicator/addresses current. */
#include <string.h>

#include "common/os/file.h"
#include "replicator/node/replicator_private.h"

bool
known_addresses_load(const struct replicator *replicator, struct roster *out)
{
	struct error err;

	if (address_file_read(replicator->options.fs, replicator->directory,
		out, &err) == STATUS_OK)
		return address_file_applies(out, &replicator->listed);
	if (err.code != STATUS_NOT_FOUND)
		log_event(LOG_WARN, "addresses_lost", "error=\"%s\"", err.text);
	return false;
}

void
known_addresses_save(struct replicator *replicator)
{
	struct roster roster = {0};
	struct buffer bytes = {0};
	char path[PATH_BYTES_MAX];
	struct error err;

	for (size_t i = 0; i < TRANSPORT_PEERS_MAX; i++) {
		const struct contact *contact = &replicator->contacts[i];
		struct roster_member *member = &roster.members[roster.count];

		if (contact->id == 0 || contact->reached[0] == '\0' ||
		    roster.count == NODES_MAX)
			continue;
		member->id = contact->id;
		memcpy(member->name, contact->name, sizeof(member->name));
		memcpy(
		    member->address, contact->reached, sizeof(member->address));
		roster.count++;
	}
	address_file_encode(&roster, &replicator->listed, &bytes);
	path_join(path, replicator->directory, ADDRESS_FILE_NAME);
	if (roster.count > 0 &&
	    !slice_equal(buffer_slice(&bytes),
		buffer_slice(&replicator->saved_addresses))) {
		if (file_put(replicator->options.fs, path, buffer_slice(&bytes),
			&err) != STATUS_OK)
			log_event(LOG_WARN, "addresses_not_saved",
			    "error=\"%s\"", err.text);
		/* A hint is not worth another try. */
		buffer_replace(
		    &replicator->saved_addresses, buffer_slice(&bytes));
	}
	buffer_deinit(&bytes);
}

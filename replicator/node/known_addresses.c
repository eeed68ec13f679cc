/*
 * known_addresses - the file that remembers where the members were last reached
 * (replicator/FORMAT.md).
 *
 * It serves a member whose list of peers is out of date. Once an operator has
 * changed that list, the whole file is void: this directory may be a copy, and
 * a single remembered member would lead it to its original's cluster.
 */
#include <string.h>

#include "common/codec/checksum.h"
#include "common/codec/sealed.h"
#include "common/os/file.h"
#include "common/os/small_file.h"
#include "replicator/node/replicator_private.h"

#define FILE_NAME "addresses"

/* What releases up to 0.7.0 wrote in place of the list's digest. */
#define UNKNOWN_LIST 1

/* The order of the list does not matter. */
static uint64_t
digest_list(const struct replicator *replicator)
{
	uint64_t digest = 0;

	for (size_t i = 0; i < TRANSPORT_PEERS_MAX; i++) {
		const struct contact *contact = &replicator->contacts[i];

		if (contact->listed[0] != '\0')
			digest += checksum64(slice_of_string(contact->listed),
			    checksum64(slice_of_string(contact->name), 0));
	}
	return digest | (uint64_t)1 << 63;
}

static bool
contradicts_list(
    const struct replicator *replicator, const struct roster_member *member)
{
	for (size_t i = 0; i < TRANSPORT_PEERS_MAX; i++) {
		const struct contact *contact = &replicator->contacts[i];

		if (contact->listed[0] != '\0' &&
		    node_name_equal(contact->name, member->name))
			return strcmp(contact->listed, member->address) != 0;
	}
	return false;
}

static bool
matches_list(const struct replicator *replicator, const struct roster *roster)
{
	if (roster->index != UNKNOWN_LIST)
		return roster->index == digest_list(replicator);
	for (size_t i = 0; i < roster->count; i++)
		if (contradicts_list(replicator, &roster->members[i]))
			return false;
	return true;
}

static enum status
read_file(
    const struct replicator *replicator, struct roster *out, struct error *err)
{
	struct buffer bytes = {0};
	enum status status = small_file_read(replicator->options.fs,
	    replicator->directory, FILE_NAME,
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
known_addresses_load(const struct replicator *replicator, struct roster *out)
{
	struct error err;

	if (read_file(replicator, out, &err) == STATUS_OK)
		return matches_list(replicator, out);
	if (err.code != STATUS_NOT_FOUND)
		log_event(LOG_WARN, "addresses_lost", "error=\"%s\"", err.text);
	return false;
}

void
known_addresses_save(struct replicator *replicator)
{
	struct roster roster = {.index = digest_list(replicator)};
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
	roster_encode(&roster, &bytes);
	sealed_end(&bytes, 0);
	path_join(path, replicator->directory, FILE_NAME);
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

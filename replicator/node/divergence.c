/*
 * divergence - detects whether this node's log has different entries than the
 * majority's.
 *
 * Consensus prevents this as long as disks keep what was acknowledged. But if a
 * voter came back with an older copy of its disk, and no member that remembers
 * it was up (vote_guard.h), it may have voted twice in a term. Two leaders then
 * wrote entries with the same index and term, and neither log is truncated when
 * their voters meet again. Each member therefore sends the others its newest
 * entry, and the last one before its current leader, and a member with a
 * different entry there reports that. If a majority does, this node starts
 * over: storaged sets the store aside, the log is discarded up to that point,
 * and the data is copied from another member.
 */
#include <inttypes.h>
#include <stdio.h>

#include "common/codec/checksum.h"
#include "common/os/small_file.h"
#include "common/os/time_note.h"
#include "common/store/store_layout.h"
#include "common/store/store_mark.h"
#include "replicator/node/replicator_private.h"

/* The file has the index as text: replicator/FORMAT.md. */
#define NAME "diverged"

#define DIGEST_BYTES_MAX 4096u

/*
 * The entry at `index`; index 0 where the log has none. Each tick and each
 * HELLO asks for the same few, which may be large, and on the disk alone.
 */
static struct log_mark
mark_at(struct replicator *replicator, uint64_t index)
{
	struct log_mark *known = &replicator->marks[index % MARKS_KNOWN];
	struct entry_log *log = replicator->log;
	struct log_entry entry;
	struct error ignored;
	size_t size;

	if (index == 0 || index < entry_log_first_index(log) ||
	    index > entry_log_last_index(log))
		return (struct log_mark){.index = 0};
	if (known->index == index)
		return *known;
	if (entry_log_entry(log, index, &entry, &ignored) != STATUS_OK)
		return (struct log_mark){.index = 0};
	/* The first batch's writer and number distinguish entries. */
	size = entry.kind != LOG_ENTRY_COMMANDS  ? 0
	    : entry.data.size < DIGEST_BYTES_MAX ? entry.data.size
						 : DIGEST_BYTES_MAX;
	*known = (struct log_mark){index, entry.term,
	    checksum64(slice_of(entry.data.data, size), (uint64_t)entry.kind)};
	return *known;
}

void
divergence_begin(struct replicator *replicator)
{
	char name[64];

	replicator->diverged_index =
	    time_note_read(replicator->directory, NAME);
	snprintf(name, sizeof(name), NAME "-%" PRIu64 "/" STORE_ONLY_SHARD_NAME,
	    replicator->diverged_index);
	replicator->has_begun_anew = store_has(replicator->directory, name);
	replicator->end =
	    mark_at(replicator, entry_log_last_index(replicator->log));
}

/* Voters whose logs have other entries than this one. */
static size_t
count_others(const struct replicator *replicator)
{
	const struct configuration *configuration =
	    core_configuration(replicator->core);
	size_t others = 0;

	for (size_t i = 0; i < configuration->count; i++) {
		const struct server *server = &configuration->servers[i];
		size_t number = contacts_find(replicator, server->id);

		others += server->role == SERVER_VOTER &&
		    number != TRANSPORT_PEERS_MAX &&
		    replicator->contacts[number].differs;
	}
	return others;
}

void
divergence_on_append(struct replicator *replicator, uint64_t index)
{
	uint64_t term;

	/* The entries from there on have been truncated. */
	for (size_t i = 0; i < MARKS_KNOWN; i++)
		if (replicator->marks[i].index >= index)
			replicator->marks[i].index = 0;
	/* The only voter leads from its start on. */
	if (replicator->core == NULL)
		return;
	term = core_term(replicator->core);
	if (term == replicator->followed_term)
		return;
	replicator->followed_term = term;
	/* Keep the mark while another member disputes it. */
	if (count_others(replicator) == 0)
		replicator->end = mark_at(replicator, index - 1);
}

/* Whether this log has another entry there, though of the same term. */
static bool
differs_at(struct replicator *replicator, const struct log_mark *theirs,
    uint64_t *compared_index)
{
	struct log_mark own;

	if (theirs->index == *compared_index)
		return false;
	own = mark_at(replicator, theirs->index);
	*compared_index = own.index;
	return own.index != 0 && own.term == theirs->term &&
	    own.digest != theirs->digest;
}

bool
divergence_holds(const struct replicator *replicator)
{
	uint64_t index = replicator->diverged_index;

	return index != 0 &&
	    (replicator->has_begun_anew || replicator->handed_index >= index);
}

enum status
divergence_note(
    struct replicator *replicator, uint64_t index, struct error *err)
{
	struct buffer text = {0};

	replicator->diverged_index = index;
	replicator->has_begun_anew = false;
	log_event(LOG_ERROR, "log_diverged",
	    "index=%" PRIu64
	    " text=\"the majority has different entries, because a node "
	    "restarted with an older copy of its disk: some acknowledged "
	    "entries exist only on this node. Its store is kept in %s/" NAME
	    "-%" PRIu64 ", and replaced with the cluster's data\"",
	    index, replicator->directory, index);
	buffer_printf(&text, "%" PRIu64 "\n", index);
	return small_file_replace(
	    replicator->options.fs, replicator->directory, NAME, &text, err);
}

enum status
divergence_hear(struct replicator *replicator, struct contact *contact,
    const struct hello *hello, bool answers, struct error *err)
{
	uint64_t newest_index = 0;

	if (contact->differs || replicator->diverged_index != 0 ||
	    hello->diverged_index != 0)
		return STATUS_OK;
	contact->differs = (answers && hello->differs != 0) ||
	    differs_at(replicator, &hello->last, &newest_index) ||
	    differs_at(replicator, &hello->end, &contact->compared_index);
	if (!contact->differs)
		return STATUS_OK;
	log_event(LOG_ERROR, "logs_differ",
	    "peer=%s text=\"the peer has different entries for the same term: "
	    "a node restarted with an older copy of its disk while another was "
	    "down\"",
	    contact->name);
	return 2 * count_others(replicator) <=
		configuration_voter_count(core_configuration(replicator->core))
	    ? STATUS_OK
	    : divergence_note(replicator, replicator->end.index, err);
}

void
divergence_tick(struct replicator *replicator)
{
	const struct replicator_handlers *handlers =
	    &replicator->options.handlers;
	uint64_t index = replicator->diverged_index;
	char path[PATH_BYTES_MAX];
	struct error err;

	if (replicator->core == NULL)
		return;
	bootstrap_own_hello(replicator->bootstrap)->last =
	    mark_at(replicator, entry_log_last_index(replicator->log));
	entry_log_give_back(replicator->log);
	if (index == 0)
		return;
	if (!replicator->has_begun_anew) {
		if (divergence_holds(replicator) &&
		    handlers->on_diverged != NULL)
			handlers->on_diverged(handlers->context, index);
		return;
	}
	/* host_truncate() gives up what is before that. */
	if (core_first_index(replicator->core) <= index)
		return;
	path_join(path, replicator->directory, NAME);
	if (path_remove(replicator->options.fs, path, &err) != STATUS_OK) {
		replicator_fail(replicator, &err);
		return;
	}
	replicator->diverged_index = 0;
	replicator_wake(replicator);
}

bool
replicator_is_awaited(const struct replicator *replicator)
{
	for (size_t i = 0; replicator->core != NULL && i < TRANSPORT_PEERS_MAX;
	     i++) {
		const struct contact *contact = &replicator->contacts[i];

		if (contact->is_used &&
		    contact->hello.diverged_index >
			core_last_index(replicator->core) &&
		    contacts_is_up(replicator, i))
			return true;
	}
	return false;
}

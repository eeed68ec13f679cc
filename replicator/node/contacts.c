/*
 * contacts - the nodes that this one dials: who they are, and where.
 *
 * Those that were listed are dialed from the start. Other members, and where
 * they are, become known by what they and others say; a listed one that is
 * silent where it was listed is tried where it was heard of, too.
 */
#include <arpa/inet.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/check.h"
#include "common/base/failure_timeout.h"
#include "common/os/file.h"
#include "replicator/node/replicator_private.h"

/* How often members are told of each other, in ticks. */
#define ROSTER_TICKS 4
/* Silent for so many ticks, it is tried at its other address. */
#define SILENT_TICKS_MAX failure_timeout(SILENCE_OF_MEMBER, 12)
/* Who says HELLO four times a second, and has not for so long, is away. */
#define HELLO_MS_MAX failure_timeout(SILENCE_OF_MEMBER, 3000)
/* Who asks to join does so as often, and has gone when it does not. */
#define STRANGER_MS 1000

/* Keeping the file of replicator/addresses current */

/* Reads the file "addresses"; false if it does not apply. */
static bool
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

/* Writes where the members were last reached, if that has changed. */
static void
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

/* The list of contacts */

static struct contact *
find_name(struct replicator *replicator, const char *name)
{
	for (size_t i = 0; i < TRANSPORT_PEERS_MAX; i++) {
		struct contact *contact = &replicator->contacts[i];

		if (contact->is_used && node_name_equal(contact->name, name))
			return contact;
	}
	return NULL;
}

static size_t
number_of(const struct replicator *replicator, const struct contact *contact)
{
	return (size_t)(contact - replicator->contacts);
}

bool
contacts_is_up(const struct replicator *replicator, size_t number)
{
	const struct contact *contact = &replicator->contacts[number];
	struct transport_peer_status status;

	transport_peer_status(replicator->transport, number, &status);
	/* Another server may answer where this one was. */
	return status.is_up && contact->hello_ms != 0 &&
	    contact->hello_ms + HELLO_MS_MAX > replicator_now_ms(replicator);
}

static void
set_id(struct replicator *replicator, struct contact *contact, uint64_t id)
{
	if (contact->id == id)
		return;
	contact->id = id;
	contact->hello_ms = 0;
	contact->hello = (struct hello){0};
	contact->incarnation = 0;
	contact->has_answered = false;
	contact->held_index = 0;
	contact->differs = false;
	contact->compared_index = 0;
	transport_set_peer_id(
	    replicator->transport, number_of(replicator, contact), id);
}

size_t
contacts_find(const struct replicator *replicator, uint64_t id)
{
	/* Of one that is dialed the id may not be known yet. */
	for (size_t i = 0; id != 0 && i < TRANSPORT_PEERS_MAX; i++) {
		if (replicator->contacts[i].is_used &&
		    replicator->contacts[i].id == id)
			return i;
	}
	return TRANSPORT_PEERS_MAX;
}

void
contacts_send(struct replicator *replicator, uint64_t to,
    enum envelope_kind kind, struct slice body, bool is_behind)
{
	size_t number = contacts_find(replicator, to);

	if (number == TRANSPORT_PEERS_MAX)
		return;
	if (is_behind)
		transport_send_behind(
		    replicator->transport, number, kind, body);
	else
		transport_send(replicator->transport, number, kind, body);
}

static enum status
add(struct replicator *replicator, const char *name, const char *address,
    struct contact **out, struct error *err)
{
	struct contact *contact;
	size_t number;

	*out = NULL;
	if (transport_add_peer(replicator->transport, name, address, &number,
		err) != STATUS_OK)
		return err->code;
	CHECK(number < TRANSPORT_PEERS_MAX);
	contact = &replicator->contacts[number];
	CHECK(!contact->is_used && strlen(name) < sizeof(contact->name));
	contact->is_used = true;
	memcpy(contact->name, name, strlen(name) + 1);
	*out = contact;
	return STATUS_OK;
}

static enum status
list(struct replicator *replicator, const struct roster_member *peer,
    struct error *err)
{
	struct contact *contact = find_name(replicator, peer->name);
	const char *address = peer->address;

	if (contact != NULL && strcmp(contact->listed, address) == 0)
		return STATUS_OK;
	if (contact == NULL ? add(replicator, peer->name, address, &contact,
				  err) != STATUS_OK
			    : transport_set_peer_address(replicator->transport,
				  number_of(replicator, contact), address,
				  err) != STATUS_OK)
		return err->code;
	memcpy(contact->listed, address, sizeof(contact->listed));
	/* The operator has replaced these. */
	contact->heard[0] = contact->reached[0] = '\0';
	contact->is_at_heard = false;
	return STATUS_OK;
}

static void
clear(struct contact *contact)
{
	buffer_deinit(&contact->trouble);
	key_taker_deinit(&contact->taker);
	*contact = (struct contact){.is_used = false};
}

/* Bootstrap refers to the peers of the start by their numbers. */
static bool
is_bootstraps(const struct replicator *replicator, size_t number)
{
	return number < replicator->options.peers->count;
}

static void
drop(struct replicator *replicator, struct contact *contact)
{
	log_event(LOG_INFO, "peer_forgotten", "peer=%s", contact->name);
	transport_remove_peer(
	    replicator->transport, number_of(replicator, contact));
	clear(contact);
}

/* The node stays known at its address while it is a member. */
static void
unlist(struct contact *contact)
{
	if (!contact->is_at_heard)
		memcpy(contact->heard, contact->listed, sizeof(contact->heard));
	contact->listed[0] = '\0';
}

enum status
contacts_list(
    struct replicator *replicator, const struct peers *peers, struct error *err)
{
	struct roster *listed = &replicator->listed;

	address_list_of_peers(peers, listed);
	for (size_t i = 0; i < TRANSPORT_PEERS_MAX; i++) {
		struct contact *contact = &replicator->contacts[i];

		if (contact->listed[0] != '\0' &&
		    address_list_find(listed, contact->name)[0] == '\0')
			unlist(contact);
	}
	for (size_t i = 0; i < listed->count; i++)
		if (list(replicator, &listed->members[i], err) != STATUS_OK)
			return error_wrap(
			    err, "peer %s", listed->members[i].name);
	return STATUS_OK;
}

enum status
replicator_relist(
    struct replicator *replicator, const struct peers *peers, struct error *err)
{
	enum status status = contacts_list(replicator, peers, err);

	if (replicator->core != NULL)
		contacts_update(replicator);
	return status;
}

void
contacts_update(struct replicator *replicator)
{
	const struct configuration *configuration =
	    core_configuration(replicator->core);
	uint64_t index = core_configuration_index(replicator->core);

	for (size_t i = 0; i < TRANSPORT_PEERS_MAX; i++) {
		struct contact *contact = &replicator->contacts[i];
		const struct server *server;

		/* What was heard of a later one holds until the log is there */
		if (!contact->is_used || index < contact->roster_index)
			continue;
		server = configuration_find_name(configuration, contact->name);
		if (server == NULL && contact->listed[0] == '\0' &&
		    !is_bootstraps(replicator, i))
			drop(replicator, contact);
		else
			set_id(replicator, contact,
			    server == NULL ? 0 : server->id);
	}
}

/* Where it is besides where it was listed. */
static void
note_address(
    struct replicator *replicator, struct contact *contact, const char *address)
{
	struct error err;

	if (address[0] == '\0' || strcmp(contact->heard, address) == 0)
		return;
	memcpy(contact->heard, address, strlen(address) + 1);
	/* A listed one is tried there when it is silent: see seek(). */
	if ((contact->listed[0] == '\0' || contact->is_at_heard) &&
	    transport_set_peer_address(replicator->transport,
		number_of(replicator, contact), address, &err) != STATUS_OK)
		log_event(LOG_WARN, "peer_address", "peer=%s error=\"%s\"",
		    contact->name, err.text);
}

/* The contact of a member, which may be new. NULL: nobody knows where it is. */
static struct contact *
learn(struct replicator *replicator, uint64_t id, const char *name,
    const char *address)
{
	struct contact *contact = find_name(replicator, name);
	struct error err;

	if (contact == NULL) {
		if (address[0] == '\0')
			return NULL;
		if (add(replicator, name, address, &contact, &err) !=
		    STATUS_OK) {
			log_event(LOG_WARN, "peer_address",
			    "peer=%s error=\"%s\"", name, err.text);
			return NULL;
		}
		memcpy(contact->heard, address, strlen(address) + 1);
		log_event(LOG_INFO, "peer_learned", "peer=%s address=%s", name,
		    address);
	}
	set_id(replicator, contact, id);
	return contact;
}

void
replicator_meet(struct replicator *replicator, uint64_t id, const char *name,
    const char *address)
{
	struct contact *contact = learn(replicator, id, name, address);

	if (contact != NULL)
		note_address(replicator, contact, address);
}

void
contacts_recall(struct replicator *replicator)
{
	struct roster roster;

	if (!known_addresses_load(replicator, &roster))
		return;
	for (size_t i = 0; i < roster.count; i++) {
		const struct roster_member *member = &roster.members[i];
		struct contact *contact = learn(
		    replicator, member->id, member->name, member->address);

		if (contact == NULL)
			continue;
		note_address(replicator, contact, member->address);
		memcpy(contact->reached, member->address,
		    sizeof(contact->reached));
	}
}

/* Whether it answers where it is dialed; else it may have dialed this node. */
static bool
is_dialed(const struct replicator *replicator, const struct contact *contact)
{
	size_t number = number_of(replicator, contact);
	struct transport_peer_status status;

	transport_peer_status(replicator->transport, number, &status);
	return status.is_dialed && contacts_is_up(replicator, number);
}

/* Notes where a member answers, if it was dialed there. */
static void
note_reached(struct replicator *replicator, struct contact *contact)
{
	bool is_at_heard = contact->listed[0] == '\0' || contact->is_at_heard;

	if (is_dialed(replicator, contact))
		memcpy(contact->reached,
		    is_at_heard ? contact->heard : contact->listed,
		    sizeof(contact->reached));
}

/* What nodes say of themselves */

/*
 * Who listens at all addresses does not know by which others reach it: that
 * is where it speaks from.
 */
static void
complete(const char *address, const char *host,
    char out[HELLO_ADDRESS_BYTES_MAX + 1])
{
	static const char *const wildcards[] = {"", "0.0.0.0", "[::]", "::"};
	const char *colon = strrchr(address, ':');
	size_t size = colon == NULL ? 0 : (size_t)(colon - address);

	snprintf(out, HELLO_ADDRESS_BYTES_MAX + 1, "%s", address);
	for (size_t i = 0; i < sizeof(wildcards) / sizeof(wildcards[0]); i++) {
		if (strlen(wildcards[i]) != size ||
		    strncmp(wildcards[i], address, size) != 0)
			continue;
		if (colon == NULL || host[0] == '\0')
			out[0] = '\0';
		else
			snprintf(out, HELLO_ADDRESS_BYTES_MAX + 1,
			    strchr(host, ':') != NULL ? "[%s]%s" : "%s%s", host,
			    colon);
	}
}

/* An answer does not show from where it comes: then what is known stays. */
static void
complete_client_address(char announced[HELLO_ADDRESS_BYTES_MAX + 1],
    const char known[HELLO_ADDRESS_BYTES_MAX + 1], const char *host)
{
	char address[HELLO_ADDRESS_BYTES_MAX + 1];

	complete(announced, host, address);
	if (address[0] == '\0' && announced[0] != '\0')
		memcpy(address, known, sizeof(address));
	memcpy(announced, address, sizeof(address));
}

static void
complete_client_addresses(
    struct hello *hello, const struct hello *known, const char *host)
{
	complete_client_address(
	    hello->cluster_address, known->cluster_address, host);
	complete_client_address(
	    hello->sentinel_address, known->sentinel_address, host);
	complete_client_address(
	    hello->master_address, known->master_address, host);
	complete_client_address(
	    hello->status_address, known->status_address, host);
	complete_client_address(hello->tcp_address, known->tcp_address, host);
	complete_client_address(hello->http_address, known->http_address, host);
}

static void
note_stranger(struct replicator *replicator,
    const struct transport_message *message, const struct hello *hello,
    const char *address)
{
	const struct envelope *envelope = message->envelope;
	uint64_t id = envelope->sender;
	bool was_member = cluster_id_is_set(envelope->cluster_id);
	uint64_t now_ms = replicator_now_ms(replicator);
	struct stranger *place = &replicator->strangers[0];

	/*
	 * One that would form a cluster of itself has data of its own, and says
	 * which as soon as it knows that this node takes that.
	 */
	if (hello->names.count == 1 && hello->data == 0 &&
	    name_set_has(&hello->names, hello->name))
		return;
	/* Others know it so before they hear that it is a member. */
	if (message->is_trusted)
		releases_note(replicator, id, hello);
	for (size_t i = 0; i < STRANGERS_MAX; i++) {
		struct stranger *stranger = &replicator->strangers[i];

		/* One whose disk was emptied once more comes as another. */
		if (stranger->id == id ||
		    (stranger->was_member == was_member &&
			node_name_equal(stranger->name, hello->name))) {
			place = stranger;
			break;
		}
		if (stranger->heard_ms < place->heard_ms)
			place = stranger;
	}
	if (place->is_admitted && !message->is_trusted &&
	    place->heard_ms + STRANGER_MS > now_ms)
		return;
	/* An earlier address may have been announced by another node. */
	if (place->id != id || place->is_admitted != message->is_trusted)
		place->address[0] = '\0';
	place->id = id;
	place->is_admitted = message->is_trusted;
	place->is_plaintext = message->link == LINK_PLAINTEXT;
	place->was_member = was_member;
	place->heard_ms = now_ms;
	place->data = hello->data;
	place->written_ms = hello->written_ms;
	memcpy(place->software, hello->software, sizeof(place->software));
	memcpy(place->name, hello->name, sizeof(place->name));
	/* An answer to us says less than what it says by itself. */
	if (address[0] != '\0')
		memcpy(place->address, address, strlen(address) + 1);
}

const struct stranger *
replicator_stranger(const struct replicator *replicator, size_t place)
{
	uint64_t now_ms = replicator_now_ms(replicator);

	for (size_t i = 0; i < STRANGERS_MAX; i++) {
		const struct stranger *stranger = &replicator->strangers[i];

		if (stranger->id != 0 &&
		    stranger->heard_ms + STRANGER_MS > now_ms && place-- == 0)
			return stranger;
	}
	return NULL;
}

static void
encode_roster(const struct replicator *replicator, struct buffer *body)
{
	const struct configuration *configuration =
	    core_configuration(replicator->core);
	uint64_t self = bootstrap_replica(replicator->bootstrap)->id;
	struct roster roster;

	roster.index = core_configuration_index(replicator->core);
	roster.is_committed =
	    roster.index <= core_commit_index(replicator->core);
	roster.count = configuration->count;
	for (size_t i = 0; i < configuration->count; i++) {
		const struct server *server = &configuration->servers[i];
		struct roster_member *member = &roster.members[i];
		size_t number = contacts_find(replicator, server->id);

		*member = (struct roster_member){.id = server->id};
		memcpy(member->name, server->name, sizeof(member->name));
		if (server->id == self) {
			complete(
			    replicator->options.address, "", member->address);
		} else if (number < TRANSPORT_PEERS_MAX) {
			const struct contact *contact =
			    &replicator->contacts[number];

			if (contacts_is_up(replicator, number))
				memcpy(member->address,
				    contact->heard[0] != '\0' ? contact->heard
							      : contact->listed,
				    sizeof(member->address));
		}
	}
	roster_encode(&roster, body);
}

/*
 * What somebody is told who is no member: who they are, so that it asks all of
 * them; or, if it was one, finds that it is not any more.
 */
static void
answer_stranger(struct replicator *replicator)
{
	struct buffer body = {0};

	encode_roster(replicator, &body);
	transport_answer(
	    replicator->transport, ENVELOPE_ROSTER, buffer_slice(&body));
	buffer_deinit(&body);
}

/*
 * A member that has no charter yet gets it when that is sure to last. A voter
 * was a stand-by in an earlier configuration, which is committed.
 */
static void
admit(struct replicator *replicator, const struct server *server)
{
	uint64_t id = server->id;
	const struct charter *charter =
	    &bootstrap_replica(replicator->bootstrap)->charter;
	struct buffer body = {0};

	if (charter_has(charter, id) ||
	    (server->role != SERVER_VOTER &&
		core_configuration_index(replicator->core) >
		    core_commit_index(replicator->core)))
		return;
	admission_encode(charter, id, &body);
	transport_answer(
	    replicator->transport, ENVELOPE_ADMIT, buffer_slice(&body));
	buffer_deinit(&body);
}

/* What a member says of its disk, and of this one's. */
static void
note_disk(struct replicator *replicator, struct contact *contact,
    const struct hello *hello)
{
	bool is_answer = hello->echo != 0 &&
	    hello->echo_incarnation == replicator->incarnation;
	struct error err;

	if (hello->held_index > contact->held_index)
		contact->held_index = hello->held_index;
	if (hello->lost_index != 0 && contact->hello.lost_index == 0)
		log_event(LOG_ERROR, "peer_disk_is_older",
		    "peer=%s held=%" PRIu64
		    " text=\"the peer restarted with an older copy of its "
		    "disk, and does not participate in the cluster: run 'kvctl "
		    "cluster remove %s', start it with a new, empty -data-dir, "
		    "and run 'kvctl cluster add %s --voter'\"",
		    contact->name, hello->lost_index, contact->name,
		    contact->name);
	if (divergence_hear(replicator, contact, hello, is_answer, &err) !=
	    STATUS_OK)
		replicator_fail(replicator, &err);
	if (!is_answer)
		return;
	contact->has_answered = true;
	if (memory_compare(replicator, hello, &err) != STATUS_OK)
		replicator_fail(replicator, &err);
}

void
contacts_on_hello(
    struct replicator *replicator, const struct transport_message *message)
{
	const struct envelope *envelope = message->envelope;
	const struct replica *self = bootstrap_replica(replicator->bootstrap);
	char address[HELLO_ADDRESS_BYTES_MAX + 1];
	const struct server *server;
	struct contact *contact;
	struct hello hello;
	struct error err;
	bool is_formed = cluster_id_is_set(envelope->cluster_id);

	if (replicator->core == NULL || envelope->sender == self->id ||
	    envelope->sender == 0 ||
	    hello_decode(message->body, &hello, &err) != STATUS_OK)
		return;
	if (is_formed &&
	    memcmp(envelope->cluster_id, self->charter.cluster_id,
		CLUSTER_ID_BYTES) != 0) {
		supersession_on_outsider(replicator, message, &hello);
		return;
	}
	complete(hello.address, message->host, address);
	server = network_member(replicator, envelope->sender);
	if (!message->is_trusted &&
	    (is_formed || buffer_size(&replicator->admission.password) > 0))
		return;
	if (!message->is_trusted || server == NULL ||
	    !node_name_equal(hello.name, server->name)) {
		if (!is_formed || replicator->options.has_members_file)
			note_stranger(replicator, message, &hello, address);
		answer_stranger(replicator);
		return;
	}
	if (!is_formed)
		admit(replicator, server);
	contact = learn(replicator, server->id, server->name, address);
	if (contact == NULL)
		return;
	note_address(replicator, contact, address);
	contact->hello_ms = replicator_now_ms(replicator);
	if (contact->incarnation != envelope->incarnation) {
		contact->differs = false;
		contact->compared_index = 0;
	}
	releases_admit(contact, &hello);
	contact->incarnation = envelope->incarnation;
	note_disk(replicator, contact, &hello);
	complete_client_addresses(&hello, &contact->hello, message->host);
	contact->hello = hello;
	releases_note(replicator, server->id, &hello);
	admission_on_hello(replicator, message);
	supersession_on_member(replicator, &hello);
	if (hello.arriving_from == self->id &&
	    core_heard(replicator->core, contact->hello_ms, server->id, &err) !=
		STATUS_OK)
		replicator_fail(replicator, &err);
}

/* What others say of the members */

static void
note_member(struct replicator *replicator, const struct roster *roster,
    const struct roster_member *member, bool is_newer)
{
	struct contact *contact = find_name(replicator, member->name);

	if (is_newer) {
		contact = learn(
		    replicator, member->id, member->name, member->address);
		if (contact != NULL)
			contact->roster_index = roster->index;
	} else if (contact == NULL &&
	    network_member(replicator, member->id) != NULL) {
		contact = learn(
		    replicator, member->id, member->name, member->address);
	}
	/* What it says itself, or where it answers, is better. */
	if (contact != NULL && contact->id == member->id &&
	    !contacts_is_up(replicator, number_of(replicator, contact)))
		note_address(replicator, contact, member->address);
}

void
contacts_on_roster(
    struct replicator *replicator, const struct transport_message *message)
{
	const uint8_t *cluster_id = message->envelope->cluster_id;
	const struct replica *self = bootstrap_replica(replicator->bootstrap);
	uint64_t index = replicator->core == NULL
	    ? 0
	    : core_configuration_index(replicator->core);
	struct roster roster;
	struct error ignored;
	bool is_newer;

	if (!cluster_id_is_set(cluster_id) ||
	    (self->is_formed &&
		memcmp(cluster_id, self->charter.cluster_id,
		    CLUSTER_ID_BYTES) != 0) ||
	    roster_decode(message->body, &roster, &ignored) != STATUS_OK)
		return;
	is_newer = roster.is_committed && roster.index > index;
	for (size_t i = 0; i < roster.count; i++) {
		if (roster.members[i].id != self->id)
			note_member(
			    replicator, &roster, &roster.members[i], is_newer);
	}
	if (!is_newer || replicator->core == NULL ||
	    roster.index < replicator->roster_index)
		return;
	replicator->roster_index = roster.index;
	if (roster_find(&roster, self->id) != NULL)
		replicator_rejoin(replicator);
	/* One that joins may not have the log yet that has itself. */
	else if (network_member(replicator, self->id) != NULL)
		replicator_leave(replicator);
}

/* The other address of one that was listed, and is silent at this one. */
static void
seek(struct replicator *replicator, struct contact *contact)
{
	/* It may be a copy, whose original returns at the listed address. */
	bool is_outdated = contact->hello.lost_index != 0 &&
	    contacts_is_up(replicator, number_of(replicator, contact));
	const char *address;
	struct error ignored;

	if (is_outdated ? !contact->is_at_heard
			: is_dialed(replicator, contact)) {
		contact->silent_ticks = 0;
		return;
	}
	if (contact->listed[0] == '\0' || contact->heard[0] == '\0' ||
	    strcmp(contact->listed, contact->heard) == 0 ||
	    ++contact->silent_ticks < SILENT_TICKS_MAX)
		return;
	contact->silent_ticks = 0;
	contact->is_at_heard = !contact->is_at_heard;
	address = contact->is_at_heard ? contact->heard : contact->listed;
	/* One that is none stays where it is, and is tried again later. */
	(void)!transport_set_peer_address(replicator->transport,
	    number_of(replicator, contact), address, &ignored);
}

void
contacts_greet(struct replicator *replicator)
{
	for (size_t i = 0; i < TRANSPORT_PEERS_MAX; i++) {
		const struct contact *contact = &replicator->contacts[i];

		if (contact->is_used && !is_bootstraps(replicator, i))
			bootstrap_greet(replicator->bootstrap, i);
	}
}

void
contacts_tick(struct replicator *replicator)
{
	struct buffer body = {0};
	bool is_due = replicator->core != NULL &&
	    replicator->tick_count++ % ROSTER_TICKS == 0;

	contacts_greet(replicator);
	if (is_due)
		encode_roster(replicator, &body);
	for (size_t i = 0; i < TRANSPORT_PEERS_MAX; i++) {
		struct contact *contact = &replicator->contacts[i];

		if (!contact->is_used)
			continue;
		note_reached(replicator, contact);
		seek(replicator, contact);
		/* So that way stands before something large is to go there. */
		if (is_due)
			transport_send_behind(replicator->transport, i,
			    ENVELOPE_ROSTER, buffer_slice(&body));
	}
	buffer_deinit(&body);
	if (is_due)
		known_addresses_save(replicator);
}

void
contacts_close(struct replicator *replicator)
{
	for (size_t i = 0; i < TRANSPORT_PEERS_MAX; i++)
		clear(&replicator->contacts[i]);
	buffer_deinit(&replicator->saved_addresses);
}

#include "replicator/bootstrap/bootstrap.h"

#include <inttypes.h>
#include <string.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/version.h"
#include "replicator/protocol/refusal.h"

/*
 * A charter is written from what every peer has said after it had heard one
 * of our last so many: a disk that was wiped since has another id.
 */
#define FRESH_TICKS 4

struct peer_state {
	bool is_heard;
	bool is_formed;
	bool has_refused;
	enum refusal refusal;
	struct envelope envelope; /* of its last HELLO */
	struct hello hello;
	/* Another name than the one it is listed under; "" if not. */
	char other_name[NODE_NAME_BYTES_MAX + 1];
};

struct bootstrap {
	struct bootstrap_host host;
	/* Its last one, with the names that were listed and its own. */
	struct hello own;
	uint64_t incarnation;
	struct replica replica;
	struct own_data data;
	bool is_store_known; /* what is known of the data is all */
	struct buffer body; /* under way */
	struct name_set non_voters; /* listed, but not founders */
	size_t peer_count;
	struct {
		char name[NODE_NAME_BYTES_MAX + 1];
		struct peer_state state;
	} peers[PEERS_MAX];
};

static enum status
draw_id(struct bootstrap *bootstrap, struct error *err)
{
	while (bootstrap->replica.id == 0)
		bootstrap->host.draw(bootstrap->host.context,
		    &bootstrap->replica.id, sizeof(bootstrap->replica.id));
	return bootstrap->host.save(
	    bootstrap->host.context, &bootstrap->replica, err);
}

static void
add_founder(struct bootstrap *bootstrap, const char *name)
{
	struct error err;

	if (bootstrap->data.exists ||
	    !name_set_has(&bootstrap->non_voters, name))
		CHECK(name_set_add(&bootstrap->own.names, slice_of_string(name),
			  &err) == STATUS_OK);
}

/*
 * Of whom it would form a cluster. One with data would of itself alone: so no
 * other node, whatever its release, forms one with it.
 */
static void
name_founders(struct bootstrap *bootstrap)
{
	bootstrap->own.names.count = 0;
	add_founder(bootstrap, bootstrap->replica.name);
	for (size_t i = 0; i < bootstrap->peer_count && !bootstrap->data.exists;
	     i++)
		add_founder(bootstrap, bootstrap->peers[i].name);
}

enum status
bootstrap_create(const struct bootstrap_options *options,
    const struct bootstrap_host *host, const struct replica *replica,
    struct bootstrap **out, struct error *err)
{
	struct bootstrap *bootstrap;
	enum status status = STATUS_OK;

	CHECK(options->incarnation != 0);
	CHECK(strlen(options->address) <= HELLO_ADDRESS_BYTES_MAX);
	*out = NULL;
	if (replica->id != 0 && !node_name_equal(replica->name, options->name))
		return error_set(err, STATUS_INVALID,
		    "the data directory belongs to node %s, but this is node "
		    "%s; start it with that name, or with another data "
		    "directory",
		    replica->name, options->name);
	bootstrap = mem_new(sizeof(*bootstrap));
	bootstrap->host = *host;
	bootstrap->own = (struct hello){
	    .settings = options->settings, .software = KVSTORE_VERSION};
	bootstrap->incarnation = options->incarnation;
	memcpy(bootstrap->own.address, options->address,
	    strlen(options->address) + 1);
	bootstrap->replica = *replica;
	if (replica->id == 0)
		memcpy(bootstrap->replica.name, options->name,
		    strlen(options->name) + 1);
	memcpy(bootstrap->own.name, bootstrap->replica.name,
	    sizeof(bootstrap->own.name));
	if (options->data != NULL)
		bootstrap->data = *options->data;
	bootstrap->non_voters = options->peers->non_voters;
	bootstrap->peer_count = options->peers->count;
	for (size_t i = 0; i < bootstrap->peer_count; i++)
		memcpy(bootstrap->peers[i].name, options->peers->peers[i].name,
		    sizeof(bootstrap->peers[i].name));
	name_founders(bootstrap);
	if (replica->id == 0)
		status = draw_id(bootstrap, err);
	if (status != STATUS_OK)
		bootstrap_close(bootstrap);
	else
		*out = bootstrap;
	return status;
}

void
bootstrap_close(struct bootstrap *bootstrap)
{
	if (bootstrap == NULL)
		return;
	buffer_deinit(&bootstrap->body);
	mem_free(bootstrap);
}

/* Where what is to be said goes: to a peer, or back as an answer. */
static void
say(struct bootstrap *bootstrap, size_t to, enum envelope_kind kind)
{
	struct slice body = buffer_slice(&bootstrap->body);

	if (to == BOOTSTRAP_NO_PEER)
		bootstrap->host.answer(bootstrap->host.context, kind, body);
	else
		bootstrap->host.send(bootstrap->host.context, to, kind, body);
	buffer_clear(&bootstrap->body, SIZE_MAX);
}

/* `question`: the envelope and body of what this answers; NULL if nothing. */
static void
say_hello(struct bootstrap *bootstrap, size_t to,
    const struct envelope *envelope, const struct hello *question)
{
	struct hello hello = bootstrap->own;

	if (question != NULL) {
		hello.echo = question->number;
		hello.echo_incarnation = envelope->incarnation;
	} else {
		hello.known_index = 0;
	}
	hello_encode(&hello, &bootstrap->body);
	say(bootstrap, to, ENVELOPE_HELLO);
}

void
bootstrap_greet_peers(struct bootstrap *bootstrap)
{
	for (size_t i = 0; i < bootstrap->peer_count; i++)
		say_hello(bootstrap, i, NULL, NULL);
}

void
bootstrap_greet(struct bootstrap *bootstrap, size_t peer)
{
	say_hello(bootstrap, peer, NULL, NULL);
}

void
bootstrap_note_store(
    struct bootstrap *bootstrap, const struct store_position *place)
{
	if (bootstrap->replica.is_formed || bootstrap->is_store_known)
		return;
	bootstrap->is_store_known = true;
	own_data_note(&bootstrap->data, place);
	if (!bootstrap->data.exists)
		return;
	/* What is served alone is like no other's. */
	bootstrap->own.data =
	    bootstrap->data.digest != 0 ? bootstrap->data.digest : UINT64_MAX;
	bootstrap->own.written_ms = bootstrap->data.written_ms;
}

const struct own_data *
bootstrap_own_data(const struct bootstrap *bootstrap)
{
	return &bootstrap->data;
}

struct hello *
bootstrap_own_hello(struct bootstrap *bootstrap)
{
	return &bootstrap->own;
}

static void
say_charter(struct bootstrap *bootstrap, size_t to)
{
	charter_encode(&bootstrap->replica.charter, &bootstrap->body);
	say(bootstrap, to, ENVELOPE_CHARTER);
}

static void
say_refusal(struct bootstrap *bootstrap, size_t to, enum refusal refusal)
{
	refusal_encode(refusal, &bootstrap->body);
	say(bootstrap, to, ENVELOPE_REFUSE);
}

static bool
settings_agree(
    const struct bootstrap *bootstrap, const struct peer_state *state)
{
	const struct cluster_settings *theirs = &state->hello.settings;

	return theirs->election_timeout_ms ==
	    bootstrap->own.settings.election_timeout_ms &&
	    theirs->heartbeat_ms == bootstrap->own.settings.heartbeat_ms &&
	    theirs->quorum_size == bootstrap->own.settings.quorum_size;
}

/* It is in no cluster, has lately heard us, and would found the same one. */
static bool
is_ready(const struct bootstrap *bootstrap, const struct peer_state *state)
{
	return state->is_heard && !state->is_formed &&
	    state->envelope.sender != 0 &&
	    state->envelope.sender != bootstrap->replica.id &&
	    state->other_name[0] == '\0' &&
	    !version_is_too_old(state->hello.software) &&
	    state->hello.echo_incarnation == bootstrap->incarnation &&
	    state->hello.echo + FRESH_TICKS >= bootstrap->own.number &&
	    settings_agree(bootstrap, state) &&
	    name_set_equal(&state->hello.names, &bootstrap->own.names);
}

static bool
all_are_ready(const struct bootstrap *bootstrap)
{
	if (bootstrap->replica.is_formed || bootstrap->data.exists ||
	    strcmp(bootstrap->own.names.names[0], bootstrap->replica.name) != 0)
		return false;
	for (size_t i = 0; i < bootstrap->peer_count; i++) {
		const struct peer_state *state = &bootstrap->peers[i].state;

		if (!is_ready(bootstrap, state))
			return false;
		for (size_t j = 0; j < i; j++) {
			if (bootstrap->peers[j].state.envelope.sender ==
			    state->envelope.sender)
				return false;
		}
	}
	return true;
}

static uint64_t
id_of(const struct bootstrap *bootstrap, const char *name)
{
	for (size_t i = 0; i < bootstrap->peer_count; i++) {
		if (strcmp(bootstrap->peers[i].name, name) == 0)
			return bootstrap->peers[i].state.envelope.sender;
	}
	return bootstrap->replica.id;
}

/*
 * It is in the cluster of `charter` from now on, if that is on disk. What was
 * refused to a node of no cluster is of the past.
 */
static enum status
join(struct bootstrap *bootstrap, const struct charter *charter,
    struct error *err)
{
	struct replica replica = bootstrap->replica;

	replica.is_formed = true;
	replica.charter = *charter;
	if (bootstrap->host.save(bootstrap->host.context, &replica, err) !=
	    STATUS_OK)
		return err->code;
	bootstrap->replica = replica;
	bootstrap->own.data = 0;
	bootstrap->own.written_ms = 0;
	bootstrap->data =
	    (struct own_data){.written_ms = bootstrap->data.written_ms};
	name_founders(bootstrap);
	for (size_t i = 0; i < bootstrap->peer_count; i++)
		bootstrap->peers[i].state.has_refused = false;
	return STATUS_OK;
}

static void
draw_cluster_id(struct bootstrap *bootstrap, struct charter *charter)
{
	while (!cluster_id_is_set(charter->cluster_id))
		bootstrap->host.draw(bootstrap->host.context,
		    charter->cluster_id, CLUSTER_ID_BYTES);
}

/* A cluster of this node alone, as somebody has asked. */
static enum status
found(struct bootstrap *bootstrap, struct error *err)
{
	struct charter charter = {.count = 1};

	if (!bootstrap->is_store_known)
		return STATUS_OK;
	draw_cluster_id(bootstrap, &charter);
	own_data_mark(&bootstrap->data, charter.cluster_id);
	charter.founders[0].id = bootstrap->replica.id;
	memcpy(charter.founders[0].name, bootstrap->replica.name,
	    sizeof(charter.founders[0].name));
	return join(bootstrap, &charter, err);
}

/* Decides that there is a cluster, if this node is the one to do so. */
static enum status
form(struct bootstrap *bootstrap, struct error *err)
{
	struct charter charter = {.count = bootstrap->own.names.count};

	if (bootstrap->data.founds && !bootstrap->replica.is_formed)
		return found(bootstrap, err);
	if (!all_are_ready(bootstrap))
		return STATUS_OK;
	draw_cluster_id(bootstrap, &charter);
	for (size_t i = 0; i < charter.count; i++) {
		memcpy(charter.founders[i].name, bootstrap->own.names.names[i],
		    sizeof(charter.founders[i].name));
		charter.founders[i].id =
		    id_of(bootstrap, bootstrap->own.names.names[i]);
	}
	if (join(bootstrap, &charter, err) != STATUS_OK)
		return err->code;
	for (size_t i = 0; i < bootstrap->peer_count; i++)
		if (charter_find(&charter, bootstrap->peers[i].name) != NULL)
			say_charter(bootstrap, i);
	return STATUS_OK;
}

enum status
bootstrap_tick(struct bootstrap *bootstrap, struct error *err)
{
	enum status status = form(bootstrap, err);

	if (status != STATUS_OK)
		return status;
	bootstrap->own.number++;
	bootstrap_greet_peers(bootstrap);
	return STATUS_OK;
}

/*
 * A node's name is written as it writes it itself: so all have the same set,
 * and the same name is the smallest.
 */
static void
spell(struct bootstrap *bootstrap, size_t peer, const char *name)
{
	if (strcmp(bootstrap->peers[peer].name, name) == 0)
		return;
	memcpy(bootstrap->peers[peer].name, name, strlen(name) + 1);
	name_founders(bootstrap);
}

static void
note_hello(struct bootstrap *bootstrap, size_t peer,
    const struct envelope *envelope, const struct hello *hello)
{
	struct peer_state *state = &bootstrap->peers[peer].state;

	/* One that was overtaken says what is no longer so. */
	if (state->is_heard &&
	    state->envelope.incarnation == envelope->incarnation &&
	    state->hello.number > hello->number)
		return;
	if (!state->is_heard ||
	    state->envelope.incarnation != envelope->incarnation ||
	    memcmp(state->envelope.cluster_id, envelope->cluster_id,
		CLUSTER_ID_BYTES) != 0)
		state->has_refused = false;
	state->is_heard = true;
	state->is_formed = cluster_id_is_set(envelope->cluster_id);
	state->envelope = *envelope;
	state->hello = *hello;
	state->other_name[0] = '\0';
	if (node_name_equal(bootstrap->peers[peer].name, hello->name))
		spell(bootstrap, peer, hello->name);
	else
		memcpy(state->other_name, hello->name, sizeof(hello->name));
}

/* What a node that is in a cluster has to tell one that said HELLO. */
static void
tell_cluster(struct bootstrap *bootstrap, size_t to,
    const struct envelope *envelope, const struct hello *hello)
{
	const struct charter *charter = &bootstrap->replica.charter;
	const struct founder *founder = charter_find(charter, hello->name);

	if (memcmp(envelope->cluster_id, charter->cluster_id,
		CLUSTER_ID_BYTES) == 0)
		return;
	if (cluster_id_is_set(envelope->cluster_id))
		say_refusal(bootstrap, to, REFUSAL_WRONG_CLUSTER);
	else if (founder != NULL && founder->id == envelope->sender)
		say_charter(bootstrap, to);
	else
		say_refusal(bootstrap, to, REFUSAL_NOT_A_MEMBER);
}

static enum status
on_hello(struct bootstrap *bootstrap, size_t peer,
    const struct envelope *envelope, struct slice body, struct error *rejected,
    struct error *err)
{
	struct hello hello;

	if (hello_decode(body, &hello, rejected) != STATUS_OK)
		return STATUS_OK;
	/*
	 * Only what was answered over our own connection counts: that is
	 * where the charter goes, and another node may use the same name.
	 */
	if (peer != BOOTSTRAP_NO_PEER)
		note_hello(bootstrap, peer, envelope, &hello);
	/* Without an answer, it cannot form a cluster with this node. */
	if (version_is_too_old(hello.software))
		return STATUS_OK;
	if (peer == BOOTSTRAP_NO_PEER)
		say_hello(bootstrap, peer, envelope, &hello);
	if (bootstrap->replica.is_formed) {
		tell_cluster(bootstrap, peer, envelope, &hello);
		return STATUS_OK;
	}
	return form(bootstrap, err);
}

static enum status
on_charter(struct bootstrap *bootstrap, size_t peer, struct slice body,
    struct error *rejected, struct error *err)
{
	const struct replica *replica = &bootstrap->replica;
	struct charter charter;
	const struct founder *self;
	struct name_set names;

	if (charter_decode(body, &charter, rejected) != STATUS_OK)
		return STATUS_OK;
	if (replica->is_formed) {
		if (memcmp(charter.cluster_id, replica->charter.cluster_id,
			CLUSTER_ID_BYTES) != 0)
			say_refusal(bootstrap, peer, REFUSAL_WRONG_CLUSTER);
		return STATUS_OK;
	}
	self = charter_find(&charter, replica->name);
	charter_names(&charter, &names);
	if (self == NULL || self->id != replica->id) {
		say_refusal(bootstrap, peer, REFUSAL_WRONG_SERVER);
		return STATUS_OK;
	}
	if (!name_set_equal(&names, &bootstrap->own.names)) {
		say_refusal(bootstrap, peer, REFUSAL_NAMES_DIFFER);
		return STATUS_OK;
	}
	return join(bootstrap, &charter, err);
}

/* The others have taken it in among them. */
static enum status
on_admission(struct bootstrap *bootstrap, size_t peer, struct slice body,
    struct error *rejected, struct error *err)
{
	const struct replica *replica = &bootstrap->replica;
	struct charter charter;
	uint64_t id;

	if (admission_decode(body, &charter, &id, rejected) != STATUS_OK ||
	    replica->is_formed)
		return STATUS_OK;
	if (id != replica->id) {
		say_refusal(bootstrap, peer, REFUSAL_WRONG_SERVER);
		return STATUS_OK;
	}
	/* What only this server has is not to be replaced by theirs. */
	if (bootstrap->data.exists &&
	    !own_data_founded(bootstrap->data.digest, charter.cluster_id)) {
		say_refusal(bootstrap, peer, REFUSAL_NAMES_DIFFER);
		return STATUS_OK;
	}
	return join(bootstrap, &charter, err);
}

static void
on_refusal(struct bootstrap *bootstrap, size_t peer, struct slice body,
    struct error *rejected)
{
	enum refusal refusal;

	if (refusal_decode(body, &refusal, rejected) != STATUS_OK ||
	    peer == BOOTSTRAP_NO_PEER)
		return;
	bootstrap->peers[peer].state.has_refused = true;
	bootstrap->peers[peer].state.refusal = refusal;
}

enum status
bootstrap_receive(struct bootstrap *bootstrap, size_t peer,
    const struct envelope *envelope, struct slice body, struct error *rejected,
    struct error *err)
{
	CHECK(peer == BOOTSTRAP_NO_PEER || peer < bootstrap->peer_count);
	rejected->code = STATUS_OK;
	switch (envelope->kind) {
	case ENVELOPE_HELLO:
		return on_hello(bootstrap, peer, envelope, body, rejected, err);
	case ENVELOPE_CHARTER:
		return on_charter(bootstrap, peer, body, rejected, err);
	case ENVELOPE_ADMIT:
		return on_admission(bootstrap, peer, body, rejected, err);
	case ENVELOPE_REFUSE:
		on_refusal(bootstrap, peer, body, rejected);
		return STATUS_OK;
	default:
		CHECK(false);
		return STATUS_OK;
	}
}

const struct replica *
bootstrap_replica(const struct bootstrap *bootstrap)
{
	return &bootstrap->replica;
}

const struct hello *
bootstrap_peer(const struct bootstrap *bootstrap, size_t peer)
{
	CHECK(peer < bootstrap->peer_count);
	return bootstrap->peers[peer].state.is_heard
	    ? &bootstrap->peers[peer].state.hello
	    : NULL;
}

/* Of a peer that has data, and is in no cluster. */
static void
print_data(const struct bootstrap *bootstrap, const struct peer_state *state,
    struct buffer *out)
{
	bool is_equal = state->hello.data == bootstrap->own.data;

	if (is_equal && bootstrap->data.digest != 0) {
		buffer_printf(out,
		    "has a copy of the same data: run 'kvctl cluster found' on "
		    "one of the two, then 'kvctl cluster add' there for the "
		    "other");
		return;
	}
	buffer_printf(out, "has data of its own, last written ");
	own_data_print_time(state->hello.written_ms, out);
	if (bootstrap->data.exists) {
		buffer_printf(out, ", and this node's data was written until ");
		own_data_print_time(bootstrap->data.written_ms, out);
		buffer_printf(out,
		    ": choose which data the cluster keeps, and start the "
		    "other node with a new, empty -data-dir");
	} else {
		buffer_printf(out,
		    ": run 'kvctl cluster found' there to make it the first "
		    "member of a cluster, then 'kvctl cluster add' for the "
		    "other nodes");
	}
}

/* What keeps two nodes from forming a cluster together. */
static void
print_disagreement(const struct bootstrap *bootstrap,
    const struct peer_state *state, struct buffer *out)
{
	if (!state->is_formed && state->hello.data != 0) {
		print_data(bootstrap, state, out);
	} else if (!name_set_equal(
		       &state->hello.names, &bootstrap->own.names)) {
		buffer_printf(out, "would form a cluster of ");
		name_set_print(&state->hello.names, out);
		buffer_printf(out, ", not of ");
		name_set_print(&bootstrap->own.names, out);
	} else if (state->is_formed) {
		buffer_printf(out, "%s",
		    state->has_refused ? refusal_text(state->refusal)
				       : "is already in a cluster");
	}
}

void
bootstrap_trouble(
    const struct bootstrap *bootstrap, size_t peer, struct buffer *out)
{
	const struct peer_state *state = &bootstrap->peers[peer].state;
	const struct charter *charter = &bootstrap->replica.charter;

	CHECK(peer < bootstrap->peer_count);
	if (!state->is_heard)
		buffer_printf(out, "has not answered");
	else if (version_is_too_old(state->hello.software))
		buffer_printf(out, VERSION_TOO_OLD_TEXT, state->hello.software);
	else if (node_name_equal(state->other_name, bootstrap->replica.name) &&
	    state->envelope.incarnation != bootstrap->incarnation)
		buffer_printf(out,
		    "is named %s, like this node; give one of the two another "
		    "-node-id",
		    state->other_name);
	else if (state->other_name[0] != '\0')
		buffer_printf(out, "is named %s; list it as %s=host:port",
		    state->other_name, state->other_name);
	else if (state->envelope.sender == bootstrap->replica.id)
		buffer_printf(out,
		    "has this server's id: one of the two data directories "
		    "is a copy");
	else if (!settings_agree(bootstrap, state))
		buffer_printf(out,
		    "has election timeout %" PRIu32 " ms, heartbeat %" PRIu32
		    " ms and quorum size %" PRIu32 " (0: majority); %s",
		    state->hello.settings.election_timeout_ms,
		    state->hello.settings.heartbeat_ms,
		    state->hello.settings.quorum_size,
		    bootstrap->replica.is_formed
			? "this node's settings differ; the shortest heartbeat "
			  "and the largest quorum size apply to all nodes"
			: "they must be the same on nodes that form a cluster");
	else if (!bootstrap->replica.is_formed)
		print_disagreement(bootstrap, state, out);
	else if (state->is_formed &&
	    memcmp(state->envelope.cluster_id, charter->cluster_id,
		CLUSTER_ID_BYTES) != 0)
		buffer_printf(out, "belongs to another cluster");
	else if (!state->is_formed && state->has_refused)
		buffer_printf(out, "%s", refusal_text(state->refusal));
}

/* network - who this server is, and the peers that it speaks with. */
#include <inttypes.h>
#include <string.h>

#include "common/base/check.h"
#include "common/base/failure_timeout.h"
#include "common/codec/integer.h"
#include "common/ipc/lease_page.h"
#include "common/os/random.h"
#include "common/store/store_layout.h"
#include "common/store/store_mark.h"
#include "replicator/node/replicator_private.h"
#include "replicator/protocol/forward.h"

/* Of a peer, what was not sent yet: more than is ever in flight. */
#define QUEUE_MESSAGES_MAX 4096
#define QUEUE_BYTES_MAX ((size_t)32 << 20)

static bool
is_formed(const struct replicator *replicator)
{
	return bootstrap_replica(replicator->bootstrap)->is_formed;
}

/* What bootstrap asks for */

static enum status
on_save(void *context, const struct replica *replica, struct error *err)
{
	struct replicator *replicator = context;
	struct file_system *fs = replicator->options.fs;
	uint64_t index = 0;

	/* A founder's log begins behind what it has; who joins gets that. */
	if (replica->is_formed && charter_has(&replica->charter, replica->id))
		index = bootstrap_own_data(replicator->bootstrap)->exists
		    ? bootstrap_own_data(replicator->bootstrap)->applied_index
		    : 0;
	/* In this order: see first_log.h. */
	if (replica->is_formed &&
	    (admission_join(replicator, replica, err) != STATUS_OK ||
		first_log_write(fs, replicator->directory, replica, index,
		    err) != STATUS_OK))
		return err->code;
	if (replica->is_formed && replica->charter.count == 1 &&
	    store_mark_set(fs, replicator->directory, STORE_GROWING_NAME,
		err) != STATUS_OK)
		return err->code;
	return replica_file_save(fs, replicator->directory, replica, err);
}

static void
on_send(void *context, size_t peer, enum envelope_kind kind, struct slice body)
{
	struct replicator *replicator = context;

	transport_send(replicator->transport, peer, kind, body);
}

static void
on_answer(void *context, enum envelope_kind kind, struct slice body)
{
	struct replicator *replicator = context;

	transport_answer(replicator->transport, kind, body);
}

static void
on_draw(void *context, void *bytes, size_t size)
{
	random_fill(bytes, size);
}

/* What stands in its envelopes from now on, and what its readers are told. */
static void
introduce(struct replicator *replicator)
{
	static const uint8_t none[CLUSTER_ID_BYTES];
	const struct replica *replica =
	    bootstrap_replica(replicator->bootstrap);
	const uint8_t *cluster_id =
	    replica->is_formed ? replica->charter.cluster_id : none;

	transport_set_self(replicator->transport, cluster_id, replica->id);
	if (replicator->options.lease_page != NULL)
		lease_page_set_history(replicator->options.lease_page,
		    cluster_id_history(cluster_id));
}

static void
describe_options(const struct replicator_options *options, struct hello *hello)
{
	hello_set_client_addresses(hello, options->cluster_address,
	    options->sentinel_address, options->master_address,
	    options->status_address);
	hello_set_shard_addresses(
	    hello, options->tcp_address, options->http_address);
	hello->leader_priority = options->leader_priority;
	hello->reports_replica = options->reports_replica;
	hello->has_shards_enabled = options->has_shards_enabled;
}

/* There may be a charter now, on disk. */
static enum status
after_forming(struct replicator *replicator, struct error *err)
{
	if (!is_formed(replicator) || replicator->core != NULL)
		return STATUS_OK;
	/* Nobody founds another cluster here. */
	if (store_mark_remove(replicator->options.fs, replicator->directory,
		STORE_BOOTSTRAP_NAME, err) != STATUS_OK)
		return err->code;
	replicator->is_growing =
	    store_has(replicator->directory, STORE_GROWING_NAME);
	introduce(replicator);
	admission_update(replicator);
	return host_start(replicator, err);
}

/* The members */

void
network_tell_quorum(struct replicator *replicator)
{
	uint8_t body[8];

	if (replicator->is_growing)
		return;
	/* Without the setting, it only ends the growth of new members. */
	u64_store(body,
	    replicator->settings.quorum_size > 0 ? replicator->quorum_index
						 : 0);
	for (size_t i = 0; i < TRANSPORT_PEERS_MAX; i++) {
		if (replicator->contacts[i].is_used &&
		    replicator->contacts[i].id != 0)
			transport_send(replicator->transport, i,
			    ENVELOPE_QUORUM, slice_of(body, sizeof(body)));
	}
}

/* What was listed and who the members are: flags are a hint, the log rules. */
static void
compare_lists(const struct replicator *replicator)
{
	const struct configuration *configuration =
	    core_configuration(replicator->core);
	struct name_set listed;
	struct name_set members = {.count = 0};
	struct buffer text = {0};
	struct error ignored;

	peers_names(replicator->options.peers, replicator->name, &listed);
	for (size_t i = 0; i < configuration->count; i++)
		(void)!name_set_add(&members,
		    slice_of_string(configuration->servers[i].name), &ignored);
	name_set_compare(&listed, &members, &text);
	if (buffer_size(&text) > 0)
		log_event(LOG_WARN, "peers_differ", "text=\"%.*s\"",
		    (int)buffer_size(&text), buffer_slice(&text).data);
	buffer_deinit(&text);
}

static void
log_members(const struct configuration *configuration)
{
	struct buffer voters = {0};
	struct buffer others = {0};

	for (size_t i = 0; i < configuration->count; i++) {
		const struct server *server = &configuration->servers[i];
		struct buffer *list =
		    server->role == SERVER_VOTER ? &voters : &others;

		buffer_printf(list, "%s%s", buffer_size(list) > 0 ? "," : "",
		    server->name);
	}
	log_event(LOG_INFO, "members", "voters=%.*s non_voters=\"%.*s\"",
	    (int)buffer_size(&voters), buffer_slice(&voters).data,
	    (int)buffer_size(&others), buffer_slice(&others).data);
	buffer_deinit(&voters);
	buffer_deinit(&others);
}

void
network_update(struct replicator *replicator)
{
	replicator->known_configuration =
	    core_configuration_index(replicator->core);
	/*
	 * A request to join may be from before its sender was added, and must
	 * not outlive a removal. Nodes that still wait repeat theirs.
	 */
	memset(replicator->strangers, 0, sizeof(replicator->strangers));
	contacts_update(replicator);
	log_members(core_configuration(replicator->core));
	if (!replicator->options.has_members_file)
		compare_lists(replicator);
}

/* What the transport tells */

static void
take_read(
    struct replicator *replicator, const struct transport_message *message)
{
	struct read_barrier_view view = replicator_view(replicator);
	struct read_message read;

	/* It was whole when it was sent: another version's, then. */
	if (!read_message_decode(message->body, &read))
		return;
	if (read.step == READ_ASK || read.step == READ_ASK_LEASED)
		host_note_waiting(replicator, message->envelope->sender);
	read_barrier_receive(
	    &replicator->barrier, &view, message->envelope->sender, &read);
}

/* What is no proper body is dropped: whoever sent it does so again. */
static void
take_forward(
    struct replicator *replicator, const struct transport_message *message)
{
	const struct replicator_handlers *handlers =
	    &replicator->options.handlers;

	if (replicator->role != REPLICATOR_LEADER ||
	    !forward_check(message->body))
		return;
	host_note_waiting(replicator, message->envelope->sender);
	handlers->on_message(handlers->context, message->envelope->sender,
	    ENVELOPE_FORWARD, message->body);
}

static void
take_quorum(
    struct replicator *replicator, const struct transport_message *message)
{
	if (!replicator_takes_part(replicator) || message->body.size != 8 ||
	    network_member(replicator, message->envelope->sender) == NULL)
		return;
	growth_on_quorum(replicator);
	replicator_note_quorum(replicator, u64_load(message->body.data));
}

static void
take_for_service(
    struct replicator *replicator, const struct transport_message *message)
{
	const struct replicator_handlers *handlers =
	    &replicator->options.handlers;
	const struct envelope *envelope = message->envelope;

	/*
	 * Members alone are heard. But pieces are taken from whoever was asked:
	 * to a node that is far behind, the leader may be no member yet.
	 */
	if (replicator_takes_part(replicator) &&
	    (envelope->kind == ENVELOPE_PIECE ||
		network_member(replicator, envelope->sender) != NULL))
		handlers->on_message(handlers->context, envelope->sender,
		    envelope->kind, message->body);
}

/* What is said to nobody else. */
static void
prepare_answer(struct replicator *replicator, uint64_t to)
{
	struct hello *own = bootstrap_own_hello(replicator->bootstrap);
	size_t number = contacts_find(replicator, to);

	own->known_index = memory_of(replicator, to);
	own->differs = number != TRANSPORT_PEERS_MAX &&
	    replicator->contacts[number].differs;
}

static enum status
take_message(struct replicator *replicator,
    const struct transport_message *message, struct error *err)
{
	struct error rejected;
	size_t peer = message->peer;
	bool is_listed;

	if (message->envelope->kind == ENVELOPE_KEY) {
		admission_on_message(replicator, message);
		return STATUS_OK;
	}
	if (!message->is_trusted && !admission_hears(replicator, message))
		return STATUS_OK;
	if (message->envelope->kind != ENVELOPE_HELLO &&
	    releases_refuse(replicator, message->envelope->sender))
		return STATUS_OK;
	switch (message->envelope->kind) {
	case ENVELOPE_FRAME:
		return !replicator_takes_part(replicator)
		    ? STATUS_OK
		    : host_receive(replicator, message->envelope->sender,
			  message->body, err);
	case ENVELOPE_READ:
		if (replicator_takes_part(replicator))
			take_read(replicator, message);
		return STATUS_OK;
	case ENVELOPE_FORWARD:
		take_forward(replicator, message);
		return STATUS_OK;
	case ENVELOPE_QUORUM:
		take_quorum(replicator, message);
		return STATUS_OK;
	case ENVELOPE_ROSTER:
		contacts_on_roster(replicator, message);
		return STATUS_OK;
	case ENVELOPE_FETCH:
	case ENVELOPE_PIECE:
	case ENVELOPE_MANAGE:
	case ENVELOPE_MANAGED:
	case ENVELOPE_DIGEST:
	case ENVELOPE_PUBSUB:
		take_for_service(replicator, message);
		return STATUS_OK;
	default:
		break;
	}
	if (message->envelope->kind == ENVELOPE_HELLO) {
		contacts_on_hello(replicator, message);
		prepare_answer(replicator, message->envelope->sender);
	}
	/* The HELLO of who was not listed is no answer to bootstrap's. */
	is_listed = peer == TRANSPORT_NO_PEER ||
	    peer < replicator->options.peers->count;
	if (!is_listed && message->envelope->kind == ENVELOPE_HELLO)
		return STATUS_OK;
	if (!is_listed)
		peer = TRANSPORT_NO_PEER;
	if (bootstrap_receive(replicator->bootstrap,
		peer == TRANSPORT_NO_PEER ? BOOTSTRAP_NO_PEER : peer,
		message->envelope, message->body, &rejected, err) != STATUS_OK)
		return err->code;
	return after_forming(replicator, err);
}

static void
on_message(void *context, const struct transport_message *message)
{
	struct replicator *replicator = context;
	struct error err;

	if (replicator->failure.code != STATUS_OK)
		return;
	if (take_message(replicator, message, &err) != STATUS_OK)
		replicator_fail(replicator, &err);
	replicator_wake(replicator);
}

static void
on_link(void *context, size_t peer, bool is_up)
{
	struct replicator *replicator = context;
	struct contact *contact = &replicator->contacts[peer];

	log_event(LOG_INFO, is_up ? "peer_up" : "peer_down", "peer=%s",
	    contact->name);
	/* Who answers there next may be another. */
	contact->hello_ms = 0;
	/* A node that has just got the key need not wait for its charter. */
	if (is_up && !is_formed(replicator))
		bootstrap_greet(replicator->bootstrap, peer);
}

/* Says what is wrong with a peer when that is not what it said last. */
static void
log_trouble(struct replicator *replicator, size_t number)
{
	struct contact *peer = &replicator->contacts[number];
	const char *refusal = admission_trouble(replicator, number);
	struct buffer text = {0};

	/* Just after a start, no peer has had the time to answer. */
	if (refusal == NULL &&
	    bootstrap_peer(replicator->bootstrap, number) == NULL &&
	    replicator_now_ms(replicator) < replicator->started_ms +
		    failure_timeout_of_restart_ms(SILENCE_OF_MEMBER))
		return;
	if (refusal != NULL)
		buffer_printf(&text, "%s", refusal);
	else
		bootstrap_trouble(replicator->bootstrap, number, &text);
	if (!slice_equal(buffer_slice(&text), buffer_slice(&peer->trouble))) {
		if (buffer_size(&text) > 0)
			log_event(LOG_WARN, "peer_trouble",
			    "peer=%s text=\"%.*s\"", peer->name,
			    (int)buffer_size(&text), buffer_slice(&text).data);
		buffer_replace(&peer->trouble, buffer_slice(&text));
	}
	buffer_deinit(&text);
}

void
replicator_note_store(
    struct replicator *replicator, const struct store_position *place)
{
	bootstrap_note_store(replicator->bootstrap, place);
	hello_set_features(
	    bootstrap_own_hello(replicator->bootstrap), FEATURES_KNOWN);
}

void
replicator_note_health(
    struct replicator *replicator, enum store_health health, uint64_t turn)
{
	struct hello *own = bootstrap_own_hello(replicator->bootstrap);

	own->health = health;
	own->turn = turn;
}

void
replicator_pause_log(struct replicator *replicator, bool is_paused)
{
	if (replicator->log != NULL)
		entry_log_pause(replicator->log, is_paused);
}

void
replicator_note_drain_room(struct replicator *replicator, uint64_t bytes)
{
	bootstrap_own_hello(replicator->bootstrap)->drain_room = bytes + 1;
}

void
replicator_note_limits(
    struct replicator *replicator, struct limit_digests limits)
{
	bootstrap_own_hello(replicator->bootstrap)->limits = limits;
}

void
replicator_note_load(
    struct replicator *replicator, const struct client_load *load)
{
	bootstrap_own_hello(replicator->bootstrap)->load = *load;
}

void
replicator_note_space(struct replicator *replicator, enum space_state space)
{
	if (space == replicator->store_space)
		return;
	replicator->store_space = space;
	if (replicator->failure.code != STATUS_OK)
		return;
	/* Others let writes in until they hear of it: not at the next tick. */
	bootstrap_own_hello(replicator->bootstrap)->space =
	    replicator_space(replicator);
	bootstrap_greet_peers(replicator->bootstrap);
	contacts_greet(replicator);
}

/* For the next HELLOs; leadership.c has noted how the disk does. */
static void
note_state(struct replicator *replicator)
{
	struct hello *own = bootstrap_own_hello(replicator->bootstrap);

	own->space = replicator_space(replicator);
	own->arriving_from =
	    replicator_takes_part(replicator) ? host_listen(replicator) : 0;
	own->held_index = memory_held(replicator);
	own->lost_index = replicator->lost_index;
	own->end = replicator->end;
	own->diverged_index = replicator->diverged_index;
	own->has_password = buffer_size(&replicator->admission.password) > 0;
	own->wall_ms = clock_wall_ms(replicator->options.clock);
	own->certificate_end_s =
	    transport_certificate_end_s(replicator->transport);
}

static void
on_tick(void *context)
{
	struct replicator *replicator = context;
	struct error err;

	if (replicator->failure.code != STATUS_OK)
		return;
	members_tick(replicator);
	leadership_tick(replicator);
	note_state(replicator);
	supersession_tick(replicator);
	releases_tick(replicator);
	admission_update(replicator);
	if (bootstrap_tick(replicator->bootstrap, &err) != STATUS_OK ||
	    after_forming(replicator, &err) != STATUS_OK ||
	    host_truncate(replicator, &err) != STATUS_OK)
		replicator_fail(replicator, &err);
	divergence_tick(replicator);
	contacts_tick(replicator);
	for (size_t i = 0; i < replicator->options.peers->count; i++)
		log_trouble(replicator, i);
	replicator->settings = members_settings(replicator);
	if (replicator->core != NULL)
		core_set_heartbeat(
		    replicator->core, replicator->settings.heartbeat_ms);
	if (replicator->role == REPLICATOR_LEADER)
		network_tell_quorum(replicator);
	loop_timer_start(replicator->tick, BOOTSTRAP_TICK_MS);
}

/* Start and end */

static enum status
load_identity(struct replicator *replicator, struct error *err)
{
	struct file_system *fs = replicator->options.fs;
	struct bootstrap_host host = {
	    replicator, on_save, on_send, on_answer, on_draw};
	struct bootstrap_options options = {
	    .name = replicator->name,
	    .peers = replicator->options.peers,
	    .address = replicator->options.address,
	    .settings = replicator->options.settings,
	    .incarnation = replicator->incarnation,
	};
	struct replica replica = {.id = 0};
	struct own_data data;

	if (replica_file_load(fs, replicator->directory, &replica, err) !=
		STATUS_OK &&
	    err->code != STATUS_NOT_FOUND)
		return err->code;
	/*
	 * Afresh: after a failed sync a name may be seen that is not on disk.
	 * On a full disk the file stays: it was synced before it was named.
	 */
	if (replica.id != 0 &&
	    replica_file_save(fs, replicator->directory, &replica, err) !=
		STATUS_OK &&
	    (err->code != STATUS_NO_SPACE ||
		directory_sync(fs, replicator->directory, err) != STATUS_OK))
		return err->code;
	if (!replica.is_formed) {
		if (own_data_read(replicator->directory, &data, err) !=
		    STATUS_OK)
			return error_wrap(err, "store");
		data.instance_id = replicator->options.instance_id;
		options.data = &data;
	}
	if (bootstrap_create(&options, &host, &replica, &replicator->bootstrap,
		err) != STATUS_OK)
		return err->code;
	describe_options(
	    &replicator->options, bootstrap_own_hello(replicator->bootstrap));
	return STATUS_OK;
}

static enum status
listen(struct replicator *replicator, struct error *err)
{
	struct tcp_transport_options options = {
	    .listen = replicator->options.listen,
	    .tls = replicator->options.tls,
	    .is_tls_optional = replicator->options.is_tls_optional,
	    .incarnation = replicator->incarnation,
	    .queue_messages_max = QUEUE_MESSAGES_MAX,
	    .queue_bytes_max = QUEUE_BYTES_MAX,
	    .handlers = {on_message, on_link, replicator, admission_on_guest},
	    .filter = replicator->options.filter,
	};

	return tcp_transport_create(
	    replicator->loop, &options, &replicator->transport, err);
}

enum status
network_start(struct replicator *replicator, struct error *err)
{
	while (replicator->incarnation == 0)
		random_fill(
		    &replicator->incarnation, sizeof(replicator->incarnation));
	if (listen(replicator, err) != STATUS_OK ||
	    load_identity(replicator, err) != STATUS_OK)
		return err->code;
	introduce(replicator);
	admission_start(replicator);
	/* As the first peers, they get the numbers that bootstrap has. */
	if (contacts_list(replicator, replicator->options.peers, err) !=
	    STATUS_OK)
		return err->code;
	if (is_formed(replicator)) {
		contacts_recall(replicator);
		supersession_recall(replicator);
		if (!replicator->is_superseded)
			memory_recall(replicator);
	}
	if (after_forming(replicator, err) != STATUS_OK)
		return err->code;
	replicator->tick =
	    loop_timer_create(replicator->loop, on_tick, replicator);
	loop_timer_start(replicator->tick, 0);
	return STATUS_OK;
}

void
replicator_say_goodbye(struct replicator *replicator)
{
	if (replicator->transport != NULL)
		tcp_transport_say_goodbye(replicator->transport);
}

void
network_stop(struct replicator *replicator)
{
	loop_timer_close(replicator->tick);
	transport_close(replicator->transport);
	bootstrap_close(replicator->bootstrap);
	contacts_close(replicator);
	admission_stop(replicator);
}

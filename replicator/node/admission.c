/*
 * admission - keeps the cluster key, and carries the exchange by which nodes
 * get it (replicator/keys/README.md).
 */
#include <inttypes.h>
#include <string.h>

#include "common/tls/tls_psk.h"
#include "replicator/node/replicator_private.h"

_Static_assert(KEY_FIELD_BYTES == TLS_PSK_BYTES, "a key fits its field");
_Static_assert(KEY_FIELD_BYTES == TLS_BINDING_BYTES, "a binding does too");

/* How often a request is sent over each guest link. */
#define ASK_MS 50

/* A node that lists members of two clusters is offered two keys for ever. */
#define KEY_CHANGE_MS_MIN 2000

#define WARN_INTERVAL_MS 60000

static bool
allows_plaintext(const struct replicator *replicator)
{
	const struct admission *admission = &replicator->admission;

	/* An empty node may have to join a cluster of the previous release. */
	if (!bootstrap_replica(replicator->bootstrap)->is_formed)
		return !bootstrap_own_data(replicator->bootstrap)->exists;
	return !replicator->options.requires_key &&
	    admission->key.made_ms != KEY_MADE_AT_FORMING;
}

static bool
has_member_with_password(const struct replicator *replicator)
{
	for (size_t i = 0; i < TRANSPORT_PEERS_MAX; i++) {
		const struct contact *contact = &replicator->contacts[i];

		if (contact->is_used && contact->hello.has_password == 1)
			return true;
	}
	return false;
}

static struct key_node
describe_node(const struct replicator *replicator)
{
	const struct admission *admission = &replicator->admission;
	const struct replica *self = bootstrap_replica(replicator->bootstrap);

	return (struct key_node){.name = self->name,
	    .cluster_id = self->is_formed ? self->charter.cluster_id : NULL,
	    .key = admission->has_key ? &admission->key : NULL,
	    .password = buffer_slice(&admission->password),
	    .password_validity = admission->password_validity,
	    .has_member_with_password = has_member_with_password(replicator),
	    .allows_plaintext = allows_plaintext(replicator)};
}

static void
use_key(struct replicator *replicator, struct cluster_key key)
{
	struct admission *admission = &replicator->admission;

	admission->key = key;
	admission->has_key = true;
	admission->is_key_saved = false;
	transport_set_key(replicator->transport, key.secret);
	for (size_t i = 0; i < TRANSPORT_PEERS_MAX; i++)
		replicator->contacts[i].keyed_incarnation = 0;
}

/* Other members replace a key that is made later than theirs. */
static void
use_new_key(struct replicator *replicator)
{
	use_key(replicator,
	    cluster_key_make(KEY_MADE_AT_FORMING + 1 +
		clock_wall_ms(replicator->options.clock)));
}

static enum status
save_key(struct replicator *replicator, struct error *err)
{
	struct admission *admission = &replicator->admission;
	enum status status = cluster_key_save(replicator->options.fs,
	    replicator->directory, &admission->key, err);

	admission->is_key_saved = status == STATUS_OK;
	return status;
}

static bool
may_warn(struct replicator *replicator, struct log_limiter *limiter)
{
	uint64_t suppressed;

	limiter->interval_ms = WARN_INTERVAL_MS;
	return log_limiter_pass(
	    limiter, replicator_now_ms(replicator), &suppressed);
}

void
admission_update(struct replicator *replicator)
{
	struct admission *admission = &replicator->admission;
	struct error err;

	transport_allow_plaintext(
	    replicator->transport, allows_plaintext(replicator));
	/* A member with a full disk must take part, so it tries again later. */
	if (bootstrap_replica(replicator->bootstrap)->is_formed &&
	    !admission->is_key_saved &&
	    save_key(replicator, &err) != STATUS_OK &&
	    may_warn(replicator, &admission->save_limiter))
		log_event(LOG_WARN, "cluster_key_not_saved", "error=\"%s\"",
		    err.text);
}

enum status
admission_join(struct replicator *replicator, const struct replica *replica,
    struct error *err)
{
	/*
	 * With certificates, an older store keeps its format. After a rollback
	 * it may be upgraded without them, and then needs plaintext.
	 */
	bool may_roll_back = replicator->options.tls != NULL &&
	    bootstrap_own_data(replicator->bootstrap)->exists;

	/* The first founder is the one that writes the charter. */
	if (replica->charter.founders[0].id == replica->id)
		use_key(replicator,
		    cluster_key_make(KEY_MADE_AT_FORMING + may_roll_back));
	else if (!replicator->admission.has_key)
		use_new_key(replicator);
	return save_key(replicator, err);
}

/* Returns the exchange with a peer, or NULL unless its link is a guest's. */
static struct key_taker *
find_taker(struct replicator *replicator, size_t peer)
{
	struct key_taker *taker = &replicator->contacts[peer].taker;
	uint8_t binding[TLS_BINDING_BYTES];

	if (!transport_guest_binding(replicator->transport, peer, binding))
		return NULL;
	key_taker_set_link(taker, binding);
	return taker;
}

static enum key_standing
find_standing(const struct contact *contact, const struct envelope *envelope,
    const char *name)
{
	if (contact->id != 0 && contact->id == envelope->sender)
		return STANDING_MEMBER;
	return contact->listed[0] != '\0' && !contact->is_at_heard &&
		node_name_equal(contact->name, name)
	    ? STANDING_LISTED
	    : STANDING_UNKNOWN;
}

/* `peer`: TRANSPORT_NO_PEER answers the current message. */
static void
send_message(
    struct replicator *replicator, size_t peer, struct key_message message)
{
	struct buffer body = {0};

	key_message_encode(&message, &body);
	if (peer == TRANSPORT_NO_PEER)
		transport_answer(
		    replicator->transport, ENVELOPE_KEY, buffer_slice(&body));
	else
		transport_send(replicator->transport, peer, ENVELOPE_KEY,
		    buffer_slice(&body));
	buffer_forget(&body);
}

static void
ask_peers(void *context)
{
	struct replicator *replicator = context;
	struct key_node node = describe_node(replicator);

	for (size_t i = 0; i < TRANSPORT_PEERS_MAX; i++) {
		struct key_taker *taker = find_taker(replicator, i);

		if (taker == NULL)
			continue;
		send_message(replicator, i, key_taker_ask(taker, &node));
		loop_timer_start(replicator->admission.timer, ASK_MS);
	}
}

void
admission_on_guest(void *context, size_t peer)
{
	struct replicator *replicator = context;

	loop_timer_start(replicator->admission.timer, 0);
}

static void
log_refusal(struct replicator *replicator,
    const struct transport_message *message, const char *name,
    enum key_step step)
{
	static const char *const reasons[KEY_STEP_END] = {
	    [KEY_NEEDS_PASSWORD] = "it has no password",
	    [KEY_WRONG_PASSWORD] = "it has another password than this node",
	    [KEY_REVOKED_PASSWORD] =
		"this node's auth.password has been replaced",
	};

	if (reasons[step] != NULL &&
	    may_warn(replicator, &replicator->admission.refusal_limiter))
		log_event(LOG_WARN, "node_refused",
		    "node=%s host=%s reason=\"%s\"", name, message->host,
		    reasons[step]);
}

static void
answer_request(struct replicator *replicator,
    const struct transport_message *message, const struct key_message *request,
    const uint8_t *binding)
{
	struct key_node node = describe_node(replicator);
	enum key_standing standing = STANDING_UNKNOWN;
	const struct key_taker *dialed_back = NULL;
	struct key_message reply;

	for (size_t i = 0; i < TRANSPORT_PEERS_MAX; i++) {
		const struct key_taker *taker = find_taker(replicator, i);

		if (taker == NULL ||
		    taker->envelope.incarnation !=
			message->envelope->incarnation)
			continue;
		dialed_back = taker;
		if (standing == STANDING_UNKNOWN &&
		    memcmp(taker->reply.binding, binding, KEY_FIELD_BYTES) == 0)
			standing = find_standing(&replicator->contacts[i],
			    &taker->envelope, taker->reply.name);
	}
	reply = key_giver_answer(&replicator->admission.giver, &node,
	    message->envelope, request, binding, standing);
	if (dialed_back != NULL)
		memcpy(reply.binding, dialed_back->binding, KEY_FIELD_BYTES);
	log_refusal(replicator, message, request->name, reply.step);
	send_message(replicator, TRANSPORT_NO_PEER, reply);
}

static void
take_key(struct replicator *replicator, const struct key_message *reply)
{
	struct admission *admission = &replicator->admission;
	struct cluster_key key = {.made_ms = reply->made_ms};
	uint64_t now_ms = replicator_now_ms(replicator);

	if (replicator->core == NULL && now_ms < admission->next_key_ms)
		return;
	admission->next_key_ms = now_ms + KEY_CHANGE_MS_MIN;
	memcpy(key.secret, reply->key, sizeof(key.secret));
	log_event(LOG_INFO, "cluster_key_received", "peer=%s", reply->name);
	use_key(replicator, key);
	admission_update(replicator);
}

static void
hear_reply(struct replicator *replicator,
    const struct transport_message *message, const struct key_message *reply)
{
	struct key_node node = describe_node(replicator);
	struct contact *contact = &replicator->contacts[message->peer];

	switch (key_taker_hear(find_taker(replicator, message->peer), &node,
	    message->envelope, reply,
	    find_standing(contact, message->envelope, reply->name))) {
	case KEY_WAIT:
		break;
	case KEY_IS_SHARED:
		transport_redial(replicator->transport, message->peer);
		break;
	case KEY_TAKE:
		take_key(replicator, reply);
		break;
	}
}

void
admission_on_hello(
    struct replicator *replicator, const struct transport_message *message)
{
	const struct contact *contact;
	struct key_taker taker = {0};
	struct key_node node;

	if (message->link != LINK_CERTIFIED ||
	    message->peer == TRANSPORT_NO_PEER)
		return;
	contact = &replicator->contacts[message->peer];
	if (contact->keyed_incarnation == message->envelope->incarnation ||
	    (hello_features(&contact->hello) & FEATURE_APPLY_V5) == 0)
		return;
	node = describe_node(replicator);
	send_message(replicator, message->peer, key_taker_ask(&taker, &node));
}

/* Members with certificates agree on a key, so that they can do without. */
static void
take_certified(struct replicator *replicator,
    const struct transport_message *message, const struct key_message *body)
{
	struct key_node node = describe_node(replicator);
	struct key_taker taker = {0};

	if (replicator->core == NULL ||
	    network_member(replicator, message->envelope->sender) == NULL)
		return;
	/* No proof is needed, so no hash is computed. */
	node.password = SLICE_EMPTY;
	if (body->step == KEY_REQUEST) {
		send_message(replicator, TRANSPORT_NO_PEER,
		    key_giver_answer(&replicator->admission.giver, &node,
			message->envelope, body, NULL, STANDING_CERTIFIED));
		return;
	}
	switch (key_taker_hear(
	    &taker, &node, message->envelope, body, STANDING_CERTIFIED)) {
	case KEY_WAIT:
		break;
	case KEY_IS_SHARED:
		replicator->contacts[message->peer].keyed_incarnation =
		    message->envelope->incarnation;
		break;
	case KEY_TAKE:
		take_key(replicator, body);
		break;
	}
}

void
admission_on_message(
    struct replicator *replicator, const struct transport_message *message)
{
	bool is_accepted = message->peer == TRANSPORT_NO_PEER;
	uint8_t binding[TLS_BINDING_BYTES];
	struct key_message body;
	struct error ignored;

	if (key_message_decode(message->body, &body, &ignored) != STATUS_OK ||
	    is_accepted != (body.step == KEY_REQUEST))
		return;
	if (message->link == LINK_CERTIFIED)
		take_certified(replicator, message, &body);
	else if (!transport_guest_binding(
		     replicator->transport, message->peer, binding))
		return;
	else if (is_accepted)
		answer_request(replicator, message, &body, binding);
	else
		hear_reply(replicator, message, &body);
}

bool
admission_hears(
    struct replicator *replicator, const struct transport_message *message)
{
	struct key_node node = describe_node(replicator);
	enum envelope_kind kind = message->envelope->kind;
	bool is_dialed = message->peer != TRANSPORT_NO_PEER;
	const struct key_taker *taker;

	if (node.cluster_id != NULL)
		return (kind == ENVELOPE_HELLO || kind == ENVELOPE_REFUSE) &&
		    (is_dialed || node.password.size == 0);
	if (!is_dialed)
		return kind == ENVELOPE_HELLO && message->link == LINK_GUEST;
	/* A node that this one has dialed may direct it to its cluster. */
	if (cluster_id_is_set(message->envelope->cluster_id))
		return kind != ENVELOPE_CHARTER &&
		    (kind != ENVELOPE_ADMIT || message->link == LINK_PLAINTEXT);
	taker = find_taker(replicator, message->peer);
	return kind == ENVELOPE_HELLO && taker != NULL &&
	    key_taker_agrees(taker, &node);
}

const char *
admission_trouble(struct replicator *replicator, size_t peer)
{
	const struct key_taker *taker = find_taker(replicator, peer);
	struct key_node node = describe_node(replicator);

	return taker == NULL ? NULL : key_taker_trouble(taker, &node);
}

void
replicator_set_password(struct replicator *replicator, struct slice password,
    enum password_validity validity)
{
	buffer_forget(&replicator->admission.password);
	buffer_append_slice(&replicator->admission.password, password);
	replicator->admission.password_validity = validity;
}

void
replicator_require_key(struct replicator *replicator)
{
	replicator->options.requires_key = true;
}

bool
replicator_excludes_previous(const struct replicator *replicator)
{
	return bootstrap_replica(replicator->bootstrap)->is_formed &&
	    replicator->options.tls == NULL &&
	    replicator->admission.key.made_ms == KEY_MADE_AT_FORMING;
}

void
admission_start(struct replicator *replicator)
{
	struct admission *admission = &replicator->admission;
	struct cluster_key key;
	struct error err;

	key_giver_init(&admission->giver);
	admission->timer =
	    loop_timer_create(replicator->loop, ask_peers, replicator);
	if (!bootstrap_replica(replicator->bootstrap)->is_formed) {
		/* It keeps a key only in memory, until it is a member. */
	} else if (cluster_key_load(replicator->options.fs,
		       replicator->directory, &key, &err) == STATUS_OK) {
		use_key(replicator, key);
		admission->is_key_saved = true;
	} else {
		if (err.code != STATUS_NOT_FOUND)
			log_event(LOG_WARN, "cluster_key_lost",
			    "error=\"%s\" text=\"fetching it from another "
			    "member\"",
			    err.text);
		use_new_key(replicator);
	}
	admission_update(replicator);
}

void
admission_stop(struct replicator *replicator)
{
	struct admission *admission = &replicator->admission;

	loop_timer_close(admission->timer);
	key_giver_deinit(&admission->giver);
	buffer_forget(&admission->password);
}

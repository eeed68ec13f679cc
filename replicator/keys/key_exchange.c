#include "replicator/keys/key_exchange.h"

#include <openssl/crypto.h>
#include <string.h>

#include "common/os/random.h"

/* The peer needs a moment to dial back, so earlier refusals mean nothing. */
#define SETTLED_REPLY_COUNT 20

static bool
is_present(const uint8_t field[KEY_FIELD_BYTES])
{
	static const uint8_t zeroes[KEY_FIELD_BYTES];

	return memcmp(field, zeroes, KEY_FIELD_BYTES) != 0;
}

static struct key_message
describe(const struct key_node *node, enum key_step step)
{
	struct key_message message = {
	    .step = step, .has_password = node->password.size > 0};

	memcpy(message.name, node->name, strlen(node->name) + 1);
	if (node->key != NULL) {
		message.made_ms = node->key->made_ms;
		cluster_key_fingerprint(node->key, message.fingerprint);
	}
	return message;
}

static const uint8_t *
cluster_of(const struct envelope *envelope)
{
	return cluster_id_is_set(envelope->cluster_id) ? envelope->cluster_id
						       : NULL;
}

/* Returns true if the second node is to take the key of the first. */
static bool
outranks(const uint8_t *cluster_id, const struct key_message *first,
    const uint8_t *second_cluster_id, const struct key_message *second)
{
	int order =
	    memcmp(first->fingerprint, second->fingerprint, KEY_FIELD_BYTES);

	if (cluster_id == NULL || order == 0)
		return false;
	if (second_cluster_id == NULL)
		return true;
	return memcmp(cluster_id, second_cluster_id, CLUSTER_ID_BYTES) == 0 &&
	    (first->made_ms != second->made_ms
		    ? first->made_ms < second->made_ms
		    : order < 0);
}

void
key_giver_init(struct key_giver *giver)
{
	*giver = (struct key_giver){0};
	random_fill(giver->salt, sizeof(giver->salt));
}

void
key_giver_deinit(struct key_giver *giver)
{
	password_key_close(giver->hash);
	giver->hash = NULL;
}

/*
 * Returns KEY_GRANTED for a right proof, and only then writes this node's. So a
 * stranger gets nothing against which it could test guesses.
 */
static enum key_step
check_proof(struct key_giver *giver, const struct key_node *node,
    const struct key_message *request, const uint8_t *binding,
    uint8_t own_proof[KEY_FIELD_BYTES])
{
	uint8_t expected[KEY_FIELD_BYTES];

	if (!request->has_password)
		return KEY_NEEDS_PASSWORD;
	if (node->password_validity == VALIDITY_REVOKED)
		return KEY_REVOKED_PASSWORD;
	if (!password_key_prove(&giver->hash, node->password, giver->salt,
		PROOF_OF_DIALER, binding, expected) ||
	    !is_present(request->proof))
		return KEY_PENDING;
	if (CRYPTO_memcmp(expected, request->proof, KEY_FIELD_BYTES) != 0)
		return KEY_WRONG_PASSWORD;
	return password_key_prove(&giver->hash, node->password, giver->salt,
		   PROOF_OF_LISTENER, binding, own_proof)
	    ? KEY_GRANTED
	    : KEY_PENDING;
}

struct key_message
key_giver_answer(struct key_giver *giver, const struct key_node *node,
    const struct envelope *envelope, const struct key_message *request,
    const uint8_t *binding, enum key_standing standing)
{
	struct key_message reply = describe(node, KEY_NOT_OFFERED);
	bool is_needed =
	    outranks(node->cluster_id, &reply, cluster_of(envelope), request);

	memcpy(reply.salt, giver->salt, sizeof(reply.salt));
	/* Nodes that are about to form a cluster compare their passwords. */
	if (!is_needed && cluster_of(envelope) != NULL)
		return reply;
	if (reply.has_password)
		reply.step =
		    check_proof(giver, node, request, binding, reply.proof);
	else if (node->has_member_with_password)
		reply.step = KEY_NEEDS_PASSWORD;
	else
		reply.step = standing == STANDING_UNKNOWN ? KEY_UNKNOWN_ADDRESS
							  : KEY_GRANTED;
	/* Founders need the key before any store can verify the password. */
	if (reply.step == KEY_GRANTED && reply.has_password && is_needed &&
	    node->password_validity == VALIDITY_UNKNOWN &&
	    standing != STANDING_MEMBER)
		reply.step = KEY_PENDING;
	if (is_needed &&
	    (standing == STANDING_CERTIFIED ||
		(standing == STANDING_MEMBER && node->allows_plaintext)))
		reply.step = KEY_GRANTED;
	if (reply.step == KEY_GRANTED && is_needed)
		memcpy(reply.key, node->key->secret, sizeof(reply.key));
	else if (!is_needed &&
	    (reply.step == KEY_GRANTED || reply.step == KEY_UNKNOWN_ADDRESS))
		reply.step = KEY_NOT_OFFERED;
	return reply;
}

void
key_taker_deinit(struct key_taker *taker)
{
	password_key_close(taker->hash);
	*taker = (struct key_taker){0};
}

void
key_taker_set_link(struct key_taker *taker, const uint8_t *binding)
{
	if (memcmp(taker->binding, binding, KEY_FIELD_BYTES) == 0)
		return;
	*taker = (struct key_taker){.hash = taker->hash};
	memcpy(taker->binding, binding, KEY_FIELD_BYTES);
}

static bool
needs_key(const struct key_taker *taker, const struct key_node *node)
{
	struct key_message own = describe(node, KEY_REQUEST);

	return outranks(cluster_of(&taker->envelope), &taker->reply,
	    node->cluster_id, &own);
}

/* A member gives no proof unless it needs the peer's key. */
static bool
make_proof(struct key_taker *taker, const struct key_node *node,
    enum proof_side side, uint8_t out[KEY_FIELD_BYTES])
{
	return node->password.size > 0 && taker->reply.has_password &&
	    (node->cluster_id == NULL || needs_key(taker, node)) &&
	    password_key_prove(&taker->hash, node->password, taker->reply.salt,
		side, taker->binding, out);
}

struct key_message
key_taker_ask(struct key_taker *taker, const struct key_node *node)
{
	struct key_message request = describe(node, KEY_REQUEST);

	(void)make_proof(taker, node, PROOF_OF_DIALER, request.proof);
	return request;
}

static bool
may_take(const struct key_taker *taker, const struct key_node *node,
    enum key_standing standing)
{
	return taker->is_proved || standing == STANDING_CERTIFIED ||
	    ((node->password.size == 0 || node->allows_plaintext) &&
		(node->cluster_id == NULL || standing != STANDING_UNKNOWN));
}

enum key_outcome
key_taker_hear(struct key_taker *taker, const struct key_node *node,
    const struct envelope *envelope, const struct key_message *reply,
    enum key_standing standing)
{
	struct key_message own = describe(node, KEY_REQUEST);
	uint8_t expected[KEY_FIELD_BYTES];

	taker->reply_count += taker->reply_count < SETTLED_REPLY_COUNT;
	taker->envelope = *envelope;
	taker->reply = *reply;
	explicit_bzero(taker->reply.key, sizeof(taker->reply.key));
	taker->is_proved =
	    make_proof(taker, node, PROOF_OF_LISTENER, expected) &&
	    CRYPTO_memcmp(expected, reply->proof, KEY_FIELD_BYTES) == 0;
	if (node->key != NULL &&
	    memcmp(own.fingerprint, reply->fingerprint, KEY_FIELD_BYTES) == 0)
		return KEY_IS_SHARED;
	return reply->step == KEY_GRANTED && is_present(reply->key) &&
		needs_key(taker, node) && may_take(taker, node, standing)
	    ? KEY_TAKE
	    : KEY_WAIT;
}

bool
key_taker_agrees(const struct key_taker *taker, const struct key_node *node)
{
	return taker->is_proved ||
	    (taker->reply_count > 0 && !taker->reply.has_password &&
		node->password.size == 0);
}

const char *
key_taker_trouble(const struct key_taker *taker, const struct key_node *node)
{
	const struct key_message *reply = &taker->reply;
	const uint8_t *cluster_id = cluster_of(&taker->envelope);
	bool is_forming = cluster_id == NULL && node->cluster_id == NULL;

	if (taker->reply_count < SETTLED_REPLY_COUNT)
		return NULL;
	if (cluster_id != NULL && node->cluster_id != NULL &&
	    memcmp(cluster_id, node->cluster_id, CLUSTER_ID_BYTES) != 0)
		return "belongs to another cluster";
	if (node->password.size > 0 && !reply->has_password &&
	    (is_forming || reply->step == KEY_GRANTED))
		return "has no password, but this node has one; give all nodes "
		       "the same auth.password";
	switch (reply->step) {
	case KEY_NEEDS_PASSWORD:
		return reply->has_password
		    ? "has a password, but this node has none; give all nodes "
		      "the same auth.password"
		    : "admits no node, because it lacks the password that "
		      "other "
		      "members have; give all nodes the same auth.password";
	case KEY_WRONG_PASSWORD:
		return "has another password than this node; give all nodes "
		       "the same auth.password";
	case KEY_REVOKED_PASSWORD:
		return "admits no node, because its auth.password has been "
		       "replaced or revoked; give all nodes the current one";
	case KEY_UNKNOWN_ADDRESS:
		return "has not admitted this node; it must reach this node at "
		       "an address that it lists, or that 'kvctl cluster add' "
		       "has approved";
	case KEY_PENDING:
		return taker->is_proved
		    ? "admits this node once it has a leader, and has verified "
		      "its auth.password"
		    : NULL;
	default:
		return NULL;
	}
}

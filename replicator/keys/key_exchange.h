/*
 * key_exchange - decides who gets the cluster key, and from whom this node
 * takes it. README.md has the rules.
 *
 * A node asks over each guest link that it has dialed, until the link ends. The
 * owner carries the messages, and describes the node in each call.
 *
 * Threads  One caller.
 */
#ifndef REPLICATOR_KEYS_KEY_EXCHANGE_H
#define REPLICATOR_KEYS_KEY_EXCHANGE_H

#include "replicator/keys/cluster_key.h"
#include "replicator/keys/password_key.h"
#include "replicator/protocol/envelope.h"

/* Whether the store still accepts this node's configured password. */
enum password_validity {
	VALIDITY_ACCEPTED,
	VALIDITY_UNKNOWN, /* not checked yet, or the store may be out of date */
	VALIDITY_REVOKED,
};

/* This node. All is borrowed for the call. */
struct key_node {
	const char *name;
	const uint8_t *cluster_id; /* NULL: it is in no cluster */
	const struct cluster_key *key; /* NULL: none; a member has one */
	struct slice password; /* empty: none is configured */
	enum password_validity password_validity;
	bool has_member_with_password; /* another one */
	/* It may share a cluster with nodes that cannot prove a password. */
	bool allows_plaintext;
};

/* What this node knows of the node that it reaches by dialing an address. */
enum key_standing {
	STANDING_UNKNOWN,
	STANDING_LISTED, /* an operator has listed the address for its name */
	STANDING_MEMBER, /* it has the id of the member with that address */
	STANDING_CERTIFIED, /* it is a member, and has shown a certificate */
};

/* The listening side. */
struct key_giver {
	uint8_t salt[KEY_SALT_BYTES];
	struct password_key *hash;
};

/* The dialing side of the guest links to one peer. Zeroes at first. */
struct key_taker {
	uint8_t binding[KEY_FIELD_BYTES]; /* of the link that these describe: */
	unsigned reply_count;
	struct envelope envelope; /* of the last reply */
	struct key_message reply; /* without its key */
	bool is_proved; /* the peer has the same password */
	struct password_key *hash;
};

enum key_outcome {
	KEY_WAIT,
	KEY_IS_SHARED, /* the peer has this node's key */
	KEY_TAKE, /* the reply has the key to use from now on */
};

void key_giver_init(struct key_giver *giver);
void key_giver_deinit(struct key_giver *giver);

/*
 * Answers a request that came over the link with this binding. `standing` is
 * that of a peer which has named the binding as its own. The caller adds the
 * reply's `binding`.
 */
struct key_message
key_giver_answer(struct key_giver *giver, const struct key_node *node,
    const struct envelope *envelope, const struct key_message *request,
    const uint8_t *binding, enum key_standing standing);

/* Also makes the taker as new. */
void key_taker_deinit(struct key_taker *taker);

/* Notes the binding of the current guest link, and forgets an earlier link. */
void key_taker_set_link(struct key_taker *taker, const uint8_t *binding);

struct key_message
key_taker_ask(struct key_taker *taker, const struct key_node *node);

enum key_outcome key_taker_hear(struct key_taker *taker,
    const struct key_node *node, const struct envelope *envelope,
    const struct key_message *reply, enum key_standing standing);

/* Returns true if both have no password, or have proved the same one. */
bool
key_taker_agrees(const struct key_taker *taker, const struct key_node *node);

/* Returns what keeps the two apart, as said of the peer; or NULL. */
const char *
key_taker_trouble(const struct key_taker *taker, const struct key_node *node);

#endif

/*
 * link_policy - how this node may secure a connection. Private to
 * replicator/transport.
 *
 * Threads  The loop's thread.
 */
#ifndef REPLICATOR_TRANSPORT_LINK_POLICY_H
#define REPLICATOR_TRANSPORT_LINK_POLICY_H

#include "common/tls/tls_psk.h"
#include "replicator/transport/transport.h"

struct link_policy {
	struct tls *certificates; /* NULL: none */
	struct tls_psk *psk; /* NULL: certificates are required */
	bool has_key;
	uint8_t key[TLS_PSK_BYTES];
	unsigned key_number; /* counts the changes of the key */
	bool allows_plaintext;
};

/*
 * Returns the first allowed kind from `kind` on, or LINK_KIND_COUNT. A guest
 * link is no use to a connection that `needs_trust`.
 */
enum link_kind link_policy_find(
    const struct link_policy *policy, enum link_kind kind, bool needs_trust);

/* Returns false once a link that began under `key_number` has to end. */
bool link_policy_keeps(
    const struct link_policy *policy, enum link_kind kind, unsigned key_number);

/* Returns the dialer's session for an allowed kind; NULL for plaintext. */
struct tls_session *link_policy_dial(
    const struct link_policy *policy, enum link_kind kind, const char *name);

struct tls_session *link_policy_accept(const struct link_policy *policy);

/* Returns true if a node that is not trusted may be sent this kind. */
bool link_policy_is_public(enum envelope_kind kind);

#endif

#include "replicator/transport/link_policy.h"

static bool
allows(const struct link_policy *policy, enum link_kind kind)
{
	if (kind == LINK_CERTIFIED)
		return policy->certificates != NULL;
	return policy->psk != NULL && (kind != LINK_KEYED || policy->has_key) &&
	    (kind != LINK_PLAINTEXT || policy->allows_plaintext);
}

enum link_kind
link_policy_find(
    const struct link_policy *policy, enum link_kind kind, bool needs_trust)
{
	while (kind < LINK_KIND_COUNT &&
	    (!allows(policy, kind) || (needs_trust && kind == LINK_GUEST)))
		kind++;
	return kind;
}

bool
link_policy_keeps(
    const struct link_policy *policy, enum link_kind kind, unsigned key_number)
{
	return allows(policy, kind) &&
	    (kind != LINK_KEYED || key_number == policy->key_number);
}

struct tls_session *
link_policy_dial(
    const struct link_policy *policy, enum link_kind kind, const char *name)
{
	if (kind == LINK_PLAINTEXT)
		return NULL;
	if (kind == LINK_CERTIFIED)
		return tls_session_create(policy->certificates, name);
	return tls_psk_dial(
	    policy->psk, kind == LINK_KEYED ? policy->key : NULL);
}

struct tls_session *
link_policy_accept(const struct link_policy *policy)
{
	if (policy->psk == NULL)
		return tls_session_create(policy->certificates, NULL);
	return tls_psk_accept(policy->psk, policy->has_key ? policy->key : NULL,
	    policy->certificates);
}

bool
link_policy_is_public(enum envelope_kind kind)
{
	return kind == ENVELOPE_HELLO || kind == ENVELOPE_REFUSE ||
	    kind == ENVELOPE_ROSTER || kind == ENVELOPE_KEY;
}

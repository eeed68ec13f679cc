/*
 * identity - the user that a session is authenticated as, and its current
 * rights.
 *
 * Users are entries of the store (common/protocols/access/user.h), read in
 * place. Rights are checked again whenever the store has changed, so an ACL
 * change takes effect as soon as this node applies it, also for open
 * connections.
 *
 * If `auth.access` is `users`, a client must log in, unless the user "default"
 * needs no password or the client's certificate names a user. In the other
 * modes, a client without a login or a user's certificate has all rights. So
 * does the operator: a client on the worker's UNIX socket, which only the
 * node's own account can open. With a configured password, `nopass` admits
 * another host only if the user has `admits_other_hosts`.
 *
 * Failure    Access is refused if the user cannot be looked up, or if the node
 *            has had no contact with its cluster for IDENTITY_LAG_MS_MAX.
 * Threads    All on the loop's thread.
 * Limits     Up to IDENTITY_KNOWN_MAX users without a session are cached.
 */
#ifndef FRONTEND_CORE_SESSION_IDENTITY_H
#define FRONTEND_CORE_SESSION_IDENTITY_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/protocols/access/secret.h"
#include "common/protocols/access/user.h"
#include "frontend/core/auth/passwords.h"

#define IDENTITY_KNOWN_MAX 256u
#define IDENTITY_LAG_MS_MAX 60000u

struct front;
struct identities;
struct settings;
struct known_user;
struct session;
struct state_coder;

/* Part of a session. Zero after the first three fields: not logged in. */
struct identity {
	struct front *front;
	struct session *session;
	struct password_request asker;
	struct known_user *user; /* NULL if not logged in as a named user */
	char *secret; /* used to log in, in its stored form; or NULL */
	uint64_t sequence; /* of the store at the last check */
	uint32_t changes; /* incremented when the rights may have changed */
	bool is_operator;
	bool may_be_anonymous; /* its port has commands that need no login */
	bool is_certified; /* `user` comes from the client's certificate */
	bool has_certificate; /* which was trusted when the client connected */
	bool has_user_certificate; /* its name was a user's at that time */
	bool is_logging_in; /* its login waits, or is about to be repeated */
	bool is_expelled; /* the login has been revoked */
	/*
	 * For the current request, this node has applied all acknowledged
	 * writes.
	 */
	bool is_current;
};

/* Creates the state that all sessions of a front share. */
struct identities *identities_create(struct front *front);
/* NULL is allowed. */
void identities_close(struct identities *identities);

/* Returns true if any user exists, or if the lookup fails. */
bool identities_has_users(struct identities *identities);

/*
 * Returns true while the first user (configured_password.h) is still to be
 * created. A request that concerns users must then wait, and its session is
 * woken later. Returns false if the lookup fails, and once it has seen a user.
 */
bool identities_await_first(struct identities *identities);

/* Checks for any user in this node's store, however far it lags. */
enum status identities_find_any(
    struct identities *identities, bool *has_one, struct error *err) MUST_CHECK;

/*
 * Returns true if this node's store has the user, however far it lags, or if
 * the lookup fails.
 */
bool identities_has_user(struct identities *identities, struct slice name);

/* Returns false if the user's entry is not in memory: the request must wait. */
bool identities_prefetch_user(struct identities *identities, struct slice name);

/* Refuses the pending password checks at shutdown. Accepts NULL. */
void identities_refuse(struct identities *identities);

/* Looks at the client's certificate, before its first request. */
void identity_admit(struct identity *identity);

/* Returns true if the CA of the client's certificate has been removed. */
bool identity_has_revoked_certificate(const struct identity *identity);

void identity_deinit(struct identity *identity);

/* Returns true if a denial is final: no other node can have a newer ACL. */
bool identity_is_current(const struct identity *identity);

/* Returns true if the client's requests need ACL checks. */
bool identity_is_limited(const struct identity *identity);

/* Returns true if the client relies on `may_be_anonymous`, without a login. */
bool identity_is_anonymous(struct identity *identity);

/*
 * Returns the client's current rights, or NULL. The status is then INVALID if
 * the client must log in first; any other status means that the lookup failed.
 */
const struct user *
identity_rights(struct identity *identity, struct error *err);

/*
 * Like identity_rights(), but never blocks on the disk. After STATUS_COLD the
 * request must wait (cold_reads.h). Each request calls this one first.
 */
const struct user *
identity_ask_rights(struct identity *identity, struct error *err);

/*
 * Returns true if the user "default" has a password; false on lookup failure.
 */
bool identity_has_default_password(const struct identity *identity);

/* Returns the user name, or "default". Borrowed until the user changes. */
const char *identity_name(const struct identity *identity);

enum identity_verdict {
	IDENTITY_GRANTED,
	IDENTITY_DENIED,
	IDENTITY_WAITS, /* repeat the call when the session is woken */
	IDENTITY_FAILED, /* the check cannot be done now */
};

/* Logs the client in as this user, if the secret matches. */
enum identity_verdict identity_log_in(struct identity *identity,
    struct slice name, struct slice secret, struct error *err);

/* Returns the limits for hashing that the supervisor has set for a worker. */
struct secret_limits identities_hash_limits(const struct settings *settings);

/* Applies the limits of hashes in the worker's current settings. */
void identities_reconfigure(struct identities *identities);

/* Returns the worker's threads for hashes. */
struct passwords *identities_passwords(struct identities *identities);

/*
 * Returns true if the node has a configured password, also one that the image
 * kvstore:redis has stored.
 */
bool identities_have_configured_password(const struct settings *settings);

/* Logs in by a token alone, which begins with the user's name and a dot. */
enum identity_verdict identity_log_in_token(
    struct identity *identity, struct slice token, struct error *err);

/* Resets the client to the state of a new connection. */
void identity_log_out(struct identity *identity);

/*
 * Encodes or decodes the login. A decoded login is checked against its user
 * before its first use. `changes` is then 0 only if the user is unchanged.
 */
void identity_code(struct identity *identity, struct state_coder *coder);

/* A login that one worker has verified, and passes to another. */
struct identity_login {
	bool is_operator;
	bool is_certified;
	struct slice user; /* empty: the client has not logged in */
	struct slice secret; /* in its stored form */
};

/* The result is borrowed until the identity changes. */
struct identity_login identity_describe(const struct identity *identity);

/* Adopts a login, which is checked against its user before its first use. */
void
identity_assume(struct identity *identity, const struct identity_login *login);

/* Removes all rights, including those of a client that has not logged in. */
void identity_revoke(struct identity *identity);

/* Does user_hash() for a change of some user. */
enum identity_verdict
identity_hash(struct identity *identity, const struct user *user,
    struct slice rules, struct buffer *out, struct error *err);

#endif

/*
 * user - a user account with its secrets and permissions, as a value and as the
 * rules that define it.
 *
 * The rules are those of ACL SETUSER in Redis 7.0, with these differences. A
 * key or channel pattern is either a literal name or a prefix followed by *;
 * other patterns are refused. A new user may use all databases. "db=N,M",
 * "alldbs" and "resetdbs" replace that set, as in Valkey 9.1, and "db:N" adds
 * to a limited set, or begins one. Selectors are refused, and so are rules on a
 * command's first argument (+select|0).
 *
 * Ownership  A user owns all its data. Borrowed data is valid until the user
 *            changes.
 * Limits     USER_RULES_MAX rules of USER_RULE_BYTES_MAX.
 */
#ifndef COMMON_PROTOCOLS_ACCESS_USER_H
#define COMMON_PROTOCOLS_ACCESS_USER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/engine/command/system_keys.h"
#include "common/protocols/access/command_set.h"

#define USER_NAME_BYTES_MAX 64u
#define USER_RULES_MAX 4096u
#define USER_RULE_BYTES_MAX 4096u
#define USER_DATABASE_WORDS 4u

#define USER_NO_SECRET \
	"The password you are trying to remove from the user does not exist"

enum key_use {
	KEY_READ = 1,
	KEY_WRITE = 2,
};

/* Keys that begin with `text`, or the one that it is; or channels. */
struct key_rule {
	struct buffer text;
	bool is_prefix;
	uint8_t uses; /* of enum key_use; of channels: none */
};

/* Where a secret comes from. The entry lists the secret this many times. */
enum secret_source {
	SECRET_ADDED = 1, /* by kvctl or ACL SETUSER */
	SECRET_CONFIGURED = 2, /* configured_secret.h */
	SECRET_ADDED_AND_CONFIGURED = 3,
};

struct user {
	bool is_on;
	bool needs_no_password;
	/* `nopass` was set while the node had a configured password. */
	bool admits_other_hosts;
	struct buffer *secrets; /* secret.h */
	uint8_t *secret_sources; /* enum secret_source, for each secret */
	size_t secret_count;
	struct key_rule *keys;
	size_t key_count;
	bool has_all_keys; /* for every use */
	uint64_t databases[USER_DATABASE_WORDS]; /* empty if it has all */
	bool has_all_databases;
	struct key_rule *channels;
	size_t channel_count;
	bool has_all_channels;
	struct command_set commands;
	struct buffer command_rules; /* "-@all +get", what made `commands` */
};

/* As a new one is: off, and allowed nothing but every database. */
struct user *user_create(void);
/* One that may do everything, without a password. */
struct user *user_create_default(void);
/* NULL is allowed. */
void user_close(struct user *user);

/* A name that a user may have: UTF-8 without blanks, quotes and colons. */
bool user_is_name(struct slice name);

/* The key of a user's entry in SYSTEM_DATABASE. */
#define USER_KEY_BYTES_MAX (sizeof(USER_KEY_PREFIX) + USER_NAME_BYTES_MAX)
struct slice user_key(struct slice name, char memory[USER_KEY_BYTES_MAX]);

/*
 * Applies a rule. An invalid rule changes nothing, and returns INVALID with
 * Redis's message. Plain passwords are not rules here, but their hashes are.
 */
enum status
user_apply(struct user *user, struct slice rule, struct error *err) MUST_CHECK;

/* Applies blank-separated rules that cannot fail, such as constants. */
void user_apply_valid(struct user *user, const char *rules);

/*
 * For rules that were written for Redis, whose categories also grant the KV
 * commands. Denies each that would do what the user may not do in Redis, unless
 * a rule names it. Appends the new rules to `out`, each followed by a NUL; NULL
 * is allowed.
 */
void user_restrict_own_commands(struct user *user, struct buffer *out);

/* Adds a secret as secret.h writes it, or only a source to the one it has. */
void user_add_secret(
    struct user *user, struct slice text, enum secret_source source);

/*
 * Returns the secret's index, or SIZE_MAX if the user lacks it. Accepts NULL.
 */
size_t user_find_secret(const struct user *user, struct slice text);
/* Forgets the one at that place. */
void user_drop_secret(struct user *user, size_t at);
/* Appends them all, each by sized_append(). NULL is allowed. */
void user_list_secrets(const struct user *user, struct buffer *out);

/*
 * These append the user's rules, one rule, or those on keys or channels, each
 * followed by `end`.
 */
void user_describe(const struct user *user, char end, struct buffer *out);
void
user_describe_key(const struct key_rule *key, char end, struct buffer *out);
void user_describe_keys(const struct user *user, char end, struct buffer *out);
void
user_describe_channels(const struct user *user, char end, struct buffer *out);

/* As it is stored, secrets included. */
void user_encode(const struct user *user, struct buffer *out);
enum status user_decode(
    struct slice bytes, struct user **out, struct error *err) MUST_CHECK;

/*
 * Returns true if the user may use the key in these ways (enum key_use). With
 * no `uses`, any access to the key suffices, as for EXISTS.
 */
bool user_may_use(const struct user *user, unsigned database, struct slice key,
    unsigned uses);

/* The same for all keys from `start` up to, not including, `end`. */
bool user_may_use_range(const struct user *user, unsigned database,
    struct slice start, struct slice end, unsigned uses);

bool user_may_select(const struct user *user, unsigned database);

/*
 * Returns true if the user may use the channel or, for a pattern, all matching
 * channels, which begin with `start`.
 */
bool user_may_subscribe(
    const struct user *user, struct slice channel, struct slice start);

#endif

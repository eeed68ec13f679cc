/*
 * secret - the stored form of a password or a token.
 *
 * A token is generated here and has 256 random bits, so one fast hash verifies
 * it. A password is chosen by a person, and gets a slow hash: scrypt, at one of
 * two costs that OWASP rates as equally strong. The standard cost takes about
 * 0.4 s and 128 MiB, and the small cost 16 MiB. The text forms are:
 *
 *     #HASH                            64 hexadecimal digits: SHA-256, as
 *                                      in Redis
 *     $scrypt$ln=17,r=8,p=1$SALT$HASH  32 and 64 digits: scrypt with N = 2^17
 *     $scrypt$ln=14,r=8,p=5$SALT$HASH  the small cost
 *     $SALT$HASH                       the same with ln=14,r=8,p=1, as earlier
 *                                      releases stored passwords
 *
 * A secret that expires is followed by @ and its expiry time in seconds since
 * 1970.
 *
 * Failure  If hashing cannot allocate memory, it waits, and aborts after 10 s.
 */
#ifndef COMMON_PROTOCOLS_ACCESS_SECRET_H
#define COMMON_PROTOCOLS_ACCESS_SECRET_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"

#define SECRET_TEXT_BYTES_MAX 160u
#define SECRET_HASH_DIGITS 64u
#define SECRET_SALT_DIGITS 32u

/* The length of a token after the user name and the dot. */
#define TOKEN_DIGITS 64u

/* The memory that hashing may use (config/memory_plan.h). */
struct secret_limits {
	bool is_small; /* new hashes get the small cost */
	uint64_t bytes_max; /* for verifying one stored hash */
};

#define SECRET_NO_LIMITS ((struct secret_limits){.bytes_max = UINT64_MAX})

/* Lowers the limits to fit the data limit of this process (ulimit -d). */
struct secret_limits secret_limits_in_process(struct secret_limits limits);

/* These write the stored form, NUL-terminated. `end_s` 0: no expiry. */
void secret_keep_token(
    struct slice token, uint64_t end_s, char out[SECRET_TEXT_BYTES_MAX]);
void secret_keep_password(struct slice password,
    const struct secret_limits *limits, char out[SECRET_TEXT_BYTES_MAX]);

/* Returns the user name before a token's last dot; empty if it has no dot. */
struct slice secret_token_user(struct slice token);

/* Returns true if the secret has the form that `kvctl token create` prints. */
bool secret_is_token(struct slice given);

/* Whether it is one of these texts, to the letter. */
bool secret_is_text(struct slice text);

/* Returns true if verifying this secret needs the slow hash. */
bool secret_is_slow(struct slice text);

/* Whether it has a form that releases before do not know. */
bool secret_names_cost(struct slice text);

/* Returns true for a password whose hash is weaker than either cost. */
bool secret_is_weak(struct slice text);

/* Returns its expiry in seconds since 1970, or UINT64_MAX if it has none. */
uint64_t secret_end_s(struct slice text);

/* Whether it has ended by then. */
bool secret_has_ended(struct slice text, uint64_t now_s);

/* Whether this was kept so; in a time that does not depend on how alike. */
bool secret_matches(struct slice text, struct slice given);

/* The functions below take a list of texts made by sized_append(). */

/*
 * Returns the first text that matches, or an empty slice. Skips those that need
 * more memory than the limits allow.
 */
struct slice secret_find(
    struct slice texts, struct slice given, const struct secret_limits *limits);

/* Returns INVALID, and names the memory needed, if secret_find() skips one. */
enum status secret_check_memory(struct slice texts,
    const struct secret_limits *limits, struct error *err) MUST_CHECK;

/* Returns true if secret_find() may use more memory than a new hash does. */
bool
secret_exceeds_new_hash(struct slice texts, const struct secret_limits *limits);

/* Returns true if secret_find() takes about as long to fail as a new hash. */
bool secret_has_strong(struct slice texts, const struct secret_limits *limits);

/* By which a secret is named where it is not to be shown. */
#define SECRET_NAME_DIGITS 8u
void secret_name(struct slice text, char out[SECRET_NAME_DIGITS + 1]);

/* Writes random hexadecimal digits, NUL-terminated. */
void secret_random(char *out, unsigned digits);

#endif

/*
 * secret - the stored form of a password or a token.
 *
 * A token is generated here and has 256 random bits, so one fast hash verifies
 * it. A password is chosen by a person, and gets a slow hash: scrypt, at the
 * cost that OWASP recommends, about 0.4 s and 128 MiB. The text forms are:
 *
 *     #HASH                            64 hexadecimal digits: SHA-256, as
 *                                      in Redis
 *     $scrypt$ln=17,r=8,p=1$SALT$HASH  32 and 64 digits: scrypt with N = 2^17
 *     $SALT$HASH                       the same with ln=14,r=8,p=1, as earlier
 *                                      releases stored passwords
 *
 * A secret that expires is followed by @ and its expiry time in seconds since
 * 1970.
 *
 * Failure  If hashing cannot allocate memory, it waits, and aborts after 10 s.
 */
#ifndef FRONTEND_ACCESS_SECRET_H
#define FRONTEND_ACCESS_SECRET_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"

#define SECRET_TEXT_BYTES_MAX 160u
#define SECRET_HASH_DIGITS 64u
#define SECRET_SALT_DIGITS 32u

/* The length of a token after the user name and the dot. */
#define TOKEN_DIGITS 64u

/* These write the stored form, NUL-terminated. `end_s` 0: no expiry. */
void secret_keep_token(
    struct slice token, uint64_t end_s, char out[SECRET_TEXT_BYTES_MAX]);
void
secret_keep_password(struct slice password, char out[SECRET_TEXT_BYTES_MAX]);

/* Whether it is one of these texts, to the letter. */
bool secret_is_text(struct slice text);

/* Returns true if verifying this secret needs the slow hash. */
bool secret_is_slow(struct slice text);

/* Whether it has a form that releases before do not know. */
bool secret_names_cost(struct slice text);

/* Whether it is a password that is kept at less than today's cost. */
bool secret_is_weak(struct slice text);

/* Whether it has ended by then. */
bool secret_has_ended(struct slice text, uint64_t now_s);

/* Whether this was kept so; in a time that does not depend on how alike. */
bool secret_matches(struct slice text, struct slice given);

/* The first such text of a list made by sized_append(); empty: none. */
struct slice secret_find(struct slice texts, struct slice given);

/* By which a secret is named where it is not to be shown. */
#define SECRET_NAME_DIGITS 8u
void secret_name(struct slice text, char out[SECRET_NAME_DIGITS + 1]);

/* Writes random hexadecimal digits, NUL-terminated. */
void secret_random(char *out, unsigned digits);

#endif

/*
 * user_compare - compares users whose passwords were hashed separately.
 *
 * Threads  Pure.
 */
#ifndef COMMON_PROTOCOLS_ACCESS_USER_COMPARE_H
#define COMMON_PROTOCOLS_ACCESS_USER_COMPARE_H

#include <stdbool.h>

struct user;

/*
 * Returns true if the users have the same rules, and can have the same secrets.
 * Salted hashes do not show whether two passwords are equal.
 */
bool user_compare_may_equal(const struct user *a, const struct user *b);

#endif

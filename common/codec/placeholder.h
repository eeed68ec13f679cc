/*
 * placeholder - recognizes a variable that a template has failed to expand.
 *
 * Threads  Pure.
 */
#ifndef COMMON_CODEC_PLACEHOLDER_H
#define COMMON_CODEC_PLACEHOLDER_H

#include "common/base/attributes.h"
#include "common/base/slice.h"
#include "common/base/status.h"

/*
 * Returns INVALID if the whole password, apart from whitespace around it, has
 * the form ${NAME}, $(NAME), {{ name }} or $SOME_PASSWORD. Every reader of the
 * template knows such a password. The error does not quote it.
 */
enum status
placeholder_check_password(struct slice password, struct error *err) MUST_CHECK;

#endif

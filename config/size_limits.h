/*
 * size_limits - the configured size limits of databases, in the form that
 * `storaged` takes (common/engine/quota/size_limit.h).
 */
#ifndef CONFIG_SIZE_LIMITS_H
#define CONFIG_SIZE_LIMITS_H

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/engine/quota/size_limit.h"

struct config;

/* Parses a size with its unit, and the name of a policy or NULL. */
enum status config_parse_size_limit(const char *size, const char *policy,
    struct size_limit *out, struct error *err) MUST_CHECK;

/* Appends the list "NAME=VALUE,...". Fails if a setting is invalid. */
enum status config_list_size_limits(const struct config *config,
    struct buffer *out, struct error *err) MUST_CHECK;

#endif

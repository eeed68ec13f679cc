/*
 * password_setting - reads the configured password from the worker's settings,
 * or from the file that they name, and keeps the report on that file current.
 *
 * Threads  Any.
 */
#ifndef COMMON_WORKER_PASSWORD_SETTING_H
#define COMMON_WORKER_PASSWORD_SETTING_H

#include <stdbool.h>

#include "common/base/buffer.h"
#include "common/base/status.h"

struct settings;

/* Returns true if this worker is the one that gets the password. */
bool password_setting_is_given(const struct settings *settings);

/*
 * Appends the password. A broken file gives its last accepted content. Without
 * one, returns NOT_FOUND if the file is missing, and otherwise INVALID.
 */
enum status password_setting_read(const struct settings *settings,
    struct buffer *out, struct error *err) MUST_CHECK;

/* Appends the password for other shards, with the same fallback. */
enum status password_setting_read_for_shards(const struct settings *settings,
    struct buffer *out, struct error *err) MUST_CHECK;

#endif

/*
 * settings - what the supervisor tells a worker: lines of name=value, which the
 * worker reads by their keys (config_key.h).
 *
 * The supervisor has checked every value. Sizes are in bytes, and durations in
 * milliseconds. A text whose default is "none" or "off" is absent while it has
 * that value. A name has letters, digits, '_' and '.'; a value any bytes but
 * NUL (line feeds and backslashes are escaped on the way).
 *
 * Failure    A key that must be there and is not, or whose value is no such
 *            thing, is a bug of the supervisor and aborts.
 * Ownership  Strings are borrowed until settings_close().
 * Limits     SETTINGS_COUNT_MAX lines.
 */
#ifndef COMMON_WORKER_SETTINGS_H
#define COMMON_WORKER_SETTINGS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/worker/config_key.h"

/* An upgrade needs four for each frontend (supervisor/PROTOCOL.md). */
#define SETTINGS_COUNT_MAX 1024

struct settings;

/* Returns a setting's path, or a derived value's name in derived.def. */
const char *settings_name(enum config_key key);

/* Appends one line; the writing half, used by the supervisor. */
#define settings_add(text, key, ...) \
	settings_add_named(text, settings_name(key), __VA_ARGS__)

/* STATUS_INVALID for a line that is no setting or a name that repeats. */
enum status settings_parse(
    struct slice text, struct settings **out, struct error *err) MUST_CHECK;

bool settings_has(const struct settings *settings, enum config_key key);
const char *
settings_string(const struct settings *settings, enum config_key key);
uint64_t settings_u64(const struct settings *settings, enum config_key key);

/* These return `absent` if the key is not there. */
const char *settings_string_or(
    const struct settings *settings, enum config_key key, const char *absent);
uint64_t settings_u64_or(
    const struct settings *settings, enum config_key key, uint64_t absent);

/* Returns true if the key is there, and its value is `word`. */
bool settings_is(
    const struct settings *settings, enum config_key key, const char *word);

/* For lines without a key, such as the state that a server leaves the next. */
void settings_add_named(struct buffer *text, const char *name,
    const char *format, ...) PRINTF_LIKE(3, 4);
bool settings_has_named(const struct settings *settings, const char *name);
const char *
settings_named_string(const struct settings *settings, const char *name);
uint64_t settings_named_u64(const struct settings *settings, const char *name);

/* NULL is allowed. */
void settings_close(struct settings *settings);

#endif

/*
 * key_text - a key in a message: in quotes, and cut where it is long.
 */
#ifndef COMMON_ENGINE_COMMAND_KEY_TEXT_H
#define COMMON_ENGINE_COMMAND_KEY_TEXT_H

#include "common/base/slice.h"

/* Returns `out`. */
#define KEY_TEXT_BYTES 200
const char *key_text(struct slice key, char out[KEY_TEXT_BYTES]);

#endif

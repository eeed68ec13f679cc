/* place - adds to an error where the setting was written. */
#ifndef CONFIG_PLACE_H
#define CONFIG_PLACE_H

#include "common/base/status.h"

/*
 * Puts `place`, such as "kv.yaml:3:9", before the text of `err`; returns its
 * code. Unlike error_wrap(), it always keeps the end of the place, which has
 * the file's name and the line. If the text is full, the place first loses
 * its beginning, and then the cause loses its end.
 */
enum status place_prepend(struct error *err, const char *place);

#endif

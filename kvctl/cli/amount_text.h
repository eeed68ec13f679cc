/*
 * amount_text - amounts in a few characters, for people: "1.2 ms", "45,210",
 * "16.0 MiB".
 */
#ifndef KVCTL_CLI_AMOUNT_TEXT_H
#define KVCTL_CLI_AMOUNT_TEXT_H

#include <stdint.h>

#define AMOUNT_TEXT_BYTES 32

void amount_text_duration(uint64_t microseconds, char out[AMOUNT_TEXT_BYTES]);
void amount_text_count(uint64_t count, char out[AMOUNT_TEXT_BYTES]);
void amount_text_size(uint64_t bytes, char out[AMOUNT_TEXT_BYTES]);

/* Returns the ending of a regular noun after `count`: "" or "s". */
const char *amount_text_plural(long long count);

#endif

/*
 * time_text - parses and formats human-readable times.
 *
 * A time without a zone is in the caller's time zone.
 */
#ifndef KVCTL_CLI_TIME_TEXT_H
#define KVCTL_CLI_TIME_TEXT_H

#include <stdint.h>

#include "common/base/status.h"

#define TIME_TEXT_BYTES sizeof("2026-12-31T23:59:59.999Z")

/*
 * "2026-12-21 10:00:05", "2026-12-21T10:00:05.250+01:00", "2026-12-21 10:00",
 * the name of a backup, "1797847205" (since 1970), "10 minutes ago", "now".
 */
enum status time_text_parse(const char *text, uint64_t now_ms, uint64_t *out_ms,
    struct error *err) MUST_CHECK;

/* In UTC. */
void time_text_format(uint64_t time_ms, char out[TIME_TEXT_BYTES]);

#endif

/* store_instance - a data directory's "instance" (supervisor/FORMAT.md). */
#ifndef COMMON_STORE_STORE_INSTANCE_H
#define COMMON_STORE_STORE_INSTANCE_H

#include <stdint.h>

#include "common/base/status.h"

/* Sets *id to 0 if the file is missing or malformed. */
enum status store_instance_read(
    const char *directory, uint64_t *id, struct error *err) MUST_CHECK;

/* Draws a new id, and stores it durably. Leaves *id after a failure. */
enum status store_instance_create(
    const char *directory, uint64_t *id, struct error *err) MUST_CHECK;

#endif

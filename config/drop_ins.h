/*
 * drop_ins - configuration files beside the main one, whose settings survive
 * when a new release replaces the main file.
 *
 * For kvstore/kvstore.yaml, wherever that directory is, they are
 * conf.d/NAME.yaml. A main file with another name has no drop-ins, because a
 * conf.d beside it may belong to another program.
 */
#ifndef CONFIG_DROP_INS_H
#define CONFIG_DROP_INS_H

#include "common/base/status.h"

/*
 * Calls `on_file` for each configuration file: first `path`, then its drop-ins
 * in name order. Stops at the first status that is not OK, and returns it.
 *
 * Failure  STATUS_INVALID for a file whose name almost ends in .yaml, and that
 *          was probably meant to be read. Files left by editors and package
 *          managers are skipped.
 */
enum status drop_ins_list(const char *path,
    enum status (*on_file)(void *context, const char *path, struct error *err),
    void *context, struct error *err) MUST_CHECK;

#endif

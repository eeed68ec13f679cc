/*
 * loader - reads the YAML configuration file, strictly.
 *
 * The file is one mapping of keys and sections, as config/kvstore.yaml shows.
 * Unknown and repeated keys, values of a wrong kind or out of range, anchors,
 * tags and second documents are errors; a file without content is none.
 *
 * Failure  That of source.h; the text says what to write instead.
 */
#ifndef CONFIG_LOADER_H
#define CONFIG_LOADER_H

#include "common/base/status.h"

struct config;

/*
 * Takes the values in the file at `path` and in its drop-ins into `config`; of
 * several the last counts.
 */
enum status config_load_files(
    struct config *config, const char *path, struct error *err) MUST_CHECK;

#endif

/*
 * spelling - the forms in which YAML tools write a setting's value.
 *
 * Helm, Ansible and yq parse a file and write it again. That turns yes, no and
 * off into true and false, the mode 0660 into 432, and 1000000 into 1e+06.
 */
#ifndef CONFIG_SPELLING_H
#define CONFIG_SPELLING_H

#include "config/schema.h"
#include "config/value.h"

/*
 * Returns the schema's own spelling of such a value, which may be stored in
 * `memory`. Returns any other `text` unchanged.
 */
const char *spelling_normalize(
    enum config_key key, const char *text, char memory[VALUE_TEXT_BYTES_MAX]);

#endif

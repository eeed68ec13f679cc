/*
 * validation - the rules that concern several settings together.
 */
#ifndef CONFIG_VALIDATION_H
#define CONFIG_VALIDATION_H

#include "common/base/status.h"

struct config;

/* Call it when all settings have their values. */
enum status
config_check(const struct config *config, struct error *err) MUST_CHECK;

#endif

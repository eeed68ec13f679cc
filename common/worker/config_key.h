/*
 * config_key - the keys of the settings (schema.def), followed by those of the
 * values that the supervisor derives for its workers (derived.def).
 */
#ifndef COMMON_WORKER_CONFIG_KEY_H
#define COMMON_WORKER_CONFIG_KEY_H

enum config_key {
#define CONFIG_KEY(name, ...) CONFIG_##name,
#include "common/worker/schema.def"
#undef CONFIG_KEY
	CONFIG_KEY_COUNT,
#define DERIVED(name, ...) DERIVED_##name,
#include "common/worker/derived.def"
#undef DERIVED
	DERIVED_KEY_END,
};

#endif

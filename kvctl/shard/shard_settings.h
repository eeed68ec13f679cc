/*
 * shard_settings - the entries of the system database that all shards should
 * have in common: reads them, compares them and copies them.
 */
#ifndef KVCTL_SHARD_SHARD_SETTINGS_H
#define KVCTL_SHARD_SHARD_SETTINGS_H

#include "kvctl/cli/kvctl.h"
#include "kvctl/shard/shard_link.h"

enum setting_kind {
	SETTING_USERS,
	SETTING_LIMITS,
	SETTING_FUNCTIONS,
	SETTING_EVENTS,
	/* Only those of SCRIPT LOAD. Clients may load them on one shard. */
	SETTING_SCRIPTS,
	SETTING_KIND_COUNT
};

/* Zeroed: no entry. */
struct shard_settings {
	/* Keys and values by ascending key, each made by sized_append(). */
	struct buffer entries[SETTING_KIND_COUNT];
};

/* Returns a plural, or the name of the parameter. */
const char *setting_kind_name(enum setting_kind kind);

/* Reads the kinds before `end`. The caller deinits *out in either case. */
enum status
shard_settings_read(const struct shard_link *link, enum setting_kind end,
    struct shard_settings *out, struct error *err) MUST_CHECK;

void shard_settings_deinit(struct shard_settings *settings);

/*
 * Returns a new array with an object for each change that would make `target`
 * equal to `source`: "kind", "name" and "change" (add, replace or remove).
 */
json_t *shard_settings_compare(const struct shard_settings *source,
    const struct shard_settings *target, enum setting_kind kind);

/* Makes those changes. */
enum status shard_settings_copy(const struct shard_settings *source,
    const struct shard_settings *target, const struct shard_link *link,
    struct error *err) MUST_CHECK;

bool shard_settings_have_user(
    const struct shard_settings *settings, const char *name);

/* Returns true if both have the user, and user_compare_may_equal() holds. */
bool shard_settings_may_have_same_user(const struct shard_settings *a,
    const struct shard_settings *b, const char *name);

#endif

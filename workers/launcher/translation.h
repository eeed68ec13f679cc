/*
 * translation - turns the directives of Redis into settings of kvstore.
 *
 * Of several directives with one name, the last counts.
 *
 * Failure    STATUS_INVALID: an option is unknown, malformed or refused.
 * Ownership  Strings are borrowed from the directives.
 */
#ifndef WORKERS_LAUNCHER_TRANSLATION_H
#define WORKERS_LAUNCHER_TRANSLATION_H

#include <stdbool.h>

#include "config/config.h"
#include "workers/launcher/directives.h"

/* The meaning of the option `save`. */
enum saving {
	SAVING_BY_DEFAULT, /* it is absent */
	SAVING_BY_RULES,
	SAVING_DISABLED,
};

struct translation {
	struct config config; /* translated settings are CONFIG_FROM_FILE */
	const char *directory;
	const char *password; /* "" if there is none */
	const char *keyspace_events; /* NULL: not configured */
	const char *rdb_name;
	const char *aof_name;
	const char *aof_directory_name;
	const char *acl_file; /* "" if there is none */
	const char *pid_file; /* likewise */
	const char *log_file; /* likewise; only for a daemon */
	enum saving saving;
	bool is_daemon;
	bool prefers_aof;
	bool is_protected; /* false after 'protected-mode no' */
	bool grants_channels; /* declared users begin with all channels */
	char import_choice[16]; /* KVSTORE_IMPORT; set by variables_import() */
};

/* Call translation_deinit() afterwards, also after a failure. */
enum status translation_init(struct translation *translation,
    const struct directives *directives, struct error *err) MUST_CHECK;
void translation_deinit(struct translation *translation);

/* Returns true after KVSTORE_IMPORT=no. */
bool translation_disables_import(const struct translation *translation);

/* Logs each ignored option once. Needs a successful translation_init(). */
void translation_log_ignored(
    const struct translation *translation, const struct directives *directives);

#endif

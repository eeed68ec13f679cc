/*
 * setup_pass - one pass over the users and settings of a source. It is shared
 * by the files behind source_setup.h.
 */
#ifndef KVCTL_MIGRATE_LIVE_SETUP_PASS_H
#define KVCTL_MIGRATE_LIVE_SETUP_PASS_H

#include "kvctl/cli/kvctl.h"
#include "kvctl/migrate/source/redis_source.h"
#include "kvctl/migrate/target/target_set.h"

/* The kinds of items, as --skip names them. */
#define SETUP_USERS "ACL"
#define SETUP_SETTINGS "CONFIG"

struct setup_pass {
	const struct kvctl *kvctl;
	struct redis_source *source;
	struct source_facts facts;
	struct target_set *targets;
	bool informs; /* prints notes and warnings; losses are always named */
	bool writes;
	struct buffer
	    skips; /* for each loss, a comma and its name for --skip */
};

/* --check may have none. */
static inline bool
setup_pass_has_node(const struct setup_pass *pass)
{
	return pass->targets->count > 0 &&
	    pass->targets->targets->writer.link.nodes.endpoint_count > 0;
}

/* Users and settings are stored once for each shard, as libraries are. */
#define FOR_EACH_SETUP_TARGET(target, pass)      \
	FOR_EACH_TARGET(target, (pass)->targets) \
		if (target->takes_libraries && setup_pass_has_node(pass))

/* Returns true if --skip names this item. */
bool setup_pass_skips(
    const struct setup_pass *pass, const char *kind, struct slice name);

/* Names an item that cannot be copied, with the reason and the remedy. */
void setup_pass_add_loss(struct setup_pass *pass, const char *kind,
    struct slice name, const char *reason);

/*
 * Sends a command that lists items. *out is NULL, after a warning, if the
 * source refuses it. It is borrowed until the next command.
 */
enum status
setup_pass_ask(struct setup_pass *pass, const char *command, const char *items,
    const struct redis_reply **out, struct error *err) MUST_CHECK;

/* source_users.c */
enum status
source_users_run(struct setup_pass *pass, struct error *err) MUST_CHECK;

/* source_settings.c */
enum status
source_settings_run(struct setup_pass *pass, struct error *err) MUST_CHECK;
void source_settings_copy_limit(struct setup_pass *pass);

#endif

#include "workers/launcher/admission.h"

#include <stdlib.h>

#include "common/ipc/launcher.h"
#include "common/log/log.h"

static void
log_closed_node(const struct translation *translation, bool may_be_opened)
{
	const char *remedy = "set REDIS_PASSWORD. To admit them without one, "
			     "set KVSTORE_AUTH_OTHER_HOSTS=tcp for the Redis "
			     "port, or KVSTORE_AUTH_ACCESS=open for all ports";

	if (may_be_opened && translation->is_protected)
		remedy = "set REDIS_PASSWORD. To admit them without one, set "
			 "ALLOW_EMPTY_PASSWORD=yes or 'protected-mode no' for "
			 "the Redis port, or KVSTORE_AUTH_ACCESS=open for all "
			 "ports";
	else if (!may_be_opened && !translation->is_protected)
		remedy =
		    "'protected-mode no' and ALLOW_EMPTY_PASSWORD do not "
		    "open a store of an earlier release, or a restored "
		    "one. Set REDIS_PASSWORD. To admit them without one, set "
		    "KVSTORE_AUTH_OTHER_HOSTS=tcp for the Redis port, or "
		    "KVSTORE_AUTH_ACCESS=open for all ports";
	log_event(LOG_WARN, "other_hosts_refused",
	    "text=\"no password is set, so other hosts and containers are "
	    "refused; %s\"",
	    remedy);
}

/* Returns true if "default" needs no password, or else no enabled user does. */
static bool
admits_without_password(
    const struct users *users, const struct declared_user *default_user)
{
	bool has_nopass = false;

	if (default_user->is_on)
		return default_user->needs_no_password;
	for (size_t i = 0; i < users->count; i++) {
		if (users->all[i].is_on && !users->all[i].needs_no_password)
			return false;
		has_nopass |= users->all[i].is_on;
	}
	return has_nopass;
}

void
admission_note_password(const struct users *users)
{
	const struct declared_user *user =
	    users_find(users, slice_of_string(USERS_DEFAULT));

	if (users->has_password ||
	    (user != NULL && !admits_without_password(users, user)))
		setenv(LAUNCHER_PASSWORD_VARIABLE, "1", 1);
}

void
admission_apply(const struct translation *translation,
    const struct users *users, const struct store_record *record)
{
	const struct config *config = &translation->config;
	const struct declared_user *user =
	    users_find(users, slice_of_string(USERS_DEFAULT));
	bool is_overridden =
	    config->values[CONFIG_ACCESS].origin == CONFIG_FROM_ENVIRONMENT ||
	    config->values[CONFIG_OTHER_HOSTS].origin ==
		CONFIG_FROM_ENVIRONMENT;
	bool opens_port = is_overridden
	    ? config_is(config, CONFIG_OTHER_HOSTS, "tcp")
	    : !translation->is_protected && record->may_be_opened;

	/* Only this mode enforces the rules of the user "default". */
	if (user != NULL)
		setenv("KVSTORE_AUTH_ACCESS", "users", 1);
	if (config_is(config, CONFIG_ACCESS, "open") ||
	    (user != NULL ? !admits_without_password(users, user)
			  : config_is(config, CONFIG_ACCESS, "users")))
		return;
	if (opens_port || user != NULL)
		setenv(
		    "KVSTORE_AUTH_OTHER_HOSTS", opens_port ? "tcp" : "none", 1);
	if (opens_port)
		log_event(LOG_WARN, "other_hosts_admitted",
		    "text=\"no password is set, and any host that reaches port "
		    "%u can read and change the data; set REDIS_PASSWORD to "
		    "prevent that\"",
		    config_address(config, CONFIG_TCP_ADDR).port);
	else
		log_closed_node(translation, record->may_be_opened);
}

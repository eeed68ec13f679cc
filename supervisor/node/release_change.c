#include "supervisor/node/release_change.h"

#include <stdio.h>
#include <string.h>

#include "common/base/version.h"
#include "common/store/store_identity.h"
#include "common/worker/later_features.h"
#include "common/worker/reload_trial.h"
#include "config/config.h"
#include "supervisor/node/node.h"
#include "supervisor/node/reexec.h"
#include "supervisor/resources/runtime_directory.h"

/*
 * A server does not name its release, but it passes on all of its settings.
 * VERSION_PREVIOUS is the first that has this one.
 */
#define SETTING_OF_PREVIOUS "config.search.pace_writes"

#define DATA_IS_TOO_NEW                                                  \
	"the store or its log has writes that release " VERSION_PREVIOUS \
	" cannot apply; install " KVSTORE_VERSION " again"

static bool
is_data_too_new(const struct supervisor *supervisor)
{
	return supervisor->reexec->is_rollback &&
	    store_has(runtime_directory_path(supervisor->runtime),
		LATER_FEATURES_NAME);
}

enum status
release_change_check_target(
    struct supervisor *supervisor, int program, struct error *err)
{
	struct buffer said = {0};
	char release[32] = "";
	enum status status =
	    reexec_ask_version(supervisor, program, &said, err);

	buffer_append_byte(&said, '\0');
	(void)sscanf((const char *)said.data, "kvstore %31s", release);
	buffer_deinit(&said);
	if (status != STATUS_OK)
		return status;
	if (release[0] == '\0')
		return error_set(err, STATUS_INVALID,
		    "the installed server does not report its release");
	if (version_is_too_old(release))
		return error_set(err, STATUS_INVALID,
		    "the installed release is %s, but " KVSTORE_VERSION
		    " can be rolled back only to " VERSION_PREVIOUS
		    "; install one of these two",
		    release);
	supervisor->reexec->is_later = strverscmp(release, KVSTORE_VERSION) > 0;
	supervisor->reexec->is_rollback =
	    strcmp(release, VERSION_PREVIOUS) == 0;
	return is_data_too_new(supervisor)
	    ? error_set(err, STATUS_INVALID, DATA_IS_TOO_NEW)
	    : STATUS_OK;
}

void
release_change_confirm_target(struct supervisor *supervisor)
{
	if (is_data_too_new(supervisor))
		supervisor->reexec->refusal = DATA_IS_TOO_NEW;
}

enum status
release_change_check_source(const struct reexec *reexec, struct error *err)
{
	if (reexec_is_on_trial(reexec) &&
	    !reexec_has(reexec, SETTING_OF_PREVIOUS))
		return error_set(err, STATUS_VERSION,
		    "the running release is too old to reload "
		    "into " KVSTORE_VERSION ": install " VERSION_PREVIOUS
		    " first, or restart the node; in a cluster, stop all nodes "
		    "before you start one");
	return STATUS_OK;
}

enum status
release_change_begin_trial(
    const struct supervisor *supervisor, struct error *err)
{
	if (!reexec_is_on_trial(supervisor->reexec) ||
	    !store_is_member(config_text(supervisor->config, CONFIG_DATA_DIR)))
		return STATUS_OK;
	return store_mark_set(file_system_real(),
	    runtime_directory_path(supervisor->runtime), RELOAD_TRIAL_NAME,
	    err);
}

void
release_change_end_trial(const struct supervisor *supervisor)
{
	struct error ignored;

	/* That fails only if the directory is gone, and the file with it. */
	(void)!store_mark_remove(file_system_real(),
	    runtime_directory_path(supervisor->runtime), RELOAD_TRIAL_NAME,
	    &ignored);
}

#include "replicator/apply/log_features.h"

#include "common/engine/command/bundle.h"
#include "common/engine/command/features.h"
#include "common/engine/command/format_floor.h"
#include "common/store/store_mark.h"
#include "common/worker/later_features.h"
#include "replicator/audit/audit_entry.h"

enum status
log_features_add(
    struct log_features *log, struct slice entry, struct error *err)
{
	struct bundle_origins bundle;
	uint32_t features;

	if (audit_entry_is(entry))
		return STATUS_OK;
	/* storaged reports a malformed entry, if that is ever committed. */
	if (bundle_origins_decode(entry, &bundle, err) != STATUS_OK)
		return err->code == STATUS_VERSION ? err->code : STATUS_OK;
	features = bundle_origins_features(bundle);
	if ((features & ~FEATURES_KNOWN) != 0)
		return features_check_listed(features, err);
	if ((features & ~FEATURES_PREVIOUS) == 0 || log->is_marked)
		return STATUS_OK;
	log->is_marked = true;
	return store_mark_set(file_system_real(), log->runtime_directory,
	    LATER_FEATURES_NAME, err);
}

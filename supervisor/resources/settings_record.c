#include "supervisor/resources/settings_record.h"

#include "common/base/version.h"
#include "common/os/file.h"
#include "common/store/store_layout.h"
#include "config/config.h"

/* Free text may be a secret, or a path with one. These are known not to be. */
static bool
is_shown(enum config_key key)
{
	enum config_type type = schema_key(key)->type;

	return (type != CONFIG_TYPE_TEXT && type != CONFIG_TYPE_LIST) ||
	    key == CONFIG_NODE_ID || key == CONFIG_REPLICATION_ADDR ||
	    key == CONFIG_PEERS || key == CONFIG_QUORUM_SIZE ||
	    key == CONFIG_DATABASE_SIZES;
}

void
settings_record_save(const char *directory, const struct config *config)
{
	char path[PATH_BYTES_MAX];
	struct buffer text = {0};
	struct error ignored;

	buffer_printf(&text, "version=" KVSTORE_VERSION "\n");
	for (enum config_key key = 0; key < CONFIG_KEY_COUNT; key++)
		if (config->values[key].origin != CONFIG_FROM_DEFAULT)
			buffer_printf(&text, "%s=%s\n", schema_key(key)->path,
			    is_shown(key) ? config_text(config, key) : "(set)");
	path_join(path, directory, STORE_SETTINGS_NAME);
	(void)!file_put(
	    file_system_real(), path, buffer_slice(&text), &ignored);
	buffer_deinit(&text);
}

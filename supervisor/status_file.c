#include "supervisor/status_file.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/codec/checksum.h"
#include "common/ipc/server_status.h"
#include "common/os/file.h"
#include "common/os/path.h"
#include "config/config.h"
#include "supervisor/control/requests.h"
#include "supervisor/node/node.h"
#include "supervisor/resources/runtime_directory.h"

/* Other details, such as a refused file, follow at the next turn after this. */
#define REWRITE_MS 500

static uint64_t
digest_states(const struct supervisor *supervisor)
{
	uint64_t digest =
	    (uint64_t)supervisor->state << 32 | supervisor->attempt.state;

	for (size_t i = 0; i < supervisor->process_count; i++) {
		const struct child *child = &supervisor->children[i];
		const uint64_t values[] = {child->state, (uint64_t)child->pid};

		digest = checksum64(slice_of(values, sizeof(values)), digest);
	}
	return digest;
}

void
status_file_update(struct supervisor *supervisor)
{
	uint64_t now = node_now(), digest = digest_states(supervisor);
	/* The loop turns at least four times within this timeout. */
	uint64_t valid_ms = REWRITE_MS +
	    config_number(supervisor->config, CONFIG_HEARTBEAT_TIMEOUT);
	char path[PATH_BYTES_MAX];
	struct buffer text = {0};
	struct error ignored;

	if (digest == supervisor->status_digest &&
	    now - supervisor->status_written_ms < REWRITE_MS)
		return;
	supervisor->status_written_ms = now;
	supervisor->status_digest = digest;
	buffer_printf(&text,
	    "{\"written_ms\":%" PRIu64 ",\"expires_ms\":%" PRIu64
	    ",\"status\":",
	    now, now + valid_ms);
	requests_append_status(supervisor, &text);
	buffer_append(&text, "}\n", 2);
	path_join(path, runtime_directory_path(supervisor->runtime),
	    SERVER_STATUS_NAME);
	if (file_put(file_system_real(), path, buffer_slice(&text), &ignored) !=
	    STATUS_OK)
		(void)remove(path);
	buffer_deinit(&text);
}

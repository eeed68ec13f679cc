/* The verbs of kvctl that have `storaged` work on its tables. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "common/base/version.h"
#include "common/client/moment.h"
#include "common/engine/command/format_floor.h"
#include "common/engine/command/key_space.h"
#include "common/os/path.h"
#include "common/os/random.h"
#include "kvctl/cli/privacy.h"
#include "kvctl/connect/control.h"
#include "kvctl/cli/field.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/cli/output.h"
#include "kvctl/connect/sink.h"
#include "kvctl/node/collection_sweep.h"
#include "kvctl/shard/local_shard.h"
#include "storaged/backup/backup_check.h"

/* The target's absolute path, as another process has to know it. */
static enum exit_code
resolve(const char *target, char out[PATH_BYTES_MAX])
{
	char copy[PATH_BYTES_MAX];
	size_t size = strlen(target);
	const char *name;
	char *slash;
	char *real;

	while (size > 1 && target[size - 1] == '/')
		size--;
	snprintf(copy, sizeof(copy), "%.*s", (int)size, target);
	slash = strrchr(copy, '/');
	name = slash == NULL ? copy : slash + 1;
	if (size == 0 || size >= sizeof(copy) || name[0] == '\0' ||
	    strcmp(name, ".") == 0 || strcmp(name, "..") == 0)
		return kvctl_say(EXIT_MISUSED,
		    "\"%.100s\" is not a valid name for a new directory",
		    target);
	if (slash != NULL)
		*slash = '\0';
	real = realpath(slash == NULL ? "." : slash == copy ? "/" : copy, NULL);
	if (real == NULL)
		return kvctl_say(EXIT_REFUSED,
		    "the parent directory of %.100s: %s", target,
		    strerror(errno));
	size = strlen(real) + strlen(name) + 2;
	if (size <= PATH_BYTES_MAX)
		path_join(out, strcmp(real, "/") == 0 ? "" : real, name);
	free(real);
	return size <= PATH_BYTES_MAX
	    ? EXIT_DONE
	    : kvctl_say(EXIT_REFUSED, "the path is too long");
}

/* Whether a folder can be moved there out of the data directory. */
static bool
can_be_moved(const char *data, const char *parent, const char *target)
{
	size_t size = strlen(data);
	struct stat from;
	struct stat to;

	return size > 0 &&
	    size + sizeof("/checkpoint-4294967295") < PATH_BYTES_MAX &&
	    (strncmp(target, data, size) != 0 || target[size] != '/') &&
	    lstat(target, &to) != 0 && stat(data, &from) == 0 &&
	    stat(parent, &to) == 0 && from.st_dev == to.st_dev;
}

/*
 * storaged may write to its own folders alone. So it makes the checkpoint in
 * the data directory, and who has asked for it puts it where it belongs. Where
 * that cannot be, storaged says what is wrong.
 */
static enum status
make_checkpoint(const struct kvctl *kvctl, const char *target, json_t **answer,
    struct error *err)
{
	struct file_system *fs = file_system_real();
	uint64_t end_ms = moment_ms() + kvctl->timeout_ms;
	char parent[PATH_BYTES_MAX];
	char made[PATH_BYTES_MAX];
	const char *data;
	json_t *node;
	bool is_moved;

	path_around(parent, target);
	(void)!control_ask(kvctl, "status", &node, err);
	data = field_text(node, "data_dir");
	is_moved = can_be_moved(data, parent, target);
	if (is_moved)
		snprintf(made, sizeof(made), "%s/checkpoint-%d", data,
		    (int)getpid());
	json_decref(node);
	if (sink_ask(kvctl, u64_max(1, u64_excess(end_ms, moment_ms())),
		IPC_CHECKPOINT, slice_of_string(is_moved ? made : target),
		answer, err) != STATUS_OK)
		return err->code;
	if (!is_moved)
		return STATUS_OK;
	if (path_rename(fs, made, target, err) != STATUS_OK)
		return error_wrap(err, "the checkpoint is in %.100s", made);
	return directory_sync(fs, parent, err);
}

enum exit_code
kvctl_checkpoint(const struct kvctl *kvctl)
{
	char target[PATH_BYTES_MAX];
	struct error err;
	struct error staleness;
	json_t *made = NULL;
	bool is_current;
	enum exit_code code = resolve(kvctl->words[0], target);

	if (code != EXIT_DONE)
		return code;
	is_current = sink_pass_read_barrier(kvctl, &staleness) == STATUS_OK;
	if (make_checkpoint(kvctl, target, &made, &err) != STATUS_OK) {
		json_decref(made);
		return kvctl_fail(&err);
	}
	privacy_protect_directory(target);
	if (!is_current)
		json_object_set_new(made, "stale", json_true());
	if (!kvctl->is_json)
		printf("%s: %lld tables, %lld bytes, up to sequence %lld\n",
		    target, field_number(made, "tables"),
		    field_number(made, "table_bytes"),
		    field_number(made, "sequence"));
	else
		output_json(json_incref(made));
	json_decref(made);
	if (!is_current)
		kvctl_shortfall(
		    "the checkpoint may lack acknowledged writes: %s",
		    staleness.text);
	local_shard_note_backup(kvctl);
	/* It is kept, since kvctl db repair can save most of it. */
	if (backup_check(target, BACKUP_CHECK_ALL, &err) == STATUS_OK)
		return EXIT_DONE;
	if (err.code == STATUS_BUSY || err.code == STATUS_NO_SPACE)
		return kvctl_say(EXIT_REFUSED,
		    "the checkpoint was created, but not verified: %s",
		    err.text);
	return kvctl_say(EXIT_DAMAGED,
	    "the checkpoint was created, but failed verification: %s",
	    err.text);
}

static enum exit_code
ask(const struct kvctl *kvctl, enum ipc_type type)
{
	struct error err;
	enum status status =
	    sink_ask(kvctl, kvctl->timeout_ms, type, SLICE_EMPTY, NULL, &err);

	return status == STATUS_OK ? EXIT_DONE : kvctl_fail(&err);
}

enum exit_code
kvctl_flush(const struct kvctl *kvctl)
{
	return kvctl_confirm(kvctl, ask(kvctl, IPC_FLUSH));
}

enum exit_code
kvctl_compact(const struct kvctl *kvctl)
{
	struct error sweep_error;
	enum status swept = collection_sweep(kvctl, &sweep_error);
	enum exit_code code = ask(kvctl, IPC_COMPACT);
	const json_t *scrub;
	struct error err;
	json_t *store;

	if (code != EXIT_DONE)
		return code;
	/* Compaction leaves damaged tables out, and counts as finished. */
	if (sink_ask(kvctl, kvctl->timeout_ms, IPC_STATUS, SLICE_EMPTY, &store,
		&err) != STATUS_OK)
		return kvctl_fail(&err);
	scrub = json_object_get(store, "scrub");
	if (field_number(scrub, "damaged_tables") > 0)
		code = kvctl_say(EXIT_DAMAGED,
		    "%lld damaged tables cannot be compacted: %s",
		    field_number(scrub, "damaged_tables"),
		    field_text(scrub, "damage"));
	else if (swept != STATUS_OK)
		code = kvctl_say(kvctl_exit_code(swept),
		    "the tables were compacted, but deleted collections may "
		    "still take space: %s",
		    sweep_error.text);
	json_decref(store);
	return kvctl_confirm(kvctl, code);
}

/* The versions of the write rules. */
struct apply_versions {
	long long used;
	long long newest; /* that the node has */
};

static enum status
read_apply_versions(
    const struct kvctl *kvctl, struct apply_versions *out, struct error *err)
{
	json_t *store;
	enum status status = sink_ask(
	    kvctl, kvctl->timeout_ms, IPC_STATUS, SLICE_EMPTY, &store, err);

	out->used = field_number(store, "apply_version");
	out->newest = field_number(store, "apply_version_max");
	json_decref(store);
	return status;
}

static enum status
upgrade_apply(const struct kvctl *kvctl, struct error *err)
{
	struct buffer batch = {0};
	enum status status = STATUS_OK;
	struct apply_versions versions;
	uint64_t writer;

	random_fill(&writer, sizeof(writer));
	for (unsigned i = 0; i < FLOOR_STEP_COUNT && status == STATUS_OK; i++) {
		format_floor_encode(i, writer, APPLY_VERSION_NEWEST, &batch);
		status = sink_ask(kvctl, kvctl->timeout_ms, IPC_WRITE,
		    buffer_slice(&batch), NULL, err);
	}
	buffer_deinit(&batch);
	if (status != STATUS_OK ||
	    read_apply_versions(kvctl, &versions, err) != STATUS_OK)
		return error_wrap(
		    err, "the upgrade may be incomplete, and can be repeated");
	if (versions.used < APPLY_VERSION_FLOOR)
		return error_set(err, STATUS_INVALID,
		    "the format was not upgraded, because a key starts "
		    "with %u or more bytes of 0xff; rename that key",
		    KEY_MARK_BYTES_MAX);
	return STATUS_OK;
}

enum exit_code
kvctl_upgrade_format(const struct kvctl *kvctl)
{
	struct apply_versions versions;
	struct error err;

	if (read_apply_versions(kvctl, &versions, &err) != STATUS_OK)
		return kvctl_fail(&err);
	if (versions.newest < APPLY_VERSION_NEWEST)
		return kvctl_say(EXIT_REFUSED,
		    "the node runs an older release, which lacks the format "
		    "of " KVSTORE_VERSION "; upgrade the node first");
	if (versions.used < APPLY_VERSION_NEWEST &&
	    upgrade_apply(kvctl, &err) != STATUS_OK)
		return kvctl_fail(&err);
	return kvctl_confirm(kvctl, EXIT_DONE);
}

/* kvctl backup create. */
#include <string.h>
#include <unistd.h>

#include "kvctl/backup/backup_tracking.h"
#include "kvctl/cli/advice.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/backup/backup_create.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/shard/local_shard.h"
#include "storaged/backup/backup_folder.h"
#include "storaged/backup/pace.h"

static enum status
create_backup(const struct kvctl *kvctl, const char *data_directory,
    const struct pace *pace, struct backup_target_file *record,
    struct error *err)
{
	struct backup_source source = {.data_directory = data_directory,
	    .checkpoint_timeout_ms = kvctl->timeout_ms};
	enum status status;

	if (backup_source_open(kvctl, &source, err) != STATUS_OK)
		return err->code;
	local_shard_note_backup(kvctl);
	status = backup_create_from(kvctl, &source, pace->bytes_per_s, err);
	if (status == STATUS_OK) {
		backup_tracking_record_backup(record, &source);
		status = backup_source_note(&source, err);
	}
	backup_source_close(&source);
	return status;
}

enum exit_code
kvctl_backup_create(const struct kvctl *kvctl)
{
	static const enum option of_target[] = {
	    OPTION_EVERY, OPTION_UNTRACKED, OPTION_COUNT};
	bool is_stream = strcmp(kvctl->words[0], "-") == 0;
	struct backup_target_file *record = NULL;
	char target[BACKUP_TARGET_NAME_BYTES];
	char data_directory[PATH_BYTES_MAX];
	struct pace pace = {0};
	uint64_t every_ms = 0;
	struct error err;
	enum status status;

	if (is_stream && isatty(STDOUT_FILENO))
		return kvctl_say(EXIT_MISUSED,
		    "refusing to write a tar archive to a terminal; use %s > "
		    "store.tar",
		    ADVICE("backup create -"));
	if (is_stream &&
	    kvctl_exclude(kvctl, of_target,
		"does not apply to a tar archive on stdout") != EXIT_DONE)
		return EXIT_MISUSED;
	if (is_stream && kvctl->is_json)
		return kvctl_misuse(kvctl,
		    "--output json cannot be used with a tar archive on "
		    "stdout");
	if (arguments_has(kvctl->arguments, OPTION_UNTRACKED) &&
	    arguments_has(kvctl->arguments, OPTION_EVERY))
		return kvctl_misuse(
		    kvctl, "--every and --untracked are mutually exclusive");
	if (backup_tracking_parse_every(kvctl, &every_ms, &err) != STATUS_OK)
		return kvctl_misuse(kvctl, "%s", err.text);
	if (backup_folder_check_path(kvctl->words[0], &err) != STATUS_OK ||
	    arguments_number(kvctl->arguments, OPTION_RATE, &pace.bytes_per_s,
		&err) != STATUS_OK ||
	    backup_source_find_data(kvctl, data_directory, &err) != STATUS_OK)
		return kvctl_refuse(&err);
	if (!is_stream && !arguments_has(kvctl->arguments, OPTION_UNTRACKED)) {
		if (backup_tracking_name(kvctl->words[0], target, &err) !=
		    STATUS_OK)
			return kvctl_refuse(&err);
		record = backup_tracking_open(
		    data_directory, target, every_ms / 1000);
	}
	status = create_backup(kvctl, data_directory, &pace, record, &err);
	if (status != STATUS_OK)
		backup_tracking_record_failure(record, data_directory, &err);
	backup_target_file_close(record);
	return status == STATUS_OK ? EXIT_DONE : kvctl_refuse(&err);
}

#include "kvctl/shard/restore_record.h"

#include <inttypes.h>

#include "common/base/text.h"
#include "common/codec/decimal.h"
#include "common/engine/journal/journal.h"
#include "common/os/owner.h"
#include "common/os/small_file.h"
#include "common/engine/shard/shard_instance.h"
#include "common/store/store_identity.h"
#include "common/store/store_layout.h"
#include "storaged/archive/archive_restore.h"

static enum status
note_sequence(void *context, uint64_t first_sequence, uint64_t count,
    struct slice payload, struct error *err)
{
	uint64_t *last = context;

	*last = first_sequence + count - 1;
	return STATUS_OK;
}

/* Applies nothing, because the journal may have days of writes. */
static enum status
read_last_sequence(const char *directory, uint64_t *out, struct error *err)
{
	struct archive_backup position = {0};
	char path[PATH_BYTES_MAX];
	const struct journal_options journal = {.fs = file_system_real(),
	    .directory = path,
	    .store_id = position.store_id};
	enum status status =
	    archive_backup_read(directory, ".", &position, err);
	struct journal_recovery recovery;

	*out = position.sequence;
	store_path(path, directory, STORE_ONLY_SHARD, STORE_JOURNAL);
	return status == STATUS_OK && path_exists(path)
	    ? journal_read(&journal, *out, note_sequence, out, &recovery, err)
	    : status;
}

enum status
restore_record_write(const char *directory, const char *plan, struct error *err)
{
	char path[PATH_BYTES_MAX];
	struct buffer text = {0};
	uint64_t sequence;

	if (read_last_sequence(directory, &sequence, err) != STATUS_OK)
		return err->code;
	buffer_printf(&text, "%" PRIu64 " %.*s\n", sequence,
	    RESTORE_PLAN_BYTES - 1, plan);
	path_join(path, directory, SHARD_RESTORE_RECORD_NAME);
	return small_file_replace(file_system_real(), directory,
		   SHARD_RESTORE_RECORD_NAME, &text, err) == STATUS_OK
	    ? owner_give(path, NULL, err)
	    : err->code;
}

bool
restore_record_decode(struct slice text, struct restore_record *out)
{
	struct slice number;
	struct slice plan;
	uint64_t sequence;

	if (!text_cut(&text, ' ', &number) || !text_cut(&text, '\n', &plan) ||
	    text.size > 0 || !decimal_parse_digits(number, &sequence) ||
	    plan.size == 0 || plan.size >= RESTORE_PLAN_BYTES)
		return false;
	for (size_t i = 0; i < plan.size; i++)
		if (plan.data[i] < ' ' || plan.data[i] > '~')
			return false;
	out->sequence = sequence;
	text_copy(out->plan, sizeof(out->plan), plan);
	return true;
}

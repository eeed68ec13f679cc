#include "frontend/core/expiry/expiry_rebuild.h"

#include "common/engine/feed/change.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/shard/slot_set.h"
#include "frontend/core/store/expiry_index.h"

void
expiry_rebuild_begin(
    struct expiry_rebuild *rebuild, uint64_t missed_until, uint64_t since_ms)
{
	rebuild->missed_until = missed_until;
	rebuild->since_ms = since_ms;
	rebuild->earliest_ms = since_ms + 1;
	rebuild->is_lossy = false;
	rebuild->is_checked = false;
	rebuild->database = 0;
	buffer_clear(&rebuild->resume, 0);
}

/* Returns true if the rebuild reports this entry when it finds it expired. */
static bool
was_missed(const struct expiry_rebuild *rebuild, const struct entry *entry)
{
	return entry->sequence > rebuild->missed_after &&
	    entry->sequence <= rebuild->missed_until &&
	    entry->deadline_ms > rebuild->since_ms;
}

static bool
is_scanned(
    const struct expiry_rebuild *rebuild, unsigned database, struct slice key)
{
	if (!rebuild->is_checked || database != rebuild->database)
		return rebuild->is_checked && database < rebuild->database;
	return slice_compare(key, buffer_slice(&rebuild->resume)) < 0;
}

/* A missed write can be dropped only by a flush after its deadline. */
static void
check_for_loss(struct expiry_rebuild *rebuild)
{
	struct view_reader *view = rebuild->index->keys.view;
	struct view_horizon horizon = view_reader_horizon(view);

	rebuild->is_lossy |= horizon.sequence > rebuild->missed_until &&
	    horizon.time_ms >= rebuild->earliest_ms &&
	    view_reader_now_ms(view) >= rebuild->kept_until_ms;
}

enum status
expiry_rebuild_find_replaced(struct expiry_rebuild *rebuild,
    const struct change *change, bool *out, struct error *err)
{
	struct entry replaced;
	bool found;

	*out = false;
	if (change->time_ms < rebuild->earliest_ms ||
	    is_scanned(rebuild, change->database, change->key))
		return STATUS_OK;
	check_for_loss(rebuild);
	/* A flush of the change may have dropped the entry that it replaced. */
	rebuild->is_lossy |=
	    view_reader_horizon(rebuild->index->keys.view).sequence >=
	    change->sequence;
	if (rebuild->is_lossy)
		return STATUS_OK;
	if (key_reader_find(&rebuild->index->keys, change->database,
		change->key, change->sequence - 1, &replaced, &found,
		err) != STATUS_OK)
		return err->code;
	*out = found && was_missed(rebuild, &replaced) &&
	    replaced.deadline_ms <= change->time_ms;
	return STATUS_OK;
}

enum status
expiry_rebuild_should_report(struct expiry_rebuild *rebuild,
    const struct expiry *due, bool *out, struct error *err)
{
	struct entry entry;
	bool found;

	*out = true;
	if (is_scanned(rebuild, due->database, due->key))
		return STATUS_OK;
	if (key_reader_find(&rebuild->index->keys, due->database, due->key,
		rebuild->followed_sequence, &entry, &found, err) != STATUS_OK)
		return err->code;
	*out = found && entry.deadline_ms == due->deadline_ms
	    ? !was_missed(rebuild, &entry)
	    : rebuild->is_checked;
	return STATUS_OK;
}

/* Corrects the index for a key that a missed write has changed or deleted. */
static enum status
check_entry(void *context, const struct entry *entry, struct error *err)
{
	const struct expiry_rebuild *rebuild = context;
	struct expiry_index *index = rebuild->index;
	struct entry current;
	struct expiry known;
	bool found;

	if (!expiry_take_by_key(entry, &known))
		return STATUS_OK;
	if (expiry_index_find(index, known.database, known.key,
		&known.deadline_ms, err) != STATUS_OK ||
	    key_reader_find(&index->keys, known.database, known.key,
		rebuild->followed_sequence, &current, &found, err) != STATUS_OK)
		return err->code;
	/* index_entry() adds the right deadline; a later write was followed. */
	if (!found ||
	    (current.deadline_ms != known.deadline_ms &&
		current.sequence <= rebuild->missed_until))
		expiry_index_change(
		    index, known.database, known.key, known.deadline_ms, 0);
	return STATUS_OK;
}

static enum status
index_entry(void *context, const struct entry *entry, struct error *err)
{
	const struct expiry_rebuild *rebuild = context;
	struct expiry_index *index = rebuild->index;
	bool is_due = entry->deadline_ms <= rebuild->followed_ms;
	uint64_t known_ms;

	if (entry->deadline_ms == 0 || entry->key.size > EXPIRY_KEY_BYTES_MAX ||
	    entry->sequence > rebuild->missed_until ||
	    (is_due && !was_missed(rebuild, entry)))
		return STATUS_OK;
	if (rebuild->slots != NULL &&
	    !slot_set_has(rebuild->slots, key_slot(entry->key)))
		return STATUS_OK;
	if (expiry_index_find(index, rebuild->database, entry->key, &known_ms,
		err) != STATUS_OK)
		return err->code;
	if (known_ms == entry->deadline_ms)
		return STATUS_OK;
	if (is_due)
		expiry_index_report(index, rebuild->database, entry->key);
	expiry_index_change(index, rebuild->database, entry->key, known_ms,
	    is_due ? 0 : entry->deadline_ms);
	return STATUS_OK;
}

static enum status
check_page(struct expiry_rebuild *rebuild, struct error *err)
{
	const struct key_range by_key = expiry_index_by_key();
	const struct expiry_scan scan = {
	    .database = SYSTEM_DATABASE,
	    .resume = &rebuild->resume,
	    .end = by_key.end,
	    .on_entry = check_entry,
	    .context = rebuild,
	};

	if (buffer_size(&rebuild->resume) == 0)
		buffer_append_slice(&rebuild->resume, by_key.start);
	return expiry_index_scan(rebuild->index, &scan, err);
}

static enum status
index_page(struct expiry_rebuild *rebuild, struct error *err)
{
	const struct expiry_scan scan = {
	    .database = rebuild->database,
	    .resume = &rebuild->resume,
	    .sequence = rebuild->followed_sequence,
	    .since_ms = rebuild->since_ms,
	    .on_entry = index_entry,
	    .context = rebuild,
	};

	check_for_loss(rebuild);
	return expiry_index_scan(rebuild->index, &scan, err);
}

enum status
expiry_rebuild_continue(
    struct expiry_rebuild *rebuild, bool *is_done, struct error *err)
{
	/* A database that adds nothing needs no round of its own. */
	do {
		enum status status = rebuild->is_checked
		    ? index_page(rebuild, err)
		    : check_page(rebuild, err);

		if (status != STATUS_OK || buffer_size(&rebuild->resume) > 0)
			return status;
		rebuild->database += rebuild->is_checked;
		rebuild->is_checked = true;
		*is_done = rebuild->database == rebuild->database_count;
	} while (!*is_done && rebuild->index->part_keys == 0);
	if (*is_done && rebuild->is_lossy)
		expiry_index_announce_gap(rebuild->index);
	return STATUS_OK;
}

#include "frontend/core/store/entity_tags.h"

#include "common/engine/command/command.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/types/hash_fields.h"
#include "common/engine/reader/buckets.h"
#include "common/engine/reader/key_reader.h"

void
entity_tags_deinit(struct entity_tags *tags)
{
	buffer_deinit(&tags->value);
}

/*
 * A store whose keys leave no room for the mark of key_space.h has only
 * strings, and compares only sequences. A view from before a store's first
 * write also lacks the mark.
 */
static bool
may_have_hashes(struct view_reader *reader)
{
	struct error ignored;

	return view_reader_spaces(reader).mark_bytes > 0 ||
	    (view_reader_refresh(reader, &ignored) == STATUS_OK &&
		view_reader_spaces(reader).mark_bytes > 0);
}

enum status
entity_tags_read(struct entity_tags *tags, struct slice *value,
    uint64_t *sequence, struct error *err)
{
	struct key_reader keys = {.view = tags->reader};
	struct buckets buckets = {
	    .context = &keys, .get = key_reader_get_elements};
	const struct tree_nodes nodes = {
	    .context = &buckets, .get = buckets_get_node};
	enum status status;
	uint64_t now_ms;

	if (!hash_has_deadlines(VALUE_HASH, *value))
		return STATUS_OK;
	now_ms = view_reader_field_time(keys.view);
	if (!hash_has_expired_field(*value, now_ms))
		return STATUS_OK;
	if (large_open(*value, &buckets.large)) {
		buffer_clear(&tags->value, 0);
		buffer_append_slice(&tags->value, *value);
		*value = buffer_slice(&tags->value);
	}
	status = hash_tag(*value, &nodes, now_ms, sequence, err);
	key_reader_deinit(&keys);
	return status;
}

void
entity_tags_require(const struct entity_tags *tags, struct command *command)
{
	if ((command->flags & COMMAND_IF_SEQUENCE) == 0)
		return;
	/* No key has so large a tag, and none has the sequence 0. */
	if (command->sequence >= SEQUENCE_IS_TAG)
		command->sequence = 0;
	else if (may_have_hashes(tags->reader))
		command->sequence |= SEQUENCE_IS_TAG;
}

#include "common/engine/apply/moves/move_piece.h"

#include "common/base/arena_mark.h"
#include "common/codec/checksum.h"
#include "common/codec/integer.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/hash_fields.h"
#include "common/engine/types/opaque.h"
#include "common/engine/apply/collections/field_schedule.h"
#include "common/engine/apply/collections/large_entries.h"
#include "common/engine/apply/collections/large_value.h"
#include "common/engine/apply/write_set.h"

/* No sequence has this bit, so no other command makes such a version. */
#define IMPORTED_VERSION (UINT64_C(1) << 63)

#define NAME_PREFIX_BYTES (sizeof(MOVE_VERSION_KEY_PREFIX) - 1)

/* What this store has made of a version of the source. */
struct mapping {
	uint64_t source_version;
	uint64_t version; /* 0: nothing yet */
	uint64_t due_ms;
};

struct writer {
	struct step step; /* with the key of the current entry */
	const struct move_step *piece;
	const struct slot_set *slots;
	struct mapping mapping; /* the last one used */
	unsigned version_count; /* that the piece has introduced */
	bool is_valid;
};

/* The name has the move's id, so a mapping that is left over does no harm. */
static struct slice
mapping_name(const struct writer *writer, uint64_t source_version)
{
	const size_t size = NAME_PREFIX_BYTES + 3 * sizeof(uint64_t);
	uint8_t *name = arena_new(writer->step.memory, size);
	uint8_t *numbers = name + NAME_PREFIX_BYTES;

	memcpy(name, MOVE_VERSION_KEY_PREFIX, NAME_PREFIX_BYTES);
	u64_store(numbers, writer->piece->id.instance_id);
	u64_store(numbers + sizeof(uint64_t), writer->piece->id.sequence);
	u64_store(numbers + 2 * sizeof(uint64_t), source_version);
	return slice_of(name, size);
}

static enum status
find_mapping(struct writer *writer, uint64_t source_version, struct error *err)
{
	struct mapping *mapping = &writer->mapping;
	struct entry entry;

	if (mapping->source_version == source_version)
		return STATUS_OK;
	if (move_entry_find(&writer->step, mapping_name(writer, source_version),
		&entry, err) != STATUS_OK)
		return err->code;
	mapping->source_version = source_version;
	if (!u64_take(&entry.value, &mapping->version) ||
	    !u64_take(&entry.value, &mapping->due_ms))
		mapping->version = 0;
	return STATUS_OK;
}

/* R12. Also makes the entry's key the owner. */
static void
add_mapping(struct writer *writer)
{
	struct mapping *mapping = &writer->mapping;
	uint8_t value[2 * sizeof(uint64_t)];

	mapping->version = IMPORTED_VERSION |
	    writer->step.sequence << MOVE_PIECE_VERSION_BITS |
	    writer->version_count;
	writer->is_valid = writer->version_count++ < MOVE_PIECE_VERSIONS_MAX;
	mapping->due_ms =
	    large_entry_put_version(&writer->step, mapping->version);
	u64_store(value, mapping->version);
	u64_store(value + sizeof(uint64_t), mapping->due_ms);
	move_entry_put(&writer->step,
	    mapping_name(writer, mapping->source_version),
	    slice_of(value, sizeof(value)));
}

/*
 * Commands choose their code by the type of an entry, and trust that its value
 * has that type. Metadata must leave room for its numbers to grow.
 */
static bool
is_well_formed(const struct move_entry *entry)
{
	struct packed packed;
	struct large large;

	if (!value_type_has_header(entry->type) ||
	    opaque_is_inline(entry->type, entry->value))
		return true;
	if (large_open(entry->value, &large))
		return large.type == entry->type && large.version != 0 &&
		    entry->value.size <= ELEMENT_BYTES_MAX;
	return packed_open(entry->value, &packed) &&
	    value_type_stored(packed.type) == entry->type;
}

/* Replaces the metadata of a large value by that of this store. */
static enum status
rebase(struct writer *writer, struct slice *value, struct error *err)
{
	struct step *step = &writer->step;
	const struct mapping *mapping = &writer->mapping;
	struct large large;

	if (!large_open(*value, &large))
		return STATUS_OK;
	if (find_mapping(writer, large.version, err) != STATUS_OK)
		return err->code;
	if (mapping->version == 0)
		add_mapping(writer);
	else
		large_entry_put_owner(step, mapping->version);
	/* The key keeps its parts. */
	if (step->version == mapping->version)
		step->version = 0;
	large_rebase(&large, mapping->version, mapping->due_ms, step->sequence);
	*value = large_head(&large,
	    arena_new(write_set_memory(step->evaluation->writes),
		large_head_bytes_max(&large)));
	return STATUS_OK;
}

static uint64_t
field_due_ms(enum value_type type, struct slice value)
{
	return hash_has_deadlines(type, value) ? hash_first_deadline(value) : 0;
}

/* R21: a hash counts even if all its fields have expired. */
static enum status
find_old_value(struct writer *writer, struct error *err)
{
	struct step *step = &writer->step;
	bool is_present = false;
	struct entry old;
	bool lasts;

	step->version = step->field_due_ms = 0;
	/* The first round finds the slots empty, and visits each key once. */
	if (writer->piece->kind == SLOTS_PIECE &&
	    writer->piece->after.floor == 0)
		return STATUS_OK;
	if (step_find_hashed(step->evaluation, step->command.key, step->hash,
		&old, &is_present, &lasts, err) != STATUS_OK)
		return err->code;
	if (is_present && value_type_has_header(old.type)) {
		step->version = large_version(old.value);
		step->field_due_ms = field_due_ms(old.type, old.value);
	}
	return STATUS_OK;
}

/* Writes even an expired entry: the clock of this store may be ahead. */
static enum status
write_key(struct writer *writer, const struct move_entry *in, struct error *err)
{
	struct step *step = &writer->step;
	struct entry entry = {.value = in->value,
	    .sequence = step->sequence,
	    .deadline_ms = in->deadline_ms,
	    .kind = in->is_tombstone ? ENTRY_TOMBSTONE : ENTRY_PUT,
	    .type = in->type};

	writer->is_valid = is_well_formed(in) &&
	    slot_set_has(writer->slots, key_slot(in->key)) &&
	    key_space_place(
		step->evaluation->spaces, 0, in->key, step->memory, &entry.key);
	if (!writer->is_valid)
		return STATUS_OK;
	step->command.key = entry.key;
	step->hash = hash64(entry.key);
	if (find_old_value(writer, err) != STATUS_OK ||
	    (value_type_has_header(in->type) &&
		rebase(writer, &entry.value, err) != STATUS_OK))
		return err->code;
	large_value_leave(step);
	field_schedule_add(step, field_due_ms(entry.type, entry.value));
	write_set_put(step->evaluation->writes, &entry, step->hash);
	return STATUS_OK;
}

static enum status
write_part(
    struct writer *writer, const struct move_entry *in, struct error *err)
{
	const struct step *step = &writer->step;
	struct slice key;

	if (find_mapping(writer, in->version, err) != STATUS_OK)
		return err->code;
	writer->is_valid = writer->mapping.version != 0;
	if (!writer->is_valid)
		return STATUS_OK;
	key = large_entry_place(
	    step, large_bucket_key(writer->mapping.version, in->part));
	if (in->is_tombstone)
		large_entry_delete(step, key);
	else
		large_entry_put(step, key, in->type, in->value);
	return STATUS_OK;
}

enum status
move_piece_write(const struct step *step, const struct move_step *piece,
    const struct slot_set *slots, bool *is_valid, struct error *err)
{
	const struct arena_mark mark = arena_mark(step->memory);
	struct writer writer = {
	    .step = *step, .piece = piece, .slots = slots, .is_valid = true};
	struct slice rest = piece->entries;
	enum status status = STATUS_OK;
	struct move_entry entry;

	writer.step.command.database = 0;
	while (status == STATUS_OK && writer.is_valid && rest.size > 0) {
		if (!move_entry_decode(&rest, &entry) ||
		    (piece->kind == SLOTS_PURGE &&
			(!entry.is_tombstone || entry.key.size == 0)))
			writer.is_valid = false;
		else if (entry.key.size > 0)
			status = write_key(&writer, &entry, err);
		else
			status = write_part(&writer, &entry, err);
		arena_rewind(step->memory, &mark);
	}
	*is_valid = writer.is_valid;
	return status;
}

void
move_piece_forget_versions(const struct step *step)
{
	const struct range_tombstone range = {
	    move_entry_place(step, slice_of_string(MOVE_VERSION_KEY_PREFIX)),
	    move_entry_place(step, slice_of_string(MOVE_VERSION_KEYS_END)),
	    step->sequence};

	/* Otherwise the end of the next import deletes it. */
	if (large_value_has_range(step->evaluation))
		write_set_add_range(step->evaluation->writes, &range);
}

#include "common/engine/apply/collections/inline_value.h"

#include "common/engine/apply/apply_store.h"
#include "common/engine/apply/write_set_private.h"

struct slice
inline_value_edit(const struct step *step, const struct row_edit *edit)
{
	struct write_set *set = step->evaluation->writes;
	struct cell *cell = step->cell;
	struct packed old;

	if (cell == NULL ||
	    !packed_open(node_buffer_slice(&cell->state.value), &old) ||
	    old.elements.data != edit->row.data)
		return row_edit_copy(edit, step->memory);
	cell_save(set, cell);
	/* The write of the key corrects the count. */
	return node_pool_edit(&set->pool, &cell->state.value,
	    row_header_packed(old.type, old.count), edit);
}

/* Returns true if a version has a reader even if the key is written again. */
static bool
keeps_versions(const struct apply_store *store, enum value_type type)
{
	if (store->hold != NULL)
		return false;
	return !value_type_is_ordered(type) ||
	    (store->pass != NULL && !store->ignores_passed_values);
}

static void
write_copy(const struct step *step, const struct inline_value *value,
    uint64_t deadline_ms)
{
	struct write_set *set = step->evaluation->writes;
	const struct entry entry = {.key = step->command.key,
	    .value = row_edit_pack(
		value->edit, value->encoding, value->count, &set->pool.memory),
	    .sequence = step->sequence,
	    .deadline_ms = deadline_ms,
	    .kind = ENTRY_PUT,
	    .type = value_type_stored(value->encoding)};

	if (value_type_is_ordered(entry.type))
		write_set_put(set, &entry, step->hash);
	else
		write_set_add(set, &entry, step->hash);
}

void
inline_value_write(const struct step *step, const struct inline_value *value,
    uint64_t deadline_ms)
{
	struct write_set *set = step->evaluation->writes;
	struct cell *cell = step->cell;
	struct row_header header;

	if (keeps_versions(step->evaluation->store, value->encoding)) {
		write_copy(step, value, deadline_ms);
		return;
	}
	if (cell == NULL)
		cell = cell_find_or_add(set, step->command.key, step->hash);
	cell_describe(cell, cell_write(set, cell, step->sequence), ENTRY_PUT,
	    value_type_stored(value->encoding), deadline_ms);
	header = row_header_packed(value->encoding, value->count);
	/* Most keys are written once, and need no room to grow. */
	if (step->cell == NULL)
		(void)node_pool_rewrite(
		    &set->pool, &cell->state.value, header, value->edit, 0);
	else
		(void)node_pool_edit(
		    &set->pool, &cell->state.value, header, value->edit);
}

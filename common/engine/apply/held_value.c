#include "common/engine/apply/held_value.h"

#include "common/engine/apply/apply_store.h"
#include "common/engine/apply/write_set_private.h"

struct slice
held_value_bytes(const struct cell *cell)
{
	return node_buffer_slice(&cell->state.value);
}

const struct large *
held_value_head(const struct cell *cell)
{
	return cell->state.needs_encoding ? cell_head(cell) : NULL;
}

void
held_value_encode(struct write_set *set, struct cell *cell)
{
	if (!cell->state.needs_encoding)
		return;
	cell_encode(set, cell);
	write_set_commit(set);
}

static void
emit_write(
    const struct write *write, bool is_last, const struct apply_store *store)
{
	struct cell *cell = write->cell;
	struct cell_state *state = &cell->state;
	bool was_held = state->is_held;
	struct entry entry;

	/* Other values are borrowed, possibly from the batch. */
	state->is_held =
	    is_last && (state->needs_encoding || state->value.capacity > 0);
	if (is_last)
		state->write = NO_WRITE;
	/* Nothing but its bytes changes in a node or a bucket. */
	if (was_held && state->is_held && cell->version != 0)
		return;
	write_to_entry(
	    write, slice_of(write->value, write->value_size), &entry);
	if (state->is_held)
		store->hold(store->context, &entry, cell);
	else
		store->put(store->context, &entry, cell->hash);
}

void
held_values_emit(struct write_set *set, const struct apply_store *store)
{
	const struct range_tombstone *range = set->ranges;

	for (size_t i = 0; i < set->count; i++) {
		const struct write *write = &set->writes[i];

		if (write->cell == NULL)
			store->delete_range(store->context, range++);
		else if (!write->is_passed)
			emit_write(write, write->cell->state.write == i, store);
	}
	set->count = set->kept = 0;
	write_set_commit(set);
}

bool
held_values_are_full(const struct write_set *set, size_t bytes_max)
{
	return set->range_count > 0 ||
	    set->pool.memory.size_bytes > bytes_max ||
	    set->pool.epoch > INT32_MAX;
}

#include "common/engine/apply/collections/large_nodes.h"

#include "common/base/check.h"
#include "common/codec/checksum.h"
#include "common/engine/apply/apply_store.h"
#include "common/engine/apply/copy_budget.h"
#include "common/engine/apply/collections/inline_value.h"
#include "common/engine/apply/collections/open_head.h"
#include "common/engine/apply/write_set_private.h"

/*
 * A write set of this size copies a part only to change it, so a command that
 * searches a long list needs no memory for it.
 */
#define LOADED_BYTES_MAX (4u << 20)

/* Room for the edit that usually follows the lookup. */
#define SPARE_BYTES 48u

#define READS_PER_REPORT 1024u

/* Hashing or copying a part of this size takes longer than a report. */
#define REPORTED_BYTES_MIN (64u << 10)

#define PART_KEY_BYTES_MAX (KEY_MARK_BYTES_MAX + 1 + LARGE_KEY_BYTES_MAX)

/* The result of a lookup. */
struct found_part {
	struct slice value;
	bool is_present;
	bool lasts; /* it is not borrowed from the store */
};

/* Finding parts */

static __attribute__((noinline)) void
find_prefix(const struct evaluation *evaluation)
{
	struct write_set *set = evaluation->writes;
	struct slice key;

	CHECK(key_space_place(evaluation->spaces, ELEMENTS_DATABASE,
	    slice_of("", 1), &set->pool.memory, &key));
	set->prefix_size = key.size - 1;
	CHECK(set->prefix_size <= sizeof(set->prefix));
	memcpy(set->prefix, key.data, set->prefix_size);
}

static struct apply_key
key_of(const struct evaluation *evaluation, struct part_id part,
    uint8_t bytes[PART_KEY_BYTES_MAX])
{
	const struct write_set *set = evaluation->writes;
	const struct large_key key =
	    large_bucket_key(part.version, part.number);
	struct slice stored;

	if (UNLIKELY(set->prefix_size == 0))
		find_prefix(evaluation);
	memcpy(bytes, set->prefix, set->prefix_size);
	memcpy(bytes + set->prefix_size, key.bytes, sizeof(key.bytes));
	stored = slice_of(bytes, set->prefix_size + key.size);
	return (struct apply_key){stored, hash64(stored), evaluation->now_ms};
}

static inline struct cell *
find_cached(struct write_set *set, struct part_id part)
{
	struct cell *cell = *part_cache_entry(set, part.version, part.number);

	return cell != NULL && cell->number == part.number &&
		cell->version == part.version
	    ? cell
	    : NULL;
}

static struct cell *
add_to_cache(struct write_set *set, struct cell *cell, struct part_id part)
{
	/* Only damaged metadata has that version. */
	if (part.version == 0)
		return cell;
	cell->version = part.version;
	cell->number = part.number;
	return *part_cache_entry(set, part.version, part.number) = cell;
}

static bool
has_room(const struct write_set *set)
{
	return set->pool.memory.size_bytes < LOADED_BYTES_MAX;
}

static enum status
load(const struct evaluation *evaluation, struct part_id part,
    const struct apply_key *key, struct found_part *out, struct error *err)
{
	const struct apply_store *store = evaluation->store;
	struct write_set *set = evaluation->writes;
	struct entry entry;
	struct cell *cell;

	if (store->get(store->context, key, &entry, &out->is_present, err) !=
	    STATUS_OK)
		return err->code;
	out->value = out->is_present ? entry.value : SLICE_EMPTY;
	out->lasts = has_room(set) &&
	    out->value.size + SPARE_BYTES < NODE_UNITS_MAX * NODE_UNIT_BYTES;
	if (!out->lasts)
		return STATUS_OK;
	cell = add_to_cache(set, cell_add(set, key->key, key->hash), part);
	cell->state.is_present = out->is_present;
	node_pool_set(&set->pool, &cell->state.value, out->value, SPARE_BYTES);
	out->value = node_buffer_slice(&cell->state.value);
	return STATUS_OK;
}

static inline struct found_part
found_in(const struct cell *cell)
{
	return (struct found_part){node_buffer_slice(&cell->state.value),
	    cell->state.is_present, true};
}

static __attribute__((noinline)) enum status
look_up_by_key(const struct evaluation *evaluation, struct part_id part,
    struct found_part *out, struct error *err)
{
	struct write_set *set = evaluation->writes;
	uint8_t bytes[PART_KEY_BYTES_MAX];
	const struct apply_key key = key_of(evaluation, part, bytes);
	struct cell *cell = cell_find(set, key.key, key.hash);

	if (set->range_count > 0 && cell_cover(set, cell, key.key) != 0)
		*out = (struct found_part){.lasts = true};
	else if (cell != NULL)
		*out = found_in(add_to_cache(set, cell, part));
	else
		return load(evaluation, part, &key, out, err);
	return STATUS_OK;
}

static inline enum status
look_up(const struct evaluation *evaluation, struct part_id part,
    struct found_part *out, struct error *err)
{
	const struct cell *cell = find_cached(evaluation->writes, part);

	if (cell != NULL && LIKELY(evaluation->writes->range_count == 0))
		*out = found_in(cell);
	else if (look_up_by_key(evaluation, part, out, err) != STATUS_OK)
		return err->code;
	/* A batch can search the same loaded parts for a long time. */
	if (UNLIKELY(
		++evaluation->writes->part_read_count % READS_PER_REPORT == 0 ||
		out->value.size >= REPORTED_BYTES_MIN) &&
	    evaluation->store->report_progress != NULL)
		evaluation->store->report_progress();
	return STATUS_OK;
}

enum status
large_part_read(const struct evaluation *evaluation, struct part_id part,
    struct slice *out, struct error *err)
{
	struct found_part found;

	if (look_up(evaluation, part, &found, err) != STATUS_OK)
		return err->code;
	*out = slice_of(found.value.data, found.value.size);
	return STATUS_OK;
}

void
large_parts_load(const struct evaluation *evaluation,
    const struct part_id *parts, size_t count)
{
	const struct apply_store *store = evaluation->store;
	struct write_set *set = evaluation->writes;
	uint8_t bytes[PARTS_LOAD_MAX][PART_KEY_BYTES_MAX];
	struct apply_key keys[PARTS_LOAD_MAX];
	struct part_id missing[PARTS_LOAD_MAX];
	size_t missing_count = 0;
	struct found_part found;
	struct error ignored;

	CHECK(count <= PARTS_LOAD_MAX);
	for (size_t i = 0; i < count; i++) {
		struct apply_key *key = &keys[missing_count];
		struct cell *cell;

		if (find_cached(set, parts[i]) != NULL)
			continue;
		*key = key_of(evaluation, parts[i], bytes[missing_count]);
		cell = cell_find(set, key->key, key->hash);
		if (cell != NULL)
			(void)add_to_cache(set, cell, parts[i]);
		else
			missing[missing_count++] = parts[i];
	}
	if (missing_count > 1)
		store->look_ahead(store->context, keys, missing_count);
	/* The list may have a part twice. */
	for (size_t i = 0; i < missing_count && has_room(set); i++)
		if (cell_find(set, keys[i].key, keys[i].hash) == NULL &&
		    load(evaluation, missing[i], &keys[i], &found, &ignored) !=
			STATUS_OK)
			return;
}

struct slice
large_part_peek(const struct evaluation *evaluation, struct part_id part)
{
	const struct cell *cell = find_cached(evaluation->writes, part);

	return cell != NULL ? found_in(cell).value : SLICE_EMPTY;
}

/* Writing parts */

static __attribute__((noinline)) struct cell *
cell_by_key(const struct evaluation *evaluation, struct part_id part)
{
	struct write_set *set = evaluation->writes;
	uint8_t bytes[PART_KEY_BYTES_MAX];
	const struct apply_key key = key_of(evaluation, part, bytes);

	return add_to_cache(
	    set, cell_find_or_add(set, key.key, key.hash), part);
}

static inline struct cell *
cell_of(const struct step *step, struct part_id part)
{
	struct cell *cell = find_cached(step->evaluation->writes, part);

	return cell != NULL ? cell : cell_by_key(step->evaluation, part);
}

/*
 * Returns true if an edit must leave the current version intact. Unlike the
 * copies that the pool really makes, this depends only on the log.
 */
static bool
needs_copy(const struct write_set *set, const struct cell *cell)
{
	return cell->state.write == NO_WRITE || cell_is_kept(set, cell) ||
	    (set->pool.transaction_epoch != 0 &&
		cell->state.write < set->transaction.count);
}

bool
large_part_is_group_copy(
    const struct evaluation *evaluation, struct part_id part)
{
	const struct write_set *set = evaluation->writes;
	uint8_t bytes[PART_KEY_BYTES_MAX];
	const struct apply_key key = key_of(evaluation, part, bytes);
	const struct cell *cell = cell_find(set, key.key, key.hash);

	return cell != NULL && !needs_copy(set, cell) &&
	    cell->state.write >= set->group.count;
}

static inline struct slice
edit_cell(const struct step *step, struct cell *cell, enum value_type type,
    struct row_header header, const struct row_edit *edit)
{
	struct write_set *set = step->evaluation->writes;
	size_t size = header.size + row_edit_size(edit);

	if (UNLIKELY(size >= COPY_COUNTED_BYTES_MIN) && needs_copy(set, cell))
		step->expansion->copied_bytes += size;
	cell_describe(
	    cell, cell_write(set, cell, step->sequence), ENTRY_PUT, type, 0);
	return node_pool_edit(&set->pool, &cell->state.value, header, edit);
}

static void
replace_cell(const struct step *step, struct cell *cell, enum entry_kind kind,
    enum value_type type, struct slice value)
{
	struct write_set *set = step->evaluation->writes;

	if (value.size >= COPY_COUNTED_BYTES_MIN)
		step->expansion->copied_bytes += value.size;
	cell_describe(
	    cell, cell_write(set, cell, step->sequence), kind, type, 0);
	node_pool_set(&set->pool, &cell->state.value, value, 0);
}

void
large_part_edit(const struct step *step, struct part_id part,
    enum value_type type, struct row_header header, const struct row_edit *edit)
{
	(void)edit_cell(step, cell_of(step, part), type, header, edit);
}

void
large_part_put(const struct step *step, struct part_id part,
    enum value_type type, struct slice value)
{
	replace_cell(step, cell_of(step, part), ENTRY_PUT, type, value);
}

void
large_part_delete(const struct step *step, struct part_id part)
{
	replace_cell(step, cell_of(step, part), ENTRY_TOMBSTONE, VALUE_STRING,
	    SLICE_EMPTY);
}

/* The nodes of a tree */

static inline enum status
find_node(struct large_nodes *nodes, uint32_t number, struct found_part *out,
    struct error *err)
{
	if (look_up(nodes->step->evaluation,
		part_of_node(nodes->large->version, number), out,
		err) != STATUS_OK) {
		nodes->has_failed = true;
		return err->code;
	}
	return LIKELY(out->is_present)
	    ? STATUS_OK
	    : error_set(
		  err, STATUS_CORRUPT, "some elements of the value are lost");
}

static enum status
get_node(void *context, uint32_t number, struct slice *out, struct error *err)
{
	struct found_part found;

	if (find_node(context, number, &found, err) != STATUS_OK)
		return err->code;
	*out = slice_of(found.value.data, found.value.size);
	return STATUS_OK;
}

static enum status
hold_node(void *context, uint32_t number, struct slice *out, struct error *err)
{
	struct large_nodes *nodes = context;
	struct found_part found;

	if (find_node(nodes, number, &found, err) != STATUS_OK)
		return err->code;
	*out = found.lasts ? found.value
			   : arena_dup(nodes->step->memory, found.value);
	return STATUS_OK;
}

/* Returns the cell of a node that gets this size, and charges the bytes. */
static inline struct cell *
charge_node(struct large_nodes *nodes, uint32_t number, size_t size)
{
	const struct step *step = nodes->step;
	const struct write *writes = step->evaluation->writes->writes;
	struct cell *cell =
	    cell_of(step, part_of_node(nodes->large->version, number));
	const struct cell_state *state = &cell->state;

	nodes->has_written = true;
	nodes->has_oversize |= size > VALUE_BYTES_MAX;
	if (nodes->counts_once && state->write != NO_WRITE &&
	    writes[state->write].sequence == step->sequence)
		size = size > state->value.size ? size - state->value.size : 0;
	if (nodes->result != NULL && *nodes->result == GROUP_APPLIED)
		*nodes->result = step_expand(step, size);
	return cell;
}

static struct slice
edit_node(void *context, uint32_t number, struct row_header header,
    const struct row_edit *edit)
{
	struct large_nodes *nodes = context;

	return edit_cell(nodes->step,
	    charge_node(nodes, number, header.size + row_edit_size(edit)),
	    nodes->type, header, edit);
}

static struct slice
edit_row(void *context, enum tree_row row, const struct row_edit *edit)
{
	const struct large_nodes *nodes = context;

	return nodes->step->head != NULL
	    ? open_head_edit(nodes->step, row, edit)
	    : inline_value_edit(nodes->step, edit);
}

static void
put_node(void *context, uint32_t number, struct slice node)
{
	struct large_nodes *nodes = context;

	replace_cell(nodes->step, charge_node(nodes, number, node.size),
	    ENTRY_PUT, nodes->type, node);
}

static void
remove_node(void *context, uint32_t number)
{
	const struct large_nodes *nodes = context;

	large_part_delete(
	    nodes->step, part_of_node(nodes->large->version, number));
}

const struct tree_editor large_nodes_editor = {hold_node, edit_node, edit_row};

void
large_nodes_init(struct large_nodes *nodes, const struct step *step,
    const struct large *large, enum value_type type)
{
	*nodes = (struct large_nodes){
	    .nodes = {nodes, get_node, put_node, remove_node},
	    .step = step,
	    .large = large,
	    .type = type};
}

bool
large_nodes_measure(const struct large_nodes *nodes)
{
	const struct step *step = nodes->step;
	uint8_t *head =
	    arena_new(step->memory, large_head_bytes_max(nodes->large));

	for (const struct cell *cell = step->evaluation->writes->newest;
	     cell != NULL; cell = cell->older)
		if (cell->version == nodes->large->version &&
		    cell->state.value.size > VALUE_BYTES_MAX)
			return false;
	return large_head(nodes->large, head).size <= VALUE_BYTES_MAX;
}

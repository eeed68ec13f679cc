#include "frontend/redis/commands/replies/resp_ranges.h"

#include "common/base/arithmetic.h"
#include "common/base/rng.h"
#include "common/engine/reader/value_view.h"
#include "frontend/redis/commands/replies/resp_deferred.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "common/protocols/resp/resp_writer.h"

/* A step charges these to its budget, in addition to the elements' bytes. */
#define ELEMENT_COST_BYTES 16u
#define BUCKET_COST_BYTES 128u

/* A range is read ahead from the disk in this many strides of this size. */
#define PREFETCH_STRIDES 32u
#define PREFETCH_STRIDE_BYTES (16u << 10)
#define PREFETCH_PICKS 256u

enum cursor_kind {
	CURSOR_RANGE,
	CURSOR_SAMPLE,
	CURSOR_PICKS,
};

/* The elements that a reply still needs. A plain value. */
struct cursor {
	enum cursor_kind kind;
	resp_element_writer *write;
	unsigned protocol;
	uint64_t wanted; /* elements that remain to be written */
	struct tree_range range; /* RANGE */
	uint64_t bucket; /* SAMPLE: the next one */
	uint64_t unseen; /* SAMPLE: elements from that bucket on */
	struct rng rng;
};

/* One step of a cursor over an opened collection. */
struct step {
	struct cursor *cursor;
	const struct value_view *view;
	const struct tree *tree; /* RANGE */
	struct buffer *out;
	size_t budget_bytes;
};

struct cursor_part {
	struct resp_part part; /* first */
	struct cursor cursor;
};

/* Elements */

void
resp_write_member(
    struct buffer *out, unsigned protocol, const struct element *element)
{
	resp_write_bulk(out, element->member);
}

void
resp_write_value(
    struct buffer *out, unsigned protocol, const struct element *element)
{
	resp_write_bulk(out, element->value);
}

void
resp_write_field(
    struct buffer *out, unsigned protocol, const struct element *element)
{
	resp_write_bulk(out, element->member);
	resp_write_bulk(out, element->value);
}

void
resp_write_field_pair(
    struct buffer *out, unsigned protocol, const struct element *element)
{
	if (protocol == 3)
		resp_write_array(out, 2);
	resp_write_field(out, protocol, element);
}

void
resp_write_score_pair(
    struct buffer *out, unsigned protocol, const struct element *element)
{
	if (protocol == 3)
		resp_write_array(out, 2);
	resp_write_bulk(out, element->member);
	resp_write_double(out, protocol, score_load(element->value));
}

/* Steps */

static void
charge(struct step *step, size_t bytes)
{
	step->budget_bytes -=
	    bytes < step->budget_bytes ? bytes : step->budget_bytes;
}

static void
write_element(struct step *step, const struct element *element)
{
	struct cursor *cursor = step->cursor;

	cursor->write(step->out, cursor->protocol, element);
	cursor->wanted--;
}

static size_t
element_cost(const struct element *element)
{
	return element->member.size + element->value.size + ELEMENT_COST_BYTES;
}

enum status
resp_fail_lost(struct error *err)
{
	return error_set(
	    err, STATUS_CORRUPT, "some elements of the value are lost");
}

static bool
visit_element(void *context, uint64_t rank, const struct element *element)
{
	struct step *step = context;

	write_element(step, element);
	charge(step, element_cost(element));
	return step->budget_bytes > 0 && step->cursor->wanted > 0;
}

/* Returns the rest of the range, after the next `skipped` elements. */
static struct tree_range
remaining_range(const struct cursor *cursor, uint64_t skipped)
{
	struct tree_range range = cursor->range;

	if (range.is_backwards)
		range.end = range.from + (cursor->wanted - skipped);
	else
		range.from = range.end - (cursor->wanted - skipped);
	return range;
}

static bool
stop_visit(void *context, uint64_t rank, const struct element *element)
{
	return false;
}

/*
 * A visit that misses a node requests only that node's siblings from the disk.
 * Visits that start further ahead add more nodes to the same wait.
 */
static void
prefetch_range(const struct step *step)
{
	const struct value_view *view = step->view;
	uint64_t stride =
	    1 + PREFETCH_STRIDE_BYTES / (1 + view->bytes / view->count);
	struct error ignored;

	for (uint64_t i = 1;
	     i <= PREFETCH_STRIDES && i * stride < step->cursor->wanted; i++) {
		struct tree_range range =
		    remaining_range(step->cursor, i * stride);

		(void)!tree_visit(
		    step->tree, &range, stop_visit, NULL, &ignored);
	}
}

static enum status
step_range(struct step *step, struct error *err)
{
	struct tree_range range = remaining_range(step->cursor, 0);

	if (tree_visit(step->tree, &range, visit_element, step, err) !=
	    STATUS_OK) {
		if (err->code == STATUS_COLD)
			prefetch_range(step);
		return err->code;
	}
	return step->budget_bytes > 0 && step->cursor->wanted > 0
	    ? resp_fail_lost(err)
	    : STATUS_OK;
}

/* Selection sampling: every subset of the wanted size is equally likely. */
static void
sample_page(struct step *step, struct value_page *page)
{
	struct cursor *cursor = step->cursor;
	struct element element;

	for (; cursor->wanted > 0 && value_page_next(page, &element);
	     cursor->unseen--) {
		if (cursor->wanted == cursor->unseen ||
		    rng_below(&cursor->rng, cursor->unseen) < cursor->wanted)
			write_element(step, &element);
		charge(step, element_cost(&element));
	}
}

static enum status
step_sample(struct step *step, struct error *err)
{
	struct cursor *cursor = step->cursor;
	struct buffer memory = {0};
	struct page_request request = {
	    .count_max = PAGE_FIELDS_MAX, .memory = &memory};
	enum status status = STATUS_OK;

	while (cursor->wanted > 0 && step->budget_bytes > 0) {
		struct value_page page;

		request.cursor = (uint32_t)cursor->bucket;
		request.bytes_max =
		    u64_min(step->budget_bytes, PAGE_FIELD_BYTES_MAX);
		status = cursor->bucket > UINT32_MAX
		    ? resp_fail_lost(err)
		    : value_view_page(step->view, &request, &page, err);
		if (status != STATUS_OK)
			break;
		sample_page(step, &page);
		charge(step, (size_t)page.lookups * BUCKET_COST_BYTES);
		cursor->bucket = page.next;
	}
	if (status == STATUS_COLD)
		value_view_prefetch(step->view, request.cursor);
	buffer_deinit(&memory);
	return status;
}

/* Adds the pages of the next picks to the same wait for the disk. */
static void
prefetch_picks(const struct step *step)
{
	struct rng seeds = step->cursor->rng;
	struct value_pick pick;
	struct error ignored;

	for (uint64_t i = u64_min(step->cursor->wanted, PREFETCH_PICKS); i > 0;
	     i--) {
		struct rng own = rng_split(&seeds);

		(void)!value_view_pick(step->view, &own, &pick, &ignored);
	}
}

static enum status
step_picks(struct step *step, struct error *err)
{
	struct cursor *cursor = step->cursor;

	while (cursor->wanted > 0 && step->budget_bytes > 0) {
		/* After a wait for the disk, the same pick is repeated. */
		struct rng rng = cursor->rng;
		struct rng own = rng_split(&rng);
		struct value_pick pick;

		if (value_view_pick(step->view, &own, &pick, err) !=
		    STATUS_OK) {
			if (err->code == STATUS_COLD)
				prefetch_picks(step);
			return err->code;
		}
		if (!pick.is_found)
			return resp_fail_lost(err);
		cursor->rng = rng;
		write_element(step, &pick.element);
		charge(step,
		    element_cost(&pick.element) +
			pick.lookups * BUCKET_COST_BYTES);
	}
	return STATUS_OK;
}

/* Writes elements until the budget is spent, or none is wanted. */
static enum status
run_step(struct step *step, size_t budget_bytes, struct error *err)
{
	step->budget_bytes = budget_bytes;
	if (step->cursor->wanted == 0 || budget_bytes == 0)
		return STATUS_OK;
	if (step->cursor->kind == CURSOR_RANGE)
		return step_range(step, err);
	return step->cursor->kind == CURSOR_SAMPLE ? step_sample(step, err)
						   : step_picks(step, err);
}

/* Deferred replies */

static enum status
step_part(struct resp_part *part, const struct tcp_store *store,
    struct buffer *out, bool *is_end, struct error *err)
{
	struct cursor *cursor = &((struct cursor_part *)part)->cursor;
	struct value_tree value;
	struct step step = {cursor, &value.view, &value.tree, out, 0};
	uint64_t bucket = cursor->bucket;

	if (resp_part_open(part, store, &value.view, err) != STATUS_OK)
		return err->code;
	if (cursor->kind == CURSOR_RANGE)
		(void)value_tree_open(&value);
	if (run_step(&step, REPLY_CHUNK_BYTES, err) != STATUS_OK) {
		/* Pages without a wanted element are progress too. */
		part->source.progress += cursor->bucket != bucket;
		return err->code;
	}
	*is_end = cursor->wanted == 0;
	return STATUS_OK;
}

static void
defer_cursor(struct resp_call *call, uint32_t index, const struct step *step)
{
	const struct resp_part_options options = {
	    .size = sizeof(struct cursor_part),
	    .step = step_part,
	    .key = call->arguments[index]};
	struct cursor_part *part = resp_defer(call, &options);

	part->cursor = *step->cursor;
	part->part.source.stream.expected_bytes = step->view->bytes /
	    u64_max(step->view->count, 1) * step->cursor->wanted;
}

/* Replies that are built in memory */

/* A script can read more than it can return, but not of a hash or a set. */
static size_t
reply_bytes_max(const struct resp_call *call, const struct step *step)
{
	bool is_transaction = resp_runs_with_scripts(call) && !call->is_script;
	bool is_over = step->cursor->kind != CURSOR_RANGE &&
	    step->view->bytes > RESP_REPLY_BYTES_MAX;

	return is_transaction || is_over ? RESP_REPLY_BYTES_MAX
					 : RESP_COLLECTED_BYTES_MAX;
}

/*
 * Runs the remaining steps. Fails if the reply, which has `bytes` so far, grows
 * beyond `bytes_max`. Unless `keeps_output`, only the size is checked.
 */
static enum status
run_all_steps(struct step *step, size_t bytes, size_t bytes_max,
    bool keeps_output, struct error *err)
{
	while (step->cursor->wanted > 0) {
		size_t before = buffer_size(step->out);

		if (run_step(step, REPLY_CHUNK_BYTES, err) != STATUS_OK)
			return err->code;
		bytes += buffer_size(step->out) - before;
		if (!keeps_output)
			step->out->end = step->out->start + before;
		if (bytes > bytes_max)
			return error_set(err, STATUS_INVALID,
			    "the reply would have over %zu bytes, the limit in "
			    "a script or a transaction with writes; send the "
			    "command alone, or ask for fewer elements",
			    bytes_max);
	}
	return STATUS_OK;
}

static enum status
write_in_memory(const struct resp_call *call, struct step *step, size_t bytes,
    struct error *err)
{
	size_t bytes_max = reply_bytes_max(call, step);
	struct cursor start = *step->cursor;

	/* Only these can come near the limit, framing included. */
	if ((start.kind == CURSOR_PICKS || step->view->bytes > bytes_max / 4) &&
	    run_all_steps(step, bytes, bytes_max, false, err) != STATUS_OK)
		return err->code;
	*step->cursor = start;
	return run_all_steps(step, bytes, bytes_max, true, err);
}

/* Both kinds */

/* Returns true if the rest of the listing will need a further step. */
static bool
exceeds_step(const struct step *step)
{
	const struct value_view *view = step->view;

	return step->cursor->wanted >
	    step->budget_bytes / (1 + view->bytes / view->count);
}

static bool
write_listing(struct resp_call *call, const struct resp_listing *listing,
    struct step *step, bool is_large)
{
	size_t written = buffer_size(call->out) - listing->mark;
	size_t budget = resp_inline_bytes(call);
	struct error err;
	enum status status;

	step->cursor->write = listing->write;
	step->cursor->protocol = resp_protocol(call);
	step->out = call->out;
	/* The streams of one XREAD share the budget. */
	budget = written < budget ? budget - written : 0;
	status = run_step(step, is_large ? budget : SIZE_MAX, &err);
	written = buffer_size(call->out) - listing->mark;
	/* A deferred part continues after a miss, and does not start over. */
	if (status == STATUS_COLD && exceeds_step(step) && resp_can_defer(call))
		status = STATUS_OK;
	if (status == STATUS_OK)
		status = resp_check_collected(written, &err);
	if (status == STATUS_OK && step->cursor->wanted > 0) {
		if (resp_can_defer(call)) {
			defer_cursor(call, listing->index, step);
		} else if (call->may_move) {
			resp_take_back(call, listing->mark);
			call->moves = true;
			return false;
		} else {
			status = write_in_memory(call, step, written, &err);
		}
	}
	if (status == STATUS_OK)
		return true;
	resp_take_back(call, listing->mark);
	return resp_ordered_fail(call, listing->index, &err);
}

bool
resp_write_range(struct resp_call *call, const struct resp_listing *listing,
    const struct value_tree *value, const struct tree_range *range)
{
	struct cursor cursor = {.kind = CURSOR_RANGE,
	    .wanted = range->end - range->from,
	    .range = *range};
	struct step step = {
	    .cursor = &cursor, .view = &value->view, .tree = &value->tree};

	return write_listing(call, listing, &step, value->view.is_large);
}

bool
resp_write_sample(struct resp_call *call, const struct resp_listing *listing,
    const struct value_view *value, uint64_t count)
{
	struct cursor cursor = {.kind = CURSOR_SAMPLE,
	    .write = listing->write,
	    .protocol = resp_protocol(call),
	    .wanted = count,
	    .unseen = value->count};
	struct step step = {.cursor = &cursor, .view = value, .out = call->out};
	struct value_page page = value_view_only_page(value);

	if (count < value->count)
		cursor.rng = resp_draws_take(&call->session->draws);
	if (value->is_large)
		return write_listing(call, listing, &step, true);
	sample_page(&step, &page);
	return true;
}

bool
resp_write_picks(struct resp_call *call, const struct resp_listing *listing,
    const struct value_view *value, uint64_t count)
{
	struct cursor cursor = {.kind = CURSOR_PICKS, .wanted = count};
	struct step step = {.cursor = &cursor, .view = value};

	cursor.rng = resp_draws_take(&call->session->draws);
	return write_listing(call, listing, &step, true);
}

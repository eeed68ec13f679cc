#include "common/engine/lsm/view/view_history.h"

#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/engine/lsm/memtable/memtable_reader.h"
#include "common/engine/lsm/view/control.h"
#include "common/engine/lsm/view/view_private.h"
#include "common/engine/lsm/view/view_reader_private.h"
#include "common/os/bus_guard.h"

/* One view, and the sequences at which it shows the state of the store. */
struct span {
	struct view_reader *reader;
	uint64_t first;
	uint64_t last;
};

struct view_history {
	struct view_reader *current;
	uint64_t oldest; /* no earlier state is needed */
	struct span spans[VIEW_HISTORY_VIEWS_MAX]; /* oldest first */
	unsigned count;
	struct batch_time time; /* of the last read */
};

/* A load from the control block, whose page may be unreadable. */
struct load {
	const struct control *control;
	uint64_t sequence;
	uint64_t result;
	struct batch_time *time;
};

static enum status
load_flushed(void *context, struct error *err)
{
	struct load *load = context;

	load->result = control_flushed(load->control);
	return STATUS_OK;
}

static enum status
load_time(void *context, struct error *err)
{
	struct load *load = context;

	*load->time = control_time_at(load->control, load->sequence);
	return STATUS_OK;
}

/* Returns the oldest sequence whose state the reader's view has. */
static uint64_t
find_first(const struct view_reader *reader)
{
	struct load load = {.control = reader->control, .result = UINT64_MAX};
	struct error ignored;

	(void)!bus_guard_run(load_flushed, &load, &ignored);
	return u64_min(
	    u64_max(load.result, view_reader_horizon(reader).sequence),
	    view_reader_sequence(reader));
}

static void
remove_span(struct view_history *history, unsigned index)
{
	struct span *span = &history->spans[index];

	view_reader_close(span->reader);
	memmove(span, span + 1, (--history->count - index) * sizeof(*span));
}

/* Keeps the parts of the span's needed states from being recycled. */
static void
move_pin(const struct view_history *history, const struct span *span)
{
	if (span->reader->pin.memtable != NULL)
		memtable_pin_advance(&span->reader->pin, history->oldest);
}

static void
add_span(struct view_history *history)
{
	struct view_reader *current = history->current;
	const struct span span = {view_reader_pin(current), find_first(current),
	    view_reader_sequence(current)};

	for (size_t i = 0; i < current->view->description.memtable_count; i++)
		memtable_reader_use_shortcuts(current->view->memtables[i]);
	move_pin(history, &span);
	while (history->count > 0 &&
	    span.first <= u64_max(history->spans[history->count - 1].first,
			      history->oldest))
		remove_span(history, history->count - 1);
	/* A stalled owner most likely needs the oldest or the newest state. */
	if (history->count == VIEW_HISTORY_VIEWS_MAX)
		remove_span(history, 1);
	history->spans[history->count++] = span;
}

struct view_history *
view_history_create(struct view_reader *reader)
{
	struct view_history *history = mem_new(sizeof(*history));

	history->current = reader;
	history->oldest = view_reader_sequence(reader);
	control_lock_history(reader->control, history->oldest);
	add_span(history);
	return history;
}

void
view_history_close(struct view_history *history)
{
	if (history == NULL)
		return;
	while (history->count > 0)
		remove_span(history, history->count - 1);
	if (history->current->control != NULL)
		control_unlock_history(history->current->control);
	mem_free(history);
}

void
view_history_extend(struct view_history *history)
{
	const struct view_reader *current = history->current;
	struct span *newest = &history->spans[history->count - 1];

	if (!current->is_fresh)
		return;
	if (newest->reader->view == current->view &&
	    newest->reader->slots == current->slots &&
	    newest->reader->state.spaces == current->state.spaces)
		newest->last = view_reader_sequence(current);
	else
		add_span(history);
}

void
view_history_advance(struct view_history *history, uint64_t oldest)
{
	const struct view_reader *current = history->current;

	history->oldest = oldest;
	view_history_extend(history);
	while (history->count > 1 && history->spans[1].first <= oldest)
		remove_span(history, 0);
	for (unsigned i = 0; i < history->count; i++)
		move_pin(history, &history->spans[i]);
	/* After the pins: storaged looks for this lock first. */
	if (current->is_fresh)
		control_lock_history(
		    current->control, view_reader_sequence(current));
}

struct view_reader *
view_history_read_at(
    struct view_history *history, uint64_t sequence, uint64_t earliest_ms)
{
	struct load load = {
	    history->current->control, sequence, 0, &history->time};
	struct error ignored;

	for (unsigned i = history->count; i-- > 0;) {
		const struct span *span = &history->spans[i];

		if (sequence < span->first || sequence > span->last)
			continue;
		if (load.control != NULL &&
		    (sequence < history->time.first_sequence ||
			sequence > history->time.last_sequence))
			(void)!bus_guard_run(load_time, &load, &ignored);
		span->reader->state.published_sequence = sequence;
		span->reader->now_ms =
		    u64_max(history->time.clock_ms, earliest_ms);
		return span->reader;
	}
	return NULL;
}

/* The pin that a reader's refreshes take on a recycling memtable. */
#include "common/engine/lsm/view/view_reader_private.h"

void
view_reader_hold_pin(struct view_reader *reader)
{
	reader->is_pin_used = true;
	if (reader->pin.memtable != NULL)
		return;
	memtable_pin_take(
	    &reader->pin, reader->to_pin, reader->state.published_sequence);
	if (reader->on_pin != NULL)
		reader->on_pin(reader->on_pin_context);
}

void
view_reader_rest(struct view_reader *reader)
{
	memtable_pin_release(&reader->pin);
}

bool
view_reader_advance_pin(struct view_reader *reader)
{
	if (reader->pin.memtable != NULL && reader->is_pin_used)
		memtable_pin_advance(
		    &reader->pin, reader->state.published_sequence);
	else
		view_reader_rest(reader);
	reader->is_pin_used = false;
	return reader->pin.memtable != NULL;
}

void
view_reader_on_pin(
    struct view_reader *reader, void (*on_pin)(void *context), void *context)
{
	reader->on_pin = on_pin;
	reader->on_pin_context = context;
}

#include "common/engine/reader/pin_timer.h"

#include "common/base/mem.h"
#include "common/loop/loop.h"
#include "common/engine/lsm/view/view_reader.h"

/* The heaviest load supersedes about 2 MB in this time. */
#define INTERVAL_MS 10

struct pin_timer {
	struct view_reader *reader;
	void (*on_rest)(void *context);
	void *context;
	struct loop_timer *timer;
};

static void
start_timer(void *context)
{
	struct pin_timer *pin = context;

	if (!loop_timer_is_running(pin->timer))
		loop_timer_start(pin->timer, INTERVAL_MS);
}

static void
on_timer(void *context)
{
	struct pin_timer *pin = context;

	if (view_reader_advance_pin(pin->reader))
		start_timer(pin);
	else if (pin->on_rest != NULL)
		pin->on_rest(pin->context);
}

struct pin_timer *
pin_timer_create(struct loop *loop, struct view_reader *reader,
    void (*on_rest)(void *context), void *context)
{
	struct pin_timer *pin = mem_new(sizeof(*pin));

	pin->reader = reader;
	pin->on_rest = on_rest;
	pin->context = context;
	pin->timer = loop_timer_create(loop, on_timer, pin);
	view_reader_on_pin(reader, start_timer, pin);
	return pin;
}

void
pin_timer_close(struct pin_timer *pin)
{
	if (pin == NULL)
		return;
	view_reader_on_pin(pin->reader, NULL, NULL);
	loop_timer_close(pin->timer);
	mem_free(pin);
}

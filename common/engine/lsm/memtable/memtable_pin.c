#include "common/engine/lsm/memtable/memtable_pin.h"

#include "common/base/check.h"
#include "common/engine/lsm/memtable/memtable_map.h"
#include "common/os/file_lock.h"

/* Keeps the list sorted. A new pin nearly always belongs at its end. */
static void
insert(struct memtable_pin *pin)
{
	struct memtable_pins *pins = &pin->memtable->pins;
	struct memtable_pin *before = TAILQ_LAST(pins, memtable_pins);

	while (before != NULL && before->sequence > pin->sequence)
		before = TAILQ_PREV(before, memtable_pins, link);
	if (before == NULL)
		TAILQ_INSERT_HEAD(pins, pin, link);
	else
		TAILQ_INSERT_AFTER(pins, before, pin, link);
}

/* Makes the lock begin at the oldest pin. */
static void
update_lock(struct memtable_reader *memtable)
{
	const struct memtable_pin *oldest = TAILQ_FIRST(&memtable->pins);
	uint64_t wanted = oldest == NULL ? UINT64_MAX : oldest->sequence;
	bool is_done;

	if (wanted == memtable->locked_sequence)
		return;
	if (oldest == NULL)
		is_done = file_unlock_all(memtable->file);
	else if (wanted > memtable->locked_sequence)
		is_done = file_unlock_below(memtable->file, wanted);
	else
		is_done = !memtable_pins_are_disabled() &&
		    file_lock_from(memtable->file, wanted);
	if (is_done)
		memtable->locked_sequence = wanted;
	/* Pairs with the fence of memtable_writer_recycle(). */
	atomic_thread_fence(memory_order_seq_cst);
}

void
memtable_pin_take(struct memtable_pin *pin, struct memtable_reader *memtable,
    uint64_t sequence)
{
	CHECK(pin->memtable == NULL);
	if (memtable == NULL || memtable->file == NULL)
		return;
	pin->memtable = memtable;
	pin->sequence = sequence;
	insert(pin);
	update_lock(memtable);
}

void
memtable_pin_advance(struct memtable_pin *pin, uint64_t sequence)
{
	TAILQ_REMOVE(&pin->memtable->pins, pin, link);
	pin->sequence = sequence;
	insert(pin);
	update_lock(pin->memtable);
}

void
memtable_pin_release(struct memtable_pin *pin)
{
	struct memtable_reader *memtable = pin->memtable;

	if (memtable == NULL)
		return;
	TAILQ_REMOVE(&memtable->pins, pin, link);
	pin->memtable = NULL;
	update_lock(memtable);
}

#include "common/engine/apply/collections/field_schedule.h"

#include "common/codec/checksum.h"
#include "common/engine/command/key_space.h"
#include "common/engine/apply/collections/large_entries.h"
#include "common/engine/apply/write_set.h"

/* A staged value is scheduled when it is moved to a client's key. */
static bool
is_scheduled(const struct step *step, uint64_t due_ms)
{
	return due_ms != 0 && step->command.database != SYSTEM_DATABASE;
}

static struct slice
key_of(const struct step *step, uint64_t due_ms)
{
	return large_entry_place(
	    step, large_field_due_key(due_ms, step->command.key));
}

void
field_schedule_add(const struct step *step, uint64_t due_ms)
{
	struct entry entry = {.value = step->command.key,
	    .sequence = step->sequence,
	    .deadline_ms = FIELD_DUE_DEADLINE_MS,
	    .kind = ENTRY_PUT};

	if (!is_scheduled(step, due_ms))
		return;
	entry.key = key_of(step, due_ms);
	write_set_put_part(step->evaluation->writes, &entry, hash64(entry.key));
}

void
field_schedule_remove(const struct step *step, uint64_t due_ms)
{
	if (is_scheduled(step, due_ms))
		large_entry_delete(step, key_of(step, due_ms));
}

#include "common/protocols/workers/script_change.h"

#include "common/codec/integer.h"
#include "common/engine/command/key_space.h"
#include "common/protocols/workers/script_message.h"

#define CHANGE_FIELDS 5u

/* Sums and small multiples of numbers below this cannot overflow. */
#define NUMBER_MAX ((uint64_t)1 << 48)

static void
add_note(
    struct buffer *notes, uint8_t kind, const uint64_t *numbers, size_t count)
{
	uint8_t bytes[CHANGE_FIELDS * VARINT_BYTES_MAX];
	size_t size = 0;

	for (size_t i = 0; i < count; i++)
		size += varint_store(bytes + size, numbers[i]);
	script_refusal_add(
	    notes, &(struct script_refusal){kind, slice_of(bytes, size)});
}

static bool
find_note(struct slice notes, uint8_t kind, uint64_t *numbers, size_t count)
{
	struct script_refusal note;

	do {
		if (!script_refusal_take(&notes, &note))
			return false;
	} while (note.access != kind);
	for (size_t i = 0; i < count; i++)
		if (!varint_take(&note.object, &numbers[i]) ||
		    numbers[i] > NUMBER_MAX)
			return false;
	return true;
}

void
script_change_add(struct buffer *notes, const struct script_change *change)
{
	const uint64_t numbers[CHANGE_FIELDS] = {change->database,
	    change->shape, change->grown_bytes, change->freed_bytes,
	    change->removed_count};

	add_note(notes, SCRIPT_CHANGE, numbers, CHANGE_FIELDS);
}

bool
script_change_find(struct slice notes, struct script_change *out)
{
	uint64_t numbers[CHANGE_FIELDS];

	if (!find_note(notes, SCRIPT_CHANGE, numbers, CHANGE_FIELDS) ||
	    numbers[0] >= SYSTEM_DATABASE || numbers[1] > SHAPE_MEMBER)
		return false;
	*out = (struct script_change){.database = (unsigned)numbers[0],
	    .shape = (enum change_shape)numbers[1],
	    .grown_bytes = numbers[2],
	    .freed_bytes = numbers[3],
	    .removed_count = numbers[4]};
	return true;
}

void
script_taken_add(struct buffer *notes, uint64_t bytes)
{
	add_note(notes, SCRIPT_TAKEN, &bytes, 1);
}

uint64_t
script_taken_find(struct slice notes)
{
	uint64_t bytes;

	return find_note(notes, SCRIPT_TAKEN, &bytes, 1) ? bytes : 0;
}

#include "common/engine/apply/write_limits.h"

#include "common/base/arithmetic.h"
#include "common/base/limits.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/large.h"
#include "common/engine/apply/write_set_private.h"

/* The limit in a strict evaluation. Part of the format. */
#define STRICT_BYTES_MAX (UINT64_C(1) << 30)

struct written {
	uint64_t bytes;
	size_t value_bytes_max;
};

bool
write_limits_admit(const struct write_set *set, const struct apply_need *need)
{
	if (need->bytes + need->entries * WRITTEN_BYTES_PER_ENTRY >
	    WRITTEN_BYTES_MAX)
		return false;
	if (LIKELY(need->bytes <= VALUE_BYTES_MAX))
		return true;
	for (size_t i = 0; i < set->count; i++) {
		const struct write *write = &set->writes[i];

		if (write->cell != NULL && !write->is_passed &&
		    write->value_size > VALUE_BYTES_MAX)
			return false;
	}
	return true;
}

static struct written
measure_command(const struct write_set *set, uint64_t sequence)
{
	struct written written = {0};

	for (size_t i = set->count;
	     i > 0 && set->writes[i - 1].sequence == sequence; i--) {
		const struct cell *cell = set->writes[i - 1].cell;
		size_t size;

		if (cell == NULL)
			continue;
		size = cell->state.needs_encoding
		    ? large_head_bytes_max(cell_head(cell))
		    : cell->state.value.size;
		written.bytes +=
		    cell->key_size + size + WRITTEN_BYTES_PER_ENTRY;
		written.value_bytes_max =
		    u64_max(written.value_bytes_max, size);
	}
	return written;
}

bool
write_limits_find_oversize(const struct write_set *set, uint64_t sequence)
{
	return measure_command(set, sequence).value_bytes_max > VALUE_BYTES_MAX;
}

enum group_result
write_limits_check_command(const struct write_set *set, uint64_t sequence,
    struct expansion *expansion, struct reply_command *reply)
{
	const struct written written = measure_command(set, sequence);

	if (written.value_bytes_max > VALUE_BYTES_MAX) {
		*reply = (struct reply_command){.reason = ELEMENTS_TOO_LARGE};
		return GROUP_REFUSED;
	}
	expansion->written_bytes += written.bytes;
	return expansion->written_bytes > STRICT_BYTES_MAX ? GROUP_REPLY_FULL
							   : GROUP_APPLIED;
}

#include "common/engine/apply/deferred_edits.h"

#include <stdlib.h>

#include "common/engine/command/command.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/ordered_change.h"

/* These two bound the memory of a run. They are part of the format. */
#define MUTATION_BYTES_MAX 4096u
#define EDITS_MAX 8192u

bool
deferred_edits_accept(const struct command *command)
{
	return command->op == COMMAND_ELEMENTS && command->flags == 0 &&
	    command->value.size <= MUTATION_BYTES_MAX &&
	    elements_list_type(command->value) == VALUE_SORTED_SET &&
	    (int)elements_mutation_op(command->value) == ORDERED_PUT;
}

static size_t
count_edits(const struct deferred_edits *edits)
{
	return buffer_size(&edits->list) / sizeof(struct deferred_edit);
}

bool
deferred_edits_are_full(const struct deferred_edits *edits)
{
	return count_edits(edits) >= EDITS_MAX;
}

void
deferred_edits_add(struct deferred_edits *edits, struct slice member,
    double score, int32_t growth)
{
	const struct deferred_edit edit = {
	    score, member.data, (uint32_t)member.size, growth};

	buffer_append(&edits->list, &edit, sizeof(edit));
}

static struct slice
member_of(const struct deferred_edit *edit)
{
	return slice_of(edit->member, edit->member_size);
}

static int
compare_edits(const void *a, const void *b)
{
	const struct deferred_edit *x = a;
	const struct deferred_edit *y = b;

	return x->score != y->score
	    ? (x->score > y->score) - (x->score < y->score)
	    : slice_compare(member_of(x), member_of(y));
}

size_t
deferred_edits_net(
    struct deferred_edits *edits, const struct deferred_edit **out)
{
	struct deferred_edit *list = (void *)edits->list.data;
	size_t count = count_edits(edits);
	size_t net_count = 0;

	qsort(list, count, sizeof(*list), compare_edits);
	for (size_t i = 0; i < count;) {
		struct deferred_edit sum = list[i++];

		for (; i < count && compare_edits(&sum, &list[i]) == 0; i++)
			sum.growth += list[i].growth;
		if (sum.growth != 0)
			list[net_count++] = sum;
	}
	*out = list;
	return net_count;
}

void
deferred_edits_deinit(struct deferred_edits *edits)
{
	buffer_deinit(&edits->list);
	*edits = (struct deferred_edits){0};
}

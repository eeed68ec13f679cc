#include "storaged/apply/deferred_edits.h"

#include <stdlib.h>

#include "common/types/sorted_set.h"
#include "storaged/apply/sorted_set_edits.h"

/* These two bound the memory of a run. They are part of the format. */
#define MUTATION_BYTES_MAX 4096u
#define EDITS_MAX 8192u

struct deferred_edit {
	double score;
	const uint8_t *member;
	uint32_t member_size;
	int32_t growth; /* 1 for an insertion, -1 for a removal */
};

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

static void
add_edit(struct deferred_edits *edits, struct slice member, double score,
    int32_t growth)
{
	const struct deferred_edit edit = {
	    score, member.data, (uint32_t)member.size, growth};

	buffer_append(&edits->list, &edit, sizeof(edit));
}

/* The buckets are sized by these counts, so they cannot wait. */
static void
count_new_member(struct ordered *value, struct slice member)
{
	struct deferred_edits *edits = value->step->deferred;
	size_t size = element_size(
	    VALUE_SORTED_SET, &(struct element){member, {.size = SCORE_BYTES}});

	edits->added_count++;
	edits->added_bytes += size;
	value->tree.count++;
	value->bytes += size;
}

enum status
deferred_edits_add(struct ordered *value, const struct member_scores *scores,
    struct error *err)
{
	struct deferred_edits *edits = value->step->deferred;

	for (uint32_t i = 0; i < scores->members.count; i++) {
		const struct member_score *member = &scores->list[i];

		if (!member_score_is_changed(member))
			continue;
		if (member->was_there)
			add_edit(edits, member->member, member->old, -1);
		else
			count_new_member(value, member->member);
		add_edit(edits, member->member, member->score, 1);
		value->is_changed = true;
	}
	if (!value->is_changed)
		return STATUS_OK;
	edits->version = value->large.version;
	edits->sequence = value->step->sequence;
	return member_scores_write(value, scores, err);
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

enum status
deferred_edits_apply(struct ordered *value, struct error *err)
{
	struct deferred_edits *edits = value->step->deferred;
	struct deferred_edit *list = (void *)edits->list.data;
	size_t count = count_edits(edits);
	struct sorted_edits net = sorted_edits_new(value, count);

	qsort(list, count, sizeof(*list), compare_edits);
	/* An insertion and a removal of the same element cancel each other. */
	for (size_t i = 0; i < count;) {
		const struct deferred_edit *first = &list[i];
		int32_t growth = 0;

		do
			growth += list[i++].growth;
		while (i < count && compare_edits(first, &list[i]) == 0);
		if (growth != 0)
			sorted_edits_add(
			    &net, member_of(first), first->score, growth > 0);
	}
	value->tree.count -= edits->added_count;
	value->bytes -= edits->added_bytes;
	return sorted_edits_apply(value, net, err);
}

void
deferred_edits_deinit(struct deferred_edits *edits)
{
	buffer_deinit(&edits->list);
	*edits = (struct deferred_edits){0};
}

#include "workers/indexer/search/highlight/extracts.h"

#include <stdlib.h>

#include "common/base/arithmetic.h"

/* A phrase stays whole, even if it is longer than an extract. */
static size_t
group_marks(
    const struct word_marker *marker, uint32_t words, struct extract *out)
{
	uint64_t conditions = 0; /* modulo 64, which is enough for a ranking */
	size_t count = 0;

	for (size_t i = 0; i < marker->mark_count; i++) {
		const struct word_mark *mark = &marker->marks[i];

		if (count == 0 ||
		    (!mark->continues_phrase &&
			mark->ordinal - out[count - 1].start >= words)) {
			out[count++].start = mark->ordinal;
			conditions = 0;
		}
		conditions |= UINT64_C(1) << mark->condition % 64;
		out[count - 1].end = mark->ordinal + 1;
		out[count - 1].condition_count =
		    (uint32_t)__builtin_popcountll(conditions);
	}
	return count;
}

static int
compare_starts(const void *first, const void *second)
{
	const struct extract *a = first;
	const struct extract *b = second;

	return (a->start > b->start) - (a->start < b->start);
}

static int
compare_ranks(const void *first, const void *second)
{
	const struct extract *a = first;
	const struct extract *b = second;

	if (a->condition_count != b->condition_count)
		return a->condition_count > b->condition_count ? -1 : 1;
	return compare_starts(a, b);
}

/* If the words on one side run out, the other side supplies more. */
static void
add_context(struct extract *extract, uint32_t words, uint32_t start_min,
    uint32_t end_max)
{
	uint64_t spare = u64_excess(words, extract->end - extract->start);
	uint64_t room_before = extract->start - start_min;
	uint64_t after = u64_min(
	    end_max - extract->end, spare - u64_min(room_before, spare / 2));

	extract->start -= (uint32_t)u64_min(room_before, spare - after);
	extract->end += (uint32_t)after;
}

size_t
extracts_choose(const struct word_marker *marker,
    const struct summary_shape *shape, struct extract *out)
{
	size_t count = group_marks(marker, shape->extract_words, out);

	if (count > shape->extract_count_max) {
		qsort(out, count, sizeof(*out), compare_ranks);
		count = shape->extract_count_max;
		qsort(out, count, sizeof(*out), compare_starts);
	}
	for (size_t i = 0; i < count; i++)
		add_context(&out[i], shape->extract_words,
		    i > 0 ? out[i - 1].end : 0,
		    i + 1 < count ? out[i + 1].start : marker->word_count);
	return count;
}

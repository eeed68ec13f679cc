#include "common/engine/apply/hashes/bucket_search.h"

#include <stdlib.h>

#include "common/base/arena_mark.h"
#include "common/base/arithmetic.h"
#include "common/engine/apply/apply_store.h"
#include "common/engine/apply/collections/large_entries.h"
#include "common/engine/apply/write_set_private.h"

/* Returns the stored key before which the parts have lower numbers. */
static struct slice
bound_of(const struct bucket_change *change, uint64_t number)
{
	uint64_t version = change->large.version;

	return large_entry_place(change->step,
	    number > UINT32_MAX ? large_owner_key(version + 1)
				: large_bucket_key(version, (uint32_t)number));
}

static bool
decode_part(
    const struct bucket_change *change, struct slice stored, uint32_t *number)
{
	return large_bucket_take(
	    key_space_strip(
		change->step->evaluation->spaces, ELEMENTS_DATABASE, stored),
	    number);
}

static bool
is_bucket(uint32_t part)
{
	return part % 2 == 0;
}

static int
compare_numbers(const void *a, const void *b)
{
	uint32_t x = *(const uint32_t *)a;
	uint32_t y = *(const uint32_t *)b;

	return (x > y) - (x < y);
}

void
bucket_search_init(struct bucket_search *search,
    const struct bucket_change *change, uint64_t start, uint64_t end,
    uint64_t first_sequence)
{
	const struct write_set *set = change->step->evaluation->writes;
	const struct slice low = bound_of(change, start);
	const struct slice high = bound_of(change, end);
	uint32_t number;

	*search =
	    (struct bucket_search){.change = change, .next = start, .end = end};
	for (size_t i = set->count;
	     i > 0 && set->writes[i - 1].sequence >= first_sequence; i--) {
		const struct cell *cell = set->writes[i - 1].cell;

		if (cell != NULL && slice_compare(cell_key(cell), low) >= 0 &&
		    slice_compare(cell_key(cell), high) < 0 &&
		    decode_part(change, cell_key(cell), &number) &&
		    is_bucket(number))
			buffer_append(
			    &search->written, &number, sizeof(number));
	}
	if (buffer_size(&search->written) > 0)
		qsort(search->written.data,
		    buffer_size(&search->written) / sizeof(number),
		    sizeof(number), compare_numbers);
}

/* The time 0 keeps buckets visible whose fields have all expired. */
static enum status
find_stored(struct bucket_search *search, struct error *err)
{
	const struct bucket_change *change = search->change;
	const struct apply_store *store = change->step->evaluation->store;
	const struct arena_mark mark = arena_mark(change->step->memory);
	enum status status = STATUS_OK;
	struct buffer key = {0};
	uint32_t number;

	search->has_stored = true;
	for (search->stored = search->next; search->stored < search->end;
	     search->stored = number + UINT64_C(1)) {
		buffer_clear(&key, SIZE_MAX);
		status = store->find_from(store->context,
		    bound_of(change, search->stored),
		    bound_of(change, search->end), 0, &key, err);
		arena_rewind(change->step->memory, &mark);
		if (status != STATUS_OK || buffer_size(&key) == 0 ||
		    !decode_part(change, buffer_slice(&key), &number)) {
			search->stored = search->end;
			break;
		}
		if (is_bucket(number)) {
			search->stored = number;
			break;
		}
	}
	buffer_deinit(&key);
	return status;
}

static uint64_t
next_written(struct bucket_search *search)
{
	struct buffer *written = &search->written;
	uint32_t number;

	for (; buffer_size(written) > 0; written->start += sizeof(number)) {
		memcpy(&number, buffer_slice(written).data, sizeof(number));
		if (number >= search->next)
			return number;
	}
	return search->end;
}

enum status
bucket_search_next(
    struct bucket_search *search, uint64_t *out, struct error *err)
{
	if ((!search->has_stored || search->stored < search->next) &&
	    find_stored(search, err) != STATUS_OK)
		return err->code;
	*out = u64_min(search->stored, next_written(search));
	search->next = u64_min(*out + SPARSE_BUCKET_HASHES, search->end);
	return STATUS_OK;
}

void
bucket_search_deinit(struct bucket_search *search)
{
	buffer_deinit(&search->written);
}

#include "workers/indexer/search/segment/doc_set.h"

#include "common/base/arithmetic.h"
#include "common/base/bitmap.h"
#include "common/base/mem.h"

static struct slice
bytes_of(const struct doc_set *set)
{
	return slice_of(set->words, set->word_count * sizeof(set->words[0]));
}

struct doc_set *
doc_set_create(uint32_t capacity)
{
	uint32_t count = (capacity + 63) / 64;
	struct doc_set *set =
	    mem_new(sizeof(*set) + count * sizeof(set->words[0]));

	set->references = 1;
	set->word_count = count;
	return set;
}

struct doc_set *
doc_set_create_like(const struct doc_set *other)
{
	return doc_set_create(64 * other->word_count);
}

struct doc_set *
doc_set_copy(const struct doc_set *set)
{
	struct doc_set *copy = mem_dup(set, sizeof(*set) + bytes_of(set).size);

	copy->references = 1;
	return copy;
}

struct doc_set *
doc_set_retain(struct doc_set *set)
{
	set->references++;
	return set;
}

void
doc_set_release(struct doc_set *set)
{
	if (set != NULL && --set->references == 0)
		mem_free(set);
}

void
doc_set_put(struct doc_set **set, uint32_t doc, bool is_member)
{
	struct doc_set *old = *set;
	uint64_t bit = UINT64_C(1) << (doc % 64);

	if (old->references > 1 || doc / 64 >= old->word_count) {
		*set = doc_set_create(
		    (uint32_t)u64_max(doc + 1, (uint64_t)64 * old->word_count));
		memcpy((*set)->words, old->words, bytes_of(old).size);
		doc_set_release(old);
	}
	if (is_member)
		(*set)->words[doc / 64] |= bit;
	else
		(*set)->words[doc / 64] &= ~bit;
}

void
doc_set_unite(struct doc_set *set, const struct doc_set *other)
{
	for (size_t i = 0; i < other->word_count; i++)
		set->words[i] |= other->words[i];
}

void
doc_set_invert(struct doc_set *set, const struct doc_set *within)
{
	for (size_t i = 0; i < set->word_count; i++)
		set->words[i] = within->words[i] & ~set->words[i];
}

uint32_t
doc_set_count(const struct doc_set *set)
{
	return (uint32_t)bitmap_count(bytes_of(set));
}

bool
doc_set_find(const struct doc_set *set, uint32_t *doc)
{
	uint64_t mask = UINT64_MAX << (*doc % 64);

	for (uint32_t i = *doc / 64; i < set->word_count; i++) {
		if ((set->words[i] & mask) != 0) {
			*doc = 64 * i +
			    (uint32_t)__builtin_ctzll(set->words[i] & mask);
			return true;
		}
		mask = UINT64_MAX;
	}
	return false;
}

uint32_t
doc_set_list(const struct doc_set *set, uint16_t *out)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < set->word_count; i++)
		for (uint64_t word = set->words[i]; word != 0; word &= word - 1)
			out[count++] = (uint16_t)(64 * i +
			    (uint32_t)__builtin_ctzll(word));
	return count;
}

#include "common/codec/glob.h"

#include "common/base/mem.h"

/* Pattern bytes compared in vain after a star; then find_part() is used. */
#define BACKTRACK_BYTES_MAX 65536u

/*
 * Matches one byte against the class that begins behind the "[" at `at`; *next
 * is where the pattern goes on.
 */
static bool
class_matches(struct slice pattern, size_t at, uint8_t byte, size_t *next)
{
	bool is_negated = at < pattern.size && pattern.data[at] == '^';
	bool found = false;

	if (is_negated)
		at++;
	for (; at < pattern.size && pattern.data[at] != ']'; at++) {
		uint8_t first = pattern.data[at];
		uint8_t last;

		if (first == '\\' && at + 1 < pattern.size) {
			found |= pattern.data[++at] == byte;
			continue;
		}
		last = first;
		if (at + 2 < pattern.size && pattern.data[at + 1] == '-') {
			at += 2;
			last = pattern.data[at];
		}
		if (first > last) {
			uint8_t swap = first;

			first = last;
			last = swap;
		}
		found |= byte >= first && byte <= last;
	}
	*next = at < pattern.size ? at + 1 : at;
	return found != is_negated;
}

/* Matches one byte against the one-byte pattern at `at`, which is no star. */
static bool
one_matches(struct slice pattern, size_t at, uint8_t byte, size_t *next)
{
	*next = at + 1;
	switch (pattern.data[at]) {
	case '?':
		return true;
	case '[':
		return class_matches(pattern, at + 1, byte, next);
	case '\\':
		if (at + 1 < pattern.size)
			at++;
		*next = at + 1;
		return pattern.data[at] == byte;
	default:
		return pattern.data[at] == byte;
	}
}

/*
 * Returns the end of the part that begins at `at`: the next star, or the end of
 * the pattern. The part matches *length bytes.
 */
static size_t
measure_part(struct slice pattern, size_t at, size_t *length)
{
	for (*length = 0; at < pattern.size && pattern.data[at] != '*';
	     ++*length)
		(void)one_matches(pattern, at, 0, &at);
	return at;
}

/*
 * Returns the first offset from `from` on at which the part at `at` can match,
 * or SIZE_MAX. This is the shift-and algorithm: bit i of the state says that
 * the part's first i + 1 elements match the text up to the current byte.
 */
static size_t
find_part(struct slice pattern, size_t at, struct slice text, size_t from)
{
	size_t length;
	size_t end = measure_part(pattern, at, &length);
	size_t words = (length + 63) / 64;
	size_t found = SIZE_MAX;
	uint64_t *masks;
	uint64_t *state;

	if (length > text.size - from)
		return SIZE_MAX;
	if (end == pattern.size)
		return text.size - length;
	if (end - at > GLOB_PART_BYTES_MAX)
		return from;
	masks = mem_new_array((UINT8_MAX + 2) * words, sizeof(*masks));
	state = masks + (UINT8_MAX + 1) * words;
	for (size_t i = 0, next = at; i < length; i++, at = next)
		for (size_t byte = 0; byte <= UINT8_MAX; byte++)
			if (one_matches(pattern, at, (uint8_t)byte, &next))
				masks[byte * words + i / 64] |= 1ull << i % 64;
	for (; from < text.size && found == SIZE_MAX; from++) {
		const uint64_t *mask = masks + text.data[from] * words;

		for (size_t i = words - 1; i > 0; i--)
			state[i] =
			    (state[i] << 1 | state[i - 1] >> 63) & mask[i];
		state[0] = (state[0] << 1 | 1) & mask[0];
		if ((state[words - 1] >> (length - 1) % 64 & 1) != 0)
			found = from + 1 - length;
	}
	mem_free(masks);
	return found;
}

bool
glob_is_allowed(struct slice pattern)
{
	size_t length;
	size_t end;

	if (pattern.size > GLOB_BYTES_MAX)
		return false;
	for (size_t star = measure_part(pattern, 0, &length);
	     star < pattern.size; star = end) {
		end = measure_part(pattern, star + 1, &length);
		if (end - star - 1 > GLOB_PART_BYTES_MAX)
			return false;
	}
	return true;
}

/*
 * Only the last star seen needs another try: what stands before it matched
 * already, at the earliest place, and that is as good as any later one.
 */
bool
glob_matches(struct slice pattern, struct slice text)
{
	size_t at = 0;
	size_t place = 0;
	size_t star = SIZE_MAX;
	size_t star_place = 0;
	size_t wasted = 0;

	while (place < text.size) {
		size_t next = at;

		if (at < pattern.size && pattern.data[at] == '*') {
			star = ++at;
			if (star == pattern.size)
				return true;
			star_place = place;
			wasted = 0;
			continue;
		}
		if (at < pattern.size &&
		    one_matches(pattern, at, text.data[place], &next)) {
			at = next;
			place++;
			continue;
		}
		if (star == SIZE_MAX)
			return false;
		wasted += next - star + 1;
		star_place++;
		if (wasted > BACKTRACK_BYTES_MAX) {
			wasted = 0;
			star_place = find_part(pattern, star, text, star_place);
		}
		if (star_place == SIZE_MAX)
			return false;
		at = star;
		place = star_place;
	}
	while (at < pattern.size && pattern.data[at] == '*')
		at++;
	return at == pattern.size;
}

struct slice
glob_prefix(struct slice pattern)
{
	size_t size = 0;

	while (size < pattern.size && pattern.data[size] != '*' &&
	    pattern.data[size] != '?' && pattern.data[size] != '[' &&
	    pattern.data[size] != '\\')
		size++;
	return slice_of(pattern.data, size);
}

#include "frontend/core/session/job_print.h"

#include "common/codec/checksum.h"

/* How much of each end is read. A claim has other arguments around its job. */
#define POP_END_BYTES 512u
#define CLAIM_END_BYTES 2048u

#define LIMB_BITS 64u

/* Shorter words are in many texts, or are lengths of the protocol. */
#define WORD_BYTES_MIN 4u

/* A claim may lack words of the reply's framing, and words beside escapes. */
#define MISSING_WORDS 4u
#define MISSING_DIVISOR 2

static bool
is_in_word(uint8_t byte)
{
	return (byte >= '0' && byte <= '9') || (byte >= 'A' && byte <= 'Z') ||
	    (byte >= 'a' && byte <= 'z');
}

static void
add_words(struct job_print *print, const uint8_t *text, size_t size)
{
	for (size_t start = 0, end = 0; start < size; start = ++end) {
		uint64_t bit;

		while (end < size && is_in_word(text[end]))
			end++;
		if (end - start < WORD_BYTES_MIN)
			continue;
		bit = hash64(slice_of(text + start, end - start));
		print->bits[bit / LIMB_BITS % JOB_PRINT_LIMBS] |= (uint64_t)1
		    << bit % LIMB_BITS;
	}
}

static struct job_print
print_ends(struct slice text, size_t end_bytes)
{
	struct job_print print = {0};

	if (text.size <= 2 * end_bytes) {
		add_words(&print, text.data, text.size);
	} else {
		add_words(&print, text.data, end_bytes);
		add_words(&print, text.data + text.size - end_bytes, end_bytes);
	}
	return print;
}

struct job_print
job_print_of_pop(struct slice reply)
{
	return print_ends(reply, POP_END_BYTES);
}

struct job_print
job_print_of_claim(struct slice request)
{
	return print_ends(request, CLAIM_END_BYTES);
}

bool
job_print_contains(const struct job_print *claim, const struct job_print *job,
    unsigned *missing_count)
{
	unsigned count = 0;

	*missing_count = 0;
	for (unsigned i = 0; i < JOB_PRINT_LIMBS; i++) {
		count += (unsigned)__builtin_popcountll(job->bits[i]);
		*missing_count += (unsigned)__builtin_popcountll(
		    job->bits[i] & ~claim->bits[i]);
	}
	return *missing_count <= MISSING_WORDS + count / MISSING_DIVISOR;
}

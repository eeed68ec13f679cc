#include "frontend/core/auth/guesses.h"

#include <stddef.h>

/* Failed logins older than this are forgotten. */
#define MEMORY_MS 600000u

/* Returns the record of a network, or NULL. */
static struct guess *
find(const struct guesses *guesses, uint64_t network)
{
	for (size_t i = 0; i < GUESSES_MAX; i++)
		if (guesses->all[i].count > 0 &&
		    guesses->all[i].network == network)
			return (struct guess *)&guesses->all[i];
	return NULL;
}

const struct guess *
guesses_find(const struct guesses *guesses, uint64_t network, uint64_t now_ms)
{
	const struct guess *guess = find(guesses, network);

	return guess != NULL && guess->count >= GUESSES_FREE &&
		now_ms - guess->last_ms <= MEMORY_MS
	    ? guess
	    : NULL;
}

uint64_t
guess_wait_ms(const struct guess *guess, uint64_t now_ms)
{
	uint64_t since_ms = now_ms - guess->last_ms;

	return since_ms >= GUESSES_WAIT_MS ? 0 : GUESSES_WAIT_MS - since_ms;
}

void
guesses_note(struct guesses *guesses, uint64_t network, uint64_t now_ms)
{
	struct guess *guess = find(guesses, network);

	if (guess == NULL) {
		guess = &guesses->all[0];
		for (size_t i = 1; i < GUESSES_MAX; i++)
			if (guesses->all[i].last_ms < guess->last_ms)
				guess = &guesses->all[i];
		*guess = (struct guess){.network = network};
	}
	if (now_ms - guess->last_ms > MEMORY_MS)
		guess->count = 0;
	guess->count++;
	guess->last_ms = now_ms;
}

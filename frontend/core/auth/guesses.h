/*
 * guesses - throttles password checks for the networks from which wrong
 * passwords have recently come. Each failed check delays the next one from the
 * same network.
 *
 * The delay is short, because a correct password may come from the same
 * network, and cannot be recognized before it is checked.
 *
 * Limits     GUESSES_MAX networks are remembered. The oldest is evicted first.
 */
#ifndef FRONTEND_CORE_AUTH_GUESSES_H
#define FRONTEND_CORE_AUTH_GUESSES_H

#include <stdint.h>

#define GUESSES_MAX 512u

/* Failed logins allowed before throttling starts. */
#define GUESSES_FREE 5u
#define GUESSES_WAIT_MS 500u

/* The failed logins of one network. */
struct guess {
	uint64_t network; /* stream_network() */
	uint64_t last_ms;
	uint32_t count; /* 0: the entry is unused */
};

/* Zeroed: none. */
struct guesses {
	struct guess all[GUESSES_MAX];
};

/*
 * Returns NULL if the network is not throttled. The result is borrowed until
 * the next guesses_note().
 */
const struct guess *
guesses_find(const struct guesses *guesses, uint64_t network, uint64_t now_ms);

/* Returns how long the network's next check must wait, or 0. */
uint64_t guess_wait_ms(const struct guess *guess, uint64_t now_ms);

/* Records a failed login. */
void guesses_note(struct guesses *guesses, uint64_t network, uint64_t now_ms);

#endif

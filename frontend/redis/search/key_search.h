/*
 * key_search - finds out whether any key of a database has one of some
 * prefixes.
 *
 * The search may pass over millions of deleted keys. So it reads one page in
 * each step, and never waits for the disk in the loop. It may or may not see a
 * key that is written meanwhile.
 *
 * Threads  All on the loop's thread.
 */
#ifndef FRONTEND_REDIS_SEARCH_KEY_SEARCH_H
#define FRONTEND_REDIS_SEARCH_KEY_SEARCH_H

#include "common/base/slice.h"
#include "common/base/status.h"

struct front;
struct key_reader;
struct key_search;
struct loop_timer;

enum key_search_result {
	KEY_SEARCH_UNFINISHED,
	KEY_SEARCH_FOUND,
	KEY_SEARCH_NONE,
};

/* The prefixes are copied, and the rest is borrowed. */
struct key_search_options {
	struct front *front;
	struct key_reader *reader;
	uint8_t database;
	const struct slice *prefixes;
	size_t prefix_count; /* at least 1 */
	struct loop_timer *timer; /* is started when the next step is due */
};

struct key_search *key_search_create(const struct key_search_options *options);

/* Call this first, and then from the timer while the search is unfinished. */
enum status key_search_step(struct key_search *search,
    enum key_search_result *out, struct error *err) MUST_CHECK;

/* Accepts NULL. */
void key_search_close(struct key_search *search);

#endif

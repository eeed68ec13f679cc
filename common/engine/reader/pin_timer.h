/*
 * pin_timer - advances the pin of a reader that serves requests, and releases
 * it when they stop, so that storaged can recycle older versions.
 *
 * Pinning each request would take two system calls. The timer runs only while
 * the reader has a pin, so only under a load that rewrites large collections.
 *
 * Ownership  The timer is closed before the reader.
 * Threads    The loop's thread.
 */
#ifndef COMMON_ENGINE_READER_PIN_TIMER_H
#define COMMON_ENGINE_READER_PIN_TIMER_H

struct loop;
struct pin_timer;
struct view_reader;

/*
 * Calls on_rest, unless it is NULL, after it has released the pin. The reader
 * then needs a refresh before it reads a collection.
 */
struct pin_timer *pin_timer_create(struct loop *loop,
    struct view_reader *reader, void (*on_rest)(void *context), void *context);

/* Accepts NULL. */
void pin_timer_close(struct pin_timer *timer);

#endif

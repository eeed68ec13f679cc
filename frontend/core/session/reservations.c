#include "frontend/core/session/reservations.h"

#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/codec/checksum.h"
#include "common/engine/command/range_check.h"
#include "common/engine/command/read.h"
#include "common/loop/loop.h"
#include "common/os/clock.h"
#include "common/os/random.h"
#include "frontend/core/worker/front.h"
#include "frontend/core/messaging/messages.h"

/*
 * A message is a u64 ticket, then a u64 per key. No keys: the reservation ends.
 * RANGES_MARK and a list of ranges may follow.
 */
#define CHANNEL MESSAGES_OWN_PREFIX "reservations"
#define RANGES_MARK UINT64_MAX

#define RENEW_MS (RESERVATION_LEASE_MS / 5)

/* A ticket is a time in ms, followed by this many random low bits. */
#define TICKET_RANDOM_BITS 20U

struct reservation {
	uint64_t ticket;
	bool is_own;
	uint64_t end_ms; /* of its time, or of another worker's lease */
	uint64_t *keys; /* sorted */
	size_t count;
	struct buffer ranges; /* range_list_add() */
	TAILQ_ENTRY(reservation) link;
};

struct reservations {
	struct front *front;
	TAILQ_HEAD(, reservation) all;
	struct loop_timer *tick;
	struct loop_task ended;
};

/* Keys */

static uint64_t
key_of(const struct command *command)
{
	return hash64(command->key) + command->database;
}

static int
compare_keys(const void *a, const void *b)
{
	uint64_t x = *(const uint64_t *)a;
	uint64_t y = *(const uint64_t *)b;

	return x < y ? -1 : x > y;
}

void
reservation_key_add(struct buffer *keys, uint8_t database, struct slice key)
{
	const struct command command = {.database = database, .key = key};

	if (buffer_size(keys) < RESERVATION_KEYS_MAX * sizeof(uint64_t))
		u64_append(keys, key_of(&command));
}

void
reservation_keys_add(struct buffer *keys, struct batch_cursor commands)
{
	struct range_check check = {0};
	struct command command;
	bool group_end;

	while (buffer_size(keys) < RESERVATION_KEYS_MAX * sizeof(uint64_t) &&
	    batch_cursor_next(&commands, &command, &group_end))
		if (!range_check_decode(&command, &check) &&
		    (command.flags &
			(uint32_t)(COMMAND_IF_ABSENT | COMMAND_IF_SEQUENCE)) !=
			0)
			u64_append(keys, key_of(&command));
	if (check.ranges.size == 0)
		return;
	u64_append(keys, RANGES_MARK);
	buffer_append_slice(keys, check.ranges);
}

/* Consumes the next key. At their end, returns false and leaves the ranges. */
static bool
decode_key(struct slice *keys, uint64_t *out)
{
	return u64_take(keys, out) && *out != RANGES_MARK;
}

void
reservation_keys_widen(struct buffer *keys)
{
	struct slice rest = buffer_slice(keys);
	uint64_t key;

	while (decode_key(&rest, &key))
		continue;
	if (rest.size > 0)
		range_list_add_all(keys);
}

static bool
is_reserved(const struct reservations *reservations,
    const struct command *command, uint64_t ticket)
{
	uint64_t key = key_of(command);
	struct written_keys written;
	bool writes_keys = written_keys_find(command, &written);
	const struct reservation *one;

	TAILQ_FOREACH(one, &reservations->all, link)
		if (one->ticket < ticket &&
		    (bsearch(&key, one->keys, one->count, sizeof(key),
			 compare_keys) != NULL ||
			(writes_keys &&
			    range_list_overlaps(
				buffer_slice(&one->ranges), &written))))
			return true;
	return false;
}

bool
reservations_hold(const struct reservations *reservations,
    struct batch_cursor commands, uint64_t ticket)
{
	struct command command;
	bool group_end;

	while (batch_cursor_next(&commands, &command, &group_end))
		if (!command_is_read(&command) &&
		    is_reserved(reservations, &command, ticket))
			return true;
	return false;
}

/* Those that there are */

static struct reservation *
find(const struct reservations *reservations, uint64_t ticket)
{
	struct reservation *one;

	TAILQ_FOREACH(one, &reservations->all, link)
		if (one->ticket == ticket)
			break;
	return one;
}

/* The ticket has these keys from now on. */
static struct reservation *
note(struct reservations *reservations, uint64_t ticket, struct slice keys)
{
	struct reservation *one = find(reservations, ticket);

	if (one == NULL) {
		one = mem_new(sizeof(*one));
		one->ticket = ticket;
		TAILQ_INSERT_TAIL(&reservations->all, one, link);
	}
	one->keys = mem_resize(one->keys, keys.size + 1);
	for (one->count = 0; decode_key(&keys, &one->keys[one->count]);)
		one->count++;
	buffer_replace(&one->ranges, keys);
	qsort(one->keys, one->count, sizeof(*one->keys), compare_keys);
	one->end_ms =
	    loop_now_ms(reservations->front->loop) + RESERVATION_LEASE_MS;
	reservations->front->has_reservations = true;
	if (!loop_timer_is_running(reservations->tick))
		loop_timer_start(reservations->tick, RENEW_MS);
	return one;
}

static void
forget(struct reservations *reservations, struct reservation *one)
{
	TAILQ_REMOVE(&reservations->all, one, link);
	mem_free(one->keys);
	buffer_deinit(&one->ranges);
	mem_free(one);
	reservations->front->has_reservations =
	    !TAILQ_EMPTY(&reservations->all);
	loop_defer(reservations->front->loop, &reservations->ended);
}

static void
announce(const struct reservations *reservations, const struct reservation *one)
{
	struct message message = {
	    .is_sharded = true, .channel = slice_of_string(CHANNEL)};
	struct buffer text = {0};

	u64_append(&text, one->ticket);
	for (size_t i = 0; i < one->count; i++)
		u64_append(&text, one->keys[i]);
	if (buffer_size(&one->ranges) > 0)
		u64_append(&text, RANGES_MARK);
	buffer_append_slice(&text, buffer_slice(&one->ranges));
	message.text = buffer_slice(&text);
	messages_publish(reservations->front->messages, &message);
	buffer_deinit(&text);
}

/* Clocks that differ make the order less fair, but it is the same for all. */
static uint64_t
new_ticket(void)
{
	uint64_t random;

	random_fill(&random, sizeof(random));
	return (clock_wall_ms(&clock_system) << TICKET_RANDOM_BITS) +
	    random % (1U << TICKET_RANDOM_BITS);
}

uint64_t
reservations_make(struct reservations *reservations, uint64_t ticket,
    struct slice keys, uint64_t ms)
{
	struct reservation *one = note(
	    reservations, ticket == TICKET_NONE ? new_ticket() : ticket, keys);

	one->is_own = true;
	one->end_ms = loop_now_ms(reservations->front->loop) + ms;
	announce(reservations, one);
	return one->ticket;
}

void
reservations_end(struct reservations *reservations, uint64_t ticket)
{
	struct reservation *one = find(reservations, ticket);

	if (one == NULL)
		return;
	one->count = 0;
	buffer_deinit(&one->ranges);
	announce(reservations, one);
	forget(reservations, one);
}

bool
reservations_on_message(
    struct reservations *reservations, const struct message *message)
{
	struct slice keys = message->text;
	struct reservation *one;
	uint64_t ticket;

	if (!message->is_sharded ||
	    !slice_equal(message->channel, slice_of_string(CHANNEL)))
		return false;
	if (!u64_take(&keys, &ticket))
		return true;
	one = find(reservations, ticket);
	if (one != NULL && one->is_own)
		return true;
	if (keys.size > 0)
		(void)note(reservations, ticket, keys);
	else if (one != NULL)
		forget(reservations, one);
	return true;
}

static void
on_tick(void *context)
{
	struct reservations *reservations = context;
	uint64_t now_ms = loop_now_ms(reservations->front->loop);
	struct reservation *one = TAILQ_FIRST(&reservations->all);

	while (one != NULL) {
		struct reservation *next = TAILQ_NEXT(one, link);

		if (one->is_own && one->end_ms <= now_ms)
			reservations_end(reservations, one->ticket);
		else if (one->is_own)
			announce(reservations, one);
		else if (one->end_ms <= now_ms)
			forget(reservations, one);
		one = next;
	}
	if (reservations->front->has_reservations)
		loop_timer_start(reservations->tick, RENEW_MS);
}

/* Start and end */

struct reservations *
reservations_create(
    struct front *front, void (*on_end)(void *context), void *context)
{
	struct reservations *reservations = mem_new(sizeof(*reservations));

	reservations->front = front;
	TAILQ_INIT(&reservations->all);
	reservations->tick =
	    loop_timer_create(front->loop, on_tick, reservations);
	reservations->ended =
	    (struct loop_task){.run = on_end, .context = context};
	return reservations;
}

void
reservations_close(struct reservations *reservations)
{
	struct reservation *one;

	if (reservations == NULL)
		return;
	one = TAILQ_FIRST(&reservations->all);
	while (one != NULL) {
		struct reservation *next = TAILQ_NEXT(one, link);

		forget(reservations, one);
		one = next;
	}
	loop_task_cancel(reservations->front->loop, &reservations->ended);
	loop_timer_close(reservations->tick);
	mem_free(reservations);
}

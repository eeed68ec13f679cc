#include "frontend/core/store/cold_reads.h"

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/engine/command/bit_field.h"
#include "common/executor/executor.h"
#include "common/loop/loop.h"
#include "common/loop/loop_executor.h"
#include "common/engine/lsm/table/table_misses.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/types/chunked_string.h"
#include "common/engine/reader/key_reader.h"

#define WINDOW_BYTES_MIN (64U << 10U)

/* One batch of disk reads, and the requests that wait for it. */
struct group {
	struct executor_job job;
	struct cold_reads *cold;
	unsigned thread;
	struct table_misses misses;
	enum status status;
	LIST_HEAD(, cold_wait) waits;
};

struct cold_reads {
	struct loop *loop;
	struct key_reader keys;
	struct table_misses misses; /* that lookups have noted */
	unsigned asks_left; /* COLD_ASKS */
	unsigned writes; /* COLD_ASK_EVERY */
	unsigned tries_left; /* like these two, for queries */
	unsigned queries;
	struct group *next; /* the requests waiting for `misses`, or NULL */
	struct loop_task task; /* begins to read them */
	struct executor *executor; /* NULL until something is cold */
	struct loop_watch *watch;
	struct group *running[COLD_THREADS]; /* NULL: that thread is free */
	uint64_t done_count; /* of groups */
};

static void begin(void *context);

struct cold_reads *
cold_reads_create(struct loop *loop, struct view_reader *reader)
{
	struct cold_reads *cold = mem_new(sizeof(*cold));

	cold->loop = loop;
	cold->keys.view = reader;
	cold->task = (struct loop_task){.run = begin, .context = cold};
	table_misses_init(&cold->misses);
	cold_reads_let_wait(cold, false);
	return cold;
}

static void
group_free(struct group *group)
{
	if (group == NULL)
		return;
	table_misses_deinit(&group->misses);
	mem_free(group);
}

void
cold_reads_close(struct cold_reads *cold)
{
	if (cold == NULL)
		return;
	cold_reads_let_wait(cold, true);
	loop_task_cancel(cold->loop, &cold->task);
	loop_watch_close(cold->watch);
	executor_close(cold->executor);
	for (unsigned i = 0; i < COLD_THREADS; i++)
		group_free(cold->running[i]);
	group_free(cold->next);
	table_misses_deinit(&cold->misses);
	key_reader_deinit(&cold->keys);
	mem_free(cold);
}

void
cold_reads_let_wait(struct cold_reads *cold, bool may_wait)
{
	(void)view_reader_defer(
	    cold->keys.view, may_wait ? NULL : &cold->misses);
}

void
cold_reads_share(struct cold_reads *cold, struct view_reader *pinned)
{
	(void)view_reader_defer(pinned, view_reader_misses(cold->keys.view));
}

static void
start(struct cold_reads *cold)
{
	static const int nice_of[COLD_THREADS];

	if (cold->executor != NULL)
		return;
	cold->executor = executor_create(nice_of, COLD_THREADS);
	cold->watch = loop_executor_start(cold->loop, cold->executor);
}

/* On a thread of its own. */
static void
group_read(struct executor_job *job)
{
	struct group *group = job->context;
	struct error ignored;

	group->status = table_misses_read(&group->misses, &ignored);
}

static void
group_done(struct executor_job *job)
{
	struct group *group = job->context;
	struct cold_reads *cold = group->cold;
	struct cold_wait *wait;

	cold->running[group->thread] = NULL;
	cold->done_count++;
	while ((wait = LIST_FIRST(&group->waits)) != NULL) {
		cold_reads_release(wait);
		/*
		 * After a read error, retry with a blocking lookup, which
		 * reports it.
		 */
		if (group->status != STATUS_OK) {
			wait->count = COLD_WAITS_MAX;
			wait->window_count = COLD_WINDOWS_MAX;
		}
		wait->on_read(wait);
	}
	group_free(group);
	begin(cold);
}

static void
begin(void *context)
{
	struct cold_reads *cold = context;
	struct group *group = cold->next;
	unsigned thread = 0;

	while (thread < COLD_THREADS && cold->running[thread] != NULL)
		thread++;
	/* If all threads are busy, the first to finish starts the group. */
	if (group == NULL || thread == COLD_THREADS)
		return;
	start(cold);
	cold->next = NULL;
	cold->running[thread] = group;
	group->thread = thread;
	table_misses_move(&cold->misses, &group->misses);
	executor_submit(cold->executor, thread, &group->job);
}

static struct group *
group_create(struct cold_reads *cold)
{
	struct group *group = mem_new(sizeof(*group));

	group->job = (struct executor_job){.name = "cold-reads",
	    .run = group_read,
	    .on_done = group_done,
	    .context = group};
	group->cold = cold;
	table_misses_init(&group->misses);
	LIST_INIT(&group->waits);
	return group;
}

bool
cold_reads_miss(const struct cold_reads *cold)
{
	return cold != NULL && cold->misses.is_new;
}

bool
cold_reads_are_pending(const struct cold_reads *cold, uint64_t *progress)
{
	*progress = cold->done_count;
	for (unsigned i = 0; i < COLD_THREADS; i++)
		if (cold->running[i] != NULL)
			return true;
	return false;
}

void
cold_reads_pass(struct cold_reads *cold)
{
	cold->misses.is_new = false;
	cold->misses.has_moved = false;
}

static void
join_next_group(struct cold_reads *cold, struct cold_wait *wait)
{
	if (cold->next == NULL)
		cold->next = group_create(cold);
	/* The request may still be in another group's list. */
	cold_reads_release(wait);
	LIST_INSERT_HEAD(&cold->next->waits, wait, link);
	loop_defer(cold->loop, &cold->task);
}

bool
cold_reads_await(
    struct cold_reads *cold, struct cold_wait *wait, uint64_t place)
{
	if (wait->place != place || cold->misses.has_moved)
		wait->count = wait->window_count = 0;
	wait->place = place;
	cold->asks_left = cold->tries_left = COLD_ASKS;
	cold_reads_pass(cold);
	if (wait->count >= COLD_WAITS_MAX)
		return false;
	wait->count++;
	join_next_group(cold, wait);
	return true;
}

bool
cold_reads_await_window(struct cold_reads *cold, struct cold_wait *wait)
{
	if (wait->window_count >= COLD_WINDOWS_MAX)
		return false;
	table_misses_widen(&cold->misses,
	    u64_min((uint64_t)WINDOW_BYTES_MIN << wait->window_count++,
		COLD_WINDOW_BYTES_MAX));
	join_next_group(cold, wait);
	return true;
}

void
cold_reads_release(struct cold_wait *wait)
{
	if (wait->link.le_prev != NULL)
		LIST_REMOVE(wait, link);
	wait->link.le_prev = NULL;
}

bool
cold_reads_ask_now(struct cold_reads *cold)
{
	return cold->misses.is_new || cold->asks_left > 0 ||
	    cold->writes++ % COLD_ASK_EVERY == 0;
}

/* The period is odd, so that each of several alternating reads gets a turn. */
bool
cold_reads_try_now(struct cold_reads *cold)
{
	if (cold->tries_left > 0) {
		cold->tries_left--;
		return true;
	}
	return cold->misses.is_new ||
	    cold->queries++ % (COLD_ASK_EVERY - 1) == 0;
}

/* Prefetches the chunks that a command edits or returns. */
static void
prefetch_used_chunks(
    const struct chunked_string *string, const struct command *command)
{
	struct slice fields = command->value;
	struct bit_field field;
	size_t size;

	if ((command->flags & COMMAND_RETURN_OLD) != 0)
		chunked_string_prefetch(string, 0, string->size);
	if (command->op == COMMAND_OVERWRITE)
		chunked_string_prefetch(string,
		    command->delta == COMMAND_AT_END ? string->size
						     : (size_t)command->delta,
		    command->value.size);
	while (command->op == COMMAND_BITS && bit_field_take(&fields, &field)) {
		size_t offset = bit_field_isolate(&field, &size);

		chunked_string_prefetch(string, offset, size);
	}
}

/* Prefetches a key. Returns true, and opens it, if its value has chunks. */
static bool
prefetch_key(struct cold_reads *cold, unsigned database, struct slice key,
    struct chunked_string *string)
{
	struct entry entry;
	struct error ignored;
	bool found;

	string->context = &cold->keys;
	string->get = key_reader_get_elements;
	return key_reader_ask(&cold->keys, database, key, &entry, &found,
		   &ignored) == STATUS_OK &&
	    found && value_type_has_header(entry.type) &&
	    value_type_is_bytes(entry.type) &&
	    chunked_string_open(entry.value, string, &ignored) == STATUS_OK;
}

static void
prefetch_source(struct cold_reads *cold, unsigned database, struct slice key)
{
	struct chunked_string string;

	if (prefetch_key(cold, database, key, &string))
		chunked_string_prefetch(&string, 0, string.size);
}

/* Prefetches all keys whose values the command depends on. */
static void
ask_for(struct cold_reads *cold, const struct command *command)
{
	struct slice list = command->value;
	struct chunked_string string;
	struct slice key;

	if (command->op == COMMAND_COPY)
		prefetch_source(cold, command->source_database, command->value);
	while (command->op == COMMAND_COMBINE && command_list_take(&list, &key))
		prefetch_source(cold, command->database, key);
	if (prefetch_key(cold, command->database, command->key, &string))
		prefetch_used_chunks(&string, command);
}

bool
cold_reads_have(struct cold_reads *cold, struct batch_cursor commands)
{
	struct command command;
	bool group_end;

	cold->asks_left -= cold->asks_left > 0;
	while (batch_cursor_next(&commands, &command, &group_end))
		if (command_reads(&command))
			ask_for(cold, &command);
	return !cold->misses.is_new;
}

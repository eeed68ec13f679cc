#include "frontend/core/watch/watch_mark.h"

#include <stddef.h>

#include "common/base/arithmetic.h"
#include "common/base/failure_timeout.h"
#include "common/codec/integer.h"
#include "common/engine/command/growth.h"
#include "common/engine/feed/change.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/loop/loop.h"
#include "frontend/write_client/write_client.h"
#include "frontend/write_client/write_submit.h"

#define HOUR_MS UINT64_C(3600000)
#define RENEW_MS HOUR_MS
/* A watch may have ended just before the next renewal. */
#define KEEP_MS (24 * HOUR_MS + RENEW_MS)

#define CHECK_MS 400u
/* New watches wait this long for a write of the entry. */
#define WRITE_MS failure_timeout(SILENCE_OF_WORKER, 3000)

#define KIND_OFFSET 8u

static enum watch_mark_kind
decode_kind(struct slice value)
{
	return value.size >= WATCH_MARK_BYTES &&
		value.data[KIND_OFFSET] <= WATCH_MARK_LATE
	    ? (enum watch_mark_kind)value.data[KIND_OFFSET]
	    : WATCH_MARK_RENEWED;
}

enum status
watch_mark_read(
    struct key_reader *keys, struct watch_mark *out, struct error *err)
{
	struct entry entry;
	bool found;

	*out = (struct watch_mark){0};
	if (key_reader_ask(keys, SYSTEM_DATABASE, slice_of_string(WATCHED_KEY),
		&entry, &found, err) != STATUS_OK)
		return err->code;
	if (!found)
		return STATUS_OK;
	out->sequence = entry.sequence;
	if (entry.value.size >= WATCH_MARK_BYTES)
		out->time_ms = u64_load(entry.value.data);
	out->age_ms =
	    u64_excess(view_reader_shown_ms(keys->view), out->time_ms);
	out->kind = decode_kind(entry.value);
	return STATUS_OK;
}

bool
watch_mark_has_lapsed(const struct watch_mark *mark)
{
	return mark->age_ms >= KEEP_MS;
}

/* Of several workers that have read the same entry, one succeeds. */
static struct command
conditional_command(enum command_op op, const struct watch_mark *mark)
{
	return (struct command){.op = op,
	    .flags = command_if_unchanged(mark->sequence),
	    .sequence = mark->sequence,
	    .database = SYSTEM_DATABASE,
	    .key = slice_of_string(WATCHED_KEY)};
}

struct command
watch_mark_deletion(const struct watch_mark *mark)
{
	return conditional_command(COMMAND_DELETE, mark);
}

static struct command
put_command(const struct watch_mark *mark, uint64_t time_ms,
    enum watch_mark_kind kind, uint8_t value[WATCH_MARK_BYTES])
{
	struct command command = conditional_command(COMMAND_PUT, mark);

	u64_store(value, time_ms);
	value[KIND_OFFSET] = (uint8_t)kind;
	command.value = slice_of(value, WATCH_MARK_BYTES);
	return command;
}

struct command
watch_mark_touch(const struct watch_mark *mark, uint8_t value[WATCH_MARK_BYTES])
{
	return put_command(mark, mark->time_ms, WATCH_MARK_RENEWED, value);
}

bool
watch_mark_is_gap(const struct change *change)
{
	if (!slice_equal(change->key, slice_of_string(WATCHED_KEY)))
		return change_is_expiry_gap(change);
	/* A watch that reads the first mark has a cursor from before it. */
	return change->kind == CHANGE_DELETE ||
	    decode_kind(change->value) != WATCH_MARK_RENEWED;
}

/* Keeping the entry */

static void
on_result(struct write_waiter *waiter, const struct write_result *result)
{
	struct watch_marker *marker = (struct watch_marker *)waiter;
	bool is_evaluated = result->outcome == WRITE_EVALUATED;
	bool is_applied = is_evaluated && result->worst == GROUP_APPLIED;

	marker->is_writing = false;
	marker->has_failed = !is_applied &&
	    !(is_evaluated && result->worst == GROUP_CONDITION_FAILED);
	if (is_applied && marker->written_kind == WATCH_MARK_LATE)
		marker->owes_gap = false;
	marker->next_check_ms = marker->has_failed
	    ? loop_now_ms(marker->front->loop) + CHECK_MS
	    : 0;
	marker->on_change(marker->context);
}

static void
write_mark(
    struct watch_marker *marker, const struct watch_mark *mark, bool is_gap)
{
	struct front *front = marker->front;
	uint8_t value[WATCH_MARK_BYTES];
	/* The second one lets a short disk admit the write. */
	struct command commands[] = {{0}, growth_removal_marker()};
	struct error ignored;

	marker->written_kind =
	    mark->sequence == 0 ? WATCH_MARK_FIRST : WATCH_MARK_RENEWED;
	if (is_gap)
		marker->written_kind = WATCH_MARK_LATE;
	commands[0] = put_command(mark, view_reader_shown_ms(front->reader),
	    marker->written_kind, value);
	marker->written_ms = loop_now_ms(front->loop);
	marker->is_writing = write_submit_group(front->write_client, commands,
				 2, &marker->waiter, &ignored) == STATUS_OK;
	/* A client without room has it again soon. */
	marker->has_failed = !marker->is_writing && ignored.code != STATUS_BUSY;
}

static void
on_read(struct cold_wait *wait)
{
	struct watch_marker *marker = (struct watch_marker *)((char *)wait -
	    offsetof(struct watch_marker, cold));

	marker->next_check_ms = 0;
	marker->on_change(marker->context);
}

void
watch_marker_renew(struct watch_marker *marker)
{
	struct front *front = marker->front;
	uint64_t now_ms = loop_now_ms(front->loop);
	struct watch_mark mark;
	struct error err;

	if (marker->is_writing || now_ms < marker->next_check_ms)
		return;
	marker->next_check_ms = now_ms + CHECK_MS;
	marker->is_marked = marker->has_failed = false;
	front->is_fresh = false;
	if (front_refresh(front, &err) != STATUS_OK)
		return;
	if (watch_mark_read(&marker->keys, &mark, &err) != STATUS_OK) {
		marker->has_failed = err.code != STATUS_COLD ||
		    !cold_reads_await(
			front->cold, &marker->cold, marker->read_count);
		return;
	}
	marker->read_count++;
	/* An older entry could be deleted before a new watch has started. */
	marker->is_marked = mark.sequence != 0 && mark.age_ms < KEEP_MS / 2;
	if (mark.sequence == 0 || mark.age_ms >= RENEW_MS || marker->owes_gap)
		write_mark(marker, &mark, marker->owes_gap);
}

void
watch_marker_announce_gap(
    struct watch_marker *marker, const struct watch_mark *mark)
{
	if (!marker->is_writing)
		write_mark(marker, mark, true);
}

bool
watch_marker_admit(struct watch_marker *marker)
{
	bool is_overdue;

	watch_marker_renew(marker);
	if (marker->is_marked)
		return true;
	is_overdue = marker->is_writing &&
	    loop_now_ms(marker->front->loop) - marker->written_ms >= WRITE_MS;
	if (!marker->has_failed && !is_overdue)
		return false;
	marker->owes_gap = true;
	return true;
}

void
watch_marker_init(struct watch_marker *marker, struct front *front,
    void (*on_change)(void *context), void *context)
{
	*marker = (struct watch_marker){
	    .waiter = {.on_result = on_result, .passes_fences = true},
	    .front = front,
	    .on_change = on_change,
	    .context = context,
	    .keys.view = front->reader,
	    .cold.on_read = on_read};
}

void
watch_marker_deinit(struct watch_marker *marker)
{
	cold_reads_release(&marker->cold);
	key_reader_deinit(&marker->keys);
}

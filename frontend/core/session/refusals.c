#include "frontend/core/session/refusals.h"

#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/array.h"
#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/loop/loop.h"
#include "frontend/core/worker/front.h"
#include "frontend/core/session/identity.h"
#include "frontend/core/session/session.h"

#define LOG_INTERVAL_MS 1000

static const char *const words[] = {
    [ACCESS_NO_LOGIN] = "login",
    [ACCESS_NO_COMMAND] = "command",
    [ACCESS_NO_KEY] = "key",
    [ACCESS_NO_DATABASE] = "database",
    [ACCESS_NO_CHANNEL] = "channel",
};

static bool
is_same(const struct refusal *a, const struct refusal *b)
{
	return a->access == b->access && a->context == b->context &&
	    strcmp(a->name, b->name) == 0 &&
	    slice_equal(slice_of(a->object, a->object_size),
		slice_of(b->object, b->object_size));
}

/* Puts it in front; in place of the same one, or else of the oldest. */
static void
add(struct refusals *refusals, struct refusal *refusal)
{
	size_t place = 0;

	while (
	    place < refusals->count && !is_same(&refusals->all[place], refusal))
		place++;
	if (place < refusals->count)
		refusal->count += refusals->all[place].count;
	else if (place < REFUSALS_MAX)
		refusals->count++;
	else
		place--;
	memmove(&refusals->all[1], &refusals->all[0], place * sizeof(*refusal));
	refusals->all[0] = *refusal;
}

void
refusals_note(const struct identity *identity, enum access access,
    enum refusal_context context, struct slice object, struct slice name)
{
	struct front *front = identity->front;
	struct refusals *refusals = front->refusals;
	const struct stream *stream = identity->session->stream;
	struct refusal refusal = {.access = access,
	    .context = context,
	    .count = 1,
	    .last_ns = loop_now_ns(front->loop)};
	uint64_t suppressed;

	/* The request will run again, after the pending writes. */
	if (identity->session->is_in_trial)
		return;
	/* A denial in a script is final, so it is always recorded. */
	if (context != REFUSED_IN_SCRIPT && !identity_is_current(identity))
		return;
	refusal.object_size = u64_min(object.size, REFUSAL_OBJECT_BYTES_MAX);
	if (refusal.object_size > 0)
		memcpy(refusal.object, object.data, refusal.object_size);
	snprintf(refusal.name, sizeof(refusal.name), "%.*s", (int)name.size,
	    (const char *)name.data);
	/* The client of a script may have disconnected. */
	if (stream != NULL) {
		refusal.session = stream_number(stream);
		stream_peer(stream, refusal.peer);
	}
	add(refusals, &refusal);
	refusals->limiter.interval_ms = LOG_INTERVAL_MS;
	if (log_limiter_pass(
		&refusals->limiter, loop_now_ms(front->loop), &suppressed))
		log_event(LOG_WARN, "access_refused",
		    "what=%s user=\"%s\" peer=%s suppressed=%" PRIu64,
		    words[access],
		    user_is_name(slice_of_string(refusal.name)) ? refusal.name
								: "?",
		    refusal.peer, suppressed);
}

void
refusals_encode(
    const struct refusals *refusals, uint64_t number_base, struct buffer *out)
{
	struct buffer record = {0};

	for (size_t i = 0; i < refusals->count; i++) {
		const struct refusal *refusal = &refusals->all[i];

		buffer_clear(&record, SIZE_MAX);
		u32_append(&record, refusal->access);
		u32_append(&record, refusal->context);
		u64_append(&record, number_base + refusal->session);
		u64_append(&record, refusal->count);
		u64_append(&record, refusal->last_ns);
		sized_append(&record, slice_of_string(refusal->name));
		sized_append(&record, slice_of_string(refusal->peer));
		sized_append(
		    &record, slice_of(refusal->object, refusal->object_size));
		sized_append(out, buffer_slice(&record));
	}
	buffer_deinit(&record);
}

/* A text of fewer than `size` bytes. */
static bool
take_text(struct slice *record, char *out, size_t size)
{
	struct slice text;

	if (!sized_take(record, &text) || text.size >= size)
		return false;
	snprintf(out, size, "%.*s", (int)text.size, (const char *)text.data);
	return true;
}

static bool
decode(struct slice record, struct refusal *refusal)
{
	struct slice object;
	uint32_t access;
	uint32_t context;

	if (!u32_take(&record, &access) || access < ACCESS_NO_LOGIN ||
	    access > ACCESS_NO_CHANNEL || !u32_take(&record, &context) ||
	    context > REFUSED_IN_SCRIPT ||
	    !u64_take(&record, &refusal->session) ||
	    !u64_take(&record, &refusal->count) ||
	    !u64_take(&record, &refusal->last_ns) ||
	    !take_text(&record, refusal->name, sizeof(refusal->name)) ||
	    !take_text(&record, refusal->peer, sizeof(refusal->peer)) ||
	    !sized_take(&record, &object) ||
	    object.size > sizeof(refusal->object))
		return false;
	refusal->access = (enum access)access;
	refusal->context = (enum refusal_context)context;
	if (object.size > 0)
		memcpy(refusal->object, object.data, object.size);
	refusal->object_size = object.size;
	return true;
}

struct noted {
	struct refusal refusal;
	size_t place; /* each process has its newest first */
};

/* Sorts oldest first. Equal times keep the order of their process. */
static int
compare(const void *first, const void *second)
{
	const struct noted *a = first;
	const struct noted *b = second;

	if (a->refusal.last_ns != b->refusal.last_ns)
		return a->refusal.last_ns < b->refusal.last_ns ? -1 : 1;
	return a->place > b->place ? -1 : a->place < b->place;
}

void
refusals_join(struct refusals *refusals, struct slice encoded)
{
	struct noted *all = NULL;
	struct slice record;
	size_t count = 0;

	while (sized_take(&encoded, &record)) {
		all = array_grow(all, count, sizeof(*all));
		all[count].place = count;
		if (decode(record, &all[count].refusal))
			count++;
	}
	if (count > 0)
		qsort(all, count, sizeof(*all), compare);
	for (size_t i = 0; i < count; i++)
		add(refusals, &all[i].refusal);
	mem_free(all);
}

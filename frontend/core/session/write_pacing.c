#include "frontend/core/session/write_pacing.h"

#include "common/base/arithmetic.h"
#include "common/base/failure_timeout.h"
#include "common/base/mem.h"
#include "common/base/sync_point.h"
#include "common/loop/loop.h"
#include "common/engine/types/elements.h"
#include "frontend/core/session/session.h"
#include "common/engine/reader/key_reader.h"

#define HOLD_MS_MAX 1000U
#define POLL_MS 10U
/* The indexer publishes at least every 32 ms. */
#define SILENCE_MS failure_timeout(SILENCE_OF_WORKER, 500)

#define HEAVIEST_DIVISOR 8U
/* A writer of up to 16 small documents a second is never held. */
#define CAUSE_WEIGHT_MIN (32 * (uint64_t)BACKLOG_WRITE_WEIGHT)

struct write_pacing {
	struct shared_file file;
	struct loop_timer *timer;
	LIST_HEAD(, paced_session) held;
};

/* Only a session that has written to a listed index has one. */
struct paced_session {
	struct session *session;
	struct {
		uint64_t index_hash;
		uint64_t load;
	} backlogs[BACKLOGS_MAX];
	uint32_t scripted; /* the backlogs that its scripts have added to */
	uint32_t awaited; /* those that hold it; 0: it is not in `held` */
	uint64_t held_ms; /* when its hold began */
	/* The requests before this offset of the stream wait until `end_ms`. */
	uint64_t input_end;
	uint64_t end_ms;
	LIST_ENTRY(paced_session) link;
};

static unsigned
lowest_bit(uint32_t bits)
{
	return (unsigned)__builtin_ctz(bits);
}

/* A page from before a reboot may have a time in the future. */
static bool
is_published(const struct front *front)
{
	uint64_t published_ms = front->backlogs->published_ms;
	uint64_t now_ms = loop_now_ms(front->loop);

	return now_ms < published_ms + SILENCE_MS &&
	    published_ms < now_ms + SILENCE_MS;
}

/* A stopping worker finishes its requests as soon as it can. */
static uint32_t
find_paced(const struct front *front)
{
	return is_published(front) && front->stage == FRONT_SERVES
	    ? front->backlogs->paced & front->backlogs->listed
	    : 0;
}

static bool
may_wait(const struct paced_session *paced)
{
	return loop_now_ms(paced->session->front->loop) < paced->end_ms ||
	    sync_point_skips("pacing_limit");
}

static void
end_hold(struct paced_session *paced)
{
	if (paced == NULL || paced->awaited == 0)
		return;
	metrics_observe(METRIC_PACING_TIME, 0, 0,
	    (loop_now_ms(paced->session->front->loop) - paced->held_ms) *
		1000000);
	paced->awaited = 0;
	LIST_REMOVE(paced, link);
}

static void
resume_sessions(void *context)
{
	struct front *front = context;
	struct write_pacing *pacing = front->write_pacing;
	uint32_t backlogs = find_paced(front);
	struct paced_session *next;

	for (struct paced_session *paced = LIST_FIRST(&pacing->held);
	     paced != NULL; paced = next) {
		next = LIST_NEXT(paced, link);
		if ((paced->awaited & backlogs) != 0 && may_wait(paced))
			continue;
		end_hold(paced);
		session_wake(paced->session);
	}
	if (!LIST_EMPTY(&pacing->held))
		loop_timer_start(pacing->timer, POLL_MS);
}

void
write_pacing_open(struct front *front, const char *runtime_directory)
{
	struct write_pacing *pacing = mem_new(sizeof(*pacing));

	pacing->timer = loop_timer_create(front->loop, resume_sessions, front);
	front->backlogs = backlog_page_map(&pacing->file, runtime_directory);
	front->write_pacing = pacing;
}

void
write_pacing_close(struct front *front)
{
	struct write_pacing *pacing = front->write_pacing;

	if (pacing == NULL)
		return;
	backlog_page_unmap(&pacing->file, front->backlogs);
	loop_timer_close(pacing->timer);
	mem_free(pacing);
}

/* Weights */

/* Returns VALUE_STRING, which no index has, for a key that is missing. */
static enum value_type
find_stored_type(struct front *front, unsigned database, struct slice key)
{
	struct key_reader keys = {.view = front->reader};
	enum value_type type = VALUE_STRING;
	struct error ignored;
	struct entry entry;
	bool is_found;

	if (front_refresh(front, &ignored) == STATUS_OK &&
	    key_reader_get(&keys, database, key, &entry, &is_found, &ignored) ==
		STATUS_OK &&
	    is_found)
		type = entry.type;
	key_reader_deinit(&keys);
	return type;
}

/* A deletion costs the indexer little, so it has no type here. */
static enum value_type
find_written_type(struct front *front, const struct command *command)
{
	switch (command->op) {
	case COMMAND_ELEMENTS:
		return value_type_stored(elements_list_type(command->value));
	case COMMAND_EXTENSION:
		return command_put_type(command);
	case COMMAND_EXPIRE:
	case COMMAND_PERSIST:
		return find_stored_type(front, command->database, command->key);
	case COMMAND_COPY:
		return find_stored_type(
		    front, command->source_database, command->value);
	default:
		return VALUE_STRING;
	}
}

void
write_pacing_weigh(struct front *front, struct batch_cursor commands,
    unsigned script_count, struct backlog_weights *out)
{
	uint32_t listed = is_published(front) ? front->backlogs->listed : 0;
	struct command command;
	bool is_group_end;

	out->backlogs = 0;
	while (listed != 0 &&
	    batch_cursor_next(&commands, &command, &is_group_end))
		for (uint32_t rest = listed; rest != 0; rest &= rest - 1) {
			unsigned i = lowest_bit(rest);
			const struct backlog *backlog =
			    &front->backlogs->backlogs[i];

			if (backlog->database != command.database ||
			    !backlog_covers(backlog, command.key) ||
			    backlog->type != find_written_type(front, &command))
				continue;
			if ((out->backlogs & 1U << i) == 0)
				out->weights[i] = 0;
			out->backlogs |= 1U << i;
			out->weights[i] +=
			    (BACKLOG_WRITE_WEIGHT + command.value.size) /
			    script_count;
		}
}

/* Returns the session's load on a backlog. */
static uint64_t *
find_load(struct session *session, unsigned number)
{
	uint64_t hash = session->front->backlogs->backlogs[number].index_hash;
	struct paced_session *paced = session->paced;

	if (paced == NULL) {
		paced = session->paced = mem_new(sizeof(*paced));
		paced->session = session;
	}
	if (paced->backlogs[number].index_hash != hash) {
		paced->backlogs[number].index_hash = hash;
		paced->backlogs[number].load = 0;
		paced->scripted &= ~(1U << number);
	}
	return &paced->backlogs[number].load;
}

static void
add_weights(struct session *session, const struct backlog_weights *added)
{
	uint64_t now_ms = loop_now_ms(session->front->loop);

	for (uint32_t rest = added->backlogs; rest != 0; rest &= rest - 1) {
		unsigned i = lowest_bit(rest);
		struct backlog *backlog =
		    &session->front->backlogs->backlogs[i];
		uint64_t *load = find_load(session, i);

		*load = load_add(*load, added->weights[i], now_ms);
		backlog->local_load =
		    load_add(backlog->local_load, added->weights[i], now_ms);
		if (load_weight(*load, now_ms) >
		    load_weight(backlog->heaviest_load, now_ms))
			backlog->heaviest_load = *load;
	}
}

static uint64_t
find_cause_weight(const struct backlog *backlog, uint64_t now_ms)
{
	uint64_t heaviest = u64_max(load_weight(backlog->heaviest_load, now_ms),
	    u64_excess(load_weight(backlog->total_load, now_ms),
		load_weight(backlog->local_load, now_ms)));

	return u64_max(heaviest / HEAVIEST_DIVISOR, CAUSE_WEIGHT_MIN);
}

/* Returns the paced backlogs that the session causes, with these writes. */
static uint32_t
find_caused(struct session *session, const struct backlog_weights *added)
{
	const struct front *front = session->front;
	uint64_t now_ms = loop_now_ms(front->loop);
	uint32_t caused = 0;

	for (uint32_t rest = added->backlogs & find_paced(front); rest != 0;
	     rest &= rest - 1) {
		unsigned i = lowest_bit(rest);

		if (load_weight(*find_load(session, i), now_ms) +
			added->weights[i] >=
		    find_cause_weight(&front->backlogs->backlogs[i], now_ms))
			caused |= 1U << i;
	}
	return caused;
}

/* Holds */

/* Returns false if the request has waited for long enough. */
static bool
begin_hold(struct paced_session *paced, uint32_t backlogs)
{
	struct front *front = paced->session->front;
	struct stream *stream = paced->session->stream;
	struct write_pacing *pacing = front->write_pacing;
	uint64_t now_ms = loop_now_ms(front->loop);
	uint64_t received = stream_received_bytes(stream);
	uint64_t offset = received - stream_input(stream).size;

	if (offset >= paced->input_end) {
		/* An edit has left the input before it commits. */
		paced->input_end = u64_max(received, offset + 1);
		paced->end_ms = now_ms + HOLD_MS_MAX;
	}
	if (!may_wait(paced))
		return false;
	if (paced->awaited == 0) {
		metrics_add(METRIC_PACING_HOLDS, 0, 0, 1);
		paced->held_ms = now_ms;
		LIST_INSERT_HEAD(&pacing->held, paced, link);
	}
	paced->awaited = backlogs;
	if (!loop_timer_is_running(pacing->timer))
		loop_timer_start(pacing->timer, POLL_MS);
	return true;
}

static bool
hold_if_cause(struct session *session, const struct backlog_weights *added)
{
	uint32_t caused = find_caused(session, added);

	if (caused != 0 && begin_hold(session->paced, caused))
		return true;
	end_hold(session->paced);
	return false;
}

bool
write_pacing_holds(struct session *session, struct batch_cursor commands)
{
	struct backlog_weights added;

	write_pacing_weigh(session->front, commands, 1, &added);
	if (hold_if_cause(session, &added))
		return true;
	add_weights(session, &added);
	return false;
}

bool
write_pacing_holds_script(struct session *session)
{
	return session->paced != NULL &&
	    hold_if_cause(session,
		&(struct backlog_weights){
		    .backlogs = session->paced->scripted});
}

void
write_pacing_count_script(
    struct session *session, const struct backlog_weights *weights)
{
	if (weights->backlogs == 0)
		return;
	add_weights(session, weights);
	session->paced->scripted |= weights->backlogs;
}

void
write_pacing_forget(struct session *session)
{
	end_hold(session->paced);
	mem_free(session->paced);
}

#include "replicator/node/read_barrier.h"

#include "common/base/arithmetic.h"
#include "common/base/check.h"

void
read_barrier_init(struct read_barrier *barrier,
    const struct read_barrier_host *host, unsigned repeat_ms,
    uint64_t first_number)
{
	*barrier = (struct read_barrier){
	    .host = *host,
	    .repeat_ms = repeat_ms,
	    /* Far from the end: numbers are never 0. */
	    .number = first_number >> 1 | 1,
	};
	TAILQ_INIT(&barrier->gathering);
	TAILQ_INIT(&barrier->asked);
}

void
read_barrier_add(
    struct read_barrier *barrier, struct read_request *request, uint64_t due_ms)
{
	request->due_ms = due_ms;
	TAILQ_INSERT_TAIL(&barrier->gathering, request, link);
}

/* Answering */

static void
answer_all(struct read_list *list, enum status status, uint64_t index)
{
	struct read_list answered = TAILQ_HEAD_INITIALIZER(answered);
	struct read_request *request;

	/* Who is answered may read again, which is of the next question. */
	TAILQ_CONCAT(&answered, list, link);
	while ((request = TAILQ_FIRST(&answered)) != NULL) {
		TAILQ_REMOVE(&answered, request, link);
		request->on_done(request->context, status, index);
	}
}

static void
give_up(struct read_list *list, uint64_t now_ms)
{
	struct read_request *request;

	while ((request = TAILQ_FIRST(list)) != NULL &&
	    request->due_ms <= now_ms) {
		TAILQ_REMOVE(list, request, link);
		request->on_done(request->context, STATUS_UNAVAILABLE, 0);
	}
}

void
read_barrier_end(struct read_barrier *barrier)
{
	answer_all(&barrier->asked, STATUS_UNAVAILABLE, 0);
	answer_all(&barrier->gathering, STATUS_UNAVAILABLE, 0);
}

/* As the leader */

static void
note_question(struct read_barrier *barrier, uint64_t server, uint64_t number)
{
	struct read_questions *next = &barrier->next;

	for (size_t i = 0; i < next->count; i++) {
		if (next->questions[i].server == server) {
			next->questions[i].number = number;
			return;
		}
	}
	/* It will ask again. */
	if (next->count < READ_QUESTIONS_MAX)
		next->questions[next->count++] =
		    (struct read_question){server, number};
}

static void
end_round(struct read_barrier *barrier)
{
	barrier->current.count = 0;
}

static void
send_round(struct read_barrier *barrier, const struct read_barrier_view *view)
{
	struct read_message message = {
	    .step = READ_ROUND,
	    .term = barrier->round_term,
	    .number = barrier->round,
	};

	barrier->round_ms = view->now_ms;
	for (size_t i = 0; i < barrier->voters.count; i++) {
		const struct server *server = &barrier->voters.servers[i];

		if (server->role == SERVER_VOTER &&
		    !barrier->has_confirmed[i] &&
		    (!barrier->is_narrow || barrier->was_quick[i]))
			barrier->host.send(
			    barrier->host.context, server->id, &message);
	}
}

/* The questions that have come are answered by what is committed now. */
static void
begin_round(struct read_barrier *barrier, const struct read_barrier_view *view)
{
	barrier->current = barrier->next;
	barrier->next.count = 0;
	barrier->round = ++barrier->number;
	barrier->round_term = view->term;
	barrier->round_index = view->commit_index;
	barrier->voters = *view->configuration;
	barrier->is_narrow = view->now_ms < barrier->narrow_until_ms;
	if (!barrier->is_narrow)
		barrier->narrow_until_ms = view->now_ms + barrier->repeat_ms;
	for (size_t i = 0; i < barrier->voters.count; i++) {
		barrier->was_quick[i] = barrier->has_confirmed[i];
		barrier->has_confirmed[i] =
		    barrier->voters.servers[i].id == view->self;
	}
	send_round(barrier, view);
}

static uint64_t
round_due_ms(const struct read_barrier *barrier)
{
	return barrier->round_ms +
	    (barrier->is_narrow ? READ_NARROW_MS : barrier->repeat_ms);
}

static bool
has_majority(const struct read_barrier *barrier)
{
	size_t count = 0;

	for (size_t i = 0; i < barrier->voters.count; i++)
		count += barrier->voters.servers[i].role == SERVER_VOTER &&
		    barrier->has_confirmed[i];
	return count > configuration_voter_count(&barrier->voters) / 2;
}

static void
take_index(struct read_barrier *barrier, uint64_t number, uint64_t index)
{
	if (TAILQ_EMPTY(&barrier->asked) || number != barrier->asked_number)
		return;
	answer_all(&barrier->asked, STATUS_OK, index);
}

static void
answer_question(struct read_barrier *barrier, uint64_t server, uint64_t number,
    uint64_t index)
{
	struct read_message message = {
	    .step = READ_INDEX, .number = number, .index = index};

	barrier->host.send(barrier->host.context, server, &message);
}

static void
answer_round(struct read_barrier *barrier, const struct read_barrier_view *view)
{
	struct read_questions answered = barrier->current;

	end_round(barrier);
	for (size_t i = 0; i < answered.count; i++) {
		const struct read_question *question = &answered.questions[i];

		if (question->server == view->self)
			take_index(
			    barrier, question->number, barrier->round_index);
		else
			answer_question(barrier, question->server,
			    question->number, barrier->round_index);
	}
}

/* The round that is under way, and the next one. */
static void
lead(struct read_barrier *barrier, const struct read_barrier_view *view)
{
	if (!view->is_ready || view->term != barrier->round_term)
		end_round(barrier);
	if (!view->is_ready) {
		/* Who asked asks again, whoever leads then. */
		barrier->next.count = 0;
		return;
	}
	if (barrier->current.count > 0 && has_majority(barrier))
		answer_round(barrier, view);
	if (barrier->current.count == 0 && barrier->next.count > 0) {
		begin_round(barrier, view);
		/* The only voter is a majority. */
		if (has_majority(barrier))
			answer_round(barrier, view);
	} else if (barrier->current.count > 0 &&
	    view->now_ms >= round_due_ms(barrier)) {
		barrier->is_narrow = false;
		send_round(barrier, view);
	}
}

/* As who asks */

static void
send_question(
    struct read_barrier *barrier, const struct read_barrier_view *view)
{
	struct read_message message = {
	    .step = barrier->is_by_lease ? READ_ASK_LEASED : READ_ASK,
	    .number = barrier->asked_number};

	barrier->asked_ms = view->now_ms;
	barrier->asked_leader = view->leader;
	if (view->leader == view->self)
		note_question(barrier, view->self, barrier->asked_number);
	else if (view->leader != 0)
		barrier->host.send(
		    barrier->host.context, view->leader, &message);
}

static bool
all_by_lease(const struct read_list *list)
{
	const struct read_request *request;

	TAILQ_FOREACH(request, list, link) {
		if (!request->by_lease)
			return false;
	}
	return true;
}

static void
ask(struct read_barrier *barrier, const struct read_barrier_view *view)
{
	if (TAILQ_EMPTY(&barrier->asked)) {
		if (TAILQ_EMPTY(&barrier->gathering))
			return;
		TAILQ_CONCAT(&barrier->asked, &barrier->gathering, link);
		barrier->asked_number = ++barrier->number;
		barrier->is_by_lease = all_by_lease(&barrier->asked);
		send_question(barrier, view);
	} else if (view->leader != barrier->asked_leader ||
	    view->now_ms >= barrier->asked_ms + barrier->repeat_ms) {
		send_question(barrier, view);
	}
}

/* Events */

void
read_barrier_receive(struct read_barrier *barrier,
    const struct read_barrier_view *view, uint64_t from,
    const struct read_message *message)
{
	struct read_message confirm = {
	    .step = READ_CONFIRM,
	    .term = message->term,
	    .number = message->number,
	};

	switch (message->step) {
	case READ_ASK:
	case READ_ASK_LEASED:
		if (!view->is_ready)
			return;
		if (message->step == READ_ASK_LEASED &&
		    view->now_ms < view->lease_ms)
			answer_question(
			    barrier, from, message->number, view->commit_index);
		else
			note_question(barrier, from, message->number);
		return;
	case READ_ROUND:
		/* It has voted for nobody later, and follows this leader. */
		if (message->term == view->term && from == view->leader)
			barrier->host.send(
			    barrier->host.context, from, &confirm);
		return;
	case READ_CONFIRM:
		if (barrier->current.count == 0 ||
		    message->number != barrier->round ||
		    message->term != barrier->round_term)
			return;
		for (size_t i = 0; i < barrier->voters.count; i++) {
			if (barrier->voters.servers[i].id == from)
				barrier->has_confirmed[i] = true;
		}
		return;
	case READ_INDEX:
		take_index(barrier, message->number, message->index);
		return;
	}
}

void
read_barrier_settle(
    struct read_barrier *barrier, const struct read_barrier_view *view)
{
	give_up(&barrier->asked, view->now_ms);
	give_up(&barrier->gathering, view->now_ms);
	ask(barrier, view);
	lead(barrier, view);
	/* What the leader asked itself is answered: the next may begin. */
	if (TAILQ_EMPTY(&barrier->asked) && !TAILQ_EMPTY(&barrier->gathering)) {
		ask(barrier, view);
		lead(barrier, view);
	}
}

uint64_t
read_barrier_due_ms(const struct read_barrier *barrier)
{
	const struct read_request *asked = TAILQ_FIRST(&barrier->asked);
	const struct read_request *gathering = TAILQ_FIRST(&barrier->gathering);
	uint64_t due_ms = UINT64_MAX;

	if (asked != NULL)
		due_ms = u64_min(
		    asked->due_ms, barrier->asked_ms + barrier->repeat_ms);
	if (gathering != NULL)
		due_ms = u64_min(due_ms, gathering->due_ms);
	if (barrier->current.count > 0)
		due_ms = u64_min(due_ms, round_due_ms(barrier));
	return due_ms;
}

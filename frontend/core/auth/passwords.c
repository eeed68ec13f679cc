#include "frontend/core/auth/passwords.h"

#include <sys/queue.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/executor/executor.h"
#include "common/loop/loop.h"
#include "common/loop/loop_executor.h"
#include "common/protocols/access/secret.h"
#include "common/protocols/access/user_change.h"
#include "frontend/core/auth/digest_set.h"
#include "frontend/core/auth/guesses.h"
#include "frontend/core/auth/hash_permits.h"

/* A task without a permit then waits again, unless the worker is stopping. */
#define PERMIT_WAIT_MS 2000u

/* Each lane hashes one password at a time. */
enum lane {
	LANE_FREE, /* for networks that are not throttled */
	LANE_SLOWED,
	LANE_COUNT,
};

/* Password guessing must not take CPU time from other clients. */
static const int nice_of[LANE_COUNT] = {[LANE_SLOWED] = 2};

enum task_state {
	TASK_WAITS,
	TASK_RUNS,
	TASK_DONE,
	TASK_REFUSED,
};

/* A request that needs a slow hash. */
struct password_task {
	struct executor_job job;
	TAILQ_ENTRY(password_task) link; /* while it waits */
	struct passwords *passwords;
	struct password_request *asker; /* NULL if the caller has gone */
	enum task_state state;
	enum lane lane; /* where it runs */
	/* Copies for its thread, because a reload may change the originals. */
	struct hash_permits permits;
	struct secret_limits limits;
	struct buffer question; /* as encode() makes it */
	bool is_login;
	bool is_duplicate; /* of a login that was pending when it came */
	bool has_hashed; /* false if its thread got no permit */
	uint64_t network;
	uint64_t asked_ms;
	struct buffer out;
};

struct passwords {
	struct loop *loop;
	struct executor *executor; /* NULL until the first request */
	struct loop_watch *watch;
	struct loop_timer *timer; /* until the next throttled check may run */
	TAILQ_HEAD(, password_task) waiting; /* the oldest first */
	unsigned waiting_count; /* without duplicates */
	struct password_task *running[LANE_COUNT]; /* NULL: none */
	struct hash_permits permits[LANE_COUNT];
	struct secret_limits limits;
	bool is_stopping;
	unsigned slowed_count; /* that were picked */
	struct guesses guesses;
	struct digest_set right; /* secrets, each with its password */
	struct digest_set wrong; /* requests that failed */
};

static void run_next(void *context);

struct passwords *
passwords_create(struct loop *loop, const char *directory, unsigned hashes,
    const struct secret_limits *limits)
{
	struct passwords *passwords = mem_new(sizeof(*passwords));

	passwords->loop = loop;
	passwords->limits = *limits;
	passwords->timer = loop_timer_create(loop, run_next, passwords);
	TAILQ_INIT(&passwords->waiting);
	for (int i = 0; i < LANE_COUNT; i++)
		hash_permits_open(&passwords->permits[i], directory, hashes);
	return passwords;
}

void
passwords_set_limits(struct passwords *passwords, unsigned hashes,
    const struct secret_limits *limits)
{
	passwords->limits = *limits;
	for (int i = 0; i < LANE_COUNT; i++)
		passwords->permits[i].count = hashes;
}

static void
dequeue(struct password_task *task)
{
	TAILQ_REMOVE(&task->passwords->waiting, task, link);
	task->passwords->waiting_count -= !task->is_duplicate;
}

static void
task_free(struct password_task *task)
{
	if (task == NULL)
		return;
	if (task->asker != NULL)
		task->asker->task = NULL;
	if (task->state == TASK_WAITS)
		dequeue(task);
	buffer_forget(&task->question);
	buffer_deinit(&task->out);
	mem_free(task);
}

void
passwords_close(struct passwords *passwords)
{
	if (passwords == NULL)
		return;
	loop_watch_close(passwords->watch);
	loop_timer_close(passwords->timer);
	executor_close(passwords->executor);
	for (int i = 0; i < LANE_COUNT; i++) {
		task_free(passwords->running[i]);
		hash_permits_close(&passwords->permits[i]);
	}
	while (!TAILQ_EMPTY(&passwords->waiting))
		task_free(TAILQ_FIRST(&passwords->waiting));
	mem_free(passwords);
}

/* Questions */

static void
encode(const struct password_question *question, struct buffer *out)
{
	sized_append(out, question->name);
	sized_append(out, question->secrets);
	sized_append(out, question->asked);
}

static void
decode(const struct buffer *bytes, struct slice *secrets, struct slice *asked)
{
	struct slice rest = buffer_slice(bytes);
	struct slice name;

	CHECK(sized_take(&rest, &name) && sized_take(&rest, secrets) &&
	    sized_take(&rest, asked));
}

/* A secret with a password, as it is remembered. */
static void
pair(struct slice secret, struct slice password, struct buffer *out)
{
	sized_append(out, secret);
	buffer_append_slice(out, password);
}

/* Answers a login by what is remembered, if it is. */
static bool
recall(const struct passwords *passwords, const struct buffer *question,
    struct buffer *out)
{
	struct slice secrets;
	struct slice secret;
	struct slice password;
	bool is_known =
	    digest_set_has(&passwords->wrong, buffer_slice(question));

	decode(question, &secrets, &password);
	while (!is_known && sized_take(&secrets, &secret)) {
		struct buffer both = {0};

		pair(secret, password, &both);
		is_known =
		    digest_set_has(&passwords->right, buffer_slice(&both));
		if (is_known)
			buffer_append_slice(out, secret);
		buffer_forget(&both);
	}
	return is_known;
}

/* Remembers the answer to a login. */
static void
remember(struct password_task *task)
{
	struct passwords *passwords = task->passwords;
	struct buffer both = {0};
	struct slice secrets;
	struct slice password;

	if (buffer_size(&task->out) == 0) {
		digest_set_add(
		    &passwords->wrong, buffer_slice(&task->question));
		guesses_note(&passwords->guesses, task->network,
		    loop_now_ms(passwords->loop));
		return;
	}
	decode(&task->question, &secrets, &password);
	pair(buffer_slice(&task->out), password, &both);
	digest_set_add(&passwords->right, buffer_slice(&both));
	buffer_forget(&both);
}

/* The hashing, on the thread of its own */

/* Takes the same time if the user does not exist, or has no password. */
static void
find_secret(struct slice secrets, struct slice password,
    const struct secret_limits *limits, struct buffer *out)
{
	struct slice found = secret_find(secrets, password, limits);
	char unused[SECRET_TEXT_BYTES_MAX];

	buffer_append_slice(out, found);
	if (found.size == 0 && !secret_has_strong(secrets, limits))
		secret_keep_password(password, limits, unused);
}

static void
task_run(struct executor_job *job)
{
	struct password_task *task = job->context;
	const struct hash_permits *permits = &task->permits;
	const struct secret_limits *limits = &task->limits;
	struct slice secrets;
	struct slice asked;

	decode(&task->question, &secrets, &asked);
	task->has_hashed = hash_permits_acquire(
	    permits, secret_exceeds_new_hash(secrets, limits), PERMIT_WAIT_MS);
	if (!task->has_hashed)
		return;
	if (task->is_login)
		find_secret(secrets, asked, limits, &task->out);
	else
		user_hash(secrets, asked, limits, &task->out);
	hash_permits_release(permits);
}

/* Scheduling */

/* Completes or refuses the task, and calls its caller back, if there is one. */
static void
settle(struct password_task *task, enum task_state state)
{
	if (task->state == TASK_WAITS)
		dequeue(task);
	task->state = state;
	if (task->asker == NULL)
		task_free(task);
	else
		task->asker->on_known(task->asker->context);
}

/* Logins with the same password share one result. */
static void
settle_others(struct passwords *passwords)
{
	struct password_task *task = TAILQ_FIRST(&passwords->waiting);

	while (task != NULL) {
		struct password_task *next = TAILQ_NEXT(task, link);

		if (task->is_login &&
		    recall(passwords, &task->question, &task->out))
			settle(task, TASK_DONE);
		task = next;
	}
}

static void
task_done(struct executor_job *job)
{
	struct password_task *task = job->context;
	struct passwords *passwords = task->passwords;
	bool has_verified = task->is_login && task->has_hashed;

	if (!task->has_hashed && task->asker != NULL &&
	    !passwords->is_stopping) {
		executor_submit(passwords->executor, task->lane, job);
		return;
	}
	passwords->running[task->lane] = NULL;
	if (has_verified)
		remember(task);
	settle(task, task->has_hashed ? TASK_DONE : TASK_REFUSED);
	if (has_verified)
		settle_others(passwords);
	run_next(passwords);
}

/* Returns the failed logins from its network that delay the task, or NULL. */
static const struct guess *
guess_before(
    const struct passwords *passwords, const struct password_task *task)
{
	return task->is_login ? guesses_find(&passwords->guesses, task->network,
				    loop_now_ms(passwords->loop))
			      : NULL;
}

/* Returns the next task that is not throttled, or NULL. */
static struct password_task *
pick_free(const struct passwords *passwords)
{
	struct password_task *task;

	TAILQ_FOREACH(task, &passwords->waiting, link)
		if (guess_before(passwords, task) == NULL)
			return task;
	return NULL;
}

/*
 * Returns the next task from a throttled network. Returns NULL if there is
 * none, or if none may run for *wait_ms.
 *
 * The aim is to find a correct password among the guesses. A guesser sends its
 * next attempt as soon as one is rejected. So this picks the newest task that
 * arrived before the last rejection, which cannot be such an attempt. Every
 * fourth pick is the oldest task, which might otherwise starve.
 */
static struct password_task *
pick_slowed(struct passwords *passwords, uint64_t *wait_ms)
{
	uint64_t now_ms = loop_now_ms(passwords->loop);
	struct password_task *oldest = NULL;
	struct password_task *newest = NULL;
	struct password_task *task;
	bool is_before = false;

	*wait_ms = UINT64_MAX;
	TAILQ_FOREACH(task, &passwords->waiting, link) {
		const struct guess *guess = guess_before(passwords, task);
		uint64_t wait =
		    guess == NULL ? 0 : guess_wait_ms(guess, now_ms);

		if (wait > 0 && wait < *wait_ms)
			*wait_ms = wait;
		if (guess == NULL || wait > 0)
			continue;
		if (oldest == NULL)
			oldest = task;
		if (task->asked_ms < guess->last_ms || !is_before)
			newest = task;
		is_before |= task->asked_ms < guess->last_ms;
	}
	if (oldest == NULL)
		return NULL;
	return passwords->slowed_count++ % 4 == 3 ? oldest : newest;
}

static void
run(struct passwords *passwords, enum lane lane, struct password_task *task)
{
	if (task == NULL)
		return;
	dequeue(task);
	task->state = TASK_RUNS;
	task->lane = lane;
	task->permits = passwords->permits[lane];
	task->limits = passwords->limits;
	passwords->running[lane] = task;
	executor_submit(passwords->executor, lane, &task->job);
}

static void
run_next(void *context)
{
	struct passwords *passwords = context;
	struct password_task *task;
	uint64_t wait_ms;

	if (passwords->running[LANE_FREE] == NULL)
		run(passwords, LANE_FREE, pick_free(passwords));
	if (passwords->running[LANE_SLOWED] != NULL)
		return;
	task = pick_slowed(passwords, &wait_ms);
	run(passwords, LANE_SLOWED, task);
	if (task == NULL && wait_ms != UINT64_MAX)
		loop_timer_start(passwords->timer, wait_ms);
}

/* Asking */

static void
start(struct passwords *passwords)
{
	if (passwords->executor != NULL)
		return;
	passwords->executor = executor_create(nice_of, LANE_COUNT);
	passwords->watch =
	    loop_executor_start(passwords->loop, passwords->executor);
}

/* Whether there is room for one more, if need be in place of a guess. */
static bool
has_room(struct passwords *passwords)
{
	struct password_task *task;

	if (passwords->waiting_count < PASSWORDS_WAITING_MAX)
		return true;
	TAILQ_FOREACH(task, &passwords->waiting, link) {
		if (task->is_duplicate || guess_before(passwords, task) == NULL)
			continue;
		settle(task, TASK_REFUSED);
		return true;
	}
	return false;
}

/* Takes the same time wherever two passwords differ. */
static bool
is_same_login(const struct password_task *task, const struct buffer *question)
{
	struct slice asked = buffer_slice(question);
	uint8_t difference = 0;

	if (task == NULL || !task->is_login ||
	    buffer_size(&task->question) != asked.size)
		return false;
	for (size_t i = 0; i < asked.size; i++)
		difference |=
		    buffer_slice(&task->question).data[i] ^ asked.data[i];
	return difference == 0;
}

/* A pool's connections log in at once, and the first hash answers them all. */
static bool
is_pending(const struct passwords *passwords, const struct buffer *question)
{
	const struct password_task *task;

	for (int i = 0; i < LANE_COUNT; i++)
		if (is_same_login(passwords->running[i], question))
			return true;
	TAILQ_FOREACH(task, &passwords->waiting, link)
		if (!task->is_duplicate && is_same_login(task, question))
			return true;
	return false;
}

/* Takes `bytes`, the question as it is encoded. */
static void
task_begin(struct passwords *passwords, struct password_request *asker,
    const struct password_question *question, struct buffer bytes,
    bool is_duplicate)
{
	struct password_task *task = mem_new(sizeof(*task));

	start(passwords);
	task->job = (struct executor_job){.name = "password",
	    .run = task_run,
	    .on_done = task_done,
	    .context = task};
	task->passwords = passwords;
	task->asker = asker;
	task->question = bytes;
	task->is_login = question->is_login;
	task->is_duplicate = is_duplicate;
	task->network = question->network;
	task->asked_ms = loop_now_ms(passwords->loop);
	asker->task = task;
	TAILQ_INSERT_TAIL(&passwords->waiting, task, link);
	passwords->waiting_count += !is_duplicate;
	if (!is_duplicate || passwords->running[LANE_FREE] == NULL)
		run_next(passwords);
}

/* Takes the answer that the asker's last question has; false: it has none. */
static bool
take_answer(struct password_request *asker, const struct buffer *question,
    enum password_answer *answer, struct buffer *out)
{
	struct password_task *task = asker->task;
	bool is_same;

	if (task == NULL)
		return false;
	*answer = PASSWORDS_WAIT;
	if (task->state == TASK_WAITS || task->state == TASK_RUNS)
		return true;
	is_same =
	    slice_equal(buffer_slice(&task->question), buffer_slice(question));
	*answer = task->state == TASK_DONE ? PASSWORDS_KNOWN : PASSWORDS_BUSY;
	if (is_same)
		buffer_append_slice(out, buffer_slice(&task->out));
	task_free(task);
	return is_same;
}

enum password_answer
passwords_ask(struct passwords *passwords, struct password_request *asker,
    const struct password_question *question, struct buffer *out)
{
	struct buffer bytes = {0};
	enum password_answer answer;

	encode(question, &bytes);
	if (take_answer(asker, &bytes, &answer, out)) {
		/* The earlier request has its result, or is still pending. */
	} else if (question->is_login && recall(passwords, &bytes, out)) {
		answer = PASSWORDS_KNOWN;
	} else if (question->is_login && is_pending(passwords, &bytes)) {
		task_begin(passwords, asker, question, bytes, true);
		return PASSWORDS_WAIT;
	} else if (has_room(passwords)) {
		task_begin(passwords, asker, question, bytes, false);
		return PASSWORDS_WAIT;
	} else {
		answer = PASSWORDS_BUSY;
	}
	buffer_forget(&bytes);
	return answer;
}

void
passwords_refuse(struct passwords *passwords)
{
	passwords->is_stopping = true;
	while (!TAILQ_EMPTY(&passwords->waiting))
		settle(TAILQ_FIRST(&passwords->waiting), TASK_REFUSED);
}

void
password_asker_deinit(struct password_request *asker)
{
	if (asker->task == NULL)
		return;
	if (asker->task->state != TASK_RUNS) {
		task_free(asker->task);
		return;
	}
	asker->task->asker = NULL;
	asker->task = NULL;
}

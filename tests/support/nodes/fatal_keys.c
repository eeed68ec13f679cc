/*
 * Makes a program die when it applies a write to a key that starts with
 * "fatal:check", "fatal:segv", "fatal:memory" or "fatal:hang". The program is
 * linked with --wrap=apply_batch.
 */
#include <signal.h>
#include <string.h>
#include <sys/time.h>
#include <time.h>

#include "common/base/check.h"
#include "common/engine/command/batch.h"
#include "common/log/log.h"
#include "common/engine/apply/apply.h"

/* The linker knows these by their second names. */
__typeof__(apply_batch) apply_unharmed __asm__("__real_apply_batch");
__typeof__(apply_batch) apply_or_die __asm__("__wrap_apply_batch");

static bool
starts_with(struct slice key, const char *prefix)
{
	return key.size >= strlen(prefix) &&
	    memcmp(key.data, prefix, strlen(prefix)) == 0;
}

/* Uses no CPU time, but fires the timer of kvctl's probe as if it did. */
static _Noreturn void
hang(void)
{
	struct itimerval timer = {0};
	struct sigaction action;

	log_event(LOG_ERROR, "test_hangs", "cause=key");
	/* The sandbox of storaged, which has no handler, forbids the call. */
	if (sigaction(SIGPROF, NULL, &action) == 0 &&
	    action.sa_handler != SIG_DFL)
		(void)getitimer(ITIMER_PROF, &timer);
	while (true) {
		if (timer.it_interval.tv_sec > 0)
			(void)raise(SIGPROF);
		else
			(void)nanosleep(&(struct timespec){.tv_sec = 1}, NULL);
	}
}

static void
die_at_key(struct slice key)
{
	CHECK(!starts_with(key, "fatal:check"));
	if (starts_with(key, "fatal:segv")) {
		/* A sanitizer has a handler. */
		(void)signal(SIGSEGV, SIG_DFL);
		(void)raise(SIGSEGV);
	}
	/* As the kernel ends a process that is out of memory. */
	if (starts_with(key, "fatal:memory"))
		(void)raise(SIGKILL);
	if (starts_with(key, "fatal:hang"))
		hang();
}

__attribute__((used)) enum status
apply_or_die(struct apply *apply, const struct batch *batch,
    uint64_t first_sequence, const struct apply_store *store,
    struct apply_result *out, struct error *err)
{
	/* Like a real fault, this one spares a duplicate of a batch. */
	if (batch->kind == BATCH_WRITES &&
	    apply_judge(apply, batch).verdict == WRITERS_NEW) {
		struct batch_cursor cursor = batch_cursor_at_start(batch);
		struct command command;
		bool is_group_end;

		while (batch_cursor_next(&cursor, &command, &is_group_end))
			die_at_key(command.key);
	}
	return apply_unharmed(apply, batch, first_sequence, store, out, err);
}

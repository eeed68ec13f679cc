/* kvctl lock: runs a command while it holds a lock. */
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/client/failover.h"
#include "common/client/moment.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "config/value.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/cli/output.h"
#include "kvctl/connect/node_client.h"
#include "kvctl/data/data_verbs.h"
#include "kvctl/lock/command_guard.h"
#include "kvctl/lock/contender.h"
#include "kvctl/lock/lease.h"

/* As in etcdctl lock. */
#define TTL_MS_DEFAULT 10000
#define TTL_MS_MIN 1000

/* Between two renewals that fail. */
#define RETRY_MS 200

/* The grace period of a command whose lock is known to be lost. */
#define LOST_GRACE_MS 1000

/* Most leftovers exit at once, such as the tee of a process substitution. */
#define LEFTOVER_NOTE_MS 1000

struct lock_options {
	uint64_t ttl_ms;
	uint64_t wait_ms; /* UINT64_MAX: no limit */
	uint64_t conflict_code;
	bool is_verbose;
	const char **argv; /* owned; NULL: there is no command */
};

struct lock_run {
	const struct kvctl *kvctl;
	const char *name;
	struct lock_options options;
	struct lease lease;
	struct command_guard *guard;
	uint64_t renew_ms; /* when the next renewal is due */
	struct error failure; /* of the last renewal; OK if it succeeded */
	int fatal_signal; /* which kvctl raises at the end, or 0 */
};

/* -- Options -- */

static enum exit_code
take_wait(const struct kvctl *kvctl, struct lock_options *out)
{
	const struct arguments *arguments = kvctl->arguments;
	const char *wait = arguments->options[OPTION_WAIT];
	bool is_nonblocking = arguments_has(arguments, OPTION_NONBLOCK);
	struct error err;

	out->wait_ms = is_nonblocking ? 0 : UINT64_MAX;
	if (wait != NULL && is_nonblocking)
		return kvctl_misuse(
		    kvctl, "--nonblock and --wait are mutually exclusive");
	if (wait != NULL &&
	    value_parse_seconds(wait, &out->wait_ms, &err) != STATUS_OK)
		return kvctl_misuse(kvctl, "--wait %s", err.text);
	if (arguments_number(arguments, OPTION_CONFLICT_EXIT_CODE,
		&out->conflict_code, &err) != STATUS_OK ||
	    out->conflict_code > UINT8_MAX)
		return kvctl_misuse(
		    kvctl, "--conflict-exit-code takes a number from 0 to 255");
	return EXIT_DONE;
}

static enum exit_code
take_command(const struct kvctl *kvctl, struct lock_options *out)
{
	static const enum option need_command[] = {OPTION_CLOSE, OPTION_COUNT};
	const char *script = kvctl->arguments->options[OPTION_EXEC];
	const char *const shell[] = {"/bin/sh", "-c", "--", script};
	size_t count = script != NULL ? 4 : kvctl->word_count - 1;

	if (script != NULL && kvctl->word_count > 1)
		return kvctl_misuse(
		    kvctl, "give either COMMAND or --exec, not both");
	if (count == 0)
		return kvctl_exclude(kvctl, need_command, "needs a command");
	if (kvctl->is_json)
		return kvctl_misuse(kvctl,
		    "the output is the command's, so --output json cannot "
		    "apply");
	out->argv = mem_new_array(count + 1, sizeof(*out->argv));
	memcpy(out->argv, script != NULL ? shell : kvctl->words + 1,
	    count * sizeof(*out->argv));
	return EXIT_DONE;
}

static enum exit_code
take_options(const struct kvctl *kvctl, struct lock_options *out)
{
	const char *ttl = kvctl->arguments->options[OPTION_TTL];
	enum exit_code code;

	*out = (struct lock_options){.ttl_ms = TTL_MS_DEFAULT,
	    .conflict_code = EXIT_LOCK_TAKEN,
	    .is_verbose = arguments_has(kvctl->arguments, OPTION_VERBOSE)};
	code = take_wait(kvctl, out);
	if (code == EXIT_DONE && ttl != NULL)
		code = data_take_ttl(ttl, &out->ttl_ms);
	if (code == EXIT_DONE && out->ttl_ms < TTL_MS_MIN)
		return kvctl_misuse(
		    kvctl, "--ttl %s: a lock needs at least 1s", ttl);
	return code == EXIT_DONE ? take_command(kvctl, out) : code;
}

/* -- Connecting -- */

static enum exit_code
connect_store(const struct kvctl *kvctl)
{
	const struct frame_request info = {.opcode = FRAME_OPCODE_INFO};
	struct frame_reply reply;
	enum exit_code code = node_client_ask(kvctl, &info, &reply);

	if (code == EXIT_DONE &&
	    frame_reply_is_evicting(&reply, kvctl->database))
		kvctl_warn("database %u evicts keys at its size limit, and so "
			   "may drop a lock that is held; use another --db",
		    kvctl->database);
	return code;
}

/* -- Holding -- */

/* Retries end after --timeout, so that the command's exit is noticed. */
static uint64_t
call_deadline_ms(const struct lock_run *run, uint64_t percent)
{
	return u64_min(lease_time_ms(&run->lease, percent),
	    moment_ms() + run->kvctl->timeout_ms);
}

static void
extend_deadlines(struct lock_run *run)
{
	const struct lease *lease = &run->lease;

	run->failure.code = STATUS_OK;
	run->renew_ms = lease_time_ms(lease, LEASE_RENEW_PERCENT);
	command_guard_set_deadlines(run->guard,
	    (struct command_deadlines){
		lease_time_ms(lease, LEASE_TERMINATE_PERCENT),
		lease_time_ms(lease, LEASE_KILL_PERCENT)});
}

/* Another holder may be running already, so the grace period is short. */
static void
stop_command(struct lock_run *run)
{
	uint64_t kill_ms = u64_min(moment_ms() + LOST_GRACE_MS,
	    lease_time_ms(&run->lease, LEASE_KILL_PERCENT));

	run->renew_ms = UINT64_MAX;
	command_guard_set_deadlines(
	    run->guard, (struct command_deadlines){.kill_ms = kill_ms});
}

/* Even a refusal may pass, as with a full disk or a changed user. */
static void
renew_lease(struct lock_run *run)
{
	uint64_t until_ms = call_deadline_ms(run, LEASE_TERMINATE_PERCENT);

	if (moment_ms() >= until_ms)
		run->renew_ms = UINT64_MAX;
	else if (lease_renew(&run->lease, until_ms, &run->failure) == STATUS_OK)
		extend_deadlines(run);
	else if (run->failure.code == STATUS_CONFLICT)
		stop_command(run);
	else
		run->renew_ms = moment_ms() + RETRY_MS;
}

/* Renews the lease until the guard has a report, or until `until_ms`. */
static struct guard_report
keep_lease(struct lock_run *run, uint64_t until_ms)
{
	for (;;) {
		struct guard_report report = command_guard_wait(
		    run->guard, u64_min(run->renew_ms, until_ms));

		if (report.event != GUARD_TIMEOUT || until_ms <= run->renew_ms)
			return report;
		renew_lease(run);
	}
}

/* Returns GUARD_TIMEOUT once the command may start. */
static struct guard_report
outwait_lost_holder(struct lock_run *run)
{
	uint64_t delay_ms;

	if (lease_find_restore_delay(&run->lease,
		call_deadline_ms(run, LEASE_TERMINATE_PERCENT), &delay_ms,
		&run->failure) != STATUS_OK) {
		stop_command(run);
		return keep_lease(run, UINT64_MAX);
	}
	if (delay_ms > 0)
		kvctl_note("waiting %.1f s for an earlier holder of %s to "
			   "stop, because the store may have just been "
			   "restored, or been given slots",
		    (double)delay_ms / 1000, run->name);
	return keep_lease(run, moment_ms() + delay_ms);
}

static void
print_lock(const struct lock_run *run)
{
	if (run->kvctl->is_json) {
		json_t *lock = json_object();

		output_set(lock, "key", kvctl_key(run->kvctl));
		output_set_number(lock, "token", run->lease.token);
		output_json(lock);
	} else {
		printf("%" PRIu64 "\n", run->lease.token);
	}
	fflush(stdout);
}

/* Returns the guard's last report. */
static struct guard_report
hold_lock(struct lock_run *run)
{
	struct guard_report report;

	command_guard_forward_signals(run->guard);
	extend_deadlines(run);
	report = outwait_lost_holder(run);
	if (report.event != GUARD_TIMEOUT)
		return report;
	if (run->options.argv == NULL)
		print_lock(run);
	command_guard_start(run->guard, run->lease.token);
	report = keep_lease(run, UINT64_MAX);
	if (report.event != GUARD_LEFTOVERS)
		return report;
	report = keep_lease(run, moment_ms() + LEFTOVER_NOTE_MS);
	if (report.event != GUARD_TIMEOUT)
		return report;
	kvctl_note("the command has exited, but processes that it started "
		   "still hold %s; --close would not wait for them",
	    run->name);
	return keep_lease(run, UINT64_MAX);
}

/* Sets run->failure to CONFLICT if the lock was lost before its time. */
static void
release_lock(struct lock_run *run)
{
	uint64_t until_ms = call_deadline_ms(run, LEASE_KILL_PERCENT);
	struct error err;

	if (moment_ms() >= until_ms || run->failure.code == STATUS_CONFLICT ||
	    lease_release(&run->lease, until_ms, &err) == STATUS_OK)
		return;
	if (err.code == STATUS_CONFLICT)
		run->failure = err;
	else
		kvctl_warn("%s stays locked until it expires: %s", run->name,
		    err.text);
}

static enum exit_code
conclude(struct lock_run *run, struct guard_report report)
{
	int status = report.wait_status;

	release_lock(run);
	if (report.event == GUARD_DIED)
		return kvctl_say(EXIT_NO_PROCESS,
		    "the process lock-guard has died%s",
		    report.has_escaped ? "" : ", so the command was killed");
	if (report.event == GUARD_OVERDUE ||
	    run->failure.code == STATUS_CONFLICT)
		return kvctl_say(EXIT_LOCK_LOST, "lost the lock %s%s: %s",
		    run->name,
		    report.event == GUARD_OVERDUE &&
			    run->options.argv != NULL && !report.has_escaped
			? ", and stopped the command"
			: "",
		    run->failure.code != STATUS_OK
			? run->failure.text
			: "it was not renewed in time");
	if (run->options.argv == NULL)
		return EXIT_DONE;
	if (WIFEXITED(status))
		return (enum exit_code)WEXITSTATUS(status);
	/* A shell ends its loop at Ctrl-C only if the child dies of it. */
	if (report.interrupt == SIGINT && WTERMSIG(status) == SIGINT)
		run->fatal_signal = SIGINT;
	return (enum exit_code)(128 + WTERMSIG(status));
}

static enum exit_code
run_with_guard(struct lock_run *run)
{
	enum exit_code code = connect_store(run->kvctl);
	struct error err;
	enum status status;

	if (code != EXIT_DONE)
		return code;
	status = contender_acquire(
	    &run->lease, run->options.wait_ms, run->options.is_verbose, &err);
	if (status == STATUS_OK)
		return conclude(run, hold_lock(run));
	if (status == STATUS_CONFLICT)
		return (enum exit_code)run->options.conflict_code;
	/* The command has not run, even if the key was written. */
	return kvctl_say(
	    failover_is_passing(status) ? EXIT_UNREACHABLE : EXIT_REFUSED,
	    "cannot acquire %s: %s", run->name, err.text);
}

enum exit_code
kvctl_lock(const struct kvctl *kvctl)
{
	struct lock_run run = {.kvctl = kvctl, .name = kvctl->words[0]};
	enum exit_code code = take_options(kvctl, &run.options);
	const struct command_guard_options guard = {
	    .argv = (char *const *)(uintptr_t)run.options.argv,
	    .ignores_leftovers = arguments_has(kvctl->arguments, OPTION_CLOSE),
	    .grace_ms = run.options.ttl_ms *
		(LEASE_KILL_PERCENT - LEASE_TERMINATE_PERCENT) / 100};
	struct error err;

	if (code != EXIT_DONE)
		return code;
	setenv("LOCK_KEY", run.name, 1);
	/* Forked before connecting, the guard holds no copy of a connection. */
	if (command_guard_create(&guard, &run.guard, &err) == STATUS_OK) {
		lease_init(&run.lease, kvctl, run.options.ttl_ms);
		code = run_with_guard(&run);
		lease_deinit(&run.lease);
		command_guard_close(run.guard);
	} else {
		code = kvctl_say(EXIT_NO_PROCESS, "%s", err.text);
	}
	mem_free(run.options.argv);
	if (run.fatal_signal != 0)
		(void)raise(run.fatal_signal);
	return code;
}

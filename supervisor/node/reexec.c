#include "supervisor/node/reexec.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/version.h"
#include "common/log/log.h"
#include "common/os/file.h"
#include "common/os/read_right.h"
#include "common/os/sleep.h"
#include "common/worker/settings.h"
#include "config/arguments.h"
#include "config/config.h"
#include "supervisor/node/answer.h"
#include "supervisor/node/changes.h"
#include "supervisor/node/node.h"
#include "supervisor/plan/configuration.h"
#include "supervisor/resources/data_directory.h"

#define VARIABLE "KVSTORE_REEXEC"
#define FILE_BYTES_MAX (1 << 20)
#define NAME_BYTES_MAX 64
/* How long the new program may take to answer a query. */
#define QUERY_MS 10000
/* How much longer than its workers the server process may be silent. */
#define SILENCE_S 5

/* The signals that indicate a crash or a hang of the new program. */
static const int fatal[] = {
    SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGABRT, SIGSYS, SIGALRM};

/* For the handler. */
static struct supervisor *guarded;
static pid_t guarded_pid;
static int former;

static void
read_whole(int fd, struct buffer *out)
{
	ssize_t got;

	do {
		got = pread(fd, buffer_reserve(out, 4096), 4096,
		    (off_t)buffer_size(out));
		if (got > 0)
			buffer_commit(out, (size_t)got);
	} while (got > 0 && buffer_size(out) < FILE_BYTES_MAX);
}

/* The environment without `variable`, which gets the first place. */
static void
keep_environment(struct reexec *reexec)
{
	size_t count = 0;
	size_t kept = 1;

	while (environ[count] != NULL)
		count++;
	reexec->environment = mem_new((count + 2) * sizeof(char *));
	reexec->environment[0] = reexec->variable;
	for (size_t i = 0; i < count; i++)
		if (strncmp(environ[i], VARIABLE "=", sizeof(VARIABLE)) != 0)
			reexec->environment[kept++] = environ[i];
}

static void
name_file(struct reexec *reexec, int file)
{
	reexec->file = file;
	snprintf(
	    reexec->variable, sizeof(reexec->variable), VARIABLE "=%d", file);
}

void
reexec_open(struct reexec *reexec, int count, char **arguments)
{
	const char *file = getenv(VARIABLE);
	struct buffer text = {0};
	struct error err;

	*reexec = (struct reexec){
	    .arguments = arguments, .argument_count = count, .next = -1};
	keep_environment(reexec);
	name_file(reexec, file == NULL ? -1 : (int)strtol(file, NULL, 10));
	(void)unsetenv(VARIABLE);
	if (reexec->file < 0)
		return;
	/* Executed by descriptor, it would be called like that. */
	(void)prctl(PR_SET_NAME, PROGRAM_SERVER);
	read_whole(reexec->file, &text);
	if (buffer_size(&text) == 0 ||
	    settings_parse(buffer_slice(&text), &reexec->left, &err) !=
		STATUS_OK)
		reexec->left = NULL;
	buffer_deinit(&text);
}

void
reexec_close(struct reexec *reexec)
{
	settings_close(reexec->left);
	buffer_deinit(&reexec->changes);
	buffer_deinit(&reexec->answer);
	mem_free(reexec->environment);
}

bool
reexec_has(const struct reexec *reexec, const char *key)
{
	return reexec->left != NULL && settings_has_named(reexec->left, key);
}

/* The settings of the program before this one. */
static void
read_settings(const struct reexec *reexec, struct config *out)
{
	config_init(out);
	for (int i = 0; i < CONFIG_KEY_COUNT; i++) {
		const char *path = schema_key((enum config_key)i)->path;
		char key[SCHEMA_NAME_BYTES_MAX + 10];
		struct error ignored;

		snprintf(key, sizeof(key), "config.%s", path);
		/* One of a newer release may have a word that is unknown. */
		if (reexec_has(reexec, key))
			(void)!config_set(out, (enum config_key)i,
			    settings_named_string(reexec->left, key),
			    CONFIG_FROM_FILE, "the previous server", &ignored);
	}
}

int
reexec_load(struct reexec *reexec, struct config *config,
    struct arguments *arguments, struct error *err)
{
	struct unapplied *unapplied = &reexec->unapplied;
	struct config before;
	int exit_code;

	if (reexec_has(reexec, "reason")) {
		config_deinit(config);
		read_settings(reexec, config);
		*arguments = (struct arguments){.action = ARGUMENTS_RUN};
		return EXIT_SUCCESS;
	}
	exit_code = configuration_load(
	    config, reexec->argument_count, reexec->arguments, arguments, err);
	if (reexec->left == NULL || exit_code != EXIT_SUCCESS)
		return exit_code;
	read_settings(reexec, &before);
	if (changes_keep_fixed(&before, config, unapplied->waits, err) ==
	    STATUS_OK)
		changes_list(
		    &before, config, unapplied, false, &reexec->changes);
	else
		exit_code = EX_CONFIG;
	if (exit_code == EXIT_SUCCESS && arguments->action == ARGUMENTS_RUN)
		changes_log_settings(&before, config, false);
	config_deinit(&before);
	return exit_code;
}

/* The i-th descriptor that was left, and its name; false if there is none. */
static bool
get_left(const struct reexec *reexec, size_t i, int *fd, const char **name)
{
	char key[NAME_BYTES_MAX];

	snprintf(key, sizeof(key), "fd_%zu", i);
	if (!reexec_has(reexec, key))
		return false;
	*fd = (int)settings_named_u64(reexec->left, key);
	snprintf(key, sizeof(key), "fd_%zu_name", i);
	*name = settings_named_string(reexec->left, key);
	return true;
}

static int
find_left(const struct reexec *reexec, const char *wanted)
{
	const char *name;
	int fd;

	for (size_t i = 0; get_left(reexec, i, &fd, &name); i++)
		if (strcmp(name, wanted) == 0)
			return fd;
	return -1;
}

int
reexec_take(const struct reexec *reexec, const char *name)
{
	int fd = find_left(reexec, name);

	return fd < 0 ? -1 : fcntl(fd, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
}

static void
name_listener(enum listener listener, unsigned i, char out[NAME_BYTES_MAX])
{
	snprintf(
	    out, NAME_BYTES_MAX, "%s_%u", listener_kinds[listener].name, i);
}

bool
reexec_take_listeners(
    const struct reexec *reexec, enum listener listener, int fds[LISTEN_FDS])
{
	for (unsigned i = 0; i < LISTEN_FDS; i++) {
		char name[NAME_BYTES_MAX];

		name_listener(listener, i, name);
		fds[i] = reexec_take(reexec, name);
	}
	return fds[0] >= 0;
}

static void
take_programs(const struct reexec *reexec, struct programs *programs)
{
	const char *name;
	int fd;

	snprintf(programs->folder, sizeof(programs->folder), "%s",
	    settings_named_string(reexec->left, "program_folder"));
	for (size_t i = 0; get_left(reexec, i, &fd, &name); i++)
		if (strncmp(name, "program.", 8) == 0)
			programs_add(
			    programs, name + 8, reexec_take(reexec, name));
}

enum status
reexec_open_programs(
    const struct reexec *reexec, struct programs *programs, struct error *err)
{
	if (reexec_has(reexec, "reason"))
		take_programs(reexec, programs);
	else if (programs_open(programs, err) != STATUS_OK)
		return err->code;
	if (reexec_has(reexec, "start_path"))
		snprintf(programs->start_path, sizeof(programs->start_path),
		    "%s", settings_named_string(reexec->left, "start_path"));
	else
		programs_find_start(programs,
		    reexec->argument_count > 0 ? reexec->arguments[0] : "");
	return STATUS_OK;
}

enum child_duty
reexec_find_duty(const struct reexec *reexec, enum worker_role role)
{
	char key[NAME_BYTES_MAX];

	snprintf(key, sizeof(key), "was_ready.%s", roles[role].name);
	if (!reexec_is_on_trial(reexec) || !reexec_has(reexec, key))
		return CHILD_MAY_FAIL;
	return settings_named_u64(reexec->left, key) != 0 ? CHILD_MUST_SERVE
							  : CHILD_MAY_FAIL;
}

bool
reexec_is_on_trial(const struct reexec *reexec)
{
	return reexec->left != NULL && !reexec_has(reexec, "reason") &&
	    reexec->next < 0;
}

/* As reexec_return() and the end of all workers, at once. */
static void
on_fatal(int number)
{
	static char crash[] = "reason=it was killed by signal 00\n";
	static const char silence[] = "reason=its server process hung\n";
	const struct supervisor *supervisor = guarded;
	const struct reexec *reexec = supervisor->reexec;

	/* One that was forked has nothing to go back to. */
	if (getpid() != guarded_pid)
		_exit(EX_SOFTWARE);
	for (size_t i = 0; i < supervisor->process_count; i++) {
		pid_t pid = supervisor->children[i].pid;

		if (pid > 0 && kill(pid, SIGKILL) == 0)
			(void)waitpid(pid, NULL, 0);
	}
	crash[sizeof(crash) - 4] = (char)('0' + number / 10);
	crash[sizeof(crash) - 3] = (char)('0' + number % 10);
	/* As a crash does in the midst of an orderly return. */
	if (reexec->next < 0)
		(void)!write(reexec->file, number == SIGALRM ? silence : crash,
		    number == SIGALRM ? sizeof(silence) - 1
				      : sizeof(crash) - 1);
	(void)dup2(supervisor->log.out, STDOUT_FILENO);
	(void)dup2(supervisor->log.err, STDERR_FILENO);
	program_execute(former, "", reexec->arguments, reexec->environment);
	_exit(EX_SOFTWARE);
}

static void
set_fatal(void (*handler)(int))
{
	/* Signals blocked in the handler would stay blocked after the exec. */
	struct sigaction action = {
	    .sa_handler = handler, .sa_flags = SA_NODEFER};

	for (size_t i = 0; i < sizeof(fatal) / sizeof(fatal[0]); i++)
		(void)sigaction(fatal[i], &action, NULL);
}

void
reexec_guard(struct supervisor *supervisor)
{
	former = find_left(supervisor->reexec, "program." PROGRAM_SERVER);
	if (!reexec_is_on_trial(supervisor->reexec) || former < 0)
		return;
	guarded = supervisor;
	guarded_pid = getpid();
	set_fatal(on_fatal);
	reexec_renew_guard();
}

void
reexec_renew_guard(void)
{
	if (guarded != NULL)
		(void)alarm(
		    (unsigned)(reexec_timeout_ms(guarded->config) / 1000) +
		    SILENCE_S);
}

static void
end_guard(void)
{
	if (guarded == NULL)
		return;
	(void)alarm(0);
	set_fatal(SIG_DFL);
	guarded = NULL;
}

uint64_t
reexec_timeout_ms(const struct config *config)
{
	return config_number(config, CONFIG_HEARTBEAT_TIMEOUT) / 2;
}

/* Replies to the client that requested the new program. */
static void
answer(const struct reexec *reexec, struct reload_outcome *outcome)
{
	int client = find_left(reexec, "client");
	struct buffer text = {0};
	const struct handover_totals totals = {
	    .passed = settings_named_u64(reexec->left, "passed"),
	    .closed = settings_named_u64(reexec->left, "closed")};
	char reason[400];

	if (reexec_has(reexec, "reason")) {
		snprintf(reason, sizeof(reason),
		    "the new server failed to start, and the previous one "
		    "keeps running: %s",
		    settings_named_string(reexec->left, "reason"));
		reload_outcome_add_closed(totals, reason, sizeof(reason));
		log_event(LOG_ERROR, "not_renewed", "reason=\"%s\"", reason);
		reload_outcome_fail(outcome, reason);
		answer_refuse(&text, reason);
	} else {
		log_event(LOG_INFO, "renewed",
		    "text=\"version " KVSTORE_VERSION
		    " has replaced the previous server\"");
		buffer_printf(
		    &text, "%s", settings_named_string(reexec->left, "answer"));
		reload_outcome_succeed(outcome, totals);
	}
	buffer_append_byte(&text, '\n');
	if (client >= 0)
		(void)send(
		    client, text.data, text.end, MSG_NOSIGNAL | MSG_DONTWAIT);
	buffer_deinit(&text);
}

bool
reexec_settle(struct reexec *reexec, struct reload_outcome *outcome)
{
	const char *name;
	int fd;

	if (reexec->left == NULL)
		return false;
	end_guard();
	answer(reexec, outcome);
	for (size_t i = 0; get_left(reexec, i, &fd, &name); i++)
		close(fd);
	close(reexec->file);
	settings_close(reexec->left);
	reexec->left = NULL;
	name_file(reexec, -1);
	return true;
}

/* A file in memory, which programs that are executed keep open. */
static int
make_file(struct buffer *content)
{
	int fd = file_create_in_memory("kvstore-server", 0);

	CHECK(fd >= 0);
	CHECK(write(fd, content->data, content->end) == (ssize_t)content->end);
	buffer_deinit(content);
	return fd;
}

static void
leave_settings(struct buffer *text, const struct config *config)
{
	for (int i = 0; i < CONFIG_KEY_COUNT; i++) {
		char key[SCHEMA_NAME_BYTES_MAX + 10];

		snprintf(key, sizeof(key), "config.%s",
		    schema_key((enum config_key)i)->path);
		settings_add_named(
		    text, key, "%s", config_text(config, (enum config_key)i));
	}
}

/* In the process that is asked. */
static void
execute_query(const struct supervisor *supervisor, int next, char **arguments,
    char **environment, int out, int complaints)
{
	char path[PATH_BYTES_MAX];
	sigset_t none;

	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	read_right_pass_on();
	sigemptyset(&none);
	(void)sigprocmask(SIG_SETMASK, &none, NULL);
	programs_find_server(&supervisor->programs, path);
	if (dup2(out, STDOUT_FILENO) >= 0 &&
	    dup2(complaints, STDERR_FILENO) >= 0)
		program_execute(next, path, arguments, environment);
	dprintf(complaints, "%s\n", strerror(errno));
	_exit(EX_OSFILE);
}

/* Waits until it has ended; false if it had to be killed. */
static bool
await_query(pid_t pid, int *status)
{
	for (int left_ms = QUERY_MS; waitpid(pid, status, WNOHANG) == 0;
	     left_ms--) {
		if (left_ms == 0) {
			(void)kill(pid, SIGKILL);
			(void)waitpid(pid, status, 0);
			return false;
		}
		sleep_ms(1);
	}
	return true;
}

/* The last line of what it said to stderr, without what all of them have. */
static enum status
complain(int complaints, int status, struct error *err)
{
	struct buffer text = {0};
	char *line;
	char *end;

	read_whole(complaints, &text);
	buffer_append_byte(&text, '\0');
	line = (char *)text.data;
	end = line + strlen(line);
	if (end > line && end[-1] == '\n')
		*--end = '\0';
	if (strrchr(line, '\n') != NULL)
		line = strrchr(line, '\n') + 1;
	if (strstr(line, "server: ") != NULL)
		line = strstr(line, "server: ") + 8;
	if (WIFSIGNALED(status))
		error_set(err, STATUS_INVALID,
		    "the installed server was killed by signal %d (%s)",
		    WTERMSIG(status), strsignal(WTERMSIG(status)));
	else if (*line == '\0')
		error_set(err, STATUS_INVALID,
		    "the installed server exited with code %d",
		    WEXITSTATUS(status));
	else
		error_set(err, STATUS_INVALID, "%s", line);
	buffer_deinit(&text);
	return err->code;
}

/* Runs `next` to its end, and appends its output. */
static enum status
query(const struct supervisor *supervisor, int next, char **arguments,
    char **environment, struct buffer *said, struct error *err)
{
	struct buffer text = {0};
	int out = make_file(&text);
	int complaints = make_file(&text);
	enum status result = STATUS_OK;
	int status = 0;
	pid_t pid = fork();

	if (pid == 0)
		execute_query(
		    supervisor, next, arguments, environment, out, complaints);
	if (pid < 0)
		result = error_set_errno(err, errno, "fork");
	else if (!await_query(pid, &status))
		result = error_set(err, STATUS_INVALID,
		    "the installed server does not respond");
	else if (status != 0)
		result = complain(complaints, status, err);
	read_whole(out, &text);
	buffer_append_slice(said, buffer_slice(&text));
	buffer_deinit(&text);
	close(out);
	close(complaints);
	return result;
}

enum status
reexec_check_config(const struct supervisor *supervisor, int next,
    struct buffer *changes, struct error *err)
{
	struct reexec *reexec = supervisor->reexec;
	size_t count = (size_t)reexec->argument_count;
	char **arguments = mem_new((count + 2) * sizeof(char *));
	struct buffer text = {0};
	enum status status;

	memcpy(arguments, reexec->arguments, count * sizeof(char *));
	arguments[count] = "-check-config";
	leave_settings(&text, supervisor->config);
	name_file(reexec, make_file(&text));
	status = query(
	    supervisor, next, arguments, reexec->environment, changes, err);
	close(reexec->file);
	name_file(reexec, -1);
	mem_free(arguments);
	return status;
}

enum status
reexec_ask_version(const struct supervisor *supervisor, int next,
    struct buffer *out, struct error *err)
{
	char *arguments[] = {PROGRAM_SERVER, "-version", NULL};

	return query(supervisor, next, arguments, environ, out, err);
}

/* The duplicate stays open across the exec. */
static void
leave(struct buffer *text, size_t *count, const char *name, int fd)
{
	char key[NAME_BYTES_MAX];
	int copy;

	if (fd < 0)
		return;
	copy = dup(fd);
	CHECK(copy >= 0);
	snprintf(key, sizeof(key), "fd_%zu", *count);
	settings_add_named(text, key, "%d", copy);
	snprintf(key, sizeof(key), "fd_%zu_name", (*count)++);
	settings_add_named(text, key, "%s", name);
}

static void
leave_all(struct buffer *text, const struct supervisor *supervisor, int client)
{
	const struct programs *programs = &supervisor->programs;
	size_t *count = &supervisor->reexec->fd_count;
	char name[NAME_BYTES_MAX];

	leave(text, count, "client", client);
	leave(text, count, "lock", data_directory_lock_fd(supervisor->data));
	for (enum listener i = 0; i < LISTENER_COUNT; i++) {
		for (unsigned j = 0; j < LISTEN_FDS; j++) {
			name_listener(i, j, name);
			leave(text, count, name, supervisor->listeners[i][j]);
		}
	}
	for (size_t i = 0; i < programs->count; i++) {
		snprintf(
		    name, sizeof(name), "program.%s", programs->list[i].name);
		leave(text, count, name, programs->list[i].fd);
	}
	settings_add_named(text, "program_folder", "%s", programs->folder);
	settings_add_named(text, "start_path", "%s", programs->start_path);
	for (size_t i = 0; i < supervisor->child_count; i++) {
		const struct child *child = &supervisor->children[i];
		const struct role *role = &roles[child->plan->role];

		snprintf(name, sizeof(name), "was_ready.%s", role->name);
		if (role->is_optional)
			settings_add_named(
			    text, name, "%d", child_serves(child));
	}
}

void
reexec_prepare(
    struct supervisor *supervisor, int next, int client, struct slice answer)
{
	struct buffer text = {0};

	leave_settings(&text, supervisor->config);
	leave_all(&text, supervisor, client);
	buffer_append_slice(&supervisor->reexec->answer, answer);
	supervisor->reexec->totals =
	    supervisor_handover_totals(supervisor, HANDOVER_TOTALS_NONE);
	name_file(supervisor->reexec, make_file(&text));
	supervisor->reexec->next = next;
	programs_find_server(&supervisor->programs, supervisor->reexec->path);
	if (client >= 0)
		close(client);
}

void
reexec_leave_answer(struct supervisor *supervisor)
{
	struct reexec *reexec = supervisor->reexec;
	struct buffer *answer = &reexec->answer;
	struct handover_totals totals =
	    supervisor_handover_totals(supervisor, reexec->totals);
	struct buffer lines = {0};

	if (buffer_size(answer) == 0)
		return;
	reload_outcome_print_totals(totals, answer);
	settings_add_named(&lines, "answer", "%.*s}", (int)buffer_size(answer),
	    (const char *)answer->data);
	settings_add_named(&lines, "passed", "%" PRIu64, totals.passed);
	settings_add_named(&lines, "closed", "%" PRIu64, totals.closed);
	CHECK(write(reexec->file, lines.data, lines.end) == (ssize_t)lines.end);
	buffer_deinit(&lines);
}

void
reexec_leave(struct reexec *reexec, const char *name, int fd)
{
	struct buffer lines = {0};

	leave(&lines, &reexec->fd_count, name, fd);
	CHECK(write(reexec->file, lines.data, lines.end) == (ssize_t)lines.end);
	buffer_deinit(&lines);
}

void
reexec_leave_closed_gate(const struct reexec *reexec)
{
	static const char line[] = "start_gate=closed\n";

	/* On a return to the previous program, the file already has it. */
	if (reexec->next >= 0 && reexec->left == NULL)
		CHECK(write(reexec->file, line, sizeof(line) - 1) ==
		    sizeof(line) - 1);
}

bool
reexec_needs_gate(const struct reexec *reexec)
{
	return reexec->left == NULL || reexec_has(reexec, "start_gate");
}

bool
reexec_return(struct reexec *reexec, const char *reason)
{
	struct buffer line = {0};

	if (!reexec_is_on_trial(reexec))
		return false;
	settings_add_named(&line, "reason", "%s", reason);
	(void)!write(reexec->file, line.data, line.end);
	buffer_deinit(&line);
	reexec->next = find_left(reexec, "program." PROGRAM_SERVER);
	return reexec->next >= 0;
}

bool
reexec_cancel(struct reexec *reexec)
{
	bool was_due = reexec->next >= 0;

	reexec->next = -1;
	end_guard();
	return was_due;
}

void
reexec_run(struct reexec *reexec)
{
	const char *reason = reexec->refusal;

	if (reexec->next < 0)
		return;
	if (reason == NULL) {
		program_execute(reexec->next, reexec->path, reexec->arguments,
		    reexec->environment);
		reason = "it cannot be executed";
	}
	if (reexec->left == NULL)
		dprintf(reexec->file, "reason=%s\n", reason);
	program_execute(open("/proc/self/exe", O_PATH | O_CLOEXEC), "",
	    reexec->arguments, reexec->environment);
}

/*
 * The privileges of each restricted worker: a process enters the sandbox of
 * every role, tries each operation, and reports the result.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <net/if.h>
#include <pthread.h>
#include <signal.h>
#include <sched.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/ptrace.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/log/log.h"
#include "common/os/landlock.h"
#include "common/os/path.h"
#include "common/os/process_rank.h"
#include "common/worker/sandbox.h"
#include "common/worker/settings.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

#define STORAGED 1u
#define REPLICATOR 2u
#define FRONTEND 4u
#define EXPORTER 8u
#define SHARDER 16u
#define INDEXER 32u
#define DIALERS (REPLICATOR | SHARDER)
#define WRITERS (STORAGED | REPLICATOR)
#define ALL (WRITERS | FRONTEND | EXPORTER | SHARDER | INDEXER)

/* Sanitizers need some of what is taken away, in all roles. */
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define SANITIZED ALL
#else
#define SANITIZED 0u
#endif

static const struct {
	const char *name;
	unsigned bit;
} roles[] = {
    {"storaged", STORAGED},
    {"replicator", REPLICATOR},
    {"http", FRONTEND},
    {"tcp", FRONTEND},
    {"exporter", EXPORTER},
    {"sharder", SHARDER},
    {"indexer", INDEXER},
};

/* Folders with a file "old" each, and what was open before. */
static struct scratch scratch;
static char data[PATH_BYTES_MAX];
static char runtime[PATH_BYTES_MAX];
static char elsewhere[PATH_BYTES_MAX];
static struct sockaddr_in listener; /* ours, on this host */
static int unused_tcp;

/* Each returns 0, or errno. */

static int
open_as(const char *folder, const char *name, int flags)
{
	char path[PATH_BYTES_MAX];
	int fd;

	path_join(path, folder, name);
	fd = open(path, flags | O_CLOEXEC, 0600);
	if (fd < 0)
		return errno;
	close(fd);
	return 0;
}

static int
read_data(void)
{
	return open_as(data, "old", O_RDONLY);
}

static int
read_elsewhere(void)
{
	return open_as(elsewhere, "old", O_RDONLY);
}

static int
write_data(void)
{
	return open_as(data, "old", O_WRONLY);
}

static int
write_runtime(void)
{
	return open_as(runtime, "old", O_RDWR);
}

static int
write_own_metrics(void)
{
	return open_as(runtime, "it.metrics", O_RDWR | O_CREAT | O_TRUNC);
}

static int
make_index_files(void)
{
	int errnum = open_as(data, "index/new", O_WRONLY | O_CREAT);

	return errnum != 0 ? errnum
			   : open_as(runtime, "index/new", O_WRONLY | O_CREAT);
}

static int
write_elsewhere(void)
{
	return open_as(elsewhere, "old", O_WRONLY);
}

/* By the filter of calls alone: Landlock's error would be EACCES. */
static int
empty_unwritten(int access)
{
	int errnum = open_as(elsewhere, "old", access | O_TRUNC);

	return errnum == EPERM ? errnum : 0;
}

static int
empty_elsewhere(void)
{
	return empty_unwritten(O_RDONLY);
}

/* Which opens it neither for reading nor for writing. */
static int
empty_by_both_bits(void)
{
	return empty_unwritten(O_WRONLY | O_RDWR);
}

static int
make_in_data(void)
{
	return open_as(data, "new", O_RDWR | O_CREAT);
}

static int
make_elsewhere(void)
{
	return open_as(elsewhere, "new", O_RDWR | O_CREAT);
}

static int
move_within_data(void)
{
	char from[PATH_BYTES_MAX];
	char to[PATH_BYTES_MAX];

	path_join(from, data, "old");
	path_join(to, data, "shard-0/old");
	return rename(from, to) == 0 && rename(to, from) == 0 ? 0 : errno;
}

static int
remove_elsewhere(void)
{
	char path[PATH_BYTES_MAX];

	path_join(path, elsewhere, "old");
	return unlink(path) == 0 ? 0 : errno;
}

static int
open_socket(int family)
{
	int fd = socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return errno;
	close(fd);
	return 0;
}

static int
open_unix(void)
{
	return open_socket(AF_UNIX);
}

static int
open_tcp(void)
{
	return open_socket(AF_INET);
}

/* As the address of a peer, fe80::1%eth0, needs it. */
static int
find_interface(void)
{
	return if_nametoindex("lo") != 0 ? 0 : errno;
}

static int
listen_unix(void)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	char path[PATH_BYTES_MAX];
	int errnum = 0;

	if (fd < 0)
		return errno;
	path_join(path, runtime, "it.sock");
	CHECK(strlen(path) < sizeof(address.sun_path));
	memcpy(address.sun_path, path, strlen(path));
	if (bind(fd, (struct sockaddr *)&address, sizeof(address)) != 0)
		errnum = errno;
	close(fd);
	(void)unlink(address.sun_path);
	return errnum;
}

/* As with a client's connection that is closed and used for another. */
static int
connect_inherited(void)
{
	return connect(unused_tcp, (struct sockaddr *)&listener,
		   sizeof(listener)) == 0
	    ? 0
	    : errno;
}

/* The same in one call, in which the first bytes go with the greeting. */
static int
connect_by_sending(void)
{
	int result;

	(void)connect(unused_tcp, &(struct sockaddr){.sa_family = AF_UNSPEC},
	    sizeof(struct sockaddr));
	result = (int)sendto(unused_tcp, "a", 1, MSG_FASTOPEN,
	    (struct sockaddr *)&listener, sizeof(listener));
	return result == 1 ? 0 : errno;
}

static int
run_program(void)
{
	char *const nothing[] = {NULL};

	/* A process that may exec gets ENOENT. */
	(void)execve("/no/such/program", nothing, nothing);
	return errno == ENOENT ? 0 : errno;
}

static int
start_process(void)
{
	pid_t pid = fork();

	if (pid == 0)
		_exit(0);
	if (pid < 0)
		return errno;
	(void)waitpid(pid, NULL, 0);
	return 0;
}

/* As libraries do it, with all signals blocked. */
static int
spawn_program(void)
{
	char *const arguments[] = {"true", NULL};
	pid_t pid;
	int errnum =
	    posix_spawn(&pid, "/bin/true", NULL, NULL, arguments, NULL);

	if (errnum == 0)
		(void)waitpid(pid, NULL, 0);
	return errnum;
}

static void *
thread_main(void *context)
{
	return context;
}

static int
start_thread(void)
{
	pthread_t thread;
	int errnum = pthread_create(&thread, NULL, thread_main, NULL);

	return errnum == 0 ? pthread_join(thread, NULL) : errnum;
}

static int
trace_parent(void)
{
	return ptrace(PTRACE_SEIZE, getppid(), NULL, NULL) == 0 ? 0 : errno;
}

static int
signal_parent(void)
{
	return kill(getppid(), 0) == 0 ? 0 : errno;
}

static int
signal_itself(void)
{
	return kill(getpid(), 0) == 0 ? 0 : errno;
}

/* Reads a part of /proc that is hidden from unprivileged processes. */
static int
look_into_parent(void)
{
	char path[32];
	char program[PATH_BYTES_MAX];

	snprintf(path, sizeof(path), "/proc/%d/exe", (int)getppid());
	return readlink(path, program, sizeof(program)) > 0 ? 0 : errno;
}

static int
raise_limits(void)
{
	struct rlimit limit = {100, 100};

	return setrlimit(RLIMIT_NOFILE, &limit) == 0 ? 0 : errno;
}

static int
take_another_user(void)
{
	/* Not by the C library, which also has all threads do it. */
	return syscall(SYS_setresuid, getuid(), getuid(), getuid()) == 0
	    ? 0
	    : errno;
}

static int
leave_namespace(void)
{
	return unshare(CLONE_NEWUSER) == 0 ? 0 : errno;
}

static int
make_code(void)
{
	size_t size = (size_t)sysconf(_SC_PAGESIZE);
	void *page = mmap(NULL, size, PROT_READ | PROT_WRITE | PROT_EXEC,
	    MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	if (page != MAP_FAILED)
		return 0;
	page = mmap(NULL, size, PROT_READ | PROT_WRITE,
	    MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	return page != MAP_FAILED &&
		mprotect(page, size, PROT_READ | PROT_EXEC) == 0
	    ? 0
	    : errno;
}

static int
use_ring(void)
{
	return syscall(SYS_io_uring_setup, 1, NULL) >= 0 || errno == EFAULT
	    ? 0
	    : errno;
}

/*
 * `landlock` is the version that enforces a rule; `unsure` roles are skipped.
 */
static const struct {
	const char *name;
	int (*try)(void);
	unsigned may;
	unsigned landlock;
	unsigned unsure;
} operations[] = {
    {"read data", read_data, ALL, 0, 0},
    {"read elsewhere", read_elsewhere, ALL, 0, 0},
    {"write data", write_data, WRITERS, 1, 0},
    {"write runtime", write_runtime, WRITERS, 1, 0},
    {"write its metrics", write_own_metrics, WRITERS | FRONTEND | SHARDER, 1,
	0},
    {"write elsewhere", write_elsewhere, 0, 2, 0},
    {"empty elsewhere", empty_elsewhere, 0, 0, 0},
    {"empty by both bits", empty_by_both_bits, 0, 0, 0},
    {"make in data", make_in_data, WRITERS, 1, 0},
    {"make index files", make_index_files, WRITERS | INDEXER, 1, 0},
    {"make elsewhere", make_elsewhere, 0, 2, 0},
    {"move within data", move_within_data, WRITERS, 1, 0},
    {"remove elsewhere", remove_elsewhere, 0, 2, 0},
    {"open a UNIX socket", open_unix, ALL & ~EXPORTER, 0, 0},
    {"open a TCP socket", open_tcp, DIALERS, 0, 0},
    {"find an interface", find_interface, DIALERS, 0, 0},
    {"listen in runtime", listen_unix, WRITERS, 0, 0},
    {"connect by TCP", connect_inherited, DIALERS, 4, 0},
    /* Not every Landlock looks at this. */
    {"connect by sending", connect_by_sending, DIALERS, 0,
	STORAGED | FRONTEND | INDEXER},
    {"run a program", run_program, 0, 0, 0},
    {"start a process", start_process, 0, 0, SANITIZED},
    {"spawn a program", spawn_program, 0, 0, SANITIZED},
    {"start a thread", start_thread, ALL, 0, 0},
    {"trace a process", trace_parent, 0, 0, SANITIZED},
    {"signal a process", signal_parent, 0, 0, 0},
    {"signal itself", signal_itself, ALL, 0, 0},
    {"look into a process", look_into_parent, EXPORTER, 1, 0},
    {"set limits", raise_limits, 0, 0, 0},
    {"take another user", take_another_user, 0, 0, 0},
    {"leave a namespace", leave_namespace, 0, 0, 0},
    {"make code", make_code, 0, 0, 0},
    {"use io_uring", use_ring, 0, 0, 0},
};
#define OPERATIONS (sizeof(operations) / sizeof(operations[0]))

static void
enter(const char *role)
{
	struct settings *settings;
	struct buffer text = {0};
	struct error err;

	settings_add(&text, DERIVED_NAME, "it");
	settings_add(&text, DERIVED_ROLE, "%s", role);
	settings_add(&text, CONFIG_DATA_DIR, "%s", data);
	settings_add(&text, CONFIG_RUNTIME_DIR, "%s", runtime);
	CHECK(
	    settings_parse(buffer_slice(&text), &settings, &err) == STATUS_OK);
	sandbox_enter(settings);
	settings_close(settings);
	buffer_deinit(&text);
}

/* Collects each operation's result in the role. The process logs to `log`. */
static void
try_all(const char *role, int results[OPERATIONS], int log)
{
	int ends[2];
	pid_t pid;
	int status;

	CU_ASSERT_EQUAL_FATAL(pipe(ends), 0);
	pid = fork();
	if (pid == 0) {
		(void)dup2(log, STDERR_FILENO);
		enter(role);
		for (size_t i = 0; i < OPERATIONS; i++)
			results[i] = operations[i].try();
		_exit(write(ends[1], results, sizeof(int) * OPERATIONS) < 0);
	}
	close(ends[1]);
	CU_ASSERT_EQUAL_FATAL(waitpid(pid, &status, 0), pid);
	CU_ASSERT_EQUAL_FATAL(status, 0);
	CU_ASSERT_EQUAL_FATAL(read(ends[0], results, sizeof(int) * OPERATIONS),
	    (ssize_t)(sizeof(int) * OPERATIONS));
	close(ends[0]);
}

static void
make_file(const char *folder)
{
	CU_ASSERT_EQUAL_FATAL(open_as(folder, "old", O_WRONLY | O_CREAT), 0);
}

static void
make_folder(char out[PATH_BYTES_MAX], const char *name)
{
	path_join(out, scratch.path, name);
	CU_ASSERT_EQUAL_FATAL(mkdir(out, 0700), 0);
}

static int
begin(void)
{
	char inner[PATH_BYTES_MAX];
	socklen_t size = sizeof(listener);
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	scratch_init(&scratch);
	make_folder(data, "data");
	make_folder(inner, "data/shard-0");
	make_folder(runtime, "runtime");
	make_folder(inner, "data/index");
	make_folder(inner, "runtime/index");
	make_folder(elsewhere, "elsewhere");
	make_file(data);
	make_file(runtime);
	make_file(elsewhere);
	listener = (struct sockaddr_in){.sin_family = AF_INET};
	listener.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	CU_ASSERT_EQUAL_FATAL(
	    bind(fd, (struct sockaddr *)&listener, sizeof(listener)), 0);
	CU_ASSERT_EQUAL_FATAL(listen(fd, 16), 0);
	CU_ASSERT_EQUAL_FATAL(
	    getsockname(fd, (struct sockaddr *)&listener, &size), 0);
	return fd;
}

static void
each_role_may_do_what_it_is_for(void)
{
	int results[OPERATIONS];
	int listening = begin();
	unsigned version = landlock_version();

	for (size_t r = 0; r < SUITE_COUNT(roles); r++) {
		unused_tcp = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
		try_all(roles[r].name, results, STDERR_FILENO);
		close(unused_tcp);
		for (size_t i = 0; i < OPERATIONS; i++) {
			bool may = (operations[i].may & roles[r].bit) != 0;

			if (version < operations[i].landlock ||
			    (operations[i].unsure & roles[r].bit) != 0)
				continue;
			if (may != (results[i] == 0))
				printf("%s: %s: %s\n", roles[r].name,
				    operations[i].name, strerror(results[i]));
			CU_ASSERT_EQUAL(results[i] == 0, may);
		}
	}
	close(listening);
	scratch_deinit(&scratch);
}

static void
refused_call_is_named_in_the_log_once(void)
{
	char path[PATH_BYTES_MAX];
	int results[OPERATIONS];
	int listening = begin();
	char text[16384];
	const char *line;
	ssize_t size;
	int log;

	path_join(path, scratch.path, "log");
	log = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	CU_ASSERT_FATAL(log >= 0);
	unused_tcp = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	try_all("http", results, log);
	close(unused_tcp);
	size = pread(log, text, sizeof(text) - 1, 0);
	CU_ASSERT_FATAL(size > 0);
	text[size] = '\0';
	line = strstr(text, "event=call_refused call=execve number=");
	CU_ASSERT_PTR_NOT_NULL_FATAL(line);
	CU_ASSERT_PTR_NULL(strstr(line + 30, "call=execve "));
	CU_ASSERT_PTR_NOT_NULL(strstr(text, "call=kill "));
	close(log);
	close(listening);
	scratch_deinit(&scratch);
}

/* Runs in a child process, because the restriction is irreversible. */
static bool
is_restricted_as(const char *role, enum process_rank expected)
{
	int status;
	pid_t pid = fork();

	if (pid == 0) {
		unsigned version;
		struct rlimit locks;
		struct rlimit core;

		enter(role);
		_exit(getrlimit(RLIMIT_LOCKS, &locks) != 0 ||
		    process_rank_of(locks.rlim_cur, locks.rlim_max, &version) !=
			expected ||
		    (expected == PROCESS_WORKER && landlock_version() >= 2 &&
			version != landlock_version()) ||
		    getrlimit(RLIMIT_CORE, &core) != 0 || core.rlim_max != 1 ||
		    process_rank_is_lower(getppid()));
	}
	return waitpid(pid, &status, 0) == pid && status == 0;
}

static void
rank_tells_what_a_process_may_ask(void)
{
	unsigned version;
	int listening = begin();

	CU_ASSERT_EQUAL(process_rank_of(RLIM_INFINITY, RLIM_INFINITY, &version),
	    PROCESS_FREE);
	CU_ASSERT_FALSE(process_rank_is_lower(getpid()));
	CU_ASSERT_TRUE(is_restricted_as("storaged", PROCESS_WORKER));
	CU_ASSERT_TRUE(is_restricted_as("replicator", PROCESS_WORKER));
	CU_ASSERT_TRUE(is_restricted_as("tcp", PROCESS_FRONTEND));
	CU_ASSERT_TRUE(is_restricted_as("indexer", PROCESS_READER));
	CU_ASSERT_TRUE(is_restricted_as("exporter", PROCESS_FRONTEND));
	close(listening);
	scratch_deinit(&scratch);
}

static bool
fails_with(long number, int errnum)
{
	return syscall(number, -1L, 0L, 0L, 0L, 0L, 0L) == -1 &&
	    errno == errnum;
}

static bool
newer_calls_are_missing(void)
{
	sigset_t all;

	/* futex_waitv(), a number without a rule, and getpid() of x32. */
	if (!fails_with(449, EPERM) || !fails_with(600, ENOSYS) ||
	    !fails_with(0x40000027, ENOSYS))
		return false;
	/* A call that is refused by a signal would now kill the process. */
	CHECK(sigfillset(&all) == 0);
	CHECK(sigprocmask(SIG_BLOCK, &all, NULL) == 0);
	for (long number = 450; number < 512; number++)
		if (!fails_with(number, ENOSYS))
			return false;
	return fails_with(SYS_clone3, ENOSYS) && fails_with(-1, ENOSYS);
}

static void
newer_calls_fail_as_on_an_older_kernel(void)
{
	int listening = begin();
	int status;
	pid_t pid = fork();

	if (pid == 0) {
		enter("http");
		_exit(!newer_calls_are_missing());
	}
	CU_ASSERT_EQUAL_FATAL(waitpid(pid, &status, 0), pid);
	CU_ASSERT_EQUAL(status, 0);
	close(listening);
	scratch_deinit(&scratch);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(each_role_may_do_what_it_is_for),
	    SUITE_CASE(refused_call_is_named_in_the_log_once),
	    SUITE_CASE(rank_tells_what_a_process_may_ask),
	    SUITE_CASE(newer_calls_fail_as_on_an_older_kernel),
	};

	log_open("test", LOG_ERROR);
	return suite_run("privileges", cases, SUITE_COUNT(cases), argc, argv);
}

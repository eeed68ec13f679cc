#include "common/worker/sandbox.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <seccomp.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <ucontext.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/log/log.h"
#include "common/os/landlock.h"
#include "common/os/path.h"
#include "common/os/process_rank.h"
#include "common/store/store_layout.h"
#include "common/worker/settings.h"

/* A role is a bit, so that a call can be for several. */
#define STORAGED 1u
#define REPLICATOR 2u
#define FRONTEND 4u
#define EXPORTER 8u
#define SCRIPT 16u
#define SHARDER 32u
#define INDEXER 64u
#define DIALERS (REPLICATOR | SHARDER)
#define WRITERS (STORAGED | REPLICATOR)
#define ALL (WRITERS | FRONTEND | EXPORTER | SCRIPT | SHARDER | INDEXER)

/* A limit of one byte: the kernel starts no program to take a core, either. */
#define NO_CORE 1

/* Of prctl(), since Linux 5.17: malloc() names its memory. */
#define SET_VMA 0x53564d41

/*
 * Calls after futex_waitv(), of Linux 5.16, fail with ENOSYS, so that libraries
 * fall back to older ones. Since 424, all architectures use the same numbers.
 */
#define NEWEST_CALL 449
/* Up to here they have rules, which also work while SIGSYS is blocked. */
#define LAST_CALL_WITH_RULE 511

/* The si_code of a refused call. Only the kernel's headers define it. */
#ifndef SYS_SECCOMP
#define SYS_SECCOMP 1
#endif

#ifdef __x86_64__
#define RESULT(context) ((context)->uc_mcontext.gregs[REG_RAX])
#elif defined(__aarch64__)
#define RESULT(context) (*(long long *)(context)->uc_mcontext.regs)
#else
#error "the sandbox supports only amd64 and arm64"
#endif

/*
 * Sanitizers look at their own process through a second one that they start at
 * its end.
 */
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
    {"archiver", STORAGED},
    {"saver", STORAGED},
    {"http", FRONTEND},
    {"tcp", FRONTEND},
    {"exporter", EXPORTER},
    {"script", SCRIPT},
    {"sharder", SHARDER},
    {"indexer", INDEXER},
};

/*
 * A rule matches if the argument's bits in `mask` equal `value`. libseccomp
 * does not order the rules of one call, so they must not overlap.
 */
static const struct rule {
	unsigned roles;
	int number;
	unsigned argument;
	uint64_t mask;
	uint32_t value;
	uint16_t errnum; /* the call fails with it, unlogged; 0 allows it */
} calls[] = {
#define CALL(name, who) {(who), .number = SYS_##name},
#include "common/worker/calls.def"
#undef CALL
#define MASKED(who, name, index, mask, value, error)             \
	{                                                        \
		(who), SYS_##name, index, (mask), (value), error \
	}
#define ALWAYS(who, name, error) MASKED(who, name, 0, 0, 0, error)
/* The kernel ignores the upper half of an int's register. */
#define EQUAL(who, name, index, value, error) \
	MASKED(who, name, index, UINT32_MAX, value, error)
/*
 * Landlock decides which files are writable. Before version 3 it allows
 * truncating a file without opening it for writing, which is also what both
 * bits together do.
 */
#define TRUNCATING(who, name, index, mode, error) \
	MASKED(who, name, index, O_TRUNC | O_ACCMODE, O_TRUNC | (mode), error)
#define OPENING(who, name, index)                      \
	MASKED(who, name, index, O_TRUNC, 0, 0),       \
	    TRUNCATING(who, name, index, O_WRONLY, 0), \
	    TRUNCATING(who, name, index, O_RDWR, 0),   \
	    TRUNCATING(who, name, index, O_WRONLY | O_RDWR, EPERM)
    /* No code is made, and none but that of libraries is run. */
    MASKED(ALL, mmap, 2, PROT_EXEC, 0, 0),
    MASKED(ALL, mmap, 2, PROT_WRITE | PROT_EXEC, PROT_EXEC, 0),
    MASKED(ALL, mmap, 2, PROT_WRITE | PROT_EXEC, PROT_WRITE | PROT_EXEC, EPERM),
    MASKED(ALL, mprotect, 2, PROT_EXEC, 0, 0),
    /* Threads, not processes; clone3() hides its flags from a filter. */
    MASKED(ALL, clone, 0, CLONE_THREAD, CLONE_THREAD, 0),
    /* fork() blocks the signal that reports refusals, so it would kill. */
    MASKED(ALL, clone, 0, CLONE_THREAD, 0, SANITIZED ? 0 : EPERM),
    ALWAYS(ALL, clone3, ENOSYS),
    EQUAL(ALL & ~SANITIZED, prctl, 0, PR_SET_NAME, 0),
    EQUAL(ALL & ~SANITIZED, prctl, 0, SET_VMA, EINVAL),
    MASKED(ALL, prlimit64, 2, UINT64_MAX, 0, 0),
    EQUAL(ALL, ioctl, 1, FIONREAD, 0),
    EQUAL(ALL, ioctl, 1, FIONBIO, 0),
    EQUAL(ALL, ioctl, 1, TIOCOUTQ, 0),
    EQUAL(ALL, ioctl, 1, TCGETS, ENOTTY),
    EQUAL(ALL & ~(EXPORTER | SCRIPT), socket, 0, AF_UNIX, 0),
    EQUAL(DIALERS, socket, 0, AF_INET, 0),
    EQUAL(DIALERS, socket, 0, AF_INET6, 0),
#ifdef __x86_64__
    /* Its socket remains at exit, and the next worker replaces it. */
    ALWAYS(SCRIPT | SHARDER, unlink, EPERM),
#endif
    ALWAYS(SCRIPT | SHARDER, unlinkat, EPERM),
    /* To look up names, and the network of a link-local address. */
    EQUAL(DIALERS, socket, 0, AF_NETLINK, 0),
    EQUAL(DIALERS, ioctl, 1, SIOCGIFINDEX, 0),
    OPENING(ALL & ~EXPORTER, openat, 2),
#ifdef __x86_64__
    OPENING((WRITERS | FRONTEND) & ~SANITIZED, open, 1),
#endif
    /* The exporter has no Landlock: forbid writing files and connecting. */
    MASKED(EXPORTER, sendto, 3, MSG_FASTOPEN, 0, 0),
    MASKED(EXPORTER, sendmsg, 2, MSG_FASTOPEN, 0, 0),
    MASKED(EXPORTER, openat, 2, O_ACCMODE | O_CREAT | O_TRUNC, 0, 0),
    ALWAYS(SANITIZED, prctl, 0),
    ALWAYS(SANITIZED, ptrace, 0),
    ALWAYS(SANITIZED, wait4, 0),
#ifdef __x86_64__
    ALWAYS(SANITIZED, getdents, 0),
    ALWAYS(SANITIZED, open, 0),
#endif
#undef OPENING
#undef TRUNCATING
#undef EQUAL
#undef ALWAYS
#undef MASKED
};
#define CALLS (sizeof(calls) / sizeof(calls[0]))
_Static_assert(CALLS < UINT8_MAX, "each rule has its own priority");

static unsigned
role_of(const struct settings *settings)
{
	const char *name = settings_string_or(settings, DERIVED_ROLE, "");

	for (size_t i = 0; i < sizeof(roles) / sizeof(roles[0]); i++) {
		if (strcmp(roles[i].name, name) == 0)
			return roles[i].bit;
	}
	return 0;
}

bool
sandbox_is_for_start(const struct settings *settings)
{
	return (role_of(settings) & WRITERS) != 0;
}

static const char *
call_name(int number)
{
	static const struct {
		int number;
		const char *name;
	} names[] = {
#define CALL(name, who) {SYS_##name, #name},
#include "common/worker/calls.def"
	    CALL(clone, 0) CALL(execve, 0) CALL(execveat, 0) CALL(ioctl, 0)
		CALL(kill, 0) CALL(mprotect, 0) CALL(openat, 0) CALL(prctl, 0)
		    CALL(prlimit64, 0) CALL(ptrace, 0) CALL(socket, 0)
			CALL(tgkill, 0)
#ifdef __x86_64__
			    CALL(open, 0)
#endif
#undef CALL
	};

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		if (names[i].number == number)
			return names[i].name;
	}
	return "?";
}

/* Runs in a signal handler, where log_event() is safe. Logs each call once. */
static void
on_refused(int number)
{
	static _Atomic uint64_t told[NEWEST_CALL / 64 + 1];
	uint64_t bit = UINT64_C(1) << (number & 63);

	if ((atomic_fetch_or(&told[number >> 6], bit) & bit) != 0)
		return;
	log_event(LOG_ERROR, "call_refused",
	    "call=%s number=%d text=\"the sandbox of this worker does not "
	    "allow this system call\"",
	    call_name(number), number);
}

/* The kernel has skipped a call that has no rule. This sets its result. */
static void
on_trap(int number, siginfo_t *info, void *context)
{
	ucontext_t *interrupted = context;
	int errnum = errno;

	if (info->si_code != SYS_SECCOMP) {
		(void)signal(number, SIG_DFL);
		(void)raise(number);
	} else if ((unsigned)info->si_syscall > NEWEST_CALL) {
		RESULT(interrupted) = -ENOSYS;
	} else {
		on_refused(info->si_syscall);
		RESULT(interrupted) = -EPERM;
	}
	errno = errnum;
}

static void
add_rule(scmp_filter_ctx filter, const struct rule *rule)
{
	CHECK(seccomp_rule_add(filter,
		  rule->errnum == 0 ? SCMP_ACT_ALLOW
				    : SCMP_ACT_ERRNO(rule->errnum),
		  rule->number, rule->mask != 0,
		  SCMP_CMP(rule->argument, SCMP_CMP_MASKED_EQ, rule->mask,
		      rule->value)) == 0);
}

static void
add_rules(scmp_filter_ctx filter, unsigned role)
{
	struct rule self = {.mask = UINT32_MAX, .value = (uint32_t)getpid()};
	struct rule unknown = {.errnum = ENOSYS};

	for (size_t i = 0; i < CALLS; i++) {
		if ((calls[i].roles & role) == 0)
			continue;
		add_rule(filter, &calls[i]);
		CHECK(seccomp_syscall_priority(filter, calls[i].number,
			  (uint8_t)(UINT8_MAX - i)) == 0);
	}
	/* abort() signals its own process. */
	self.number = SYS_tgkill;
	add_rule(filter, &self);
	self.number = SYS_kill;
	add_rule(filter, &self);
	for (unknown.number = NEWEST_CALL + 1;
	     unknown.number <= LAST_CALL_WITH_RULE; unknown.number++)
		add_rule(filter, &unknown);
	/* x32 gets none of the rules above, so its calls fail with ENOSYS. */
	CHECK(seccomp_arch_add(filter, SCMP_ARCH_X32) == 0);
	/* A tracer skips a call by changing its number to -1. */
	CHECK(seccomp_attr_set(filter, SCMP_FLTATR_API_TSKIP, 1) == 0);
	unknown.number = -1;
	add_rule(filter, &unknown);
}

/* Applies to all threads. Returns 0, or a negative errno. */
static int
filter_calls(unsigned role)
{
	struct sigaction action = {
	    .sa_sigaction = on_trap, .sa_flags = SA_SIGINFO};
	scmp_filter_ctx filter = seccomp_init(SCMP_ACT_TRAP);
	int result;

	CHECK(filter != NULL);
	CHECK(sigaction(SIGSYS, &action, NULL) == 0);
	CHECK(seccomp_attr_set(
		  filter, SCMP_FLTATR_ACT_BADARCH, SCMP_ACT_ERRNO(EPERM)) == 0);
	CHECK(seccomp_attr_set(filter, SCMP_FLTATR_API_SYSRAWRC, 1) == 0);
	add_rules(filter, role);
	result = seccomp_attr_set(filter, SCMP_FLTATR_CTL_TSYNC, 1);
	/* Otherwise the kernel may turn on a slow Spectre mitigation. */
	if (result == 0)
		result = seccomp_attr_set(filter, SCMP_FLTATR_CTL_SSB, 1);
	if (result == 0)
		result = seccomp_load(filter);
	seccomp_release(filter);
	return result;
}

/*
 * Parts of the data directory may be symbolic links to other places, and the
 * kernel checks the real location.
 */
static enum status
restrict_writers(
    const struct settings *settings, unsigned role, struct error *err)
{
	static const char *const parts[] = {"", STORE_ONLY_SHARD_NAME,
	    STORE_ONLY_SHARD_NAME "/" STORE_TABLES,
	    STORE_ONLY_SHARD_NAME "/" STORE_JOURNAL, "log", STORE_LOG_JOURNAL};
	enum {
		PARTS = sizeof(parts) / sizeof(parts[0])
	};
	char paths[PARTS][PATH_BYTES_MAX];
	char outside[PATH_BYTES_MAX];
	const char *folders[PARTS + 2];
	struct landlock_options options = {
	    .folders = folders,
	    .folder_count = PARTS + 1,
	    .moves_files = true,
	    .has_network = role == REPLICATOR,
	};

	for (size_t i = 0; i < PARTS; i++) {
		path_join(paths[i], settings_string(settings, CONFIG_DATA_DIR),
		    parts[i]);
		folders[i] = paths[i];
	}
	folders[PARTS] = settings_string(settings, CONFIG_RUNTIME_DIR);
	/* The archiver notices when another disk is mounted there. */
	if (settings_has(settings, CONFIG_ARCHIVE)) {
		path_around(outside, settings_string(settings, CONFIG_ARCHIVE));
		folders[options.folder_count++] = outside;
	} else if (settings_has(settings, CONFIG_RDB_FILE)) {
		path_around(
		    outside, settings_string(settings, CONFIG_RDB_FILE));
		folders[options.folder_count++] = outside;
	}
	return landlock_enter(&options, err);
}

/*
 * A frontend writes only to its metrics file. If the draining process still
 * holds that file, the new one takes it over later, and may have to recreate
 * it.
 */
static enum status
restrict_frontend(
    const struct settings *settings, unsigned role, struct error *err)
{
	char name[128];
	char path[PATH_BYTES_MAX];
	struct landlock_options options = {
	    .file = path, .has_network = role == SHARDER};
	int fd;

	snprintf(name, sizeof(name), "%s.metrics",
	    settings_string(settings, DERIVED_NAME));
	path_join(path, settings_string(settings, CONFIG_RUNTIME_DIR), name);
	fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0640);
	if (fd >= 0)
		close(fd);
	return landlock_enter(&options, err);
}

static enum status
restrict_indexer(const struct settings *settings, struct error *err)
{
	char runtime[PATH_BYTES_MAX];
	char data[PATH_BYTES_MAX];
	const char *folders[] = {runtime, data};
	struct landlock_options options = {.folders = folders};

	path_join(runtime, settings_string(settings, CONFIG_RUNTIME_DIR),
	    STORE_INDEX);
	/* A rule for something that is no directory would fail all rules. */
	path_join(
	    data, settings_string(settings, CONFIG_DATA_DIR), STORE_INDEX "/");
	options.folder_count = path_exists(data) ? 2 : 1;
	return landlock_enter(&options, err);
}

/*
 * The exporter looks at its siblings in /proc, which Landlock forbids where
 * processes are hidden from each other; the filter of its calls keeps it from
 * changing files.
 */
static unsigned
restrict_files(const struct settings *settings, unsigned role)
{
	struct error err;
	enum status status;

	if (role == EXPORTER)
		return 0;
	status = role == INDEXER ? restrict_indexer(settings, &err)
	    : (role & (FRONTEND | SCRIPT | SHARDER)) != 0
	    ? restrict_frontend(settings, role, &err)
	    : restrict_writers(settings, role, &err);
	if (status == STATUS_OK)
		return landlock_version();
	log_event(LOG_WARN, "not_restricted", "reason=\"%s\"", err.text);
	return 0;
}

void
sandbox_enter(const struct settings *settings)
{
	static const struct rlimit no_core = {NO_CORE, NO_CORE};
	unsigned role = role_of(settings);
	unsigned version;
	int result;

	if (role == 0)
		return;
	CHECK(prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L) == 0);
	/* A non-dumpable process would be hidden from the exporter, too. */
	(void)setrlimit(RLIMIT_CORE, &no_core);
	version = restrict_files(settings, role);
	process_rank_take(role == INDEXER ? PROCESS_READER
		: (role & WRITERS) != 0   ? PROCESS_WORKER
					  : PROCESS_FRONTEND,
	    version);
	result = filter_calls(role);
	if (result != 0)
		log_event(LOG_WARN, "not_restricted", "reason=\"seccomp: %s\"",
		    strerror(-result));
}

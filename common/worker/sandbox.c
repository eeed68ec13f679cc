#include "common/worker/sandbox.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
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
#include <unistd.h>

#include "common/base/check.h"
#include "common/log/log.h"
#include "common/os/landlock.h"
#include "common/os/path.h"
#include "common/os/process_rank.h"
#include "common/os/syscall_filter.h"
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

static const struct {
	unsigned roles;
	struct syscall_rule rule;
} calls[] = {
#define CALL(name, who) {(who), {.number = SYS_##name}},
#include "common/worker/calls.def"
#undef CALL
#define TESTED(who, name, index, how, what, error)                      \
	{                                                               \
		(who),                                                  \
		{                                                       \
			SYS_##name, SYSCALL_##how, index, (what), error \
		}                                                       \
	}
/*
 * Landlock decides which files are writable. Before version 3 it allows
 * truncating a file without opening it for writing, which is also what both
 * bits together do.
 */
#define OPENING(name, index, who)                                       \
	TESTED(who, name, index, NONE_OF, O_TRUNC, 0),                  \
	    TESTED(who, name, index, ALL_OF, O_WRONLY | O_RDWR, EPERM), \
	    TESTED(who, name, index, ANY_OF, O_WRONLY | O_RDWR, 0)
    /* No code is made, and none but that of libraries is run. */
    TESTED(ALL, mmap, 2, ALL_OF, PROT_WRITE | PROT_EXEC, EPERM),
    TESTED(ALL, mmap, 0, ALWAYS, 0, 0),
    TESTED(ALL, mprotect, 2, NONE_OF, PROT_EXEC, 0),
    /* Threads, not processes; clone3() hides its flags from a filter. */
    TESTED(ALL, clone, 0, ANY_OF, CLONE_THREAD, 0),
    TESTED(SANITIZED, clone, 0, ALWAYS, 0, 0),
    /* fork() blocks the signal that reports refusals, so it would kill. */
    TESTED(ALL, clone, 0, ALWAYS, 0, EPERM),
    TESTED(ALL, clone3, 0, ALWAYS, 0, ENOSYS),
    TESTED(ALL, prctl, 0, EQUAL, PR_SET_NAME, 0),
    TESTED(ALL, prctl, 0, EQUAL, SET_VMA, EINVAL),
    TESTED(ALL, prlimit64, 2, NULL, 0, 0),
    TESTED(ALL, ioctl, 1, EQUAL, FIONREAD, 0),
    TESTED(ALL, ioctl, 1, EQUAL, FIONBIO, 0),
    TESTED(ALL, ioctl, 1, EQUAL, TIOCOUTQ, 0),
    TESTED(ALL, ioctl, 1, EQUAL, TCGETS, ENOTTY),
    TESTED(ALL & ~(EXPORTER | SCRIPT), socket, 0, EQUAL, AF_UNIX, 0),
    TESTED(DIALERS, socket, 0, EQUAL, AF_INET, 0),
    TESTED(DIALERS, socket, 0, EQUAL, AF_INET6, 0),
#ifdef __x86_64__
    /* Its socket remains at exit, and the next worker replaces it. */
    TESTED(SCRIPT | SHARDER, unlink, 0, ALWAYS, 0, EPERM),
#endif
    TESTED(SCRIPT | SHARDER, unlinkat, 0, ALWAYS, 0, EPERM),
    /* To look up names, and the network of a link-local address. */
    TESTED(DIALERS, socket, 0, EQUAL, AF_NETLINK, 0),
    TESTED(DIALERS, ioctl, 1, EQUAL, SIOCGIFINDEX, 0),
    OPENING(openat, 2, ALL & ~EXPORTER),
#ifdef __x86_64__
    OPENING(open, 1, WRITERS | FRONTEND),
#endif
    /* The exporter has no Landlock: forbid writing files and connecting. */
    TESTED(EXPORTER, sendto, 3, NONE_OF, MSG_FASTOPEN, 0),
    TESTED(EXPORTER, sendmsg, 2, NONE_OF, MSG_FASTOPEN, 0),
    TESTED(EXPORTER, openat, 2, NONE_OF, O_ACCMODE | O_CREAT | O_TRUNC, 0),
    TESTED(SANITIZED, prctl, 0, ALWAYS, 0, 0),
    TESTED(SANITIZED, ptrace, 0, ALWAYS, 0, 0),
    TESTED(SANITIZED, wait4, 0, ALWAYS, 0, 0),
#ifdef __x86_64__
    TESTED(SANITIZED, getdents, 0, ALWAYS, 0, 0),
    TESTED(SANITIZED, open, 0, ALWAYS, 0, 0),
#endif
#undef OPENING
#undef TESTED
};
#define CALLS (sizeof(calls) / sizeof(calls[0]))

static unsigned
role_of(const struct settings *settings)
{
	const char *name = settings_has(settings, "role")
	    ? settings_string(settings, "role")
	    : "";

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
	static _Atomic uint64_t told[8];
	uint64_t bit = UINT64_C(1) << (number & 63);

	if (number < 0 || number >= 512 ||
	    (atomic_fetch_or(&told[number >> 6], bit) & bit) != 0)
		return;
	log_event(LOG_ERROR, "call_refused",
	    "call=%s number=%d text=\"the sandbox of this worker does not "
	    "allow this system call\"",
	    call_name(number), number);
}

static enum status
filter_calls(unsigned role, struct error *err)
{
	uint32_t self = (uint32_t)getpid();
	struct syscall_rule rules[CALLS + 2];
	size_t count = 0;

	for (size_t i = 0; i < CALLS; i++) {
		if ((calls[i].roles & role) != 0)
			rules[count++] = calls[i].rule;
	}
	/* abort() signals its own process. */
	rules[count++] =
	    (struct syscall_rule){SYS_tgkill, SYSCALL_EQUAL, 0, self, 0};
	rules[count++] =
	    (struct syscall_rule){SYS_kill, SYSCALL_EQUAL, 0, self, 0};
	return syscall_filter_enter(rules, count, on_refused, err);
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
		path_join(
		    paths[i], settings_string(settings, "data_dir"), parts[i]);
		folders[i] = paths[i];
	}
	folders[PARTS] = settings_string(settings, "runtime_dir");
	/* The archiver notices when another disk is mounted there. */
	if (settings_has(settings, "archive")) {
		path_around(outside, settings_string(settings, "archive"));
		folders[options.folder_count++] = outside;
	} else if (settings_has(settings, "rdb_file")) {
		path_around(outside, settings_string(settings, "rdb_file"));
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
	    settings_string(settings, "name"));
	path_join(path, settings_string(settings, "runtime_dir"), name);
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

	path_join(
	    runtime, settings_string(settings, "runtime_dir"), STORE_INDEX);
	/* A rule for something that is no directory would fail all rules. */
	path_join(data, settings_string(settings, "data_dir"), STORE_INDEX "/");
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
	struct error err;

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
	if (filter_calls(role, &err) != STATUS_OK)
		log_event(
		    LOG_WARN, "not_restricted", "reason=\"%s\"", err.text);
}

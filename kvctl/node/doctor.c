/* kvctl doctor: a quick check that a node is operated correctly. */
#include <errno.h>
#include <limits.h>
#include <linux/seccomp.h>
#include <pwd.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/types.h>
#include <unistd.h>

#include <jansson.h>

#include "common/os/landlock.h"
#include "common/os/path.h"
#include "common/os/process_rank.h"
#include "kvctl/backup/backup_tracking.h"
#include "kvctl/cli/advice.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/connect/control.h"
#include "kvctl/cli/field.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/cli/output.h"
#include "kvctl/connect/crash_report.h"
#include "kvctl/connect/remote_facts.h"
#include "kvctl/db/unfinished_import.h"
#include "kvctl/node/backup_claim.h"
#include "kvctl/node/bundle.h"
#include "kvctl/node/facts_source.h"
#include "kvctl/node/password_report.h"
#include "kvctl/backup/s3/s3_client.h"
#include "kvctl/shard/local_shard.h"
#include "common/protocols/status/node_facts.h"

#define TEXT_BYTES_MAX 400

/* Storaged and the replicator move files, which the first version forbids. */
#define LANDLOCK_OF_WRITERS 2

struct doctor_process {
	bool has_no_new_privs;
	bool has_filter; /* of system calls */
	bool has_core_dumps;
	unsigned landlock_version; /* 0: it is under none */
	unsigned uid;
	unsigned gid;
	char groups[64]; /* the others, as numbers */
};

#define LINE_BYTES_MAX 512

static uint64_t
limit_of(const char *text)
{
	return text[0] == 'u' ? UINT64_MAX : strtoull(text, NULL, 10);
}

/* Parses a line of /proc/PID/status or /proc/PID/limits. */
static void
take_line(const char *line, struct doctor_process *out)
{
	char soft[32];
	char hard[32];
	unsigned number;

	(void)sscanf(line, "Uid: %u", &out->uid);
	(void)sscanf(line, "Gid: %u", &out->gid);
	(void)sscanf(line, "Groups: %63[^\n]", out->groups);
	if (sscanf(line, "NoNewPrivs: %u", &number) == 1)
		out->has_no_new_privs = number == 1;
	if (sscanf(line, "Seccomp: %u", &number) == 1)
		out->has_filter = number == 2;
	/*
	 * prlimit() would need a right that root may lack, in a container for
	 * one. With a limit of one byte not even a program is given the core.
	 */
	if (sscanf(line, "Max core file size %31s", soft) == 1)
		out->has_core_dumps = limit_of(soft) != 1;
	if (sscanf(line, "Max file locks %31s %31s", soft, hard) == 2)
		(void)process_rank_of(
		    limit_of(soft), limit_of(hard), &out->landlock_version);
}

static bool
read_lines(pid_t pid, const char *name, struct doctor_process *out)
{
	char line[LINE_BYTES_MAX];
	char path[64];
	FILE *file;

	snprintf(path, sizeof(path), "/proc/%d/%s", (int)pid, name);
	file = fopen(path, "re");
	if (file == NULL)
		return false;
	while (fgets(line, sizeof(line), file) != NULL)
		take_line(line, out);
	fclose(file);
	return true;
}

/* Its program has been replaced since it started. */
static bool
is_program_gone(pid_t pid)
{
	char program[PATH_MAX + 1] = "";
	char path[32];

	snprintf(path, sizeof(path), "/proc/%d/exe", (int)pid);
	/* The kernel marks the name of a file that is gone. */
	return readlink(path, program, PATH_MAX) > 0 &&
	    path_ends_with(program, " (deleted)");
}

/* False if it cannot be looked at. */
static bool
doctor_process_read(pid_t pid, struct doctor_process *out)
{
	*out = (struct doctor_process){0};
	return pid > 0 && read_lines(pid, "status", out) &&
	    read_lines(pid, "limits", out);
}

/* Whether this kernel lets a process filter its system calls. */
static bool
doctor_kernel_has_filters(void)
{
	uint32_t action = SECCOMP_RET_TRAP;

	return syscall(SYS_seccomp, SECCOMP_GET_ACTION_AVAIL, 0, &action) == 0;
}

struct doctor {
	bool has_filters; /* of this kernel */
	unsigned landlock_version;
	json_t *faults; /* problems that need attention */
	json_t *notes; /* informational findings */
	json_t *processes;
};

static void add(json_t *texts, const char *format, ...) PRINTF_LIKE(2, 3);

static void
add(json_t *texts, const char *format, ...)
{
	char text[TEXT_BYTES_MAX];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(text, sizeof(text), format, arguments);
	va_end(arguments);
	json_array_append_new(texts, json_string(text));
}

/* Which version a process is to be under. */
static bool
lacks_landlock(const struct doctor *doctor, const char *role,
    const struct doctor_process *process)
{
	unsigned least =
	    strcmp(role, "storaged") == 0 || strcmp(role, "replicator") == 0
	    ? LANDLOCK_OF_WRITERS
	    : 1;

	return strcmp(role, "exporter") != 0 &&
	    doctor->landlock_version >= least && process->landlock_version == 0;
}

static void
check_worker(struct doctor *doctor, const char *name, const char *role,
    const struct doctor_process *process)
{
	if (!process->has_no_new_privs)
		add(doctor->faults, "%s is not sandboxed", name);
	else if (doctor->has_filters && !process->has_filter)
		add(doctor->faults,
		    "%s has no system call filter: see its log for the reason "
		    "(event=not_restricted)",
		    name);
	else if (lacks_landlock(doctor, role, process))
		add(doctor->faults,
		    "%s is not restricted by Landlock, although the kernel "
		    "supports it: the node's launcher blocks it (an old "
		    "systemd unit, or a container profile)",
		    name);
	if (process->has_core_dumps)
		add(doctor->faults,
		    "%s may write core dumps, which contain client data", name);
}

/* `role` is empty for one that is not to be restricted, or not yet. */
static void
look_at(struct doctor *doctor, const char *name, const char *role, pid_t pid)
{
	struct doctor_process process;
	json_t *object;

	if (!doctor_process_read(pid, &process)) {
		add(doctor->faults,
		    pid > 0 ? "cannot inspect %s: run kvctl as root, or as the "
			      "node's user"
			    : "%s is not running",
		    name);
		return;
	}
	if (role[0] != '\0')
		check_worker(doctor, name, role, &process);
	if (is_program_gone(pid))
		add(doctor->notes,
		    "%s still runs a program that has been replaced: restart "
		    "it to use the new one",
		    name);
	object = json_pack("{s:s, s:i, s:i, s:i, s:s, s:b, s:b, s:i, s:b}",
	    "name", name, "pid", (int)pid, "uid", (int)process.uid, "gid",
	    (int)process.gid, "groups", process.groups, "no_new_privs",
	    process.has_no_new_privs, "seccomp", process.has_filter, "landlock",
	    (int)process.landlock_version, "core_dumps",
	    process.has_core_dumps);
	json_array_append_new(doctor->processes, object);
}

static void
look_at_folder(struct doctor *doctor, const char *path)
{
	struct stat info;

	if (stat(path, &info) != 0)
		add(doctor->faults, "%.200s: %s", path, strerror(errno));
	else if ((info.st_mode & S_IWOTH) != 0)
		add(doctor->faults,
		    "the data directory is world-writable: chmod o-rwx %.200s",
		    path);
	else if ((info.st_mode & S_IROTH) != 0)
		add(doctor->notes,
		    "the data directory is world-readable: chmod o-rwx %.200s",
		    path);
}

/* doctor has checked the directories, but has no credentials for a bucket. */
static void
note_bucket(struct doctor *doctor, const json_t *target)
{
	const char *url = field_text(target, "target");
	char claim[BACKUP_CLAIM_BYTES];

	if (s3_is_url(url) && backup_claim_format(target, claim))
		json_array_append_new(doctor->notes,
		    json_sprintf("%s %s; doctor does not read buckets, but "
				 "kvctl backup verify does",
			url, claim));
	/* Stores may share a prefix on purpose, so this is no fault. */
	if (field_is_true(target, "rivals"))
		json_array_append_new(doctor->notes,
		    json_sprintf("%s has several histories, so a restore needs "
				 "a choice; see kvctl backup list, and give "
				 "each store and copy its own prefix",
			url));
}

/* A target without a schedule may be a one-off copy that was moved away. */
static void
look_at_backup_targets(struct doctor *doctor, const json_t *targets)
{
	bool has_problem = false;
	const json_t *target;
	size_t i;

	json_array_foreach(targets, i, target)
	{
		const char *problem = field_text(target, "problem");
		bool is_scheduled = field_is_true(target, "scheduled");

		note_bucket(doctor, target);
		if (problem[0] == '\0')
			continue;
		has_problem = true;
		json_array_append_new(
		    is_scheduled ? doctor->faults : doctor->notes,
		    json_sprintf("backups in %s: %s",
			field_text(target, "target"), problem));
	}
	if (has_problem)
		add(doctor->notes,
		    "to retire a directory or bucket that gets no more "
		    "backups, run: %s",
		    ADVICE("backup forget TARGET"));
}

/* Checks what a node also reports through its port. */
static void
look_at_facts(struct doctor *doctor, json_t *facts)
{
	const char *trouble = kvctl_node_trouble(facts);
	const json_t *answer = json_object_get(facts, "server");
	const json_t *store = json_object_get(answer, "store");
	const json_t *scrub = json_object_get(store, "scrub");
	const char *archive =
	    field_text(json_object_get(answer, "archive"), "trouble");
	const json_t *finding;
	const char *class;

	if (trouble[0] != '\0')
		add(doctor->faults, "writes: %s", trouble);
	else if (!field_is(answer, "state", "ready"))
		add(doctor->faults, "the node is %s: see %s",
		    field_text(answer, "state"), ADVICE("status"));
	json_object_foreach(json_object_get(facts, "requests"), class, finding)
	    add(doctor->faults, "%s: %s", class, json_string_value(finding));
	json_array_extend(doctor->faults, json_object_get(answer, "warnings"));
	password_report_add_notes(answer, doctor->notes);
	if (!field_is(answer, "quorum_warning", ""))
		add(doctor->notes, "%s", field_text(answer, "quorum_warning"));
	if (field_number(scrub, "damaged_tables") > 0)
		add(doctor->faults, "%lld %s damaged: see %s",
		    field_number(scrub, "damaged_tables"),
		    field_number(scrub, "damaged_tables") == 1 ? "table is"
							       : "tables are",
		    ADVICE("status"));
	if (archive[0] != '\0')
		add(doctor->faults, "archive: %s", archive);
	look_at_backup_targets(
	    doctor, json_object_get(answer, "backup_targets"));
}

static void
look_at_node(struct doctor *doctor, const struct kvctl *kvctl, json_t *answer)
{
	json_t *facts = json_pack("{s:O}", "server", answer);
	const json_t *worker;
	bool serves;
	size_t i;

	facts_source_complete(kvctl, facts);
	look_at_facts(doctor, facts);
	serves = !node_facts_refuse_writes(facts) &&
	    json_object_size(json_object_get(facts, "requests")) == 0;
	json_decref(facts);
	local_shard_examine(kvctl, doctor->faults, doctor->notes);
	/* Its read needs a leader, and a frontend that responds. */
	if (serves)
		unfinished_import_examine(kvctl, doctor->notes);
	look_at_folder(doctor, field_text(answer, "data_dir"));
	look_at(doctor, "server", "", (pid_t)field_number(answer, "pid"));
	json_array_foreach(json_object_get(answer, "workers"), i, worker)
	{
		bool is_ready = field_is(worker, "state", "ready");

		look_at(doctor, field_text(worker, "name"),
		    is_ready ? field_text(worker, "role") : "",
		    (pid_t)field_number(worker, "pid"));
	}
	if (field_number(json_array_get(doctor->processes, 0), "uid") == 0)
		add(doctor->notes,
		    "the node runs as root: chown its data directory to "
		    "another user, and the node will run as that user");
}

static void
look_at_kernel(struct doctor *doctor)
{
	doctor->has_filters = doctor_kernel_has_filters();
	doctor->landlock_version = landlock_version();
	if (!doctor->has_filters)
		add(doctor->notes,
		    "this kernel does not support system call filters "
		    "(seccomp)");
	if (doctor->landlock_version == 0)
		add(doctor->notes,
		    "this kernel does not support Landlock: workers can write "
		    "to all files of their user");
	else if (doctor->landlock_version < LANDLOCK_OF_WRITERS)
		add(doctor->notes,
		    "this kernel's Landlock version can restrict only the "
		    "frontends");
}

static void
print_texts(const char *label, const json_t *texts)
{
	const json_t *text;
	size_t i;

	json_array_foreach(texts, i, text)
	    printf("%-6s %s\n", label, json_string_value(text));
}

static const char *
user_name(unsigned uid, char text[32])
{
	const struct passwd *user = getpwuid(uid);

	if (user != NULL)
		snprintf(text, 32, "%.31s", user->pw_name);
	else
		snprintf(text, 32, "%u", uid);
	return text;
}

static void
print_processes(const json_t *processes)
{
	json_t *process;
	size_t i;

	printf("%-14s %8s  %-10s %-14s %-9s %-9s %s\n", "PROCESS", "PID",
	    "USER", "NEW PRIVILEGES", "SECCOMP", "LANDLOCK", "CORE DUMPS");
	json_array_foreach(processes, i, process)
	{
		char landlock[16] = "no";
		char user[32];

		if (field_number(process, "landlock") > 0)
			snprintf(landlock, sizeof(landlock), "%lld",
			    field_number(process, "landlock"));
		printf("%-14s %8lld  %-10s %-14s %-9s %-9s %s\n",
		    field_text(process, "name"), field_number(process, "pid"),
		    user_name((unsigned)field_number(process, "uid"), user),
		    field_is_true(process, "no_new_privs") ? "none"
							   : "possible",
		    field_is_true(process, "seccomp") ? "yes" : "no", landlock,
		    field_is_true(process, "core_dumps") ? "possible" : "none");
	}
	putchar('\n');
}

static void
print_host(const struct doctor *doctor)
{
	printf("kernel  seccomp: %s; Landlock: ",
	    doctor->has_filters ? "yes" : "no");
	if (doctor->landlock_version == 0)
		printf("no\n\n");
	else
		printf("version %u\n\n", doctor->landlock_version);
	if (json_array_size(doctor->processes) > 0)
		print_processes(doctor->processes);
}

static void
print(const struct doctor *doctor, const struct kvctl *kvctl)
{
	bool is_local = !remote_facts_are_wanted();
	bool is_well = json_array_size(doctor->faults) == 0;

	if (kvctl->is_json) {
		json_t *kernel = !is_local
		    ? NULL
		    : json_pack("{s:b, s:i}", "seccomp", doctor->has_filters,
			  "landlock", (int)doctor->landlock_version);

		output_json(json_pack("{s:b, s:o*, s:O, s:O, s:O}", "well",
		    is_well, "kernel", kernel, "processes", doctor->processes,
		    "faults", doctor->faults, "notes", doctor->notes));
		return;
	}
	if (is_local)
		print_host(doctor);
	print_texts("FAULT", doctor->faults);
	print_texts("note", doctor->notes);
	if (is_well)
		printf("no faults found\n");
}

static enum exit_code
examine_local(struct doctor *doctor, const struct kvctl *kvctl)
{
	struct crash_record crash;
	struct error err;
	json_t *answer;

	look_at_kernel(doctor);
	if (crash_report_find(kvctl, &crash))
		json_array_append_new(
		    doctor->faults, json_string(crash.report));
	if (control_ask(kvctl, "status", &answer, &err) != STATUS_OK) {
		add(doctor->faults, "%s", err.text);
		return EXIT_UNREACHABLE;
	}
	backup_tracking_check_directories(field_text(answer, "data_dir"));
	look_at_node(doctor, kvctl, answer);
	json_decref(answer);
	return EXIT_DONE;
}

static enum exit_code
examine_remote(struct doctor *doctor, const struct kvctl *kvctl)
{
	json_t *facts;
	enum exit_code code = facts_source_ask_server(kvctl, &facts);

	if (code != EXIT_DONE) {
		add(doctor->faults, "the node has not reported its state");
		return code;
	}
	if (!field_is(facts, "crash_loop", ""))
		json_array_append(
		    doctor->faults, json_object_get(facts, "crash_loop"));
	look_at_facts(doctor, facts);
	if (node_facts_has_worker(facts, "sharder"))
		(void)local_shard_add_refusal(kvctl, doctor->faults);
	add(doctor->notes,
	    "to check the sandbox, the directories, unfinished imports and the "
	    "links to other shards too, run doctor on the node's host");
	json_decref(facts);
	return EXIT_DONE;
}

/* With a bundle, the exit code says only whether that was written. */
static enum exit_code
write_bundle(const struct doctor *doctor, const struct kvctl *kvctl)
{
	const char *path = kvctl->arguments->options[OPTION_BUNDLE];
	struct error err;

	if (bundle_write(kvctl, doctor->processes, path, &err) != STATUS_OK)
		return kvctl_refuse(&err);
	if (!kvctl->is_json)
		printf(
		    "wrote %s, which has no secret, value or key name\n", path);
	return EXIT_DONE;
}

/* DONE if all is well; UNREACHABLE if no node runs; else REFUSED. */
enum exit_code
kvctl_doctor(const struct kvctl *kvctl)
{
	bool wants_bundle = arguments_has(kvctl->arguments, OPTION_BUNDLE);
	struct doctor doctor;
	enum exit_code code;

	if (wants_bundle && remote_facts_are_wanted())
		return kvctl_say(EXIT_MISUSED,
		    "--bundle reads the node's files: run it on the node's "
		    "host, with --data-dir");
	doctor = (struct doctor){.faults = json_array(),
	    .notes = json_array(),
	    .processes = json_array()};
	code = remote_facts_are_wanted() ? examine_remote(&doctor, kvctl)
					 : examine_local(&doctor, kvctl);
	if (code == EXIT_DONE && json_array_size(doctor.faults) > 0)
		code = EXIT_REFUSED;
	print(&doctor, kvctl);
	if (wants_bundle)
		code = write_bundle(&doctor, kvctl);
	json_decref(doctor.faults);
	json_decref(doctor.notes);
	json_decref(doctor.processes);
	return code;
}

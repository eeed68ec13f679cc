#include "common/os/syscall_filter.h"

#include <errno.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <signal.h>
#include <stddef.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <ucontext.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/base/mem.h"

#if defined(__x86_64__)
#define OUR_ARCHITECTURE AUDIT_ARCH_X86_64
#define RESULT(context) ((context)->uc_mcontext.gregs[REG_RAX])
#elif defined(__aarch64__)
#define OUR_ARCHITECTURE AUDIT_ARCH_AARCH64
#define RESULT(context) (*(long long *)(context)->uc_mcontext.regs)
#endif

/* futex_waitv, of Linux 5.16: numbers are the same everywhere since 424. */
#define NEWEST_CALL 449u

#define RULE_STEPS_MAX 7
#define STEPS_BESIDE_RULES 6

/* Linux 4.17; the mitigation that it spares us costs every process much. */
#ifndef SECCOMP_FILTER_FLAG_SPEC_ALLOW
#define SECCOMP_FILTER_FLAG_SPEC_ALLOW (1ul << 2)
#endif

/* The C library names it only for the kernel's own headers. */
#ifndef SYS_SECCOMP
#define SYS_SECCOMP 1
#endif

#ifdef OUR_ARCHITECTURE

#define OFFSET(field) ((uint32_t)offsetof(struct seccomp_data, field))

struct program {
	struct sock_filter *steps;
	unsigned short count;
};

static void (*tell)(int number);

static void
add(struct program *program, int code, uint32_t value, size_t if_true,
    size_t if_false)
{
	program->steps[program->count++] = (struct sock_filter){
	    .code = (uint16_t)code,
	    .jt = (uint8_t)if_true,
	    .jf = (uint8_t)if_false,
	    .k = value,
	};
}

static void
load(struct program *program, uint32_t offset)
{
	add(program, BPF_LD | BPF_W | BPF_ABS, offset, 0, 0);
}

static void
end_with(struct program *program, uint32_t action)
{
	add(program, BPF_RET | BPF_K, action, 0, 0);
}

static void
end_with_error(struct program *program, int errnum)
{
	end_with(program,
	    errnum == 0 ? SECCOMP_RET_ALLOW
			: SECCOMP_RET_ERRNO | (uint32_t)errnum);
}

/* Both machines that we know have the lower half of an argument first. */
static void
add_rule(struct program *program, const struct syscall_rule *rule)
{
	uint32_t argument =
	    OFFSET(args) + rule->argument * (uint32_t)sizeof(uint64_t);
	uint32_t number = (uint32_t)rule->number;

	if (rule->test == SYSCALL_ALWAYS) {
		add(program, BPF_JMP | BPF_JEQ, number, 0, 1);
		end_with_error(program, rule->errnum);
		return;
	}
	/*
	 * The code after this jump has the same length for all but two tests.
	 */
	add(program, BPF_JMP | BPF_JEQ, number, 0,
	    rule->test == SYSCALL_NULL         ? 6
		: rule->test == SYSCALL_ALL_OF ? 5
					       : 4);
	load(program, argument);
	switch (rule->test) {
	case SYSCALL_EQUAL:
		add(program, BPF_JMP | BPF_JEQ, rule->value, 0, 1);
		break;
	case SYSCALL_ANY_OF:
		add(program, BPF_JMP | BPF_JSET, rule->value, 0, 1);
		break;
	case SYSCALL_ALL_OF:
		add(program, BPF_ALU | BPF_AND, rule->value, 0, 0);
		add(program, BPF_JMP | BPF_JEQ, rule->value, 0, 1);
		break;
	case SYSCALL_NONE_OF:
		add(program, BPF_JMP | BPF_JSET, rule->value, 1, 0);
		break;
	case SYSCALL_NULL:
		add(program, BPF_JMP | BPF_JEQ, 0, 0, 3);
		load(program, argument + (uint32_t)sizeof(uint32_t));
		add(program, BPF_JMP | BPF_JEQ, 0, 0, 1);
		break;
	case SYSCALL_ALWAYS:
		CHECK(rule->test != SYSCALL_ALWAYS);
	}
	end_with_error(program, rule->errnum);
	load(program, OFFSET(nr));
}

/* The call has not been made: what it returns is for us to say. */
static void
on_trap(int number, siginfo_t *info, void *context)
{
	ucontext_t *interrupted = context;
	int errnum = errno;

	if (info->si_code != SYS_SECCOMP) {
		(void)signal(number, SIG_DFL);
		(void)raise(number);
		return;
	}
	tell(info->si_syscall);
	RESULT(interrupted) = -EPERM;
	errno = errnum;
}

static void
catch_traps(void (*on_refused)(int number))
{
	struct sigaction action = {.sa_flags = SA_SIGINFO};

	tell = on_refused;
	action.sa_sigaction = on_trap;
	CHECK(sigemptyset(&action.sa_mask) == 0);
	CHECK(sigaction(SIGSYS, &action, NULL) == 0);
}

enum status
syscall_filter_enter(const struct syscall_rule *rules, size_t count,
    void (*on_refused)(int number), struct error *err)
{
	struct program program = {0};
	struct sock_fprog handed;
	long result;
	int errnum;

	program.steps =
	    mem_new_array(STEPS_BESIDE_RULES + RULE_STEPS_MAX * count,
		sizeof(*handed.filter));
	load(&program, OFFSET(arch));
	add(&program, BPF_JMP | BPF_JEQ, OUR_ARCHITECTURE, 1, 0);
	end_with_error(&program, EPERM);
	load(&program, OFFSET(nr));
	for (size_t i = 0; i < count; i++)
		add_rule(&program, &rules[i]);
	add(&program, BPF_JMP | BPF_JGT, NEWEST_CALL, 0, 1);
	end_with_error(&program, ENOSYS);
	end_with(&program, SECCOMP_RET_TRAP);
	catch_traps(on_refused);
	handed.len = program.count;
	handed.filter = program.steps;
	result = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER,
	    SECCOMP_FILTER_FLAG_TSYNC | SECCOMP_FILTER_FLAG_SPEC_ALLOW,
	    &handed);
	errnum = errno;
	mem_free(program.steps);
	if (result == 0)
		return STATUS_OK;
	return error_set(err, STATUS_UNAVAILABLE, "seccomp: %s",
	    result > 0 ? "a thread already has its own filter"
		       : strerror(errnum));
}

#else

enum status
syscall_filter_enter(const struct syscall_rule *rules, size_t count,
    void (*on_refused)(int number), struct error *err)
{
	return error_set(err, STATUS_UNAVAILABLE,
	    "seccomp: no system call list for this architecture");
}

#endif

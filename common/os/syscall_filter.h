/*
 * syscall_filter - permanently restricts this process's system calls.
 *
 * An allowlist names the permitted calls. Any other call fails without killing
 * the process: with EPERM, which is reported to on_refused(), or with ENOSYS
 * for calls newer than this file, which libraries try before older ones.
 *
 * Threads  Applies to all current and future threads. Call it once.
 *          on_refused() runs in a signal handler, at the refused call.
 */
#ifndef COMMON_OS_SYSCALL_FILTER_H
#define COMMON_OS_SYSCALL_FILTER_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/status.h"

enum syscall_test {
	SYSCALL_ALWAYS,
	SYSCALL_EQUAL, /* the argument, as 32 bits, is `value` */
	SYSCALL_ANY_OF, /* it has one of the bits in `value` */
	SYSCALL_ALL_OF, /* it has all of them */
	SYSCALL_NONE_OF, /* it has none */
	SYSCALL_NULL, /* it is a null pointer */
};

/*
 * The first matching rule decides. Earlier rules are found faster, and cost
 * nothing if the kernel can prove that they always hold.
 */
struct syscall_rule {
	int number;
	enum syscall_test test;
	unsigned argument; /* from 0 on */
	uint32_t value;
	int errnum; /* what the call fails with, quietly; 0: it is made */
};

/* UNAVAILABLE: the kernel or the parent process does not allow the filter. */
enum status syscall_filter_enter(const struct syscall_rule *rules, size_t count,
    void (*on_refused)(int number), struct error *err) MUST_CHECK;

#endif

#include "common/os/fiber.h"

#include <stdint.h>
#include <sys/mman.h>
#include <ucontext.h>

#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/asan_interface.h>
#endif
#ifdef __SANITIZE_THREAD__
#include <sanitizer/tsan_interface.h>
#endif

#include "common/base/check.h"
#include "common/base/mem.h"

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define MAPPING_BYTES ((size_t)8 << 20)
#else
/* Without its guard, the stack is too small to get a huge page. */
#define MAPPING_BYTES ((size_t)2 << 20)
#endif
#define GUARD_BYTES ((size_t)256 << 10)

/* One side of a switch: the fiber, or its caller. */
struct side {
	ucontext_t registers;
	/* For the sanitizers: */
	const void *stack;
	size_t stack_bytes;
	void *state;
};

struct fiber {
	struct side own;
	struct side caller;
	uint8_t *mapping;
	void (*run)(void *context); /* NULL once it has returned */
	void *context;
};

/* makecontext() cannot pass a pointer. */
static _Thread_local struct fiber *entered;

/* Call on the stack of `to`, directly after a switch. */
static void
finish_switch(struct side *from, struct side *to)
{
#ifdef __SANITIZE_ADDRESS__
	__sanitizer_finish_switch_fiber(
	    to->state, &from->stack, &from->stack_bytes);
#endif
}

/* Returns when the other side switches back. */
static void
switch_sides(struct side *from, struct side *to)
{
	volatile bool has_left = false;

#ifdef __SANITIZE_ADDRESS__
	__sanitizer_start_switch_fiber(
	    &from->state, to->stack, to->stack_bytes);
#endif
#ifdef __SANITIZE_THREAD__
	from->state = __tsan_get_current_fiber();
	__tsan_switch_to_fiber(to->state, 0);
#endif
	/* AddressSanitizer would log a warning about swapcontext(). */
	CHECK(getcontext(&from->registers) == 0);
	if (!has_left) {
		has_left = true;
		CHECK(setcontext(&to->registers) == 0);
	}
	finish_switch(to, from);
}

static void
run_functions(void)
{
	struct fiber *fiber = entered;

	finish_switch(&fiber->caller, &fiber->own);
	for (;;) {
		fiber->run(fiber->context);
		fiber->run = NULL;
		fiber_pause(fiber);
	}
}

static void
init_side(struct side *own, uint8_t *stack, size_t stack_bytes)
{
	CHECK(getcontext(&own->registers) == 0);
	own->registers.uc_stack =
	    (stack_t){.ss_sp = stack, .ss_size = stack_bytes};
	makecontext(&own->registers, run_functions, 0);
	own->stack = stack;
	own->stack_bytes = stack_bytes;
#ifdef __SANITIZE_THREAD__
	own->state = __tsan_create_fiber(0);
#endif
}

struct fiber *
fiber_create(void)
{
	/* With MAP_GROWSDOWN, the stack does not count towards `ulimit -d`. */
	uint8_t *mapping = mmap(NULL, MAPPING_BYTES, PROT_READ | PROT_WRITE,
	    MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_STACK |
		MAP_GROWSDOWN,
	    -1, 0);
	struct fiber *fiber;

	if (mapping == MAP_FAILED)
		return NULL;
	if (mprotect(mapping, GUARD_BYTES, PROT_NONE) != 0) {
		(void)munmap(mapping, MAPPING_BYTES);
		return NULL;
	}
	fiber = mem_new(sizeof(*fiber));
	fiber->mapping = mapping;
	init_side(
	    &fiber->own, mapping + GUARD_BYTES, MAPPING_BYTES - GUARD_BYTES);
	return fiber;
}

void
fiber_close(struct fiber *fiber)
{
	if (fiber == NULL)
		return;
	CHECK(fiber->run == NULL);
#ifdef __SANITIZE_ADDRESS__
	__asan_unpoison_memory_region(fiber->mapping, MAPPING_BYTES);
#endif
#ifdef __SANITIZE_THREAD__
	__tsan_destroy_fiber(fiber->own.state);
#endif
	(void)munmap(fiber->mapping, MAPPING_BYTES);
	mem_free(fiber);
}

bool
fiber_start(struct fiber *fiber, void (*run)(void *context), void *context)
{
	CHECK(fiber->run == NULL);
	fiber->run = run;
	fiber->context = context;
	return fiber_resume(fiber);
}

bool
fiber_resume(struct fiber *fiber)
{
	CHECK(fiber->run != NULL);
	entered = fiber;
	switch_sides(&fiber->caller, &fiber->own);
	return fiber->run == NULL;
}

void
fiber_pause(struct fiber *fiber)
{
	switch_sides(&fiber->own, &fiber->caller);
}

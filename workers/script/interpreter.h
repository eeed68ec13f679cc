/*
 * interpreter - runs scripts in Lua 5.1, with the globals that Redis 7.0 gives
 * them, none of which can be changed.
 *
 * A script that is stopped, or takes too much memory, ends with an error, also
 * if it catches errors; only inside a single function of a library it does not
 * see that it is to end (script_watchdog.h).
 *
 * Failure    What is wrong with a script is its reply.
 * Limits     INTERPRETER_BYTES_MAX of memory.
 */
#ifndef WORKERS_SCRIPT_INTERPRETER_H
#define WORKERS_SCRIPT_INTERPRETER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "workers/script/redis_library.h"

#define INTERPRETER_BYTES_MAX ((size_t)128 << 20)

struct interpreter;
struct script_commands;

/* `commands` is borrowed. */
struct interpreter *interpreter_create(struct script_commands *commands);
void interpreter_close(struct interpreter *interpreter);

/* Applies a changed memory budget (memory_budget.h). */
void interpreter_read_budget(struct interpreter *interpreter);

struct interpreter_script {
	int function;
	const char *name; /* SHA-1 of its text, or the name of a function */
	bool is_function; /* gets its keys and arguments as parameters */
	const struct slice *arguments; /* keys first */
	uint32_t key_count;
	uint32_t argument_count;
	bool is_resp3; /* its client */
};

/*
 * Compiles the text, unless it is known by its name; INVALID says what is wrong
 * with it. *function is a number above 0, valid in the current generation.
 */
enum status interpreter_load(struct interpreter *interpreter, const char *name,
    struct slice text, int *function, struct error *err) MUST_CHECK;

/*
 * Runs the top level of a library (function_library.h), and keeps its functions
 * under the digest. LIMITED: it ran out of time or memory.
 */
enum status
interpreter_load_library(struct interpreter *interpreter, const char *digest,
    struct slice code, struct buffer *records, struct error *err) MUST_CHECK;

/* Returns the number of a library's function, or 0 if it is not loaded. */
int interpreter_find_function(
    struct interpreter *interpreter, const char *digest, const char *name);

/*
 * Returns a number above 0. It changes when the interpreter frees memory by
 * dropping all functions, whose numbers are then reused.
 */
uint64_t interpreter_generation(const struct interpreter *interpreter);

/*
 * Runs a script that was loaded and appends its reply. False if it was ended:
 * then the reply says why, and what it has written is to be dropped.
 */
bool interpreter_run(struct interpreter *interpreter,
    const struct interpreter_script *script, struct buffer *out);

/* Ends the script that runs or is about to run; for a signal handler. */
void interpreter_stop(struct interpreter *interpreter);

/* Lets scripts run again after one was ended. */
void interpreter_clear_stop(struct interpreter *interpreter);

#endif

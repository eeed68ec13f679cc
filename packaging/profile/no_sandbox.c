/*
 * no_sandbox - replaces the sandbox in the programs of a training build, which
 * write their counts to files when they exit. No other build links this file.
 */
#include "common/worker/sandbox.h"

void __wrap_sandbox_enter(const struct settings *settings);

void
__wrap_sandbox_enter(const struct settings *settings)
{
}

/*
 * Replaces routing_check() in a frontend for tests. Every request then reaches
 * the checks of the store, on which safety rests
 * (common/engine/shard/README.md).
 */
#include "frontend/core/session/routing.h"

/* The linker's option --wrap=routing_check calls it by the second name. */
enum routing_verdict
unrouted_check(struct session *session, const struct request *request, int slot,
    struct error *err) __asm__("__wrap_routing_check");

__attribute__((used)) enum routing_verdict
unrouted_check(struct session *session, const struct request *request, int slot,
    struct error *err)
{
	return ROUTING_HERE;
}

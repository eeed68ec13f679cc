/*
 * release_change - the reloads between releases that are refused, because they
 * could neither succeed nor return to the running release.
 *
 * A reload from or into a release before VERSION_PREVIOUS is refused: such a
 * release may be unable to open the store or to apply the log.
 *
 * A reload into the previous release is refused once the store or the log has a
 * later feature (common/worker/later_features.h).
 *
 * In all other cases a release that cannot open the store or apply the log
 * exits before it is ready.
 */
#ifndef SUPERVISOR_NODE_RELEASE_CHANGE_H
#define SUPERVISOR_NODE_RELEASE_CHANGE_H

#include "common/base/status.h"

struct reexec;
struct supervisor;

/* In the running program, before the installed one is given the node. */
enum status release_change_check_target(
    struct supervisor *supervisor, int program, struct error *err) MUST_CHECK;

/* Repeats that once the workers have exited, since the log may have grown. */
void release_change_confirm_target(struct supervisor *supervisor);

/* In the new program, also while it only checks the configuration. */
enum status release_change_check_source(
    const struct reexec *reexec, struct error *err) MUST_CHECK;

/* Call before the first worker starts, and when the node is ready. */
enum status release_change_begin_trial(
    const struct supervisor *supervisor, struct error *err) MUST_CHECK;
void release_change_end_trial(const struct supervisor *supervisor);

#endif

/*
 * member_space - reports this node's disk space to the other members, and
 * judges from all reports which writes the cluster admits (admission.h).
 */
#ifndef REPLICATOR_WRITES_MEMBER_SPACE_H
#define REPLICATOR_WRITES_MEMBER_SPACE_H

#include <stdbool.h>
#include <stddef.h>

struct admission;
struct writes_options;

/* Also publishes the voters on the lease page, and may pause the log. */
void member_space_judge(const struct writes_options *options, size_t quorum,
    struct admission *admission);

/* Shows the frontends which writes would be refused, and why. */
void member_space_publish(const struct writes_options *options,
    const struct admission *admission, bool has_quorum);

#endif

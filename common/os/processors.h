/*
 * processors - the number of processors that this process may use, by its
 * affinity and by the quotas of its control groups (versions 1 and 2), as in
 * containers and services. A fraction is rounded up.
 */
#ifndef COMMON_OS_PROCESSORS_H
#define COMMON_OS_PROCESSORS_H

/* At least 1. */
unsigned processors_usable(void);

/*
 * Returns the smallest quota of a group and its ancestors, or 0 if there is
 * none. `groups` is a file like /proc/self/cgroup, and `root` is the directory
 * of the groups.
 */
unsigned processors_quota(const char *groups, const char *root);

#endif

#include "common/os/processors.h"

#include <sched.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/os/control_group.h"
#include "common/os/small_file.h"

/* The processors that a group may use; 0: "max", or -1 in version 1. */
static uint64_t
read_quota(const char *folder)
{
	/* The quota per period, and the period, both in microseconds. */
	long long used = 0;
	long long period = 0;
	char text[64];

	small_file_text(folder, "cpu.max", text, sizeof(text));
	if (sscanf(text, "%lld %lld", &used, &period) == EOF) {
		small_file_text(folder, "cpu.cfs_quota_us", text, sizeof(text));
		used = strtoll(text, NULL, 10);
		small_file_text(
		    folder, "cpu.cfs_period_us", text, sizeof(text));
		period = strtoll(text, NULL, 10);
	}
	return used > 0 && period > 0 ? (uint64_t)((used + period - 1) / period)
				      : 0;
}

unsigned
processors_quota(const char *groups, const char *root)
{
	return (unsigned)control_group_limit(groups, root, "cpu", read_quota);
}

unsigned
processors_usable(void)
{
	unsigned quota =
	    processors_quota(CONTROL_GROUP_LIST, CONTROL_GROUP_ROOT);
	cpu_set_t set;
	int count =
	    sched_getaffinity(0, sizeof(set), &set) == 0 ? CPU_COUNT(&set) : 1;

	return quota > 0 && quota < (unsigned)count ? quota : (unsigned)count;
}

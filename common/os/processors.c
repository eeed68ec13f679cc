#include "common/os/processors.h"

#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/os/path.h"
#include "common/os/small_file.h"

/* The processors that a group may use; 0: "max", or -1 in version 1. */
static long long
read_quota(const char *folder)
{
	/* Of each period it may use so much, both in microseconds. */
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
	return used > 0 && period > 0 ? (used + period - 1) / period : 0;
}

/* Takes the quotas of a group and those above it into account. */
static void
lower(const char *root, char *group, unsigned *least)
{
	for (;;) {
		char folder[PATH_BYTES_MAX];
		long long count;
		char *last;

		path_join(folder, root, group);
		count = read_quota(folder);
		if (count > 0 && (*least == 0 || count < *least))
			*least = (unsigned)count;
		last = strrchr(group, '/');
		if (last == NULL)
			return;
		*last = '\0';
	}
}

unsigned
processors_quota(const char *groups, const char *root)
{
	/* "0::/group" in version 2, "4:cpu,cpuacct:/group" in version 1. */
	FILE *file = fopen(groups, "re");
	/* With room for the names around a group. */
	char line[PATH_BYTES_MAX - 128];
	unsigned least = 0;

	while (file != NULL && fgets(line, sizeof(line), file) != NULL) {
		char *kinds = strchr(line, ':');
		char *group = kinds == NULL ? NULL : strchr(kinds + 1, ':');
		char folder[PATH_BYTES_MAX];

		if (group == NULL)
			continue;
		*group++ = '\0';
		group[strcspn(group, "\n")] = '\0';
		if (kinds[1] == '\0')
			lower(root, group, &least);
		if (strncmp(kinds + 1, "cpu", 3) != 0 ||
		    (kinds[4] != '\0' && kinds[4] != ','))
			continue;
		path_join(folder, root, "cpu");
		lower(folder, group, &least);
	}
	if (file != NULL)
		fclose(file);
	return least;
}

unsigned
processors_usable(void)
{
	unsigned quota =
	    processors_quota("/proc/self/cgroup", "/sys/fs/cgroup");
	cpu_set_t set;
	int count =
	    sched_getaffinity(0, sizeof(set), &set) == 0 ? CPU_COUNT(&set) : 1;

	return quota > 0 && quota < (unsigned)count ? quota : (unsigned)count;
}

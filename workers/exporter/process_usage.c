#include "workers/exporter/process_usage.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/os/path.h"
#include "common/os/small_file.h"

#define STAT_BYTES_MAX 1024
#define NS_PER_SECOND UINT64_C(1000000000)

/* Fields of /proc/PID/stat, counted from 1 as in proc(5). */
enum {
	FIELD_STATE = 3, /* the first one behind the name */
	FIELD_USER_TICKS = 14,
	FIELD_KERNEL_TICKS = 15,
	FIELD_THREADS = 20,
	FIELD_VIRTUAL_BYTES = 23,
	FIELD_RESIDENT_PAGES = 24,
	FIELD_LAST = FIELD_RESIDENT_PAGES,
};

/* Fields that are words or negative numbers count as 0: none is wanted. */
static bool
fields_parse(const char *text, uint64_t fields[FIELD_LAST + 1])
{
	for (int i = FIELD_STATE; i <= FIELD_LAST; i++) {
		if (*text != ' ')
			return false;
		text++;
		fields[i] = 0;
		while (*text >= '0' && *text <= '9')
			fields[i] = fields[i] * 10 + (uint64_t)(*text++ - '0');
		while (*text != ' ' && *text != '\0' && *text != '\n')
			text++;
	}
	return true;
}

bool
process_usage_parse(const char *stat, uint64_t ticks_per_second,
    uint64_t page_bytes, struct process_usage *out)
{
	uint64_t fields[FIELD_LAST + 1];
	const char *name_end;

	*out = (struct process_usage){0};
	/* The name stands in parentheses and may hold some, and blanks. */
	name_end = strrchr(stat, ')');
	if (name_end == NULL || !fields_parse(name_end + 1, fields))
		return false;
	*out = (struct process_usage){
	    .is_known = true,
	    .cpu_ns = (fields[FIELD_USER_TICKS] + fields[FIELD_KERNEL_TICKS]) *
		(NS_PER_SECOND / ticks_per_second),
	    .resident_bytes = fields[FIELD_RESIDENT_PAGES] * page_bytes,
	    .virtual_bytes = fields[FIELD_VIRTUAL_BYTES],
	    .thread_count = fields[FIELD_THREADS],
	};
	return true;
}

static enum status
count_one(void *context, const char *name, struct error *err)
{
	uint64_t *count = context;

	(*count)++;
	return STATUS_OK;
}

static void
read_descriptors(uint32_t pid, struct process_usage *out)
{
	struct rlimit limit;
	struct error err;
	char path[32];

	snprintf(path, sizeof(path), "/proc/%" PRIu32 "/fd", pid);
	(void)!directory_list(path, count_one, &out->descriptor_count, &err);
	if (prlimit((pid_t)pid, RLIMIT_NOFILE, NULL, &limit) == 0)
		out->descriptors_max = limit.rlim_cur;
}

void
process_usage_read(uint32_t pid, struct process_usage *out)
{
	char folder[32];
	char text[STAT_BYTES_MAX];

	snprintf(folder, sizeof(folder), "/proc/%" PRIu32, pid);
	small_file_text(folder, "stat", text, sizeof(text));
	if (process_usage_parse(text, (uint64_t)sysconf(_SC_CLK_TCK),
		(uint64_t)sysconf(_SC_PAGESIZE), out))
		read_descriptors(pid, out);
}

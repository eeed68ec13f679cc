#include "storaged/archive/timeline_gaps.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/os/path.h"
#include "common/os/small_file.h"
#include "common/store/store_files.h"

/* Some 80,000 of them. */
#define FILE_BYTES_MAX ((size_t)1 << 20)

/* Returns the first gap after `time_s`; UINT64_MAX if there is none. */
static uint64_t
find_after(struct buffer *text, uint64_t time_s)
{
	uint64_t first_s = UINT64_MAX;
	char *next;

	buffer_append_byte(text, '\0');
	next = (char *)text->data + text->start;
	while (*next != '\0') {
		uint64_t gap_s = strtoull(next, &next, 10);

		if (gap_s > time_s && gap_s < first_s)
			first_s = gap_s;
		next += strcspn(next, "\n");
		next += strspn(next, "\n");
	}
	text->end--;
	return first_s;
}

enum status
timeline_gaps_add(struct file_system *fs, const char *timeline, uint64_t time_s,
    struct error *err)
{
	struct buffer text = {0};
	enum status status = small_file_read(
	    fs, timeline, TIMELINE_GAPS_NAME, FILE_BYTES_MAX, &text, err);

	if ((status == STATUS_OK || status == STATUS_NOT_FOUND) &&
	    find_after(&text, time_s - 1) != time_s) {
		buffer_printf(&text, "%012" PRIu64 "\n", time_s);
		return small_file_replace(
		    fs, timeline, TIMELINE_GAPS_NAME, &text, err);
	}
	buffer_deinit(&text);
	return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

uint64_t
timeline_gaps_find(const char *timeline, uint64_t backup_s)
{
	struct buffer text = {0};
	struct error ignored;
	uint64_t gap_s;

	(void)!small_file_read(file_system_real(), timeline, TIMELINE_GAPS_NAME,
	    FILE_BYTES_MAX, &text, &ignored);
	gap_s = find_after(&text, backup_s);
	buffer_deinit(&text);
	return gap_s;
}

uint64_t
timeline_gaps_find_in(struct slice content, uint64_t backup_s)
{
	struct buffer text = {0};
	uint64_t gap_s;

	buffer_append_slice(&text, content);
	gap_s = find_after(&text, backup_s);
	buffer_deinit(&text);
	return gap_s;
}

uint64_t
timeline_gaps_count_missing(const char *timeline)
{
	struct number_list segments;
	struct error ignored;
	uint64_t count = 0;

	if (store_files_read(timeline, STORE_SEGMENT, &segments, &ignored) !=
	    STATUS_OK)
		return 0;
	for (size_t i = 1; i < segments.count; i++) {
		uint64_t before = segments.numbers[i - 1];
		char path[PATH_BYTES_MAX];

		if (segments.numbers[i] == before + 1)
			continue;
		/* A prune during the listing removes the older one first. */
		store_file_path(path, timeline, STORE_SEGMENT, before);
		if (path_exists(path))
			count += segments.numbers[i] - before - 1;
	}
	number_list_deinit(&segments);
	return count;
}

#include "workers/exporter/import_report.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/codec/json_text.h"
#include "common/engine/command/import_keys.h"
#include "common/engine/lsm/view/view_scan.h"
#include "common/engine/reader/key_reader.h"

#define MARK_BYTES_MAX 300
#define FAILED " failed "

/* Returns false if the value is not the mark of an unfinished import. */
static bool
append_mark(struct buffer *out, const char *comma, unsigned database,
    struct slice value)
{
	char text[MARK_BYTES_MAX];
	char phase[12];
	const char *failed;
	uint64_t offset;
	uint32_t failed_count = 0;

	if (value.size == 0 || value.size >= sizeof(text))
		return false;
	snprintf(text, sizeof(text), "%.*s", (int)value.size,
	    (const char *)value.data);
	if (sscanf(text, "kvctl import 1: %11s %*s %*s %*s %" SCNu64, phase,
		&offset) != 2 ||
	    (strcmp(phase, "copying") != 0 && strcmp(phase, "following") != 0))
		return false;
	failed = strstr(text, FAILED);
	if (failed != NULL)
		(void)sscanf(failed, FAILED "%" SCNu32, &failed_count);
	buffer_printf(out, "%s{\"database\":%u", comma, database);
	json_member_text(out, "phase", phase);
	json_member_number(out, "offset", offset);
	json_member_number(out, "failed", failed_count);
	buffer_append_byte(out, '}');
	return true;
}

void
import_report_append(
    struct buffer *out, struct view_reader *view, unsigned database_count)
{
	static const struct view_scan_limits limits = {
	    .entries_max = IMPORT_REPORT_MAX,
	    .bytes_max = 1u << 20,
	    .steps_max = VIEW_SCAN_STEPS_DEFAULT};
	const struct key_range range = {slice_of_string(IMPORT_MARK_PREFIX),
	    slice_of_string(IMPORT_MARK_PREFIX "\xff")};
	struct key_reader reader = {.view = view};
	const char *comma = "";

	buffer_append_byte(out, '[');
	for (unsigned i = 0; i < database_count; i++) {
		struct view_scan_page page;
		struct view_scan *scan;
		struct error ignored;

		if (key_reader_scan(&reader, i, &range, &scan, &ignored) !=
		    STATUS_OK)
			continue;
		if (view_scan_read(scan, &limits, &page, &ignored) != STATUS_OK)
			page.count = 0;
		for (size_t k = 0; k < page.count; k++)
			if (value_type_is_inline_string(page.entries[k].type) &&
			    append_mark(out, comma, i, page.entries[k].value))
				comma = ",";
		view_scan_close(scan);
	}
	buffer_append_byte(out, ']');
	key_reader_deinit(&reader);
}

#include "workers/exporter/key_report.h"

#include "common/base/arithmetic.h"
#include "common/codec/json_text.h"
#include "common/engine/lsm/view/view_scan.h"
#include "common/engine/reader/key_reader.h"

#define COUNTED_ENTRIES_MAX 10000u

/* If half of the entries are live keys, the standard error is 4 %. */
#define SAMPLES 512u

/* If the database cannot be read, returns 0 and clears *is_exact. */
static uint64_t
count_keys(struct key_reader *reader, unsigned database, bool *is_exact)
{
	const struct key_range all = {SLICE_EMPTY, SLICE_EMPTY};
	struct key_estimate estimate = {0};
	struct key_count count = {0};
	struct view_scan *scan;
	struct error ignored;
	enum status status;

	if (key_reader_scan(reader, database, &all, &scan, &ignored) !=
	    STATUS_OK)
		return 0;
	status = view_scan_count(
	    scan, COUNTED_ENTRIES_MAX, &count, is_exact, &ignored);
	view_scan_close(scan);
	*is_exact = *is_exact && status == STATUS_OK;
	if (status != STATUS_OK)
		return 0;
	if (*is_exact)
		return count.keys;
	key_reader_estimate(reader, database, SAMPLES, &estimate);
	return u64_max(
	    count.keys, estimate.weight / u64_max(estimate.samples, 1));
}

void
key_report_append(
    struct buffer *out, struct view_reader *view, unsigned database_count)
{
	struct key_reader reader = {.view = view};
	const char *comma = "";

	buffer_append_byte(out, '[');
	for (unsigned i = 0; i < database_count; i++) {
		bool is_exact = false;
		uint64_t keys = count_keys(&reader, i, &is_exact);

		if (keys == 0 && is_exact)
			continue;
		buffer_printf(out, "%s{\"database\":%u,\"is_exact\":%s", comma,
		    i, is_exact ? "true" : "false");
		json_member_number(out, "keys", keys);
		buffer_append_byte(out, '}');
		comma = ",";
	}
	buffer_append_byte(out, ']');
	key_reader_deinit(&reader);
}

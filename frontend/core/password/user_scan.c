#include "frontend/core/password/user_scan.h"

#include "common/base/text.h"
#include "common/engine/command/system_keys.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/lsm/view/view_scan.h"
#include "common/engine/reader/key_reader.h"

static const struct view_scan_limits limits = {.entries_max = 256,
    .bytes_max = 256u << 10,
    .steps_max = VIEW_SCAN_STEPS_DEFAULT};

enum status
user_scan_page(struct key_reader *reader, struct buffer *cursor,
    user_visit_fn *visit, void *context, struct error *err)
{
	const struct key_range range = {buffer_size(cursor) > 0
		? buffer_slice(cursor)
		: slice_of_string(USER_KEY_PREFIX),
	    slice_of_string(USER_KEYS_END)};
	struct table_misses *misses = view_reader_defer(reader->view, NULL);
	struct view_scan_page page = {.is_end = true};
	struct view_scan *scan = NULL;
	enum status status =
	    key_reader_scan(reader, SYSTEM_DATABASE, &range, &scan, err);

	if (status == STATUS_OK && scan != NULL)
		status = view_scan_read(scan, &limits, &page, err);
	(void)view_reader_defer(reader->view, misses);
	for (size_t i = 0; status == STATUS_OK && i < page.count; i++) {
		struct slice name = key_reader_strip(
		    reader, SYSTEM_DATABASE, page.entries[i].key);

		if (text_take(&name, USER_KEY_PREFIX))
			visit(context, name, &page.entries[i]);
	}
	if (status == STATUS_OK)
		buffer_replace(cursor,
		    page.is_end ? SLICE_EMPTY
				: key_reader_strip(reader, SYSTEM_DATABASE,
				      view_scan_resume_key(scan)));
	view_scan_close(scan);
	return status;
}

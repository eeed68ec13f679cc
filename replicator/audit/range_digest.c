#include "replicator/audit/range_digest.h"

#include "common/codec/integer.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/lsm/view/view_scan.h"

/* In front of each entry, so that no two lists of entries are one of bytes. */
#define HEAD_BYTES 24

/* Above the size of a value; a string is as releases without types have it. */
#define TYPE_SHIFT 28

static const struct view_scan_limits page_limits = {
    .entries_max = 1024,
    .bytes_max = 256 * 1024,
    .steps_max = VIEW_SCAN_STEPS_DEFAULT,
};

void
range_digest_deinit(struct range_digest *range)
{
	buffer_deinit(&range->next);
	*range = (struct range_digest){0};
}

static void
add_entry(struct digest *digest, const struct entry *entry)
{
	uint8_t head[HEAD_BYTES];

	u32_store(head, (uint32_t)entry->key.size);
	u32_store(head + 4,
	    (uint32_t)entry->value.size | (uint32_t)entry->type << TYPE_SHIFT);
	u64_store(head + 8, entry->sequence);
	u64_store(head + 16, entry->deadline_ms);
	digest_add(digest, slice_of(head, sizeof(head)));
	digest_add(digest, entry->key);
	digest_add(digest, entry->value);
}

/* True when the range ends with one of them. */
static bool
add_page(struct digest *digest, const struct view_scan_page *page,
    uint64_t bytes_aim, struct range_digest *out)
{
	for (size_t i = 0; i < page->count; i++) {
		const struct entry *entry = &page->entries[i];

		add_entry(digest, entry);
		out->bytes += HEAD_BYTES + entry->key.size + entry->value.size;
		if (out->bytes < bytes_aim)
			continue;
		buffer_append_slice(&out->next, entry->key);
		buffer_append_byte(&out->next, 0);
		return true;
	}
	return page->is_end;
}

static enum status
read_pages(struct view_scan *scan, struct digest *digest, uint64_t bytes_aim,
    const atomic_bool *stop, struct range_digest *out, struct error *err)
{
	struct view_scan_page page;

	do {
		if (atomic_load_explicit(stop, memory_order_relaxed))
			return error_set(err, STATUS_SHUTDOWN, "stopped");
		if (view_scan_read(scan, &page_limits, &page, err) != STATUS_OK)
			return err->code;
	} while (!add_page(digest, &page, bytes_aim, out));
	return STATUS_OK;
}

enum status
range_digest_read(struct view_reader *reader, struct slice start,
    uint64_t bytes_aim, const atomic_bool *stop, struct range_digest *out,
    struct error *err)
{
	struct digest *digest;
	struct view_scan *scan;
	uint8_t state[16];
	enum status status;

	*out = (struct range_digest){0};
	if (view_reader_scan(reader, start, SLICE_EMPTY, &scan, err) !=
	    STATUS_OK)
		return err->code;
	digest = digest_create();
	u64_store(state, view_reader_sequence(reader));
	u64_store(state + 8, view_reader_now_ms(reader));
	digest_add(digest, slice_of(state, sizeof(state)));
	status = read_pages(scan, digest, bytes_aim, stop, out, err);
	digest_finish(digest, out->digest);
	digest_close(digest);
	view_scan_close(scan);
	if (status != STATUS_OK)
		range_digest_deinit(out);
	return status;
}

#include "frontend/core/worker/backlog_page.h"

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/log/log.h"
#include "common/os/path.h"

#define FILE_NAME "backlogs.1"
#define WEIGHT_BITS 40U
#define WEIGHT_MAX ((UINT64_C(1) << WEIGHT_BITS) - 1)

/* Returns the second in the bits above the weight, where it wraps around. */
static uint64_t
encode_second(uint64_t now_ms)
{
	return now_ms / 1000 << WEIGHT_BITS;
}

uint64_t
load_add(uint64_t load, uint64_t weight, uint64_t now_ms)
{
	return encode_second(now_ms) |
	    u64_min(load_weight(load, now_ms) + weight, WEIGHT_MAX);
}

uint64_t
load_weight(uint64_t load, uint64_t now_ms)
{
	/* Another worker may have read the clock in the next second. */
	uint64_t seconds =
	    (encode_second(now_ms + 1000) - (load & ~WEIGHT_MAX)) >>
	    WEIGHT_BITS;

	return (load & WEIGHT_MAX) >>
	    u64_min(u64_excess(seconds, 1), WEIGHT_BITS);
}

struct backlog_page *
backlog_page_map(struct shared_file *file, const char *runtime_directory)
{
	char path[PATH_BYTES_MAX];
	struct error err;

	path_join(path, runtime_directory, FILE_NAME);
	if (shared_file_map(path, sizeof(struct backlog_page),
		SHARED_FILE_WRITE, file, &err) == STATUS_OK)
		return file->bytes;
	log_event(LOG_WARN, "state_not_shared",
	    "reason=\"%s\" effect=\"writes are not paced for indexes\"",
	    err.text);
	return mem_new(sizeof(struct backlog_page));
}

void
backlog_page_unmap(struct shared_file *file, struct backlog_page *page)
{
	if (file->bytes == NULL)
		mem_free(page);
	shared_file_unmap(file);
}

void
backlog_add_prefix(
    struct backlog *backlog, struct slice prefix, size_t total, size_t *offset)
{
	size_t size = u64_min(
	    prefix.size, u64_min(BACKLOG_PREFIX_BYTES / total - 1, UINT8_MAX));

	backlog->prefixes[(*offset)++] = (uint8_t)size;
	memcpy(&backlog->prefixes[*offset], prefix.data, size);
	*offset += size;
	backlog->prefix_count++;
}

bool
backlog_covers(const struct backlog *backlog, struct slice key)
{
	size_t offset = 0;

	for (unsigned i = 0;
	     i < backlog->prefix_count && offset < BACKLOG_PREFIX_BYTES; i++) {
		size_t size = backlog->prefixes[offset++];

		if (offset + size <= BACKLOG_PREFIX_BYTES &&
		    slice_starts_with(
			key, slice_of(&backlog->prefixes[offset], size)))
			return true;
		offset += size;
	}
	return false;
}

#include "common/engine/quota/usage_page.h"

#define FILE_NAME "usage.1"

void
usage_page_read_limits(const struct usage_page *page, struct size_limits *out)
{
	*out = (struct size_limits){0};
	for (unsigned i = 0; i < SIZE_LIMIT_COUNT; i++)
		out->limits[i] = (struct size_limit){
		    page->quotas[i].limit_bytes, page->quotas[i].policy};
	for (unsigned i = 0; i < page->database_count; i++)
		out->has_own[i] = page->databases[i].quota != SHARED_LIMIT;
}

struct size_limit
usage_page_limit_of(const struct usage_page *page, unsigned database)
{
	unsigned number = usage_page_quota_of(page, database);
	struct size_limit limit = {
	    page->quotas[number].limit_bytes, page->quotas[number].policy};

	return number == SHARED_LIMIT || limit.bytes > 0
	    ? limit
	    : (struct size_limit){0};
}

enum status
usage_page_map(
    const char *runtime_directory, struct shared_file *out, struct error *err)
{
	char path[PATH_BYTES_MAX];

	path_join(path, runtime_directory, FILE_NAME);
	return shared_file_map(
	    path, sizeof(struct usage_page), SHARED_FILE_WRITE, out, err);
}

static void
map(struct usage_reader *reader, enum shared_file_access access)
{
	static const struct usage_page empty;
	struct error ignored;

	reader->page = shared_file_map(reader->path, sizeof(struct usage_page),
			   access, &reader->file, &ignored) == STATUS_OK
	    ? reader->file.bytes
	    : &empty;
}

void
usage_reader_init(struct usage_reader *reader, const char *runtime_directory)
{
	path_join(reader->path, runtime_directory, FILE_NAME);
	map(reader, SHARED_FILE_READ);
}

void
usage_reader_refresh(struct usage_reader *reader)
{
	if (!shared_file_is_replaced(&reader->file, reader->path))
		return;
	shared_file_unmap(&reader->file);
	map(reader, SHARED_FILE_READ_EXISTING);
}

void
usage_reader_deinit(struct usage_reader *reader)
{
	shared_file_unmap(&reader->file);
}

#include "common/health/health_page.h"

#include <stdio.h>
#include <unistd.h>

#include "common/base/mem.h"
#include "common/os/file.h"
#include "common/os/path.h"
#include "common/os/shared_file.h"

struct health_page {
	struct shared_file file;
	volatile struct health_record *record;
	uint64_t pid;
};

static void
format_path(char path[PATH_BYTES_MAX], const char *runtime_directory,
    const char *worker)
{
	snprintf(
	    path, PATH_BYTES_MAX, "%s/%s.health.1", runtime_directory, worker);
}

struct health_page *
health_page_open(const char *runtime_directory, const char *worker)
{
	char path[PATH_BYTES_MAX];
	struct health_page *page;
	struct shared_file file;
	struct error ignored;

	format_path(path, runtime_directory, worker);
	if (shared_file_map(path, sizeof(struct health_record),
		SHARED_FILE_WRITE, &file, &ignored) != STATUS_OK)
		return NULL;
	page = mem_new(sizeof(*page));
	*page = (struct health_page){file, file.bytes, (uint64_t)getpid()};
	*page->record = (struct health_record){0};
	return page;
}

void
health_page_close(struct health_page *page)
{
	if (page == NULL)
		return;
	shared_file_unmap(&page->file);
	mem_free(page);
}

void
health_page_note_progress(struct health_page *page, uint64_t now_ms)
{
	if (page == NULL)
		return;
	page->record->progress_ms = now_ms;
	page->record->pid = page->pid;
}

void
health_page_set_figures(struct health_page *page, enum health_class class,
    const struct health_figures *figures)
{
	if (page != NULL)
		page->record->classes[class] = *figures;
}

void
health_page_note_stop(struct health_page *page)
{
	if (page != NULL && page->record->pid == page->pid)
		page->record->pid = 0;
}

/* Maps nothing, because the reader may have run out of mappings. */
bool
health_page_read(const char *runtime_directory, const char *worker,
    struct health_record *out)
{
	char path[PATH_BYTES_MAX];
	struct error ignored;
	struct file *file;
	size_t size = 0;

	format_path(path, runtime_directory, worker);
	if (file_open(file_system_real(), path, &file, &ignored) == STATUS_OK)
		(void)!file_read_at(
		    file, 0, out, sizeof(*out), &size, &ignored);
	file_close(file);
	return size == sizeof(*out) && out->pid != 0 && out->progress_ms != 0;
}

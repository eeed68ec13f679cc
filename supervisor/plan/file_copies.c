#include "supervisor/plan/file_copies.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/base/array.h"
#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/codec/checksum.h"
#include "common/log/log.h"
#include "common/os/memory_file.h"
#include "common/os/path.h"
#include "common/worker/file_report.h"
#include "config/config.h"
#include "supervisor/plan/named_files.h"
#include "supervisor/plan/plan.h"

struct file_copy {
	enum config_key setting;
	char *path;
	int fd;
	uint64_t hash;
	uint64_t previous_hash; /* which slower workers may still report */
};

/* One file of a worker's report. */
struct candidate {
	enum config_key setting;
	const char *path;
	uint64_t hash; /* of what the worker uses */
	struct buffer content; /* on disk */
	enum {
		UNCHANGED,
		ON_DISK,
		OVERWRITTEN, /* since the worker read it */
	} state;
};

static struct file_copy *
find_copy(
    const struct file_copies *copies, enum config_key setting, const char *path)
{
	for (size_t i = 0; i < copies->count; i++)
		if (copies->list[i].setting == setting &&
		    strcmp(copies->list[i].path, path) == 0)
			return &copies->list[i];
	return NULL;
}

/* Accepts NULL. */
static void
remove_copy(struct file_copies *copies, struct file_copy *copy)
{
	if (copy == NULL)
		return;
	close(copy->fd);
	mem_free(copy->path);
	*copy = copies->list[--copies->count];
}

static void
log_failure(const struct error *err)
{
	log_event(LOG_WARN, "file_not_copied", "error=\"%s\"", err->text);
}

/* The old copy goes even after a failure: it may hold a revoked secret. */
static void
replace_copy(struct file_copies *copies, enum config_key setting,
    const char *path, struct slice content)
{
	struct file_copy *old = find_copy(copies, setting, path);
	struct file_copy copy = {.setting = setting,
	    .hash = hash64(content),
	    .previous_hash = old != NULL ? old->hash : 0};
	struct error err;

	remove_copy(copies, old);
	if (memory_file_create(content, &copy.fd, &err) != STATUS_OK) {
		log_failure(&err);
		return;
	}
	copy.path = mem_dup_string(path);
	copies->list = array_grow(copies->list, copies->count, sizeof(copy));
	copies->list[copies->count++] = copy;
}

void
file_copies_deinit(struct file_copies *copies)
{
	while (copies->count > 0)
		remove_copy(copies, &copies->list[0]);
	mem_free(copies->list);
	copies->list = NULL;
}

const struct file_verdict *
file_copies_find_verdict(
    const struct file_report *report, const struct plan_file *file)
{
	for (size_t i = 0; i < FILE_REPORT_FILES_MAX; i++)
		if (report->files[i].is_used &&
		    report->files[i].key == file->key)
			return &report->files[i];
	return NULL;
}

static void
read_candidate(const struct file_copies *copies, struct candidate *candidate)
{
	const struct file_copy *copy =
	    find_copy(copies, candidate->setting, candidate->path);
	struct error ignored;

	if (copy != NULL && copy->hash == candidate->hash)
		return;
	/* A worker reports a revoked token or CA as empty content. */
	if (candidate->hash == hash64(SLICE_EMPTY) ||
	    (named_files_read(candidate->path, &candidate->content, &ignored) ==
		    STATUS_OK &&
		hash64(buffer_slice(&candidate->content)) == candidate->hash))
		candidate->state = ON_DISK;
	else
		candidate->state = OVERWRITTEN;
}

static void
apply_candidate(struct file_copies *copies, const struct candidate *candidate)
{
	struct file_copy *copy =
	    find_copy(copies, candidate->setting, candidate->path);

	if (candidate->state == ON_DISK)
		replace_copy(copies, candidate->setting, candidate->path,
		    buffer_slice(&candidate->content));
	/* The content that was missed may have revoked a token or a CA. */
	else if (candidate->state == OVERWRITTEN && copy != NULL &&
	    copy->previous_hash != candidate->hash)
		remove_copy(copies, copy);
}

void
file_copies_update(struct file_copies *copies, const struct config *config,
    const struct worker_plan *plan, const struct file_report *report)
{
	struct candidate candidates[FILE_REPORT_FILES_MAX] = {0};
	bool is_pair_whole = true;

	for (size_t i = 0; i < plan->file_count; i++) {
		const struct file_verdict *verdict =
		    file_copies_find_verdict(report, &plan->files[i]);
		struct candidate *candidate = &candidates[i];

		candidate->setting = plan->files[i].setting;
		candidate->path = config_text(config, candidate->setting);
		if (verdict == NULL || !verdict->has_content)
			continue;
		candidate->hash = verdict->hash;
		read_candidate(copies, candidate);
		if (named_files_is_of_pair(candidate->setting) &&
		    candidate->state == OVERWRITTEN)
			is_pair_whole = false;
	}
	for (size_t i = 0; i < plan->file_count; i++) {
		/* A certificate is useless without its key. */
		if (is_pair_whole ||
		    !named_files_is_of_pair(candidates[i].setting))
			apply_candidate(copies, &candidates[i]);
		buffer_forget(&candidates[i].content);
	}
}

void
file_copies_prune(struct file_copies *copies, const struct config *config,
    const bool is_needed[CONFIG_KEY_COUNT])
{
	for (size_t i = copies->count; i-- > 0;) {
		struct file_copy *copy = &copies->list[i];

		if (!is_needed[copy->setting] ||
		    strcmp(copy->path, config_text(config, copy->setting)) != 0)
			remove_copy(copies, copy);
	}
}

/* After a failure the content is empty, and so admits no client. */
static void
append_content(struct buffer *out, const struct file_copy *copy)
{
	struct buffer content = {0};
	struct error err;

	if (memory_file_read(copy->fd, &content, &err) != STATUS_OK)
		log_failure(&err);
	sized_append(out, buffer_slice(&content));
	buffer_forget(&content);
}

/* Takes `records`. */
static int
seal_records(struct buffer *records)
{
	struct error err;
	int fd = -1;

	if (buffer_size(records) > 0 &&
	    memory_file_create(buffer_slice(records), &fd, &err) != STATUS_OK)
		log_failure(&err);
	buffer_forget(records);
	return fd;
}

int
file_copies_pack_for_worker(const struct file_copies *copies,
    const struct config *config, const struct worker_plan *plan)
{
	struct buffer records = {0};

	for (size_t i = 0; i < plan->file_count; i++) {
		const struct plan_file *file = &plan->files[i];
		const struct file_copy *copy = find_copy(
		    copies, file->setting, config_text(config, file->setting));

		if (copy == NULL)
			continue;
		u32_append(&records, file->key);
		append_content(&records, copy);
	}
	return seal_records(&records);
}

int
file_copies_pack(const struct file_copies *copies)
{
	struct buffer records = {0};

	for (size_t i = 0; i < copies->count; i++) {
		const struct file_copy *copy = &copies->list[i];

		sized_append(
		    &records, slice_of_string(schema_key(copy->setting)->path));
		sized_append(&records, slice_of_string(copy->path));
		append_content(&records, copy);
	}
	return seal_records(&records);
}

static void
unpack_copy(struct file_copies *copies, struct slice name, struct slice path,
    struct slice content)
{
	char name_text[SCHEMA_NAME_BYTES_MAX];
	char path_text[PATH_BYTES_MAX];
	enum config_key setting;

	snprintf(name_text, sizeof(name_text), "%.*s", (int)name.size,
	    (const char *)name.data);
	snprintf(path_text, sizeof(path_text), "%.*s", (int)path.size,
	    (const char *)path.data);
	/* A later release may have more settings. */
	if (schema_find_path(name_text, &setting))
		replace_copy(copies, setting, path_text, content);
}

void
file_copies_unpack(struct file_copies *copies, int fd)
{
	struct buffer records = {0};
	struct slice content;
	struct slice name;
	struct slice path;
	struct slice rest;
	struct error err;

	if (memory_file_read(fd, &records, &err) != STATUS_OK)
		log_failure(&err);
	rest = buffer_slice(&records);
	while (sized_take(&rest, &name) && sized_take(&rest, &path) &&
	    sized_take(&rest, &content))
		unpack_copy(copies, name, path, content);
	buffer_forget(&records);
}

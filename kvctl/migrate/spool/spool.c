#include "kvctl/migrate/spool/spool.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/os/clock.h"
#include "common/os/file.h"
#include "common/os/file_tree.h"
#include "common/os/small_file.h"
#include "kvctl/migrate/spool/spool_piece.h"

#define LOCK "lock"
#define STATE "state"
#define COPY_PART "copy.part"
#define NAME_BYTES_MAX 100 /* with what others note beside them */
#define SEGMENT "stream-"
#define SEGMENT_FORM SEGMENT "%020" PRIu64

/* The one line of the state: the copy, whether it is here, the id by now. */
#define STATE_BYTES_MAX 200
#define STATE_FORM "kvctl spool 1: %s %" PRIu64 " %d %s\n"
#define STATE_SCAN_FORM "kvctl spool 1: %40s %" SCNu64 " %d %40s"

struct spool {
	struct file_system *fs;
	char folder[PATH_BYTES_MAX];
	struct file *lock;
	pthread_mutex_t mutex;
	pthread_cond_t has_changed; /* the extent */
	struct spool_extent extent; /* under the mutex */
	/* Used by the receiving thread: */
	struct file *copy; /* NULL: none is coming */
	uint64_t copy_bytes;
	struct file *segment; /* NULL: there is no stream */
	uint64_t segment_bytes;
};

bool
copy_name_equal(const struct copy_name *a, const struct copy_name *b)
{
	return strcmp(a->id, b->id) == 0 && a->offset == b->offset;
}

struct spool_extent
spool_look(struct spool *spool)
{
	struct spool_extent extent;

	pthread_mutex_lock(&spool->mutex);
	extent = spool->extent;
	pthread_mutex_unlock(&spool->mutex);
	return extent;
}

static enum status
another_copy(struct error *err)
{
	return error_set(
	    err, STATUS_CONFLICT, "the source started a full resync");
}

static void
name_segment(
    const struct spool *spool, uint64_t begin, char out[PATH_BYTES_MAX])
{
	char name[sizeof(SEGMENT) + 20];

	snprintf(name, sizeof(name), SEGMENT_FORM, begin);
	path_join(out, spool->folder, name);
}

/* Writes the state, and then has it be so; the mutex is held. */
static enum status
keep(struct spool *spool, const struct spool_extent *extent, struct error *err)
{
	struct buffer text = {0};

	buffer_printf(&text, STATE_FORM, extent->copy.id, extent->copy.offset,
	    extent->has_copy, extent->id);
	if (small_file_replace(spool->fs, spool->folder, STATE, &text, err) !=
	    STATUS_OK)
		return err->code;
	spool->extent = *extent;
	pthread_cond_signal(&spool->has_changed);
	return STATUS_OK;
}

/* -- Opening -- */

/* Returns the start offsets of the segments in order. The caller frees them. */
static enum status
list_segments(const struct spool *spool, uint64_t **begins, size_t *count,
    struct error *err)
{
	struct name_list names = {0};
	enum status status = name_list_read(spool->folder, &names, err);

	*begins = mem_new_array(names.count + 1, sizeof(**begins));
	*count = 0;
	for (size_t i = 0; i < names.count; i++)
		if (strncmp(names.names[i], SEGMENT, strlen(SEGMENT)) == 0)
			(*begins)[(*count)++] = strtoull(
			    names.names[i] + strlen(SEGMENT), NULL, 10);
	name_list_deinit(&names);
	return status;
}

/* Finds the end of what is whole in the last file, to write on there. */
static enum status
open_segment(struct spool *spool, struct spool_extent *extent, uint64_t begin,
    struct error *err)
{
	char path[PATH_BYTES_MAX];
	struct buffer bytes = {0};
	enum status status;
	uint64_t time_ms;

	name_segment(spool, begin, path);
	if (file_open_writable(spool->fs, path, &spool->segment, err) !=
	    STATUS_OK)
		return err->code;
	extent->end = begin;
	while ((status = spool_piece_read(spool->segment, spool->segment_bytes,
		    &bytes, &time_ms, err)) == STATUS_OK &&
	    buffer_size(&bytes) > 0) {
		extent->end += buffer_size(&bytes);
		spool->segment_bytes +=
		    SPOOL_PIECE_HEADER_BYTES + buffer_size(&bytes);
		buffer_clear(&bytes, SIZE_MAX);
	}
	buffer_deinit(&bytes);
	/* The source resends a piece that a crash has truncated. */
	if (status != STATUS_OK && status != STATUS_CORRUPT)
		return status;
	return file_truncate(spool->segment, spool->segment_bytes, err);
}

static enum status
take_state(struct spool *spool, struct error *err)
{
	struct spool_extent extent = {0};
	struct buffer text = {0};
	uint64_t *begins;
	size_t segments;
	enum status status;
	int has_copy = 0;
	int count = 0;

	if (small_file_read(spool->fs, spool->folder, STATE, STATE_BYTES_MAX,
		&text, err) == STATUS_OK) {
		buffer_append_byte(&text, '\0');
		count = sscanf((const char *)buffer_slice(&text).data,
		    STATE_SCAN_FORM, extent.copy.id, &extent.copy.offset,
		    &has_copy, extent.id);
	} else if (err->code != STATUS_NOT_FOUND) {
		return err->code;
	}
	buffer_deinit(&text);
	if (count != 4)
		return STATUS_OK;
	extent.has_copy = has_copy != 0;
	status = list_segments(spool, &begins, &segments, err);
	extent.begin = begins[0];
	/* Without a segment, the snapshot was not received completely. */
	if (status == STATUS_OK && segments > 0) {
		status =
		    open_segment(spool, &extent, begins[segments - 1], err);
		spool->extent = extent;
	}
	mem_free(begins);
	return status;
}

static enum status
refuse_foreign_files(const char *folder, struct error *err)
{
	/* Temporary files and notes have one of these names with a suffix. */
	static const char *const own[] = {
	    (STATE "."), COPY_PART, "copy-", SEGMENT, NULL};
	struct name_list names = {0};
	enum status status = name_list_read(folder, &names, err);

	for (size_t i = 0; i < names.count && status == STATUS_OK; i++) {
		const char *name = names.names[i];

		if (strcmp(name, LOCK) != 0 && strcmp(name, STATE) != 0 &&
		    !text_starts_with_any(slice_of_string(name), own))
			status = error_set(err, STATUS_INVALID,
			    "the spool directory %.100s contains %.40s; give "
			    "--spool a new or empty directory, because the "
			    "import deletes it",
			    folder, name);
	}
	name_list_deinit(&names);
	return status;
}

static enum status
lock_spool(struct spool *spool, struct error *err)
{
	enum status status = file_lock(spool->lock, err);

	if (status != STATUS_BUSY)
		return status;
	return error_set(err, STATUS_BUSY,
	    "another kvctl import is using %s; stop it first, and then repeat "
	    "this command",
	    spool->folder);
}

enum status
spool_open(struct file_system *fs, const char *folder, struct spool **out,
    struct error *err)
{
	char path[PATH_BYTES_MAX];
	struct spool *spool;

	*out = NULL;
	if (strlen(folder) + NAME_BYTES_MAX >= PATH_BYTES_MAX)
		return error_set(err, STATUS_INVALID,
		    "%.100s...: the path is too long", folder);
	if (directory_create(fs, folder, 0700, err) != STATUS_OK ||
	    refuse_foreign_files(folder, err) != STATUS_OK)
		return err->code;
	spool = mem_new(sizeof(*spool));
	spool->fs = fs;
	snprintf(spool->folder, sizeof(spool->folder), "%s", folder);
	pthread_mutex_init(&spool->mutex, NULL);
	pthread_cond_init(&spool->has_changed, NULL);
	path_join(path, folder, LOCK);
	if (file_create(fs, path, &spool->lock, err) == STATUS_OK &&
	    lock_spool(spool, err) == STATUS_OK &&
	    take_state(spool, err) == STATUS_OK) {
		*out = spool;
		return STATUS_OK;
	}
	spool_close(spool);
	return err->code;
}

void
spool_close(struct spool *spool)
{
	if (spool == NULL)
		return;
	file_close(spool->copy);
	file_close(spool->segment);
	file_close(spool->lock);
	pthread_cond_destroy(&spool->has_changed);
	pthread_mutex_destroy(&spool->mutex);
	mem_free(spool);
}

enum status
spool_remove(struct spool *spool, struct error *err)
{
	char folder[PATH_BYTES_MAX];

	memcpy(folder, spool->folder, sizeof(folder));
	spool_close(spool);
	return file_tree_remove(folder, err);
}

/* -- Receiving -- */

static enum status
create_segment(struct spool *spool, uint64_t begin, struct error *err)
{
	char path[PATH_BYTES_MAX];

	file_close(spool->segment);
	spool->segment = NULL;
	spool->segment_bytes = 0;
	name_segment(spool, begin, path);
	return file_create(spool->fs, path, &spool->segment, err);
}

/* Removes all received data, and the notes that others stored with it. */
static enum status
drop_all(struct spool *spool, struct error *err)
{
	struct name_list names = {0};
	enum status status = name_list_read(spool->folder, &names, err);

	for (size_t i = 0; i < names.count && status == STATUS_OK; i++) {
		char path[PATH_BYTES_MAX];

		if (strcmp(names.names[i], LOCK) == 0 ||
		    strcmp(names.names[i], STATE) == 0)
			continue;
		path_join(path, spool->folder, names.names[i]);
		status = path_remove(spool->fs, path, err);
	}
	name_list_deinit(&names);
	return status;
}

/* Drops everything. With an `id`, the stream continues at `offset`. */
enum status
spool_resume(struct spool *spool, const struct copy_name *copy, const char *id,
    uint64_t offset, struct error *err)
{
	struct spool_extent extent = {
	    .copy = *copy, .begin = offset, .end = offset};
	enum status status;

	snprintf(extent.id, sizeof(extent.id), "%s", id);
	file_close(spool->segment);
	file_close(spool->copy);
	spool->segment = spool->copy = NULL;
	pthread_mutex_lock(&spool->mutex);
	status = keep(spool, &extent, err);
	if (status == STATUS_OK)
		status = drop_all(spool, err);
	if (status == STATUS_OK && id[0] != '\0')
		status = create_segment(spool, offset, err);
	pthread_mutex_unlock(&spool->mutex);
	return status;
}

enum status
spool_clear(struct spool *spool, struct error *err)
{
	return spool_resume(spool, &(struct copy_name){0}, "", 0, err);
}

enum status
spool_begin_copy(
    struct spool *spool, const struct copy_name *copy, struct error *err)
{
	char path[PATH_BYTES_MAX];
	path_join(path, spool->folder, COPY_PART);
	spool->copy_bytes = 0;
	if (spool_resume(spool, copy, "", copy->offset, err) != STATUS_OK)
		return err->code;
	return file_create(spool->fs, path, &spool->copy, err);
}

enum status
spool_append_copy(struct spool *spool, struct slice bytes, struct error *err)
{
	if (file_write_at(spool->copy, spool->copy_bytes, bytes, err) !=
	    STATUS_OK)
		return err->code;
	spool->copy_bytes += bytes.size;
	return STATUS_OK;
}

/* The snapshot gets its name before the state records it. */
enum status
spool_finish_copy(struct spool *spool, struct error *err)
{
	struct spool_extent extent = spool_look(spool);
	char path[PATH_BYTES_MAX];
	enum status status = STATUS_OK;

	spool_copy_path(spool, &extent.copy, path);
	extent.has_copy = true;
	memcpy(extent.id, extent.copy.id, sizeof(extent.id));
	if (file_sync(spool->copy, err) != STATUS_OK)
		return err->code;
	pthread_mutex_lock(&spool->mutex);
	if (path_rename(spool->fs, file_path(spool->copy), path, err) !=
		STATUS_OK ||
	    create_segment(spool, extent.end, err) != STATUS_OK ||
	    keep(spool, &extent, err) != STATUS_OK)
		status = err->code;
	pthread_mutex_unlock(&spool->mutex);
	file_close(spool->copy);
	spool->copy = NULL;
	return status;
}

enum status
spool_rename(struct spool *spool, const char *id, struct error *err)
{
	struct spool_extent extent;
	enum status status;

	pthread_mutex_lock(&spool->mutex);
	extent = spool->extent;
	snprintf(extent.id, sizeof(extent.id), "%s", id);
	status = keep(spool, &extent, err);
	pthread_mutex_unlock(&spool->mutex);
	return status;
}

enum status
spool_append(struct spool *spool, uint64_t time_ms, struct slice bytes,
    struct error *err)
{
	/* The reader opens a segment only once the extent reaches into it. */
	if (spool->segment_bytes >= SPOOL_SEGMENT_BYTES &&
	    (file_sync(spool->segment, err) != STATUS_OK ||
		create_segment(spool, spool_look(spool).end, err) != STATUS_OK))
		return err->code;
	if (spool_piece_write(spool->segment, spool->segment_bytes, time_ms,
		bytes, err) != STATUS_OK)
		return err->code;
	spool->segment_bytes += SPOOL_PIECE_HEADER_BYTES + bytes.size;
	pthread_mutex_lock(&spool->mutex);
	spool->extent.end += bytes.size;
	pthread_cond_signal(&spool->has_changed);
	pthread_mutex_unlock(&spool->mutex);
	return STATUS_OK;
}

/* -- Applying -- */

void
spool_await(struct spool *spool, const struct copy_name *copy,
    uint64_t position, uint64_t timeout_ms)
{
	uint64_t until_ms = clock_wall_ms(&clock_system) + timeout_ms;
	struct timespec until = {.tv_sec = (time_t)(until_ms / 1000),
	    .tv_nsec = (long)(until_ms % 1000) * 1000000};

	pthread_mutex_lock(&spool->mutex);
	if (copy_name_equal(copy, &spool->extent.copy) &&
	    spool->extent.end <= position)
		pthread_cond_timedwait(
		    &spool->has_changed, &spool->mutex, &until);
	pthread_mutex_unlock(&spool->mutex);
}

void
spool_copy_path(const struct spool *spool, const struct copy_name *copy,
    char out[PATH_BYTES_MAX])
{
	char name[50];

	snprintf(name, sizeof(name), "copy-%.8s-%" PRIu64 ".rdb", copy->id,
	    copy->offset);
	path_join(out, spool->folder, name);
}

enum status
spool_drop_copy(
    struct spool *spool, const struct copy_name *copy, struct error *err)
{
	struct spool_extent extent;
	char path[PATH_BYTES_MAX];
	enum status status;

	spool_copy_path(spool, copy, path);
	pthread_mutex_lock(&spool->mutex);
	extent = spool->extent;
	extent.has_copy = false;
	status = copy_name_equal(copy, &extent.copy) ? keep(spool, &extent, err)
						     : another_copy(err);
	if (status == STATUS_OK)
		status = path_remove(spool->fs, path, err);
	pthread_mutex_unlock(&spool->mutex);
	return status;
}

/* Each segment but the last ends where the next one begins. */
enum status
spool_drop_until(struct spool *spool, const struct copy_name *copy,
    uint64_t position, struct error *err)
{
	char path[PATH_BYTES_MAX];
	uint64_t *begins = NULL;
	size_t count = 0;
	enum status status;

	pthread_mutex_lock(&spool->mutex);
	status = copy_name_equal(copy, &spool->extent.copy)
	    ? list_segments(spool, &begins, &count, err)
	    : another_copy(err);
	for (size_t i = 1;
	     i < count && begins[i] <= position && status == STATUS_OK; i++) {
		name_segment(spool, begins[i - 1], path);
		status = path_remove(spool->fs, path, err);
	}
	pthread_mutex_unlock(&spool->mutex);
	mem_free(begins);
	return status;
}

enum status
spool_open_segment(struct spool *spool, const struct copy_name *copy,
    uint64_t position, struct file **out, uint64_t *begin, struct error *err)
{
	char path[PATH_BYTES_MAX];
	uint64_t *begins = NULL;
	size_t count = 0;
	enum status status;

	pthread_mutex_lock(&spool->mutex);
	status = copy_name_equal(copy, &spool->extent.copy)
	    ? list_segments(spool, &begins, &count, err)
	    : another_copy(err);
	while (count > 0 && begins[count - 1] > position)
		count--;
	if (status == STATUS_OK && count == 0) {
		status = error_set(err, STATUS_CORRUPT,
		    "%s lacks the replication stream from offset %" PRIu64,
		    spool->folder, position);
	} else if (status == STATUS_OK) {
		*begin = begins[count - 1];
		name_segment(spool, *begin, path);
		status = file_open(spool->fs, path, out, err);
	}
	pthread_mutex_unlock(&spool->mutex);
	mem_free(begins);
	return status;
}

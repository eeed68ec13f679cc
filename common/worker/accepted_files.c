#include "common/worker/accepted_files.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/base/failure_timeout.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/codec/append.h"
#include "common/codec/checksum.h"
#include "common/log/log.h"
#include "common/os/clock.h"
#include "common/os/file.h"
#include "common/os/memory_file.h"
#include "common/worker/control_message.h"
#include "common/worker/file_report.h"
#include "common/worker/settings.h"

#define REMOVAL_MS failure_timeout(SILENCE_OF_WORKER, 4000)
#define BLANK_BYTES_MAX (64 << 10)

/* The sharder's threads read files while its loop does. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static bool is_open;
static bool has_verdicts; /* the copies alone are no news */
static bool is_reported;
static struct file_report report;
/* In the order of the report. */
static char *paths[FILE_REPORT_FILES_MAX];
static struct buffer contents[FILE_REPORT_FILES_MAX];
static uint64_t absent_since_ms[FILE_REPORT_FILES_MAX]; /* 0: it is there */

static void
clear_entry(size_t index)
{
	mem_free(paths[index]);
	paths[index] = NULL;
	absent_since_ms[index] = 0;
	buffer_forget(&contents[index]);
	memset(&report.files[index], 0, sizeof(report.files[index]));
}

/* Adds the entry if it is missing, and empties it if it has another path. */
static size_t
find_entry(enum config_key key, const char *path)
{
	size_t i = 0;

	while (paths[i] != NULL && report.files[i].key != key) {
		i++;
		CHECK(i < FILE_REPORT_FILES_MAX);
	}
	if (paths[i] != NULL && strcmp(paths[i], path) == 0)
		return i;
	clear_entry(i);
	paths[i] = mem_dup_string(path);
	report.files[i].key = key;
	report.files[i].is_used = true;
	is_reported = false;
	return i;
}

static void
set_content(size_t index, struct slice content)
{
	struct file_verdict *verdict = &report.files[index];

	if (verdict->has_content &&
	    slice_equal(buffer_slice(&contents[index]), content))
		return;
	buffer_forget(&contents[index]);
	buffer_append_slice(&contents[index], content);
	verdict->has_content = true;
	verdict->hash = hash64(content);
	is_reported = false;
}

static void
take_copies(const struct settings *settings, struct slice copies)
{
	struct slice content;
	uint32_t key;

	while (u32_take(&copies, &key) && sized_take(&copies, &content))
		set_content(
		    find_entry(key, settings_string(settings, key)), content);
}

void
accepted_files_open(const struct settings *settings)
{
	struct buffer copies = {0};
	struct error err;
	int fd;

	is_open = true;
	if (!settings_has(settings, DERIVED_COPIES_FD))
		return;
	fd = (int)settings_u64(settings, DERIVED_COPIES_FD);
	if (memory_file_read(fd, &copies, &err) == STATUS_OK)
		take_copies(settings, buffer_slice(&copies));
	else
		log_event(
		    LOG_WARN, "copies_not_read", "error=\"%s\"", err.text);
	buffer_forget(&copies);
	close(fd);
}

void
accepted_files_close(void)
{
	is_open = false;
	for (size_t i = 0; i < FILE_REPORT_FILES_MAX; i++)
		clear_entry(i);
}

enum status
accepted_files_read(const struct accepted_file *file, struct error *err)
{
	/* Otherwise a thread could record older content after newer. */
	static pthread_mutex_t reading = PTHREAD_MUTEX_INITIALIZER;
	struct buffer bytes = {0};
	struct slice content;
	enum status status;

	CHECK(pthread_mutex_lock(&reading) == 0);
	status = file_read_whole(
	    file_system_real(), file->path, file->bytes_max, &bytes, err);
	content = buffer_slice(&bytes);
	if (status == STATUS_OK)
		status = file->parse(file->context, content, err);
	if (status == STATUS_OK)
		accepted_files_set(file, &content, NULL);
	else
		accepted_files_set(file, NULL, err->text);
	CHECK(pthread_mutex_unlock(&reading) == 0);
	buffer_forget(&bytes);
	accepted_files_report();
	return status;
}

bool
accepted_files_read_copy(const struct accepted_file *file)
{
	struct buffer copy = {0};
	struct error ignored;
	bool is_read;

	is_read = accepted_files_find(file, &copy) && buffer_size(&copy) > 0 &&
	    file->parse(file->context, buffer_slice(&copy), &ignored) ==
		STATUS_OK;
	buffer_forget(&copy);
	return is_read;
}

bool
accepted_files_find(const struct accepted_file *file, struct buffer *out)
{
	bool has_content;
	size_t i;

	if (!is_open)
		return false;
	CHECK(pthread_mutex_lock(&lock) == 0);
	i = find_entry(file->key, file->path);
	buffer_append_slice(out, buffer_slice(&contents[i]));
	has_content = report.files[i].has_content;
	CHECK(pthread_mutex_unlock(&lock) == 0);
	return has_content;
}

void
accepted_files_set(const struct accepted_file *file,
    const struct slice *content, const char *refusal)
{
	const char *text = refusal != NULL ? refusal : "";
	size_t i;

	if (!is_open)
		return;
	CHECK(pthread_mutex_lock(&lock) == 0);
	i = find_entry(file->key, file->path);
	has_verdicts = true;
	if (content != NULL)
		set_content(i, *content);
	if (strcmp(report.files[i].refusal, text) != 0) {
		snprintf(
		    report.files[i].refusal, ERROR_TEXT_BYTES_MAX, "%s", text);
		is_reported = false;
	}
	CHECK(pthread_mutex_unlock(&lock) == 0);
}

static bool
has_only_comments(struct slice text)
{
	struct slice line;

	for (text = text_skip_whitespace(text); text_take(&text, "#");
	     text = text_skip_whitespace(text))
		(void)text_cut(&text, '\n', &line);
	return text.size == 0;
}

/* `echo > FILE` leaves a line end. */
static bool
is_absent(const char *path)
{
	struct buffer bytes = {0};
	struct error ignored;
	struct stat info;
	bool is_blank;

	if (stat(path, &info) != 0)
		return errno == ENOENT || errno == ENOTDIR;
	if (!S_ISREG(info.st_mode) || info.st_size > BLANK_BYTES_MAX)
		return false;
	is_blank = info.st_size == 0 ||
	    (file_read_whole(file_system_real(), path, BLANK_BYTES_MAX, &bytes,
		 &ignored) == STATUS_OK &&
		has_only_comments(buffer_slice(&bytes)));
	buffer_forget(&bytes);
	return is_blank;
}

bool
accepted_files_is_removed(const struct accepted_file *file)
{
	uint64_t now_ms = clock_monotonic_ms(&clock_system);
	uint64_t *since_ms;
	bool is_removed;

	if (!is_open)
		return false;
	is_removed = is_absent(file->path);
	CHECK(pthread_mutex_lock(&lock) == 0);
	since_ms = &absent_since_ms[find_entry(file->key, file->path)];
	if (!is_removed || *since_ms == 0)
		*since_ms = is_removed ? now_ms : 0;
	is_removed = is_removed && now_ms - *since_ms >= REMOVAL_MS;
	CHECK(pthread_mutex_unlock(&lock) == 0);
	return is_removed;
}

void
accepted_files_report(void)
{
	struct error ignored;

	if (!is_open)
		return;
	CHECK(pthread_mutex_lock(&lock) == 0);
	/* If the supervisor is busy, the next heartbeat tries again. */
	if (has_verdicts && !is_reported)
		is_reported = control_message_send(CONTROL_FD, CONTROL_FILES,
				  slice_of(&report, sizeof(report)),
				  &ignored) == STATUS_OK;
	CHECK(pthread_mutex_unlock(&lock) == 0);
}

#include "supervisor/plan/named_files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/buffer.h"
#include "common/base/check.h"
#include "common/codec/checksum.h"
#include "common/codec/placeholder.h"
#include "common/codec/secret_line.h"
#include "common/os/file.h"
#include "common/os/memory_file.h"
#include "common/os/read_right.h"
#include "common/tls/tls.h"
#include "common/worker/file_report.h"
#include "config/config.h"
#include "config/place.h"
#include "config/source.h"

#define PATH_BYTES 32

static const enum config_key keys[] = {CONFIG_PORT_TLS_CERTIFICATE,
    CONFIG_PORT_TLS_KEY, CONFIG_PORT_TLS_AUTHORITY, CONFIG_TLS_CERTIFICATE,
    CONFIG_TLS_KEY, CONFIG_TLS_AUTHORITY, CONFIG_METRICS_TOKEN_FILE,
    CONFIG_PASSWORD_FILE, CONFIG_SHARDS_PASSWORD_FILE,
    CONFIG_SHARDS_TLS_AUTHORITY};
#define KEYS (sizeof(keys) / sizeof(keys[0]))

bool
named_files_has(enum config_key key)
{
	for (size_t i = 0; i < KEYS; i++)
		if (keys[i] == key)
			return true;
	return false;
}

bool
named_files_is_hidden(const char *path)
{
	/* access() asks for the user, without the rights of the process. */
	return read_right_is_there() && access(path, R_OK) != 0 &&
	    errno == EACCES;
}

bool
named_files_is_of_pair(enum config_key key)
{
	return key == CONFIG_PORT_TLS_CERTIFICATE ||
	    key == CONFIG_PORT_TLS_KEY || key == CONFIG_TLS_CERTIFICATE ||
	    key == CONFIG_TLS_KEY;
}

static enum status
stat_file(const char *path, struct stat *info, struct error *err)
{
	int errnum;

	read_right_use(true);
	errnum = stat(path, info) == 0 ? 0 : errno;
	read_right_use(false);
	if (errnum == ENOENT)
		return error_set(
		    err, STATUS_NOT_FOUND, "%.200s: no such file", path);
	return errnum == 0 ? STATUS_OK
			   : error_set_errno(err, errnum, "%.200s", path);
}

uint64_t
named_files_changed_ns(const char *path)
{
	struct error ignored;
	struct stat info;

	if (stat_file(path, &info, &ignored) != STATUS_OK)
		return 0;
	/* A file that was moved away and back has its old st_mtim. */
	return (uint64_t)info.st_ctim.tv_sec * 1000000000 +
	    (uint64_t)info.st_ctim.tv_nsec + 1;
}

uint64_t
named_files_copied_ns(const char *path)
{
	return named_files_is_hidden(path) ? named_files_changed_ns(path) : 0;
}

bool
named_files_is_revocable(enum config_key key)
{
	return key == CONFIG_METRICS_TOKEN_FILE ||
	    key == CONFIG_PORT_TLS_AUTHORITY || key == CONFIG_TLS_AUTHORITY ||
	    key == CONFIG_SHARDS_TLS_AUTHORITY;
}

void
named_files_find_copied(
    const struct config *config, uint64_t copied_ns[CONFIG_KEY_COUNT])
{
	memset(copied_ns, 0, CONFIG_KEY_COUNT * sizeof(copied_ns[0]));
	for (size_t i = 0; i < KEYS; i++)
		if (!config_is(config, keys[i], "none"))
			copied_ns[keys[i]] =
			    named_files_copied_ns(config_text(config, keys[i]));
}

enum status
named_files_check_regular(const char *path, struct error *err)
{
	struct stat info;

	if (stat_file(path, &info, err) != STATUS_OK)
		return err->code;
	return S_ISREG(info.st_mode)
	    ? STATUS_OK
	    : error_set(
		  err, STATUS_INVALID, "%.200s is not a regular file", path);
}

enum status
named_files_read(const char *path, struct buffer *out, struct error *err)
{
	enum status status;

	/* Opening a named pipe would block the supervisor. */
	if (named_files_check_regular(path, err) != STATUS_OK)
		return err->code;
	read_right_use(true);
	status = file_read_whole(
	    file_system_real(), path, FILE_REPORT_CONTENT_BYTES_MAX, out, err);
	read_right_use(false);
	return status;
}

int
named_files_copy(const char *path)
{
	struct buffer text = {0};
	struct error err;
	bool is_read = named_files_read(path, &text, &err) == STATUS_OK;
	int fd;

	CHECK(memory_file_create(buffer_slice(&text), &fd, &err) == STATUS_OK);
	buffer_forget(&text);
	/* An empty copy would revoke a token at once, not after a delay. */
	if (!is_read)
		CHECK(fchmod(fd, 0) == 0);
	return fd;
}

uint64_t
named_files_password_mark(const struct config *config)
{
	struct buffer text = {0};
	struct error ignored;
	uint64_t mark = 0;

	if (!config_is(config, CONFIG_PASSWORD_FILE, "none") &&
	    named_files_read(config_text(config, CONFIG_PASSWORD_FILE), &text,
		&ignored) == STATUS_OK)
		mark = hash64(buffer_slice(&text));
	buffer_forget(&text);
	return mark;
}

/* By which a worker reads the file; NULL for "none". */
static const char *
path_of(
    const struct config *config, enum config_key key, char memory[PATH_BYTES])
{
	const char *path = config_text(config, key);

	if (config_is(config, key, "none"))
		return NULL;
	if (named_files_copied_ns(path) == 0)
		return path;
	snprintf(
	    memory, PATH_BYTES, "/proc/self/fd/%d", named_files_copy(path));
	return memory;
}

static bool
is_used(const struct config *config, enum config_key key)
{
	return !config_is(config, key, "none") &&
	    (key != CONFIG_METRICS_TOKEN_FILE ||
		config_is(config, CONFIG_METRICS_ACCESS, "token"));
}

/* Can it be opened? Else the text says which setting names it, and where. */
static enum status
check_is_there(
    const struct config *config, enum config_key key, struct error *err)
{
	const char *path = config_text(config, key);
	char name[CONFIG_NAME_BYTES_MAX];
	int errnum;
	int fd;

	if (!is_used(config, key))
		return STATUS_OK;
	read_right_use(true);
	fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	errnum = errno;
	read_right_use(false);
	if (fd >= 0) {
		close(fd);
		return STATUS_OK;
	}
	/* A node that has users starts without it, and reports that. */
	if (key == CONFIG_PASSWORD_FILE && errnum == ENOENT)
		return STATUS_OK;
	config_name(config, key, name);
	source_fail_read(path, errnum, err);
	return place_prepend(err, name);
}

/* Of a certificate, its key and an authority, in this order. */
static enum status
check_tls(const struct config *config, const enum config_key settings[3],
    enum tls_use use, struct error *err)
{
	char memory[3][PATH_BYTES];
	const struct tls_files files = {
	    .certificate = path_of(config, settings[0], memory[0]),
	    .key = path_of(config, settings[1], memory[1]),
	    .authority = path_of(config, settings[2], memory[2]),
	    .use = use,
	};
	struct tls *tls;

	if (files.certificate == NULL)
		return STATUS_OK;
	if (tls_open(&files, &tls, err) != STATUS_OK)
		return error_wrap(err, "%s, %s, %s",
		    schema_key(settings[0])->path,
		    schema_key(settings[1])->path,
		    schema_key(settings[2])->path);
	tls_close(tls);
	return STATUS_OK;
}

/*
 * A worker that refuses the file keeps the old secret, so this must refuse the
 * same files. Otherwise a reload would report a change that did not happen.
 */
static enum status
check_secret(
    const struct config *config, enum config_key key, struct error *err)
{
	const char *path = config_text(config, key);
	struct buffer bytes = {0};
	struct buffer line = {0};
	enum status status;

	if (!is_used(config, key))
		return STATUS_OK;
	status = named_files_read(path, &bytes, err);
	if (status == STATUS_OK &&
	    buffer_size(&bytes) > SECRET_LINE_FILE_BYTES_MAX)
		status = error_set(err, STATUS_INVALID,
		    "%.200s: %zu bytes, more than the limit of %u", path,
		    buffer_size(&bytes), SECRET_LINE_FILE_BYTES_MAX);
	if (status == STATUS_OK)
		status =
		    secret_line_take(path, buffer_slice(&bytes), &line, err);
	if (status == STATUS_OK && key != CONFIG_METRICS_TOKEN_FILE)
		status = placeholder_check_password(buffer_slice(&line), err);
	buffer_forget(&bytes);
	buffer_forget(&line);
	/* check_is_there() has decided whether the file may be missing. */
	return status == STATUS_OK || status == STATUS_NOT_FOUND
	    ? STATUS_OK
	    : error_wrap(err, "%s", schema_key(key)->path);
}

enum status
named_files_check(const struct config *config, struct error *err)
{
	static const enum config_key port[] = {CONFIG_PORT_TLS_CERTIFICATE,
	    CONFIG_PORT_TLS_KEY, CONFIG_PORT_TLS_AUTHORITY};
	static const enum config_key nodes[] = {
	    CONFIG_TLS_CERTIFICATE, CONFIG_TLS_KEY, CONFIG_TLS_AUTHORITY};

	for (size_t i = 0; i < KEYS; i++)
		if (check_is_there(config, keys[i], err) != STATUS_OK)
			return err->code;
	if (check_tls(config, port, TLS_SERVER, err) != STATUS_OK ||
	    check_tls(config, nodes, TLS_NODES, err) != STATUS_OK ||
	    check_secret(config, CONFIG_PASSWORD_FILE, err) != STATUS_OK ||
	    check_secret(config, CONFIG_SHARDS_PASSWORD_FILE, err) != STATUS_OK)
		return err->code;
	return check_secret(config, CONFIG_METRICS_TOKEN_FILE, err);
}

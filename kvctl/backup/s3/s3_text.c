#include "kvctl/backup/s3/s3_text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/base/arithmetic.h"
#include "common/base/text.h"
#include "common/codec/encoding.h"
#include "common/os/file.h"

#define FILE_BYTES_MAX ((size_t)1 << 20)
/* A shorter match with a secret is taken for a coincidence. */
#define MATCH_BYTES 12
/* The longest action, such as s3:GetBucketObjectLockConfiguration, fits. */
#define WORD_BYTES_MAX 36
#define ELLIPSIS "..."

const char *
s3_variable(const char *name)
{
	const char *value = getenv(name);

	return value != NULL && value[0] != '\0' ? value : NULL;
}

const char *
s3_either_variable(const char *name, const char *fallback)
{
	return s3_variable(s3_variable(name) != NULL ? name : fallback);
}

struct slice
s3_trimmed_variable(const char *name)
{
	const char *value = getenv(name);

	return s3_trim(slice_of_string(value != NULL ? value : ""));
}

struct slice
s3_trim(struct slice value)
{
	while (value.size > 0 && isspace(value.data[0]))
		value = text_behind(value, 1);
	while (value.size > 0 && isspace(value.data[value.size - 1]))
		value.size--;
	return value;
}

bool
s3_is_token(struct slice value)
{
	for (size_t i = 0; i < value.size; i++)
		if (value.data[i] <= ' ' || value.data[i] > '~')
			return false;
	return true;
}

void
s3_expand_path(struct slice path, char out[PATH_BYTES_MAX])
{
	const char *home = s3_variable("HOME");

	if (home != NULL && text_take(&path, "~/"))
		snprintf(out, PATH_BYTES_MAX, "%s/%.*s", home,
		    TEXT_SHOWN(path, PATH_BYTES_MAX));
	else
		text_copy(out, PATH_BYTES_MAX, path);
}

enum status
s3_read_text(const char *path, struct buffer *out, struct error *err)
{
	struct buffer bytes = {0};
	enum status status = file_read_whole(
	    file_system_real(), path, FILE_BYTES_MAX, &bytes, err);

	if (status == STATUS_OK &&
	    encoding_decode(buffer_slice(&bytes), out, err) != STATUS_OK)
		status = error_wrap(err, "%.200s", path);
	buffer_forget(&bytes);
	return status;
}

void
s3_percent_encode(struct buffer *out, struct slice text, const char *kept)
{
	for (size_t i = 0; i < text.size; i++) {
		uint8_t byte = text.data[i];

		if (byte > ' ' && byte <= '~' &&
		    (isalnum(byte) || strchr("-._~", byte) != NULL ||
			strchr(kept, byte) != NULL))
			buffer_append_byte(out, byte);
		else
			buffer_printf(out, "%%%02X", byte);
	}
}

uint64_t
s3_parse_time(const char *text)
{
	struct tm tm = {0};
	struct tm zone = {0};
	const char *rest = strptime(text, "%Y-%m-%dT%H:%M:%S", &tm);

	if (rest == NULL || tm.tm_year < 70)
		return 0;
	rest = strptime(rest + strspn(rest, ".0123456789"), "%z", &zone);
	return rest != NULL && rest[0] == '\0' && timegm(&tm) > zone.tm_gmtoff
	    ? (uint64_t)(timegm(&tm) - zone.tm_gmtoff)
	    : 0;
}

void
s3_copy_printable(char *out, size_t size, struct slice text)
{
	size_t used = 0;

	text = s3_trim(text);
	for (size_t i = 0; i < text.size && used + 1 < size; i++) {
		uint8_t byte = text.data[i];

		if (!isspace(byte))
			out[used++] =
			    byte < ' ' || byte > '~' ? '?' : (char)byte;
		else if (out[used - 1] != ' ')
			out[used++] = ' ';
	}
	out[used] = '\0';
}

void
s3_redact(char *text, struct slice secret)
{
	size_t size = strlen(text);
	size_t part = u64_min(secret.size, MATCH_BYTES);
	size_t match_end = 0;
	size_t used = 0;

	if (part == 0)
		return;
	for (size_t i = 0; i < size; i++) {
		bool was_hidden = i < match_end;

		if (i + part <= size &&
		    memmem(secret.data, secret.size, text + i, part) != NULL)
			match_end = i + part;
		if (i >= match_end)
			text[used++] = text[i];
		else if (!was_hidden)
			text[used++] = '*';
	}
	text[used] = '\0';
}

/* Shortens the first `size` bytes of the text to `size_max`, in the middle. */
static void
elide(char *text, size_t size, size_t size_max)
{
	size_t kept = size_max - strlen(ELLIPSIS);
	size_t head = kept / 2;
	const char *tail = text + size - (kept - head);

	memcpy(text + head, ELLIPSIS, strlen(ELLIPSIS));
	memmove(text + head + strlen(ELLIPSIS), tail, strlen(tail) + 1);
}

void
s3_shorten(char *text, size_t size_max)
{
	size_max = u64_max(size_max, strlen(ELLIPSIS));
	for (char *word = text; *word != '\0' && strlen(text) > size_max;) {
		size_t size = strcspn(word, " ");

		if (size > WORD_BYTES_MAX)
			elide(word, size, WORD_BYTES_MAX);
		word += u64_min(size, WORD_BYTES_MAX);
		word += strspn(word, " ");
	}
	if (strlen(text) > size_max)
		elide(text, strlen(text), size_max);
}

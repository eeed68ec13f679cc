#include "config/source.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/text.h"
#include "common/codec/encoding.h"
#include "config/place.h"
#include "config/value.h"

/* Long paths are distinguished by their ends. */
#define SHOWN_PATH_BYTES_MAX 100
#define LINE_BYTES_MAX 1000

/* The parser's message for a line that is indented more than its siblings. */
#define NO_SECTION "did not find expected key"

enum status
source_refuse(const struct source *source, const yaml_mark_t *mark,
    struct error *err, const char *format, ...)
{
	char text[ERROR_TEXT_BYTES_MAX];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(text, sizeof(text), format, arguments);
	va_end(arguments);
	error_set(err, STATUS_INVALID, "%s", text);
	snprintf(text, sizeof(text), "%s:%zu:%zu", source->path, mark->line + 1,
	    mark->column + 1);
	return place_prepend(err, text);
}

enum status
source_fail_read(const char *path, int errnum, struct error *err)
{
	if (errnum != EACCES)
		return error_set_errno(err, errnum, "%.100s", path);
	return error_set(err, STATUS_IO,
	    "%.100s: Permission denied to user %u: chgrp %u it, and chmod g+rX",
	    path, (unsigned)geteuid(), (unsigned)getegid());
}

static enum status
read_file(const char *path, struct buffer *out, struct error *err)
{
	FILE *file = fopen(path, "rbe");
	struct stat info;
	size_t got;

	if (file == NULL && errno == ENOENT)
		return error_set(err, STATUS_NOT_FOUND,
		    "open %.100s: no such file; name one that exists with "
		    "-config",
		    path);
	if (file == NULL)
		return source_fail_read(path, errno, err);
	if (fstat(fileno(file), &info) == 0 && S_ISDIR(info.st_mode)) {
		fclose(file);
		return error_set(err, STATUS_INVALID,
		    "%.100s is a directory; name a file with -config", path);
	}
	got = fread(buffer_reserve(out, CONFIG_FILE_BYTES_MAX + 1), 1,
	    CONFIG_FILE_BYTES_MAX + 1, file);
	if (ferror(file)) {
		error_set_errno(err, errno, "read %.100s", path);
		fclose(file);
		return err->code;
	}
	fclose(file);
	if (got > CONFIG_FILE_BYTES_MAX)
		return error_set(err, STATUS_INVALID,
		    "%.100s is larger than %d bytes", path,
		    CONFIG_FILE_BYTES_MAX);
	buffer_commit(out, got);
	return STATUS_OK;
}

enum status
source_open(struct source *source, const char *path, struct error *err)
{
	size_t size = strlen(path);

	*source = (struct source){.path = path};
	if (size > SHOWN_PATH_BYTES_MAX)
		source->path = path + size - SHOWN_PATH_BYTES_MAX;
	if (read_file(path, &source->bytes, err) != STATUS_OK)
		return err->code;
	if (!yaml_parser_initialize(&source->parser))
		return error_set_errno(err, ENOMEM, "read %.100s", path);
	yaml_parser_set_input_string(&source->parser,
	    source->bytes.data + source->bytes.start,
	    buffer_size(&source->bytes));
	return STATUS_OK;
}

void
source_close(struct source *source)
{
	yaml_parser_delete(&source->parser);
	buffer_deinit(&source->bytes);
}

/*
 * The parser decodes the file itself. This decodes its first `size` bytes again
 * for a message. The result is in `out`, and empty if they are not valid.
 */
static struct slice
decode_start(const struct source *source, size_t size, struct buffer *out)
{
	struct error ignored;

	if (encoding_decode(slice_of(buffer_slice(&source->bytes).data, size),
		out, &ignored) != STATUS_OK)
		return SLICE_EMPTY;
	return buffer_slice(out);
}

/* The line at the front of `text`, cut where it is long, and takes it off. */
static void
take_line(struct slice *text, char out[LINE_BYTES_MAX])
{
	struct slice line;

	(void)text_cut(text, '\n', &line);
	snprintf(out, LINE_BYTES_MAX, "%.*s", (int)line.size,
	    (const char *)line.data);
	out[strcspn(out, "\r")] = '\0';
}

/* Characters, as YAML counts columns. */
static size_t
count_characters(const char *text, size_t size)
{
	size_t count = 0;

	for (size_t i = 0; i < size; i++)
		count += ((unsigned char)text[i] & 0xc0) != 0x80;
	return count;
}

/* Finds content that is invisible or easily misread in a line; NULL if none. */
static const char *
find_in_line(char *line, bool may_have_tabs, const char **advice)
{
	char *begin = line + strspn(line, " \t");
	char *comment = strstr(begin, " #");

	if (*begin == '#' || *begin == '\0')
		return NULL;
	if (strncmp(begin, "```", 3) == 0) {
		*advice = "a Markdown code fence; remove the line";
		return begin;
	}
	if (comment != NULL)
		*comment = '\0';
	/* Behind a key a tab is as good as a blank. */
	if (may_have_tabs || begin == line + strspn(line, " "))
		for (char *at = line; (at = strchr(at, '\t')) != NULL;)
			*at = ' ';
	return value_find_unseen(line, advice);
}

bool
source_find_unseen(
    const struct source *source, const yaml_mark_t *mark, struct error *err)
{
	struct buffer text = {0};
	struct slice rest =
	    decode_start(source, buffer_size(&source->bytes), &text);
	yaml_mark_t place = {0};
	bool is_found = false;

	for (; !is_found && rest.size > 0 && place.line <= mark->line;
	     place.line++) {
		char line[LINE_BYTES_MAX];
		const char *advice;
		const char *found;

		take_line(&rest, line);
		/* Lines that the parser has left behind have sound tabs. */
		found =
		    find_in_line(line, place.line + 1 < mark->line, &advice);
		if (found == NULL)
			continue;
		place.column = count_characters(line, (size_t)(found - line));
		source_refuse(source, &place, err, "found %s", advice);
		is_found = true;
	}
	buffer_deinit(&text);
	return is_found;
}

/* Returns the line and column of the byte at `offset`. */
static yaml_mark_t
mark_of(const struct source *source, size_t offset)
{
	struct buffer text = {0};
	struct slice rest = decode_start(source, offset, &text);
	struct slice line;
	yaml_mark_t mark = {0};

	while (text_cut(&rest, '\n', &line))
		mark.line++;
	mark.column = count_characters((const char *)line.data, line.size);
	buffer_deinit(&text);
	return mark;
}

enum status
source_next(struct source *source, yaml_event_t *event, struct error *err)
{
	const yaml_parser_t *parser = &source->parser;
	yaml_mark_t mark;

	if (yaml_parser_parse(&source->parser, event))
		return STATUS_OK;
	if (parser->error == YAML_READER_ERROR) {
		mark = mark_of(source, parser->problem_offset);
		return source_refuse(source, &mark, err,
		    "%s; save the file as plain text in UTF-8",
		    parser->problem);
	}
	mark = parser->problem_mark;
	if (source_find_unseen(source, &mark, err))
		return err->code;
	if (parser->problem == NULL)
		return source_refuse(
		    source, &mark, err, "this is not valid YAML");
	if (mark.column > 0 && strcmp(parser->problem, NO_SECTION) == 0)
		return source_refuse(source, &mark, err,
		    "this line is indented, but is not in a section; is its "
		    "section, such as \"memory:\", still commented out with "
		    "#?");
	return source_refuse(source, &mark, err, "%s", parser->problem);
}

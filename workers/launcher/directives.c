#include "workers/launcher/directives.h"

#include <ctype.h>
#include <errno.h>
#include <glob.h>
#include <stdbool.h>
#include <string.h>

#include "common/base/mem.h"
#include "common/codec/encoding.h"
#include "common/protocols/resp/resp_inline.h"
#include "workers/launcher/account.h"

#define READ_BYTES 4096

void
directives_init(struct directives *directives)
{
	*directives = (struct directives){.origin = DIRECTIVES_ARGUMENTS};
	TAILQ_INIT(&directives->list);
}

static void
remove_directive(struct directives *directives, struct directive *directive)
{
	TAILQ_REMOVE(&directives->list, directive, link);
	buffer_forget(&directive->value);
	buffer_forget(&directive->words);
	mem_free(directive);
}

void
directives_deinit(struct directives *directives)
{
	while (!TAILQ_EMPTY(&directives->list))
		remove_directive(directives, TAILQ_FIRST(&directives->list));
}

static void
add_word(struct directive *directive, struct slice word)
{
	directive->value.end--;
	if (directive->word_count++ > 0)
		buffer_append_byte(&directive->value, ' ');
	buffer_append_slice(&directive->value, word);
	buffer_append_byte(&directive->value, '\0');
	buffer_append_slice(&directive->words, word);
	buffer_append_byte(&directive->words, '\0');
}

/* Returns NULL if there are too many. */
static struct directive *
create_directive(struct directives *directives, const char *place,
    struct slice name, struct error *err)
{
	struct directive *directive;

	if (++directives->count > DIRECTIVES_MAX) {
		error_set(err, STATUS_INVALID,
		    "%s: there are more than %d options", place,
		    DIRECTIVES_MAX);
		return NULL;
	}
	directive = mem_new(sizeof(*directive));
	TAILQ_INSERT_TAIL(&directives->list, directive, link);
	snprintf(directive->place, sizeof(directive->place), "%s", place);
	for (size_t i = 0; i < name.size && i < sizeof(directive->name) - 1;
	     i++)
		directive->name[i] = (char)tolower(name.data[i]);
	buffer_append_byte(&directive->value, '\0');
	return directive;
}

enum status
directives_add(struct directives *directives, const char *place,
    const char *name, const char *value, struct error *err)
{
	struct directive *directive =
	    create_directive(directives, place, slice_of_string(name), err);

	if (directive == NULL)
		return err->code;
	add_word(directive, slice_of_string(value));
	return STATUS_OK;
}

/* Sets *out to the new directive, or to NULL for a blank line or a comment. */
static enum status
parse_line(struct directives *directives, char *line, const char *place,
    struct directive **out, struct error *err)
{
	struct resp_inline rest = {
	    (uint8_t *)line, (uint8_t *)strchr(line, '\0')};
	struct directive *directive;
	enum resp_word found;
	struct slice word;

	*out = NULL;
	if (line[strspn(line, " \t")] == '#' ||
	    (found = resp_inline_next(&rest, &word)) == RESP_WORD_END)
		return STATUS_OK;
	*out = directive = create_directive(directives, place,
	    found == RESP_WORD_FOUND ? word : SLICE_EMPTY, err);
	if (directive == NULL)
		return err->code;
	while (found == RESP_WORD_FOUND &&
	    (found = resp_inline_next(&rest, &word)) == RESP_WORD_FOUND)
		add_word(directive, word);
	if (found == RESP_WORD_UNBALANCED)
		return error_set(
		    err, STATUS_INVALID, "%s: unbalanced quotes", place);
	if (strlen(directive_value(directive)) + 1 <
	    buffer_size(&directive->value))
		return error_set(err, STATUS_INVALID,
		    "%s: a value contains a NUL byte", place);
	return STATUS_OK;
}

static enum status
parse_acl_line(struct directives *directives, char *line, const char *place,
    struct error *err)
{
	const char *word = strtok_r(line, " \t", &line);
	struct directive *directive;

	if (word == NULL || word[0] == '#')
		return STATUS_OK;
	if (strcmp(word, "user") != 0)
		return error_set(err, STATUS_INVALID,
		    "%s: the line must begin with 'user'", place);
	directive =
	    create_directive(directives, place, slice_of_string(word), err);
	if (directive == NULL)
		return err->code;
	while ((word = strtok_r(NULL, " \t", &line)) != NULL)
		add_word(directive, slice_of_string(word));
	return STATUS_OK;
}

/* Fills `out` with the text in UTF-8, without a byte order mark, and a NUL. */
static enum status
read_text(FILE *file, const char *path, struct buffer *out, struct error *err)
{
	struct buffer bytes = {0};
	enum status status;
	size_t size;

	do {
		size = fread(
		    buffer_reserve(&bytes, READ_BYTES), 1, READ_BYTES, file);
		buffer_commit(&bytes, size);
	} while (size > 0 && buffer_size(&bytes) <= DIRECTIVE_FILE_BYTES_MAX);
	status = encoding_decode(buffer_slice(&bytes), out, err);
	buffer_forget(&bytes);
	buffer_append_byte(out, '\0');
	if (ferror(file))
		return error_set(err, STATUS_INVALID, "cannot read %.100s: %s",
		    path, strerror(errno));
	if (size > 0)
		return error_set(err, STATUS_INVALID,
		    "%.100s has more than %u bytes", path,
		    DIRECTIVE_FILE_BYTES_MAX);
	if (status != STATUS_OK)
		return error_wrap(err, "%.100s", path);
	if (strlen((const char *)out->data) + 1 < buffer_size(out))
		return error_set(err, STATUS_INVALID,
		    "%.100s contains a NUL byte; save it as UTF-8", path);
	return STATUS_OK;
}

static enum status
parse_file(struct directives *directives, FILE *file, const char *path,
    bool is_acl, struct error *err)
{
	struct buffer text = {0};
	enum status status = read_text(file, path, &text, err);
	char *next = (char *)text.data;
	struct directive *directive;
	char place[sizeof(directive->place)];

	for (size_t number = 1; status == STATUS_OK && *next != '\0';
	     number++) {
		char *line = next;
		char *end = line + strcspn(line, "\r\n");

		next =
		    end + (*end != '\0') + (end[0] == '\r' && end[1] == '\n');
		*end = '\0';
		snprintf(place, sizeof(place), "%.100s:%zu", path, number);
		status = is_acl
		    ? parse_acl_line(directives, line, place, err)
		    : parse_line(directives, line, place, &directive, err);
	}
	buffer_forget(&text);
	return status;
}

enum status
directives_parse(struct directives *directives, FILE *file, const char *path,
    struct error *err)
{
	return parse_file(directives, file, path, false, err);
}

static enum status
read_file(struct directives *directives, const char *path, bool is_acl,
    struct error *err)
{
	enum status status;
	FILE *file;

	if (++directives->file_count > DIRECTIVE_FILES_MAX)
		return error_set(err, STATUS_INVALID,
		    "%.100s: more than %d files are included; does one include "
		    "itself?",
		    path, DIRECTIVE_FILES_MAX);
	file = account_open(path);
	if (file == NULL)
		return error_set(err, STATUS_INVALID, "cannot open %.100s: %s",
		    path, strerror(errno));
	status = parse_file(directives, file, path, is_acl, err);
	fclose(file);
	return status;
}

enum status
directives_load_acl(
    struct directives *directives, const char *path, struct error *err)
{
	return read_file(directives, path, true, err);
}

/* As in Redis, a wildcard may match nothing, but a plain name must exist. */
static enum status
read_matching_files(
    struct directives *directives, const char *pattern, struct error *err)
{
	enum status status = STATUS_OK;
	glob_t paths;

	if (glob(pattern, GLOB_NOMAGIC, NULL, &paths) != 0)
		return STATUS_OK;
	for (size_t i = 0; i < paths.gl_pathc && status == STATUS_OK; i++)
		status = read_file(directives, paths.gl_pathv[i], false, err);
	globfree(&paths);
	return status;
}

static enum status
expand_includes(struct directives *directives, struct error *err)
{
	struct directives pending;
	struct directive *directive;
	enum status status = STATUS_OK;

	directives_init(&pending);
	TAILQ_CONCAT(&pending.list, &directives->list, link);
	while (status == STATUS_OK &&
	    (directive = TAILQ_FIRST(&pending.list)) != NULL) {
		struct directives included = *directives;

		if (strcmp(directive->name, "include") != 0) {
			TAILQ_REMOVE(&pending.list, directive, link);
			TAILQ_INSERT_TAIL(&directives->list, directive, link);
			continue;
		}
		TAILQ_INIT(&included.list);
		status = read_matching_files(
		    &included, directive_value(directive), err);
		remove_directive(&pending, directive);
		directives->count = included.count;
		directives->file_count = included.file_count;
		TAILQ_CONCAT(&included.list, &pending.list, link);
		TAILQ_CONCAT(&pending.list, &included.list, link);
	}
	directives_deinit(&pending);
	return status;
}

/* A first value may begin with dashes, except after options that need none. */
static bool
starts_option(const char *argument, const struct directive *current)
{
	return strncmp(argument, "--", 2) == 0 &&
	    (current == NULL || current->word_count > 0 ||
		strcmp(current->name, "save") == 0);
}

static enum status
parse_options(struct directives *directives, char *const *arguments,
    size_t count, struct error *err)
{
	struct directive *current = NULL;
	enum status status = STATUS_OK;

	for (size_t i = 0; i < count && status == STATUS_OK; i++) {
		if (starts_option(arguments[i], current)) {
			/* One argument may hold both name and value. */
			char *line = mem_dup_string(arguments[i] + 2);

			status = parse_line(directives, line,
			    directives->origin, &current, err);
			mem_free(line);
		} else if (current != NULL) {
			add_word(current, slice_of_string(arguments[i]));
		} else {
			status = error_set(err, STATUS_INVALID,
			    "%s: a value has no option; write "
			    "redis-server [FILE] [--NAME VALUE]...",
			    directives->origin);
		}
	}
	return status;
}

enum status
directives_load(
    struct directives *directives, char *const *arguments, struct error *err)
{
	bool reads_input =
	    arguments[0] != NULL && strcmp(arguments[0], "-") == 0;
	size_t count = 0;

	if (reads_input)
		arguments++;
	else if (arguments[0] != NULL && arguments[0][0] != '-' &&
	    read_file(directives, *arguments++, false, err) != STATUS_OK)
		return err->code;
	while (arguments[count] != NULL)
		count++;
	if (count > 0 && strcmp(arguments[count - 1], "-") == 0) {
		reads_input = true;
		count--;
	}
	if ((reads_input &&
		directives_parse(directives, stdin, "stdin", err) !=
		    STATUS_OK) ||
	    parse_options(directives, arguments, count, err) != STATUS_OK)
		return err->code;
	return expand_includes(directives, err);
}

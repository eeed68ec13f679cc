#include "packaging/redis/directives.h"

#include <ctype.h>
#include <errno.h>
#include <glob.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/mem.h"
#include "frontend/redis/protocol/resp_inline.h"

void
directives_init(struct directives *directives)
{
	*directives = (struct directives){0};
	TAILQ_INIT(&directives->list);
}

static void
remove_directive(struct directives *directives, struct directive *directive)
{
	TAILQ_REMOVE(&directives->list, directive, link);
	buffer_forget(&directive->value);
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
	if (++directives->count > DIRECTIVES_MAX)
		return error_set(err, STATUS_INVALID,
		    "%s: there are more than %d options", place,
		    DIRECTIVES_MAX);
	*out = directive = mem_new(sizeof(*directive));
	TAILQ_INSERT_TAIL(&directives->list, directive, link);
	snprintf(directive->place, sizeof(directive->place), "%s", place);
	buffer_append_byte(&directive->value, '\0');
	if (found == RESP_WORD_FOUND) {
		for (size_t i = 0;
		     i < word.size && i < sizeof(directive->name) - 1; i++)
			directive->name[i] = (char)tolower(word.data[i]);
		while (
		    (found = resp_inline_next(&rest, &word)) == RESP_WORD_FOUND)
			add_word(directive, word);
	}
	if (found == RESP_WORD_UNBALANCED)
		return error_set(
		    err, STATUS_INVALID, "%s: unbalanced quotes", place);
	if (strlen(directive_value(directive)) + 1 <
	    buffer_size(&directive->value))
		return error_set(err, STATUS_INVALID,
		    "%s: a value contains a NUL byte", place);
	return STATUS_OK;
}

enum status
directives_parse(struct directives *directives, FILE *file, const char *path,
    struct error *err)
{
	enum status status = STATUS_OK;
	struct directive *directive;
	char place[sizeof(directive->place)];
	size_t capacity = 0;
	char *line = NULL;

	for (size_t number = 1;
	     status == STATUS_OK && getline(&line, &capacity, file) >= 0;
	     number++) {
		snprintf(place, sizeof(place), "%.100s:%zu", path, number);
		status = parse_line(directives, line, place, &directive, err);
	}
	if (status == STATUS_OK && ferror(file))
		status = error_set(err, STATUS_INVALID,
		    "cannot read %.100s: %s", path, strerror(errno));
	free(line);
	return status;
}

static enum status
read_file(struct directives *directives, const char *path, struct error *err)
{
	enum status status;
	FILE *file;

	if (++directives->file_count > DIRECTIVE_FILES_MAX)
		return error_set(err, STATUS_INVALID,
		    "%.100s: more than %d files are included; does one include "
		    "itself?",
		    path, DIRECTIVE_FILES_MAX);
	file = fopen(path, "re");
	if (file == NULL)
		return error_set(err, STATUS_INVALID, "cannot open %.100s: %s",
		    path, strerror(errno));
	status = directives_parse(directives, file, path, err);
	fclose(file);
	return status;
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
		status = read_file(directives, paths.gl_pathv[i], err);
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

			status = parse_line(
			    directives, line, "arguments", &current, err);
			mem_free(line);
		} else if (current != NULL) {
			add_word(current, slice_of_string(arguments[i]));
		} else {
			status = error_set(err, STATUS_INVALID,
			    "arguments: a value has no option; write "
			    "redis-server [FILE] [--NAME VALUE]...");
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
	    read_file(directives, *arguments++, err) != STATUS_OK)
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

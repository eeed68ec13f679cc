/*
 * PCRE2's own match limit restarts at each position of the subject, and ignores
 * the characters that a repeat scans. So a callout before each item of the
 * pattern pays for the work, and ends the match when the budget is exhausted.
 */
#include "common/engine/document/document_regex.h"

#include <stdlib.h>

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/engine/document/document_value.h"
#include "common/engine/document/regex_syntax.h"

#define PATTERN_BYTES_MAX 4096U
#define HEAP_KIB_MAX 8192U
#define CACHED_MAX 16U

/* Testing one character costs about as much as passing over these bytes. */
#define TEST_BYTES 8U

/* The first four give classes and anchors the meaning of Redis. */
#define OPTIONS                                                                \
	(PCRE2_UTF | PCRE2_UCP | PCRE2_DOLLAR_ENDONLY | PCRE2_ALT_CIRCUMFLEX | \
	    PCRE2_AUTO_CALLOUT | PCRE2_NO_AUTO_CAPTURE |                       \
	    PCRE2_NO_AUTO_POSSESS)

struct pattern {
	struct slice stored;
	struct buffer text; /* unescaped, and followed by a zero byte */
	struct regex_costs costs;
	pcre2_code *code;
};

struct document_regex {
	struct document_budget *budget;
	struct pattern cached[CACHED_MAX];
	unsigned compiled_count;
	pcre2_match_context *context;
	pcre2_match_data *match;
	/* Of the running match: */
	const struct pattern *pattern;
	size_t position; /* in the subject, at the last callout */
};

static bool
refuse_pattern(struct document_budget *budget, const char *problem)
{
	budget->regex_problem = problem;
	budget->steps = -1;
	return false;
}

/* PCRE2 searches the non-ASCII part of a class linearly. */
static size_t
cost_of_characters(const struct pattern *pattern, size_t count)
{
	return count * TEST_BYTES * (1 + pattern->costs.class_items_max);
}

/* Returns the 900 of an item such as a{900}, or 0. */
static size_t
minimum_repeats(const char *item, size_t size)
{
	const char *brace = memrchr(item, '{', size);

	/* The braces of \x{900} hold a code point. */
	if (brace == NULL ||
	    (brace - item >= 2 && memcmp(brace - 2, "\\x", 2) == 0))
		return 0;
	return strtoul(brace + 1, NULL, 10);
}

static int
on_item(pcre2_callout_block *block, void *context)
{
	struct document_regex *regex = context;
	const struct pattern *pattern = regex->pattern;
	const char *item = (const char *)buffer_slice(&pattern->text).data +
	    block->pattern_position;
	size_t position = block->current_position;
	size_t moved = u64_max(position, regex->position) -
	    u64_min(position, regex->position);
	/* No callout follows a repeat that fails, so it pays in advance. */
	size_t repeats = u64_min(minimum_repeats(item, block->next_item_length),
	    block->subject_length - position);
	/* Named groups are copied, and a matching branch skips the others. */
	size_t visited = pattern->costs.name_count +
	    (*item == '|' ? pattern->costs.branch_count : 0);

	regex->position = position;
	return document_spend(regex->budget,
		   cost_of_characters(pattern, 1 + moved + repeats) +
		       visited * TEST_BYTES)
	    ? 0
	    : PCRE2_ERROR_CALLOUT;
}

struct document_regex *
document_regex_create(struct document_budget *budget)
{
	struct document_regex *regex = mem_new(sizeof(*regex));

	regex->budget = budget;
	regex->context = pcre2_match_context_create(NULL);
	regex->match = pcre2_match_data_create(1, NULL);
	CHECK(regex->context != NULL);
	CHECK(regex->match != NULL);
	(void)pcre2_set_callout(regex->context, on_item, regex);
	(void)pcre2_set_heap_limit(regex->context, HEAP_KIB_MAX);
	(void)pcre2_set_match_limit(regex->context, UINT32_MAX);
	return regex;
}

static void
pattern_deinit(struct pattern *pattern)
{
	pcre2_code_free(pattern->code);
	buffer_deinit(&pattern->text);
	*pattern = (struct pattern){0};
}

void
document_regex_close(struct document_regex *regex)
{
	if (regex == NULL)
		return;
	for (unsigned i = 0; i < CACHED_MAX; i++)
		pattern_deinit(&regex->cached[i]);
	pcre2_match_data_free(regex->match);
	pcre2_match_context_free(regex->context);
	mem_free(regex);
}

static bool
compile_pattern(
    struct slice stored, struct document_budget *budget, struct pattern *out)
{
	size_t size = document_string_size(stored);
	const char *problem;
	struct slice text;
	size_t offset;
	int error;

	if (size > PATTERN_BYTES_MAX)
		return refuse_pattern(budget, "has over 4096 bytes");
	document_unescape(stored, &out->text);
	buffer_append_byte(&out->text, 0);
	text = slice_of(buffer_slice(&out->text).data, size);
	problem = regex_syntax_check(text, &out->costs);
	if (problem != NULL)
		return refuse_pattern(budget, problem);
	/* With (?i), PCRE2 looks up the case of each character in a range. */
	if (!document_spend(budget,
		size * DOCUMENT_STEP_BYTES +
		    out->costs.folded_count * TEST_BYTES))
		return false;
	out->code =
	    pcre2_compile(text.data, size, OPTIONS, &error, &offset, NULL);
	if (out->code == NULL)
		return refuse_pattern(budget,
		    error == PCRE2_ERROR_PATTERN_TOO_LARGE
			? "is too large once compiled"
			: "is not valid");
	out->stored = stored;
	/* A group with a count is compiled to that many copies. */
	(void)pcre2_pattern_info(out->code, PCRE2_INFO_SIZE, &size);
	return document_spend(budget, size * TEST_BYTES);
}

/* Returns NULL if the budget is exhausted. */
static const struct pattern *
find_pattern(struct document_regex *regex, struct slice stored)
{
	struct pattern *oldest;

	for (unsigned i = 0; i < CACHED_MAX; i++)
		if (slice_equal(regex->cached[i].stored, stored))
			return &regex->cached[i];
	oldest = &regex->cached[regex->compiled_count++ % CACHED_MAX];
	pattern_deinit(oldest);
	return compile_pattern(stored, regex->budget, oldest) ? oldest : NULL;
}

bool
document_regex_matches(
    struct document_regex *regex, struct slice subject, struct slice pattern)
{
	struct buffer unescaped = {0};
	struct slice text;
	int result;

	if (document_kind(subject) != DOCUMENT_STRING ||
	    document_kind(pattern) != DOCUMENT_STRING)
		return false;
	regex->pattern = find_pattern(regex, pattern);
	regex->position = 0;
	text = document_inside(subject);
	/* One repeat can scan the whole subject before the next callout. */
	if (regex->pattern == NULL ||
	    !document_spend(
		regex->budget, cost_of_characters(regex->pattern, text.size)))
		return false;
	if (memchr(text.data, '\\', text.size) != NULL) {
		document_unescape(subject, &unescaped);
		text = buffer_slice(&unescaped);
	}
	result = pcre2_match(regex->pattern->code, text.data, text.size, 0, 0,
	    regex->match, regex->context);
	buffer_deinit(&unescaped);
	if (result >= 0 || result == PCRE2_ERROR_NOMATCH ||
	    result == PCRE2_ERROR_CALLOUT)
		return result >= 0;
	return refuse_pattern(regex->budget,
	    result == PCRE2_ERROR_HEAPLIMIT || result == PCRE2_ERROR_NOMEMORY
		? "needs too much memory for backtracking (8 MiB at most)"
		: "cannot be matched with a corrupt string");
}

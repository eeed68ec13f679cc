#include "frontend/redis/commands/collections/resp_scores.h"

#include <ctype.h>
#include <errno.h>
#include <math.h>
#include <stdlib.h>

#include "common/codec/decimal.h"
#include "frontend/redis/commands/collections/resp_elements.h"
#include "frontend/redis/commands/type_resp.h"
#include "common/protocols/resp/resp_writer.h"

/* Longer texts of numbers are none. */
#define NUMBER_BYTES_MAX 512

/* Scores */

/* strtod() wants an end; *used is how much of the text is a number. */
static double
parse(struct slice text, size_t *used)
{
	char copy[NUMBER_BYTES_MAX];
	double number;
	char *end;

	*used = SIZE_MAX;
	if (text.size >= sizeof(copy))
		return 0;
	if (text.size > 0)
		memcpy(copy, text.data, text.size);
	copy[text.size] = '\0';
	errno = 0;
	number = strtod(copy, &end);
	*used = (size_t)(end - copy);
	return number;
}

bool
resp_parse_number(struct slice text, double *out)
{
	const uint8_t *zero;
	int64_t integer;
	size_t used;

	errno = 0;
	if (decimal_parse(text, &integer)) {
		*out = (double)integer;
		return true;
	}
	zero = text.size > 0 ? memchr(text.data, '\0', text.size) : NULL;
	if (zero != NULL)
		text.size = (size_t)(zero - text.data);
	*out = parse(text, &used);
	return used == text.size && !isnan(*out);
}

bool
resp_parse_score(struct slice text, double *out)
{
	int64_t integer;
	size_t used;

	if (decimal_parse(text, &integer)) {
		*out = (double)integer;
		return true;
	}
	if (text.size == 0 || isspace(text.data[0]))
		return false;
	*out = parse(text, &used);
	return used == text.size && !isnan(*out) &&
	    (errno != ERANGE || (!isinf(*out) && *out != 0));
}

bool
resp_take_score(struct resp_call *call, uint32_t index, double *out)
{
	if (resp_parse_score(call->arguments[index], out))
		return true;
	resp_write_error(call->out, RESP_ERROR_FLOAT);
	return false;
}

void
resp_add_scored(struct buffer *list, struct slice member, double score)
{
	uint8_t bytes[SCORE_BYTES];

	score_store(bytes, score);
	ordered_add(
	    list, VALUE_SORTED_SET, member, slice_of(bytes, sizeof(bytes)));
}

enum answer
resp_store_scored(
    struct resp_call *call, uint32_t index, struct buffer *row, uint32_t count)
{
	const struct command target = {
	    .database = call->database, .key = call->arguments[index]};
	const struct packed value = {
	    VALUE_SORTED_SET, count, buffer_slice(row)};
	enum answer answer = resp_queue_whole(call, target, value);

	buffer_deinit(row);
	return answer;
}

bool
resp_find_score(struct resp_call *call, uint32_t index,
    const struct value_tree *set, struct slice member, double *score,
    bool *found)
{
	struct element element;
	struct error err;

	if (value_view_find(&set->view, member, &element, found, &err) !=
	    STATUS_OK)
		return resp_ordered_fail(call, index, &err);
	if (*found)
		*score = score_load(element.value);
	return true;
}

const struct resp_score *
resp_find_scores(struct resp_call *call)
{
	struct resp_score *scores;
	struct value_tree set;
	bool is_read = true;

	if (!resp_open_ordered(call, 1, VALUE_SORTED_SET, &set))
		return NULL;
	scores = arena_new(
	    &call->task->memory, call->count * sizeof(struct resp_score));
	/* The disk is asked for all at once. */
	for (uint32_t i = 2; i < call->count && (is_read || call->cold != 0);
	     i++)
		is_read &= resp_find_score(call, 1, &set, call->arguments[i],
		    &scores[i - 2].score, &scores[i - 2].found);
	return is_read ? scores : NULL;
}

/* Ranges */

/* Parses a score bound, which is exclusive after a parenthesis. */
static bool
take_score_bound(struct slice text, uint32_t without, struct resp_range *out,
    uint8_t score[SCORE_BYTES], struct element *place)
{
	double number;

	if (text.size > 0 && text.data[0] == '(') {
		out->range.flags |= without;
		text.data++;
		text.size--;
	}
	if (!resp_parse_number(text, &number))
		return false;
	score_store(score, number);
	*place = (struct element){SLICE_EMPTY, slice_of(score, SCORE_BYTES)};
	return true;
}

/* The kinds of lexicographic bound. */
enum lex_bound {
	LEX_NONE, /* malformed */
	LEX_START,
	LEX_END,
	LEX_WITH,
	LEX_WITHOUT,
};

static enum lex_bound
take_lex_bound(struct slice text, struct element *place)
{
	static const uint8_t zeroes[SCORE_BYTES];

	*place =
	    (struct element){SLICE_EMPTY, slice_of(zeroes, sizeof(zeroes))};
	if (text.size == 0)
		return LEX_NONE;
	place->member = slice_of(text.data + 1, text.size - 1);
	switch (text.data[0]) {
	case '-':
		return text.size == 1 ? LEX_START : LEX_NONE;
	case '+':
		return text.size == 1 ? LEX_END : LEX_NONE;
	case '[':
		return LEX_WITH;
	case '(':
		return LEX_WITHOUT;
	default:
		return LEX_NONE;
	}
}

static bool
take_lex_bounds(
    struct slice lower, struct slice upper, struct sorted_set_range *out)
{
	enum lex_bound first = take_lex_bound(lower, &out->from);
	enum lex_bound last = take_lex_bound(upper, &out->to);

	if (first == LEX_NONE || last == LEX_NONE)
		return false;
	/* From the end, or up to the start: ranks that there are not. */
	if (first == LEX_END || last == LEX_START) {
		out->first = 1;
		return true;
	}
	out->flags = ZSET_BY_MEMBER |
	    (first == LEX_START            ? ZSET_FROM_START
		    : first == LEX_WITHOUT ? ZSET_WITHOUT_FIRST
					   : 0u) |
	    (last == LEX_END              ? ZSET_TO_END
		    : last == LEX_WITHOUT ? ZSET_WITHOUT_LAST
					  : 0u);
	return true;
}

bool
resp_take_bounds(struct resp_call *call, uint32_t first, uint32_t last,
    enum range_kind kind, struct resp_range *out)
{
	struct slice lower = call->arguments[first];
	struct slice upper = call->arguments[last];
	struct sorted_set_range *range = &out->range;

	if (kind == RANGE_BY_RANK)
		return resp_take_integer(call, first, &range->first) &&
		    resp_take_integer(call, last, &range->last);
	if (kind == RANGE_BY_MEMBER) {
		if (take_lex_bounds(lower, upper, range))
			return true;
		resp_write_error(
		    call->out, "ERR min or max not valid string range item");
		return false;
	}
	range->flags = ZSET_BY_SCORE;
	if (take_score_bound(
		lower, ZSET_WITHOUT_FIRST, out, out->scores[0], &range->from) &&
	    take_score_bound(
		upper, ZSET_WITHOUT_LAST, out, out->scores[1], &range->to))
		return true;
	resp_write_error(call->out, "ERR min or max is not a float");
	return false;
}

/* Takes an option at *index, and moves it to its last argument. */
static bool
take_option(struct resp_call *call, uint32_t *index, enum range_kind *kind,
    bool is_any, struct resp_range *range)
{
	struct slice word = call->arguments[*index];

	if (range->may_have_scores && resp_is_word(word, "withscores")) {
		range->has_scores = true;
	} else if (resp_is_word(word, "limit") && *index + 2 < call->count) {
		*index += 2;
		return resp_take_integer(call, *index - 1, &range->offset) &&
		    resp_take_integer(call, *index, &range->limit);
	} else if (is_any && resp_is_word(word, "rev")) {
		range->range.is_backwards = true;
	} else if (*kind == RANGE_ANY && resp_is_word(word, "bylex")) {
		*kind = RANGE_BY_MEMBER;
	} else if (*kind == RANGE_ANY && resp_is_word(word, "byscore")) {
		*kind = RANGE_BY_SCORE;
	} else {
		resp_write_error(call->out, RESP_ERROR_SYNTAX);
		return false;
	}
	return true;
}

bool
resp_take_range(struct resp_call *call, uint32_t index, enum range_kind kind,
    struct resp_range *range)
{
	bool is_any = kind >= RANGE_ANY;
	bool is_swapped;

	*range = (struct resp_range){
	    .range.is_backwards = !is_any && range->range.is_backwards,
	    .may_have_scores = kind != RANGE_TO_STORE,
	    .limit = -1};
	if (is_any)
		kind = RANGE_ANY;
	for (uint32_t i = index + 2; i < call->count; i++)
		if (!take_option(call, &i, &kind, is_any, range))
			return false;
	if (kind == RANGE_ANY)
		kind = RANGE_BY_RANK;
	if (range->limit != -1 && kind == RANGE_BY_RANK) {
		resp_write_error(call->out,
		    "ERR syntax error, LIMIT is only supported in combination "
		    "with either BYSCORE or BYLEX");
		return false;
	}
	if (range->has_scores && kind == RANGE_BY_MEMBER) {
		resp_write_error(call->out,
		    "ERR syntax error, WITHSCORES not supported in combination "
		    "with BYLEX");
		return false;
	}
	/* A limit of -1 means none, and the offset is then ignored too. */
	if (kind != RANGE_BY_RANK)
		range->range.offset = (uint64_t)range->offset;
	range->range.has_limit = range->limit >= 0;
	range->range.limit = (uint64_t)range->limit;
	is_swapped = range->range.is_backwards && kind != RANGE_BY_RANK;
	return resp_take_bounds(
	    call, index + is_swapped, index + !is_swapped, kind, range);
}

const struct type_resp sorted_set_resp = {
    .read_all = {"zrange", "0", "-1", "withscores"},
    .encoding = "skiplist",
    .compact = {{.name = "listpack",
	.count_max = 128,
	.accepts = type_resp_fits_listpack}},
};

#include "frontend/http/message/http_conditions.h"

#include <inttypes.h>

#include "common/base/text.h"
#include "common/base/word.h"
#include "common/codec/decimal.h"

/* One entity tag of a list. */
struct tag {
	bool is_weak;
	bool is_ours; /* can be the tag of an entry of ours */
	bool is_raw;
	uint64_t sequence;
};

enum tag_step {
	TAG_FOUND,
	TAG_END,
	TAG_BAD
};

bool
http_tag_parse(struct slice text, uint64_t *sequence, bool *is_raw)
{
	uint64_t number;

	*is_raw = text_take_suffix(&text, HTTP_TAG_RAW);
	/* One way to write each: else two tags would be one sequence. */
	if (!decimal_parse_digits(text, &number) || text.data[0] == '0')
		return false;
	*sequence = number;
	return true;
}

/* Takes the next tag off the front. */
static enum tag_step
tag_next(struct slice *list, struct tag *out)
{
	struct slice text;

	*out = (struct tag){0};
	while (list->size > 0 &&
	    (list->data[0] == ',' || list->data[0] == ' ' ||
		list->data[0] == '\t'))
		*list = text_behind(*list, 1);
	if (list->size == 0)
		return TAG_END;
	out->is_weak = text_take(list, "W/");
	if (!text_take(list, "\"") || !text_cut(list, '"', &text))
		return TAG_BAD;
	out->is_ours = http_tag_parse(text, &out->sequence, &out->is_raw);
	*list = text_trim(*list);
	return list->size == 0 || list->data[0] == ',' ? TAG_FOUND : TAG_BAD;
}

/* What a field has of ours. */
struct tags {
	/* The entry that they are compared with, and the form of the answer. */
	uint64_t sequence;
	bool is_raw;
	bool is_any; /* it is "*" */
	bool has_entry; /* in one form or the other, by a strong tag */
	bool has_answer; /* by a strong tag or a weak one */
	unsigned count; /* of strong tags ... */
	uint64_t last; /* ... and the last one */
	uint64_t weak; /* the last weak one; 0: none */
};

/* False, and the problem is set, if the field is malformed. */
static bool
tags_read(struct slice list, const char *field, struct tags *tags,
    struct http_problem *problem)
{
	enum tag_step step = TAG_END;
	struct tag tag;

	tags->is_any = list.size == 1 && list.data[0] == '*';
	while (!tags->is_any && (step = tag_next(&list, &tag)) == TAG_FOUND) {
		bool is_entry = tag.is_ours && tag.sequence == tags->sequence;

		tags->has_answer |= is_entry && tag.is_raw == tags->is_raw;
		if (tag.is_ours && tag.is_weak) {
			tags->weak = tag.sequence;
		} else if (tag.is_ours) {
			tags->has_entry |= is_entry;
			tags->last = tag.sequence;
			tags->count++;
		}
	}
	return step == TAG_END ||
	    http_problem_set_field(problem, 400, field,
		"%s is neither * nor a list of entity tags like \"123\"",
		field);
}

/*
 * If-Match with no tag in it that holds now. False, with the reason: one that
 * can never hold would have its client try again for ever.
 */
static bool
problem_unmatched(struct http_problem *problem, const struct tags *tags)
{
	if (tags->count > 0)
		return http_problem_set_field(problem, 412, "If-Match",
		    "the condition If-Match is not met");
	if (tags->weak != 0)
		return http_problem_set_field(problem, 412, "If-Match",
		    "If-Match does not accept weak entity tags, which a "
		    "compressing proxy creates: send \"%" PRIu64 "\"",
		    tags->weak);
	return http_problem_set_field(problem, 412, "If-Match",
	    "If-Match has no entity tag of this store: they are numbers, like "
	    "\"123\"");
}

enum http_verdict
http_conditions_judge(const struct http_request *request, bool is_raw,
    uint64_t sequence, struct http_problem *problem)
{
	struct slice match = request->fields[HTTP_FIELD_IF_MATCH];
	struct slice none_match = request->fields[HTTP_FIELD_IF_NONE_MATCH];
	struct tags wanted = {.sequence = sequence, .is_raw = is_raw};
	struct tags known = wanted;

	if (match.data != NULL &&
	    (!tags_read(match, "If-Match", &wanted, problem) ||
		(!wanted.is_any && !wanted.has_entry &&
		    !problem_unmatched(problem, &wanted))))
		return HTTP_VERDICT_FAILED;
	if (none_match.data == NULL)
		return HTTP_VERDICT_GO;
	if (!tags_read(none_match, "If-None-Match", &known, problem))
		return HTTP_VERDICT_FAILED;
	return known.is_any || known.has_answer ? HTTP_VERDICT_NOT_MODIFIED
						: HTTP_VERDICT_GO;
}

/* If-Match of a write. */
static bool
match_take(
    struct slice list, struct command *command, struct http_problem *problem)
{
	struct tags tags = {0};

	if (!tags_read(list, "If-Match", &tags, problem))
		return false;
	if (!tags.is_any && tags.count == 0)
		return problem_unmatched(problem, &tags);
	if (tags.count > 1)
		return http_problem_set_field(problem, 400, "If-Match",
		    "If-Match on a write must be * or one entity tag");
	command->flags |=
	    tags.is_any ? COMMAND_IF_PRESENT : COMMAND_IF_SEQUENCE;
	command->sequence = tags.last;
	return true;
}

bool
http_conditions_take(const struct http_request *request,
    struct command *command, struct http_problem *problem)
{
	struct slice match = request->fields[HTTP_FIELD_IF_MATCH];
	struct slice none_match = request->fields[HTTP_FIELD_IF_NONE_MATCH];

	if (match.data != NULL && none_match.data != NULL)
		return http_problem_set_field(problem, 400, "If-None-Match",
		    "If-Match and If-None-Match are mutually exclusive on a "
		    "write");
	if (match.data != NULL)
		return match_take(match, command, problem);
	if (none_match.data == NULL)
		return true;
	if (!slice_is_word(none_match, "*"))
		return http_problem_set_field(problem, 400, "If-None-Match",
		    "If-None-Match on a write must be *");
	command->flags |= COMMAND_IF_ABSENT;
	return true;
}

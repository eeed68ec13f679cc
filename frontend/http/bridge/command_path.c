#include "frontend/http/bridge/command_path.h"

#include "common/base/text.h"
#include "common/base/word.h"
#include "frontend/http/message/http_target.h"

/* `words` is an array of struct slice. */
static void
add_word(struct buffer *words, struct slice word)
{
	buffer_append(words, &word, sizeof(word));
}

static bool
add_segments(struct buffer *words, struct slice path, struct buffer *memory,
    struct http_problem *problem)
{
	for (bool has_more = true; has_more;) {
		size_t mark = buffer_size(memory);
		struct slice segment;

		has_more = text_cut(&path, '/', &segment);
		if (!http_target_decode_segment(memory, segment, problem))
			return false;
		add_word(words, text_behind(buffer_slice(memory), mark));
	}
	return true;
}

static bool
add_parameter(void *words, const struct http_parameter *parameter,
    struct http_problem *problem)
{
	/* As a word, the token could be stored, or shown in a trace. */
	if (slice_is_word(parameter->name, "_token"))
		return http_problem_set_field(problem, 400, "_token",
		    "a URL must not contain a token: send the header "
		    "Authorization: Bearer TOKEN");
	if (slice_is_word(parameter->name, "consistency"))
		return true;
	add_word(words, parameter->name);
	if (parameter->value.size > 0)
		add_word(words, parameter->value);
	return true;
}

bool
command_path_decode(const struct http_target *target, struct slice body,
    command_body_fn *visit, void *context, struct http_problem *problem)
{
	struct buffer memory = {0};
	struct buffer words = {0};
	bool is_valid;

	/* The words point into this memory, so it must never move. */
	(void)buffer_reserve(
	    &memory, target->key.size + target->query.size + 1);
	is_valid = add_segments(&words, target->key, &memory, problem);
	if (body.size > 0)
		add_word(&words, body);
	is_valid = is_valid &&
	    http_query_take(
		target->query, &memory, add_parameter, &words, problem) &&
	    visit(context, (const struct slice *)words.data,
		(uint32_t)(buffer_size(&words) / sizeof(struct slice)),
		problem);
	buffer_deinit(&words);
	buffer_deinit(&memory);
	return is_valid;
}

#include "frontend/http/bridge/command_path.h"

#include "common/base/text.h"
#include "common/base/word.h"
#include "frontend/http/message/http_target.h"
#include "frontend/redis/commands/resp_table.h"

struct word_list {
	struct buffer words; /* struct slice */
	bool ends_with_path; /* no body or parameter has followed */
};

static void
add_word(struct word_list *list, struct slice word)
{
	buffer_append(&list->words, &word, sizeof(word));
	list->ends_with_path = false;
}

static uint32_t
count_words(const struct word_list *list)
{
	return (uint32_t)(buffer_size(&list->words) / sizeof(struct slice));
}

/* Returns true if the command needs one more word before its options. */
static bool
lacks_last_argument(const struct word_list *list)
{
	uint32_t count = count_words(list);
	const struct resp_command *command =
	    resp_command_of((const struct slice *)list->words.data, count);

	return command != NULL && command->arity == -(int)(count + 1);
}

static bool
add_segments(struct word_list *list, struct slice path, struct buffer *memory,
    struct http_problem *problem)
{
	for (bool has_more = true; has_more;) {
		size_t mark = buffer_size(memory);
		struct slice segment;

		has_more = text_cut(&path, '/', &segment);
		if (!http_target_decode_segment(memory, segment, problem))
			return false;
		add_word(list, text_behind(buffer_slice(memory), mark));
	}
	list->ends_with_path = true;
	return true;
}

static bool
add_parameter(void *context, const struct http_parameter *parameter,
    struct http_problem *problem)
{
	struct word_list *list = context;

	/* As a word, the token could be stored, or shown in a trace. */
	if (slice_is_word(parameter->name, "_token"))
		return http_problem_set_field(problem, 400, "_token",
		    "a URL must not contain a token: send the header "
		    "Authorization: Bearer TOKEN");
	if (slice_is_word(parameter->name, "consistency"))
		return true;
	/* With an empty body, /set/key?NX would store the text NX. */
	if (list->ends_with_path && parameter->value.size == 0 &&
	    lacks_last_argument(list))
		return http_problem_set_field(problem, 400, "body",
		    "an argument is missing before the query: send it as the "
		    "body, or end the path with a slash if it is empty");
	add_word(list, parameter->name);
	if (parameter->value.size > 0)
		add_word(list, parameter->value);
	return true;
}

bool
command_path_decode(const struct http_target *target, struct slice body,
    command_body_fn *visit, void *context, struct http_problem *problem)
{
	struct buffer memory = {0};
	struct word_list list = {0};
	bool is_valid;

	/* The words point into this memory, so it must never move. */
	(void)buffer_reserve(
	    &memory, target->key.size + target->query.size + 1);
	is_valid = add_segments(&list, target->key, &memory, problem);
	if (body.size > 0)
		add_word(&list, body);
	is_valid = is_valid &&
	    http_query_take(
		target->query, &memory, add_parameter, &list, problem) &&
	    visit(context, (const struct slice *)list.words.data,
		count_words(&list), problem);
	buffer_deinit(&list.words);
	buffer_deinit(&memory);
	return is_valid;
}

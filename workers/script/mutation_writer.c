#include "workers/script/mutation_writer.h"

#include "common/engine/command/batch.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/ordered_change.h"

/* The most that an element takes besides its member and its value. */
#define ELEMENT_HEADER_BYTES_MAX 10u

void
mutation_writer_init(struct mutation_writer *writer, uint8_t database,
    struct slice key, struct batch_builder *out)
{
	*writer = (struct mutation_writer){.out = out,
	    .command = {.op = COMMAND_ELEMENTS,
		.database = database,
		.key = key},
	    .has_room = true};
}

static void
add_command(struct mutation_writer *writer, struct slice mutation)
{
	writer->command.value = mutation;
	writer->command.delta = elements_rules(mutation);
	/* Before APPLY_V4, HINCRBY could store a field beyond the limit. */
	writer->has_oversized_element |= !elements_fit(mutation);
	writer->has_room = writer->has_room && !writer->has_oversized_element &&
	    batch_builder_add(writer->out, &writer->command);
}

struct buffer *
mutation_writer_begin(struct mutation_writer *writer)
{
	if (writer->header_bytes > 0)
		add_command(writer, buffer_slice(&writer->mutation));
	buffer_clear(&writer->mutation, SIZE_MAX);
	writer->header_bytes = 0;
	return &writer->mutation;
}

void
mutation_writer_add(
    struct mutation_writer *writer, const struct element *element)
{
	struct buffer *mutation = &writer->mutation;
	enum value_type type = elements_list_type(buffer_slice(mutation));
	size_t size = buffer_size(mutation) + ELEMENT_HEADER_BYTES_MAX +
	    element->member.size + element->value.size;

	if (writer->header_bytes == 0) {
		writer->header_bytes = buffer_size(mutation);
	} else if (size > ELEMENTS_BYTES_MAX) {
		add_command(writer, buffer_slice(mutation));
		mutation->end = mutation->start + writer->header_bytes;
	}
	if (value_type_is_ordered(type))
		ordered_add(mutation, type, element->member, element->value);
	else
		elements_add(mutation, element->member, element->value);
}

void
mutation_writer_add_whole(struct mutation_writer *writer, struct slice mutation)
{
	(void)mutation_writer_begin(writer);
	add_command(writer, mutation);
}

bool
mutation_writer_finish(struct mutation_writer *writer)
{
	(void)mutation_writer_begin(writer);
	buffer_deinit(&writer->mutation);
	return writer->has_room;
}

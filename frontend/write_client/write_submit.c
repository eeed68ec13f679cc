#include "frontend/write_client/write_submit.h"

#include "common/engine/command/fence.h"

enum status
write_submit_draft(struct write_client *client, write_add_fn *add,
    const void *source, struct write_draft *out, struct error *err)
{
	while (write_client_begin(client, &out->batch, err) == STATUS_OK) {
		struct batch_builder *batch = out->batch;

		out->begun = batch_builder_mark(batch);
		if (add(batch, source)) {
			if (batch->end.command_count >
			    batch->group.command_count)
				batch_builder_end_group(batch);
			return STATUS_OK;
		}
		batch_builder_rewind(batch, &out->begun);
		if (out->begun.group_count == 0)
			return error_set(err, STATUS_INVALID,
			    "the write exceeds the batch size limit of 64 MiB");
		write_client_turn(client);
	}
	return err->code;
}

enum status
write_submit(struct write_client *client, write_add_fn *add, const void *source,
    void *token, struct error *err)
{
	struct write_draft draft;

	if (write_submit_draft(client, add, source, &draft, err) != STATUS_OK)
		return err->code;
	(void)write_client_commit(client, token);
	return STATUS_OK;
}

struct command_array {
	const struct command *commands;
	size_t count;
};

static bool
add_commands(struct batch_builder *batch, const void *source)
{
	const struct command_array *array = source;

	for (size_t i = 0; i < array->count; i++)
		if (!batch_builder_add(batch, &array->commands[i]))
			return false;
	return true;
}

enum status
write_submit_group(struct write_client *client, const struct command *commands,
    size_t count, void *token, struct error *err)
{
	const struct command_array array = {commands, count};

	return write_submit(client, add_commands, &array, token, err);
}

static bool
add_groups(struct batch_builder *batch, const void *groups)
{
	struct batch_cursor commands =
	    batch_builder_since(groups, &(struct batch_mark){0});
	struct command command;
	bool group_end;

	while (batch_cursor_next(&commands, &command, &group_end)) {
		if (!batch_builder_add(batch, &command))
			return false;
		if (group_end)
			batch_builder_end_group(batch);
	}
	return true;
}

bool
write_submit_batch(struct write_client *client,
    const struct batch_builder *groups, void *token)
{
	struct error ignored;

	return write_submit(client, add_groups, groups, token, &ignored) ==
	    STATUS_OK;
}

static bool
add_empty_group(struct batch_builder *batch, const void *unused)
{
	(void)unused;
	return fence_add_empty_group(batch);
}

bool
write_submit_barrier(struct write_client *client, void *token)
{
	struct error ignored;

	return write_submit(client, add_empty_group, NULL, token, &ignored) ==
	    STATUS_OK;
}

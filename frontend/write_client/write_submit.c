/* Submits groups that were built elsewhere, such as on another thread. */
#include "frontend/write_client/write_client.h"

#include "common/command/batch.h"

bool
write_client_submit(struct write_client *client,
    const struct batch_builder *groups, void *token)
{
	struct batch_cursor commands =
	    batch_builder_since(groups, &(struct batch_mark){0});
	struct batch_builder *batch;
	struct batch_mark begun;
	struct command command;
	struct error ignored;
	bool group_end;

	if (write_client_begin(client, &batch, &ignored) != STATUS_OK)
		return false;
	begun = batch_builder_mark(batch);
	while (batch_cursor_next(&commands, &command, &group_end)) {
		if (!batch_builder_add(batch, &command)) {
			batch_builder_rewind(batch, &begun);
			return false;
		}
		if (group_end)
			batch_builder_end_group(batch);
	}
	(void)write_client_commit(client, token);
	return true;
}

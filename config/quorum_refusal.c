#include "config/quorum_refusal.h"

#include <string.h>

#include "common/base/buffer.h"
#include "config/peers.h"

#define ADD_COMMAND "'kvctl cluster add %s --voter'"

/* Leaves room for the words that protocols and kvctl put around the text. */
#define TEXT_BYTES_MAX (ERROR_TEXT_BYTES_MAX - 48)

enum status
quorum_refusal_set(size_t quorum_size, size_t voter_count,
    const struct peers *missing, struct error *err)
{
	struct buffer text = {0};

	buffer_printf(&text, "quorum_size is %zu, but ", quorum_size);
	if (voter_count == 0)
		buffer_printf(&text,
		    "this node is alone: run 'kvctl cluster found', start the "
		    "peers, and run ");
	else
		buffer_printf(&text,
		    "the cluster has %zu voter%s: start the peers, and run ",
		    voter_count, voter_count == 1 ? "" : "s");
	/* A node that joined may list only the members as its peers. */
	buffer_printf(&text, ADD_COMMAND,
	    missing->count > 0 ? missing->peers[0].name : "NODE");
	for (size_t i = 1; i < missing->count; i++) {
		const char *name = missing->peers[i].name;

		if (buffer_size(&text) + strlen(ADD_COMMAND) + strlen(name) >
		    TEXT_BYTES_MAX) {
			buffer_printf(&text, ", ...");
			break;
		}
		buffer_printf(&text, ", " ADD_COMMAND, name);
	}
	error_set(err, STATUS_NOT_LEADER, "%.*s", (int)buffer_size(&text),
	    (const char *)text.data);
	buffer_deinit(&text);
	return err->code;
}

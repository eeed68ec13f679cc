#include "replicator/membership/members_file.h"

#include <ctype.h>

#include "common/base/check.h"
#include "common/codec/utf16.h"
#include "common/os/file.h"

static enum status
parse_nodes(
    struct buffer *text, const char *self, struct peers *out, struct error *err)
{
	for (size_t i = 0; i < buffer_size(text); i++) {
		/* The list would end there, and lose the other nodes. */
		if (text->data[i] == '\0')
			return error_set(err, STATUS_INVALID,
			    "the file contains a NUL byte");
		if (isspace(text->data[i]))
			text->data[i] = ' ';
	}
	buffer_append_byte(text, '\0');
	if (peers_parse((const char *)text->data, self, out, err) != STATUS_OK)
		return err->code;
	/* Otherwise an empty node would form a cluster of its own. */
	if (out->count == 0 && !out->lists_self)
		return error_set(err, STATUS_INVALID, "the file lists no node");
	return STATUS_OK;
}

static void
add_name(struct name_set *names, const char *name)
{
	struct error err;

	/* peers_parse() has checked the names and their number. */
	CHECK(name_set_add(names, slice_of_string(name), &err) == STATUS_OK);
}

enum status
members_file_read(const char *path, const char *self, struct peers *peers,
    struct name_set *listed, struct error *err)
{
	struct buffer file = {0};
	struct buffer text = {0};
	struct peers parsed = {0};
	enum status status = file_read_whole(
	    file_system_real(), path, MEMBERS_FILE_BYTES_MAX, &file, err);

	if (status == STATUS_OK) {
		utf16_append_any(buffer_slice(&file), &text);
		status = parse_nodes(&text, self, &parsed, err);
	}
	buffer_deinit(&file);
	buffer_deinit(&text);
	if (status != STATUS_OK) {
		err->code = STATUS_INVALID;
		return error_wrap(err, "cluster.members_file");
	}
	*peers = parsed;
	listed->count = 0;
	for (size_t i = 0; i < parsed.count; i++)
		add_name(listed, parsed.peers[i].name);
	if (parsed.lists_self)
		add_name(listed, self);
	return STATUS_OK;
}

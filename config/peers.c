#include "config/peers.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "common/base/check.h"
#include "common/codec/encoding.h"

#define PART_BYTES_MAX (NODE_NAME_BYTES_MAX + ADDRESS_HOST_BYTES_MAX + 10)
#define SHOWN_BYTES_MAX 80
#define NON_VOTER "non-voter"

static enum status
part_parse(const char *part, struct peer *out, struct error *err)
{
	static const char example[] =
	    "write node2:10002 or node2=10.0.0.2:10002";
	const char *equals = strchr(part, '=');
	const char *address = equals == NULL ? part : equals + 1;
	struct slice name;

	if (value_parse_address(address, &out->address, err) != STATUS_OK)
		return err->code;
	if (strchr(address, '=') != NULL || out->address.is_off ||
	    out->address.host[0] == '\0' || out->address.port == 0)
		return error_set(err, STATUS_INVALID,
		    "\"%.*s\" lacks the host or the port of a peer; %s",
		    SHOWN_BYTES_MAX, part, example);
	name = equals == NULL ? slice_of_string(out->address.host)
			      : slice_of(part, (size_t)(equals - part));
	if (!node_name_is_valid(name))
		return error_set(err, STATUS_INVALID,
		    "\"%.*s\" has an invalid node name (use 1 to %d letters, "
		    "digits, or any of . _ : -); %s",
		    SHOWN_BYTES_MAX, part, NODE_NAME_BYTES_MAX, example);
	snprintf(out->name, sizeof(out->name), "%.*s", (int)name.size,
	    (const char *)name.data);
	return STATUS_OK;
}

/* The next entry; false at the end. Blanks part them as well as commas. */
static bool
take_part(const char **rest, struct slice *part)
{
	*rest += strspn(*rest, ", ");
	*part = slice_of(*rest, strcspn(*rest, ", "));
	*rest += part->size;
	return part->size > 0;
}

/* Takes the word "non-voter", if only blanks precede it. */
static bool
take_non_voter(const char **rest)
{
	const char *word = *rest + strspn(*rest, " ");
	size_t size = strcspn(word, ", ");

	if (!slice_equal(slice_of(word, size), slice_of_string(NON_VOTER)))
		return false;
	*rest = word + size;
	return true;
}

static enum status
parse_peer(struct slice text, struct peer *out, struct error *err)
{
	char part[PART_BYTES_MAX];

	if (text.size >= sizeof(part))
		return error_set(err, STATUS_INVALID,
		    "\"%.*s...\" is too long for one peer", SHOWN_BYTES_MAX,
		    (const char *)text.data);
	snprintf(part, sizeof(part), "%.*s", (int)text.size,
	    (const char *)text.data);
	if (strcmp(part, NON_VOTER) == 0)
		return error_set(err, STATUS_INVALID,
		    "\"" NON_VOTER "\" must follow a node on the same line, "
		    "as in node4:10001 " NON_VOTER);
	return part_parse(part, out, err);
}

static enum status
parse_list(
    const char *text, const char *self, struct peers *out, struct error *err)
{
	struct name_set names = {0};
	struct slice next;

	*out = (struct peers){0};
	if (name_set_add(&names, slice_of_string(self), err) != STATUS_OK)
		return err->code;
	while (take_part(&text, &next)) {
		struct peer peer;

		if (parse_peer(next, &peer, err) != STATUS_OK ||
		    (take_non_voter(&text) &&
			name_set_add(&out->non_voters,
			    slice_of_string(peer.name), err) != STATUS_OK))
			return err->code;
		/* So that all nodes may have one list. */
		if (node_name_equal(peer.name, self)) {
			out->lists_self = true;
			continue;
		}
		if (out->count == PEERS_MAX)
			return error_set(err, STATUS_INVALID,
			    "more than %d peers; a cluster has at most %d "
			    "nodes",
			    PEERS_MAX, NODES_MAX);
		if (name_set_add(&names, slice_of_string(peer.name), err) !=
		    STATUS_OK)
			return err->code;
		out->peers[out->count++] = peer;
	}
	return STATUS_OK;
}

enum status
peers_parse(
    const char *text, const char *self, struct peers *out, struct error *err)
{
	if (parse_list(text, self, out, err) != STATUS_OK)
		return err->code;
	if (out->non_voters.count > 0)
		return error_set(err, STATUS_INVALID,
		    "only a members file can mark a " NON_VOTER "; without "
		    "one, add %s with kvctl cluster add",
		    out->non_voters.names[0]);
	return STATUS_OK;
}

static enum status
parse_lines(
    struct buffer *text, const char *self, struct peers *out, struct error *err)
{
	for (size_t i = 0; i < buffer_size(text); i++) {
		/* The list would end there, and lose the other nodes. */
		if (text->data[i] == '\0')
			return error_set(err, STATUS_INVALID,
			    "the file contains a NUL byte");
		if (isspace(text->data[i]))
			text->data[i] = isblank(text->data[i]) ? ' ' : ',';
	}
	buffer_append_byte(text, '\0');
	if (parse_list((const char *)text->data, self, out, err) != STATUS_OK)
		return err->code;
	/* Otherwise an empty node would form a cluster of its own. */
	if (out->count + out->lists_self == out->non_voters.count)
		return error_set(err, STATUS_INVALID, "the file lists no %s",
		    out->non_voters.count > 0 ? "voter" : "node");
	return STATUS_OK;
}

enum status
peers_parse_file(struct slice content, const char *self, struct peers *out,
    struct error *err)
{
	struct buffer text = {0};
	enum status status;

	status = encoding_decode(content, &text, err);
	if (status == STATUS_OK)
		status = parse_lines(&text, self, out, err);
	buffer_deinit(&text);
	return status;
}

void
peers_print(const struct peers *peers, struct buffer *out)
{
	for (size_t i = 0; i < peers->count; i++) {
		const struct peer *peer = &peers->peers[i];
		const char *host = peer->address.host;
		bool has_colon = strchr(host, ':') != NULL;

		if (i > 0)
			buffer_append_byte(out, ',');
		if (strcmp(peer->name, host) != 0)
			buffer_printf(out, "%s=", peer->name);
		buffer_printf(out, has_colon ? "[%s]:%u" : "%s:%u", host,
		    peer->address.port);
	}
}

void
peers_names(const struct peers *peers, const char *self, struct name_set *out)
{
	struct error err;

	*out = (struct name_set){0};
	CHECK(name_set_add(out, slice_of_string(self), &err) == STATUS_OK);
	for (size_t i = 0; i < peers->count; i++)
		CHECK(name_set_add(out, slice_of_string(peers->peers[i].name),
			  &err) == STATUS_OK);
}

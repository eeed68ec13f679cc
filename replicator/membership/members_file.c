#include "replicator/membership/members_file.h"

#include "common/base/check.h"
#include "common/worker/accepted_files.h"

struct listing {
	const char *self;
	struct peers *peers;
	struct member_list *listed;
};

bool
member_list_has(const struct member_list *list, const char *name)
{
	return name_set_has(&list->voters, name) ||
	    name_set_has(&list->non_voters, name);
}

static void
add_name(struct member_list *list, const char *name)
{
	struct error err;

	/* peers_parse_file() has checked the names and their number. */
	if (!name_set_has(&list->non_voters, name))
		CHECK(name_set_add(&list->voters, slice_of_string(name),
			  &err) == STATUS_OK);
}

static enum status
parse_file(void *context, struct slice content, struct error *err)
{
	const struct listing *listing = context;
	struct peers parsed = {0};

	if (peers_parse_file(content, listing->self, &parsed, err) != STATUS_OK)
		return err->code;
	*listing->peers = parsed;
	*listing->listed =
	    (struct member_list){.non_voters = parsed.non_voters};
	for (size_t i = 0; i < parsed.count; i++)
		add_name(listing->listed, parsed.peers[i].name);
	if (parsed.lists_self)
		add_name(listing->listed, listing->self);
	return STATUS_OK;
}

static struct accepted_file
describe_file(const char *path, struct listing *listing)
{
	return (struct accepted_file){.key = CONFIG_MEMBERS_FILE,
	    .path = path,
	    .bytes_max = MEMBERS_FILE_BYTES_MAX,
	    .parse = parse_file,
	    .context = listing};
}

enum status
members_file_read(const char *path, const char *self, struct peers *peers,
    struct member_list *listed, struct error *err)
{
	struct listing listing = {self, peers, listed};
	const struct accepted_file file = describe_file(path, &listing);

	if (accepted_files_read(&file, err) == STATUS_OK)
		return STATUS_OK;
	err->code = STATUS_INVALID;
	return error_wrap(err, "cluster.members_file");
}

enum status
members_file_read_or_copy(const char *path, const char *self,
    struct peers *peers, struct member_list *listed, struct error *err)
{
	struct listing listing = {self, peers, listed};
	const struct accepted_file file = describe_file(path, &listing);

	return members_file_read(path, self, peers, listed, err) == STATUS_OK ||
		accepted_files_read_copy(&file)
	    ? STATUS_OK
	    : err->code;
}

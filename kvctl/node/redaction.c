#include "kvctl/node/redaction.h"

#include <stdbool.h>

#include "common/base/text.h"

/* Each list has a blank before and after each name. */
static const char public_members[] =
    " access address cluster cluster_addr data flag health http_addr id "
    "incarnation kind last_exit leader listed listed_non_voters master_addr "
    "name node node_id password peer pending_restart role sentinel_addr space "
    "state status_addr store store_id tcp_addr tls version writes ";
static const char public_labels[] =
    " check command db deployment_id le level node_id op peer peer_shard "
    "protocol reason role setting shard shard_number stage step store_id "
    "version worker ";

static bool
is_listed(const char *list, struct slice name)
{
	struct slice rest = slice_of_string(list);
	struct slice word;

	while (text_cut(&rest, ' ', &word))
		if (word.size > 0 && slice_equal(word, name))
			return true;
	return false;
}

/* The reports are the product's own, and nest only a few levels deep. */
static void
redact(json_t *value, bool is_public)
{
	const char *name;
	json_t *item;
	size_t i;

	if (!is_public && json_string_length(value) > 0)
		json_string_set(value, "(omitted)");
	json_array_foreach(value, i, item) redact(item, is_public);
	json_object_foreach(value, name, item)
	    redact(item, is_listed(public_members, slice_of_string(name)));
}

void
redaction_apply(json_t *report)
{
	redact(report, false);
}

/* The values of public labels have no quote, so a private one is met first. */
static bool
has_only_public_labels(struct slice line)
{
	struct slice name;
	struct slice value;

	if (!text_cut(&line, '{', &name))
		return true;
	while (text_cut(&line, '=', &name)) {
		if (!is_listed(public_labels, name) ||
		    !text_take(&line, "\"") || !text_cut(&line, '"', &value))
			return false;
		if (!text_take(&line, ","))
			return true;
	}
	return false;
}

json_t *
redaction_take_samples(struct slice page)
{
	json_t *samples = json_array();
	struct slice line;

	while (text_cut(&page, '\n', &line))
		if (slice_starts_with(line, slice_of_string("kvstore_")) &&
		    has_only_public_labels(line))
			json_array_append_new(samples,
			    json_stringn((const char *)line.data, line.size));
	return samples;
}

#include "workers/launcher/store_check.h"

#include "common/protocols/workers/save_state.h"
#include "common/protocols/resp/resp_reply.h"
#include "workers/launcher/private_node.h"

bool
store_check_is_copy(const char *store, const struct store_record *record)
{
	uint64_t birth_ns = store_record_find_birth_ns(store);

	return record->birth_ns != 0 && birth_ns != 0 &&
	    birth_ns != record->birth_ns;
}

/* A journal that was copied too early looks like one that a crash has cut. */
static enum status
check_sequence(struct private_node *node, uint64_t saved, struct error *err)
{
	struct slice reply;
	struct resp_token token;

	if (private_node_call(node, (const char *[]){"ROLE", NULL}, err) !=
	    STATUS_OK)
		return err->code = STATUS_UNAVAILABLE;
	reply = buffer_slice(&node->reply);
	if (!resp_reply_open_array(&reply) ||
	    !resp_reply_expect(&reply, '$', &token) ||
	    !slice_equal(token.text, slice_of_string("master")) ||
	    !resp_reply_expect(&reply, ':', &token))
		return error_set(
		    err, STATUS_UNAVAILABLE, "unexpected reply to ROLE");
	return (uint64_t)token.number >= saved
	    ? STATUS_OK
	    : error_set(err, STATUS_CORRUPT,
		  "it lacks writes that its last save had");
}

enum status
store_check_open(const char *store, bool is_copy, struct error *err)
{
	uint64_t saved = save_state_read(store, store).sequence;
	struct private_node node;
	enum status status = private_node_start(&node, store, false, err);

	if (status == STATUS_OK && is_copy)
		status = check_sequence(&node, saved, err);
	return private_node_stop(&node, status, err);
}

/*
 * command_call - sends one Redis command for a verb, to the shard of its keys.
 *
 * Failure  A command is sent again only if it has certainly not been applied,
 *          or only reads. An error reply is a failure.
 */
#ifndef KVCTL_DATA_COMMAND_CALL_H
#define KVCTL_DATA_COMMAND_CALL_H

#include "kvctl/cli/kvctl.h"

struct command_call {
	const struct slice *words;
	size_t count;
	bool only_reads;
	bool is_resp3;
	/*
	 * Optional. With `check`, the command runs in a transaction that
	 * watches its first argument, and only if that function returns OK.
	 */
	enum status (*check)(const struct kvctl *kvctl, struct error *err);
	uint64_t ttl_ms; /* with `check`: the key's new time to live, or 0 */
	struct buffer reply; /* in RESP; the caller frees it */
};

/* Returns DONE, or the exit code after printing the reason. */
enum exit_code
command_call_run(const struct kvctl *kvctl, struct command_call *call);

#endif

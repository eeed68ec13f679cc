/*
 * resp_save - SAVE, BGSAVE, LASTSAVE and BGREWRITEAOF, and their figures in
 * INFO.
 *
 * With `backup.rdb_file` the saver writes that file (workers/saver).
 * Without it the commands are refused. Many backup jobs ignore an error reply
 * and poll LASTSAVE or INFO instead, so LASTSAVE changes only with the file,
 * and INFO reports a refusal as a failed save.
 */
#ifndef FRONTEND_REDIS_ADMIN_RESP_SAVE_H
#define FRONTEND_REDIS_ADMIN_RESP_SAVE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"

struct resp_call;

struct resp_save_status {
	bool is_running;
	bool has_failed;
	bool has_rewrite_failed; /* BGREWRITEAOF */
	uint64_t time_s;
	uint64_t change_count; /* writes that the file lacks */
	uint64_t save_count;
	int64_t last_duration_s; /* -1: no save has completed */
	int64_t running_s; /* -1: no save is running */
};

struct resp_save_status resp_save_status_of(const struct resp_call *call);

/* Returns the path of the RDB file, or NULL if the node writes none. */
const char *resp_save_file(const struct resp_call *call);

/* Returns false in a transaction, which cannot wait for another process. */
bool resp_save_may_wait(const struct resp_call *call);

/*
 * Saves like SAVE, for a call that may wait. Returns false while the command
 * must answer ANSWER_WAITS. *reply is that of SAVE, and is borrowed until the
 * command ends.
 */
bool resp_save_await(struct resp_call *call, struct slice *reply);

#endif

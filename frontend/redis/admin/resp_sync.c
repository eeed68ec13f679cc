/*
 * SYNC and REPLCONF, as far as `redis-cli --rdb` needs them. SYNC saves the RDB
 * file, sends it, and closes the connection. No stream of changes follows.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/text.h"
#include "frontend/core/session/identity.h"
#include "frontend/redis/admin/file_reply.h"
#include "frontend/redis/admin/resp_save.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/redis/server/resp_state.h"

/* The file is that of the completed save, or of a later one. */
static enum answer
send_file(struct resp_call *call, const char *path)
{
	int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	struct stat info;

	if (fd < 0)
		return resp_refuse(
		    call, "ERR cannot open the RDB file: %s", strerror(errno));
	if (fstat(fd, &info) != 0 || info.st_size == 0) {
		close(fd);
		return resp_refuse(call, "ERR the RDB file has been replaced");
	}
	buffer_printf(call->out, "$%" PRIu64 "\r\n", (uint64_t)info.st_size);
	file_reply_send(call->identity->session, fd, (uint64_t)info.st_size);
	return ANSWER_CLOSE;
}

enum answer
resp_run_sync(struct resp_call *call)
{
	const char *path = resp_save_file(call);
	struct slice reply;

	if (path == NULL)
		return resp_refuse(call,
		    "ERR SYNC needs backup.rdb_file, on a standalone node; "
		    "`kvctl export dump.rdb` writes an RDB file of any node");
	if (!resp_save_may_wait(call))
		return resp_refuse(
		    call, "ERR SYNC cannot run in a transaction");
	if (resp_session_mutes(call->session))
		return resp_refuse(call, "ERR SYNC needs CLIENT REPLY ON");
	if (!resp_save_await(call, &reply))
		return ANSWER_WAITS;
	if (reply.data[0] == '+')
		return send_file(call, path);
	buffer_append_slice(call->out, reply);
	return ANSWER_DONE;
}

/*
 * A replica ignores an error here, and falls back from PSYNC to SYNC. It would
 * then request one save after the other, so it is disconnected.
 */
static enum answer
refuse_replica(struct resp_call *call)
{
	resp_write_error(call->out,
	    "ERR replicas are not supported: use `kvctl cluster` to replicate "
	    "this node, or `kvctl export` to copy its data to Redis");
	return resp_save_may_wait(call) ? ANSWER_CLOSE : ANSWER_REPLIED;
}

enum answer
resp_run_replconf(struct resp_call *call)
{
	if (call->count % 2 == 0)
		return resp_refuse(call, RESP_ERROR_SYNTAX);
	for (uint32_t i = 1; i < call->count; i += 2) {
		struct slice option = call->arguments[i];

		if (resp_is_word(option, "listening-port"))
			return refuse_replica(call);
		if (!resp_is_word(option, "capa") &&
		    !resp_is_word(option, "rdb-only"))
			return resp_refuse(call,
			    "ERR Unrecognized REPLCONF option: %.*s",
			    TEXT_SHOWN(option, 128));
	}
	resp_write_simple(call->out, "OK");
	return ANSWER_REPLIED;
}

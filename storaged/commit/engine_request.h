/*
 * engine_request - the requests that an engine writes or applies, and how it
 * returns their results. See engine_write() and engine_apply().
 */
#ifndef STORAGED_COMMIT_ENGINE_REQUEST_H
#define STORAGED_COMMIT_ENGINE_REQUEST_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"

/* One encoded batch (common/engine/command/batch.h) and what became of it. */
struct engine_request {
	uint8_t *batch; /* the stamp is written into it */
	size_t batch_size;
	enum status status;
	struct error error; /* if status is not OK */
	struct buffer reply; /* encoded, if OK; the caller's */
};

/* An entry of the replicated log, as it is handed over once committed. */
struct engine_entry {
	uint64_t index; /* from 1 on */
	uint64_t term;
	/* common/engine/command/bundle.h; empty: no commands */
	struct slice bundle;
};

/*
 * Called for each batch of an entry, in order, with the encoded reply if the
 * status is OK, or else the error message. Both are borrowed for the call.
 */
struct engine_results {
	void *context;
	void (*on_result)(
	    void *context, enum status status, struct slice content);
};

#endif

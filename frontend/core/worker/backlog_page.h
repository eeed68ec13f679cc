/*
 * backlog_page - the indexes that lag behind the writes, which the indexer
 * publishes in shared memory for the frontends of its node.
 *
 * The page is the file `backlogs.1` in the runtime directory. A release that
 * changes the layout must use another name. Any content is safe to use, and the
 * indexer reads none of it.
 *
 * Failure  Without the file a worker gets private memory, so no write is paced.
 * Threads  Several fields are not read at one instant, and concurrent updates
 *          of a load may be lost. Either only misjudges a few writes.
 */
#ifndef FRONTEND_CORE_WORKER_BACKLOG_PAGE_H
#define FRONTEND_CORE_WORKER_BACKLOG_PAGE_H

#include <stdatomic.h>

#include "common/base/slice.h"
#include "common/os/shared_file.h"

#define BACKLOGS_MAX 32U
#define BACKLOG_PREFIX_BYTES 2048U

/* The weight of a write is this, plus the bytes of its value if known. */
#define BACKLOG_WRITE_WEIGHT 1024U

/*
 * A load is a sum of weights that is halved every second. One word has the sum
 * and its time, and 0 is no load.
 */
uint64_t load_add(uint64_t load, uint64_t weight, uint64_t now_ms);
uint64_t load_weight(uint64_t load, uint64_t now_ms);

struct backlog {
	/* The indexer writes these: */
	_Atomic uint64_t index_hash;
	_Atomic uint64_t total_load; /* of the documents written at any node */
	uint8_t database;
	uint8_t type; /* enum value_type */
	uint16_t prefix_count;
	uint8_t prefixes[BACKLOG_PREFIX_BYTES]; /* each has a byte of size */
	/* The frontends write these, once the index is listed: */
	_Atomic uint64_t local_load; /* of all their connections */
	_Atomic uint64_t heaviest_load; /* of one connection */
};

struct backlog_page {
	/* A bit for each backlog: */
	_Atomic uint32_t listed; /* its writes are counted */
	_Atomic uint32_t paced; /* and those that cause it wait */
	_Atomic uint64_t published_ms; /* monotonic */
	struct backlog backlogs[BACKLOGS_MAX];
};

/* Call before the sandbox is entered. */
struct backlog_page *
backlog_page_map(struct shared_file *file, const char *runtime_directory);

/* Accepts a NULL page. */
void backlog_page_unmap(struct shared_file *file, struct backlog_page *page);

/* Adds one of `total` prefixes. If they are many or long, they are cut. */
void backlog_add_prefix(
    struct backlog *backlog, struct slice prefix, size_t total, size_t *offset);

bool backlog_covers(const struct backlog *backlog, struct slice key);

#endif

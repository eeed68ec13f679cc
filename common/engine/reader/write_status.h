/*
 * write_status - whether this node admits writes at the moment, as `storaged`
 * and, in a cluster, the replicator publish it in shared memory.
 *
 * The answers are hints: the write sink decides on each batch.
 *
 * Threads  A struct write_status belongs to one thread.
 */
#ifndef COMMON_ENGINE_READER_WRITE_STATUS_H
#define COMMON_ENGINE_READER_WRITE_STATUS_H

#include <stdbool.h>
#include <stdint.h>

struct write_status;

/* Borrows `runtime_directory` only for the call. */
struct write_status *
write_status_create(const char *runtime_directory, bool is_replicated);

/* NULL is allowed. */
void write_status_close(struct write_status *status);

/*
 * Returns true if writes that add are refused for lack of disk space, here or
 * on too many members of the cluster. `now_ms` is monotonic, as below.
 */
bool write_status_is_short(struct write_status *status, uint64_t now_ms);

/* Returns a short disk's room for draining a queue, without its reserve. */
uint64_t write_status_spare_bytes(struct write_status *status, uint64_t now_ms);

/* Returns true if writes that add are refused for any reason. */
bool write_status_refuses(struct write_status *status, uint64_t now_ms);

/* Likewise for a reason other than disk space, such as a missing leader. */
bool write_status_is_unavailable(struct write_status *status, uint64_t now_ms);

#endif

/*
 * write_fence - refuses clients' writes to keys that are being migrated
 * (common/engine/command/fence.h). It is the screen of the write client, so it
 * sees every write of this worker, whichever protocol or script has made it.
 *
 * Applying takes a held deadline at its stored value. So a command on a key
 * or field that has expired by its true deadline is refused before the cutover,
 * even if it only reads. After the cutover, a prelude first expires that.
 *
 * Failure  A key that cannot be read counts as absent.
 * Threads  All on the loop's thread. Lookups wait for the disk.
 */
#ifndef FRONTEND_CORE_SESSION_WRITE_FENCE_H
#define FRONTEND_CORE_SESSION_WRITE_FENCE_H

#include "frontend/write_client/write_screen.h"

struct front;
struct session;

/* Its context is the front, and each owner is a struct write_waiter. */
extern const struct write_screen write_fence_screen;

/*
 * Returns READ_ONLY if a closed fence covers the command. This is for a client
 * that would block before it writes. The reader must be current.
 */
enum status write_fence_check(const struct front *front,
    const struct command *command, struct error *err) MUST_CHECK;

/*
 * Makes a session that of an import, which passes all fences and reads held
 * deadlines as they are stored. Call it while answering a request of the
 * session, with none of its writes pending.
 */
void write_fence_set_import(struct session *session, bool is_import);

#endif

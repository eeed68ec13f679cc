/*
 * status_file - keeps the file of common/ipc/server_status.h current.
 *
 * Failure  A file that cannot be written is removed, so that no reader takes
 *          the previous state for the present one.
 */
#ifndef SUPERVISOR_STATUS_FILE_H
#define SUPERVISOR_STATUS_FILE_H

struct supervisor;

/* Call before each wait. Writes at once if a process has changed its state. */
void status_file_update(struct supervisor *supervisor);

#endif

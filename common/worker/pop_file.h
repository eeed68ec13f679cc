/*
 * pop_file - the name of the frontends' ledger of pops in the runtime directory
 * (frontend/core/session/pop_ledger.h). The server keeps the file across an
 * upgrade, so a new layout needs a new name.
 */
#ifndef COMMON_WORKER_POP_FILE_H
#define COMMON_WORKER_POP_FILE_H

#define POP_FILE_NAME "pops.2"

#endif

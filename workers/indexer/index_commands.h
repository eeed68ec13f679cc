/*
 * index_commands - the commands that need no snapshot, but the index itself as
 * their context. Each takes one step, on the shared view.
 */
#ifndef WORKERS_INDEXER_INDEX_COMMANDS_H
#define WORKERS_INDEXER_INDEX_COMMANDS_H

#include "workers/indexer/search/command/search_command.h"

extern const struct command_type ft_info;

/* SEARCH_DOCUMENTS, for FT.DROPINDEX DD. */
extern const struct command_type list_documents;

#endif

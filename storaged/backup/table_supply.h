/*
 * table_supply - provides the tables of a checkpoint that is on another host.
 *
 * Until it is fetched, a table's local file has only its size and its footer.
 * So a backup needs room for the tables that it is working on, not for all.
 */
#ifndef STORAGED_BACKUP_TABLE_SUPPLY_H
#define STORAGED_BACKUP_TABLE_SUPPLY_H

#include "common/base/status.h"

/* `name` is relative to the checkpoint. Any thread may call the functions. */
struct table_supply {
	enum status (*fetch)(
	    void *context, const char *name, struct error *err);
	/* Frees the space of a table, which can be fetched again. */
	void (*release)(void *context, const char *name);
	void *context;
};

#endif

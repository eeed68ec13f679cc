/*
 * view_path - where the files that a view names lie.
 *
 * Both folders are those of one shard: `shard-N` of the runtime directory
 * for the control block, the views and the memtables, `shard-N/tables` of
 * the data directory for the tables (common/store/store_files.h).
 */
#ifndef COMMON_ENGINE_LSM_VIEW_VIEW_PATH_H
#define COMMON_ENGINE_LSM_VIEW_VIEW_PATH_H

#define VIEW_CONTROL_NAME "control" /* in the first of them */

/* Paths borrowed from whoever passes this. */
struct view_folders {
	const char *runtime; /* RUNTIME/shard-N */
	const char *tables; /* DATA/shard-N/tables */
};

#endif

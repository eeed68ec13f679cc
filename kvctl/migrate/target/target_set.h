/*
 * target_set - the targets of one import, each with a writer and a mark.
 *
 * A store without shards is one target. Otherwise database 0 of each shard is a
 * target, and the other databases of shard 1 are one more, because a shard
 * cannot copy a mark between database 0 and another database.
 */
#ifndef KVCTL_MIGRATE_TARGET_TARGET_SET_H
#define KVCTL_MIGRATE_TARGET_TARGET_SET_H

#include "common/engine/shard/slot.h"
#include "kvctl/migrate/target/node_command.h"
#include "kvctl/migrate/target/node_writer.h"

struct slot_table;

struct import_target {
	struct node_writer writer;
	char edits_key[IMPORT_MARK_KEY_BYTES]; /* see edited_documents.h */
	struct slot_table *table; /* when the import began; NULL: no shard */
	unsigned first_database; /* which has the mark */
	unsigned last_database;
	bool takes_libraries; /* true for one target of each shard */
	/* For target_fences.h: */
	uint8_t fence_flags;
	bool is_fence_new; /* this process has created it */
};

/* Zeroed, except for the fields up to `context`. */
struct target_set {
	struct node_link pattern; /* the optional fields of each link */
	struct import_scope scope;
	bool passes_fences; /* for an import that raises fences */
	bool owns_libraries; /* a full resync deletes those of the node */
	/* Recognizes the marks of concurrent imports. May be NULL. */
	bool (*is_other_mark)(const void *context, struct slice key);
	const void *context;

	struct import_target *targets;
	unsigned count; /* 0: not opened yet */
	bool is_sharded;
	uint8_t owners[SLOT_OTHER_DATABASES + 1]; /* indexes of `targets` */
};

#define FOR_EACH_TARGET(target, set)                                   \
	for (struct import_target *target = (set)->targets;            \
	     target != NULL && target < (set)->targets + (set)->count; \
	     target++)

/* Makes one store the only target. `nodes` is NULL for --check without one. */
void target_set_add_store(struct target_set *set, const struct failover *nodes);

/*
 * Adds the targets that the scope has on a shard, and retains its table. Shard
 * 1 must come last.
 */
void target_set_add_shard(struct target_set *set, const struct failover *nodes,
    struct slot_table *table);

/* Returns an identity that changes if any target is restored. */
struct node_identity target_set_identity(const struct target_set *set);

void target_set_deinit(struct target_set *set);

/* Limits the targets to the databases that exist. Needs CONFIG GET. */
enum status target_set_count_databases(
    struct target_set *set, struct error *err) MUST_CHECK;

/* Returns the highest database of any target. */
unsigned target_set_last_database(const struct target_set *set);

static inline bool
import_target_has_database(const struct import_target *target, int database)
{
	return database >= (int)target->first_database &&
	    database <= (int)target->last_database;
}

/* If no target has the key, returns one that will refuse it. */
static inline struct import_target *
target_set_find(
    const struct target_set *set, unsigned database, struct slice key)
{
	if (!set->is_sharded)
		return set->targets;
	return &set->targets[set->owners[database == 0 ? key_slot(key)
						       : SLOT_OTHER_DATABASES]];
}

/* Declares all databases of the scope with node_writer_add_targets(). */
enum status
target_set_declare(struct target_set *set, struct error *err) MUST_CHECK;

/* Calls node_writer_flush() for each target. */
enum status
target_set_flush(struct target_set *set, struct error *err) MUST_CHECK;

bool target_set_has_eviction(const struct target_set *set);

/*
 * Returns INVALID if a shard was restored since the set was opened. With marks,
 * which cover fixed slots, it also does so if slots have moved or are moving.
 */
enum status
target_set_check_shards(struct target_set *set, struct error *err) MUST_CHECK;

/* Calls function_libraries_require_none() for each shard. */
enum status target_set_require_no_libraries(
    struct target_set *set, bool deletes, struct error *err) MUST_CHECK;

#endif

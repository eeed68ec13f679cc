/*
 * write_set - what a batch is going to write, found again by key.
 *
 * Commands must see what those before them in the batch did, though nothing of
 * it is in the store yet; and what a failed group did must be undone.
 *
 * The nodes and buckets of large values are edited in place here
 * (large_nodes.h), as are inline collections (inline_value.h). Heads stay
 * decoded (open_head.h).
 *
 * Ownership  Keys are copied. write_set_add() and write_set_put() borrow the
 *            value until the set is emptied. What is found lasts as long, but a
 *            part or a collection only until it is written again.
 *            write_set_undo() frees the memory that was taken since the last
 *            commit.
 * Threads    None inside.
 */
#ifndef COMMON_ENGINE_APPLY_WRITE_SET_H
#define COMMON_ENGINE_APPLY_WRITE_SET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/limits.h"
#include "common/engine/lsm/record/entry.h"

struct apply_need;
struct arena;
struct apply_store;
struct open_head;
struct cell;

struct write_set;

/* As many ranges as a memtable takes. */
#define WRITE_SET_RANGES_MAX (2 * BATCH_RANGES_MAX)

struct write_set *write_set_create(void);
void write_set_close(struct write_set *set);

/* Empties the set and readies it for about so many writes. */
void write_set_reset(struct write_set *set, size_t write_count_max);

/* Adds a write; its sequence is not less than those of all before. */
void
write_set_add(struct write_set *set, const struct entry *entry, uint64_t hash);
/*
 * The same in place of what the set has of the key, which does not come into
 * the store then: a value may be written by each command of a batch.
 */
void
write_set_put(struct write_set *set, const struct entry *entry, uint64_t hash);
/*
 * The same with a copy, for a part of a large value. Once it is passed its
 * value is dropped, so a batch takes memory by what it leaves.
 */
void write_set_put_part(
    struct write_set *set, const struct entry *entry, uint64_t hash);
/* What is there so far does come into the store: somebody reads it there. */
void write_set_keep(struct write_set *set);
void
write_set_add_range(struct write_set *set, const struct range_tombstone *range);

/* Memory for one command, which its user clears. */
struct arena *write_set_scratch(struct write_set *set);

/* Memory that lasts until the set is emptied; and a copy of `bytes` there. */
struct arena *write_set_memory(struct write_set *set);
struct slice write_set_dup(struct write_set *set, struct slice bytes);

/*
 * What the set says of a key: FOUND, maybe a tombstone; ABSENT if the store
 * has to be asked.
 */
enum lookup write_set_find(
    struct write_set *set, struct slice key, uint64_t hash, struct entry *out);

/* A value that can be edited in place. At least one member is NULL. */
struct open_value {
	struct open_head *head;
	struct cell *cell; /* with the encoded value */
};

/*
 * As write_set_find(), for a command that changes a collection. `open` must be
 * zeroed. With a head the entry may lack its bytes. With ABSENT, `open` is a
 * held value (held_value.h), which is valid if the store finds the key.
 */
enum lookup write_set_find_open(struct write_set *set, struct slice key,
    uint64_t hash, struct entry *out, struct open_value *open);

size_t write_set_range_count(const struct write_set *set);

/* Returns how many nodes, buckets and heads were ever copied or encoded. */
uint64_t write_set_copy_count(const struct write_set *set);

/* Each of these ends a group: the writes since the last call of either. */
void write_set_undo(struct write_set *set);
void write_set_commit(struct write_set *set);

/*
 * From begin to end, commits are provisional: an abort undoes all writes since
 * the begin, and frees their memory. Transactions do not nest.
 */
void write_set_begin_transaction(struct write_set *set);
void write_set_end_transaction(struct write_set *set);
void write_set_abort_transaction(struct write_set *set);

/* Returns what it takes to emit the set, or more if heads stay decoded. */
struct apply_need write_set_finish(struct write_set *set, bool encodes_heads);
/* Gives the writes of a finished set to the store, in the order added. */
void write_set_emit(struct write_set *set, const struct apply_store *store);

#endif

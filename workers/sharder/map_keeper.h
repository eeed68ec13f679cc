/*
 * map_keeper - the thread that reads and writes this shard's copy of the map.
 *
 * It is a client of its own node, at the operator's socket of a TCP worker. It
 * starts a link for each row. On the leader it stores this shard's own row, and
 * those that links propose, each on the condition that the row is unchanged.
 * While the store has not joined a deployment, it does neither. On the leader
 * it also starts the move runner, whenever the slot table has changed. On
 * every node it runs the owner check.
 *
 * Ownership  The state, the settings and the gate are borrowed.
 */
#ifndef WORKERS_SHARDER_MAP_KEEPER_H
#define WORKERS_SHARDER_MAP_KEEPER_H

#include <stdbool.h>

struct file;
struct map_keeper;
struct settings;
struct sharder_state;

/* `gate` is from start_gate_take(). */
struct map_keeper *map_keeper_start(struct sharder_state *state,
    const struct settings *settings, struct file *gate);

/* After sharder_state_stop(): returns true once all its threads have ended. */
bool map_keeper_has_ended(struct map_keeper *keeper);

/* Waits until it has ended. */
void map_keeper_close(struct map_keeper *keeper);

#endif

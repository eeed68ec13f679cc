/* sim_faults - the faults that the simulation injects. */
#include <string.h>

#include "tests/simulation/sim.h"

/* No other fault is injected for this long after one that must be survived. */
#define CALM_MS 5000
/* A copy of a disk counts as old after this time. */
#define OLD_MS 1500

static void
crash_one(struct sim *sim, struct sim_server *server, uint64_t down_ms)
{
	if (server->core == NULL)
		return;
	sim_server_crash(server);
	sim_set_restart(server, sim->now_ms + sim_below(sim, down_ms));
}

static void
cut_in_two(struct sim *sim)
{
	uint64_t sides = rng_next(&sim->rng);

	for (size_t i = 1; i <= sim->count; i++) {
		for (size_t j = 1; j <= sim->count; j++)
			sim->is_cut[i][j] =
			    (sides >> i & 1) != (sides >> j & 1);
	}
}

static void
cut_off(struct sim *sim, uint64_t server)
{
	for (size_t i = 1; i <= sim->count; i++) {
		sim->is_cut[i][server] = i != server;
		sim->is_cut[server][i] = i != server;
	}
}

static void
transfer(struct sim *sim, struct sim_server *leader)
{
	uint64_t to = sim_chance(sim, 0.3) ? 0 : 1 + sim_below(sim, sim->count);
	struct error err;

	sim->done.transfers++;
	sim_server_after(leader,
	    core_transfer(leader->core, sim_clock_ms(leader), to, &err), &err);
}

/* Something large is on its way to a server, which has said so. */
static void
hear(struct sim *sim, struct sim_server *leader, uint64_t from)
{
	struct error err;

	if (leader != NULL && leader->id != from)
		sim_server_after(leader,
		    core_heard(leader->core, sim_clock_ms(leader), from, &err),
		    &err);
}

/*
 * A follower lacks the last entries when the leader's machine is lost, for
 * longer than the others may take to replace it.
 */
static void
leave_one_behind(struct sim *sim, struct sim_server *leader, uint64_t behind)
{
	if (leader == NULL)
		return;
	sim->is_cut[behind][leader->id] = behind != leader->id;
	sim->is_cut[leader->id][behind] = behind != leader->id;
	sim_set(sim, EVENT_LOSS, 20 + sim_below(sim, 300));
}

void
sim_lose_leader(struct sim *sim)
{
	struct sim_server *leader = sim_leader(sim);

	memset(sim->is_cut, 0, sizeof(sim->is_cut));
	if (leader == NULL || !sim->has_faults)
		return;
	sim_server_crash(leader);
	sim_set_restart(leader, sim->now_ms + CALM_MS);
	sim->calm_until_ms = sim->now_ms + CALM_MS;
}

static void
copy_disk(struct sim_disk *to, const struct sim_disk *from)
{
	sim_log_copy(&to->log, &from->log);
	to->term = from->term;
	to->vote = from->vote;
	to->snapshot = from->snapshot;
}

static void
start_all(struct sim *sim)
{
	memset(sim->is_cut, 0, sizeof(sim->is_cut));
	for (size_t i = 1; i <= sim->count && !sim_failed(sim); i++) {
		sim->servers[i].stopped_until_ms = 0;
		if (sim->servers[i].core == NULL)
			sim_server_start(&sim->servers[i]);
	}
}

/* Returns the last committed index that the server has on disk. */
static uint64_t
held_index(const struct sim_server *server)
{
	uint64_t last = sim_server_durable_last(server);
	uint64_t committed = server->sim->history_last;

	return last < committed ? last : committed;
}

/*
 * A voter's disk is to be put back to an older copy, while all others are
 * there. First the copy is made. Of five voters two are cut off for a moment:
 * what is committed then is on the others' disks alone.
 */
static void
prepare_put_back(struct sim *sim, struct sim_server *server)
{
	const struct sim_server *leader = sim_leader(sim);
	size_t near = 1;

	if (sim->voters == 1 || sim->forgotten_index != 0 || leader == NULL)
		return;
	/* Members added since are not asked; removed ones do not answer. */
	if (sim->older_id == 0 ||
	    sim->older_members != core_configuration_index(leader->core)) {
		if (server->core == NULL ||
		    !configuration_has_voter(
			core_configuration(server->core), server->id))
			return;
		sim->older_members = core_configuration_index(server->core);
		sim->older_id = server->id;
		sim->older_ms = sim->now_ms;
		copy_disk(&sim->older, &server->disk);
	}
	if (leader->id == sim->older_id || sim->now_ms < sim->older_ms + OLD_MS)
		return;
	start_all(sim);
	sim->calm_until_ms = sim->now_ms + CALM_MS;
	while (near == leader->id || near == sim->older_id)
		near++;
	sim->near_id = near;
	for (size_t i = 1; i <= sim->count && sim->voters == 5; i++) {
		if (i != near && i != leader->id && i != sim->older_id)
			cut_off(sim, i);
	}
	sim_set(sim, EVENT_PUT_BACK, 50 + sim_below(sim, 100));
}

/*
 * With five voters, the leader is lost at the same time, and another voter that
 * has the committed entries is stopped for less than the wait for voters. The
 * server that lost them must not form a majority with the two that never had
 * them.
 */
void
sim_put_back(struct sim *sim)
{
	struct sim_server *owner = &sim->servers[sim->older_id];

	memset(sim->is_cut, 0, sizeof(sim->is_cut));
	if (owner->core == NULL || !sim->has_faults)
		return;
	sim_server_crash(owner);
	sim->forgotten_index = held_index(owner);
	copy_disk(&owner->disk, &sim->older);
	sim_set_restart(owner, sim->now_ms);
	if (sim->voters != 5)
		return;
	sim->servers[sim->near_id].stopped_until_ms =
	    sim->now_ms + 600 + sim_below(sim, 100);
	sim_lose_leader(sim);
}

/* It has noticed, or was brought to where it had been before it mattered. */
static void
check_put_back(struct sim *sim)
{
	const struct sim_server *owner = &sim->servers[sim->older_id];
	const struct sim_server *leader = sim_leader(sim);

	if (sim->forgotten_index == 0 || owner->has_lost || sim->is_unguarded ||
	    owner->core == NULL || leader == NULL ||
	    !configuration_has_voter(
		core_configuration(leader->core), owner->id))
		return;
	if (held_index(owner) < sim->forgotten_index)
		sim_fail(sim,
		    "server %s held %llu, holds %llu, and does not know it",
		    owner->name, (unsigned long long)sim->forgotten_index,
		    (unsigned long long)held_index(owner));
}

static void
go_wrong(struct sim *sim)
{
	struct sim_server *leader = sim_leader(sim);
	uint64_t a = 1 + sim_below(sim, sim->count);
	uint64_t b = 1 + sim_below(sim, sim->count);

	hear(sim, leader, b);
	if (sim_chance(sim, 0.04)) {
		leave_one_behind(sim, leader, a);
		return;
	}
	if (sim_chance(sim, 0.04)) {
		prepare_put_back(sim, &sim->servers[a]);
		return;
	}
	switch (sim_below(sim, 10)) {
	case 0:
		crash_one(sim, &sim->servers[a], 1500);
		return;
	case 1: /* back before it is missed */
		crash_one(sim, &sim->servers[a], 40);
		return;
	case 6: /* from each other alone */
		sim->is_cut[a][b] = sim->is_cut[b][a] = a != b;
		sim_set(sim, EVENT_HEAL, sim_below(sim, 2500));
		return;
	case 7:
		if (leader == NULL)
			return;
		sim->is_cut[a][leader->id] = a != leader->id;
		sim->is_cut[leader->id][a] = a != leader->id;
		sim_set(sim, EVENT_HEAL, sim_below(sim, 2500));
		crash_one(sim, &sim->servers[b], 40);
		return;
	case 8:
		if (leader != NULL)
			a = leader->id;
		sim->servers[a].stopped_until_ms =
		    sim->now_ms + sim_below(sim, 1500);
		return;
	case 2:
		cut_in_two(sim);
		sim_set(sim, EVENT_HEAL, sim_below(sim, 2500));
		return;
	case 3: /* one way only */
		sim->is_cut[a][b] = a != b;
		sim_set(sim, EVENT_HEAL, sim_below(sim, 2500));
		return;
	case 4:
		if (leader != NULL)
			transfer(sim, leader);
		return;
	case 5:
		if (leader != NULL) {
			cut_off(sim, leader->id);
			sim_set(sim, EVENT_HEAL, sim_below(sim, 2500));
		}
		return;
	default:
		if (!sim_chance(sim, 0.2))
			return;
		for (size_t i = 1; i <= sim->count; i++)
			crash_one(sim, &sim->servers[i], 800);
		return;
	}
}

void
sim_fault(struct sim *sim)
{
	if (!sim->has_faults)
		return;
	if (sim->now_ms < sim->calm_until_ms) {
		sim_set(sim, EVENT_FAULT, sim->calm_until_ms - sim->now_ms);
		return;
	}
	sim_set(sim, EVENT_FAULT, 50 + sim_below(sim, 900));
	check_put_back(sim);
	go_wrong(sim);
}

void
sim_end_faults(struct sim *sim)
{
	sim->has_faults = false;
	start_all(sim);
}

#include "tests/support/restore/past.h"

#include <inttypes.h>
#include <stdio.h>

#define BEGIN_MS UINT64_C(1800000000000)
#define BLOCK_SLOTS (KEY_SLOTS / PAST_BLOCKS)
#define KEY_COUNT 1000
#define OVERDUE_MS 200000 /* no upload is expected after that */
#define LONG_PAUSE_S (8 * 24 * 3600)

static bool
happens(struct past *past, unsigned one_in)
{
	return rng_below(&past->rng, one_in) == 0;
}

/* Archives lag by up to two seconds. Every event has a second of its own. */
static void
pass_time(struct past *past, uint64_t seconds)
{
	past->now_ms += (seconds + 3) * 1000;
	for (size_t i = 0; i < past->node_count; i++) {
		struct past_node *node = &past->nodes[i];

		if (!node->is_running)
			continue;
		node->archived_ms =
		    past->now_ms - rng_below(&past->rng, 3) * 1000;
		if (!past->is_idle)
			node->written_ms = node->archived_ms - 1;
	}
}

static void
back_up(struct past *past, const struct past_node *node)
{
	if (!node->is_running || !node->uploads)
		return;
	pass_time(past, 0);
	past->backups[past->backup_count++] = (struct past_backup){.node = node,
	    .made_ms = past->now_ms,
	    .is_incomplete = happens(past, 12)};
	pass_time(past, 0);
}

static void
start(struct past *past, struct past_node node)
{
	struct past_node *added = &past->nodes[past->node_count++];

	pass_time(past, 0);
	node.begin_ms = node.archived_ms = past->now_ms;
	node.gap_ms = node.written_ms = 0;
	node.is_running = true;
	*added = node;
	/* A node may be lost before its first backup. */
	if (!happens(past, 10))
		back_up(past, added);
}

static void
start_shard(struct past *past, unsigned shard, bool uploads)
{
	uint64_t instance = ++past->last_id;

	for (unsigned i = 0; i < past->member_count; i++)
		start(past,
		    (struct past_node){.shard = shard,
			.member = i,
			.has_joined = shard != 0,
			.has_archive = past->has_archives,
			.store = ++past->last_id,
			.instance = instance,
			.key_count = KEY_COUNT,
			.uploads = uploads});
}

static void
lose_instance(struct past *past, uint64_t instance)
{
	for (size_t i = 0; i < past->node_count; i++)
		if (past->nodes[i].instance == instance)
			past->nodes[i].is_running = false;
}

static void
lose_line(struct past *past, unsigned line)
{
	for (size_t i = 0; i < past->node_count; i++)
		if (past->nodes[i].line == line)
			past->nodes[i].is_running = false;
}

static void
replace(struct past *past, const struct past_node *lost)
{
	struct past_node empty = *lost;

	lose_instance(past, lost->instance);
	empty.line = past->line_count++;
	empty.has_joined = false;
	empty.store = ++past->last_id;
	empty.instance = ++past->last_id;
	empty.key_count = happens(past, 2) ? 0 : KEY_COUNT / 2;
	start(past, empty);
}

/*
 * A drill restores a single store, or all shards, into the same places. It may
 * have its source's name. Its shards are a clone, or have run `rejoin --all`.
 */
static void
copy(struct past *past, const struct past_node *source)
{
	unsigned line = past->line_count++;
	size_t count = past->node_count;
	bool has_shard[PAST_SHARDS_MAX + 1] = {0};
	bool has_archive = past->shard_count > 0 || happens(past, 2);
	bool shares_host = happens(past, 2) && !past->is_of_old_release;
	bool is_clone = happens(past, 2);
	/* `rejoin --all` uses the time. Drills are hours apart. */
	unsigned epoch_base = line * 3600;

	/* Production may have stopped uploading, or may be down. */
	if (happens(past, 2))
		lose_line(past, source->line);
	for (size_t i = 0; i < count; i++) {
		struct past_node node = past->nodes[i];

		if (node.line != source->line || has_shard[node.shard])
			continue;
		has_shard[node.shard] = true;
		node.line = line;
		if (is_clone)
			node.deployment = line;
		else
			node.epoch_base = epoch_base;
		node.has_archive = has_archive;
		node.host = shares_host ? node.host : line;
		node.instance = ++past->last_id;
		start(past, node);
	}
}

/* The node begins a timeline. After a rollback, it lacks its last writes. */
static void
begin_timeline(struct past *past, struct past_node *node)
{
	struct past_node next = *node;

	if (!node->has_archive || past->member_count > 1 ||
	    past->shard_count > 0)
		return;
	node->is_running = false;
	if (happens(past, 2))
		next.line = past->line_count++;
	start(past, next);
}

/*
 * Restores a running node's store on its host, after the loss of all nodes. The
 * target shows the same as after a drill.
 */
static void
recover(struct past *past, const struct past_node *lost)
{
	struct past_node next = *lost;

	if (past->shard_count > 0)
		return;
	lose_instance(past, lost->instance);
	next.instance = ++past->last_id;
	next.line = past->line_count++;
	start(past, next);
}

static unsigned
count_shards(const struct past *past)
{
	unsigned count = 0;

	for (size_t i = 0; i < past->node_count; i++)
		if (past->nodes[i].shard > count)
			count = past->nodes[i].shard;
	return count;
}

static bool
is_serving(const struct past *past, unsigned shard)
{
	for (size_t i = 0; i < past->node_count; i++)
		if (past->nodes[i].shard == shard && past->nodes[i].is_running)
			return true;
	return false;
}

static void
move_block(struct past *past)
{
	unsigned count = count_shards(past);
	struct past_move move = {
	    .block = (unsigned)rng_below(&past->rng, PAST_BLOCKS)};

	if (count == 0 || past->line_count > 1)
		return;
	if (count < PAST_SHARDS_MAX && happens(past, 4))
		start_shard(past, ++count, !happens(past, 3));
	move.source = past_owner(past, move.block, past->now_ms);
	move.target = 1 + (unsigned)rng_below(&past->rng, count);
	if (move.source == move.target || !is_serving(past, move.source) ||
	    !is_serving(past, move.target))
		return;
	for (int step = MOVE_BEGUN; step <= MOVE_PURGED; step++) {
		move.step_ms[step] = past->now_ms + 500;
		pass_time(past, rng_below(&past->rng, 20));
	}
	past->moves[past->move_count++] = move;
}

static void
add_event(struct past *past)
{
	struct past_node *node =
	    &past->nodes[rng_below(&past->rng, past->node_count)];
	uint64_t roll = rng_below(&past->rng, 100);

	pass_time(past, roll == 99 ? LONG_PAUSE_S : rng_below(&past->rng, 60));
	if (roll < 4)
		copy(past, node);
	else if (!node->is_running)
		return;
	else if (roll < 7)
		replace(past, node);
	else if (roll < 11)
		node->is_running = false;
	else if (roll < 13)
		begin_timeline(past, node);
	else if (roll < 16)
		recover(past, node);
	else if (roll < 21 && node->gap_ms == 0)
		node->gap_ms = node->archived_ms - 500;
	else if (roll < 40)
		move_block(past);
	else
		back_up(past, node);
}

void
past_generate(struct past *past, uint64_t seed)
{
	*past = (struct past){.rng = rng_seeded(seed),
	    .line_count = 1,
	    .begin_ms = BEGIN_MS,
	    .now_ms = BEGIN_MS};
	past->shard_count = happens(past, 2) ? 0 : 2 + happens(past, 2);
	past->member_count = happens(past, 3) ? PAST_MEMBERS_MAX : 1;
	past->has_archives = past->shard_count > 0 || !happens(past, 3);
	past->is_of_old_release = past->shard_count > 0 && happens(past, 4);
	for (unsigned n = past->shard_count > 0; n <= past->shard_count; n++)
		start_shard(past, n, true);
	for (uint64_t n = rng_below(&past->rng, PAST_EVENTS); n > 0; n--)
		add_event(past);
	past->is_idle = happens(past, 2);
	pass_time(past, 0);
	past->now_ms += OVERDUE_MS;
}

void
past_print(const struct past *past)
{
	printf("%s archives, %s provenance; ! is incomplete, - is pruned\n",
	    past->has_archives ? "with" : "without",
	    past->is_of_old_release ? "without" : "with");
	for (size_t i = 0; i < past->node_count; i++) {
		const struct past_node *node = &past->nodes[i];

		printf("line %u%s shard %u host %u member %u store %" PRIu64
		       " instance %" PRIu64 " keys %" PRIu64 ": %" PRIu64
		       " to %" PRIu64 ", gap %" PRIu64 ", backups",
		    node->line, node->has_archive ? "" : " unarchived",
		    node->shard, node->host, node->member, node->store,
		    node->instance, node->key_count, node->begin_ms - BEGIN_MS,
		    node->archived_ms - BEGIN_MS,
		    node->gap_ms > 0 ? node->gap_ms - BEGIN_MS : 0);
		for (size_t k = 0; k < past->backup_count; k++)
			if (past->backups[k].node == node)
				printf(" %" PRIu64 "%s%s",
				    past->backups[k].made_ms - BEGIN_MS,
				    past->backups[k].is_incomplete ? "!" : "",
				    past->backups[k].is_pruned ? "-" : "");
		printf("\n");
	}
	for (size_t i = 0; i < past->move_count; i++)
		printf("block %u from %u to %u at %" PRIu64 "\n",
		    past->moves[i].block, past->moves[i].source,
		    past->moves[i].target,
		    past->moves[i].step_ms[MOVE_ACQUIRED] - BEGIN_MS);
}

unsigned
past_owner(const struct past *past, unsigned block, uint64_t time_ms)
{
	unsigned owner = 1 + block % past->shard_count;

	for (size_t i = 0; i < past->move_count; i++)
		if (past->moves[i].block == block &&
		    past->moves[i].step_ms[MOVE_ACQUIRED] < time_ms)
			owner = past->moves[i].target;
	return owner;
}

/* Applies the steps of a move that precede the time. */
static void
apply_move(const struct past_move *move, uint64_t epoch, uint64_t time_ms,
    struct slot_range *range, struct slot_table *table)
{
	static const enum slot_state at_source[] = {
	    SLOTS_EXPORTING, SLOTS_RELEASED, SLOTS_RELEASED, SLOTS_ABSENT};
	static const enum slot_state at_target[] = {
	    SLOTS_IMPORTING, SLOTS_IMPORTED, SLOTS_SERVED, SLOTS_SERVED};

	for (int step = MOVE_BEGUN;
	     step <= MOVE_PURGED && move->step_ms[step] < time_ms; step++) {
		if (table->shard == move->target) {
			range->state = at_target[step];
			range->epoch = epoch + 1;
		} else if (table->shard == move->source) {
			range->state = at_source[step];
			table->successor =
			    range->state == SLOTS_RELEASED ? move->target : 0;
		}
	}
}

struct slot_table *
past_table(
    const struct past *past, const struct past_node *node, uint64_t time_ms)
{
	const uint8_t deployment[DEPLOYMENT_ID_BYTES] = {
	    1, (uint8_t)node->deployment};
	struct slot_range ranges[PAST_BLOCKS];
	uint64_t epochs[PAST_BLOCKS];
	struct slot_table *table;

	if (!node->has_joined)
		return NULL;
	table = slot_table_create(deployment, node->shard, node->instance);
	for (unsigned i = 0; i < PAST_BLOCKS; i++) {
		epochs[i] = 1;
		ranges[i] = (struct slot_range){(uint16_t)(i * BLOCK_SLOTS),
		    (uint16_t)((i + 1) * BLOCK_SLOTS - 1),
		    past_owner(past, i, 0) == node->shard ? SLOTS_SERVED
							  : SLOTS_ABSENT,
		    1};
	}
	for (size_t i = 0; i < past->move_count; i++)
		apply_move(&past->moves[i], epochs[past->moves[i].block]++,
		    time_ms, &ranges[past->moves[i].block], table);
	for (unsigned i = 0; i < PAST_BLOCKS; i++) {
		ranges[i].epoch += node->epoch_base;
		if (ranges[i].state != SLOTS_ABSENT)
			slot_table_set(table, &ranges[i]);
	}
	return table;
}

uint64_t
past_reach_ms(const struct past_backup *backup)
{
	const struct past_node *node = backup->node;

	return node->gap_ms > backup->made_ms ? node->gap_ms
					      : node->archived_ms;
}

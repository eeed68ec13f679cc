/*
 * Encodes the commit of a set of scripts: checks of the ranges and keys that it
 * has read, and its writes in one of three ways.
 *
 *   final values  One command for each key. This is the cheapest way, but works
 *                 only for strings and inline collections, and loses the events
 *                 of the commands.
 *   replay        The logged commands (overlay_log.c). Used for large
 *                 collections, and while keyspace events are enabled.
 *   merged        A replay in which the commands of the busiest keys are
 *                 replaced by their net changes (net_change.h). Used if a
 *                 replay would exceed a batch, or would delay other writers.
 */
#include "common/base/arithmetic.h"
#include "common/engine/command/growth.h"
#include "common/engine/types/field_change.h"
#include "common/protocols/workers/script_batch.h"
#include "workers/script/mutation_writer.h"
#include "workers/script/net_change.h"
#include "workers/script/overlay_private.h"

/*
 * The most that a replay may cost. The rest of a batch's limits is a margin,
 * because the store lays out new collections differently.
 */
#define REPLAY_BYTES_MAX ((uint64_t)BATCH_EXPANSION_BYTES_MAX / 4 * 3)

/*
 * If the store would charge a commit more, even the keys that one command has
 * written are merged, because their rebuilds can be staged.
 */
#define CHARGED_BYTES_MAX (BATCH_EXPANSION_BYTES_MAX - (512u << 10))

/* About the most that the store charges for rebuilds that are not staged. */
#define UNSTAGED_BYTES_MAX (8u << 20)

/* A larger replay is merged unless the commands themselves are wanted. */
#define QUICK_REPLAY_BYTES_MAX (16u << 20)
#define QUICK_REPLAY_ENTRIES_MAX 4096u

/* A MULTI without keyspace events is replayed up to this size of the log. */
#define KEPT_COMMANDS_BYTES_MAX (256u << 10)

/* The collections of a commit that are rebuilt although they have a delta. */
#define REBUILD_BYTES_MAX ((uint64_t)BATCH_BYTES_MAX / 4 * 3)

/* Which keys one pass of merging considers. */
struct merge_rule {
	uint64_t replay_bytes_min;
	unsigned
	    group_count_min; /* if the key is left with a large collection */
	/* A merged string is inline, so its next edit rewrites it again. */
	bool counts_next_edit;
};

static const struct merge_rule busy_keys = {64u << 10, 16, true};
static const struct merge_rule repeated_keys = {0, 2, false};
static const struct merge_rule all_keys = {0, 1, false};

struct commit {
	struct overlay *overlay;
	uint32_t set;
	struct batch_builder *out;
	uint32_t dirty_count; /* of keys and parts */
	uint64_t replay_bytes; /* of the keys that are not merged */
	uint64_t rebuild_bytes; /* of those that are */
	uint64_t rewritten_bytes; /* by all keys, except for their rebuilds */
	bool has_changes; /* or another reason to commit */
	bool has_large;
	bool uses_field_deadlines;
	bool has_merged_keys;
	bool has_whole_value; /* among the net changes */
};

static enum status
refuse_size(struct error *err)
{
	return error_set(err, STATUS_INVALID, OVERLAY_ERROR_BATCH);
}

/* A scan sees the carried keys without using them. */
static bool
scans_carried_keys(const struct commit *commit)
{
	return commit->overlay->place > 0 && commit->set == 0 &&
	    buffer_size(&commit->overlay->ranges_read.list) > 0;
}

static void
summarize(struct commit *commit)
{
	const struct overlay *overlay = commit->overlay;
	const struct overlay_key *key = overlay_first_key(overlay, commit->set);

	commit->has_changes =
	    overlay->range_count > 0 || scans_carried_keys(commit);
	for (; key != NULL; key = overlay_next_key(overlay, key)) {
		/* The check makes the frontend expire it: write_fence.h. */
		commit->has_changes |=
		    key->has_held_expiry || key->uses_field_deadlines;
		commit->uses_field_deadlines |= key->uses_field_deadlines;
		/* Even a read is valid only if that key's commit succeeds. */
		commit->has_changes |= key->is_carried;
		if (!key->is_dirty)
			continue;
		commit->dirty_count++;
		commit->replay_bytes += key->replay_bytes;
		commit->rewritten_bytes += key->rewritten_bytes;
		commit->has_changes |= overlay_key_is_changed(key);
		commit->has_large |= key->is_large;
	}
}

/* Returns the command that checks that the key is as in the snapshot. */
static struct command
check_of(const struct overlay_key *key)
{
	struct command command = {.op = COMMAND_CHECK,
	    .database = (uint8_t)key->database,
	    .key = key->name};

	if (key->is_checked) {
		command.flags = command_if_unchanged(key->sequence);
		command.sequence = key->sequence;
	} else if (key->may_expire) {
		command.flags = COMMAND_IF_PRESENT;
	}
	return command;
}

/* Depends on the key's writer, unless `last` is that already. */
static bool
add_dependency(
    const struct commit *commit, const struct overlay_key *key, uint32_t *last)
{
	struct buffer name = {0};
	struct command command;
	bool has_room;

	if (!key->is_carried || overlay_key_is_part(key) ||
	    key->writer == *last)
		return true;
	*last = key->writer;
	command = script_dependency_encode(key->writer, &name);
	has_room = batch_builder_add(commit->out, &command);
	buffer_deinit(&name);
	return has_room;
}

/*
 * An import may hold the deadlines that a script has copied or compared, and
 * only a replay would show that use to the frontend. So the commit compares the
 * key's own deadline, with no effect. The frontend then restores all deadlines
 * of the key (write_fence.h), which fails its check, and the script runs again.
 */
static bool
add_deadline_uses(const struct commit *commit)
{
	const struct overlay *overlay = commit->overlay;
	const struct overlay_key *key = overlay_first_key(overlay, commit->set);

	for (; key != NULL; key = overlay_next_key(overlay, key)) {
		const struct command never_greater = {.op = COMMAND_EXPIRE,
		    .flags =
			COMMAND_EXPIRY_ABSOLUTE | COMMAND_EXPIRE_IF_GREATER,
		    .database = (uint8_t)key->database,
		    .key = key->name,
		    .expiry_ms = 1};

		if (key->uses_field_deadlines &&
		    !batch_builder_add(commit->out, &never_greater))
			return false;
	}
	return true;
}

/* Adds the conditions on earlier sets, on ranges and on held deadlines. */
static bool
add_preconditions(const struct commit *commit)
{
	const struct overlay *overlay = commit->overlay;
	const struct overlay_key *key = overlay_first_key(overlay, commit->set);
	uint32_t last = NO_INDEX;
	bool has_room = true;

	if (scans_carried_keys(commit))
		for (uint32_t i = 0; i < overlay->count && has_room; i++)
			has_room =
			    add_dependency(commit, &overlay->keys[i], &last);
	else if (overlay->place > 0)
		for (; key != NULL && has_room;
		     key = overlay_next_key(overlay, key))
			has_room = add_dependency(commit, key, &last);
	return has_room &&
	    overlay_ranges_add_checks(overlay, commit->set, commit->out) &&
	    (!commit->uses_field_deadlines || add_deadline_uses(commit));
}

static bool
add_checks(const struct commit *commit)
{
	const struct overlay *overlay = commit->overlay;
	const struct overlay_key *key = overlay_first_key(overlay, commit->set);

	for (; key != NULL; key = overlay_next_key(overlay, key)) {
		const struct command check = check_of(key);

		if (check.flags != 0 && !batch_builder_add(commit->out, &check))
			return false;
	}
	return true;
}

static bool
add_ranges(const struct commit *commit)
{
	for (uint32_t i = 0; i < commit->overlay->range_count; i++)
		if (!batch_builder_add(
			commit->out, &commit->overlay->ranges[i]))
			return false;
	return true;
}

/* Final values */

static enum status
commit_values(const struct commit *commit, struct error *err)
{
	const struct overlay *overlay = commit->overlay;
	const struct overlay_key *key = overlay_first_key(overlay, commit->set);
	/* A write carries its own check, unless a flush must come between. */
	bool has_ranges = overlay->range_count > 0;

	if (!commit->has_changes)
		return STATUS_OK;
	if (!add_preconditions(commit) ||
	    (has_ranges && !(add_checks(commit) && add_ranges(commit))))
		return refuse_size(err);
	for (; key != NULL; key = overlay_next_key(overlay, key)) {
		struct command command = check_of(key);
		bool has_room = true;

		if (has_ranges)
			command = (struct command){
			    .database = command.database, .key = command.key};
		if (overlay_key_is_changed(key))
			has_room =
			    net_change_add_value(key, command, commit->out);
		else if (command.flags != 0)
			has_room = batch_builder_add(commit->out, &command);
		if (!has_room)
			return refuse_size(err);
	}
	batch_builder_end_group(commit->out);
	return STATUS_OK;
}

/* Choosing the keys to merge */

static bool
is_written_key(const struct overlay_key *key)
{
	return key->is_dirty && !overlay_key_is_part(key);
}

static uint64_t
rebuild_room(const struct commit *commit)
{
	return u64_excess(REBUILD_BYTES_MAX, commit->rebuild_bytes);
}

/* The costs of keys that are merged together or not at all. */
struct candidate {
	uint64_t replay_bytes;
	uint64_t rewritten_bytes; /* by the replay */
	uint64_t net_bytes;
	uint64_t rebuild_bytes;
	uint64_t chunked_bytes; /* of values with chunks */
	unsigned group_count;
	bool has_large;
};

static enum status
add_to_candidate(const struct commit *commit, const struct overlay_key *key,
    struct candidate *candidate, struct error *err)
{
	struct net_change change;
	enum status status = net_change_plan(
	    commit->overlay, key, rebuild_room(commit), &change, err);

	candidate->replay_bytes += key->replay_bytes;
	candidate->rewritten_bytes += key->rewritten_bytes;
	candidate->net_bytes += change.cost_bytes;
	if (change.form == NET_REBUILD)
		candidate->rebuild_bytes += change.cost_bytes;
	if (key->is_large && value_type_is_bytes(key->type))
		candidate->chunked_bytes += change.cost_bytes;
	if (key->group_count > candidate->group_count)
		candidate->group_count = key->group_count;
	candidate->has_large |= change.form != NET_VALUE;
	net_change_deinit(&change);
	return status;
}

/* Returns true, and accounts for it, if the candidate is to be merged. */
static bool
accept_candidate(struct commit *commit, const struct merge_rule *rule,
    const struct candidate *candidate)
{
	uint64_t net_bytes = candidate->net_bytes +
	    (rule->counts_next_edit ? candidate->chunked_bytes : 0);

	if (candidate->replay_bytes < rule->replay_bytes_min ||
	    net_bytes >= candidate->replay_bytes ||
	    commit->rebuild_bytes + candidate->rebuild_bytes >
		BATCH_BYTES_MAX ||
	    (candidate->has_large &&
		candidate->group_count < rule->group_count_min))
		return false;
	commit->replay_bytes -= candidate->replay_bytes;
	commit->rebuild_bytes += candidate->rebuild_bytes;
	commit->rewritten_bytes -= candidate->rewritten_bytes;
	commit->rewritten_bytes +=
	    candidate->net_bytes - candidate->rebuild_bytes;
	commit->has_merged_keys = true;
	return true;
}

/*
 * A replayed LMOVE or RENAME needs the history of both its keys. So all linked
 * keys are one candidate.
 */
static enum status
merge_keys(
    struct commit *commit, const struct merge_rule *rule, struct error *err)
{
	const struct overlay *overlay = commit->overlay;
	struct overlay_key *key = overlay_first_key(overlay, commit->set);
	struct candidate linked = {0};

	for (; key != NULL; key = overlay_next_key(overlay, key)) {
		struct candidate alone = {0};

		if (!is_written_key(key) || key->is_merged ||
		    (!key->is_linked &&
			key->replay_bytes < rule->replay_bytes_min))
			continue;
		if (add_to_candidate(commit, key,
			key->is_linked ? &linked : &alone, err) != STATUS_OK)
			return err->code;
		key->is_merged =
		    !key->is_linked && accept_candidate(commit, rule, &alone);
	}
	if (!accept_candidate(commit, rule, &linked))
		return STATUS_OK;
	for (key = overlay_first_key(overlay, commit->set); key != NULL;
	     key = overlay_next_key(overlay, key))
		key->is_merged |= key->is_linked;
	return STATUS_OK;
}

/* Estimates what counts towards the store's BATCH_EXPANSION_BYTES_MAX. */
static uint64_t
charged_bytes(const struct commit *commit)
{
	/* A new sorted set costs up to four times its size. */
	return commit->rewritten_bytes +
	    u64_min(4 * commit->rebuild_bytes, UNSTAGED_BYTES_MAX);
}

/* Returns true if the store would surely refuse the commands that are left. */
static bool
rewrites_too_much(const struct commit *commit)
{
	const struct overlay *overlay = commit->overlay;
	uint64_t other_costs = buffer_size(&overlay->log) +
	    (overlay->sequence - OVERLAY_SEQUENCE_MIN) * COMMAND_COST_BYTES;

	return commit->replay_bytes > other_costs + BATCH_EXPANSION_BYTES_MAX;
}

static enum status
choose_merged_keys(struct commit *commit, struct error *err)
{
	const struct overlay *overlay = commit->overlay;
	/* Events and the admission on a short disk depend on the commands. */
	bool may_merge = !overlay->has_events && !overlay->is_disk_short;
	bool is_slow = commit->replay_bytes > QUICK_REPLAY_BYTES_MAX ||
	    commit->dirty_count > QUICK_REPLAY_ENTRIES_MAX;

	if ((commit->replay_bytes > REPLAY_BYTES_MAX ||
		(may_merge && is_slow)) &&
	    merge_keys(commit, &busy_keys, err) != STATUS_OK)
		return err->code;
	if (commit->replay_bytes > REPLAY_BYTES_MAX &&
	    merge_keys(commit, &repeated_keys, err) != STATUS_OK)
		return err->code;
	if (charged_bytes(commit) > CHARGED_BYTES_MAX &&
	    merge_keys(commit, &all_keys, err) != STATUS_OK)
		return err->code;
	if (rewrites_too_much(commit))
		return error_set(err, STATUS_INVALID,
		    "the writes rewrite over %u MiB of stored collections; "
		    "split "
		    "them over several scripts or transactions",
		    BATCH_EXPANSION_BYTES_MAX >> 20);
	return STATUS_OK;
}

/* Replay */

static enum status
add_net_changes(struct commit *commit, struct error *err)
{
	struct overlay *overlay = commit->overlay;
	const struct overlay_key *key = overlay_first_key(overlay, commit->set);
	enum status status = STATUS_OK;

	commit->rebuild_bytes = 0;
	for (; key != NULL && status == STATUS_OK;
	     key = overlay_next_key(overlay, key)) {
		struct net_change change;

		if (!is_written_key(key) ||
		    !(key->is_merged || overlay->is_log_dropped))
			continue;
		status = net_change_plan(
		    overlay, key, rebuild_room(commit), &change, err);
		if (status == STATUS_OK)
			status = net_change_add(&change, commit->out, err);
		if (change.form == NET_REBUILD)
			commit->rebuild_bytes += change.cost_bytes;
		commit->has_whole_value |=
		    change.form != NET_DELTA && key->is_present;
		net_change_deinit(&change);
	}
	return status;
}

/*
 * The commands must find the hash fields that were live when the scripts ran.
 * Otherwise a replayed HINCRBY could recreate a field without its deadline.
 */
static bool
add_field_clock(const struct commit *commit)
{
	const struct overlay *overlay = commit->overlay;
	const struct overlay_key *key = overlay_first_key(overlay, commit->set);
	struct mutation_writer writer;
	struct buffer mutation = {0};

	/* The command ignores its key, but a frontend refuses system keys. */
	while (key != NULL && key->database >= SYSTEM_DATABASE)
		key = overlay_next_key(overlay, key);
	if (!overlay->has_field_deadlines || key == NULL)
		return true;
	field_change_begin(&mutation,
	    &(struct field_change){.op = ELEMENTS_FIELD_CLOCK,
		.flags = FIELD_ABSOLUTE,
		.time_ms = overlay->now_ms});
	mutation_writer_init(
	    &writer, (uint8_t)key->database, key->name, commit->out);
	mutation_writer_add_whole(&writer, buffer_slice(&mutation));
	buffer_deinit(&mutation);
	return mutation_writer_finish(&writer);
}

/* The net change of many removals may be all that they leave of a value. */
static bool
add_removal_marker(const struct commit *commit)
{
	const struct overlay *overlay = commit->overlay;
	const struct command marker = growth_removal_marker();

	return !overlay->is_disk_short || overlay->has_additions ||
	    !commit->has_whole_value || batch_builder_add(commit->out, &marker);
}

static enum status
commit_commands(struct commit *commit, struct error *err)
{
	struct overlay *overlay = commit->overlay;
	bool has_log = !overlay->is_log_dropped;

	if (has_log && choose_merged_keys(commit, err) != STATUS_OK)
		return err->code;
	if (!add_preconditions(commit) || !add_checks(commit) ||
	    !add_field_clock(commit) ||
	    !(has_log ? overlay_log_replay(overlay, commit->set,
			    commit->has_merged_keys, commit->out)
		      : add_ranges(commit)))
		return refuse_size(err);
	if ((commit->has_merged_keys || !has_log) &&
	    add_net_changes(commit, err) != STATUS_OK)
		return err->code;
	if (!add_removal_marker(commit))
		return refuse_size(err);
	if (commit->out->end.command_count > 0)
		batch_builder_end_group(commit->out);
	return STATUS_OK;
}

static enum growth
growth_of(const struct commit *commit)
{
	return growth_of_commands(
	    batch_builder_since(commit->out, &(struct batch_mark){0}),
	    commit->overlay->now_ms);
}

/*
 * A short disk admits writes that only delete, or that drain a queue. The final
 * value after an LPOP is a new list, which counts as growth. But commands may
 * add what later ones delete, and then only the final values are admitted.
 */
static enum status
commit_to_short_disk(struct commit *commit, struct error *err)
{
	const struct batch_mark start = {0};
	bool only_deletes;

	if (commit_values(commit, err) != STATUS_OK)
		return err->code;
	only_deletes = growth_of(commit) <= GROWTH_NONE;
	if (only_deletes && !commit->overlay->has_events)
		return STATUS_OK;
	batch_builder_rewind(commit->out, &start);
	if (commit_commands(commit, err) != STATUS_OK)
		return err->code;
	if (!only_deletes || growth_of(commit) <= GROWTH_NONE)
		return STATUS_OK;
	batch_builder_rewind(commit->out, &start);
	return commit_values(commit, err);
}

static bool
wants_commands(const struct commit *commit)
{
	const struct overlay *overlay = commit->overlay;

	return !overlay->is_log_dropped &&
	    (overlay->has_events ||
		(overlay->keeps_commands[commit->set] &&
		    buffer_size(&overlay->log) <= KEPT_COMMANDS_BYTES_MAX));
}

enum status
overlay_commit(struct overlay *overlay, uint32_t set, struct batch_builder *out,
    struct error *err)
{
	struct commit commit = {.overlay = overlay, .set = set, .out = out};

	summarize(&commit);
	if (!commit.has_changes &&
	    !(overlay->has_events && commit.dirty_count > 0))
		return STATUS_OK;
	if (commit.has_large)
		return commit_commands(&commit, err);
	if (overlay->is_disk_short)
		return commit_to_short_disk(&commit, err);
	return wants_commands(&commit) ? commit_commands(&commit, err)
				       : commit_values(&commit, err);
}

/*
 * core_send - sends the messages of libraft as frames, and tracks how far each
 * follower was sent the leader's log.
 *
 * libraft says when a follower is due for something, and where it stands after
 * a refusal. From there on what goes is decided here: each entry once, as soon
 * as the link has room, however long the way is. libraft itself would begin
 * anew with all that is not acknowledged whenever a follower was not heard for
 * a heartbeat. What gets lost is noticed by the follower, which refuses what
 * comes behind it.
 *
 * A large entry has a way of its own, on which heartbeats, votes and reads do
 * not wait for it (core.h, send). What follows it takes the same way until it
 * is there, and heartbeats stand on what was sent before it.
 */
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/codec/append.h"
#include "common/codec/integer.h"
#include "replicator/core/core_private.h"
#include "replicator/core/frame.h"

/*
 * So much is held back until a vote is on disk, of what is small: a server
 * whose term has just begun has hardly more to say. The rest counts as lost.
 */
#define HELD_BYTES_MAX ((size_t)256 << 10)
#define HELD_HEAD_BYTES 16 /* receiver and size */

/*
 * So many full frames may wait for a link, or a single larger one. The others'
 * entries are in the log, and go when there is room.
 */
#define FRAMES_MAX 8

/* While more than this part of a frame waits, smaller ones may gather. */
#define FRAME_PARTS 16

#define PIECE_ENTRIES_MAX 1024

/* Entries for followers */

static struct follower *
follower_of(struct core *core, uint64_t id)
{
	struct follower *follower = core->followers;
	struct follower *last = follower + CONFIGURATION_SERVERS_MAX - 1;

	/* Those that have come and gone may share the last place. */
	while (follower != last && follower->id != id && follower->id != 0)
		follower++;
	if (follower->id != id)
		*follower = (struct follower){.id = id};
	return follower;
}

void
core_forget_followers(struct core *core)
{
	memset(core->followers, 0, sizeof(core->followers));
}

/* Makes libraft find out again what the follower has. */
static void
core_follower_lost(struct core *core, uint64_t id)
{
	follower_of(core, id)->sent.index = 0;
}

/* On its way to a follower there is something large, or what went behind it. */
static bool
has_large(struct core *core, struct follower *follower)
{
	if (follower->behind_index > core_match_index(core, follower->id))
		return true;
	follower->firm = follower->sent;
	return false;
}

/* What is said may follow from a vote that a crash would take back. */
static void
hold(struct core *core, uint64_t to, struct slice frame)
{
	if (buffer_size(&core->held) + frame.size > HELD_BYTES_MAX)
		return;
	u64_append(&core->held, to);
	u64_append(&core->held, frame.size);
	buffer_append_slice(&core->held, frame);
}

/* One frame; `is_behind`: in order with what is large (core.h, send). */
static void
core_send_frame(
    struct core *core, const struct message *message, bool is_behind)
{
	struct message stamped = *message;

	core_put_stamp(core, &stamped);
	buffer_clear(&core->frame, core->options.frame_bytes_max);
	frame_encode(&stamped, &core->frame);
	if (core->saving_count == 0)
		core->host.send(core->host.context, message->to,
		    buffer_slice(&core->frame), is_behind);
	else if (!is_behind)
		hold(core, message->to, buffer_slice(&core->frame));
}

/* Sends entries behind `at`; none: a heartbeat. */
static void
say(struct core *core, struct follower *follower, const struct log_point *at,
    struct log_entry *entries, size_t count, bool is_behind)
{
	struct message message = {
	    .from = core->options.id,
	    .to = follower->id,
	    .entries = entries,
	    .entry_count = count,
	    .raft = {.type = RAFT_APPEND_ENTRIES},
	};
	uint64_t commit = raft_commit_index(&core->raft);

	message.raft.append_entries = (struct raft_append_entries){
	    .term = core->raft.current_term,
	    .prev_log_index = at->index,
	    .prev_log_term = at->term,
	    .leader_commit = commit,
	};
	core_send_frame(core, &message, is_behind);
	if (!is_behind)
		follower->said_ms = core->now_ms;
	/* It knows as committed no more than what it surely has. */
	commit = u64_min(commit, at->index);
	follower->told_index = u64_max(follower->told_index, commit);
}

/* Whether a frame of `size` bytes behind `waiting` ones may have more. */
static bool
has_room(const struct core *core, size_t waiting, size_t size, size_t more)
{
	size_t frame_max = core->options.frame_bytes_max;

	return (size == 0 || size + more <= frame_max) &&
	    (waiting <= frame_max ||
		waiting + size + more <= FRAMES_MAX * frame_max);
}

/*
 * Up to where a follower is sent the log. Who has no vote gets what is
 * committed: if the leader were lost, and it alone had more, it would neither
 * stand nor vote for the others. They may need its vote, since it had one
 * before the last change, or has one by a change that it does not know.
 */
static uint64_t
last_index_for(const struct core *core, uint64_t id)
{
	return configuration_has_voter(core_configuration(core), id)
	    ? core->last_index
	    : core->commit_index;
}

/*
 * Takes entries from the log, from `index` to `last_index`: those that belong
 * in one frame behind `waiting` bytes. None: there is no room.
 */
static enum status
take_piece(struct core *core, uint64_t index, uint64_t last_index,
    size_t waiting, size_t *count, size_t *size, struct error *err)
{
	uint64_t left = last_index + 1 - index;
	size_t count_max = u64_min(left, PIECE_ENTRIES_MAX);
	struct log_entry *entries = core_scratch(core, count_max);

	CHECK(index >= core->first_index);
	*size = 0;
	for (*count = 0; *count < count_max; ++*count) {
		struct log_entry *entry = &entries[*count];

		if (core->host.entry(core->host.context, index + *count, entry,
			err) != STATUS_OK)
			return err->code;
		if (!has_room(core, waiting, *size, entry->data.size))
			break;
		*size += entry->data.size;
	}
	return STATUS_OK;
}

/*
 * A link that is behind gets few frames and not many. But only an answer has
 * the leader look again, and none is due where other messages fill the link.
 */
static bool
may_gather(struct core *core, const struct follower *follower, size_t waiting,
    size_t size)
{
	size_t least = core->options.frame_bytes_max / FRAME_PARTS;

	return waiting > least && size < least &&
	    follower->sent.index > core_match_index(core, follower->id);
}

/* What was not sent yet, as far as there is room; `has_sent` if any was. */
static enum status
advance(struct core *core, struct follower *follower, bool *has_sent,
    struct error *err)
{
	size_t waiting = core->host.waiting(core->host.context, follower->id);
	uint64_t last_index = last_index_for(core, follower->id);

	*has_sent = false;
	while (follower->sent.index < last_index &&
	    (!follower->is_probe ||
		follower->sent.index == follower->begin_index)) {
		struct log_point at = follower->sent;
		struct log_entry *entries;
		size_t count;
		size_t size;
		bool is_behind;

		if (take_piece(core, at.index + 1, last_index, waiting, &count,
			&size, err) != STATUS_OK)
			return err->code;
		if (count == 0 || may_gather(core, follower, waiting, size))
			return STATUS_OK;
		entries = core_scratch(core, count);
		is_behind = has_large(core, follower) ||
		    size > core->options.frame_bytes_max;
		follower->sent = (struct log_point){
		    at.index + count, entries[count - 1].term};
		if (is_behind)
			follower->behind_index = follower->sent.index;
		say(core, follower, &at, entries, count, is_behind);
		waiting += buffer_size(&core->frame);
		*has_sent = true;
	}
	return STATUS_OK;
}

/*
 * A heartbeat. While something large is on its way, another one goes behind it,
 * and is refused if that got lost.
 */
static void
beat(struct core *core, struct follower *follower, bool has_sent)
{
	bool is_behind = has_large(core, follower);

	say(core, follower, &follower->firm, NULL, 0, false);
	if (is_behind && !has_sent &&
	    core->host.waiting(core->host.context, follower->id) == 0)
		say(core, follower, &follower->sent, NULL, 0, true);
}

/* Whether libraft's message is to bring entries, and may. */
static enum status
may_begin(struct core *core, const struct raft_append_entries *append,
    uint64_t to, bool *out, struct error *err)
{
	struct log_entry entry;

	*out = append->n_entries > 0;
	/* Nothing large is sent to find out where it stands. */
	if (!*out || core_match_index(core, to) != 0)
		return STATUS_OK;
	if (core->host.entry(core->host.context, append->prev_log_index + 1,
		&entry, err) != STATUS_OK)
		return err->code;
	*out = entry.data.size <= core->options.frame_bytes_max;
	return STATUS_OK;
}

/* A follower is due, says libraft: for entries, or for a heartbeat. */
static enum status
core_send_entries(
    struct core *core, const struct raft_message *raft, struct error *err)
{
	const struct raft_append_entries *append = &raft->append_entries;
	struct follower *follower = follower_of(core, raft->server_id);
	struct log_point at = {append->prev_log_index, append->prev_log_term};
	bool has_sent;
	bool begins;

	if (follower->sent.index + 1 < core->first_index)
		follower->sent.index = 0;
	if (follower->sent.index == 0) {
		if (may_begin(core, append, follower->id, &begins, err) !=
		    STATUS_OK)
			return err->code;
		if (!begins) {
			say(core, follower, &at, NULL, 0, false);
			return STATUS_OK;
		}
		follower->sent = follower->firm = at;
		follower->behind_index = 0;
		follower->begin_ms = core->now_ms;
		follower->begin_index = at.index;
		follower->is_probe |= core_match_index(core, follower->id) == 0;
	}
	if (advance(core, follower, &has_sent, err) != STATUS_OK)
		return err->code;
	/* What was to bring entries, and could not, is a heartbeat at times. */
	if (core->now_ms >= follower->said_ms +
		(append->n_entries == 0 ? 1 : core->options.heartbeat_ms))
		beat(core, follower, has_sent);
	return STATUS_OK;
}

enum status
core_feed_follower(struct core *core, uint64_t id, struct error *err)
{
	struct follower *follower = follower_of(core, id);
	bool ignored;

	if (core->raft.state != RAFT_LEADER || follower->sent.index == 0 ||
	    follower->sent.index + 1 < core->first_index)
		return STATUS_OK;
	return advance(core, follower, &ignored, err);
}

enum status
core_feed_followers(struct core *core, struct error *err)
{
	for (size_t i = 0; i < CONFIGURATION_SERVERS_MAX; i++) {
		if (core->followers[i].id != 0 &&
		    core_feed_follower(core, core->followers[i].id, err) !=
			STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

enum status
core_feed_others(struct core *core, struct error *err)
{
	const struct configuration *members = core_configuration(core);

	for (size_t i = 0; i < members->count; i++) {
		if (members->servers[i].role == SERVER_STANDBY &&
		    core_feed_follower(core, members->servers[i].id, err) !=
			STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

/*
 * Each frame behind one that was lost is refused, and the first refusal has it
 * sent again: the others are no news.
 */
static bool
is_news(const struct core *core, const struct follower *follower,
    uint64_t rejected, uint32_t stamp)
{
	if (follower->sent.index == 0)
		return true;
	if (stamp != 0 &&
	    core->now_ms < follower->begin_ms + core_stamp_age_ms(core, stamp))
		return false;
	return !follower->is_probe || rejected == follower->begin_index ||
	    rejected == follower->sent.index;
}

void
core_take_result(struct core *core, struct message *message)
{
	struct raft_append_entries_result *result =
	    &message->raft.append_entries_result;
	struct follower *follower;

	if (message->raft.type != RAFT_APPEND_ENTRIES_RESULT ||
	    core->raft.state != RAFT_LEADER ||
	    result->term != core->raft.current_term)
		return;
	follower = follower_of(core, message->from);
	if (result->rejected == 0) {
		follower->is_probe &= follower->sent.index == 0;
	} else if (is_news(core, follower, result->rejected, message->stamp)) {
		follower->sent.index = 0;
		follower->is_probe = true;
	} else {
		result->rejected = 0;
		result->last_log_index = core_match_index(core, message->from);
	}
}

enum status
core_tell_commit(struct core *core, uint64_t id, struct error *err)
{
	uint64_t index = core_match_index(core, id);
	struct log_entry entry;
	struct log_point at;

	if (core->failure.code != STATUS_OK)
		return error_copy(err, &core->failure);
	index = u64_min(index, core->commit_index);
	if (id == core->options.id || index < core->first_index ||
	    index <= follower_of(core, id)->told_index)
		return STATUS_OK;
	if (core->host.entry(core->host.context, index, &entry, err) !=
	    STATUS_OK)
		return core_fail(core, err);
	/* A heartbeat behind what the follower surely has: never refused. */
	at = (struct log_point){index, entry.term};
	say(core, follower_of(core, id), &at, NULL, 0, false);
	return STATUS_OK;
}

/* Other messages */

enum status
core_save_vote(
    struct core *core, uint64_t term, uint64_t voted_for, struct error *err)
{
	core->saving_count++;
	return core->host.save_vote(core->host.context, term, voted_for, err);
}

void
core_saved(struct core *core)
{
	struct slice held = buffer_slice(&core->held);

	CHECK(core->saving_count > 0);
	if (--core->saving_count > 0)
		return;
	while (held.size > 0) {
		size_t size = (size_t)u64_load(held.data + 8);

		core->host.send(core->host.context, u64_load(held.data),
		    slice_of(held.data + HELD_HEAD_BYTES, size), false);
		held = slice_of(held.data + HELD_HEAD_BYTES + size,
		    held.size - HELD_HEAD_BYTES - size);
	}
	buffer_clear(&core->held, 0);
}

static void
send_snapshot(struct core *core, struct message *message)
{
	const struct raft_install_snapshot *install =
	    &message->raft.install_snapshot;
	struct buffer configuration = {0};

	CHECK(install->last_index == core->snapshot.index &&
	    install->last_term == core->snapshot.term);
	configuration_encode(&core->snapshot.configuration, &configuration);
	message->configuration = buffer_slice(&configuration);
	message->content = core->snapshot.content;
	core_send_frame(core, message, false);
	core_follower_lost(core, message->to);
	buffer_deinit(&configuration);
}

enum status
core_send(struct core *core, const struct raft_message *raft, bool is_stale,
    struct error *err)
{
	struct message message = {
	    .from = core->options.id,
	    .to = raft->server_id,
	    .raft = *raft,
	};

	if (core_has_guard(core, GUARD_STALE_RESULT))
		guard_stale_result(&message.raft, is_stale);
	if (core_has_guard(core, GUARD_PRE_VOTE_TERM))
		guard_pre_vote_term(&core->raft, &message.raft);
	if (core_has_guard(core, GUARD_CALL))
		guard_call(&message.raft, core->called_term);
	switch (raft->type) {
	case RAFT_APPEND_ENTRIES:
		return core_send_entries(core, raft, err);
	case RAFT_INSTALL_SNAPSHOT:
		send_snapshot(core, &message);
		return STATUS_OK;
	default:
		core_send_frame(core, &message, false);
		return STATUS_OK;
	}
}

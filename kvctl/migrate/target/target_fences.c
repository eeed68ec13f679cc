#include "kvctl/migrate/target/target_fences.h"

#include "common/protocols/binary/frame_format.h"
#include "kvctl/cli/advice.h"
#include "kvctl/migrate/target/node_fence.h"

static bool
has_mark(const struct import_target *target)
{
	return target->writer.mark.phase != IMPORT_NONE;
}

static struct fence
fence_of(const struct target_set *set, const struct import_target *target)
{
	return (struct fence){.kind = FENCE_IMPORT,
	    .flags = target->fence_flags,
	    .first_database = (uint8_t)target->first_database,
	    .last_database = (uint8_t)target->last_database,
	    .keys = {set->scope.keys.start, set->scope.keys.end},
	    .mark_key = has_mark(target)
		? slice_of_string(target->writer.mark_key)
		: SLICE_EMPTY};
}

/* Finds the node's fence of the same scope. Its kind is 0 if there is none. */
static enum status
find_fence(const struct target_set *set, struct import_target *target,
    struct fence *out, struct error *err)
{
	const struct fence own = fence_of(set, target);
	struct buffer list = {0};
	enum status status = node_fence_list(&target->writer.link, &list, err);
	struct slice rest = buffer_slice(&list);
	struct fence other;

	*out = (struct fence){0};
	while (fence_decode(&rest, &other))
		if (fence_has_same_scope(&own, &other))
			*out = (struct fence){
			    .kind = other.kind, .flags = other.flags};
	buffer_deinit(&list);
	return status;
}

enum status
target_fences_raise(struct target_set *set, bool is_cleared, struct error *err)
{
	FOR_EACH_TARGET(target, set) {
		struct fence fence;

		if (find_fence(set, target, &fence, err) != STATUS_OK)
			return err->code;
		target->is_fence_new |= fence.kind == 0;
		target->fence_flags =
		    fence.kind == FENCE_IMPORT ? fence.flags : 0;
		/* Release 0.7.0 has stored marks without a fence. */
		if (fence.kind != FENCE_IMPORT && has_mark(target))
			target->fence_flags |= FENCE_HAS_CLIENT_WRITES;
		if (is_cleared)
			target->fence_flags &=
			    (uint8_t)~FENCE_HAS_CLIENT_WRITES;
		if (set->owns_libraries)
			target->fence_flags |= FENCE_COVERS_LIBRARIES;
		fence = fence_of(set, target);
		if (node_fence_change(&target->writer.link,
			is_cleared ? FRAME_FENCE_RAISE : FRAME_FENCE_UPDATE,
			&fence, err) != STATUS_OK)
			return error_wrap(err,
			    "cannot make the target read-only for clients");
	}
	return STATUS_OK;
}

/* `if_unfenced` is the result for a target that has a mark, but no fence. */
static enum status
find_writes(
    struct target_set *set, bool if_unfenced, bool *out, struct error *err)
{
	*out = false;
	FOR_EACH_TARGET(target, set) {
		struct fence fence;

		if (!has_mark(target))
			continue;
		if (find_fence(set, target, &fence, err) != STATUS_OK)
			return err->code;
		*out |= fence.kind == FENCE_IMPORT
		    ? (fence.flags & FENCE_HAS_CLIENT_WRITES) != 0
		    : if_unfenced;
	}
	return STATUS_OK;
}

enum status
target_fences_find_writes(struct target_set *set, bool *out, struct error *err)
{
	return find_writes(set, true, out, err);
}

enum status
target_fences_check_resume(struct target_set *set, struct error *err)
{
	bool has_writes;

	if (find_writes(set, false, &has_writes, err) != STATUS_OK)
		return err->code;
	if (!has_writes)
		return STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    "cannot resume: clients may have written to the node, in a cutover "
	    "or under release 0.7.0; --replace makes it equal to the source "
	    "again, and %s keeps its keys",
	    ADVICE("import --finish"));
}

enum status
target_fences_forget_writes(struct target_set *set, struct error *err)
{
	FOR_EACH_TARGET(target, set)
		if ((target->fence_flags & FENCE_HAS_CLIENT_WRITES) != 0)
			return target_fences_raise(set, true, err);
	return STATUS_OK;
}

enum status
target_fences_open(struct target_set *set, uint64_t ms, struct error *err)
{
	FOR_EACH_TARGET(target, set) {
		struct fence fence = fence_of(set, target);

		fence.open_until_ms = ms;
		if (node_fence_change(&target->writer.link, FRAME_FENCE_UPDATE,
			&fence, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

static enum status
remove_fence(const struct target_set *set, struct import_target *target,
    struct error *err)
{
	const struct fence fence = fence_of(set, target);

	target->is_fence_new = false;
	return node_fence_change(
	    &target->writer.link, FRAME_FENCE_REMOVE, &fence, err);
}

enum status
target_fences_remove(struct target_set *set, struct error *err)
{
	FOR_EACH_TARGET(target, set)
		if (remove_fence(set, target, err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
}

void
target_fences_withdraw(struct target_set *set)
{
	struct error err;

	FOR_EACH_TARGET(target, set)
		if (has_mark(target))
			return;
	FOR_EACH_TARGET(target, set) {
		/* The node's failure may be what has ended the import. */
		target->writer.link.is_patient = false;
		if (target->is_fence_new &&
		    remove_fence(set, target, &err) != STATUS_OK &&
		    failover_is_passing(err.code))
			target->writer.link.report(
			    "the target may still refuse writes (%s); %s ends "
			    "that",
			    err.text, ADVICE("import --finish"));
	}
}

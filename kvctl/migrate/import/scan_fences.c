#include "kvctl/migrate/import/scan_fences.h"

#include "common/protocols/binary/frame_format.h"
#include "kvctl/migrate/target/node_fence.h"
#include "kvctl/migrate/target/target_set.h"

/* Appends the source's fences on one target, for fence_decode(). */
static enum status
list_own(const struct scan_fences *fences, struct node_link *link,
    struct buffer *out, struct error *err)
{
	struct buffer list = {0};
	enum status status = node_fence_list(link, &list, err);
	struct slice rest = buffer_slice(&list);
	struct fence fence;

	while (fence_decode(&rest, &fence))
		if (fence.kind == FENCE_SCAN &&
		    slice_equal(fence.mark_key, fences->pattern.mark_key))
			fence_encode(&fence, out);
	buffer_deinit(&list);
	return status;
}

static enum status
do_nothing(void *context, struct redis_client *client, struct error *err)
{
	return STATUS_OK;
}

/* The connection proves the user's right, and shows --finish a running scan. */
static enum status
prepare_target(
    struct scan_fences *fences, struct node_link *link, struct error *err)
{
	struct buffer own = {0};
	enum status status = list_own(fences, link, &own, err);

	fences->is_inherited |= buffer_size(&own) > 0;
	buffer_deinit(&own);
	return status == STATUS_OK ? node_link_run(link, do_nothing, NULL, err)
				   : status;
}

/* A store has few fences, so neighbouring databases share one. */
static enum status
fence_target(struct fence fence, struct import_target *target,
    const bool *is_target, struct error *err)
{
	for (unsigned i = target->first_database; i <= target->last_database;
	     i++) {
		if (!is_target[i])
			continue;
		fence.first_database = (uint8_t)i;
		while (i < target->last_database && is_target[i + 1])
			i++;
		fence.last_database = (uint8_t)i;
		if (node_fence_change(&target->writer.link, FRAME_FENCE_RAISE,
			&fence, err) != STATUS_OK)
			return error_wrap(err,
			    "cannot make the target read-only for clients");
	}
	return STATUS_OK;
}

enum status
scan_fences_raise(
    struct scan_fences *fences, const bool *is_target, struct error *err)
{
	FOR_EACH_TARGET(target, fences->targets)
		if (prepare_target(fences, &target->writer.link, err) !=
		    STATUS_OK)
			return err->code;
	fences->is_raised = true;
	FOR_EACH_TARGET(target, fences->targets)
		if (fence_target(fences->pattern, target, is_target, err) !=
		    STATUS_OK)
			return err->code;
	return STATUS_OK;
}

bool
scan_fences_exist(const struct scan_fences *fences)
{
	struct buffer own = {0};
	struct error ignored;
	bool exist;

	FOR_EACH_TARGET(target, fences->targets)
		(void)list_own(fences, &target->writer.link, &own, &ignored);
	exist = buffer_size(&own) > 0;
	buffer_deinit(&own);
	return exist;
}

static enum status
remove_own(
    const struct scan_fences *fences, struct node_link *link, struct error *err)
{
	struct buffer own = {0};
	enum status status = list_own(fences, link, &own, err);
	struct slice rest = buffer_slice(&own);
	struct fence fence;

	while (status == STATUS_OK && fence_decode(&rest, &fence))
		status =
		    node_fence_change(link, FRAME_FENCE_REMOVE, &fence, err);
	buffer_deinit(&own);
	return status;
}

enum status
scan_fences_remove(struct scan_fences *fences, struct error *err)
{
	FOR_EACH_TARGET(target, fences->targets)
		if (remove_own(fences, &target->writer.link, err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
}

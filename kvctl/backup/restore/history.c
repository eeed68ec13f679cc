#include "kvctl/backup/restore/history.h"

#include <string.h>

#include "common/base/arithmetic.h"

bool
history_is_same_store(const struct branch *a, const struct branch *b)
{
	return memcmp(a->store_id, b->store_id, STORE_ID_BYTES) == 0;
}

unsigned
history_shard(const struct branch *branch)
{
	return branch->shard != 0 ? branch->shard
				  : survey_url_shard(branch->place->url, NULL);
}

static bool
is_other_deployment(const struct branch *a, const struct branch *b)
{
	return a->shard != 0 && b->shard != 0 &&
	    memcmp(a->deployment_id, b->deployment_id, DEPLOYMENT_ID_BYTES) !=
	    0;
}

/* Returns true if both are beneath a "shard-N" of one folder. */
static bool
has_same_root(const struct branch *a, const struct branch *b)
{
	size_t a_size = 0;
	size_t b_size = 0;

	return survey_url_shard(a->place->url, &a_size) != 0 &&
	    survey_url_shard(b->place->url, &b_size) != 0 && a_size == b_size &&
	    memcmp(a->place->url, b->place->url, a_size) == 0;
}

bool
history_is_same_deployment(const struct branch *a, const struct branch *b)
{
	return a->shard != 0 && b->shard != 0 ? !is_other_deployment(a, b)
					      : has_same_root(a, b);
}

bool
history_is_same_folder(const struct branch *a, const struct branch *b)
{
	return a->place == b->place ||
	    (has_same_root(a, b) &&
		survey_url_shard(a->place->url, NULL) ==
		    survey_url_shard(b->place->url, NULL));
}

static bool
is_same_instance(const struct branch *a, const struct branch *b)
{
	return a == b ||
	    (a->instance_id != 0 && a->instance_id == b->instance_id);
}

/* Such a backup of 0.6.0 says nothing about the node that has made it. */
static bool
is_anonymous(const struct branch *branch)
{
	return !branch_has_archive(branch) && branch->instance_id == 0;
}

bool
history_is_shared(const struct branch *a, const struct branch *b)
{
	bool is_same_store = history_is_same_store(a, b);

	if (is_other_deployment(a, b))
		return false;
	/* A copy of a volume keeps the instance, but begins a timeline. */
	if (is_same_store && branch_has_archive(a) && branch_has_archive(b))
		return strcmp(a->timeline, b->timeline) == 0;
	return is_same_instance(a, b) ||
	    (is_same_store && a->place != b->place &&
		(is_anonymous(a) || is_anonymous(b)));
}

static bool
has_store(const struct branch_list *all, const struct branch *instance,
    const struct branch *store)
{
	if (instance->instance_id == 0)
		return history_is_same_store(instance, store);
	for (size_t i = 0; i < all->count; i++)
		if (is_same_instance(all->branches[i], instance) &&
		    history_is_same_store(all->branches[i], store))
			return true;
	return history_is_same_store(instance, store);
}

/* A restored cluster has the store of only one of its source's members. */
bool
history_is_related(const struct branch_list *all, const struct branch *a,
    const struct branch *b)
{
	if (is_other_deployment(a, b))
		return false;
	for (size_t i = 0; a->instance_id != 0 && i < all->count; i++)
		if (is_same_instance(all->branches[i], a) &&
		    has_store(all, b, all->branches[i]))
			return true;
	return has_store(all, b, a);
}

uint64_t
history_begin_ms(const struct branch_list *all, const struct branch *branch)
{
	uint64_t begin_ms = branch->begin_ms;

	for (size_t i = 0; branch->instance_id != 0 && i < all->count; i++)
		if (is_same_instance(all->branches[i], branch))
			begin_ms =
			    u64_min(begin_ms, all->branches[i]->begin_ms);
	return begin_ms;
}

uint64_t
history_end_ms(const struct branch_list *all, const struct branch *branch)
{
	uint64_t end_ms = branch->end_ms;

	for (size_t i = 0; branch->instance_id != 0 && i < all->count; i++)
		if (is_same_instance(all->branches[i], branch))
			end_ms = u64_max(end_ms, all->branches[i]->end_ms);
	return end_ms;
}

/* Times are whole seconds, so the order must break ties. */
static bool
begins_later(const struct branch *later, const struct branch *earlier)
{
	if (later->begin_ms != earlier->begin_ms)
		return later->begin_ms > earlier->begin_ms;
	return branch_has_archive(later) && !branch_has_archive(earlier);
}

/*
 * Returns true for a sole backup that is a rival of `other` only until that has
 * made a later one. A restore drill may leave such a backup.
 */
static bool
is_stray(const struct branch *branch, const struct branch *other)
{
	return is_anonymous(branch) ||
	    (!branch_has_archive(branch) &&
		branch->begin_ms == branch->end_ms &&
		branch_has_archive(other));
}

bool
history_continues(const struct branch_list *all, const struct branch *later,
    const struct branch *earlier)
{
	if (later == earlier || !history_is_related(all, later, earlier))
		return false;
	/* The node has begun a timeline, as after a rollback of its disk. */
	if (is_same_instance(later, earlier))
		return history_is_same_store(later, earlier) &&
		    branch_has_archive(later) && begins_later(later, earlier) &&
		    later->begin_ms >= earlier->end_ms;
	if (is_stray(earlier, later) && later->newest != NULL &&
	    later->newest->entry.order * 1000 > earlier->end_ms)
		return true;
	return begins_later(later, earlier) &&
	    history_begin_ms(all, later) >= history_end_ms(all, earlier);
}

void
history_find_tips(const struct branch_list *all, struct branch_list *out)
{
	for (size_t i = 0; i < all->count; i++) {
		bool is_tip = true;

		for (size_t k = all->count; is_tip && k-- > 0;)
			is_tip = !history_continues(
			    all, all->branches[k], all->branches[i]);
		if (is_tip)
			branch_list_add(out, all->branches[i]);
	}
}

static bool
shares_with_all(const struct branch_list *list, const struct branch *branch)
{
	for (size_t i = 0; i < list->count; i++)
		if (!history_is_shared(list->branches[i], branch))
			return false;
	return true;
}

/* Prefers the tip of a history that has an archive, and reaches furthest. */
static void
represent(struct branch_list *rivals, struct branch *tip)
{
	for (size_t i = 0; i < rivals->count; i++) {
		if (!history_is_shared(rivals->branches[i], tip))
			continue;
		if (tip->archived_ms > rivals->branches[i]->archived_ms)
			rivals->branches[i] = tip;
		return;
	}
	branch_list_add(rivals, tip);
}

/* If one member's volume was copied, the other members match both copies. */
void
history_find_rivals(const struct branch_list *tips, struct branch_list *out)
{
	for (size_t i = 0; i < tips->count; i++)
		if (!shares_with_all(tips, tips->branches[i]))
			represent(out, tips->branches[i]);
	for (size_t i = 0; out->count <= 1 && i < tips->count; i++)
		represent(out, tips->branches[i]);
}

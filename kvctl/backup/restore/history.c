#include "kvctl/backup/restore/history.h"

#include <string.h>

#include "common/base/arithmetic.h"
#include "common/engine/command/sequence_jump.h"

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
		(branch_is_anonymous(a) || branch_is_anonymous(b)));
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
 * Without an instance, only the sequence shows a restore between two backups:
 * it has fallen, or has jumped. That of a shard also jumps when slots move.
 */
static bool
has_rewound(const struct branch *later, const struct branch *earlier)
{
	uint64_t from, to;

	if (later->newest == NULL || earlier->newest == NULL ||
	    later->newest->problem.code != STATUS_OK ||
	    earlier->newest->problem.code != STATUS_OK ||
	    !(branch_is_anonymous(later) || branch_is_anonymous(earlier)))
		return false;
	from = earlier->newest->position.sequence;
	to = later->newest->position.sequence;
	return to < from ||
	    (history_shard(later) == 0 &&
		sequence_distance(from, to) < to - from);
}

/* The properties that the nodes of two instances share. */
struct kinship {
	bool has_name;
	bool has_directory;
};

static void
compare_nodes(const struct branch *later, const struct branch *earlier,
    struct kinship *out)
{
	out->has_name |= later->node[0] == '\0' || earlier->node[0] == '\0' ||
	    strcmp(later->node, earlier->node) == 0;
	/* A single node's instance is its directory. */
	out->has_directory |= later->directory_id != 0 &&
	    (later->directory_id == earlier->directory_id ||
		later->directory_id == earlier->instance_id);
}

bool
history_has_rejoined_alone(
    const struct branch *later, const struct branch *earlier)
{
	return later->epoch_min != 0 && later->epoch_min <= earlier->epoch_max;
}

/*
 * Returns true if an instance that began after another was last seen has
 * replaced it. A drill also begins after production's last backup or upload,
 * and may have its name, so neither proves anything.
 */
static bool
has_replaced(const struct branch_list *all, const struct branch *later,
    const struct branch *earlier)
{
	struct kinship kinship = {0};

	if (history_has_rejoined_alone(later, earlier))
		return true;
	for (size_t i = 0; i < all->count; i++) {
		if (!is_same_instance(all->branches[i], later))
			continue;
		for (size_t k = 0; k < all->count; k++)
			if (is_same_instance(all->branches[k], earlier))
				compare_nodes(all->branches[i],
				    all->branches[k], &kinship);
	}
	return kinship.has_name &&
	    (kinship.has_directory || later->instance_id == 0 ||
		earlier->instance_id == 0);
}

bool
history_continues(const struct branch_list *all, const struct branch *later,
    const struct branch *earlier)
{
	if (later == earlier || earlier->is_rolled_back ||
	    !history_is_related(all, later, earlier))
		return false;
	/* The node has begun a timeline. */
	if (is_same_instance(later, earlier))
		return history_is_same_store(later, earlier) &&
		    branch_has_archive(later) && begins_later(later, earlier) &&
		    later->begin_ms >= earlier->end_ms;
	if (has_rewound(later, earlier))
		return false;
	if (branch_is_anonymous(earlier) && later->newest != NULL &&
	    later->newest->entry.order * 1000 > earlier->end_ms)
		return true;
	return begins_later(later, earlier) &&
	    history_begin_ms(all, later) >= history_end_ms(all, earlier) &&
	    has_replaced(all, later, earlier);
}

void
history_collect(
    const struct branch_list *all, struct branch *tip, struct branch_list *out)
{
	branch_list_add(out, tip);
	for (size_t i = 0; i < out->count; i++)
		for (size_t k = 0; k < all->count; k++) {
			struct branch *other = all->branches[k];

			if (!branch_list_has(out, other) &&
			    ((i == 0 && history_is_shared(tip, other)) ||
				history_continues(
				    all, out->branches[i], other)))
				branch_list_add(out, other);
		}
}

static void
find_tips(
    const struct branch_list *all, bool is_per_store, struct branch_list *out)
{
	for (size_t i = 0; i < all->count; i++) {
		struct branch *branch = all->branches[i];
		bool is_tip = true;

		for (size_t k = all->count; is_tip && k-- > 0;)
			if (!is_per_store ||
			    history_is_same_store(all->branches[k], branch))
				is_tip = !history_continues(
				    all, all->branches[k], branch);
		if (is_tip)
			branch_list_add(out, branch);
	}
}

void
history_find_tips(const struct branch_list *all, struct branch_list *out)
{
	find_tips(all, false, out);
}

void
history_find_store_tips(const struct branch_list *all, struct branch_list *out)
{
	find_tips(all, true, out);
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

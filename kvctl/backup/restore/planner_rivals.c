/* Chooses among several histories, or refuses them. */
#include "kvctl/backup/restore/planner.h"

/* A successor with fewer keys may be a node that has lost its disk. */
#define SUCCESSOR_KEYS_DIVISOR 10

void
planner_find_firsts(const struct planner *planner, struct branch_list *out)
{
	const struct branch_list *tips = &planner->tips;
	/* Another shard that uploads to a shard's own URL is its rival. */
	bool is_own_url = survey_url_shard(planner->request->url, NULL) != 0;

	for (size_t i = 0; i < tips->count; i++) {
		struct branch *tip = tips->branches[i];
		bool is_first = true;

		for (size_t k = 0; is_first && k < tips->count; k++) {
			const struct branch *other = tips->branches[k];

			is_first = history_shard(other) >= history_shard(tip) ||
			    !history_is_same_deployment(other, tip) ||
			    (is_own_url && history_is_same_folder(other, tip));
		}
		if (is_first)
			branch_list_add(out, tip);
	}
}

/* Sets *out to UINT64_MAX if the number is unknown. */
static enum status
count_keys(struct planner *planner, struct branch *tip, uint64_t *out,
    struct error *err)
{
	const struct provenance *known =
	    branch_has_archive(tip) ? &tip->head : &tip->newest->provenance;

	if (!known->is_recorded &&
	    planner_inspect(planner, tip, UINT64_MAX, &known, err) != STATUS_OK)
		return err->code;
	*out = known->is_recorded ? known->key_count : UINT64_MAX;
	return STATUS_OK;
}

/*
 * One backup each does not show that the other stores have ended, and a store
 * in another folder may have another purpose.
 */
static struct branch *
find_successor(const struct planner *planner, const struct branch_list *rivals)
{
	const struct branch_list *all = &planner->all;
	struct branch *last = rivals->branches[0];

	for (size_t i = 1; i < rivals->count; i++)
		if (rivals->branches[i]->end_ms > last->end_ms)
			last = rivals->branches[i];
	if (!branch_has_archive(last) && last->begin_ms == last->end_ms)
		return NULL;
	for (size_t i = 0; i < rivals->count; i++) {
		const struct branch *other = rivals->branches[i];

		if (other != last &&
		    (!history_is_same_folder(other, last) ||
			history_begin_ms(all, last) <
			    history_end_ms(all, other)))
			return NULL;
	}
	return last;
}

static enum status
check_established(struct planner *planner, const struct branch_list *rivals,
    struct branch *successor, bool *out, struct error *err)
{
	uint64_t own_count = 0;

	*out = history_end_ms(&planner->all, successor) >=
	    history_begin_ms(&planner->all, successor) + HISTORY_GRACE_MS;
	if (*out)
		return STATUS_OK;
	if (count_keys(planner, successor, &own_count, err) != STATUS_OK)
		return err->code;
	*out = own_count != UINT64_MAX;
	for (size_t i = 0; *out && i < rivals->count; i++) {
		uint64_t count = 0;

		if (count_keys(planner, rivals->branches[i], &count, err) !=
		    STATUS_OK)
			return err->code;
		*out = own_count * SUCCESSOR_KEYS_DIVISOR >= count;
	}
	return STATUS_OK;
}

static void
note_losers(struct planner *planner, const struct branch_list *rivals,
    const struct branch *winner)
{
	for (size_t i = 0; i < rivals->count; i++) {
		char id[BRANCH_ID_BYTES];

		branch_id(rivals->branches[i], id);
		if (rivals->branches[i] != winner)
			buffer_printf(&planner->plan->notes,
			    "%s also has an earlier history, which had ended "
			    "when this one began; to restore it, add --history "
			    "%s\n",
			    rivals->branches[i]->place->url, id);
	}
}

/*
 * Returns true if nothing shows that the source had stopped, or that its node
 * was meant to go back. A drill or a rollback may then hide newer writes.
 */
static bool
is_doubtful_source(const struct branch *source, const struct branch *copy)
{
	bool is_same_node = source->instance_id != 0 &&
	    source->instance_id == copy->instance_id;

	return branch_has_archive(source)
	    ? is_same_node
	    : source->instance_id != 0 && !is_same_node;
}

void
planner_note_source(struct planner *planner, const struct branch *copy)
{
	const struct branch *source = NULL;
	char id[BRANCH_ID_BYTES];

	for (size_t i = 0; i < planner->all.count; i++) {
		const struct branch *other = planner->all.branches[i];

		if (other->newest != NULL && other->place == copy->place &&
		    history_continues(&planner->all, copy, other) &&
		    (source == NULL || other->end_ms > source->end_ms))
			source = other;
	}
	if (source == NULL || !is_doubtful_source(source, copy) ||
	    copy->end_ms >= source->end_ms + HISTORY_GRACE_MS)
		return;
	branch_id(source, id);
	buffer_printf(&planner->plan->notes,
	    "this store was restored or rolled back after backup %s, and may "
	    "lack writes of the earlier history; to restore that one, add "
	    "--history %s\n",
	    source->newest->entry.name, id);
}

/* Returns the fork with the newest backup; NULL if these are several stores. */
static struct branch *
find_newest_fork(struct planner *planner, const struct branch_list *rivals)
{
	struct branch *newest = rivals->branches[0];

	for (size_t i = 1; i < rivals->count; i++) {
		struct branch *fork = rivals->branches[i];

		if (!history_is_same_store(fork, newest) ||
		    fork->place != newest->place)
			return NULL;
		if (newest->newest == NULL ||
		    (fork->newest != NULL && fork->newest > newest->newest))
			newest = fork;
	}
	buffer_printf(&planner->plan->notes,
	    "a restore needs a choice: another node with a copy of this store "
	    "has written to the same place; see kvctl backup list\n");
	return newest;
}

static enum status
choose_winner(struct planner *planner, const struct branch_list *rivals,
    struct branch **out, struct error *err)
{
	struct branch *successor = find_successor(planner, rivals);
	bool is_established = false;

	if (successor != NULL &&
	    check_established(
		planner, rivals, successor, &is_established, err) != STATUS_OK)
		return err->code;
	if (is_established)
		note_losers(planner, rivals, successor);
	*out = is_established                ? successor
	    : planner->request->accepts_fork ? find_newest_fork(planner, rivals)
					     : NULL;
	return STATUS_OK;
}

static enum status
refuse_rivals(const struct planner *planner, struct error *err)
{
	const struct branch_list *rivals = &planner->plan->rivals;
	bool is_one_store = true;

	planner->plan->needs_choice = true;
	for (size_t i = 1; i < rivals->count; i++)
		is_one_store &= history_is_same_store(
		    rivals->branches[0], rivals->branches[i]);
	return error_set(err, STATUS_CONFLICT,
	    "%.120s has %s; choose with one of these commands",
	    planner->request->url,
	    is_one_store ? "several histories, because a copy of the store has "
			   "run on another node"
			 : "backups of several stores");
}

/* A history that has no backup before the moment is no rival. */
static enum status
drop_baseless(
    const struct planner *planner, struct branch_list *tips, struct error *err)
{
	size_t count = 0;

	for (size_t i = 0; i < tips->count; i++) {
		struct branch *tip = tips->branches[i];
		const struct survey_backup *base = tip->newest;
		bool has_ancestor = false;

		for (size_t k = 0; k < planner->all.count; k++)
			has_ancestor |= history_continues(
			    &planner->all, tip, planner->all.branches[k]);
		if (!has_ancestor && branch_has_archive(tip) &&
		    planner_find_base(planner, tip, planner->until_ms, &base,
			err) != STATUS_OK)
			return err->code;
		if (has_ancestor || base != NULL)
			tips->branches[count++] = tip;
	}
	if (count > 0)
		tips->count = count;
	return STATUS_OK;
}

enum status
planner_resolve(
    struct planner *planner, struct branch_list *tips, struct error *err)
{
	struct branch_list *rivals = &planner->plan->rivals;
	struct branch *winner = NULL;
	size_t count = 0;

	history_find_rivals(tips, rivals);
	if (rivals->count > 1) {
		rivals->count = 0;
		if (drop_baseless(planner, tips, err) != STATUS_OK)
			return err->code;
		history_find_rivals(tips, rivals);
	}
	if (rivals->count > 1 &&
	    choose_winner(planner, rivals, &winner, err) != STATUS_OK)
		return err->code;
	if (rivals->count > 1 && winner == NULL)
		return refuse_rivals(planner, err);
	rivals->count = 0;
	for (size_t i = 0; i < tips->count; i++)
		if (winner == NULL ||
		    history_is_shared(tips->branches[i], winner))
			tips->branches[count++] = tips->branches[i];
	tips->count = count;
	return STATUS_OK;
}

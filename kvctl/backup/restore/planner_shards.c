/* The plan for all shards of a deployment, at one moment: rules 4 to 6. */
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "kvctl/cli/time_text.h"
#include "kvctl/backup/restore/planner.h"
#include "kvctl/shard/restored_slots.h"
#include "kvctl/shard/slot_text.h"

/* How far --until now goes back from the newest archive to the oldest one. */
#define ARCHIVE_SPREAD_MS_MAX (UINT64_C(5) * 60 * 1000)

struct shard {
	struct restore_source source; /* without a backup: it has none */
	struct error lack; /* why a shard that has uploaded has no source */
	uint64_t last_write_ms; /* of any member; read only by default */
	bool knows_table;
	struct slot_table *table; /* at the moment, or its end; NULL: none */
};

struct deployment {
	struct shard shards[SHARD_NUMBER_MAX + 1];
	unsigned last; /* the highest shard that has uploaded */
	bool knows_tables;
};

static bool
has_source(const struct shard *shard)
{
	return shard->source.backup != NULL;
}

/*
 * Epochs only rise, so a table that is the same before and after the moment has
 * served its slots throughout. But it does not show slots that came and went.
 */
static bool
has_recorded_table(
    const struct restore_source *source, uint64_t until_ms, bool may_infer)
{
	const struct branch *branch = source->branch;
	const struct provenance *head = &branch->head;

	return head->table != NULL &&
	    head->table_until_ms >= u64_min(until_ms, branch->last_write_ms) &&
	    (head->table_from_ms <= until_ms ||
		(may_infer &&
		    slot_table_equal(
			head->table, source->backup->provenance.table)));
}

static enum status
find_table(struct planner *planner, struct shard *shard, bool may_infer,
    struct error *err)
{
	uint64_t until_ms = u64_min(planner->until_ms, shard->source.end_ms);
	struct branch *branch = shard->source.branch;
	const struct provenance *found = &branch->head;

	if (!planner->request->avoids_downloads &&
	    !has_recorded_table(&shard->source, until_ms, may_infer) &&
	    planner_inspect(planner, branch, until_ms, &found, err) !=
		STATUS_OK)
		return err->code;
	if (!found->is_recorded)
		return STATUS_OK;
	shard->knows_table = true;
	slot_table_close(shard->table);
	shard->table = slot_table_retain(found->table);
	return STATUS_OK;
}

/* Replaces the tips by the archives that they continue, if there are any. */
static bool
step_back(const struct planner *planner, struct branch_list *tips)
{
	const struct branch *tip = tips->branches[0];

	tips->count = 0;
	for (size_t i = 0; i < planner->all.count; i++) {
		struct branch *earlier = planner->all.branches[i];

		if (branch_has_archive(earlier) &&
		    history_continues(&planner->all, tip, earlier))
			branch_list_add(tips, earlier);
	}
	return tips->count > 0;
}

/*
 * Until a new timeline has its first backup, the shard's moments end with the
 * previous timeline.
 */
static enum status
plan_shard(struct planner *planner, struct branch_list *tips,
    struct shard *shard, struct error *err)
{
	enum status status = planner_resolve(planner, tips, err);

	if (status != STATUS_OK)
		return status;
	for (size_t i = 0; planner->request->is_default && i < tips->count; i++)
		shard->last_write_ms = u64_max(shard->last_write_ms,
		    planner->survey->probes->last_write_ms(tips->branches[i]));
	status =
	    planner_choose_source(planner, tips, true, &shard->source, err);
	if (status == STATUS_NOT_FOUND) {
		(void)error_copy(&shard->lack, err);
		if (step_back(planner, tips))
			status = planner_choose_source(
			    planner, tips, true, &shard->source, err);
	}
	if (status == STATUS_OK)
		return find_table(planner, shard, true, err);
	shard->source.backup = NULL;
	return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status
find_shards(struct planner *planner, const struct branch_list *members,
    struct deployment *out, struct error *err)
{
	const struct branch *first = members->branches[0];
	struct branch_list tips = {0};
	enum status status = STATUS_OK;

	for (unsigned n = 1; status == STATUS_OK && n <= SHARD_NUMBER_MAX;
	     n++) {
		const struct branch_list *from =
		    n == history_shard(first) ? members : &planner->tips;

		tips.count = 0;
		for (size_t i = 0; i < from->count; i++)
			if (history_shard(from->branches[i]) == n &&
			    history_is_same_deployment(
				from->branches[i], first))
				branch_list_add(&tips, from->branches[i]);
		if (tips.count == 0 ||
		    shard_set_has(&planner->request->without, n))
			continue;
		out->last = n;
		if (plan_shard(planner, &tips, &out->shards[n], err) !=
		    STATUS_OK)
			status = error_wrap(err, "shard %u", n);
		out->shards[n].source.shard = n;
	}
	branch_list_deinit(&tips);
	/* Before kvctl shard init, no shard has a table. */
	for (unsigned n = 1; n <= out->last; n++)
		out->knows_tables |= out->shards[n].table != NULL;
	for (unsigned n = 1; n <= out->last; n++)
		out->knows_tables &=
		    !has_source(&out->shards[n]) || out->shards[n].knows_table;
	return status;
}

static enum status
refuse_missing(const struct planner *planner, const struct shard *shard,
    unsigned number, struct error *err)
{
	if (shard->lack.code != STATUS_OK) {
		(void)error_copy(err, &shard->lack);
		return error_wrap(err, "shard %u", number);
	}
	if (number == 1)
		return error_set(err, STATUS_NOT_FOUND,
		    "a restore needs the backups and the archive of shard 1, "
		    "as in %.150s/shard-1, and so on",
		    planner->request->url);
	return error_set(err, STATUS_NOT_FOUND,
	    "shard %u has no archive that continues a backup from before that "
	    "time; if it did not exist then, use --without",
	    number);
}

/* Without the tables, only the numbers show that a shard is missing. */
static enum status
check_present(const struct planner *planner,
    const struct deployment *deployment, struct error *err)
{
	unsigned last = deployment->knows_tables ? 1 : deployment->last;

	for (unsigned n = 1; n == 1 || n <= last; n++)
		if (!has_source(&deployment->shards[n]) &&
		    (n == 1 || !shard_set_has(&planner->request->without, n)))
			return refuse_missing(
			    planner, &deployment->shards[n], n, err);
	return STATUS_OK;
}

/* Returns true if a shard other than `except` serves the slot from `epoch`. */
static bool
is_served(const struct deployment *deployment, unsigned except, int slot,
    uint64_t epoch)
{
	for (unsigned n = 1; n <= deployment->last; n++) {
		const struct slot_table *table = deployment->shards[n].table;

		if (n != except && table != NULL &&
		    slot_table_serves(table, slot) &&
		    slot_table_seek(table, slot)->epoch >= epoch)
			return true;
	}
	return false;
}

/* Returns true if others have taken over every slot that the shard had. */
static bool
is_drained(const struct deployment *deployment, unsigned number)
{
	const struct slot_table *table = deployment->shards[number].table;

	if (number == 1 || !deployment->knows_tables)
		return false;
	for (size_t i = 0; table != NULL && i < table->range_count; i++) {
		const struct slot_range *range = &table->ranges[i];

		for (int slot = range->first;
		     range->state != SLOTS_PURGING && slot <= range->last;
		     slot++)
			if (!is_served(deployment, number, slot,
				range->epoch +
				    slot_state_is_served(range->state)))
				return false;
	}
	return true;
}

static void
drop_shard(struct planner *planner, struct shard *shard)
{
	buffer_printf(&planner->plan->notes,
	    "leaving out shard %u, which has no slots at that time\n",
	    shard->source.shard);
	slot_table_close(shard->table);
	*shard = (struct shard){0};
}

/* Leaves out the shards that were removed before, or added after the moment. */
static void
drop_unneeded(struct planner *planner, struct deployment *deployment)
{
	for (unsigned n = 2; deployment->knows_tables && n <= deployment->last;
	     n++) {
		struct shard *shard = &deployment->shards[n];

		if (has_source(shard) &&
		    (shard->table == NULL ||
			(shard->source.end_ms < planner->until_ms &&
			    planner_due_ms(shard->source.branch) <
				planner->survey->now_ms &&
			    is_drained(deployment, n))))
			drop_shard(planner, shard);
	}
}

/*
 * A shard that has released slots keeps their keys for a while. That copy lacks
 * the writes at the successor, so it cannot replace a missing successor.
 */
static void
find_unowned(const struct deployment *deployment, struct slot_set *out)
{
	struct slot_table *decided[SHARD_NUMBER_MAX] = {0};
	struct slot_table *tables[SHARD_NUMBER_MAX] = {0};
	size_t count = 0;

	for (unsigned n = 1; n <= deployment->last; n++) {
		struct slot_table *table = deployment->shards[n].table;

		if (table == NULL)
			continue;
		decided[count] = slot_table_create(table->deployment_id, n, 0);
		tables[count++] = table;
		for (int slot = 0; table->successor != 0 && slot < KEY_SLOTS;
		     slot++)
			if (deployment->shards[table->successor].table ==
				NULL &&
			    slot_table_state(table, slot) == SLOTS_RELEASED &&
			    !is_served(deployment, n, slot, 0))
				slot_set_add(out, slot, slot);
	}
	restored_slots_decide(tables, decided, count, 0, out);
	while (count > 0)
		slot_table_close(decided[--count]);
}

/* Reads the tables that were only inferred, if those leave slots unowned. */
static enum status
confirm_unowned(struct planner *planner, struct deployment *deployment,
    struct slot_set *out, struct error *err)
{
	find_unowned(deployment, out);
	if (slot_set_count(out) == 0)
		return STATUS_OK;
	for (unsigned n = 1; n <= deployment->last; n++)
		if (has_source(&deployment->shards[n]) &&
		    find_table(planner, &deployment->shards[n], false, err) !=
			STATUS_OK)
			return err->code;
	*out = (struct slot_set){0};
	find_unowned(deployment, out);
	return STATUS_OK;
}

static enum status
check_slots(
    struct planner *planner, struct deployment *deployment, struct error *err)
{
	static const struct shard_set none;
	struct slot_set unowned = {0};
	enum status status = STATUS_OK;
	struct buffer text = {0};
	const char *slots;

	if (deployment->knows_tables &&
	    confirm_unowned(planner, deployment, &unowned, err) != STATUS_OK)
		return err->code;
	if (slot_set_count(&unowned) == 0)
		return STATUS_OK;
	slots = slot_text_format(&unowned, &text);
	for (unsigned n = 1; n <= deployment->last; n++)
		if (deployment->shards[n].lack.code != STATUS_OK)
			buffer_printf(&planner->plan->notes, "shard %u: %s\n",
			    n, deployment->shards[n].lack.text);
	if (memcmp(&planner->request->without, &none, sizeof(none)) != 0)
		buffer_printf(&planner->plan->notes,
		    "with --without, no restored shard has the slots %s\n",
		    slots);
	else
		status = error_set(err, STATUS_NOT_FOUND,
		    "no backup has the slots %.60s at that time. Either their "
		    "shard does not upload here, or they were moving: try an "
		    "earlier --until, or give up their keys with --without N",
		    slots);
	buffer_deinit(&text);
	return status;
}

static uint64_t
find_last_end(const struct deployment *deployment)
{
	uint64_t end_ms = 0;

	for (unsigned n = 1; n <= deployment->last; n++)
		if (has_source(&deployment->shards[n]))
			end_ms = u64_max(
			    end_ms, deployment->shards[n].source.end_ms);
	return end_ms;
}

/*
 * Shards are stopped one after the other, and the first must not cut off the
 * last writes of the rest. Those may be in the second after an archive's end.
 */
static void
extend_stopped(struct deployment *deployment, uint64_t last_ms)
{
	for (unsigned n = 1; n <= deployment->last; n++) {
		struct shard *shard = &deployment->shards[n];
		struct restore_source *source = &shard->source;

		if (has_source(shard) && shard->lack.code == STATUS_OK &&
		    source->gap.code == STATUS_OK &&
		    planner_has_stopped(source->branch) &&
		    source->end_ms + ARCHIVE_SPREAD_MS_MAX >= last_ms)
			source->end_ms = last_ms + 1000;
	}
}

static const struct shard *
find_first_end(const struct deployment *deployment)
{
	const struct shard *first = &deployment->shards[1];

	for (unsigned n = 2; n <= deployment->last; n++) {
		const struct shard *shard = &deployment->shards[n];

		if (has_source(shard) &&
		    shard->source.end_ms < first->source.end_ms)
			first = shard;
	}
	return first;
}

static enum status
refuse_unreached(struct planner *planner, const struct restore_source *first,
    bool may_wait, struct error *err)
{
	char moment[TIME_TEXT_BYTES] = "the others";
	char end[TIME_TEXT_BYTES];

	if (first->gap.code != STATUS_OK)
		buffer_printf(&planner->plan->notes, "shard %u: %s\n",
		    first->shard, first->gap.text);
	else if (may_wait)
		planner->plan->due_ms = planner_due_ms(first->branch);
	if (first->end_ms <= first->backup->position.clock_ms)
		return error_set(err, STATUS_NOT_FOUND,
		    "the archive of shard %u does not continue its backup %s",
		    first->shard, first->backup->entry.name);
	planner->plan->last_ms = first->end_ms;
	if (planner->until_ms != UINT64_MAX)
		time_text_format(planner->until_ms, moment);
	time_text_format(first->end_ms, end);
	return error_set(err, STATUS_NOT_FOUND,
	    "the archive of shard %u ends before %s; the last moment of all "
	    "shards is --until %s%s",
	    first->shard, moment, end,
	    first->shard > 1 ? ". If that shard was removed, use --without"
			     : "");
}

/*
 * For "now", leaves the plan without sources, and with an earlier `until_ms`
 * for the next attempt. That moment can need another member, whose archive may
 * end earlier still.
 */
static enum status
check_reach(struct planner *planner, struct deployment *deployment,
    bool *is_reached, struct error *err)
{
	bool is_now = planner->request->is_now;
	uint64_t last_ms = find_last_end(deployment);
	const struct shard *shard;
	const struct restore_source *first;

	extend_stopped(deployment, last_ms);
	shard = find_first_end(deployment);
	first = &shard->source;
	*is_reached = first->end_ms >= planner->until_ms;
	if (*is_reached)
		return STATUS_OK;
	if (!is_now || first->end_ms + ARCHIVE_SPREAD_MS_MAX < last_ms ||
	    first->gap.code != STATUS_OK || shard->lack.code != STATUS_OK)
		return refuse_unreached(planner, first, !is_now, err);
	planner->plan->until_ms = first->end_ms;
	return STATUS_OK;
}

/* A shard that was added after the moment has no source to compare with. */
static bool
is_of_shard(const struct deployment *deployment, unsigned n,
    const struct branch *branch)
{
	const struct shard *shard = &deployment->shards[n];

	if (has_source(shard))
		return history_is_shared(branch, shard->source.branch);
	return (branch->has_joined || branch_is_anonymous(branch)) &&
	    history_shard(branch) == n &&
	    history_is_same_deployment(
		branch, deployment->shards[1].source.branch);
}

/* A shard may have been backed up after its archiving had ended. */
static bool
has_later_backup(const struct planner *planner,
    const struct deployment *deployment, unsigned n)
{
	const struct branch_list *all = &planner->survey->branches;

	for (size_t i = 0; i < all->count; i++) {
		const struct survey_backup *newest = all->branches[i]->newest;

		if (newest != NULL &&
		    is_of_shard(deployment, n, all->branches[i]) &&
		    !planner_is_before(planner, newest, planner->until_ms))
			return true;
	}
	return false;
}

/* Only an explicit --until gives up the writes after the common moment. */
static enum status
check_nothing_omitted(struct planner *planner,
    const struct deployment *deployment, struct error *err)
{
	char moment[TIME_TEXT_BYTES];

	for (unsigned n = 1; n <= SHARD_NUMBER_MAX; n++) {
		const struct shard *shard = &deployment->shards[n];

		if (shard_set_has(&planner->request->without, n) ||
		    ((!has_source(shard) ||
			 shard->last_write_ms < planner->until_ms) &&
			!has_later_backup(planner, deployment, n)))
			continue;
		time_text_format(planner->until_ms, moment);
		return error_set(err, STATUS_CONFLICT,
		    "shard %u has writes after %s, the last moment that all "
		    "shards have. To give them up, add --until now; to keep "
		    "them, restore each shard from its own folder",
		    n, moment);
	}
	return STATUS_OK;
}

enum status
planner_plan_shards(struct planner *planner, const struct branch_list *members,
    struct error *err)
{
	struct deployment *deployment = mem_new(sizeof(*deployment));
	enum status status = find_shards(planner, members, deployment, err);
	bool is_reached = false;

	planner->plan->is_deployment = true;
	planner->plan->knows_slots = deployment->knows_tables;
	if (status == STATUS_OK)
		status = check_present(planner, deployment, err);
	if (status == STATUS_OK) {
		drop_unneeded(planner, deployment);
		status = check_reach(planner, deployment, &is_reached, err);
	}
	if (status == STATUS_OK && is_reached)
		status = check_slots(planner, deployment, err);
	if (status == STATUS_OK && is_reached && planner->request->is_default)
		status = check_nothing_omitted(planner, deployment, err);
	for (unsigned n = 1; n <= deployment->last; n++) {
		struct shard *shard = &deployment->shards[n];

		if (status == STATUS_OK && is_reached && has_source(shard))
			planner_add_source(planner, &shard->source);
		slot_table_close(shard->table);
	}
	mem_free(deployment);
	return status;
}

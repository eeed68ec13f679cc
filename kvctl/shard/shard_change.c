#include "kvctl/shard/shard_change.h"

#include "common/base/mem.h"
#include "kvctl/shard/deployment.h"
#include "kvctl/shard/shard_writes.h"
#include "common/protocols/binary/frame_reply.h"

/* The number of copies while other clients change the original. */
#define ROUNDS_MAX 5

enum outcome {
	OUTCOME_PENDING,
	OUTCOME_CHANGED,
	OUTCOME_REDUNDANT,
	OUTCOME_FAILED,
	OUTCOME_UNKNOWN,
};

struct result {
	enum outcome outcome;
	struct error error;
};

struct spread {
	struct shard_change *change;
	const struct shard_link *links;
	struct result *results; /* one for each link */
	size_t count;
};

static void
record_status(struct result *result, enum status status, bool is_redundant)
{
	if (is_redundant) {
		if (result->outcome != OUTCOME_CHANGED)
			result->outcome = OUTCOME_REDUNDANT;
	} else if (status == STATUS_OK) {
		result->outcome = OUTCOME_CHANGED;
	} else {
		result->outcome =
		    status == STATUS_UNKNOWN ? OUTCOME_UNKNOWN : OUTCOME_FAILED;
	}
}

static bool
has_change(const struct result *result)
{
	return result->outcome == OUTCOME_CHANGED ||
	    result->outcome == OUTCOME_REDUNDANT;
}

static void
apply_to(struct spread *spread, size_t index)
{
	struct shard_change *change = spread->change;
	struct result *result = &spread->results[index];
	enum status status;

	change->is_redundant = false;
	status = change->apply(change, &spread->links[index], &result->error);
	record_status(result, status, change->is_redundant);
}

static void
copy_to(struct spread *spread, size_t index)
{
	const struct shard_link *link = &spread->links[index];
	struct slice value = buffer_slice(&spread->change->value);
	struct result *result = &spread->results[index];
	struct frame_entry stored;
	enum status status = shard_read_entry(
	    link, spread->change->key, &stored, &result->error);
	bool is_equal = status == STATUS_OK && slice_equal(stored.value, value);

	if (status == STATUS_OK && !is_equal)
		status = shard_write_entry(
		    link, spread->change->key, value, &result->error);
	record_status(result, status, is_equal);
}

/*
 * Returns true if another client has changed the original, whose own copies
 * ours may have overwritten. kvctl's user may have lost its access meanwhile.
 */
static bool
reload_original(struct spread *spread, size_t origin)
{
	struct shard_change *change = spread->change;
	struct frame_entry stored;
	struct error ignored;

	if (spread->count == 1 ||
	    shard_read_entry(&spread->links[origin], change->key, &stored,
		&ignored) != STATUS_OK ||
	    slice_equal(stored.value, buffer_slice(&change->value)))
		return false;
	buffer_replace(&change->value, stored.value);
	return true;
}

/* Prefers a shard that is up: one that waits may have outdated entries. */
static size_t
find_origin(const struct spread *spread)
{
	size_t origin = spread->count;

	for (size_t i = 0; i < spread->count; i++) {
		if (spread->results[i].outcome != OUTCOME_PENDING)
			continue;
		if (spread->links[i].state == SHARD_UP)
			return i;
		if (origin == spread->count)
			origin = i;
	}
	return origin;
}

static void
apply_and_copy(struct spread *spread)
{
	size_t origin = find_origin(spread);
	int round = 0;

	if (origin == spread->count)
		return;
	apply_to(spread, origin);
	if (!has_change(&spread->results[origin]))
		return;
	do {
		for (size_t i = 0; i < spread->count; i++)
			if (i != origin &&
			    (spread->results[i].outcome == OUTCOME_PENDING ||
				has_change(&spread->results[i])))
				copy_to(spread, i);
	} while (++round < ROUNDS_MAX && reload_original(spread, origin));
}

/* Returns false if a shard has refused the change as such. */
static bool
prepare_shards(struct spread *spread)
{
	struct shard_change *change = spread->change;

	for (size_t i = 0; i < spread->count; i++) {
		const struct shard_link *link = &spread->links[i];
		struct result *result = &spread->results[i];

		if (link->state == SHARD_DOWN) {
			*result =
			    (struct result){OUTCOME_FAILED, link->failure};
		} else if (change->prepare != NULL &&
		    change->prepare(change, link, &result->error) !=
			STATUS_OK) {
			result->outcome = OUTCOME_FAILED;
			if (result->error.code == STATUS_INVALID)
				return false;
		}
	}
	return true;
}

/* Prints the shards with an outcome, if there are any. Returns their count. */
static size_t
print_outcome(
    const struct spread *spread, enum outcome outcome, const char *text)
{
	struct buffer numbers = {0};
	size_t count = 0;

	for (size_t i = 0; i < spread->count; i++)
		if (spread->results[i].outcome == outcome)
			buffer_printf(&numbers, "%s%u", count++ > 0 ? ", " : "",
			    spread->links[i].number);
	if (count > 0)
		(void)kvctl_say(EXIT_DONE, "%s on shard%s %.*s", text,
		    count > 1 ? "s" : "", (int)buffer_size(&numbers),
		    (const char *)numbers.data);
	buffer_deinit(&numbers);
	return count;
}

static enum exit_code
report_partial_change(const struct spread *spread)
{
	enum exit_code code = EXIT_REFUSED;
	size_t changed_count =
	    print_outcome(spread, OUTCOME_CHANGED, "changed") +
	    print_outcome(spread, OUTCOME_REDUNDANT, "already in effect");

	(void)print_outcome(spread, OUTCOME_PENDING, "not changed");
	for (size_t i = 0; i < spread->count; i++) {
		const struct result *result = &spread->results[i];

		if (result->outcome < OUTCOME_FAILED)
			continue;
		changed_count += result->outcome == OUTCOME_UNKNOWN;
		code = kvctl_say(kvctl_exit_code(result->error.code),
		    "%s on shard %u: %s",
		    result->outcome == OUTCOME_FAILED ? "not changed"
						      : "perhaps changed",
		    spread->links[i].number, result->error.text);
	}
	if (changed_count == 0)
		return code;
	return kvctl_say(EXIT_OUTCOME_UNKNOWN,
	    "the shards may differ now; fix the cause, and run the command "
	    "again");
}

static enum exit_code
report_results(const struct spread *spread)
{
	const struct error *refusal = &spread->results[0].error;
	bool is_changed = false;

	if (spread->count == 1)
		return spread->results[0].outcome == OUTCOME_CHANGED
		    ? EXIT_DONE
		    : kvctl_fail(refusal);
	for (size_t i = 0; i < spread->count; i++) {
		const struct result *result = &spread->results[i];

		if (!has_change(result))
			return report_partial_change(spread);
		is_changed |= result->outcome == OUTCOME_CHANGED;
		if (refusal->code == STATUS_OK)
			refusal = &result->error;
	}
	return is_changed ? EXIT_DONE : kvctl_fail(refusal);
}

static enum exit_code
change_deployment(
    const struct deployment *deployment, struct shard_change *change)
{
	const struct shard_link *addressed = deployment_addressed(deployment);
	struct spread spread = {.change = change,
	    .links = deployment->shards,
	    .count = deployment->count};
	enum exit_code code;

	if (deployment->isolation.code != STATUS_OK &&
	    addressed->state != SHARD_DOWN) {
		kvctl_note("the change concerns only this copy of shard %u, "
			   "%s",
		    addressed->number,
		    addressed->state == SHARD_UP
			? "which does not have shards.enabled"
			: "which has not rejoined");
		spread.links = addressed;
		spread.count = 1;
	}
	spread.results = mem_new_array(spread.count, sizeof(*spread.results));
	if (prepare_shards(&spread)) {
		if (change->key.size > 0)
			apply_and_copy(&spread);
		for (size_t i = 0; change->key.size == 0 && i < spread.count;
		     i++)
			if (spread.results[i].outcome == OUTCOME_PENDING)
				apply_to(&spread, i);
	}
	code = report_results(&spread);
	mem_free(spread.results);
	return code;
}

enum exit_code
shard_change_run(const struct kvctl *kvctl, struct shard_change *change)
{
	struct deployment deployment;
	enum exit_code code = deployment_open(kvctl, &deployment);

	if (code == EXIT_DONE)
		code = change_deployment(&deployment, change);
	deployment_deinit(&deployment);
	buffer_deinit(&change->value);
	return code;
}

/* Each check returns false after it has set the plan's verdict and error. */
#include "frontend/redis/search/catalog_plan.h"

#include "common/base/array.h"
#include "common/base/mem.h"
#include "common/engine/command/key_space.h"
#include "common/protocols/access/user.h"
#include "common/protocols/search/definition.h"

static bool
check_status(struct catalog_plan *plan, enum status status)
{
	if (status != STATUS_OK)
		plan->verdict = PLAN_FAILED;
	return status == STATUS_OK;
}

/* Client libraries match these texts, which have no code word in Redis. */
static bool
check_that(struct catalog_plan *plan, bool holds, const char *refusal)
{
	if (holds)
		return true;
	plan->verdict = PLAN_REFUSED;
	error_set(&plan->error, STATUS_INVALID, "%s", refusal);
	return false;
}

static bool
check_index_exists(struct catalog_plan *plan, const char *refusal)
{
	if (plan->index.sequence != 0)
		return true;
	plan->verdict = PLAN_REFUSED;
	error_set(
	    &plan->error, STATUS_INVALID, "%s%s", refusal, plan->missing_note);
	return false;
}

static bool
check_rights(
    struct catalog_plan *plan, struct slice definition, unsigned rights)
{
	if (search_catalog_allows(
		&plan->catalog, plan->user, definition, rights))
		return true;
	plan->verdict = PLAN_DENIED;
	error_set(&plan->error, STATUS_INVALID, SEARCH_ERROR_NO_RIGHTS);
	return false;
}

static bool
check_name(struct catalog_plan *plan, struct slice name)
{
	if (name.size > 0 && name.size <= SEARCH_NAME_BYTES_MAX)
		return true;
	return check_status(plan,
	    error_set(&plan->error, STATUS_INVALID,
		"the name of an index or alias must have 1 to %u bytes",
		SEARCH_NAME_BYTES_MAX));
}

static bool
check_room(struct catalog_plan *plan, enum catalog_kind kind)
{
	struct catalog_count *last = kind == CATALOG_INDEX
	    ? &plan->counts->indexes
	    : &plan->counts->aliases;

	return check_status(plan,
	    search_catalog_check_room(
		&plan->catalog, kind, last, &plan->error));
}

static bool
check_whole(struct catalog_plan *plan)
{
	return check_status(
	    plan, search_catalog_check_whole(&plan->catalog, &plan->error));
}

static bool
read_entry(struct catalog_plan *plan, enum catalog_kind kind, struct slice name,
    struct catalog_entry *out)
{
	return check_status(plan,
	    search_catalog_find(&plan->catalog, kind, name, out, &plan->error));
}

/* Sets plan->index. `missing` is the error if there is none. */
static bool
resolve_index(struct catalog_plan *plan, struct slice name, const char *missing)
{
	enum status status = search_catalog_resolve(
	    &plan->catalog, name, &plan->index, &plan->error);

	return check_status(plan, status) &&
	    check_index_exists(plan, missing) &&
	    check_rights(plan, plan->index.value, KEY_READ);
}

/* Adds the change's words to the value of plan->index. */
static bool
extend_definition(
    struct catalog_plan *plan, const struct catalog_change *change)
{
	struct buffer stored = {0};

	buffer_append_slice(&stored, plan->index.value);
	if (definition_append(&stored, change->words, change->word_count,
		&plan->error) == STATUS_OK)
		plan->index.value =
		    arena_dup(&plan->catalog.memory, buffer_slice(&stored));
	else
		plan->verdict = PLAN_REFUSED;
	buffer_deinit(&stored);
	return plan->verdict == PLAN_ACCEPTED;
}

static bool
find_skipped_prefixes(struct catalog_plan *plan)
{
	struct index_definition definition;

	if (!check_status(plan,
		definition_decode(plan->index.value, &plan->catalog.memory,
		    &definition, &plan->error)))
		return false;
	if ((definition.options & INDEX_SKIPS_SCAN) != 0) {
		plan->skipped_prefixes = definition.prefixes;
		plan->skipped_prefix_count = definition.prefix_count;
	}
	return true;
}

/* The command fails if the entry has been written since it was read. */
static void
add_command(struct catalog_plan *plan, enum command_op op,
    const struct catalog_entry *entry)
{
	plan->commands = array_grow(
	    plan->commands, plan->command_count, sizeof(*plan->commands));
	plan->commands[plan->command_count++] = (struct command){.op = op,
	    .flags = command_if_unchanged(entry->sequence),
	    .database = SYSTEM_DATABASE,
	    .key = arena_dup(&plan->catalog.memory, entry->key),
	    .value = op == COMMAND_PUT ? entry->value : SLICE_EMPTY,
	    .sequence = entry->sequence};
}

static void
plan_create(struct catalog_plan *plan, const struct catalog_change *change)
{
	struct catalog_entry alias;

	if (!check_whole(plan) || !check_name(plan, change->name) ||
	    !read_entry(plan, CATALOG_INDEX, change->name, &plan->index) ||
	    !read_entry(plan, CATALOG_ALIAS, change->name, &alias) ||
	    !check_that(plan, plan->index.sequence == 0 && alias.sequence == 0,
		"Index already exists") ||
	    !extend_definition(plan, change) ||
	    !check_rights(plan, plan->index.value, KEY_READ) ||
	    !find_skipped_prefixes(plan) || !check_room(plan, CATALOG_INDEX))
		return;
	add_command(plan, COMMAND_CHECK, &alias);
	add_command(plan, COMMAND_PUT, &plan->index);
}

static void
plan_alter(struct catalog_plan *plan, const struct catalog_change *change)
{
	if (resolve_index(plan, change->name, "Unknown index name") &&
	    extend_definition(plan, change))
		add_command(plan, COMMAND_PUT, &plan->index);
}

static void
drop_alias_of_index(void *context, const struct catalog_entry *alias)
{
	struct catalog_plan *plan = context;

	if (slice_equal(alias->value, plan->index.name))
		add_command(plan, COMMAND_DELETE, alias);
}

static void
plan_drop(struct catalog_plan *plan, const struct catalog_change *change)
{
	if (!resolve_index(plan, change->name, "Unknown Index name"))
		return;
	if (change->verb == CATALOG_DROP_DOCUMENTS &&
	    (!check_rights(plan, plan->index.value, KEY_READ | KEY_WRITE) ||
		!check_whole(plan)))
		return;
	add_command(plan, COMMAND_DELETE, &plan->index);
	(void)check_status(plan,
	    search_catalog_list(&plan->catalog, CATALOG_ALIAS,
		drop_alias_of_index, plan, &plan->error));
}

/* An alias belongs to the users of the index that it names now. */
static bool
check_alias_rights(struct catalog_plan *plan, const struct catalog_entry *alias)
{
	struct catalog_entry index;

	return read_entry(plan, CATALOG_INDEX, alias->value, &index) &&
	    check_rights(plan, index.value, KEY_READ);
}

static void
plan_alias(struct catalog_plan *plan, const struct catalog_change *change)
{
	struct catalog_entry namesake;
	struct catalog_entry alias;

	if (!check_name(plan, change->name) ||
	    !read_entry(plan, CATALOG_INDEX, change->words[0], &plan->index) ||
	    !check_index_exists(
		plan, "Unknown index name (or name is an alias itself)") ||
	    !check_rights(plan, plan->index.value, KEY_READ) ||
	    !read_entry(plan, CATALOG_INDEX, change->name, &namesake) ||
	    !check_that(plan, namesake.sequence == 0,
		"Alias conflicts with an existing index name") ||
	    !read_entry(plan, CATALOG_ALIAS, change->name, &alias) ||
	    !check_that(plan,
		alias.sequence == 0 || change->verb == CATALOG_ALIAS_UPDATE,
		"Alias already exists"))
		return;
	if (alias.sequence != 0 ? !check_alias_rights(plan, &alias)
				: !check_room(plan, CATALOG_ALIAS))
		return;
	alias.value = plan->index.name;
	add_command(plan, COMMAND_CHECK, &namesake);
	add_command(plan, COMMAND_PUT, &alias);
	/* A concurrent drop has not seen this alias, and must conflict. */
	add_command(plan, COMMAND_PUT, &plan->index);
}

static void
plan_alias_delete(
    struct catalog_plan *plan, const struct catalog_change *change)
{
	struct catalog_entry alias;

	if (read_entry(plan, CATALOG_ALIAS, change->name, &alias) &&
	    check_that(plan, alias.sequence != 0, "Alias does not exist") &&
	    check_alias_rights(plan, &alias))
		add_command(plan, COMMAND_DELETE, &alias);
}

void
catalog_plan_make(
    struct catalog_plan *plan, const struct catalog_change *change)
{
	switch (change->verb) {
	case CATALOG_CREATE:
		plan_create(plan, change);
		break;
	case CATALOG_ALTER:
		plan_alter(plan, change);
		break;
	case CATALOG_DROP:
	case CATALOG_DROP_DOCUMENTS:
		plan_drop(plan, change);
		break;
	case CATALOG_ALIAS_ADD:
	case CATALOG_ALIAS_UPDATE:
		plan_alias(plan, change);
		break;
	case CATALOG_ALIAS_DELETE:
		plan_alias_delete(plan, change);
		break;
	}
}

void
catalog_plan_deinit(struct catalog_plan *plan)
{
	search_catalog_deinit(&plan->catalog);
	mem_free(plan->commands);
}

/*
 * The settings of a source that change what its applications observe: keyspace
 * notifications, eviction, and the number of databases.
 */
#include <inttypes.h>
#include <stdio.h>

#include "common/base/text.h"
#include "common/client/redis/redis_address.h"
#include "common/client/redis/redis_client.h"
#include "common/engine/quota/size_limit.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"
#include "kvctl/cli/advice.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/migrate/live/setup_pass.h"

#define EVENTS "notify-keyspace-events"
#define DATABASES "databases"
#define POLICY MAXMEMORY_POLICY_NAME

/* The classes of events that the node sends. It accepts m and n, too. */
#define SENT_CLASSES "AKEg$lshzxetd"

#define REDIS_DATABASES_DEFAULT 16
#define VALUE_BYTES 64

static enum status
read_source(struct setup_pass *pass, const char *name, char out[VALUE_BYTES],
    bool *is_allowed, struct error *err)
{
	const struct redis_reply *reply;
	char command[VALUE_BYTES];

	snprintf(command, sizeof(command), "CONFIG GET %s", name);
	if (setup_pass_ask(pass, command, "settings", &reply, err) != STATUS_OK)
		return err->code;
	*is_allowed = reply != NULL;
	text_copy(out, VALUE_BYTES,
	    reply != NULL ? redis_reply_find(reply, name)->text : SLICE_EMPTY);
	return STATUS_OK;
}

static enum status
read_node(struct node_link *link, const char *name, char out[VALUE_BYTES],
    struct error *err)
{
	const struct redis_reply *reply;

	if (node_link_request(link, 0,
		WORDS(slice_of_string("CONFIG"), slice_of_string("GET"),
		    slice_of_string(name)),
		&reply, err) != STATUS_OK)
		return err->code;
	text_copy(out, VALUE_BYTES, redis_reply_find(reply, name)->text);
	return STATUS_OK;
}

static enum status
write_node(struct node_link *link, const char *name, const char *value,
    struct error *err)
{
	const struct redis_reply *reply;

	return node_link_request(link, 0,
	    WORDS(slice_of_string("CONFIG"), slice_of_string("SET"),
		slice_of_string(name), slice_of_string(value)),
	    &reply, err);
}

static bool
is_skipped(const struct setup_pass *pass, const char *name)
{
	return setup_pass_skips(pass, SETUP_SETTINGS, slice_of_string(name));
}

/* Turns a refusal in `err` into a loss, and returns any other failure. */
static enum status
add_loss(struct setup_pass *pass, const char *name, const struct error *err)
{
	if (failover_is_passing(err->code))
		return err->code;
	setup_pass_add_loss(
	    pass, SETUP_SETTINGS, slice_of_string(name), err->text);
	return STATUS_OK;
}

/* The node keeps its own classes, which its other clients may need. */
static enum status
add_classes(const struct setup_pass *pass, struct node_link *link,
    const char *classes, struct error *err)
{
	char own[VALUE_BYTES];
	char both[2 * VALUE_BYTES];

	if (read_node(link, EVENTS, own, err) != STATUS_OK)
		return err->code;
	if (!pass->writes || strspn(classes, own) == strlen(classes))
		return STATUS_OK;
	snprintf(both, sizeof(both), "%s%s", own, classes);
	return write_node(link, EVENTS, both, err);
}

static enum status
copy_events(struct setup_pass *pass, const char *classes, struct error *err)
{
	char unsent = classes[strspn(classes, SENT_CLASSES)];

	/* Without K or E, Redis publishes no event. */
	if (strpbrk(classes, "KE") == NULL || is_skipped(pass, EVENTS))
		return STATUS_OK;
	if (unsent != '\0') {
		error_set(err, STATUS_INVALID,
		    "it is %s, and the node sends no events of the class %c; "
		    "enable the others there with CONFIG SET",
		    classes, unsent);
		return add_loss(pass, EVENTS, err);
	}
	FOR_EACH_SETUP_TARGET(target, pass)
	if (add_classes(pass, &target->writer.link, classes, err) != STATUS_OK)
		return add_loss(pass, EVENTS, err);
	if (pass->informs || pass->writes)
		kvctl_note("the setting " EVENTS " %s %s", classes,
		    pass->writes ? "is copied"
				 : "will be copied before the cutover");
	return STATUS_OK;
}

/* Only a number above the default shows that applications need it. */
static enum status
check_databases(struct setup_pass *pass, const char *text, struct error *err)
{
	unsigned long count = strtoul(text, NULL, 10);
	char own[VALUE_BYTES];

	if (count <= REDIS_DATABASES_DEFAULT ||
	    pass->source->address->database >= 0 || is_skipped(pass, DATABASES))
		return STATUS_OK;
	FOR_EACH_SETUP_TARGET(target, pass)
	{
		if (read_node(&target->writer.link, DATABASES, own, err) !=
		    STATUS_OK)
			return add_loss(pass, DATABASES, err);
		if (strtoul(own, NULL, 10) >= count)
			continue;
		error_set(err, STATUS_INVALID,
		    "it is %lu, and the node has %s; raise limits.databases",
		    count, own);
		return add_loss(pass, DATABASES, err);
	}
	return STATUS_OK;
}

static bool
has_limit(const struct setup_pass *pass)
{
	return pass->facts.evicts && pass->facts.used_bytes_max > 0 &&
	    !is_skipped(pass, POLICY);
}

static enum status
check_no_limits(struct node_link *link, struct error *err)
{
	const struct frame_request info = {.opcode = FRAME_OPCODE_INFO};
	struct size_limits limits = {0};
	struct frame_reply reply;
	bool has_limits;

	if (node_link_call(link, &info, &reply, err) != STATUS_OK)
		return err->code;
	size_limits_set_list(&limits, frame_reply_info(&reply, "size_limits"));
	has_limits = limits.limits[SHARED_LIMIT].bytes > 0;
	for (unsigned i = 0; i < SHARED_LIMIT; i++)
		has_limits |= limits.has_own[i];
	return has_limits
	    ? error_set(err, STATUS_INVALID, "the node has limits of its own")
	    : STATUS_OK;
}

/* The limit is copied only if it covers the same keys as on the source. */
static enum status
check_limit_fits(struct setup_pass *pass, struct error *err)
{
	if (arguments_has(pass->kvctl->arguments, OPTION_SCAN) ||
	    pass->source->address->database >= 0)
		return error_set(
		    err, STATUS_INVALID, "the node may have other keys");
	if (pass->facts.is_in_cluster || pass->targets->is_sharded)
		return error_set(
		    err, STATUS_INVALID, "each shard has its own limit");
	return setup_pass_has_node(pass)
	    ? check_no_limits(&pass->targets->targets->writer.link, err)
	    : STATUS_OK;
}

/* Returns the command with which the operator sets the source's limit. */
static struct advice
advise_limit(const struct setup_pass *pass)
{
	const struct source_facts *facts = &pass->facts;
	int database = pass->source->address->database;

	if (database >= 0)
		return advice_format("limit set %d %" PRIu64 " %s",
		    arguments_has(pass->kvctl->arguments, OPTION_DB)
			? pass->kvctl->database
			: database,
		    facts->used_bytes_max, facts->eviction_policy);
	return advice_format("limit set " MAXMEMORY_NAME " %" PRIu64 " %s",
	    facts->used_bytes_max, facts->eviction_policy);
}

/* A limit would evict imported keys, so it is set after the import. */
static enum status
check_eviction(struct setup_pass *pass, struct error *err)
{
	struct error obstacle;

	if (!has_limit(pass))
		return STATUS_OK;
	if (check_limit_fits(pass, &obstacle) != STATUS_OK) {
		error_set(err, obstacle.code,
		    "%s; to evict keys as the source does, run %s after the "
		    "import",
		    obstacle.text, advise_limit(pass).text);
		return add_loss(pass, POLICY, err);
	}
	if (pass->informs)
		kvctl_note("after the cutover the node will evict keys as the "
			   "source does, by %s above %" PRIu64
			   " bytes; --skip " SETUP_SETTINGS ":" POLICY
			   " leaves it unlimited",
		    pass->facts.eviction_policy, pass->facts.used_bytes_max);
	return STATUS_OK;
}

void
source_settings_copy_limit(struct setup_pass *pass)
{
	const struct source_facts *facts = &pass->facts;
	struct node_link *link = &pass->targets->targets->writer.link;
	char bytes[VALUE_BYTES];
	struct error err;

	if (!has_limit(pass))
		return;
	snprintf(bytes, sizeof(bytes), "%" PRIu64, facts->used_bytes_max);
	if (check_limit_fits(pass, &err) == STATUS_OK &&
	    write_node(link, POLICY, facts->eviction_policy, &err) ==
		STATUS_OK &&
	    write_node(link, MAXMEMORY_NAME, bytes, &err) == STATUS_OK)
		kvctl_note("the node now evicts keys by %s above %s bytes of "
			   "keys and values",
		    facts->eviction_policy, bytes);
	else
		kvctl_shortfall(
		    "the source's maxmemory is not copied (%s); run %s",
		    err.text, advise_limit(pass).text);
}

enum status
source_settings_run(struct setup_pass *pass, struct error *err)
{
	char value[VALUE_BYTES];
	bool is_allowed = false;

	if (check_eviction(pass, err) != STATUS_OK ||
	    read_source(pass, EVENTS, value, &is_allowed, err) != STATUS_OK)
		return err->code;
	if (!is_allowed)
		return STATUS_OK;
	if (copy_events(pass, value, err) != STATUS_OK ||
	    read_source(pass, DATABASES, value, &is_allowed, err) != STATUS_OK)
		return err->code;
	return check_databases(pass, value, err);
}

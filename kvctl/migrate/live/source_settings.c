/*
 * The settings of a source that change what its applications observe: keyspace
 * notifications, eviction, and the number of databases.
 */
#include <inttypes.h>
#include <stdio.h>

#include "common/base/text.h"
#include "common/client/redis/redis_address.h"
#include "common/client/redis/redis_client.h"
#include "kvctl/cli/advice.h"
#include "kvctl/migrate/live/setup_pass.h"

#define EVENTS "notify-keyspace-events"
#define DATABASES "databases"
#define POLICY "maxmemory-policy"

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
	const struct redis_reply *reply;
	char own[VALUE_BYTES];
	char both[2 * VALUE_BYTES];

	if (read_node(link, EVENTS, own, err) != STATUS_OK)
		return err->code;
	if (!pass->writes || strspn(classes, own) == strlen(classes))
		return STATUS_OK;
	snprintf(both, sizeof(both), "%s%s", own, classes);
	return node_link_request(link, 0,
	    WORDS(slice_of_string("CONFIG"), slice_of_string("SET"),
		slice_of_string(EVENTS), slice_of_string(both)),
	    &reply, err);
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

/*
 * A limit would evict imported keys, and Redis's counts memory, not the size of
 * the data. So the operator must choose one.
 */
static enum status
check_eviction(struct setup_pass *pass, struct error *err)
{
	const struct source_facts *facts = &pass->facts;

	if (!facts->evicts || facts->used_bytes_max == 0 ||
	    is_skipped(pass, POLICY))
		return STATUS_OK;
	error_set(err, STATUS_INVALID,
	    "the source evicts keys by %s above %" PRIu64
	    " bytes, and the node must not during an import; run %s after it",
	    facts->eviction_policy, facts->used_bytes_max, ADVICE("limit set"));
	return add_loss(pass, POLICY, err);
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

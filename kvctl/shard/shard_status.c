#include "kvctl/shard/shard_status.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/codec/hex.h"
#include "common/os/sleep.h"
#include "common/client/moment.h"
#include "kvctl/cli/advice.h"
#include "kvctl/cli/field.h"
#include "kvctl/cli/output.h"
#include "kvctl/shard/move_report.h"
#include "kvctl/shard/move_stalls.h"
#include "kvctl/shard/shard_problems.h"
#include "kvctl/shard/shard_sync.h"
#include "kvctl/shard/slot_text.h"

#define JOIN_TIMEOUT_MS 10000
#define POLL_MS 50

static const char *const state_names[] = {
    [SHARD_DOWN] = "down",
    [SHARD_UP] = "up",
    [SHARD_WAITING] = "waiting",
    [SHARD_REPLACED] = "replaced",
};

static const char *const port_names[SHARD_PORT_COUNT] = {
    [SHARD_PORT_TCP] = "tcp",
    [SHARD_PORT_CLUSTER] = "cluster",
    [SHARD_PORT_HTTP] = "http",
    [SHARD_PORT_STATUS] = "status",
};

/* The nodes of a shard that is down come from a row, which may be outdated. */
static json_t *
describe_node(const struct shard_link *link, const struct shard_node *node)
{
	json_t *object = json_pack("{s:s, s:s, s:s}", "name", node->name, "id",
	    node->id, "state",
	    link->state == SHARD_DOWN ? "unknown"
		: !node->is_up        ? "down"
		: node->is_leader     ? "leader"
				      : "follower");

	for (size_t port = 0; port < SHARD_PORT_COUNT; port++)
		json_object_set_new(object, port_names[port],
		    json_string(node->addresses[port]));
	return object;
}

static json_t *
describe_slots(const struct slot_table *table)
{
	json_t *ranges = json_array();

	for (size_t i = 0; i < table->range_count; i++) {
		const struct slot_range *range = &table->ranges[i];

		if (slot_state_is_served(range->state))
			json_array_append_new(ranges,
			    json_pack("{s:i, s:i, s:I}", "first", range->first,
				"last", range->last, "epoch",
				(json_int_t)range->epoch));
	}
	return ranges;
}

static json_t *
describe_shard(const struct shard_link *link)
{
	const struct slot_table *table = link->info.table;
	json_t *nodes = json_array();
	const char *leader = NULL;

	for (size_t i = 0; i < link->info.node_count; i++) {
		const struct shard_node *node = &link->info.nodes[i];

		json_array_append_new(nodes, describe_node(link, node));
		if (node->is_leader && link->state != SHARD_DOWN)
			leader = node->name;
	}
	return json_pack("{s:i, s:s, s:o, s:o, s:i, s:s?, s:s, s:o}", "shard",
	    (int)link->number, "state", state_names[link->state], "instance",
	    json_sprintf("%016" PRIx64, table->instance_id), "slots",
	    describe_slots(table), "slot_count", (int)table->served_count,
	    "leader", leader, "contact", link->info.contact, "nodes", nodes);
}

/* Returns the report, without problems and notes yet. */
static json_t *
describe_deployment(const struct deployment *deployment)
{
	const struct slot_table *table = deployment->shards[0].info.table;
	char id[2 * DEPLOYMENT_ID_BYTES + 1];
	json_t *shards = json_array();

	if (table != NULL)
		hex_format(id, table->deployment_id, DEPLOYMENT_ID_BYTES);
	for (size_t i = 0; table != NULL && i < deployment->count; i++)
		json_array_append_new(
		    shards, describe_shard(&deployment->shards[i]));
	return json_pack("{s:s?, s:o, s:o, s:[], s:[]}", "deployment",
	    table != NULL ? id : NULL, "shards", shards, "moves",
	    move_report_describe_open(deployment), "problems", "notes");
}

static void
print_shard(const json_t *shard)
{
	struct slot_set slots = {0};
	struct buffer text = {0};
	const json_t *range;
	size_t i;

	/* Adjacent ranges may differ in their epochs, which are not shown. */
	json_array_foreach(json_object_get(shard, "slots"), i, range)
	    slot_set_add(&slots, (int)field_number(range, "first"),
		(int)field_number(range, "last"));
	printf("%-5lld  %-8s  %5lld  %s\n", field_number(shard, "shard"),
	    field_text(shard, "state"), field_number(shard, "slot_count"),
	    i == 0 ? "-" : slot_text_format(&slots, &text));
	buffer_deinit(&text);
}

static const char *
text_or_dash(const json_t *object, const char *name)
{
	return field_is(object, name, "") ? "-" : field_text(object, name);
}

/* Returns the width of the widest value of a field of the nodes. */
static int
measure_column(const json_t *shards, const char *name)
{
	size_t width = strlen(name);
	const json_t *shard;
	const json_t *node;
	size_t i;
	size_t j;

	json_array_foreach(shards, i, shard)
	{
		json_array_foreach(json_object_get(shard, "nodes"), j, node)
		{
			if (strlen(field_text(node, name)) > width)
				width = strlen(field_text(node, name));
		}
	}
	return (int)width;
}

static void
print_nodes(const json_t *shards)
{
	int name_width = measure_column(shards, "name");
	int tcp_width = measure_column(shards, "tcp");
	const json_t *shard;
	const json_t *node;
	size_t i;
	size_t j;

	printf("\nSHARD  %-*s  %-8s  %-*s  CLUSTER PORT\n", name_width, "NODE",
	    "STATE", tcp_width, "TCP");
	json_array_foreach(shards, i, shard)
	{
		json_array_foreach(json_object_get(shard, "nodes"), j, node)
		    printf("%-5lld  %-*s  %-8s  %-*s  %s\n",
			field_number(shard, "shard"), name_width,
			text_or_dash(node, "name"), field_text(node, "state"),
			tcp_width, text_or_dash(node, "tcp"),
			text_or_dash(node, "cluster"));
	}
}

static void
print_sentences(const char *label, const json_t *sentences)
{
	const json_t *sentence;
	size_t i;

	json_array_foreach(sentences, i, sentence)
	{
		printf("%s%s: ", i == 0 ? "\n" : "", label);
		output_escaped(slice_of_string(json_string_value(sentence)));
		putchar('\n');
	}
}

static void
print_text(const json_t *report)
{
	const json_t *shards = json_object_get(report, "shards");
	const json_t *shard;
	size_t i;

	if (json_array_size(shards) == 0) {
		puts("this store is not a shard");
	} else {
		printf("deployment %s\n\nSHARD  STATE     SLOTS  RANGES\n",
		    field_text(report, "deployment"));
		json_array_foreach(shards, i, shard) print_shard(shard);
		print_nodes(shards);
		move_report_print_open(json_object_get(report, "moves"));
	}
	print_sentences("problem", json_object_get(report, "problems"));
	print_sentences("note", json_object_get(report, "notes"));
}

/* Prints and releases the report. Returns true if it has no problems. */
static bool
print_report(const struct kvctl *kvctl, json_t *report)
{
	bool is_well =
	    json_array_size(json_object_get(report, "problems")) == 0;

	json_object_set_new(report, "well", json_boolean(is_well));
	if (kvctl->is_json) {
		output_json(report);
	} else {
		print_text(report);
		json_decref(report);
	}
	return is_well;
}

static enum exit_code
report_status(const struct kvctl *kvctl, const struct deployment *deployment)
{
	json_t *report = describe_deployment(deployment);
	json_t *problems = json_object_get(report, "problems");

	shard_problems_of_maps(deployment, problems);
	shard_problems_of_unowned_slots(deployment, problems);
	shard_problems_of_nodes(deployment, problems);
	move_stalls_add_problems(kvctl, deployment, problems);
	if (!shard_problems_of_settings(deployment, problems))
		json_array_append_new(json_object_get(report, "notes"),
		    json_string("users, limits and functions were not "
				"compared: that needs the permission for ACL "
				"SETUSER"));
	move_report_add_notes(
	    kvctl, deployment, json_object_get(report, "notes"));
	return print_report(kvctl, report) ? EXIT_DONE : EXIT_REFUSED;
}

enum exit_code
kvctl_shard_status(const struct kvctl *kvctl)
{
	struct deployment deployment;
	enum exit_code code = deployment_open_at_words(kvctl, &deployment);

	if (code == EXIT_DONE) {
		deployment_read_moves(&deployment,
		    kvctl->consistency != CONSISTENCY_DEFAULT
			? kvctl->consistency
			: CONSISTENCY_QUORUM);
		code = report_status(kvctl, &deployment);
	}
	deployment_deinit(&deployment);
	return code;
}

static bool
has_joined(const struct deployment *deployment, unsigned number)
{
	const struct shard_link *link = deployment_find(deployment, number);

	if (link == NULL || link->state != SHARD_UP)
		return false;
	for (size_t i = 0; i < deployment->count; i++) {
		const struct shard_link *other = &deployment->shards[i];
		const struct shard_info *row =
		    shard_map_find(&other->report.map, number);

		if (other->state != SHARD_DOWN &&
		    (row == NULL ||
			!deployment_has_same_slots(
			    row->table, link->info.table)))
			return false;
	}
	return true;
}

/* A sharder may have polled between the writes of a row and of its table. */
static void
wait_until_joined(struct deployment *deployment, unsigned number)
{
	uint64_t end_ms = moment_ms() + JOIN_TIMEOUT_MS;

	deployment_read_moves(deployment, CONSISTENCY_QUORUM);
	while (number != 0 && !has_joined(deployment, number) &&
	    moment_ms() < end_ms) {
		sleep_ms(POLL_MS);
		deployment_refresh(deployment);
	}
}

/* Such shards serve their keys, but exchange no messages or slots. */
static void
report_separation(
    const struct deployment *deployment, unsigned number, json_t *problems)
{
	size_t first = json_array_size(problems);

	shard_problems_of_contact(deployment, number, problems);
	for (size_t i = first; i < json_array_size(problems); i++)
		kvctl_shortfall(
		    "%s", json_string_value(json_array_get(problems, i)));
}

static enum exit_code
verify(const struct kvctl *kvctl, json_t *changes, unsigned number,
    bool accepts_unowned)
{
	struct deployment deployment;
	bool is_done = false;

	if (!kvctl->is_json)
		shard_sync_print(changes, true);
	if (deployment_open(kvctl, &deployment) == EXIT_DONE) {
		json_t *problems;
		json_t *report;

		wait_until_joined(&deployment, number);
		report = describe_deployment(&deployment);
		problems = json_object_get(report, "problems");
		json_object_set(report, "changes", changes);
		shard_problems_of_maps(&deployment, problems);
		if (!accepts_unowned)
			shard_problems_of_unowned_slots(&deployment, problems);
		if (number != 0)
			(void)shard_problems_of_settings(&deployment, problems);
		is_done = number != 0 ? has_joined(&deployment, number)
				      : json_array_size(problems) == 0;
		if (accepts_unowned)
			shard_problems_of_unowned_slots(&deployment, problems);
		report_separation(&deployment, number, problems);
		(void)print_report(kvctl, report);
	}
	deployment_deinit(&deployment);
	if (is_done)
		return EXIT_DONE;
	return kvctl_say(EXIT_OUTCOME_UNKNOWN,
	    "the deployment has problems; see %s", ADVICE("shard status"));
}

enum exit_code
shard_status_verify(const struct kvctl *kvctl, json_t *changes, unsigned number)
{
	return verify(kvctl, changes, number, false);
}

enum exit_code
shard_status_verify_with_loss(const struct kvctl *kvctl, json_t *changes)
{
	return verify(kvctl, changes, 0, true);
}

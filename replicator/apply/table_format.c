#include "replicator/apply/table_format.h"

#include "common/base/mem.h"
#include "common/command/features.h"
#include "common/ipc/ipc_server.h"
#include "common/loop/loop.h"
#include "replicator/apply/new_cluster.h"
#include "replicator/apply/store_requests.h"
#include "replicator/node/replicator.h"

/* The store is asked again and again, since it can be replaced. */
#define TICK_MS 1000
#define UNDECIDED_TICK_MS 100

struct table_format {
	struct loop *loop;
	struct replicator *replicator;
	struct store_requests *store;
	const char *sink;
	struct new_cluster *new_cluster; /* NULL unless the cluster is new */
	struct loop_timer *tick;
	struct store_call call;
	uint8_t upgrades; /* the payload of the call */
	bool is_undecided; /* this node may be a member of a new cluster */
};

bool
table_format_is_upgraded(struct replicator *replicator)
{
	struct replicator_member member;

	for (size_t i = 0; replicator_member(replicator, i, &member); i++) {
		if (member.hello->store_format >= STORE_FORMAT_CHECKSUMS)
			return true;
	}
	return false;
}

/* Returns true once all members have said that the cluster is new. */
static bool
is_cluster_new(struct table_format *format)
{
	struct replicator_member member;
	bool are_all_new = true;
	bool is_member = false;

	for (size_t i = 0; replicator_member(format->replicator, i, &member);
	     i++) {
		const struct hello *hello = member.hello;

		if (hello->store_format == STORE_FORMAT_OLD ||
		    (hello->software[0] != '\0' &&
			!hello_reads_entry_checksums(hello)))
			format->is_undecided = false;
		are_all_new &= hello->store_format == STORE_FORMAT_UNDECIDED;
		is_member |= member.is_self;
	}
	return format->is_undecided && is_member && are_all_new;
}

static void
on_answer(void *context, enum status status, struct slice reply)
{
	struct table_format *format = context;

	if (status == STATUS_OK && reply.size == 1 && reply.data[0] == 1) {
		format->is_undecided = false;
		replicator_note_format(
		    format->replicator, STORE_FORMAT_CHECKSUMS);
	} else if (status == STATUS_OK || status == STATUS_INVALID) {
		/* INVALID comes from the storaged of an older release. */
		replicator_note_format(format->replicator,
		    format->is_undecided ? STORE_FORMAT_UNDECIDED
					 : STORE_FORMAT_OLD);
	}
	loop_timer_start(
	    format->tick, format->is_undecided ? UNDECIDED_TICK_MS : TICK_MS);
}

static void
on_tick(void *context)
{
	struct table_format *format = context;

	if (format->new_cluster == NULL && is_cluster_new(format))
		format->new_cluster = new_cluster_create(
		    format->loop, format->replicator, format->sink);
	format->upgrades = format->new_cluster != NULL ||
	    table_format_is_upgraded(format->replicator);
	format->call = (struct store_call){.type = IPC_FORMAT,
	    .payload = slice_of(&format->upgrades, 1),
	    .waits = true,
	    .on_done = on_answer,
	    .context = format};
	store_requests_call(format->store, &format->call);
}

struct table_format *
table_format_create(struct loop *loop, struct replicator *replicator,
    struct store_requests *store, const char *sink, bool is_store_empty)
{
	struct table_format *format = mem_new(sizeof(*format));

	format->replicator = replicator;
	format->store = store;
	format->loop = loop;
	format->sink = sink;
	format->is_undecided =
	    is_store_empty && replicator_configuration(replicator) == NULL;
	format->tick = loop_timer_create(loop, on_tick, format);
	loop_timer_start(format->tick, 0);
	return format;
}

void
table_format_close(struct table_format *format)
{
	if (format == NULL)
		return;
	new_cluster_close(format->new_cluster);
	loop_timer_close(format->tick);
	mem_free(format);
}

static enum status
check_members(
    struct replicator *replicator, bool needs_apply_v2, struct error *err)
{
	struct replicator_member member;
	size_t count = 0;

	for (; replicator_member(replicator, count, &member); count++) {
		const char *name = member.server->name;

		/* A member that is down may come back with an older release. */
		if (!member.is_up || member.hello->software[0] == '\0')
			return error_set(err, STATUS_UNAVAILABLE,
			    "%s does not answer, so its release is not known; "
			    "start it, or remove it from the cluster",
			    name);
		if (!hello_reads_entry_checksums(member.hello) ||
		    (needs_apply_v2 &&
			hello_lacks_feature(member.hello, FEATURE_APPLY_V2)))
			return error_set(err, STATUS_VERSION,
			    "%s runs %s, which cannot read the new "
			    "format; upgrade all nodes first",
			    name, member.hello->software);
	}
	return count > 0 ? STATUS_OK
			 : error_set(err, STATUS_UNAVAILABLE,
			       "the node is not a member of a cluster yet");
}

void
table_format_add(struct table_format *format, struct ipc_request *request,
    struct slice payload, uint32_t features)
{
	bool needs_apply_v2 = (features & FEATURE_APPLY_V2) == 0 &&
	    payload.size == 1 &&
	    payload.data[0] == IPC_FORMAT_TABLES_BEFORE_APPLY_V2;
	struct error err;

	if ((!needs_apply_v2 && table_format_is_upgraded(format->replicator)) ||
	    check_members(format->replicator, needs_apply_v2, &err) ==
		STATUS_OK)
		store_requests_pass(
		    format->store, request, IPC_FORMAT, payload);
	else
		ipc_request_reply(request, err.code, slice_of_string(err.text));
}

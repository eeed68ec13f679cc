#include "frontend/core/messaging/message_audit.h"

#include "common/base/mem.h"
#include "common/handover/state_coder.h"
#include "common/pubsub/pubsub_event.h"

struct audited_publisher {
	uint64_t id;
	uint64_t received; /* its last total, and the messages since */
	uint64_t seen_ms;
	bool has_total;
	bool is_excused;
};

void
message_audit_deinit(struct message_audit *audit)
{
	mem_free(audit->publishers);
}

static struct audited_publisher *
find_publisher(struct message_audit *audit, uint64_t id)
{
	size_t at = 0;

	for (size_t i = 0; i < audit->count; i++) {
		if (audit->publishers[i].id == id)
			return &audit->publishers[i];
		if (audit->publishers[i].seen_ms <
		    audit->publishers[at].seen_ms)
			at = i;
	}
	if (audit->count < AUDIT_PUBLISHERS_MAX) {
		at = audit->count++;
		audit->publishers = mem_resize(audit->publishers,
		    audit->count * sizeof(*audit->publishers));
	}
	audit->publishers[at] = (struct audited_publisher){.id = id};
	return &audit->publishers[at];
}

void
message_audit_count(
    struct message_audit *audit, uint64_t publisher, uint64_t now_ms)
{
	struct audited_publisher *found = find_publisher(audit, publisher);

	found->received++;
	found->seen_ms = now_ms;
}

void
message_audit_excuse(struct message_audit *audit)
{
	for (size_t i = 0; i < audit->count; i++)
		audit->publishers[i].is_excused = true;
}

bool
message_audit_check(struct message_audit *audit,
    const struct pubsub_total *total, uint64_t subscribed_ms, uint64_t now_ms)
{
	struct audited_publisher *found =
	    find_publisher(audit, total->publisher);
	/* Messages from before this worker's start are in the total too. */
	bool is_comparable = found->has_total ||
	    total->first_age_ms <= now_ms - audit->started_ms;
	bool is_lost = is_comparable && !found->is_excused &&
	    found->received < total->count;

	*found = (struct audited_publisher){.id = total->publisher,
	    .received = total->count,
	    .seen_ms = now_ms,
	    .has_total = true};
	return is_lost && subscribed_ms <= now_ms &&
	    total->last_age_ms <= now_ms - subscribed_ms;
}

void
message_audit_code(struct message_audit *audit, struct state_coder *coder)
{
	audit->started_ms = state_past(coder, audit->started_ms);
	STATE_NUMBER(coder, audit->count, AUDIT_PUBLISHERS_MAX);
	if (coder->is_decoding) {
		mem_free(audit->publishers);
		audit->publishers =
		    mem_new_array(audit->count + 1, sizeof(*audit->publishers));
	}
	for (size_t i = 0; i < audit->count; i++) {
		struct audited_publisher *publisher = &audit->publishers[i];

		STATE_NUMBER(coder, publisher->id, UINT64_MAX);
		STATE_NUMBER(coder, publisher->received, UINT64_MAX);
		publisher->seen_ms = state_past(coder, publisher->seen_ms);
		publisher->has_total = state_flag(coder, publisher->has_total);
		publisher->is_excused =
		    state_flag(coder, publisher->is_excused);
	}
}

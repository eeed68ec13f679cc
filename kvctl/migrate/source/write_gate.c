#include "kvctl/migrate/source/write_gate.h"

#include "common/client/moment.h"
#include "kvctl/migrate/source/redis_source.h"

#define RENEW_MS 1000
#define LONG_MS 3600000

static enum status
pause_for(struct write_gate *gate, int ms, struct error *err)
{
	return redis_source_call(
	    gate->source, err, "CLIENT PAUSE %d WRITE", ms);
}

static enum status
refuse(struct write_gate *gate, struct error *err)
{
	enum status status;

	if (gate->is_refusing)
		return STATUS_OK;
	status = redis_source_refuse_writes(gate->source, err);
	/* Without a reply the setting may have changed, so restore it later. */
	gate->is_refusing = status != STATUS_INVALID;
	return status;
}

enum status
write_gate_hold(struct write_gate *gate, struct error *err)
{
	uint64_t now_ms = moment_ms();
	enum status status;

	if (gate->is_refusing ||
	    (gate->closed_ms != 0 && now_ms < gate->renewed_ms + RENEW_MS))
		return STATUS_OK;
	gate->renewed_ms = now_ms;
	if (gate->closed_ms == 0)
		gate->closed_ms = now_ms;
	if (gate->must_not_pause)
		return refuse(gate, err);
	status = pause_for(gate, WRITE_GATE_HOLD_MS, err);
	/* Redis before 6.2 replies with an error. */
	gate->has_waiting = status == STATUS_OK || gate->source->reply == NULL;
	return gate->has_waiting || gate->source->node != NULL
	    ? status
	    : refuse(gate, err);
}

enum status
write_gate_shut(struct write_gate *gate, struct error *err)
{
	enum status status = refuse(gate, err);

	if (status == STATUS_INVALID) {
		gate->is_long = true;
		status = pause_for(gate, LONG_MS, err);
	}
	if (status != STATUS_OK)
		return status;
	gate->has_shut_replicas = true;
	source_replicas_refuse_writes(&gate->replicas);
	return STATUS_OK;
}

enum status
write_gate_let_go(struct write_gate *gate, struct error *err)
{
	gate->closed_ms = 0;
	return gate->is_long || !gate->has_waiting
	    ? STATUS_OK
	    : redis_source_call(gate->source, err, "CLIENT UNPAUSE");
}

enum status
write_gate_open(struct write_gate *gate, struct error *err)
{
	enum status status = STATUS_OK;

	if (gate->has_shut_replicas && !gate->was_refusing)
		source_replicas_allow_writes(&gate->replicas);
	gate->has_shut_replicas = false;
	if (gate->is_refusing && !gate->was_refusing)
		status = redis_source_allow_writes(gate->source, err);
	gate->is_refusing = false;
	gate->is_long = false;
	if (status != STATUS_OK) {
		gate->closed_ms = 0;
		return status;
	}
	return write_gate_let_go(gate, err);
}

/* The master is last, because its setting makes the next run try again. */
enum status
write_gate_restore(struct redis_source *source,
    void (*report)(const char *format, ...) PRINTF_LIKE(1, 2),
    struct error *err)
{
	struct source_replicas replicas = {.master = source, .report = report};

	source_replicas_allow_writes(&replicas);
	source_replicas_deinit(&replicas);
	return redis_source_allow_writes(source, err);
}

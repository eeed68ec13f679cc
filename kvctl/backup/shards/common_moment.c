#include "kvctl/backup/shards/common_moment.h"

#include <stdio.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/protocols/workers/write_hold.h"
#include "common/os/clock.h"
#include "common/os/sleep.h"
#include "common/client/moment.h"
#include "kvctl/shard/shard_figures.h"

#define ATTEMPTS_MAX 10
/* Clients get at least as much time as an attempt may take from them. */
#define RETRY_MS WRITE_HOLD_MS_MAX
#define RENEWAL_S (BACKUP_LEASE_MS / 1000 / 6)

static void *
run_step(void *context)
{
	struct shard_checkpoint *shard = context;

	shard->result.code = remote_store_call(&shard->store, shard->step,
	    shard->step.verb == BACKUP_LIST ? &shard->files : NULL,
	    &shard->result);
	return NULL;
}

/* Takes a step on all reserved shards in parallel, and waits for them. */
static enum status
step_all(struct common_moment *moment, enum backup_verb verb, uint64_t number,
    struct error *err)
{
	enum status status = STATUS_OK;

	for (size_t i = 0; i < moment->deployment.count; i++) {
		struct shard_checkpoint *shard = &moment->shards[i];

		shard->step =
		    (struct backup_request){.verb = verb, .number = number};
		shard->has_thread = shard->is_reserved &&
		    pthread_create(&shard->thread, NULL, run_step, shard) == 0;
		if (shard->is_reserved && !shard->has_thread)
			run_step(shard);
	}
	for (size_t i = 0; i < moment->deployment.count; i++) {
		struct shard_checkpoint *shard = &moment->shards[i];

		if (shard->has_thread)
			pthread_join(shard->thread, NULL);
		if (status == STATUS_OK &&
		    error_copy(err, &shard->result) != STATUS_OK)
			status = error_wrap(err, "shard %u",
			    moment->deployment.shards[i].number);
	}
	return status;
}

/* A lost reservation fails the next read of that shard. */
static void *
renew_reservation(void *context)
{
	const struct backup_request renew = {.verb = BACKUP_RENEW};
	struct shard_checkpoint *shard = context;
	struct timespec next;
	struct error ignored;

	for (;;) {
		clock_gettime(CLOCK_MONOTONIC, &next);
		next.tv_sec += RENEWAL_S;
		if (sem_clockwait(&shard->stop, CLOCK_MONOTONIC, &next) == 0)
			return NULL;
		(void)!remote_store_call(&shard->store, renew, NULL, &ignored);
	}
}

static size_t
find_leader(const struct shard_link *link)
{
	for (size_t i = 0; i < link->info.node_count; i++)
		if (link->info.nodes[i].is_leader)
			return i;
	return link->report.self;
}

/* In the order of the shards, so that one of two concurrent backups wins. */
static enum status
reserve_all(
    const struct kvctl *kvctl, struct common_moment *moment, struct error *err)
{
	const struct backup_request reserve = {.verb = BACKUP_RESERVE};
	size_t count = moment->deployment.count;

	moment->shards = mem_new_array(count, sizeof(*moment->shards));
	for (size_t i = 0; i < count; i++) {
		const struct shard_link *link = &moment->deployment.shards[i];
		struct shard_checkpoint *shard = &moment->shards[i];

		remote_store_open(&shard->store, kvctl, link, find_leader(link),
		    moment->token);
		if (remote_store_call(&shard->store, reserve, NULL, err) !=
		    STATUS_OK)
			return error_wrap(err, "shard %u", link->number);
		shard->is_reserved = true;
		shard->provenance.table = slot_table_retain(link->info.table);
		CHECK(sem_init(&shard->stop, 0, 0) == 0);
		shard->has_renewer = pthread_create(&shard->renewer, NULL,
					 renew_reservation, shard) == 0;
		if (!shard->has_renewer)
			return error_set(
			    err, STATUS_LIMITED, "cannot start a thread");
	}
	return STATUS_OK;
}

/* A shard that was added meanwhile may have received slots. */
static enum status
check_no_new_shard(struct deployment *deployment, struct error *err)
{
	const struct shard_map *map = &deployment->shards[0].report.map;

	if (shard_link_refresh(&deployment->shards[0], err) != STATUS_OK)
		return error_wrap(err, "shard 1");
	for (size_t i = 0; i < map->count; i++)
		if (deployment_find(deployment, map->shards[i].table->shard) ==
		    NULL)
			return error_set(err, STATUS_CONFLICT,
			    "shard %u was added meanwhile",
			    map->shards[i].table->shard);
	return STATUS_OK;
}

/*
 * `provenance` has the table from before the checkpoint. If a move has changed
 * it since, the checkpoint's table is unknown, and nothing is recorded.
 */
static void
describe_checkpoint(struct shard_link *link, struct provenance *provenance)
{
	struct error ignored;

	if (shard_link_refresh(link, &ignored) != STATUS_OK ||
	    !slot_table_equal(provenance->table, link->info.table)) {
		provenance_deinit(provenance);
		return;
	}
	provenance->is_recorded = true;
	provenance->instance_id = link->report.instance_id;
	provenance->key_count = shard_figures_read_size(link).key_count;
	if (link->info.node_count > 0)
		snprintf(provenance->node, sizeof(provenance->node), "%s",
		    link->info.nodes[find_leader(link)].name);
}

/* Returns CONFLICT if another attempt may succeed. */
static enum status
make_checkpoints(struct common_moment *moment, struct error *err)
{
	uint64_t begun_ms = moment_ms();
	enum status status =
	    step_all(moment, BACKUP_HOLD, WRITE_HOLD_MS_MAX, err);
	struct error ignored;

	if (status == STATUS_OK)
		status = step_all(moment, BACKUP_BEGIN, 0, err);
	moment->time_ms = clock_wall_ms(&clock_system);
	if (status == STATUS_OK)
		status = step_all(moment, BACKUP_SEAL, 0, err);
	/* A hold also lapses by itself. */
	(void)step_all(moment, BACKUP_HOLD, 0, &ignored);
	moment->pause_ms = moment_ms() - begun_ms;
	if (status == STATUS_OK)
		status = step_all(moment, BACKUP_LIST, 0, err);
	if (status == STATUS_OK)
		status = check_no_new_shard(&moment->deployment, err);
	for (size_t i = 0; status == STATUS_OK && i < moment->deployment.count;
	     i++)
		describe_checkpoint(&moment->deployment.shards[i],
		    &moment->shards[i].provenance);
	return status;
}

/* During a handover some slots have no owner, which is no obstacle. */
static enum exit_code
open_shards(const struct kvctl *kvctl, struct deployment *deployment)
{
	enum exit_code code = deployment_open_joined(kvctl, deployment);

	for (size_t i = 0; code == EXIT_DONE && i < deployment->count; i++) {
		const struct shard_link *link = &deployment->shards[i];

		if (link->state != SHARD_UP)
			code = shard_link_fail(link, &link->failure);
	}
	return code;
}

enum exit_code
common_moment_open(const struct kvctl *kvctl, struct common_moment *out)
{
	struct error err;
	uint64_t token;

	CHECK(getrandom(&token, sizeof(token), 0) == sizeof(token));
	for (int attempt = 1;; attempt++) {
		enum exit_code code;

		*out = (struct common_moment){.token = token | 1};
		code = open_shards(kvctl, &out->deployment);
		if (code != EXIT_DONE)
			return code;
		if (reserve_all(kvctl, out, &err) == STATUS_OK &&
		    make_checkpoints(out, &err) == STATUS_OK)
			return EXIT_DONE;
		if (err.code != STATUS_CONFLICT || attempt == ATTEMPTS_MAX ||
		    kvctl_is_interrupted())
			return kvctl_fail(&err);
		kvctl_note("%s; trying again", err.text);
		common_moment_close(out);
		sleep_ms(RETRY_MS);
	}
}

/* Otherwise a former leader would raise the alert for an old backup. */
void
common_moment_record(
    const struct kvctl *kvctl, const struct common_moment *moment)
{
	const struct backup_request record = {
	    .verb = BACKUP_RECORD, .number = moment->time_ms / 1000};
	struct remote_store store;
	struct error err;

	for (size_t i = 0; i < moment->deployment.count; i++) {
		const struct shard_link *link = &moment->deployment.shards[i];

		for (size_t k = 0; k < link->info.node_count; k++) {
			const struct shard_node *node = &link->info.nodes[k];

			if (!node->is_up ||
			    node->addresses[SHARD_PORT_TCP][0] == '\0')
				continue;
			remote_store_open(
			    &store, kvctl, link, k, moment->token);
			if (remote_store_call(&store, record, NULL, &err) !=
			    STATUS_OK)
				kvctl_note("node %s of shard %u has not "
					   "recorded the backup's time: %s",
				    node->name, link->number, err.text);
			remote_store_deinit(&store);
		}
	}
}

void
common_moment_close(struct common_moment *moment)
{
	struct error ignored;

	/* A node that misses this removes its checkpoint after the lease. */
	if (moment->shards != NULL)
		(void)step_all(moment, BACKUP_END, 0, &ignored);
	for (size_t i = 0;
	     moment->shards != NULL && i < moment->deployment.count; i++) {
		struct shard_checkpoint *shard = &moment->shards[i];

		if (shard->has_renewer) {
			sem_post(&shard->stop);
			pthread_join(shard->renewer, NULL);
			sem_destroy(&shard->stop);
		}
		remote_store_deinit(&shard->store);
		buffer_deinit(&shard->files);
		provenance_deinit(&shard->provenance);
	}
	mem_free(moment->shards);
	deployment_deinit(&moment->deployment);
	*moment = (struct common_moment){0};
}

#include "supervisor/workers/live_settings.h"

#include <stdio.h>

#include "common/base/check.h"
#include "common/base/text.h"
#include "common/log/log.h"
#include "common/worker/control_message.h"
#include "common/worker/settings.h"
#include "config/config.h"
#include "supervisor/plan/named_files.h"
#include "supervisor/plan/plan.h"
#include "supervisor/workers/child.h"

/* common/worker/worker.c applies these. */
static const char *const of_all_workers[] = {
    "log_level", "heartbeat_ms", "stop_ms", NULL};

/*
 * The shares of memory (config/memory_plan.h), which each worker's
 * on_settings() applies. storaged sizes its memtables only at its start.
 */
static const char *const of_memory[] = {"memory_bytes", "cache_bytes",
    "park_bytes_max", "client_memory_bytes", "password_hashes",
    "password_bytes_max", "password_cost", NULL};

/* frontend/core/front_settings.c and the roles apply these. */
static const char *const of_frontends[] = {"connections_max",
    "address_connections", "client_requests", "client_bytes", "key_bytes_max",
    "value_bytes_max", "batch_bytes_max", "idle_timeout_ms",
    "request_timeout_ms", "park_timeout_ms", "access", "other_hosts",
    "allowed_hosts", "tls_certificate", "tls_certificate_ns", "tls_key",
    "tls_key_ns", "tls_authority", "tls_authority_ns", "tls_required",
    "cross_slot", "number_format", "read_consistency", "journal_sync",
    "rdb_rules", "shards_user", "valkey_version", "sentinel_master",
    "sentinel_anonymous", "sentinel_closes_at", "sentinel_replicas",
    "sentinel_addr", "master_addr", "default_host", "tcp_addr", "cluster_addr",
    "http_addr", "status_addr", NULL};

/* The readers of common/worker/password_setting.h apply these. */
static const char *const of_password[] = {
    "first_password", "first_password_file_ns", NULL};

/* The exporter reads these for each request. */
static const char *const of_exporter[] = {"hold_ms", NULL};

static const char *const of_indexer[] = {"pace_writes", NULL};

static bool
is_live(struct slice key, enum worker_role role)
{
	return text_is_any(key, of_all_workers) ||
	    text_is_any(key, of_password) ||
	    (role != WORKER_STORAGED && text_is_any(key, of_memory)) ||
	    (role == WORKER_EXPORTER && text_is_any(key, of_exporter)) ||
	    (role == WORKER_INDEXER && text_is_any(key, of_indexer)) ||
	    (roles[role].is_frontend && text_is_any(key, of_frontends));
}

/* Consumes lines up to the next one that needs a restart; empty at the end. */
static struct slice
next_fixed_line(struct slice *text, enum worker_role role)
{
	struct slice line;

	while (text_cut(text, '\n', &line)) {
		struct slice rest = line;
		struct slice key;

		CHECK(text_cut(&rest, '=', &key));
		if (!is_live(key, role))
			return line;
	}
	return SLICE_EMPTY;
}

bool
live_settings_suffice(
    const struct worker_plan *before, const struct worker_plan *after)
{
	struct slice left = buffer_slice(&before->settings);
	struct slice right = buffer_slice(&after->settings);
	struct slice line;

	do {
		line = next_fixed_line(&left, before->role);
		if (!slice_equal(line, next_fixed_line(&right, after->role)))
			return false;
	} while (line.size > 0);
	return true;
}

uint64_t
live_settings_mark_copies(
    const struct config *config, const struct worker_plan *plan)
{
	uint64_t mark = 0;

	for (size_t i = 0; i < plan->fd_count; i++) {
		enum config_key key = (enum config_key)plan->fds[i].which;

		if (plan->fds[i].kind == PLAN_FD_FILE &&
		    named_files_is_revocable(key))
			mark +=
			    named_files_changed_ns(config_text(config, key));
	}
	return mark;
}

void
live_settings_send(const struct config *config, struct child *child)
{
	const struct worker_plan *plan = child->plan;
	struct control_fds copies = {0};
	struct buffer text = {0};
	struct error err;

	child->copies_mark = live_settings_mark_copies(config, plan);
	buffer_append_slice(&text, buffer_slice(&plan->settings));
	/* Each new copy of a file replaces the old one, at the same number. */
	for (size_t i = 0; i < plan->fd_count; i++) {
		char key[32];

		if (plan->fds[i].kind != PLAN_FD_FILE)
			continue;
		CHECK(copies.count < CONTROL_FDS_MAX);
		snprintf(key, sizeof(key), "replaced_fd_%zu", copies.count);
		settings_add(&text, key, "%zu", CONTROL_FD + 1 + i);
		copies.list[copies.count++] = named_files_copy(
		    config_text(config, (enum config_key)plan->fds[i].which));
	}
	child->unconfirmed_settings++;
	if (control_message_send_fds(child->control_fd, CONTROL_SETTINGS,
		buffer_slice(&text), &copies, &err) != STATUS_OK) {
		log_event(LOG_WARN, "settings_not_sent",
		    "worker=%s error=\"%s\"", plan->name, err.text);
		child_kill(child);
	}
	control_fds_close(&copies);
	buffer_forget(&text);
}

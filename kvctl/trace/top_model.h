/*
 * top_model - the data of `kvctl top` for a node: the requests of an interval,
 * the workers, and the largest values.
 *
 * Names in the counts are composite. A client's name is its user, address and
 * protocol, separated by zero bytes. A key's name includes its database, in one
 * byte.
 */
#ifndef KVCTL_TRACE_TOP_MODEL_H
#define KVCTL_TRACE_TOP_MODEL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "kvctl/trace/top_counts.h"

#define TOP_WORKERS_MAX 128u
#define TOP_LARGEST_MAX 10u

struct trace_line;

/* The dimensions by which requests are counted. */
enum top_table {
	TOP_COMMANDS, /* these alone with their times */
	TOP_CLIENTS,
	TOP_USERS,
	TOP_KEYS,
	TOP_TABLES,
};

struct top_worker {
	char name[32];
	uint64_t time_ms; /* of its last line */
	uint64_t cpu_us;
	uint64_t delayed_us;
	/* Per cent of the last second; -1: not known yet. */
	int busy;
	int delayed; /* it could have run, and had no core */
	uint64_t clients;
	uint64_t writes; /* that are due */
	uint64_t oldest_us;
};

struct top_large {
	unsigned database;
	struct buffer key;
	uint64_t bytes;
};

struct top_model {
	uint64_t begun_ns;
	double seconds; /* of the interval that is over */
	uint64_t requests;
	uint64_t errors;
	uint64_t bytes;
	uint64_t lost;
	struct top_counts counts[TOP_TABLES];
	struct top_worker workers[TOP_WORKERS_MAX];
	size_t worker_count;
	bool has_largest;
	struct top_large largest[TOP_LARGEST_MAX];
	size_t largest_count;
};

void top_model_init(struct top_model *model, uint64_t now_ns);
void top_model_deinit(struct top_model *model);

void top_model_add(struct top_model *model, const struct trace_line *line);

/* The interval is over: what was counted may be shown. */
void top_model_end(struct top_model *model, uint64_t now_ns);

/* The next one begins. Workers that were silent for long are forgotten. */
void top_model_next(struct top_model *model, uint64_t now_ns);

#endif

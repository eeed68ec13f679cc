/*
 * pop_ledger - the credit that pops earn for later writes (drain_credit.h).
 *
 * A queue's worker may pop a job on one connection, and record it on another.
 * So all frontends of a node share the ledger, as the file `pops.2` in the
 * runtime directory. Zeroes are a valid ledger.
 *
 * Failure  If the file cannot be mapped, the process has a private ledger.
 * Threads  Any process may call any function at any time.
 */
#ifndef FRONTEND_CORE_SESSION_POP_LEDGER_H
#define FRONTEND_CORE_SESSION_POP_LEDGER_H

#include <stdbool.h>
#include <stdint.h>

#include "frontend/core/session/job_print.h"

/* The number of pops that the ledger keeps. */
#define POP_LEDGER_POPS 256u

/* The budget of a database for records, and how much of it each pop renews. */
#define POP_LEDGER_BUDGET_BYTES (64u << 10)
#define POP_LEDGER_RENEWAL_BYTES 4096u

struct pop_ledger;

/* A write that stores a popped job. */
struct job_claim {
	unsigned database;
	uint64_t bytes;
	/* The sizes that its pop can have had: */
	uint64_t least_bytes;
	uint64_t most_bytes;
	struct job_print print;
};

/* Call before the worker enters its sandbox. */
struct pop_ledger *pop_ledger_open(const char *runtime_directory);
void pop_ledger_close(struct pop_ledger *ledger);

/* Records a pop of this size. */
void pop_ledger_add(struct pop_ledger *ledger, unsigned database,
    uint64_t bytes, const struct job_print *print);

/* Uses up the pop that is most like the claim; false if none is like it. */
bool
pop_ledger_redeem(struct pop_ledger *ledger, const struct job_claim *claim);

/* Takes `bytes` from the budget. Returns false if less is left. */
bool
pop_ledger_spend(struct pop_ledger *ledger, unsigned database, uint64_t bytes);

#endif

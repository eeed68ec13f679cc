/*
 * pop_ledger - the credit that pops earn for later writes (drain_credit.h).
 *
 * A queue's worker may pop a job on one connection, and record it on another.
 * So all frontends of a node share the ledger, as the file `pops.1` in the
 * runtime directory. Zeroes are a valid ledger.
 *
 * Failure  If the file cannot be mapped, the process has a private ledger.
 * Threads  Any process may call any function at any time.
 */
#ifndef FRONTEND_CORE_SESSION_POP_LEDGER_H
#define FRONTEND_CORE_SESSION_POP_LEDGER_H

#include <stdbool.h>
#include <stdint.h>

/* The number of pops whose sizes the ledger keeps. */
#define POP_LEDGER_POPS 256u

/* The budget of a database for records, and how much of it each pop renews. */
#define POP_LEDGER_BUDGET_BYTES (64u << 10)
#define POP_LEDGER_RENEWAL_BYTES 4096u

struct pop_ledger;

/* Call before the worker enters its sandbox. */
struct pop_ledger *pop_ledger_open(const char *runtime_directory);
void pop_ledger_close(struct pop_ledger *ledger);

/* Records a pop of this size. */
void
pop_ledger_add(struct pop_ledger *ledger, unsigned database, uint64_t bytes);

/* Uses up the smallest pop of at least `bytes`; false if there is none. */
bool
pop_ledger_redeem(struct pop_ledger *ledger, unsigned database, uint64_t bytes);

/* Takes `bytes` from the budget. Returns false if less is left. */
bool
pop_ledger_spend(struct pop_ledger *ledger, unsigned database, uint64_t bytes);

#endif

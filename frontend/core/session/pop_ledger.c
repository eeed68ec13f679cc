#include "frontend/core/session/pop_ledger.h"

#include <stdatomic.h>
#include <sys/mman.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/engine/command/key_space.h"
#include "common/os/file.h"
#include "common/os/path.h"
#include "common/os/shared_file.h"
#include "common/worker/pop_file.h"

/* A pop is its size, followed by this many bits for its database. */
#define DATABASE_BITS 8

struct pop_ledger {
	_Atomic uint64_t pop_count;
	_Atomic uint64_t pops[POP_LEDGER_POPS]; /* a ring; 0: used up */
	_Atomic uint64_t prints[POP_LEDGER_POPS][JOB_PRINT_LIMBS];
	_Atomic uint64_t spent_bytes[SYSTEM_DATABASE];
};

struct pop_ledger *
pop_ledger_open(const char *runtime_directory)
{
	char path[PATH_BYTES_MAX];
	struct shared_file file;
	struct error ignored;

	path_join(path, runtime_directory, POP_FILE_NAME);
	if (shared_file_map(path, sizeof(struct pop_ledger), SHARED_FILE_WRITE,
		&file, &ignored) == STATUS_OK)
		return file.bytes;
	file.bytes = mmap(NULL, sizeof(struct pop_ledger),
	    PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	CHECK(file.bytes != MAP_FAILED);
	return file.bytes;
}

void
pop_ledger_close(struct pop_ledger *ledger)
{
	file_unmap(ledger, sizeof(*ledger));
}

void
pop_ledger_add(struct pop_ledger *ledger, unsigned database, uint64_t bytes,
    const struct job_print *print)
{
	_Atomic uint64_t *spent = &ledger->spent_bytes[database];
	uint64_t before = *spent;
	uint64_t index = ledger->pop_count++ % POP_LEDGER_POPS;

	for (unsigned i = 0; i < JOB_PRINT_LIMBS; i++)
		atomic_store_explicit(&ledger->prints[index][i], print->bits[i],
		    memory_order_relaxed);
	atomic_store_explicit(&ledger->pops[index],
	    bytes << DATABASE_BITS | database, memory_order_release);
	while (before > 0 &&
	    !atomic_compare_exchange_weak(
		spent, &before, u64_excess(before, POP_LEDGER_RENEWAL_BYTES)))
		continue;
}

/* Compares by words, and then by size. UINT64_MAX: it is another job. */
static uint64_t
find_distance(const struct pop_ledger *ledger, unsigned index, uint64_t pop,
    const struct job_claim *claim)
{
	uint64_t bytes = pop >> DATABASE_BITS;
	struct job_print print;
	unsigned missing_count;

	if (pop == 0 || (uint8_t)pop != claim->database ||
	    bytes < claim->least_bytes || bytes > claim->most_bytes)
		return UINT64_MAX;
	for (unsigned i = 0; i < JOB_PRINT_LIMBS; i++)
		print.bits[i] = ledger->prints[index][i];
	if (!job_print_contains(&claim->print, &print, &missing_count))
		return UINT64_MAX;
	return missing_count * claim->most_bytes +
	    u64_excess(bytes, claim->bytes) + u64_excess(claim->bytes, bytes);
}

bool
pop_ledger_redeem(struct pop_ledger *ledger, const struct job_claim *claim)
{
	for (;;) {
		_Atomic uint64_t *found = NULL;
		uint64_t nearest = UINT64_MAX;
		uint64_t found_pop = 0;

		for (unsigned i = 0; i < POP_LEDGER_POPS; i++) {
			uint64_t pop = ledger->pops[i];
			uint64_t distance =
			    find_distance(ledger, i, pop, claim);

			if (distance < nearest) {
				nearest = distance;
				found_pop = pop;
				found = &ledger->pops[i];
			}
		}
		if (found == NULL)
			return false;
		if (atomic_compare_exchange_strong(found, &found_pop, 0))
			return true;
	}
}

bool
pop_ledger_spend(struct pop_ledger *ledger, unsigned database, uint64_t bytes)
{
	_Atomic uint64_t *spent = &ledger->spent_bytes[database];
	uint64_t before = *spent;

	while (before + bytes <= POP_LEDGER_BUDGET_BYTES)
		if (atomic_compare_exchange_weak(
			spent, &before, before + bytes))
			return true;
	return false;
}

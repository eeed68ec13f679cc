/* index_figures - the state of one index, for FT.INFO and for operators. */
#ifndef WORKERS_INDEXER_INDEX_FIGURES_H
#define WORKERS_INDEXER_INDEX_FIGURES_H

#include "common/base/slice.h"

struct index_figures {
	unsigned database;
	struct slice name; /* any bytes */
	uint64_t documents;
	uint64_t failures; /* stored documents that cannot be indexed */
	uint64_t segments;
	uint64_t disk_bytes;
	uint64_t memory_bytes;
	uint64_t lag_ms; /* since the index was last up to date; 0: it is */
	bool is_reconciling; /* being built, or compared with the store */
	double progress; /* of that, from 0 to 1 */
	const char *error; /* why the index cannot advance; NULL: it can */
	const char *unwritten; /* why its files cannot be written, or NULL */
};

#endif

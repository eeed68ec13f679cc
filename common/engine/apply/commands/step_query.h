/*
 * step_query - answers a query (common/engine/types/key_query.h) from the state
 * at its position in the batch.
 *
 * Private to common/engine/apply. It reads the write set in place, so the store
 * needs no version of what it has read.
 */
#ifndef COMMON_ENGINE_APPLY_COMMANDS_STEP_QUERY_H
#define COMMON_ENGINE_APPLY_COMMANDS_STEP_QUERY_H

#include "common/engine/apply/evaluate_private.h"

/*
 * For a step whose key has been looked up. Without an answer the reply stays
 * empty, and a required query fails.
 */
enum status step_query_evaluate(
    struct step *step, enum group_result *result, struct error *err) MUST_CHECK;

#endif

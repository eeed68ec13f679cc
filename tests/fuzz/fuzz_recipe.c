/*
 * Build requests and receipts. A recipe that decodes encodes to a recipe that
 * decodes, and its steps end.
 */
#include "frontend/redis/bulk/recipe_steps.h"
#include "frontend/redis/bulk/staged_value.h"
#include "tests/fuzz/fuzz.h"
#include "tests/support/memory/memory_store.h"

/* A forged metadata entry may claim billions of empty buckets. */
#define STEPS_MAX 16

static bool
has_large_input(const struct recipe *recipe)
{
	for (uint32_t i = 0; i < recipe->expression.input_count; i++)
		if (recipe->expression.inputs[i].view.is_large)
			return true;
	return false;
}

static void
run_steps(const struct recipe *recipe, size_t size)
{
	const struct value_view built = {.type = recipe->expression.type};
	uint64_t loaded_bytes = 0;
	struct recipe_steps *steps = recipe_steps_create(recipe, &loaded_bytes);
	size_t steps_max = has_large_input(recipe) ? STEPS_MAX : size;
	struct recipe_step step = {0};
	enum status status = STATUS_OK;
	struct error err;

	for (size_t i = 0; i < steps_max && status == STATUS_OK &&
	     !recipe_steps_are_done(steps);
	     i++)
		status = recipe_steps_next(steps, &built, &step, &err);
	CHECK(status != STATUS_OK || recipe_steps_are_done(steps) ||
	    has_large_input(recipe));
	buffer_deinit(&step.mutations);
	recipe_steps_close(steps);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct memory_store *store = memory_store_create();
	const struct tcp_store reads = memory_store_reads(store);
	struct build_request request;
	struct build_receipt receipt;
	struct arena memory = {0};
	struct buffer again = {0};
	struct recipe recipe;

	(void)build_request_decode(slice_of(data, size), &request);
	(void)build_receipt_decode(slice_of(data, size), &receipt);
	if (recipe_decode(slice_of(data, size), &reads, &memory, &recipe)) {
		run_steps(&recipe, size);
		recipe_encode(&recipe, &again);
		CHECK(recipe_decode(
		    buffer_slice(&again), &reads, &memory, &recipe));
	}
	buffer_deinit(&again);
	arena_deinit(&memory);
	memory_store_close(store);
	return 0;
}

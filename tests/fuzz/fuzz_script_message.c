/* The payloads of SCRIPT. A request that decodes encodes to the same bytes. */
#include "common/codec/append.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/key_space.h"
#include "common/protocols/workers/script_batch.h"
#include "common/protocols/workers/script_change.h"
#include "common/protocols/workers/script_counts.h"
#include "common/protocols/workers/script_message.h"
#include "common/sequencer/outcome.h"
#include "frontend/redis/commands/keys/scan_cursor.h"
#include "tests/fuzz/fuzz.h"

static void
take_request(struct slice input)
{
	struct script_request request;
	struct buffer again = {0};
	struct slice rest = input;
	uint32_t count;
	struct error err;

	if (script_request_check(input, &count, &err) != STATUS_OK)
		return;
	while (script_request_next(&rest, &request)) {
		script_request_add(&again, &request);
		count--;
	}
	CHECK(count == 0);
	CHECK(slice_equal(buffer_slice(&again), input));
	buffer_deinit(&again);
}

static void
decode_names(struct slice names, bool is_multi)
{
	struct script_name name;

	while (script_name_take(&names, is_multi, &name))
		CHECK(name.text[SCRIPT_SHA_BYTES - 1] == '\0');
}

static void
decode_cursor(struct slice bytes)
{
	struct scan_cursor cursor;
	struct buffer again = {0};

	if (!scan_cursor_decode(bytes, &cursor))
		return;
	scan_cursor_encode(&cursor, &again);
	CHECK(buffer_size(&again) <= bytes.size);
	CHECK(slice_equal(
	    buffer_slice(&again), slice_of(bytes.data, buffer_size(&again))));
	buffer_deinit(&again);
}

/* The first byte says to how many scripts. */
static void
decode_change(struct slice notes)
{
	struct script_change change;

	if (script_change_find(notes, &change))
		CHECK(change.database < SYSTEM_DATABASE);
	(void)script_taken_find(notes);
}

/* An outcome has the groups of its batch, whatever the worker replies. */
static void
build_outcome(struct slice reply, uint32_t count, uint32_t group_count)
{
	const struct outcome_source source = {
	    .group_count = group_count, .script_count = count, .reply = reply};
	struct batch_builder builder = {0};
	struct outcomes outcomes;

	outcomes_init(&outcomes, "/nonexistent");
	outcomes_begin(&outcomes, 1, 16);
	CHECK(!outcomes_build(&outcomes, &source, &builder) ||
	    builder.end.group_count == group_count);
	outcomes_deinit(&outcomes);
	batch_builder_deinit(&builder);
}

static void
find_scripts(struct slice input)
{
	bool may_be = script_batch_may_be(input);
	struct slice scripts;
	struct batch batch;
	struct error err;

	CHECK(may_be || batch_decode(input, &batch, &err) != STATUS_OK ||
	    !script_batch_find(&batch, &scripts));
}

static void
take_reply(struct slice input)
{
	struct script_result result;
	uint32_t sets = 0;
	struct slice batch;
	struct slice refusals;
	struct slice of_one;
	struct script_refusal refusal;
	struct script_called called;
	struct script_count counted;
	struct script_publication publication;
	struct slice notes;
	struct error err;
	uint8_t count;

	if (!u8_take(&input, &count) ||
	    script_reply_check(input, count, &refusals, &err) != STATUS_OK)
		return;
	(void)script_refusals_find_damage(refusals);
	if (count > 0) {
		build_outcome(input, count, 1);
		build_outcome(input, count, 1U + count);
	}
	for (; count > 0; count--) {
		script_result_take(&input, &result);
		of_one = script_refusals_decode(&refusals);
		notes = of_one;
		while (script_called_take(&notes, &called))
			while (sized_take(&called.words, &batch))
				continue;
		notes = of_one;
		while (script_publication_take(&notes, &publication))
			continue;
		notes = of_one;
		while (script_count_next(&notes, &counted))
			CHECK(counted.failed <= counted.count);
		notes = of_one;
		while (script_cursor_take(&notes, &batch))
			decode_cursor(batch);
		(void)script_notes_find_build(of_one, &batch);
		decode_change(of_one);
		decode_names(result.new_names, count % 2 == 0);
		while (script_refusal_take(&of_one, &refusal))
			continue;
		if (result.outcome == SCRIPT_DONE && result.set >= sets)
			sets = result.set + 1;
	}
	for (; sets > 0; sets--)
		script_batch_take(&input, &batch);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	take_request(slice_of(data, size));
	take_reply(slice_of(data, size));
	find_scripts(slice_of(data, size));
	decode_cursor(slice_of(data, size));
	decode_change(slice_of(data, size));
	return 0;
}

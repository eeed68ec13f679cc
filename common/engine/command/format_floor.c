#include "common/engine/command/format_floor.h"

#include "common/base/check.h"
#include "common/codec/integer.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/key_space.h"

_Static_assert((FEATURES_FLOOR & ~FEATURES_PREVIOUS) == 0,
    "the previous release must be able to read the floor");

enum apply_version
format_floor_apply_version(uint32_t features)
{
	if ((features & FEATURE_APPLY_V5) != 0)
		return APPLY_VERSION_NEWEST;
	if ((features & FEATURE_APPLY_V4) != 0)
		return APPLY_VERSION_FLOOR;
	if ((features & FEATURE_APPLY_V3) != 0)
		return APPLY_VERSION_3;
	return (features & FEATURE_APPLY_V2) != 0 ? APPLY_VERSION_2
						  : APPLY_VERSION_1;
}

static struct command
enable_rules(enum apply_version version)
{
	if (version == APPLY_VERSION_NEWEST)
		return command_enable_apply_v5();
	CHECK(version == APPLY_VERSION_FLOOR);
	return command_enable_apply_v4();
}

void
format_floor_encode(enum floor_step step, uint64_t writer,
    enum apply_version version, struct buffer *out)
{
	const struct command chunks = command_enable_chunks();
	const struct command rules = enable_rules(version);
	struct batch_origin origin = {0};
	struct batch_builder builder = {0};

	/* The id of all zeroes is the sink's own. */
	u64_store(origin.writer, writer | 1);
	if (step == FLOOR_WRITE) {
		origin.number = 1;
		CHECK(batch_builder_add(&builder, &chunks));
		CHECK(batch_builder_add(&builder, &rules));
		batch_builder_end_group(&builder);
	}
	buffer_replace(out, batch_builder_finish(&builder, &origin, 0));
	batch_builder_deinit(&builder);
}

bool
format_floor_has_command(const struct command *command)
{
	return command->op == COMMAND_OVERWRITE &&
	    command->database == SYSTEM_DATABASE && command->value.size == 0 &&
	    (slice_equal(command->key, command_enable_chunks().key) ||
		slice_equal(command->key, command_enable_apply_v2().key) ||
		slice_equal(command->key, command_enable_apply_v3().key) ||
		slice_equal(command->key, command_enable_apply_v4().key) ||
		slice_equal(command->key, command_enable_apply_v5().key));
}

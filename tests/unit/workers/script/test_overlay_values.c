/*
 * test_overlay_values - the commands of a script edit their collections in
 * place, and the overlay copies them only if the write set is full.
 */
#include <string.h>

#include "common/codec/checksum.h"
#include "frontend/redis/commands/resp_staged.h"
#include "workers/script/overlay_private.h"
#include "workers/script/script_commands.h"
#include "frontend/core/call/tcp_call.h"
#include "common/engine/apply/write_set.h"
#include "tests/support/memory/memory_store.h"
#include "tests/support/suite.h"

#define NOW_MS 1000000u
#define WORDS_MAX 8u
#define INLINE_ELEMENTS 10u
#define LARGE_ELEMENTS 2000u

/* The commands of a type. Each # is the number of an element. */
struct commands {
	const char *add;
	const char *remove;
	const char *read;
};

static const struct commands types[] = {
    {"HSET key field:# value", "HDEL key field:#", "HGETALL key"},
    {"HSETEX key EX 100 FIELDS 1 field:# value", "HDEL key field:#",
	"HGETALL key"},
    {"SADD key member:#", "SREM key member:#", "SMEMBERS key"},
    {"ZADD key # member:#", "ZREM key member:#", "ZRANGE key 0 -1"},
    {"RPUSH key element:#", "RPOP key", "LRANGE key 0 -1"},
    {"XADD key 1-* field #", "XDEL key 1-#", "XRANGE key - +"},
};

static const struct tcp_server server = {.databases = 16,
    .key_bytes_max = 65535,
    .value_bytes_max = 16 << 20,
    .payload_bytes_max = 64 << 20};

static struct memory_store *store;
static struct overlay *overlay;
static struct script_commands *commands;
static struct script_client client;

/* Returns a digest of the reply, or 0 for an error. */
static uint64_t
run_command(const char *pattern, unsigned number)
{
	struct slice words[WORDS_MAX];
	struct buffer reply = {0};
	struct buffer text = {0};
	uint32_t count = 0;
	uint64_t digest;

	for (; *pattern != '\0'; pattern++)
		if (*pattern == '#')
			buffer_printf(&text, "%u", number);
		else
			buffer_append_byte(&text, (uint8_t)*pattern);
	buffer_append_byte(&text, '\0');
	for (char *rest = (char *)text.data; rest != NULL;)
		words[count++] = slice_of_string(strsep(&rest, " "));
	script_commands_run(commands, words, count, &reply);
	digest = reply.data[0] == '-' ? 0 : hash64(buffer_slice(&reply));
	buffer_deinit(&reply);
	buffer_deinit(&text);
	return digest;
}

static void
set_up(const struct commands *type, unsigned count, size_t bytes_max)
{
	struct tcp_store reads;

	store = memory_store_create();
	memory_store_set_now(store, NOW_MS);
	reads = memory_store_reads(store);
	overlay = overlay_create(&reads);
	overlay->budget_bytes = bytes_max;
	commands = script_commands_create(overlay, &server, NULL, NULL);
	overlay_reset(overlay, NOW_MS);
	overlay_begin(overlay, 1);
	script_commands_reset(commands, &(struct resp_staging){0});
	script_commands_begin(commands, &client);
	for (unsigned i = 0; i < count; i++)
		CU_ASSERT(run_command(type->add, i) != 0);
}

static void
tear_down(void)
{
	script_commands_close(commands);
	overlay_close(overlay);
	memory_store_close(store);
}

static void
expect_few_copies(const struct commands *type, unsigned count)
{
	uint64_t copies;

	set_up(type, count, OVERLAY_BYTES_MAX);
	copies = write_set_copy_count(overlay->writes);
	for (unsigned i = count; i < count + 500; i++) {
		CU_ASSERT(run_command(type->add, i) != 0);
		CU_ASSERT(run_command(type->remove, i) != 0);
	}
	CU_ASSERT(write_set_copy_count(overlay->writes) - copies < 100);
	CU_ASSERT(overlay_find(overlay, 0, slice_of_string("key"))->is_held);
	CU_ASSERT_EQUAL(overlay->value_bytes, 0);
	tear_down();
}

static void
commands_neither_copy_nor_encode_a_collection(void)
{
	for (size_t i = 0; i < SUITE_COUNT(types); i++) {
		expect_few_copies(&types[i], INLINE_ELEMENTS);
		expect_few_copies(&types[i], LARGE_ELEMENTS);
	}
}

/* The write set of the second overlay is full after every few commands. */
static void
copied_values_equal_held_ones(void)
{
	for (size_t i = 0; i < SUITE_COUNT(types); i++) {
		uint64_t digest;

		set_up(&types[i], LARGE_ELEMENTS, OVERLAY_BYTES_MAX);
		digest = run_command(types[i].read, 0);
		tear_down();
		set_up(&types[i], LARGE_ELEMENTS, 256u << 10);
		CU_ASSERT(overlay->value_bytes > 0);
		CU_ASSERT(digest != 0);
		CU_ASSERT_EQUAL(run_command(types[i].read, 0), digest);
		tear_down();
	}
}

/* The overlay has room for the lookups, but not for the write. */
static void
expect_undo(const struct commands *type, unsigned count)
{
	uint64_t digest;

	set_up(type, count, OVERLAY_BYTES_MAX);
	digest = run_command(type->read, 0);
	overlay->bytes_max = overlay->names.size_bytes;
	CU_ASSERT_EQUAL(run_command(type->add, count), 0);
	overlay->bytes_max = OVERLAY_BYTES_MAX;
	CU_ASSERT_EQUAL(run_command(type->read, 0), digest);
	CU_ASSERT(run_command(type->add, count) != 0);
	CU_ASSERT_NOT_EQUAL(run_command(type->read, 0), digest);
	tear_down();
}

static void
a_refused_write_is_undone(void)
{
	for (size_t i = 0; i < SUITE_COUNT(types); i++) {
		expect_undo(&types[i], INLINE_ELEMENTS);
		expect_undo(&types[i], LARGE_ELEMENTS);
	}
}

/* In an overlay above its limit, the reads of all later scripts would fail. */
static void
expect_limit_holds(const char *add)
{
	const size_t bytes_max = 512u << 10;
	unsigned count = 0;
	struct error err;

	set_up(&types[0], 0, bytes_max);
	while (count < bytes_max && run_command(add, count) != 0)
		count++;
	overlay_copy_held(overlay);
	CU_ASSERT_EQUAL(overlay_check_size(overlay, 0, &err), STATUS_OK);
	/* The unused memory of the write set has not refused the write. */
	CU_ASSERT(
	    overlay_check_size(overlay, bytes_max / 32, &err) != STATUS_OK);
	tear_down();
}

static void
held_values_count_toward_the_limit(void)
{
	for (size_t i = 0; i < SUITE_COUNT(types); i++)
		expect_limit_holds(types[i].add);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(commands_neither_copy_nor_encode_a_collection),
	    SUITE_CASE(copied_values_equal_held_ones),
	    SUITE_CASE(a_refused_write_is_undone),
	    SUITE_CASE(held_values_count_toward_the_limit),
	};

	return suite_run(
	    "overlay_values", cases, SUITE_COUNT(cases), argc, argv);
}

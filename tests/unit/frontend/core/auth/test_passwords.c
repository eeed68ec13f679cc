/* Hashing a password is slow, so these tests use few. */
#include <string.h>

#include "common/codec/append.h"
#include "common/loop/loop.h"
#include "common/protocols/access/secret.h"
#include "frontend/core/auth/hash_permits.h"
#include "frontend/core/auth/passwords.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

/* "geheim", as releases before have kept it: that one is cheap. */
#define GEHEIM                              \
	"$00112233445566778899aabbccddeeff" \
	"$dba67ab2f1f7a765369ffb685e09d362" \
	"61ee48776667a0ed8b45485d368ab9ab"

#define ASKERS_MAX 8

struct stage {
	struct loop *loop;
	struct passwords *passwords;
	struct asker {
		struct stage *stage;
		struct password_request part;
		const char *password;
		uint64_t network;
	} askers[ASKERS_MAX];
	size_t count;
	/* The requests that were answered, in order. */
	const struct asker *told[ASKERS_MAX];
	size_t told_count;
	size_t awaited_count;
};

static void
on_known(void *context)
{
	struct asker *asker = context;
	struct stage *stage = asker->stage;

	stage->told[stage->told_count++] = asker;
	if (stage->told_count == stage->awaited_count)
		loop_stop(stage->loop);
}

/* Checks the password against the user's secrets; sets *is_right if known. */
static enum password_answer
ask(struct asker *asker, bool *is_right)
{
	struct buffer secrets = {0};
	struct buffer out = {0};
	struct password_question question = {.name = slice_of_string("anna"),
	    .is_login = true,
	    .asked = slice_of_string(asker->password),
	    .network = asker->network};
	enum password_answer answer;

	sized_append(&secrets, slice_of_string(GEHEIM));
	question.secrets = buffer_slice(&secrets);
	answer = passwords_ask(
	    asker->stage->passwords, &asker->part, &question, &out);
	if (answer == PASSWORDS_KNOWN) {
		*is_right = buffer_size(&out) > 0;
		CU_ASSERT_TRUE(!*is_right ||
		    slice_equal(buffer_slice(&out), slice_of_string(GEHEIM)));
	}
	buffer_deinit(&secrets);
	buffer_deinit(&out);
	return answer;
}

/* Adds a new request. */
static struct asker *
add(struct stage *stage, const char *password, uint64_t network)
{
	struct asker *asker = &stage->askers[stage->count++];

	*asker = (struct asker){.stage = stage,
	    .part = {.on_known = on_known, .context = asker},
	    .password = password,
	    .network = network};
	return asker;
}

static void
await(struct stage *stage, size_t count)
{
	stage->awaited_count = count;
	loop_run(stage->loop);
	CU_ASSERT_EQUAL_FATAL(stage->told_count, count);
}

static void
check(struct asker *asker, bool is_right)
{
	bool is_so = !is_right;

	CU_ASSERT_EQUAL(ask(asker, &is_so), PASSWORDS_KNOWN);
	CU_ASSERT_EQUAL(is_so, is_right);
}

static void
what_was_hashed_once_is_known(void)
{
	struct stage stage = {.loop = loop_create()};
	struct asker *wrong;
	struct asker *right;
	struct asker *same;
	struct asker *late;
	bool unused;

	stage.passwords =
	    passwords_create(stage.loop, NULL, 0, &SECRET_NO_LIMITS);
	wrong = add(&stage, "old", 1);
	CU_ASSERT_EQUAL(ask(wrong, &unused), PASSWORDS_WAIT);
	await(&stage, 1);
	check(wrong, false);
	check(add(&stage, "old", 2), false);
	/* Two requests for the same password share one answer. */
	right = add(&stage, "geheim", 1);
	same = add(&stage, "geheim", 2);
	CU_ASSERT_EQUAL(ask(right, &unused), PASSWORDS_WAIT);
	CU_ASSERT_EQUAL(ask(same, &unused), PASSWORDS_WAIT);
	await(&stage, 3);
	check(right, true);
	check(same, true);
	check(add(&stage, "geheim", 3), true);
	/* At shutdown no request is left waiting. */
	CU_ASSERT_EQUAL(ask(add(&stage, "1", 1), &unused), PASSWORDS_WAIT);
	late = add(&stage, "2", 1);
	CU_ASSERT_EQUAL(ask(late, &unused), PASSWORDS_WAIT);
	passwords_refuse(stage.passwords);
	CU_ASSERT_PTR_EQUAL(stage.told[3], late);
	CU_ASSERT_EQUAL(ask(late, &unused), PASSWORDS_BUSY);
	for (size_t i = 0; i < stage.count; i++)
		password_asker_deinit(&stage.askers[i].part);
	passwords_close(stage.passwords);
	loop_close(stage.loop);
}

static void
stop_loop(void *loop)
{
	loop_stop(loop);
}

static void
a_login_waits_until_another_worker_frees_the_permit(void)
{
	struct stage stage = {.loop = loop_create()};
	struct loop_timer *timer =
	    loop_timer_create(stage.loop, stop_loop, stage.loop);
	struct asker *login = add(&stage, "geheim", 1);
	struct hash_permits other;
	struct scratch scratch;
	bool unused;

	scratch_init(&scratch);
	hash_permits_open(&other, scratch.path, 1);
	CU_ASSERT_TRUE_FATAL(hash_permits_acquire(&other, false, 0));
	stage.passwords =
	    passwords_create(stage.loop, scratch.path, 1, &SECRET_NO_LIMITS);
	CU_ASSERT_EQUAL(ask(login, &unused), PASSWORDS_WAIT);
	/* Longer than the thread waits for a permit at a time. */
	loop_timer_start(timer, 2500);
	loop_run(stage.loop);
	CU_ASSERT_EQUAL_FATAL(stage.told_count, 0);
	hash_permits_close(&other);
	await(&stage, 1);
	check(login, true);
	passwords_close(stage.passwords);
	loop_timer_close(timer);
	loop_close(stage.loop);
	scratch_deinit(&scratch);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(what_was_hashed_once_is_known),
	    SUITE_CASE(a_login_waits_until_another_worker_frees_the_permit),
	};

	return suite_run("passwords", cases, SUITE_COUNT(cases), argc, argv);
}

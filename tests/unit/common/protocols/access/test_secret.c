#include <stdio.h>

#include "common/codec/append.h"
#include "common/protocols/access/secret.h"
#include "tests/support/suite.h"

/* scrypt of "geheim", as another program makes it. */
#define KEPT                               \
	"dba67ab2f1f7a765369ffb685e09d362" \
	"61ee48776667a0ed8b45485d368ab9ab"
#define SALT "00112233445566778899aabbccddeeff"

/* The same at today's cost. */
#define KEPT_NOW                           \
	"7316f725fce7797bb474caebb38f5e22" \
	"d669555ea0a92babc0ce5b9963087566"

#define PASSWORD_NOW "$scrypt$ln=17,r=8,p=1$" SALT "$" KEPT_NOW

static struct slice
text(const char *string)
{
	return slice_of_string(string);
}

static void
a_token_is_kept_as_redis_keeps_a_password(void)
{
	char kept[SECRET_TEXT_BYTES_MAX];

	secret_keep_token(text("pw"), 0, kept);
	CU_ASSERT_STRING_EQUAL(kept,
	    "#30c952fab122c3f9759f02a6d95c3758b246b4fee239957b2d4fee46e26170c"
	    "4");
	CU_ASSERT_TRUE(secret_is_text(text(kept)));
	CU_ASSERT_FALSE(secret_is_slow(text(kept)));
	CU_ASSERT_TRUE(secret_matches(text(kept), text("pw")));
	CU_ASSERT_FALSE(secret_matches(text(kept), text("pW")));
	CU_ASSERT_FALSE(secret_matches(text(kept), SLICE_EMPTY));
}

static void
a_password_has_a_salt_of_its_own_and_names_its_cost(void)
{
	const char *wanted = "$scrypt$ln=17,r=8,p=1$";
	char kept[SECRET_TEXT_BYTES_MAX];
	char again[SECRET_TEXT_BYTES_MAX];

	secret_keep_password(text("geheim"), &SECRET_NO_LIMITS, kept);
	secret_keep_password(text("geheim"), &SECRET_NO_LIMITS, again);
	CU_ASSERT_STRING_NOT_EQUAL(kept, again);
	CU_ASSERT_TRUE(slice_starts_with(text(kept), text(wanted)));
	CU_ASSERT_TRUE(secret_is_text(text(kept)));
	CU_ASSERT_TRUE(secret_is_slow(text(kept)));
	CU_ASSERT_TRUE(secret_names_cost(text(kept)));
	CU_ASSERT_FALSE(secret_is_weak(text(kept)));
	CU_ASSERT_TRUE(secret_matches(text(kept), text("geheim")));
}

static void
a_small_hash_is_strong_and_a_large_one_is_skipped(void)
{
	struct secret_limits limits = {
	    .is_small = true, .bytes_max = 70u << 20};
	char kept[SECRET_TEXT_BYTES_MAX];
	struct buffer list = {0};
	struct slice texts;
	struct error err;

	secret_keep_password(text("geheim"), &limits, kept);
	CU_ASSERT_TRUE(
	    slice_starts_with(text(kept), text("$scrypt$ln=14,r=8,p=5$")));
	CU_ASSERT_FALSE(secret_is_weak(text(kept)));
	sized_append(&list, text(PASSWORD_NOW));
	sized_append(&list, text(kept));
	texts = buffer_slice(&list);
	CU_ASSERT_TRUE(slice_equal(
	    secret_find(texts, text("geheim"), &limits), text(kept)));
	CU_ASSERT_FALSE(secret_exceeds_new_hash(texts, &limits));
	CU_ASSERT_EQUAL_FATAL(
	    secret_check_memory(texts, &limits, &err), STATUS_INVALID);
	CU_ASSERT_PTR_NOT_NULL(strstr(err.text, "needs 129 MiB"));
	limits.bytes_max = 129u << 20;
	ASSERT_OK(secret_check_memory(texts, &limits, &err), &err);
	CU_ASSERT_TRUE(secret_exceeds_new_hash(texts, &limits));
	buffer_deinit(&list);
}

/* Users that were made by an earlier release, or a later one, log in by it. */
static void
a_password_of_another_cost_is_known(void)
{
	static const struct {
		const char *kept;
		bool is_weak;
	} rows[] = {
	    {"$" SALT "$" KEPT, true},
	    {"$scrypt$ln=14,r=8,p=1$" SALT "$" KEPT, true},
	    {PASSWORD_NOW, false},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct slice kept = text(rows[i].kept);

		CU_ASSERT_TRUE(secret_is_text(kept));
		CU_ASSERT_TRUE(secret_matches(kept, text("geheim")));
		CU_ASSERT_EQUAL(secret_is_weak(kept), rows[i].is_weak);
	}
	CU_ASSERT_TRUE(
	    secret_is_text(text("$scrypt$ln=18,r=8,p=2$" SALT "$" KEPT)));
	CU_ASSERT_FALSE(secret_matches(text(rows[0].kept), text("Geheim")));
}

/* A stored hash must not exhaust the node's memory, or hash forever. */
static void
costs_that_nobody_can_pay_are_refused(void)
{
	static const char *const costs[] = {"ln=19,r=8,p=1", "ln=31,r=8,p=1",
	    "ln=14,r=8,p=17", "ln=16,r=1,p=1", "ln=0,r=8,p=1", "ln=14,r=0,p=1",
	    "ln=014,r=8,p=1", "ln=14,r=8", "ln=14,r=8,p=1,x=1",
	    "ln=140,r=8,p=1", ""};

	for (size_t i = 0; i < sizeof(costs) / sizeof(costs[0]); i++) {
		char kept[SECRET_TEXT_BYTES_MAX];

		snprintf(
		    kept, sizeof(kept), "$scrypt$%s$" SALT "$" KEPT, costs[i]);
		CU_ASSERT_FALSE(secret_is_text(text(kept)));
		CU_ASSERT_FALSE(secret_matches(text(kept), text("geheim")));
	}
}

static void
a_secret_ends_when_it_says(void)
{
	char kept[SECRET_TEXT_BYTES_MAX];

	secret_keep_token(text("t"), 1000, kept);
	CU_ASSERT_TRUE(secret_is_text(text(kept)));
	CU_ASSERT_TRUE(secret_matches(text(kept), text("t")));
	CU_ASSERT_FALSE(secret_has_ended(text(kept), 999));
	CU_ASSERT_TRUE(secret_has_ended(text(kept), 1000));
	snprintf(kept, sizeof(kept), "$" SALT "$" KEPT);
	CU_ASSERT_FALSE(secret_has_ended(text(kept), UINT64_MAX));
	snprintf(kept, sizeof(kept), "$" SALT "$" KEPT "@1000");
	CU_ASSERT_TRUE(secret_has_ended(text(kept), 1000));
}

static void
other_texts_are_none(void)
{
	char kept[SECRET_TEXT_BYTES_MAX];
	char wrong[SECRET_TEXT_BYTES_MAX + 3];

	CU_ASSERT_FALSE(secret_is_text(SLICE_EMPTY));
	CU_ASSERT_FALSE(secret_is_text(text("#zz")));
	for (int i = 0; i < 2; i++) {
		if (i == 0)
			secret_keep_token(text("t"), 0, kept);
		else
			snprintf(kept, sizeof(kept), "%s", PASSWORD_NOW);
		CU_ASSERT_TRUE(secret_is_text(text(kept)));
		for (size_t size = 0; size < strlen(kept); size++)
			CU_ASSERT_FALSE(secret_is_text(slice_of(kept, size)));
		snprintf(wrong, sizeof(wrong), "%s0", kept);
		CU_ASSERT_FALSE(secret_is_text(text(wrong)));
		snprintf(wrong, sizeof(wrong), "%s@", kept);
		CU_ASSERT_FALSE(secret_is_text(text(wrong)));
		snprintf(wrong, sizeof(wrong), "%s@-1", kept);
		CU_ASSERT_FALSE(secret_is_text(text(wrong)));
		kept[3] = 'A';
		CU_ASSERT_FALSE(secret_is_text(text(kept)));
	}
}

static void
random_digits_are_as_many_as_wanted(void)
{
	char one[9];
	char two[9];

	secret_random(one, 7);
	CU_ASSERT_EQUAL(strlen(one), 7);
	CU_ASSERT_EQUAL(strspn(one, "0123456789abcdef"), 7);
	secret_random(one, 8);
	secret_random(two, 8);
	CU_ASSERT_STRING_NOT_EQUAL(one, two);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_token_is_kept_as_redis_keeps_a_password),
	    SUITE_CASE(a_password_has_a_salt_of_its_own_and_names_its_cost),
	    SUITE_CASE(a_small_hash_is_strong_and_a_large_one_is_skipped),
	    SUITE_CASE(a_password_of_another_cost_is_known),
	    SUITE_CASE(costs_that_nobody_can_pay_are_refused),
	    SUITE_CASE(a_secret_ends_when_it_says),
	    SUITE_CASE(other_texts_are_none),
	    SUITE_CASE(random_digits_are_as_many_as_wanted),
	};

	return suite_run("secret", cases, SUITE_COUNT(cases), argc, argv);
}

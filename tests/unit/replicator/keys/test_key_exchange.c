/* test_key_exchange - who gets the cluster key, and who takes it. */
#include <string.h>

#include "common/os/sleep.h"
#include "replicator/keys/key_exchange.h"
#include "tests/support/suite.h"

/* More than key_taker_trouble() waits for. */
#define ROUND_COUNT 30

static const uint8_t ours[CLUSTER_ID_BYTES] = "our cluster";
static const uint8_t theirs[CLUSTER_ID_BYTES] = "their cluster";
static const uint8_t binding[KEY_FIELD_BYTES] = "this connection";
static const struct cluster_key first_key = {"the first key", 10};
static const struct cluster_key later_key = {"a later key", 20};

/* Shared by the cases, so that each slow hash is computed once. */
static struct key_giver giver;
static struct key_taker taker;

struct result {
	bool is_given;
	enum key_outcome outcome;
	struct key_message request;
	struct key_message reply;
	const char *trouble;
};

static struct key_node
newcomer(const char *password)
{
	return (struct key_node){.name = "b",
	    .password = slice_of_string(password),
	    .allows_plaintext = true};
}

static struct key_node
member(const char *password, const struct cluster_key *key)
{
	return (struct key_node){.name = "a",
	    .cluster_id = ours,
	    .key = key,
	    .password = slice_of_string(password)};
}

static struct envelope
envelope_of(const struct key_node *node)
{
	struct envelope envelope = {.kind = ENVELOPE_KEY};

	if (node->cluster_id != NULL)
		memcpy(envelope.cluster_id, node->cluster_id, CLUSTER_ID_BYTES);
	return envelope;
}

static bool
has_bytes(const uint8_t field[KEY_FIELD_BYTES])
{
	return memcmp(field, (uint8_t[KEY_FIELD_BYTES]){0}, KEY_FIELD_BYTES) !=
	    0;
}

/* Each of the two has the standing `standing` with the other. */
static struct result
exchange(struct key_node dialer, struct key_node listener,
    enum key_standing standing)
{
	struct envelope asking = envelope_of(&dialer);
	struct envelope answering = envelope_of(&listener);
	struct result result = {0};

	key_taker_set_link(&taker, (uint8_t[KEY_FIELD_BYTES]){0});
	key_taker_set_link(&taker, binding);
	for (int i = 0; i < ROUND_COUNT; i++) {
		result.request = key_taker_ask(&taker, &dialer);
		result.reply = key_giver_answer(&giver, &listener, &asking,
		    &result.request, binding, standing);
		result.is_given |= has_bytes(result.reply.key);
		result.outcome = key_taker_hear(
		    &taker, &dialer, &answering, &result.reply, standing);
		if (result.reply.step == KEY_PENDING &&
		    !has_bytes(result.reply.proof)) {
			sleep_ms(5);
			i--;
		}
	}
	result.trouble = key_taker_trouble(&taker, &dialer);
	return result;
}

static void
check_admitted(struct result result)
{
	CU_ASSERT_EQUAL(result.outcome, KEY_TAKE);
	CU_ASSERT_EQUAL(
	    memcmp(result.reply.key, first_key.secret, KEY_FIELD_BYTES), 0);
}

static void
check_refused(struct result result, const char *trouble)
{
	CU_ASSERT_FALSE(result.is_given);
	CU_ASSERT_FALSE(has_bytes(result.reply.proof));
	CU_ASSERT_EQUAL(result.outcome, KEY_WAIT);
	CU_ASSERT_TRUE(
	    result.trouble != NULL && strstr(result.trouble, trouble) != NULL);
}

static void
without_a_password_the_address_admits(void)
{
	struct key_node open = member("", &first_key);

	check_refused(
	    exchange(newcomer(""), open, STANDING_UNKNOWN), "cluster add");
	check_admitted(exchange(newcomer(""), open, STANDING_LISTED));
	check_admitted(exchange(newcomer("one"), open, STANDING_MEMBER));
}

static void
with_a_password_only_its_proof_admits(void)
{
	struct key_node closed = member("one", &first_key);

	for (int standing = 0; standing <= STANDING_MEMBER; standing++)
		check_refused(exchange(newcomer(""), closed, standing),
		    "this node has none");
	check_refused(exchange(newcomer("two"), closed, STANDING_MEMBER),
	    "another password");
	check_admitted(exchange(newcomer("one"), closed, STANDING_UNKNOWN));
	closed.password_validity = VALIDITY_REVOKED;
	check_refused(
	    exchange(newcomer("one"), closed, STANDING_MEMBER), "replaced");
}

static void
an_unverified_password_admits_only_members(void)
{
	struct key_node starting = member("one", &first_key);

	starting.password_validity = VALIDITY_UNKNOWN;
	CU_ASSERT_FALSE(
	    exchange(newcomer("one"), starting, STANDING_LISTED).is_given);
	check_admitted(exchange(newcomer("one"), starting, STANDING_MEMBER));
}

static void
a_proof_holds_for_one_connection_and_one_side(void)
{
	struct key_node closed = member("one", &first_key);
	struct key_node asking = newcomer("one");
	struct envelope envelope = envelope_of(&asking);
	struct result result = exchange(asking, closed, STANDING_UNKNOWN);
	struct key_message reply =
	    key_giver_answer(&giver, &closed, &envelope, &result.request,
		(uint8_t[KEY_FIELD_BYTES]){"another one"}, STANDING_UNKNOWN);

	CU_ASSERT_EQUAL(reply.step, KEY_WRONG_PASSWORD);
	/* A node with data and a password takes no key without a proof. */
	asking.allows_plaintext = false;
	envelope = envelope_of(&closed);
	reply = result.reply;
	CU_ASSERT_EQUAL(
	    key_taker_hear(&taker, &asking, &envelope, &reply, STANDING_LISTED),
	    KEY_TAKE);
	memcpy(reply.proof, result.request.proof, KEY_FIELD_BYTES);
	CU_ASSERT_EQUAL(
	    key_taker_hear(&taker, &asking, &envelope, &reply, STANDING_LISTED),
	    KEY_WAIT);
}

static void
upgraded_members_agree_on_the_oldest_key(void)
{
	struct key_node older = member("one", &first_key);
	struct key_node later = member("", &later_key);

	check_refused(exchange(later, older, STANDING_MEMBER), "has none");
	older.allows_plaintext = later.allows_plaintext = true;
	check_admitted(exchange(later, older, STANDING_MEMBER));
	check_refused(exchange(later, older, STANDING_LISTED), "has none");
	CU_ASSERT_FALSE(exchange(older, later, STANDING_MEMBER).is_given);
	CU_ASSERT_EQUAL(
	    exchange(older, older, STANDING_MEMBER).outcome, KEY_IS_SHARED);
	later.cluster_id = theirs;
	check_refused(
	    exchange(later, older, STANDING_MEMBER), "another cluster");
}

static void
a_member_takes_no_key_from_an_unknown_node(void)
{
	struct key_node older = member("", &first_key);
	struct key_node later = member("", &later_key);
	struct envelope envelope = envelope_of(&older);
	struct result result = exchange(later, older, STANDING_MEMBER);

	check_admitted(result);
	CU_ASSERT_EQUAL(key_taker_hear(&taker, &later, &envelope, &result.reply,
			    STANDING_UNKNOWN),
	    KEY_WAIT);
}

static void
only_equal_passwords_form_a_cluster(void)
{
	static const char *const passwords[] = {"", "one", "two"};

	for (size_t listener = 0; listener < 2; listener++) {
		for (size_t dialer = 0; dialer < 3; dialer++) {
			struct key_node node = newcomer(passwords[dialer]);
			struct result result = exchange(node,
			    newcomer(passwords[listener]), STANDING_LISTED);

			CU_ASSERT_FALSE(result.is_given);
			CU_ASSERT_EQUAL(key_taker_agrees(&taker, &node),
			    dialer == listener);
			CU_ASSERT_EQUAL(
			    result.trouble == NULL, dialer == listener);
		}
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(without_a_password_the_address_admits),
	    SUITE_CASE(with_a_password_only_its_proof_admits),
	    SUITE_CASE(an_unverified_password_admits_only_members),
	    SUITE_CASE(a_proof_holds_for_one_connection_and_one_side),
	    SUITE_CASE(upgraded_members_agree_on_the_oldest_key),
	    SUITE_CASE(a_member_takes_no_key_from_an_unknown_node),
	    SUITE_CASE(only_equal_passwords_form_a_cluster),
	};
	int code;

	key_giver_init(&giver);
	code = suite_run("key_exchange", cases, SUITE_COUNT(cases), argc, argv);
	key_taker_deinit(&taker);
	key_giver_deinit(&giver);
	return code;
}

#include "kvctl/node/redaction.h"

#include "tests/support/suite.h"

static void
expect_json(json_t *found, const char *text)
{
	json_t *wanted = json_loads(text, 0, NULL);

	CU_ASSERT_TRUE(json_equal(found, wanted));
	json_decref(wanted);
	json_decref(found);
}

static void
unknown_texts_are_omitted_at_any_depth(void)
{
	json_t *report = json_pack("{s:s, s:s, s:i, s:[s], s:{s:s, s:[s]}}",
	    "node", "n1", "problem", "", "keys", 7, "listed", "n1", "cluster",
	    "nod", "secret", "troubles", "secret");

	redaction_apply(report);
	expect_json(report,
	    "{\"node\":\"n1\",\"problem\":\"\",\"keys\":7,\"listed\":[\"n1\"],"
	    "\"cluster\":{\"nod\":\"(omitted)\",\"troubles\":[\"(omitted)\"]}"
	    "}");
}

static void
samples_with_unknown_labels_are_omitted(void)
{
	expect_json(redaction_take_samples(slice_of_string(
			"HTTP/1.1 200 OK\r\n\r\n# HELP kvstore_a text\n"
			"kvstore_a 1\n"
			"kvstore_b{op=\"get\",le=\"1\"} 2\n"
			"kvstore_c{db=\"0\",key=\"secret\"} 3\n"
			"kvstore_d{key=\"\\\",op=\\\"secret\"} 4\n")),
	    "[\"kvstore_a 1\",\"kvstore_b{op=\\\"get\\\",le=\\\"1\\\"} 2\"]");
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(unknown_texts_are_omitted_at_any_depth),
	    SUITE_CASE(samples_with_unknown_labels_are_omitted),
	};

	return suite_run("redaction", cases, SUITE_COUNT(cases), argc, argv);
}

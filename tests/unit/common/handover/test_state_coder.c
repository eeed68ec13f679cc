#include <string.h>

#include "common/handover/state_coder.h"
#include "tests/support/suite.h"

struct sample {
	unsigned number;
	bool flag;
	uint64_t time_ms;
	char text[8];
};

static const struct sample sent = {300, true, 5000, "seven77"};

static void
code_sample(struct sample *sample, struct state_coder *coder, unsigned max)
{
	STATE_NUMBER(coder, sample->number, max);
	sample->flag = state_flag(coder, sample->flag);
	sample->time_ms = state_past(coder, sample->time_ms);
	state_text(coder, sample->text, sizeof(sample->text));
}

/* Returns two records, of the types 1 and 2. */
static struct state_batch
encode_samples(void)
{
	struct state_batch batch = {.now_ms = 4000};

	for (uint8_t type = 1; type <= 2; type++) {
		struct state_coder coder = state_begin_record(&batch, type);
		struct sample sample = sent;

		code_sample(&sample, &coder, 300);
		state_end_record(&coder);
	}
	return batch;
}

static void
an_invalid_record_does_not_affect_the_next(void)
{
	struct state_batch batch = encode_samples();
	struct sample sample = sent;
	struct state_coder coder;
	uint8_t type;

	CU_ASSERT_FATAL(state_next_record(&batch, &type, &coder));
	code_sample(&sample, &coder, 299);
	CU_ASSERT_TRUE(coder.has_failed);
	CU_ASSERT_TRUE(
	    sample.number == 0 && !sample.flag && sample.text[0] == 0);

	CU_ASSERT_FATAL(state_next_record(&batch, &type, &coder));
	code_sample(&sample, &coder, 300);
	CU_ASSERT_TRUE(state_is_restoring(&coder) && coder.input.size == 0);
	CU_ASSERT_TRUE(type == 2 && sample.number == 300 && sample.flag);
	CU_ASSERT_STRING_EQUAL(sample.text, sent.text);
	/* A time in the receiver's future becomes its present. */
	CU_ASSERT_EQUAL(sample.time_ms, 4000);
	CU_ASSERT_FALSE(state_next_record(&batch, &type, &coder));
	state_batch_deinit(&batch);
}

static void
every_truncation_fails(void)
{
	struct state_batch batch = encode_samples();
	struct state_coder whole;
	uint8_t type;

	CU_ASSERT_FATAL(state_next_record(&batch, &type, &whole));
	for (size_t size = 0; size < whole.input.size; size++) {
		struct state_coder coder = whole;
		struct sample sample = {0};

		coder.input.size = size;
		code_sample(&sample, &coder, 300);
		CU_ASSERT_TRUE(coder.has_failed);
	}
	state_batch_deinit(&batch);
}

static void
a_descriptor_is_taken_only_once(void)
{
	struct state_batch batch = {0};
	struct state_coder coder = state_begin_record(&batch, 1);
	struct state_coder again;
	uint8_t type;

	(void)state_descriptor(&coder, 77);
	state_end_record(&coder);
	CU_ASSERT_FATAL(state_next_record(&batch, &type, &coder));
	again = coder;
	CU_ASSERT_EQUAL(state_descriptor(&coder, -1), 77);
	CU_ASSERT_EQUAL(state_descriptor(&again, -1), -1);
	CU_ASSERT_TRUE(again.has_failed);
	state_batch_deinit(&batch);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(an_invalid_record_does_not_affect_the_next),
	    SUITE_CASE(every_truncation_fails),
	    SUITE_CASE(a_descriptor_is_taken_only_once),
	};

	return suite_run("state_coder", cases, SUITE_COUNT(cases), argc, argv);
}

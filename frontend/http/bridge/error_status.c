#include "frontend/http/bridge/error_status.h"

#include "common/base/text.h"
#include "common/codec/decimal.h"
#include "common/codec/key_slot.h"
#include "frontend/http/bridge/reply_scanner.h"
#include "common/protocols/resp/bridge_format.h"

/* Any other code is the client's mistake, and a 400. */
static const struct {
	const char *code;
	unsigned status;
	enum http_outcome outcome;
} codes[] = {
    {"NOAUTH", 401, HTTP_OUTCOME_NONE},
    {"NOPERM", 403, HTTP_OUTCOME_NONE},
    {"WRONGTYPE", 409, HTTP_OUTCOME_NONE},
    {"CROSSSLOT", 409, HTTP_OUTCOME_NONE},
    {"READONLY", 409, HTTP_OUTCOME_NOT_APPLIED},
    {REPLY_TOO_LARGE, 409, HTTP_OUTCOME_APPLIED},
    {BRIDGE_UNMET, 412, HTTP_OUTCOME_NOT_APPLIED},
    {"LOADING", 503, HTTP_OUTCOME_NOT_APPLIED},
    {"CLUSTERDOWN", 503, HTTP_OUTCOME_NOT_APPLIED},
    {"TRYAGAIN", 503, HTTP_OUTCOME_NOT_APPLIED},
    {"Timeout", 503, HTTP_OUTCOME_NONE}, /* RediSearch's, of a query */
    {"UNKNOWN", 503, HTTP_OUTCOME_UNKNOWN},
    {"MISCONF", 507, HTTP_OUTCOME_NOT_APPLIED},
    {"OOM", 507, HTTP_OUTCOME_NOT_APPLIED},
};

void
error_status_set(
    struct http_problem *problem, struct slice error, enum status failure)
{
	enum http_outcome outcome = HTTP_OUTCOME_NONE;
	unsigned status =
	    failure == STATUS_IO || failure == STATUS_CORRUPT ? 500 : 400;
	struct slice cause = error;
	struct slice code;

	(void)text_take(&cause, "EXECABORT Transaction discarded because of: ");
	(void)text_cut_word(&cause, &code);
	for (size_t i = 0; i < sizeof(codes) / sizeof(codes[0]); i++)
		if (slice_equal(code, slice_of_string(codes[i].code))) {
			status = codes[i].status;
			outcome = codes[i].outcome;
		}
	/* A rate limit shares its code with a busy store. */
	http_problem_set(problem,
	    status == 503 && failure == STATUS_LIMITED ? 429 : status, "%.*s",
	    TEXT_SHOWN(error, HTTP_DETAIL_BYTES_MAX));
	if (problem->status == 429)
		problem->retry_after_s = HTTP_RETRY_AFTER_S;
	problem->outcome = outcome;
	problem->error = error;
}

int
error_status_moved_slot(struct slice error)
{
	struct slice number;
	int64_t slot;

	return text_take(&error, "MOVED ") && text_cut_word(&error, &number) &&
		decimal_parse(number, &slot) && slot >= 0 && slot < KEY_SLOTS
	    ? (int)slot
	    : -1;
}

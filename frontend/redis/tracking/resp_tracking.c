/* CLIENT TRACKING and its related commands. tracker.h does the work. */
#include <inttypes.h>
#include <stdio.h>

#include "common/base/text.h"
#include "common/codec/decimal.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/redis/tracking/invalidation_targets.h"
#include "frontend/redis/server/resp_server.h"
#include "frontend/redis/server/resp_state.h"
#include "frontend/redis/tracking/tracker.h"

#define CANNOT_SWITCH                                                      \
	"before disabling tracking for this client, and then re-enabling " \
	"it with a different mode."
#define NO_OVERLAP "Prefixes for a single client must not overlap."

/* All prefixes and options. are_apart() passes over them for each prefix. */
#define ARGUMENTS_MAX (2 * TRACKER_PREFIXES_MAX + 16)

struct tracking_options {
	bool has_redirect;
	int64_t redirect;
	bool is_bcast;
	bool is_optin;
	bool is_optout;
	bool is_noloop;
	uint32_t prefix_count;
};

/*
 * Finds the next PREFIX argument after `*index`. Returns false if none is left.
 */
static bool
next_prefix(const struct resp_call *call, uint32_t *index, struct slice *out)
{
	while (++*index + 1 < call->count) {
		if (resp_is_word(call->arguments[*index], "redirect")) {
			++*index;
		} else if (resp_is_word(call->arguments[*index], "prefix")) {
			*out = call->arguments[++*index];
			return true;
		}
	}
	return false;
}

/* False after it has written what is wrong. */
static bool
take_options(struct resp_call *call, struct tracking_options *out)
{
	for (uint32_t i = 3; i < call->count; i++) {
		struct slice word = call->arguments[i];
		bool has_value = i + 1 < call->count;

		if (resp_is_word(word, "redirect") && has_value) {
			if (out->has_redirect)
				return resp_reject(call,
				    "ERR A client can only redirect to a "
				    "single other client");
			out->has_redirect = true;
			if (!resp_take_integer(call, ++i, &out->redirect))
				return false;
		} else if (resp_is_word(word, "prefix") && has_value) {
			out->prefix_count++;
			i++;
		} else if (resp_is_word(word, "bcast")) {
			out->is_bcast = true;
		} else if (resp_is_word(word, "optin")) {
			out->is_optin = true;
		} else if (resp_is_word(word, "optout")) {
			out->is_optout = true;
		} else if (resp_is_word(word, "noloop")) {
			out->is_noloop = true;
		} else {
			return resp_reject(call, RESP_ERROR_SYNTAX);
		}
	}
	return true;
}

/* Why not, as Redis says it; NULL: the options go together. */
static const char *
find_fault(
    const struct tracking_options *options, const struct tracker *tracker)
{
	if (!options->is_bcast && options->prefix_count > 0)
		return "PREFIX option requires BCAST mode to be enabled";
	if (tracker != NULL &&
	    options->is_bcast != (tracker->mode == TRACKER_PREFIXES))
		return "You can't switch BCAST mode on/off " CANNOT_SWITCH;
	if (options->is_bcast && (options->is_optin || options->is_optout))
		return "OPTIN and OPTOUT are not compatible with BCAST";
	if (options->is_optin && options->is_optout)
		return "You can't specify both OPTIN mode and OPTOUT mode";
	if (tracker != NULL &&
	    ((options->is_optin && tracker->mode == TRACKER_OPTOUT) ||
		(options->is_optout && tracker->mode == TRACKER_OPTIN)))
		return "You can't switch OPTIN/OPTOUT mode " CANNOT_SWITCH;
	return NULL;
}

static void
write_overlap(
    struct resp_call *call, struct slice prefix, bool exists, struct slice with)
{
	resp_write_error(call->out,
	    "ERR Prefix '%.*s' overlaps with an%s prefix '%.*s'. " NO_OVERLAP,
	    TEXT_SHOWN(prefix, 128), exists ? " existing" : "other provided",
	    TEXT_SHOWN(with, 128));
}

static bool
overlap(struct slice a, struct slice b)
{
	return slice_starts_with(a, b) || slice_starts_with(b, a);
}

/* Checks the limits of prefixes; false after writing the error. */
static bool
admit_prefixes(struct resp_call *call, const struct tracker *tracker)
{
	const struct prefix_use *use;
	struct slice prefix;
	size_t charge = 0;
	size_t count = 0;
	size_t bytes = 0;

	if (tracker != NULL)
		TAILQ_FOREACH(use, &tracker->client.prefixes, of_client) {
			count++;
			bytes += tracked_prefix_name(use).size;
		}
	for (uint32_t i = 2; next_prefix(call, &i, &prefix);) {
		count++;
		bytes += prefix.size;
		charge += client_memory_of_name(prefix.size);
	}
	if (count > TRACKER_PREFIXES_MAX || bytes > TRACKER_PREFIX_BYTES_MAX)
		return resp_reject(call,
		    "ERR a client may track at most %u prefixes, of %u bytes "
		    "in total",
		    TRACKER_PREFIXES_MAX, TRACKER_PREFIX_BYTES_MAX);
	return client_memory_admit(call, charge);
}

/*
 * Returns true if none of the client's prefixes overlap, so that each change is
 * reported once. Otherwise writes an error that names the two.
 */
static bool
are_apart(struct resp_call *call, const struct tracker *tracker)
{
	const struct prefix_use *use;
	struct slice prefix;
	struct slice other;

	for (uint32_t i = 2; next_prefix(call, &i, &prefix);) {
		if (tracker != NULL)
			TAILQ_FOREACH(use, &tracker->client.prefixes, of_client)
				if (overlap(prefix, tracked_prefix_name(use))) {
					write_overlap(call, prefix, true,
					    tracked_prefix_name(use));
					return false;
				}
		for (uint32_t k = i; next_prefix(call, &k, &other);)
			if (overlap(prefix, other)) {
				write_overlap(call, prefix, false, other);
				return false;
			}
	}
	return true;
}

/*
 * The argument is a client ID. Replies with one byte if that client is on this
 * worker, and marks it as a redirect target.
 */
void
resp_part_hearer(struct resp_server *server, const struct slice *arguments,
    uint32_t count, struct buffer *out)
{
	int64_t number;

	if (count == 1 && decimal_parse(arguments[0], &number) &&
	    invalidation_targets_add(
		trackers_targets(server->tcp->trackers), (uint64_t)number))
		buffer_append_byte(out, '+');
}

/*
 * Checks that the redirect target exists. Returns DONE, or else the result that
 * the command must return.
 */
static enum answer
find_target(struct resp_call *call, const struct tracking_options *options)
{
	char number[DECIMAL_BYTES_MAX + 1];
	struct slice argument;
	struct slice answers;

	if (!options->has_redirect)
		return ANSWER_DONE;
	snprintf(number, sizeof(number), "%" PRId64, options->redirect);
	argument = slice_of_string(number);
	if (!resp_server_ask(call, resp_part_hearer, &argument, 1, &answers))
		return ANSWER_WAITS;
	return answers.size > 0
	    ? ANSWER_DONE
	    : resp_refuse(call,
		  "ERR The client ID you want redirect to does not exist");
}

static void
begin(struct resp_call *call, const struct tracking_options *options)
{
	struct resp *resp = resp_of(call);
	bool is_new = resp->tracker == NULL;
	struct slice prefix;

	tracker_begin(resp,
	    options->is_bcast        ? TRACKER_PREFIXES
		: options->is_optin  ? TRACKER_OPTIN
		: options->is_optout ? TRACKER_OPTOUT
				     : TRACKER_ALL,
	    options->is_noloop, (uint64_t)options->redirect);
	for (uint32_t i = 2; next_prefix(call, &i, &prefix);)
		tracker_follow(resp->tracker, prefix);
	if (is_new && options->is_bcast && options->prefix_count == 0)
		tracker_follow(resp->tracker, SLICE_EMPTY);
}

static enum answer
switch_on(struct resp_call *call, const struct tracking_options *options)
{
	const struct resp *resp = resp_of(call);
	const char *fault = find_fault(options, resp->tracker);
	enum answer answer;

	if (call->count > ARGUMENTS_MAX)
		return resp_refuse(call,
		    "ERR a client may track at most %u prefixes, and CLIENT "
		    "TRACKING takes at most %u arguments",
		    TRACKER_PREFIXES_MAX, ARGUMENTS_MAX);
	if (fault != NULL)
		return resp_refuse(call, "ERR %s", fault);
	if (!admit_prefixes(call, resp->tracker) ||
	    !are_apart(call, resp->tracker))
		return ANSWER_REPLIED;
	/* The Sentinel port reads no keys, and must not reveal their names. */
	if (resp->client.is_sentinel) {
		resp_write_simple(call->out, "OK");
		return ANSWER_DONE;
	}
	/* Keys read in the same transaction would not be tracked. */
	if (!resp_may_wait(resp))
		return resp_refuse(
		    call, "ERR CLIENT TRACKING isn't allowed in MULTI");
	switch (trackers_await(resp->tcp->trackers)) {
	case TRACKERS_WAIT:
		return ANSWER_WAITS;
	case TRACKERS_FAIL:
		return resp_refuse(call,
		    "ERR this node cannot track changes: watch.history is 0, "
		    "there is no memory for it, or the store or the cluster is "
		    "unreachable");
	case TRACKERS_BEGIN:
		break;
	}
	answer = find_target(call, options);
	if (answer != ANSWER_DONE)
		return answer;
	begin(call, options);
	resp_write_simple(call->out, "OK");
	return ANSWER_DONE;
}

enum answer
resp_run_client_tracking(struct resp_call *call)
{
	struct tracking_options options = {0};

	if (!take_options(call, &options))
		return ANSWER_REPLIED;
	if (resp_is_word(call->arguments[2], "on"))
		return switch_on(call, &options);
	if (!resp_is_word(call->arguments[2], "off"))
		return resp_refuse(call, RESP_ERROR_SYNTAX);
	tracker_end(resp_of(call));
	resp_write_simple(call->out, "OK");
	return ANSWER_DONE;
}

enum answer
resp_run_client_caching(struct resp_call *call)
{
	struct tracker *tracker = resp_of(call)->tracker;
	enum tracker_mode mode = tracker == NULL ? TRACKER_ALL : tracker->mode;
	bool is_yes = resp_is_word(call->arguments[2], "yes");

	if (tracker == NULL)
		return resp_refuse(call,
		    "ERR CLIENT CACHING can be called only when the client is "
		    "in tracking mode with OPTIN or OPTOUT mode enabled");
	if (!is_yes && !resp_is_word(call->arguments[2], "no"))
		return resp_refuse(call, RESP_ERROR_SYNTAX);
	if (mode != (is_yes ? TRACKER_OPTIN : TRACKER_OPTOUT))
		return resp_refuse(call,
		    "ERR CLIENT CACHING %s is only valid when tracking is "
		    "enabled in %s mode.",
		    is_yes ? "YES" : "NO", is_yes ? "OPTIN" : "OPTOUT");
	tracker->is_caching = true;
	resp_write_simple(call->out, "OK");
	return ANSWER_DONE;
}

static int64_t
redirect_of(const struct tracker *tracker)
{
	return tracker == NULL ? -1 : (int64_t)tracker->redirect;
}

enum answer
resp_run_client_getredir(struct resp_call *call)
{
	resp_write_integer(call->out, redirect_of(resp_of(call)->tracker));
	return ANSWER_REPLIED;
}

/* Writes the flags of CLIENT TRACKINGINFO, and returns their number. */
static size_t
write_flags(struct buffer *out, const struct tracker *tracker)
{
	const struct {
		const char *word;
		bool holds;
	} flags[] = {
	    {"off", tracker == NULL},
	    {"on", tracker != NULL},
	    {"bcast", tracker != NULL && tracker->mode == TRACKER_PREFIXES},
	    {"optin", tracker != NULL && tracker->mode == TRACKER_OPTIN},
	    {"caching-yes",
		tracker != NULL && tracker->mode == TRACKER_OPTIN &&
		    tracker->is_caching},
	    {"optout", tracker != NULL && tracker->mode == TRACKER_OPTOUT},
	    {"caching-no",
		tracker != NULL && tracker->mode == TRACKER_OPTOUT &&
		    tracker->is_caching},
	    {"noloop", tracker != NULL && tracker->is_noloop},
	    {"broken_redirect", tracker != NULL && tracker->is_broken},
	};
	size_t count = 0;

	for (size_t i = 0; i < sizeof(flags) / sizeof(flags[0]); i++) {
		if (!flags[i].holds)
			continue;
		resp_write_bulk_string(out, flags[i].word);
		count++;
	}
	return count;
}

enum answer
resp_run_client_trackinginfo(struct resp_call *call)
{
	const struct tracker *tracker = resp_of(call)->tracker;
	unsigned protocol = resp_protocol(call);
	const struct prefix_use *use;
	struct buffer parts = {0};
	size_t count = write_flags(&parts, tracker);

	resp_write_map(call->out, protocol, 3);
	resp_write_bulk_string(call->out, "flags");
	resp_write_set(call->out, protocol, count);
	buffer_append_slice(call->out, buffer_slice(&parts));
	resp_write_number(call->out, "redirect", redirect_of(tracker));
	resp_write_bulk_string(call->out, "prefixes");
	buffer_clear(&parts, 4096);
	count = 0;
	if (tracker != NULL)
		TAILQ_FOREACH(use, &tracker->client.prefixes, of_client) {
			resp_write_bulk(&parts, tracked_prefix_name(use));
			count++;
		}
	return resp_reply_items(call, count, &parts);
}

/* kvctl top: a node's current activity, refreshed in place. */
#include <poll.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include "common/base/slice.h"
#include "common/os/clock.h"
#include "config/value.h"
#include "common/client/failover.h"
#include "common/client/moment.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/trace/follow.h"
#include "kvctl/connect/node_client.h"
#include "kvctl/cli/output.h"
#include "kvctl/cli/time_text.h"
#include "kvctl/trace/top_model.h"
#include "kvctl/trace/top_report.h"

#define INTERVAL_MS_DEFAULT 2000u

/* How soon a key and a new size of the terminal are noticed. */
#define GLANCE_NS 100000000u

/* How often the largest keys are looked for. */
#define LARGEST_NS 30000000000u

/* The other screen, no cursor; and back. */
#define ENTER "\x1b[?1049h\x1b[?25l"
#define LEAVE "\x1b[?25h\x1b[?1049l"

/* Synchronized output: drawn at once, or ignored if unsupported. */
#define BEGIN "\x1b[?2026h\x1b[H"
#define END "\x1b[J\x1b[?2026l"

#define KEY_ESCAPE 27

struct top {
	const struct kvctl *kvctl;
	struct follow *follow;
	/*
	 * With a terminal, reports are refreshed in place on the alternate
	 * screen, and keys need no Enter. Otherwise they are printed in
	 * sequence.
	 */
	bool has_terminal;
	bool has_keys;
	struct termios before;
	struct top_model model;
	struct redis_client
	    *link; /* by which largest keys are asked; or NULL */
	uint64_t asked_ns;
	uint64_t interval_ns;
	uint64_t reports; /* that are still to be made */
	size_t columns;
	size_t rows;
	struct buffer page;
};

/* All is as before when it ends, also by Ctrl-C or SIGTERM, which end it. */
static void
open_terminal(struct top *top)
{
	struct termios now;

	top->has_terminal = true;
	kvctl_catch_signals();
	if (isatty(STDIN_FILENO) &&
	    tcgetattr(STDIN_FILENO, &top->before) == 0) {
		top->has_keys = true;
		now = top->before;
		now.c_lflag &= ~(tcflag_t)(ICANON | ECHO);
		/* Suspended, it would leave the terminal as it is. */
		now.c_cc[VSUSP] = _POSIX_VDISABLE;
		(void)tcsetattr(STDIN_FILENO, TCSANOW, &now);
	}
	fputs(ENTER, stdout);
	fflush(stdout);
}

static void
close_terminal(const struct top *top)
{
	if (top->has_terminal)
		fputs(LEAVE, stdout);
	fflush(stdout);
	if (top->has_keys)
		(void)tcsetattr(STDIN_FILENO, TCSANOW, &top->before);
}

/* Whether it is to end: q, Escape or a signal. */
static bool
is_ended(const struct top *top)
{
	struct pollfd keys = {.fd = STDIN_FILENO, .events = POLLIN};
	char key;

	while (top->has_keys && poll(&keys, 1, 0) > 0) {
		if (read(STDIN_FILENO, &key, 1) != 1)
			return true;
		if (key == 'q' || key == 'Q' || key == KEY_ESCAPE)
			return true;
	}
	return kvctl_is_interrupted();
}

static void
read_size(size_t *columns, size_t *rows)
{
	struct winsize size;

	*columns = 80;
	*rows = 24;
	if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0)
		return;
	if (size.ws_col > 0)
		*columns = size.ws_col;
	if (size.ws_row > 0)
		*rows = size.ws_row;
}

/* The largest keys */

static void
ask_largest(struct top *top)
{
	const struct slice words[] = {
	    slice_of_string("memory"), slice_of_string("largest")};
	struct error ignored;

	top->asked_ns = moment_ns();
	redis_client_close(top->link);
	(void)!follow_ask(top->kvctl, words, 2, &top->link, &ignored);
}

/* An array of the database, the key and its size. */
static void
take_large(const struct redis_reply *array, struct top_large *out)
{
	const struct redis_reply *database = redis_reply_first(array);
	const struct redis_reply *key = redis_reply_next(database);

	out->database = (unsigned)database->integer;
	buffer_replace(&out->key, key->text);
	out->bytes = (uint64_t)redis_reply_next(key)->integer;
}

/* Takes the answer if it is there by then. */
static void
take_largest(struct top *top, uint64_t deadline_ns)
{
	struct top_model *model = &top->model;
	const struct redis_reply *reply;
	struct error err;
	enum status status;

	if (top->link == NULL)
		return;
	status = redis_client_await(top->link, deadline_ns, &reply, &err);
	if (status == STATUS_TIMEOUT)
		return;
	if (status == STATUS_OK && reply->type == REDIS_REPLY_ARRAY) {
		const struct redis_reply *at = redis_reply_first(reply);
		size_t count = 0;

		for (; count < reply->count && count < TOP_LARGEST_MAX &&
		     at->count == 3;
		     at = redis_reply_next(at))
			take_large(at, &model->largest[count++]);
		model->has_largest = true;
		model->largest_count = count;
	}
	redis_client_close(top->link);
	top->link = NULL;
}

/* Reports */

static void
draw(struct top *top)
{
	char time[TIME_TEXT_BYTES];
	char head[512];
	struct top_page page = {.is_terminal = top->has_terminal, .head = head};

	time_text_format(clock_wall_ms(&clock_system), time);
	snprintf(head, sizeof(head), "%s  %s  %.1f s%s", time,
	    node_client_nodes(top->kvctl)->options.endpoint, top->model.seconds,
	    top->has_terminal ? "  (q quits)" : "");
	if (top->has_terminal) {
		read_size(&top->columns, &top->rows);
		/* Writing to the last place of all would scroll. */
		page.columns = top->columns - 1;
		page.rows = top->rows - 1;
	}
	buffer_clear(&top->page, SIZE_MAX);
	top_report_text(&top->model, &page, &top->page);
	/* It is shown in one piece, and clears what was there. */
	fputs(top->has_terminal ? BEGIN : "", stdout);
	fwrite(
	    buffer_slice(&top->page).data, 1, buffer_size(&top->page), stdout);
	fputs(top->has_terminal ? END : "", stdout);
	fflush(stdout);
}

static void
report(struct top *top)
{
	/* A report that is not refreshed in place must be complete. */
	if (!top->has_terminal && !top->model.has_largest)
		take_largest(top, moment_ns_after(top->kvctl->timeout_ms));
	if (!top->has_terminal && !top->model.has_largest)
		kvctl_shortfall("the report lacks the largest keys: the node "
				"refused MEMORY LARGEST, or did not reply "
				"within --timeout");
	if (!top->kvctl->is_json) {
		draw(top);
		return;
	}
	output_json(top_report_json(&top->model));
	fflush(stdout);
}

/* Between two reports; false if the user ends it. */
static bool
glance(struct top *top)
{
	size_t columns;
	size_t rows;

	take_largest(top, 0);
	if (top->link == NULL && moment_ns() - top->asked_ns > LARGEST_NS)
		ask_largest(top);
	if (!top->has_terminal)
		return true;
	read_size(&columns, &rows);
	if (top->columns != columns || top->rows != rows) {
		top_model_end(&top->model, moment_ns());
		draw(top);
	}
	return !is_ended(top);
}

static enum status
run(struct top *top, struct error *err)
{
	uint64_t end_ns = moment_ns() + top->interval_ns;
	uint64_t glance_ns = 0;
	struct trace_line line;

	while (top->reports > 0 && !ferror(stdout)) {
		uint64_t now = moment_ns();
		enum status status;

		if (now >= end_ns) {
			top_model_end(&top->model, now);
			report(top);
			top_model_next(&top->model, now);
			top->reports--;
			end_ns = now + top->interval_ns;
			continue;
		}
		if (now >= glance_ns) {
			if (!glance(top))
				break;
			glance_ns = now + GLANCE_NS;
		}
		status = follow_next(top->follow,
		    glance_ns < end_ns ? glance_ns : end_ns, &line, err);
		if (status == STATUS_OK)
			top_model_add(&top->model, &line);
		else if (status != STATUS_TIMEOUT)
			return status;
	}
	return STATUS_OK;
}

/* MISUSED after it has said what is wrong. */
static enum exit_code
take_options(struct top *top)
{
	const char *interval = top->kvctl->arguments->options[OPTION_INTERVAL];
	uint64_t interval_ms = INTERVAL_MS_DEFAULT;
	struct error err;

	if (interval != NULL &&
	    (value_parse_seconds(interval, &interval_ms, &err) != STATUS_OK ||
		interval_ms < 100))
		return kvctl_say(EXIT_MISUSED,
		    "--interval takes a duration of at least 100ms, such as 1 "
		    "or 500ms, not \"%s\"",
		    interval);
	top->interval_ns = interval_ms * 1000000;
	if (arguments_number(top->kvctl->arguments, OPTION_TIMES, &top->reports,
		&err) != STATUS_OK)
		return kvctl_say(EXIT_MISUSED, "%s", err.text);
	return EXIT_DONE;
}

enum exit_code
kvctl_top(const struct kvctl *kvctl)
{
	const struct slice sampled = slice_of_string("sampled");
	struct top top = {.kvctl = kvctl};
	struct error err;
	enum exit_code code;
	enum status status;

	if (take_options(&top) != EXIT_DONE)
		return EXIT_MISUSED;
	code = follow_open(kvctl, &sampled, 1, &top.follow);
	if (code != EXIT_DONE)
		return code;
	if (!kvctl->is_json && isatty(STDOUT_FILENO))
		open_terminal(&top);
	if (!arguments_has(kvctl->arguments, OPTION_TIMES))
		top.reports = top.has_terminal ? UINT64_MAX : 1;
	top_model_init(&top.model, moment_ns());
	ask_largest(&top);
	status = run(&top, &err);
	close_terminal(&top);
	redis_client_close(top.link);
	follow_close(top.follow);
	top_model_deinit(&top.model);
	buffer_deinit(&top.page);
	return status == STATUS_OK ? EXIT_DONE : kvctl_fail(&err);
}

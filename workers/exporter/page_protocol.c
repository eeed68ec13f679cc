#include "workers/exporter/page_protocol.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/base/mem.h"
#include "common/loop/loop.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/os/clock.h"
#include "common/worker/settings.h"
#include "common/protocols/access/rights.h"
#include "frontend/core/session/session.h"
#include "workers/exporter/group_monitor.h"
#include "workers/exporter/node_probe.h"
#include "workers/exporter/page.h"
#include "workers/exporter/scrape_token.h"
#include "workers/exporter/slot_monitor.h"
#include "frontend/http/http_access.h"
#include "frontend/http/message/http_assembler.h"
#include "frontend/http/message/http_date.h"
#include "frontend/http/message/http_hosts.h"
#include "frontend/http/message/http_reply.h"

#define INPUT_BYTES_MAX 65536
/* A client that reads pages slowly gets the next one later. */
#define OUTPUT_BYTES_HIGH 65536
/* Silence in a request is a late request first, which gets an answer. */
#define STALL_EXTRA_MS 2000
/* Memory for a page that is kept from one to the next. */
#define PAGE_BYTES_KEPT (1u << 20)

/* The state shared by all sessions. */
struct pages {
	struct node_probe *probe;
	struct group_monitor *groups; /* NULL: they are not measured */
	struct slot_monitor *slots; /* NULL without shards.enabled */
	struct scrape_token *token; /* NULL: there is none */
	struct http_hosts *hosts; /* NULL: any name will do */
	/* No path of ours has a key in it, and no request a body. */
	struct http_limits limits;
	struct http_date date;
	struct buffer page;
};

/* The protocol state of a session. */
struct connection {
	struct http_assembler *assembler;
	enum http_assembled assembled; /* last */
	uint64_t began_ms; /* when the request began to come; 0: none has */
	size_t size; /* of the last request, in the input */
	bool has_had_request;
	bool is_held; /* that request waits for a password check */
	struct buffer credentials; /* of the user that has logged in */
};

static void *
connection_open(struct session *session)
{
	struct connection *connection = mem_new(sizeof(*connection));
	struct pages *pages = session->front->context;

	connection->assembler = http_assembler_create(&pages->limits);
	return connection;
}

static void
connection_close(void *state)
{
	struct connection *connection = state;

	buffer_forget(&connection->credentials);
	http_assembler_close(connection->assembler);
	mem_free(connection);
}

static bool
parse(struct session *session, struct request *request)
{
	struct connection *connection = session->protocol_state;

	if (!connection->is_held)
		connection->assembled = http_assembler_next(
		    connection->assembler, request->input, &connection->size);
	connection->is_held = false;
	request->size = connection->size;
	session->has_part = connection->assembled == HTTP_ASSEMBLED_MORE;
	if (!session->has_part) {
		connection->began_ms = 0;
		request->class = REQUEST_LOCAL;
		request->operation = METRIC_OPERATION_COUNT;
		return true;
	}
	if (connection->began_ms == 0)
		connection->began_ms = loop_now_ms(session->front->loop);
	if (http_assembler_takes_continue(connection->assembler))
		request->invite = http_reply_continue;
	return false;
}

static void
keep(struct session *session)
{
	struct connection *connection = session->protocol_state;

	http_assembler_keep(connection->assembler);
	connection->is_held = true;
}

/* Returns true if the client presents a user's credentials unasked. */
static bool
offers_login(const struct session *session, struct slice field)
{
	const struct pages *pages = session->front->context;

	if (scrape_token_allows(pages->token, field))
		return false;
	return session->identity.has_user_certificate ||
	    (field.size > 0 &&
		http_access_names_user(&session->identity, field));
}

/* Returns DONE, WAITS, or DENIED with the problem set. */
static enum answer
check_login(struct session *session, struct http_problem *problem)
{
	struct connection *connection = session->protocol_state;
	const struct http_request *request =
	    http_assembler_request(connection->assembler);
	bool is_required =
	    session->front->needs_names && stream_is_public(session->stream);
	const struct user *user;
	enum answer access;

	if (connection->assembled != HTTP_ASSEMBLED_REQUEST ||
	    (!is_required &&
		!offers_login(
		    session, request->fields[HTTP_FIELD_AUTHORIZATION])))
		return ANSWER_DONE;
	access = http_access_log_in(&session->identity,
	    &connection->credentials, request, &user, problem);
	/* The metrics matter most while the store cannot be read. */
	if (access == ANSWER_DENIED && !is_required && problem->status == 503)
		return ANSWER_DONE;
	if (access != ANSWER_DONE || rights_info(user) == ACCESS_GRANTED)
		return access;
	/* After a 403 a browser would not ask for another user. */
	http_problem_set_field(problem, 401, "Authorization",
	    "user %s may not run INFO, which this port requires",
	    identity_name(&session->identity));
	return ANSWER_DENIED;
}

/* Finds what is asked for; NULL if the problem is the answer. */
static const struct page *
choose(const struct session *session, struct http_problem *problem)
{
	const struct connection *connection = session->protocol_state;
	const struct pages *pages = session->front->context;
	const struct http_request *request =
	    http_assembler_request(connection->assembler);
	const struct page *page;

	if (connection->assembled != HTTP_ASSEMBLED_REQUEST) {
		*problem = *http_assembler_problem(connection->assembler);
		return NULL;
	}
	if (pages->token != NULL && stream_is_public(session->stream) &&
	    !scrape_token_allows(
		pages->token, request->fields[HTTP_FIELD_AUTHORIZATION])) {
		http_problem_set_field(problem, 401, "Authorization",
		    "the token from metrics.token_file is required");
		return NULL;
	}
	page = page_find(request->target);
	if (page == NULL) {
		http_problem_set(
		    problem, 404, "no such page; the pages are " PAGE_PATHS);
	} else if (request->verb != HTTP_VERB_GET &&
	    request->verb != HTTP_VERB_HEAD) {
		http_problem_set(problem, 405, "these pages are read-only");
		problem->allow = "GET, HEAD";
		return NULL;
	}
	return page;
}

/* Returns the framing of the response to the current request. */
static struct http_reply
reply_start(const struct session *session, struct buffer *out, bool closes)
{
	const struct connection *connection = session->protocol_state;
	struct pages *pages = session->front->context;
	const struct http_request *request =
	    http_assembler_request(connection->assembler);

	http_date_update(&pages->date, clock_wall_ms(&clock_system));
	return (struct http_reply){
	    .out = out,
	    .date = &pages->date,
	    .is_head = request->verb == HTTP_VERB_HEAD,
	    .is_old = request->is_old,
	    .closes = closes,
	};
}

/* In a shutdown, no process will serve the requests that wait. */
static const struct node_state *
look_at_node(const struct front *front)
{
	const struct pages *pages = front->context;
	bool is_shutdown = front->stop.has_begun && !front->stop.is_upgrade &&
	    front->stage == FRONT_SERVES;

	node_probe_set_hold(pages->probe,
	    is_shutdown ? 0 : settings_u64(front->settings, DERIVED_HOLD_MS));
	return node_probe_look(pages->probe);
}

static enum answer
answer(struct session *session, struct request *request)
{
	struct connection *connection = session->protocol_state;
	struct pages *pages = session->front->context;
	const struct http_request *asked =
	    http_assembler_request(connection->assembler);
	struct http_problem problem;
	enum answer access = check_login(session, &problem);
	const struct page *page =
	    access == ANSWER_DONE ? choose(session, &problem) : NULL;
	/* After STOP, what was asked already is the last that is answered. */
	struct http_reply reply = reply_start(session, request->out,
	    !asked->keeps_alive ||
		connection->assembled != HTTP_ASSEMBLED_REQUEST ||
		(session->front->stage != FRONT_SERVES &&
		    request->input.size == request->size));
	unsigned status;

	if (access == ANSWER_WAITS)
		return ANSWER_WAITS;
	connection->has_had_request = true;
	if (page == NULL) {
		http_reply_problem(&reply, &problem);
	} else {
		buffer_clear(&pages->page, PAGE_BYTES_KEPT);
		status = page_append(page, look_at_node(session->front),
		    asked->target, &pages->page);
		http_reply_page(&reply, status, page->content_type,
		    buffer_slice(&pages->page));
	}
	return reply.closes ? ANSWER_CLOSE : ANSWER_DONE;
}

static void
refuse(struct session *session, enum status status, const char *why,
    struct buffer *out)
{
	struct http_reply reply = reply_start(session, out, true);
	struct http_problem problem;

	http_problem_set(
	    &problem, status == STATUS_TIMEOUT ? 408 : 403, "%s", why);
	http_reply_problem(&reply, &problem);
}

static bool
is_new(const struct session *session)
{
	const struct connection *connection = session->protocol_state;

	return !connection->has_had_request;
}

static const struct session_protocol page_protocol = {
    .metric = METRIC_PROTOCOL_HTTP,
    .open = connection_open,
    .close = connection_close,
    .parse = parse,
    .answer = answer,
    .refuse = refuse,
    .keep = keep,
    .is_new = is_new,
};

/* The role */

/*
 * The metrics port checks no permissions on keys. So by default it shows the
 * names of keys only if each client that it admits can also read the keys
 * without logging in.
 */
static struct group_monitor *
groups_open(struct front *front)
{
	const struct settings *settings = front->settings;
	const char *access = settings_string(settings, CONFIG_ACCESS);
	const char *detail =
	    settings_string(settings, CONFIG_METRICS_CONSUMER_GROUPS);
	bool are_keys_public = strcmp(access, "open") == 0 ||
	    (strcmp(access, "local") == 0 && !front->is_open_to_all);

	if (strcmp(detail, "off") == 0)
		return NULL;
	return group_monitor_start(front,
	    strcmp(detail, "names") == 0 ||
		(strcmp(detail, "auto") == 0 && are_keys_public));
}

static struct node_probe *
probe_open(const struct settings *settings, const struct group_monitor *groups,
    struct slot_monitor *slots)
{
	size_t count = (size_t)settings_u64(settings, DERIVED_SEGMENTS);
	int *fds = mem_new_array(count + 1, sizeof(*fds));
	struct node_probe_options options = {
	    .node_id = settings_string(settings, CONFIG_NODE_ID),
	    .store_id = settings_string(settings, DERIVED_STORE_ID),
	    .runtime_directory = settings_string(settings, CONFIG_RUNTIME_DIR),
	    .data_directory = settings_string(settings, CONFIG_DATA_DIR),
	    .clock = &clock_system,
	    .server_pid = (uint32_t)getppid(),
	    .segment_fds = fds,
	    .segment_count = count,
	    .groups = groups != NULL ? group_monitor_stats(groups) : NULL,
	    .slots = slots,
	    .http_address =
		settings_string_or(settings, DERIVED_HTTP_ADDR, NULL),
	    .hold_ms = settings_u64(settings, DERIVED_HOLD_MS),
	    .has_shards = settings_is(settings, CONFIG_SHARDS_ENABLED, "yes"),
	    .instance_id = settings_u64_or(settings, DERIVED_INSTANCE_ID, 0),
	};
	struct node_probe *probe;

	for (size_t i = 0; i < count; i++)
		fds[i] =
		    (int)(settings_u64(settings, DERIVED_FIRST_SEGMENT) + i);
	probe = node_probe_open(&options);
	mem_free(fds);
	return probe;
}

/* Lets clients log in as the users of the store. */
static void
logins_open(struct front *front)
{
	const struct view_reader_options options = {
	    .runtime_directory =
		settings_string(front->settings, CONFIG_RUNTIME_DIR),
	    .data_directory = settings_string(front->settings, CONFIG_DATA_DIR),
	    .clock = &clock_system,
	};

	front->reader = view_reader_create(&options);
	front_start_pin_timer(front);
	front->identities = identities_create(front);
}

static void *
pages_open(struct front *front, struct net_options *options)
{
	const struct settings *settings = front->settings;
	struct pages *pages = mem_new(sizeof(*pages));
	const char *access = settings_string(settings, CONFIG_METRICS_ACCESS);

	logins_open(front);
	if (strcmp(access, "auth") != 0)
		front->is_open_to_all = strcmp(access, "local") != 0;
	else if (settings_is(settings, CONFIG_ACCESS, "users") &&
	    !settings_has(settings, CONFIG_OTHER_HOSTS))
		front->needs_names = front->is_open_to_all = true;
	if (settings_has(settings, CONFIG_METRICS_TOKEN_FILE))
		pages->token = scrape_token_open(
		    settings_string(settings, CONFIG_METRICS_TOKEN_FILE));
	pages->hosts = http_hosts_open(settings);
	pages->limits.hosts = pages->hosts;
	pages->groups = groups_open(front);
	if (settings_is(settings, CONFIG_SHARDS_ENABLED, "yes"))
		pages->slots = slot_monitor_start(front);
	pages->probe = probe_open(settings, pages->groups, pages->slots);
	options->input_bytes_max = INPUT_BYTES_MAX;
	options->output_bytes_high = OUTPUT_BYTES_HIGH;
	options->stall_ms += STALL_EXTRA_MS;
	if (options->connections_max > PAGE_CONNECTIONS_MAX)
		options->connections_max = PAGE_CONNECTIONS_MAX;
	return pages;
}

static void
pages_close(void *context)
{
	struct pages *pages = context;

	node_probe_close(pages->probe);
	group_monitor_close(pages->groups);
	slot_monitor_close(pages->slots);
	scrape_token_close(pages->token);
	http_hosts_close(pages->hosts);
	buffer_deinit(&pages->page);
	mem_free(pages);
}

static void
on_tick(struct front *front)
{
	struct pages *pages = front->context;
	uint64_t now_ms = loop_now_ms(front->loop);
	struct session *session;
	struct error ignored;

	/* Once used, an idle reader would keep the space of deleted tables. */
	if (front->needs_names || view_reader_sequence(front->reader) > 0)
		(void)!view_reader_idle_refresh(front->reader, &ignored);
	node_probe_refresh(pages->probe);
	node_probe_set_certificate_end(pages->probe, front->certificate_end_s);
	scrape_token_refresh(pages->token);
	TAILQ_FOREACH(session, &front->sessions, link) {
		const struct connection *connection = session->protocol_state;

		if (connection->began_ms == 0 ||
		    now_ms < connection->began_ms + front->limits.request_ms ||
		    stream_is_ending(session->stream))
			continue;
		refuse(session, STATUS_TIMEOUT,
		    "timed out waiting for the request",
		    stream_output(session->stream));
		stream_finish(session->stream);
	}
}

#define REFUSAL                                \
	"HTTP/1.1 503 Service Unavailable\r\n" \
	"Content-Type: text/plain\r\n"         \
	"Content-Length: 31\r\n"               \
	"Connection: close\r\n"                \
	"\r\n"                                 \
	"too many connections, try again"

const struct front_role exporter_role = {
    .name = "exporter",
    .has_no_store = true,
    .protocol = &page_protocol,
    .refusal = {(const uint8_t *)REFUSAL, sizeof(REFUSAL) - 1},
    .host_refusal = "metrics are refused to other hosts; to allow clients with "
		    "a token, put the lines 'metrics:', '  access: token' and "
		    "'  token_file: FILE' into the server's configuration "
		    "file; '  access: open' allows all clients",
    .open = pages_open,
    .close = pages_close,
    .on_tick = on_tick,
};

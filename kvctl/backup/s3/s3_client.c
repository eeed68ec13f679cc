#include "kvctl/backup/s3/s3_client.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/os/path.h"
#include "kvctl/backup/s3/s3_directory.h"
#include "kvctl/backup/s3/s3_encryption.h"
#include "kvctl/backup/s3/s3_provider.h"
#include "kvctl/backup/s3/s3_request.h"
#include "kvctl/backup/s3/s3_stored.h"
#include "kvctl/backup/s3/s3_xml.h"

#define PAGE_BYTES_MAX ((size_t)16 << 20)
#define PAGES_MAX 20000
#define PAGE_OBJECTS_MAX 1000
#define PATH_TEXT_BYTES 2048

struct s3_client {
	struct s3_channel channel;
	struct s3_encryption *encryption;
	char url[PATH_BYTES_MAX - S3_KEY_BYTES_MAX];
	bool is_directory; /* of the channel, it uses only the observer */
};

bool
s3_is_url(const char *text)
{
	return strncasecmp(text, "s3:", strlen("s3:")) == 0;
}

enum status
s3_client_open(const char *url, uint64_t timeout_ms, struct s3_client **out,
    struct error *err)
{
	struct s3_settings settings;
	struct s3_client *client;

	*out = NULL;
	if (s3_settings_read(url, &settings, err) != STATUS_OK)
		return err->code;
	client = mem_new(sizeof(*client));
	client->channel = (struct s3_channel){.settings = settings,
	    .provider = s3_provider_create(&settings),
	    .link.timeout_ms = timeout_ms};
	if (settings.ca_file[0] != '\0')
		client->channel.link.ca_file = client->channel.settings.ca_file;
	snprintf(client->url, sizeof(client->url), S3_SCHEME "%s/%s",
	    settings.location.bucket, settings.location.prefix);
	client->url[strlen(client->url) - 1] = '\0';
	if (s3_encryption_open(&client->encryption, err) != STATUS_OK) {
		s3_client_close(client);
		return err->code;
	}
	*out = client;
	return STATUS_OK;
}

enum status
s3_client_open_directory(
    const char *path, struct s3_client **out, struct error *err)
{
	size_t size = strlen(path);
	struct s3_client *client;

	*out = NULL;
	while (size > 1 && path[size - 1] == '/')
		size--;
	if (size == 0 || size >= sizeof(client->url))
		return error_set(err, STATUS_INVALID,
		    "the path of a downloaded bucket must have 1 to %zu bytes",
		    sizeof(client->url) - 1);
	client = mem_new(sizeof(*client));
	client->is_directory = true;
	memcpy(client->url, path, size);
	if (s3_encryption_open(&client->encryption, err) != STATUS_OK) {
		s3_client_close(client);
		return err->code;
	}
	*out = client;
	return STATUS_OK;
}

bool
s3_client_is_directory(const struct s3_client *client)
{
	return client->is_directory;
}

void
s3_client_close(struct s3_client *client)
{
	if (client == NULL)
		return;
	s3_link_disconnect(&client->channel.link);
	if (!client->is_directory)
		s3_provider_close(client->channel.provider);
	s3_encryption_close(client->encryption);
	mem_free(client);
}

const char *
s3_client_url(const struct s3_client *client)
{
	return client->url;
}

struct s3_encryption *
s3_client_encryption(const struct s3_client *client)
{
	return client->encryption;
}

bool
s3_client_has_same_settings(
    const struct s3_client *one, const struct s3_client *other)
{
	const struct s3_location *here = &one->channel.settings.location;
	const struct s3_location *there = &other->channel.settings.location;

	return s3_encryption_has_same_keys(
		   one->encryption, other->encryption) &&
	    strcmp(here->server.endpoint, there->server.endpoint) == 0 &&
	    here->server.is_tls == there->server.is_tls &&
	    strcmp(here->path, there->path) == 0 &&
	    strcmp(here->region, there->region) == 0;
}

void
s3_client_limit_retries(struct s3_client *client)
{
	client->channel.settings.is_patient = false;
}

struct s3_observer
s3_client_observe(struct s3_client *client, struct s3_observer observer)
{
	struct s3_observer previous = client->channel.link.observer;

	client->channel.link.observer = observer;
	return previous;
}

static enum status
request_object(struct s3_client *client, const char *key,
    struct s3_request *request, struct error *err)
{
	const struct s3_location *location = &client->channel.settings.location;
	char path[PATH_TEXT_BYTES];
	enum status status;

	if (strlen(key) >= S3_KEY_BYTES_MAX)
		return error_set(
		    err, STATUS_INVALID, "the key %.100s... is too long", key);
	snprintf(path, sizeof(path), "%s/%s%s", location->path,
	    location->prefix, key);
	request->head.path = path;
	if (!client->is_directory)
		status = s3_request_run(&client->channel, request, err);
	else if (request->sink != NULL)
		status = s3_directory_get(client->url, key,
		    &client->channel.link, request->sink, err);
	else
		status = error_set(err, STATUS_INVALID,
		    "a downloaded bucket is read-only; use its s3:// URL");
	request->head.path = NULL;
	return status == STATUS_OK
	    ? STATUS_OK
	    : error_wrap(
		  err, "%s %s/%s", request->head.method, client->url, key);
}

enum status
s3_put_stored(struct s3_client *client, const char *key,
    const struct s3_payload *payload, struct error *err)
{
	struct s3_request request = {.head.method = "PUT", .payload = payload};

	return request_object(client, key, &request, err);
}

enum status
s3_get_stored(struct s3_client *client, const char *key, struct s3_sink *sink,
    struct error *err)
{
	struct s3_request request = {.head.method = "GET", .sink = sink};
	enum status status;

	sink->is_resumable = true;
	status = request_object(client, key, &request, err);
	return status == STATUS_CONFLICT ? (err->code = STATUS_INVALID)
					 : status;
}

enum status
s3_confirm_sse(struct s3_client *client, const char *key, uint64_t size,
    bool *is_confirmed, struct error *err)
{
	/* The reply to a HEAD would lack the body that explains an error. */
	struct s3_request request = {.head.method = "GET", .is_probe = true};
	enum status status;

	*is_confirmed = client->channel.settings.sse.algorithm[0] == '\0';
	if (*is_confirmed)
		return STATUS_OK;
	/* An empty object satisfies no range. */
	if (size > 0)
		request.head.headers[0] =
		    (struct s3_field){"range", "bytes=0-0"};
	status = request_object(client, key, &request, err);
	*is_confirmed = status == STATUS_OK && request.confirms_sse;
	if (status == STATUS_OK || status == STATUS_NOT_FOUND)
		return STATUS_OK;
	if (status == STATUS_CONFLICT)
		err->code = STATUS_INVALID;
	return error_wrap(err, "checking the encryption");
}

enum status
s3_delete(struct s3_client *client, const char *key, struct error *err)
{
	struct s3_request request = {.head.method = "DELETE"};
	enum status status = request_object(client, key, &request, err);

	return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* A listing in progress. Its keys include the client's prefix. */
struct pager {
	const struct s3_list_range *range;
	char prefix[PATH_TEXT_BYTES];
	char after[PATH_TEXT_BYTES];
	char token[S3_XML_TEXT_BYTES_MAX]; /* of the next page; "": none */
};

static enum status
list_page(struct s3_client *client, struct pager *pager, struct s3_listing *out,
    struct error *err)
{
	const char *path = client->channel.settings.location.path;
	size_t count_max = pager->range->count_max;
	char next[S3_XML_TEXT_BYTES_MAX] = "";
	char count_text[24];
	struct buffer body = {0};
	struct s3_sink sink = {.buffer = &body, .size_max = PAGE_BYTES_MAX};
	struct s3_request request = {
	    .head = {.method = "GET",
		.path = path[0] != '\0' ? path : "/",
		.query = {{"list-type", "2"}, {"prefix", pager->prefix}}},
	    .sink = &sink};
	struct s3_field *field = &request.head.query[2];
	enum status status;

	snprintf(count_text, sizeof(count_text), "%zu", count_max);
	if (count_max > 0 && count_max < PAGE_OBJECTS_MAX)
		*field++ = (struct s3_field){"max-keys", count_text};
	if (pager->range->depth == S3_ONE_LEVEL)
		*field++ = (struct s3_field){"delimiter", "/"};
	if (pager->token[0] != '\0')
		*field = (struct s3_field){"continuation-token", pager->token};
	else if (pager->range->after != NULL)
		*field = (struct s3_field){"start-after", pager->after};
	status = s3_request_run(&client->channel, &request, err);
	if (status == STATUS_OK)
		status = s3_xml_page(
		    buffer_slice(&body), pager->prefix, out, next, err);
	buffer_deinit(&body);
	if (status == STATUS_OK && next[0] != '\0' &&
	    strcmp(next, pager->token) == 0)
		status = error_set(err, STATUS_INVALID,
		    "the server repeats a page of the listing");
	memcpy(pager->token, next, sizeof(next));
	if (out->now_s == 0)
		out->now_s = request.date_s;
	return status;
}

static enum status
list_pages(struct s3_client *client, struct pager *pager,
    struct s3_listing *out, struct error *err)
{
	const struct s3_list_range *range = pager->range;
	const char *after = range->after != NULL ? range->after : "";
	size_t count_max = range->count_max > 0 ? range->count_max : SIZE_MAX;

	for (size_t pages = 0; pages < PAGES_MAX; pages++) {
		if (list_page(client, pager, out, err) != STATUS_OK)
			return err->code;
		if (pager->token[0] != '\0' && out->count < count_max)
			continue;
		/* Some servers ignore start-after or max-keys. */
		s3_listing_sort(out);
		s3_listing_narrow(out, after, count_max);
		if (pager->token[0] == '\0' || out->count == count_max) {
			out->has_more |= pager->token[0] != '\0';
			return STATUS_OK;
		}
	}
	return error_set(err, STATUS_INVALID,
	    "the listing has more than %d pages", PAGES_MAX);
}

enum status
s3_list_range(struct s3_client *client, const char *prefix,
    const struct s3_list_range *range, struct s3_listing *out,
    struct error *err)
{
	const char *root = client->channel.settings.location.prefix;
	struct pager pager = {.range = range};
	enum status status;

	*out = (struct s3_listing){0};
	if (client->is_directory)
		return s3_link_observe(&client->channel.link, 0, err) ==
			STATUS_OK
		    ? s3_directory_list(client->url, prefix, range, out, err)
		    : err->code;
	snprintf(pager.prefix, sizeof(pager.prefix), "%s%s", root, prefix);
	snprintf(pager.after, sizeof(pager.after), "%s%s%s", root, prefix,
	    range->after != NULL ? range->after : "");
	status = list_pages(client, &pager, out, err);
	if (status == STATUS_OK)
		return STATUS_OK;
	s3_listing_deinit(out);
	if (status == STATUS_NOT_FOUND)
		error_set(err, STATUS_INVALID,
		    "the server took the bucket's name for an object's; remove "
		    "the bucket from the host or path of AWS_ENDPOINT_URL");
	/* Callers would take these codes for a damaged or locked object. */
	if (status == STATUS_CORRUPT || status == STATUS_CONFLICT)
		err->code = STATUS_INVALID;
	return error_wrap(err, "list %s/%s", client->url, prefix);
}

enum status
s3_list(struct s3_client *client, const char *prefix, enum s3_depth depth,
    struct s3_listing *out, struct error *err)
{
	const struct s3_list_range range = {.depth = depth};

	return s3_list_range(client, prefix, &range, out, err);
}

/* The state that the threads of s3_parallel() share. */
struct pool {
	struct s3_observer observer; /* the caller's */
	s3_job *job;
	void *context;
	size_t count;
	atomic_size_t next;
	atomic_bool has_failed;
	struct error *err; /* written by the thread that sets `has_failed` */
};

struct pool_worker {
	struct pool *pool;
	struct s3_client client;
	pthread_t thread;
};

static bool
on_pool_bytes(void *context, uint64_t bytes)
{
	struct pool *pool = context;

	return !atomic_load(&pool->has_failed) &&
	    (pool->observer.on_bytes == NULL ||
		pool->observer.on_bytes(pool->observer.context, bytes));
}

static void *
run_jobs(void *context)
{
	struct pool_worker *worker = context;
	struct pool *pool = worker->pool;
	struct error err;

	while (!atomic_load(&pool->has_failed)) {
		size_t index = atomic_fetch_add(&pool->next, 1);

		if (index >= pool->count)
			break;
		if (pool->job(pool->context, &worker->client, index, &err) !=
			STATUS_OK &&
		    !atomic_exchange(&pool->has_failed, true))
			(void)error_copy(pool->err, &err);
	}
	return NULL;
}

enum status
s3_parallel(struct s3_client *client, size_t count, s3_job *job, void *context,
    struct error *err)
{
	struct pool pool = {.observer = client->channel.link.observer,
	    .job = job,
	    .context = context,
	    .count = count,
	    .err = err};
	struct pool_worker workers[S3_CONNECTIONS];
	size_t started = 1;

	for (size_t i = 0; i < S3_CONNECTIONS; i++) {
		struct s3_link *link = &workers[i].client.channel.link;

		workers[i] =
		    (struct pool_worker){.pool = &pool, .client = *client};
		link->observer = (struct s3_observer){on_pool_bytes, &pool};
		if (i > 0)
			link->connection = NULL;
	}
	/* The caller is the first worker, so threads are optional. */
	while (started < u64_min(count, S3_CONNECTIONS) &&
	    pthread_create(&workers[started].thread, NULL, run_jobs,
		&workers[started]) == 0)
		started++;
	(void)run_jobs(&workers[0]);
	client->channel = workers[0].client.channel;
	client->channel.link.observer = pool.observer;
	for (size_t i = 1; i < started; i++) {
		pthread_join(workers[i].thread, NULL);
		s3_link_disconnect(&workers[i].client.channel.link);
	}
	return atomic_load(&pool.has_failed) ? err->code : STATUS_OK;
}

#include "common/client/redis/redis_address.h"

#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "common/base/slice.h"
#include "common/base/text.h"
#include "common/codec/decimal.h"

#define PORT ":6379"
#define SENTINEL_PORT ":26379"
#define DATABASE_MAX 65535

/* Appends a decoded part of the URL, NUL-terminated unless it is empty. */
static enum status
take_part(struct slice part, struct buffer *out, struct error *err)
{
	struct slice plain;

	while (text_cut(&part, '%', &plain)) {
		int byte = text_hex_byte(part);

		if (byte <= 0)
			return error_set(err, STATUS_INVALID,
			    "the URL's user or password has a %% without two "
			    "hexadecimal digits; a %% itself is written %%25");
		buffer_append_slice(out, plain);
		buffer_append_byte(out, (uint8_t)byte);
		part = text_behind(part, 2);
	}
	buffer_append_slice(out, plain);
	if (buffer_size(out) > 0)
		buffer_append_byte(out, '\0');
	return STATUS_OK;
}

/* Parses the part before "@". As in redis-cli, a single word is a password. */
static enum status
take_login(struct slice login, struct redis_address *address, struct error *err)
{
	struct slice user;

	if (!text_cut(&login, ':', &user))
		return take_part(user, &address->password, err);
	if (take_part(user, &address->user, err) != STATUS_OK)
		return err->code;
	return take_part(login, &address->password, err);
}

static enum status
take_database(
    const char *text, struct redis_address *address, struct error *err)
{
	int64_t number;

	address->database = -1;
	if (text[0] == '\0')
		return STATUS_OK;
	if (!decimal_parse(slice_of_string(text), &number) || number < 0 ||
	    number > DATABASE_MAX)
		return error_set(err, STATUS_INVALID,
		    "\"/%.60s\" at the end of the URL must be the number of a "
		    "database, as in redis://host:6379/0",
		    text);
	address->database = (int)number;
	return STATUS_OK;
}

/* Appends "host:port" to the string in `out`, which has `size` bytes. */
static enum status
append_host(struct slice host, const char *default_port, char *out, size_t size,
    struct error *err)
{
	size_t used = strlen(out);
	/* An IPv6 address has colons, and is in brackets. */
	bool has_port = host.size > 0 &&
	    memchr(host.data, ':', host.size) != NULL &&
	    (host.data[0] != '[' || host.data[host.size - 1] != ']');

	if (host.size == 0 ||
	    (size_t)snprintf(out + used, size - used, "%s%.*s%s",
		used > 0 ? "," : "", (int)host.size, (const char *)host.data,
		has_port ? "" : default_port) >= size - used)
		return error_set(err, STATUS_INVALID,
		    "the URL's host is missing or too long");
	return STATUS_OK;
}

static enum status
parse_host(const char *rest, struct redis_address *out, struct error *err)
{
	size_t size = strcspn(rest, "/?#");

	if (append_host(slice_of(rest, size), PORT, out->endpoint,
		sizeof(out->endpoint), err) != STATUS_OK)
		return err->code;
	return take_database(rest + size + (rest[size] == '/'), out, err);
}

static enum status
parse_sentinels(const char *rest, struct redis_address *out, struct error *err)
{
	struct slice hosts = slice_of(rest, strcspn(rest, "/"));
	const char *name = rest + hosts.size + (rest[hosts.size] == '/');
	size_t size = strcspn(name, "/");
	struct slice host;
	bool has_more;

	do {
		has_more = text_cut(&hosts, ',', &host);
		if (append_host(host, SENTINEL_PORT, out->peers,
			sizeof(out->peers), err) != STATUS_OK)
			return err->code;
	} while (has_more);
	if (size == 0 || size >= sizeof(out->master_name))
		return error_set(err, STATUS_INVALID,
		    "the URL needs the name of the master, as in "
		    "redis+sentinel://HOST/mymaster");
	out->lookup = REDIS_SENTINEL;
	memcpy(out->master_name, name, size);
	/* The name alone is the same in many deployments. */
	snprintf(out->endpoint, sizeof(out->endpoint), "%s@%.199s",
	    out->master_name, out->peers);
	out->endpoint[strcspn(out->endpoint, ",")] = '\0';
	return take_database(name + size + (name[size] == '/'), out, err);
}

static enum status
parse_socket(const char *rest, struct redis_address *out, struct error *err)
{
	const char *query = strstr(rest, "?db=");
	size_t size = query != NULL ? (size_t)(query - rest) : strlen(rest);

	if (rest[0] != '/' || size >= sizeof(out->endpoint))
		return error_set(err, STATUS_INVALID,
		    "the URL needs an absolute path, as in "
		    "unix:///run/redis/redis.sock");
	memcpy(out->endpoint, rest, size);
	return take_database(
	    query != NULL ? query + strlen("?db=") : "", out, err);
}

static const struct scheme {
	const char *prefix;
	bool is_tls;
	enum status (*parse)(
	    const char *rest, struct redis_address *out, struct error *err);
} schemes[] = {
    {"redis://", false, parse_host},
    {"rediss://", true, parse_host},
    {"redis+sentinel://", false, parse_sentinels},
    {"rediss+sentinel://", true, parse_sentinels},
    {"unix://", false, parse_socket},
};

static const struct scheme *
find_scheme(const char *url)
{
	for (size_t i = 0; i < sizeof(schemes) / sizeof(schemes[0]); i++)
		if (strncasecmp(
			url, schemes[i].prefix, strlen(schemes[i].prefix)) == 0)
			return &schemes[i];
	return NULL;
}

bool
redis_address_is_url(const char *text)
{
	return find_scheme(text) != NULL;
}

enum status
redis_address_parse(
    const char *url, struct redis_address *out, struct error *err)
{
	const struct scheme *scheme = find_scheme(url);
	const char *at;

	*out = (struct redis_address){.tls = {.use = TLS_CLIENT}};
	if (scheme == NULL)
		return error_set(err, STATUS_INVALID,
		    "the URL is not of the form redis://host:port");
	out->is_tls = scheme->is_tls;
	url += strlen(scheme->prefix);
	/* A password or a path may contain an "@" that is not escaped. */
	at = scheme->parse == parse_socket && url[0] == '/' ? NULL
							    : strrchr(url, '@');
	if ((at == NULL ||
		take_login(slice_of(url, (size_t)(at - url)), out, err) ==
		    STATUS_OK) &&
	    scheme->parse(at != NULL ? at + 1 : url, out, err) == STATUS_OK)
		return STATUS_OK;
	redis_address_deinit(out);
	return err->code;
}

void
redis_endpoint_format(struct slice host, struct slice port,
    char out[REDIS_ADDRESS_ENDPOINT_BYTES_MAX])
{
	bool is_ipv6 =
	    host.size > 0 && memchr(host.data, ':', host.size) != NULL;

	snprintf(out, REDIS_ADDRESS_ENDPOINT_BYTES_MAX,
	    is_ipv6 ? "[%.*s]:%.*s" : "%.*s:%.*s", (int)host.size,
	    (const char *)host.data, (int)port.size, (const char *)port.data);
}

void
redis_address_name(const struct redis_address *address,
    char out[REDIS_ADDRESS_ENDPOINT_BYTES_MAX])
{
	memcpy(out, address->endpoint, sizeof(address->endpoint));
	while ((out = strchr(out, '/')) != NULL)
		*out = '_';
}

void
redis_address_deinit(struct redis_address *address)
{
	buffer_forget(&address->user);
	buffer_forget(&address->password);
}

#include "kvctl/backup/s3/s3_server.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "common/base/check.h"
#include "common/base/text.h"
#include "common/codec/base64.h"
#include "common/codec/decimal.h"
#include "common/os/host.h"
#include "kvctl/backup/s3/s3_text.h"

bool
s3_is_word(struct slice text, const char *characters, size_t size_max)
{
	for (size_t i = 0; i < text.size; i++)
		if (text.data[i] == '\0' ||
		    strchr(characters, text.data[i]) == NULL)
			return false;
	return text.size > 0 && text.size < size_max;
}

/* Sets the host and the endpoint from "name", "name:port" or "[::1]:port". */
static bool
parse_authority(struct slice authority, struct s3_server *out)
{
	int64_t default_port = out->is_tls ? 443 : 80;
	int64_t port = default_port;
	struct slice rest = authority;
	struct slice name;
	bool has_port;

	if (text_take(&rest, "[")) {
		if (!text_cut(&rest, ']', &name) ||
		    !s3_is_word(name, "0123456789abcdefABCDEF:.", 64))
			return false;
		name = slice_of(authority.data, name.size + 2);
		has_port = text_take(&rest, ":");
	} else {
		has_port = text_cut(&rest, ':', &name);
		if (!s3_is_word(name, S3_NAME_CHARACTERS, 255) ||
		    name.data[0] == '.')
			return false;
	}
	if (has_port ? !decimal_parse(rest, &port) || port < 1 || port > 65535
		     : rest.size > 0)
		return false;
	snprintf(out->endpoint, sizeof(out->endpoint), "%.*s:%d",
	    TEXT_SHOWN(name, 255), (int)port);
	text_copy(out->host, sizeof(out->host),
	    port == default_port ? name : authority);
	return true;
}

bool
s3_server_parse(struct slice url, struct s3_server *out, struct slice *path)
{
	struct slice authority = SLICE_EMPTY;

	*path = s3_trim(url);
	*out = (struct s3_server){.is_tls = text_take(path, "https://")};
	if (out->is_tls || text_take(path, "http://"))
		(void)text_cut(path, '/', &authority);
	return parse_authority(authority, out);
}

/* `network` is an address, optionally with "/BITS". */
static bool
is_in_network(const char *host, struct slice network)
{
	int family = strchr(host, ':') != NULL ? AF_INET6 : AF_INET;
	int64_t bits_max = family == AF_INET6 ? 128 : 32;
	int64_t bits = bits_max;
	char text[INET6_ADDRSTRLEN + 1];
	uint8_t own[sizeof(struct in6_addr)];
	uint8_t base[sizeof(struct in6_addr)];
	struct slice address;

	if (text_cut(&network, '/', &address) &&
	    (!decimal_parse(network, &bits) || bits < 0 || bits > bits_max))
		return false;
	text_copy(text, sizeof(text), address);
	if (inet_pton(family, host, own) != 1 ||
	    inet_pton(family, text, base) != 1)
		return false;
	for (int64_t i = 0; i < bits; i++)
		if (((own[i / 8] ^ base[i / 8]) & (0x80 >> (i % 8))) != 0)
			return false;
	return true;
}

static bool
is_in_domain(const char *host, struct slice domain)
{
	size_t size = strlen(host);
	struct in_addr address;
	const char *end;

	(void)text_take(&domain, "*");
	(void)text_take(&domain, ".");
	if (domain.size == 0 || domain.size > size)
		return false;
	end = host + size - domain.size;
	if (strncasecmp(end, (const char *)domain.data, domain.size) != 0)
		return false;
	/* "0.1" is no domain of 10.0.0.1. */
	return end == host ||
	    (end[-1] == '.' && inet_pton(AF_INET, host, &address) != 1);
}

static bool
matches_entry(const char *host, const char *port, struct slice entry)
{
	struct slice rest = entry;
	struct slice name;

	if (slice_equal(entry, slice_of_string("*")) ||
	    is_in_network(host, entry))
		return true;
	if (text_take(&rest, "[")) {
		(void)text_cut(&rest, ']', &name);
		(void)text_take(&rest, ":");
	} else {
		(void)text_cut(&rest, ':', &name);
	}
	return (rest.size == 0 || slice_equal(rest, slice_of_string(port))) &&
	    (is_in_network(host, name) || is_in_domain(host, name));
}

bool
s3_server_is_listed(const struct s3_server *server, const char *list)
{
	char host[S3_ENDPOINT_BYTES_MAX];
	const char *port;

	CHECK(host_split(server->endpoint, host, sizeof(host), &port));
	while (*list != '\0') {
		size_t size = strcspn(list, ", \t\r\n");

		if (size > 0 && matches_entry(host, port, slice_of(list, size)))
			return true;
		list += size + (list[size] != '\0');
	}
	return false;
}

static bool
set_login(struct s3_server *server, struct slice login)
{
	bool has_password = memchr(login.data, ':', login.size) != NULL;
	struct buffer plain = {0};
	struct buffer encoded = {0};
	bool fits;

	while (login.size > 0) {
		int byte = login.data[0] == '%'
		    ? text_hex_byte(text_behind(login, 1))
		    : -1;

		buffer_append_byte(
		    &plain, byte >= 0 ? (uint8_t)byte : login.data[0]);
		login = text_behind(login, byte >= 0 ? 3 : 1);
	}
	if (!has_password)
		buffer_append_byte(&plain, ':');
	base64_encode(&encoded, buffer_slice(&plain));
	fits = buffer_size(&encoded) < sizeof(server->proxy_login);
	text_copy(server->proxy_login, sizeof(server->proxy_login),
	    buffer_slice(&encoded));
	buffer_forget(&plain);
	buffer_forget(&encoded);
	return fits;
}

enum status
s3_server_set_proxy(
    struct s3_server *server, const char *url, struct error *err)
{
	struct slice rest = s3_trim(slice_of_string(url));
	struct s3_server proxy = {0};
	bool is_valid =
	    text_take(&rest, "http://") || strstr(url, "://") == NULL;
	/* People leave an "@" in a password unencoded. */
	const uint8_t *at = memrchr(rest.data, '@', rest.size);

	if (at != NULL) {
		size_t size = (size_t)(at - rest.data);

		is_valid &= set_login(server, slice_of(rest.data, size));
		rest = text_behind(rest, size + 1);
	}
	rest.size -= rest.size > 0 && rest.data[rest.size - 1] == '/';
	if (!is_valid || !parse_authority(rest, &proxy))
		return error_set(err, STATUS_INVALID,
		    "use http://[USER:PASSWORD@]HOST[:PORT]; SOCKS and TLS to "
		    "the proxy itself are not supported");
	memcpy(server->proxy, proxy.endpoint, sizeof(server->proxy));
	return STATUS_OK;
}

enum status
s3_server_choose_proxy(struct s3_server *server, struct error *err)
{
	const char *name = server->is_tls ? "https_proxy" : "http_proxy";
	const char *url = s3_either_variable(
	    name, server->is_tls ? "HTTPS_PROXY" : "HTTP_PROXY");
	const char *exceptions = s3_either_variable("no_proxy", "NO_PROXY");

	if (url == NULL ||
	    (exceptions != NULL && s3_server_is_listed(server, exceptions)) ||
	    s3_server_set_proxy(server, url, err) == STATUS_OK)
		return STATUS_OK;
	return error_wrap(err, "invalid %s", name);
}

static void
append_login(const struct s3_server *server, struct buffer *out)
{
	if (server->proxy_login[0] != '\0')
		buffer_printf(out, "proxy-authorization: Basic %s\r\n",
		    server->proxy_login);
}

void
s3_server_start_request(const struct s3_server *server, const char *method,
    struct slice target, struct buffer *out)
{
	bool is_for_proxy = server->proxy[0] != '\0' && !server->is_tls;

	buffer_printf(out, "%s ", method);
	if (is_for_proxy)
		buffer_printf(out, "http://%s", server->host);
	buffer_append_slice(out, target);
	buffer_printf(out, " HTTP/1.1\r\n");
	if (is_for_proxy)
		append_login(server, out);
}

void
s3_server_request_tunnel(const struct s3_server *server, struct buffer *out)
{
	buffer_printf(out, "CONNECT %s HTTP/1.1\r\nhost: %s\r\n",
	    server->endpoint, server->endpoint);
	append_login(server, out);
	buffer_printf(out, "\r\n");
}

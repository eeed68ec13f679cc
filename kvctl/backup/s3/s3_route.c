#include "kvctl/backup/s3/s3_route.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include <curl/curl.h>

#include "common/base/check.h"
#include "common/base/text.h"
#include "common/codec/base64.h"
#include "common/codec/decimal.h"
#include "common/os/host.h"
#include "kvctl/backup/s3/s3_text.h"

/* Sets the host and the endpoint from "name", "name:port" or "[::1]:port". */
static bool
parse_authority(struct slice authority, struct s3_route *out)
{
	char text[sizeof("https://") + S3_HOST_BYTES_MAX];
	CURLU *url = curl_url();
	char *name = NULL;
	char *port = NULL;
	bool is_valid;

	CHECK(url != NULL);
	snprintf(text, sizeof(text), "%s://%.*s",
	    out->is_tls ? "https" : "http",
	    TEXT_SHOWN(authority, S3_HOST_BYTES_MAX));
	is_valid = s3_is_word(authority, S3_NAME_CHARACTERS ":[]",
		       sizeof(out->host)) &&
	    curl_url_set(url, CURLUPART_URL, text, 0) == CURLUE_OK &&
	    curl_url_get(url, CURLUPART_HOST, &name, 0) == CURLUE_OK &&
	    curl_url_get(url, CURLUPART_PORT, &port, CURLU_DEFAULT_PORT) ==
		CURLUE_OK;
	if (is_valid) {
		snprintf(
		    out->endpoint, sizeof(out->endpoint), "%s:%s", name, port);
		text_copy(out->host, sizeof(out->host),
		    strcmp(port, out->is_tls ? "443" : "80") == 0
			? slice_of_string(name)
			: authority);
	}
	curl_free(name);
	curl_free(port);
	curl_url_cleanup(url);
	return is_valid;
}

bool
s3_route_parse(struct slice url, struct s3_route *out, struct slice *path)
{
	struct slice authority = SLICE_EMPTY;

	*path = s3_trim(url);
	*out = (struct s3_route){.is_tls = text_take(path, "https://")};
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
s3_route_is_listed(const struct s3_route *server, const char *list)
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

enum status
s3_route_set_proxy(struct s3_route *server, const char *url, struct error *err)
{
	struct slice rest = s3_trim(slice_of_string(url));
	struct s3_route proxy = {0};
	bool is_valid =
	    text_take(&rest, "http://") || strstr(url, "://") == NULL;
	/* People leave an "@" in a password unencoded. */
	const uint8_t *at = memrchr(rest.data, '@', rest.size);

	if (at != NULL) {
		size_t size = (size_t)(at - rest.data);

		is_valid &= size < sizeof(server->proxy_login);
		text_copy(server->proxy_login, sizeof(server->proxy_login),
		    slice_of(rest.data, size));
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
s3_route_choose_proxy(struct s3_route *server, struct error *err)
{
	const char *name = server->is_tls ? "https_proxy" : "http_proxy";
	const char *url = s3_either_variable(
	    name, server->is_tls ? "HTTPS_PROXY" : "HTTP_PROXY");
	const char *exceptions = s3_either_variable("no_proxy", "NO_PROXY");

	if (url == NULL ||
	    (exceptions != NULL && s3_route_is_listed(server, exceptions)) ||
	    s3_route_set_proxy(server, url, err) == STATUS_OK)
		return STATUS_OK;
	return error_wrap(err, "invalid %s", name);
}

void
s3_route_redact(const struct s3_route *server, char *text)
{
	char *login = curl_easy_unescape(NULL, server->proxy_login, 0, NULL);
	struct buffer encoded = {0};

	CHECK(login != NULL);
	base64_encode(&encoded, slice_of_string(login));
	s3_redact(text, buffer_slice(&encoded));
	buffer_forget(&encoded);
	curl_free(login);
}

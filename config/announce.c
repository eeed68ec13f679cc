#include "config/announce.h"

#include <stdlib.h>
#include <string.h>

#define DIGITS "0123456789"
#define NAME_BYTES \
	DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-_"
#define IPV6_BYTES DIGITS "abcdefABCDEF:."

/* Advances `*text` past the host. A wildcard address is not valid. */
static bool
parse_host(const char **text, char host[ADDRESS_HOST_BYTES_MAX])
{
	bool is_ipv6 = **text == '[';
	const char *start = *text + is_ipv6;
	size_t size = strspn(start, is_ipv6 ? IPV6_BYTES : NAME_BYTES);

	if (size >= ADDRESS_HOST_BYTES_MAX || (is_ipv6 && start[size] != ']'))
		return false;
	memcpy(host, start, size);
	host[size] = '\0';
	*text = start + size + is_ipv6;
	return strspn(host, "0.:") < size;
}

/* Advances `*text` past ":PORT", unless the text has ended. */
static bool
parse_port(const char **text, uint16_t *port)
{
	unsigned long number;
	size_t size;

	if (**text == '\0')
		return true;
	size = strspn(*text + 1, DIGITS);
	if (**text != ':' || size == 0)
		return false;
	number = strtoul(*text + 1, NULL, 10);
	*port = (uint16_t)number;
	*text += 1 + size;
	return number >= 1 && number <= UINT16_MAX;
}

enum status
announce_parse(const char *text, struct announce *out, struct error *err)
{
	const char *rest = text;

	*out = (struct announce){0};
	if (strcmp(text, "off") == 0 ||
	    (parse_host(&rest, out->host) && parse_port(&rest, &out->port) &&
		parse_port(&rest, &out->sentinel_port) && *rest == '\0'))
		return STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    "\"%.60s\" is not an address that clients can connect to; use "
	    "HOST, "
	    "HOST:PORT or HOST:PORT:SENTINEL_PORT, or off",
	    text);
}

enum status
announce_parse_shard(const char *text, struct announce *out, struct error *err)
{
	const char *rest = text;

	*out = (struct announce){0};
	if (strcmp(text, "off") == 0 ||
	    (parse_host(&rest, out->host) && parse_port(&rest, &out->port) &&
		parse_port(&rest, &out->cluster_port) &&
		parse_port(&rest, &out->http_port) && *rest == '\0'))
		return STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    "\"%.60s\" is not an address that clients can connect to; use "
	    "HOST[:PORT[:CLUSTER_PORT[:HTTP_PORT]]], or off",
	    text);
}

/*
 * announce - the addresses of tcp.sentinel_announce and shards.announce, for a
 * node that is reached through NAT or by another name.
 */
#ifndef CONFIG_ANNOUNCE_H
#define CONFIG_ANNOUNCE_H

#include "common/base/status.h"
#include "config/value.h"

struct announce {
	char host[ADDRESS_HOST_BYTES_MAX]; /* "": the setting is off */
	uint16_t port; /* of the regular port; 0: the one that is bound */
	uint16_t sentinel_port; /* likewise */
	uint16_t cluster_port;
	uint16_t http_port;
};

/* Parses "off" or "HOST[:PORT[:SENTINEL_PORT]]"; IPv6 is in brackets. */
enum status announce_parse(
    const char *text, struct announce *out, struct error *err) MUST_CHECK;

/* Parses "off" or "HOST[:PORT[:CLUSTER_PORT[:HTTP_PORT]]]". */
enum status announce_parse_shard(
    const char *text, struct announce *out, struct error *err) MUST_CHECK;

#endif

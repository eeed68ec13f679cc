/* redis_version - the release of Redis whose replies this server gives. */
#ifndef COMMON_PROTOCOLS_RESP_REDIS_VERSION_H
#define COMMON_PROTOCOLS_RESP_REDIS_VERSION_H

#define RESP_REDIS_VERSION "7.4.0"
#define RESP_VALKEY_VERSION "9.0.1" /* only with tcp.valkey_version */

/* In Redis, these modules have some of the commands. Clients check them. */
#define RESP_MODULE_COUNT 2U
static const struct {
	const char *name;
	int version;
	const char *group; /* of its commands */
} resp_modules[RESP_MODULE_COUNT] = {
    {"ReJSON", 20809, "json"}, {"search", 21020, "search"}};

#endif

/*
 * plan_addresses - the addresses that a node advertises, as worker settings.
 */
#ifndef SUPERVISOR_PLAN_ADDRESSES_H
#define SUPERVISOR_PLAN_ADDRESSES_H

struct buffer;
struct config;
struct plan_facts;

/* Adds the addresses of the TCP, cluster, HTTP and metrics ports. */
void plan_addresses_add_ports(const struct config *config,
    const struct plan_facts *facts, struct buffer *settings);

/* Adds the host that stands for a wildcard address. */
void plan_addresses_add_default_host(const struct config *config,
    const struct plan_facts *facts, struct buffer *settings);

/* Adds what the Sentinel port announces, if there is one. */
void plan_addresses_add_sentinel(const struct config *config,
    const struct plan_facts *facts, struct buffer *settings);

#endif

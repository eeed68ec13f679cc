/*
 * shard_addresses - lists of addresses, and whether other shards and clients
 * can use those of a shard.
 *
 * A list is a buffer of "host:port", separated by commas.
 */
#ifndef KVCTL_SHARD_SHARD_ADDRESSES_H
#define KVCTL_SHARD_SHARD_ADDRESSES_H

#include "kvctl/cli/kvctl.h"
#include "kvctl/shard/shard_link.h"

/* Moves the first address of a list to `out`. Returns false at its end. */
bool address_list_next(struct slice *list, char out[SHARD_ADDRESS_BYTES]);

/* Appends the addresses that neither `list` nor `except` (or NULL) has. */
void address_list_add(
    struct buffer *list, struct slice addresses, const struct buffer *except);

/* Appends the shard's contact, and then its nodes' TCP addresses. */
void address_list_add_shard(struct buffer *list, const struct shard_info *info);

/* Returns the list as a string, which is valid until the list changes. */
const char *address_list_text(struct buffer *list);

/* Returns true if an address of any shard is not one of this host. */
bool shard_addresses_are_remote(const struct shard_link *links, size_t count);

/*
 * Sets the contact of the addressed shard to kvctl's endpoints, without those
 * that other shards cannot use. If none is left, the contact stays.
 */
void shard_addresses_set_contact(struct shard_link *link, bool is_remote);

/*
 * Checks that each running node has shards.enabled and usable addresses,
 * and connects to it. `is_remote`: the deployment is not confined to this host.
 * Prints errors and warnings.
 */
enum exit_code shard_addresses_check(
    const struct shard_link *link, const struct kvctl *kvctl, bool is_remote);

/*
 * Fails if clients of the source's cluster or HTTP port cannot follow a
 * redirect to each running node of the target. Connects to those ports.
 */
enum status shard_addresses_check_redirects(const struct shard_link *source,
    const struct shard_link *target, struct error *err) MUST_CHECK;

#endif

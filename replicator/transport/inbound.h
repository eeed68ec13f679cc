/*
 * inbound - a connection that another node dialed. Private to
 * replicator/transport.
 */
#ifndef REPLICATOR_TRANSPORT_INBOUND_H
#define REPLICATOR_TRANSPORT_INBOUND_H

#include <stdbool.h>
#include <sys/queue.h>

#include "common/base/slice.h"
#include "replicator/protocol/envelope.h"

struct inbound;
struct transport;

LIST_HEAD(inbound_list, inbound);

/* Takes the socket. It frees itself when the connection ends. */
void inbound_create(struct transport *transport, int fd);

/* Four times a second. */
void inbound_tick_all(struct inbound_list *inbounds);

/*
 * One by which the member `id` is reached, who proved to be `name` where there
 * are certificates, and takes what is for it; NULL: there is none. Of several
 * `is_behind` picks another one than without.
 */
struct inbound *inbound_find(const struct inbound_list *inbounds, uint64_t id,
    const char *name, bool is_behind);

/* To that member; 0: to whoever is at its other end. The body fits. */
void inbound_send(struct inbound *inbound, uint64_t id, enum envelope_kind kind,
    struct slice body);

/* transport_receiving(). */
uint64_t inbound_receiving(const struct inbound_list *inbounds, uint64_t from);

/* Where it was dialed from; "" where that is not known. */
const char *inbound_host(const struct inbound *inbound);

void inbound_close_all(struct inbound_list *inbounds);

#endif

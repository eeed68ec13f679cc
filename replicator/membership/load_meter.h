/*
 * load_meter - measures the load of this node's clients, from the metrics
 * segments of its frontends. The other members learn it from HELLOs.
 */
#ifndef REPLICATOR_MEMBERSHIP_LOAD_METER_H
#define REPLICATOR_MEMBERSHIP_LOAD_METER_H

#include <stdint.h>

struct client_load;
struct load_meter;
struct settings;

/* Opens the segments that the settings name. Borrows the settings. */
struct load_meter *load_meter_open(const struct settings *settings);

/*
 * Measures again if a second has passed. The load is unknown during the first
 * second.
 */
const struct client_load *
load_meter_read(struct load_meter *meter, uint64_t now_ms);

void load_meter_close(struct load_meter *meter);

#endif

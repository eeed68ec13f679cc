/*
 * front_settings - the settings of a frontend that can change while it runs:
 * limits, timeouts, memory, access, certificates and announced addresses.
 *
 * Threads  All on the loop's thread.
 */
#ifndef FRONTEND_CORE_FRONT_SETTINGS_H
#define FRONTEND_CORE_FRONT_SETTINGS_H

#include "common/base/status.h"
#include "common/protocols/binary/consistency.h"

struct front;
struct net_options;
struct settings;

/* Sets the front's limits, and who may connect, from its settings. */
void front_read_limits(struct front *front);

/* In a cluster, returns the consistency of a read that names none. */
enum consistency front_read_consistency(const struct front *front);

/* Loads the certificate that `settings` name, if any, into the options. */
enum status front_open_tls(struct front *front, const struct settings *settings,
    struct net_options *options, struct error *err) MUST_CHECK;

/*
 * Changes to `settings`, which it borrows. Closes only the connections that the
 * new access rules refuse. A failure changes nothing.
 */
enum status front_reconfigure(struct front *front,
    const struct settings *settings, struct error *err) MUST_CHECK;

#endif

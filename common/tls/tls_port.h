/*
 * tls_port - TLS for the clients of a port, who may also speak in the clear:
 * the first byte tells.
 *
 * Failure    New files that cannot be used are logged, and the former ones stay
 *            in use.
 * Threads    All on the loop's thread.
 */
#ifndef COMMON_TLS_TLS_PORT_H
#define COMMON_TLS_TLS_PORT_H

#include <stdint.h>

#include "common/base/status.h"

struct net_options;
struct settings;
struct tls;

/*
 * Has the streams of a net that is still to be created speak TLS, by the files
 * that a worker's settings name. With an authority clients may show a
 * certificate of it, which names them: stream_certified_name(). *out is for
 * tls_close(), behind the net.
 */
enum status
tls_port_open(const struct settings *settings, struct net_options *options,
    struct tls **out, struct error *err) MUST_CHECK;

/*
 * To be called once a second: takes new files into use. When the certificate
 * ends, in seconds since 1970; 0 for NULL.
 */
uint64_t tls_port_refresh(struct tls *tls);

#endif

/*
 * tls_port - TLS on a port that may also accept plaintext clients. The first
 * byte of a connection decides.
 *
 * Failure  If new files are unusable, that is logged and the previous ones stay
 *          in use.
 * Threads  All on the loop's thread.
 */
#ifndef COMMON_TLS_TLS_PORT_H
#define COMMON_TLS_TLS_PORT_H

#include <stdint.h>

#include "common/base/status.h"

struct net_options;
struct settings;
struct tls;

/*
 * Enables TLS in the options of a net, with the files that a worker's settings
 * name. If a CA is configured, clients may present a certificate from it, which
 * names them: stream_certified_name(). Pass *out to tls_close() after the net
 * is closed.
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

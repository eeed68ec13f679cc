/*
 * tls_wire - lets OpenSSL read from the caller's bytes and append to the
 * caller's buffer. Its memory BIOs would copy every byte twice more.
 *
 * Threads  Any.
 */
#ifndef COMMON_TLS_TLS_WIRE_H
#define COMMON_TLS_TLS_WIRE_H

#include <openssl/bio.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"

/* Set before each call of OpenSSL, and borrowed for that call. */
struct tls_wire {
	struct slice input; /* what is left of it */
	struct buffer *output;
};

/* Returns a BIO for both directions, which borrows `wire`. */
BIO *tls_wire_bio(struct tls_wire *wire);

#endif

/*
 * tls_private - a session, for the two modules that create one: tls.c with
 * certificates, and tls_psk.c with a pre-shared key. Each way to authenticate
 * has its own interface and its own users.
 */
#ifndef COMMON_TLS_TLS_PRIVATE_H
#define COMMON_TLS_TLS_PRIVATE_H

#include <openssl/ssl.h>

#include "common/tls/tls.h"
#include "common/tls/tls_wire.h"

struct tls_session {
	enum tls_use use;
	SSL *ssl;
	struct tls_wire wire;
	struct trust_check
	    *check; /* changes even in a const session; or NULL */
	/* Of the record that is arriving: */
	unsigned header_bytes; /* that have arrived; 0 once it is complete */
	uint16_t missing_bytes; /* of its body */
	bool has_failed;
	/* For tls_psk.h: */
	uint8_t key[TLS_PSK_BYTES];
	bool has_key;
	bool is_anonymous;
};

/* Returns a session that is neither the dialing nor the listening side yet. */
struct tls_session *tls_session_of_context(SSL_CTX *context, enum tls_use use);

#endif

/*
 * tls_psk - TLS 1.3 between nodes, with a pre-shared key instead of
 * certificates.
 *
 * A session without a key is anonymous. It is encrypted, but proves nothing
 * about the other side. Every session has keys of its own, so a pre-shared key
 * that leaks later decrypts no recorded traffic.
 *
 * Threads  None inside.
 */
#ifndef COMMON_TLS_TLS_PSK_H
#define COMMON_TLS_TLS_PSK_H

#include "common/tls/tls.h"

#define TLS_BINDING_BYTES 32

/* How the peer of a ready session has authenticated itself. */
enum tls_proof {
	TLS_PROOF_CERTIFICATE,
	TLS_PROOF_KEY,
	TLS_PROOF_NONE,
};

struct tls_psk;

struct tls_psk *tls_psk_create(void);

/* Accepts NULL. */
void tls_psk_close(struct tls_psk *psk);

/* Returns the dialing side. `key` is copied; NULL: an anonymous session. */
struct tls_session *tls_psk_dial(const struct tls_psk *psk, const uint8_t *key);

/*
 * Returns the listening side. It accepts an anonymous session, one with `key`,
 * and one with a certificate that `certificates` trusts. Both may be NULL.
 */
struct tls_session *tls_psk_accept(const struct tls_psk *psk,
    const uint8_t *key, const struct tls *certificates);

enum tls_proof tls_session_proof(const struct tls_session *session);

/*
 * Writes a value that only the two ends of this ready session share. A proof
 * that covers it is worthless on any other connection.
 */
void tls_session_binding(
    const struct tls_session *session, uint8_t out[TLS_BINDING_BYTES]);

#endif

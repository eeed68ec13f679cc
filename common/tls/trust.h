/*
 * trust - the CAs that a side trusts now, shared with its open sessions. A
 * session outlives the CA file that it began with, so its peer is verified
 * again after each change of that file.
 *
 * Private to common/tls.
 *
 * Threads  None inside.
 */
#ifndef COMMON_TLS_TRUST_H
#define COMMON_TLS_TRUST_H

#include <openssl/ssl.h>
#include <stdbool.h>

struct trust;

/* A session's reference to a trust. */
struct trust_check;

struct trust *trust_create(void);

/* Drops a reference, and frees the trust with the last one. */
void trust_release(struct trust *trust);

/* Replaces the CAs with those of a context. NULL: no CA is trusted. */
void trust_replace(struct trust *trust, const SSL_CTX *context);

struct trust_check *trust_check_create(struct trust *trust);

/* Here and below, NULL stands for a session without certificates. */
void trust_check_close(struct trust_check *check);

/* Returns false from the time when the peer's CA has been removed. */
bool trust_check_holds(struct trust_check *check, const SSL *ssl);

#endif

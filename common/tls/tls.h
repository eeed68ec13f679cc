/*
 * tls - certificates, and the encryption of connections.
 *
 * Between nodes both sides show a certificate of the same authority; clients
 * need none. Who dials also demands that the other side's is for its name. A
 * session turns bytes into others and touches no socket: connections are read
 * and written in one way, with TLS and without.
 *
 * Failure    IO for what the other side did, with a text for who set it up.
 * Threads    None inside.
 */
#ifndef COMMON_TLS_TLS_H
#define COMMON_TLS_TLS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"

/* The size of a key of tls_psk.h. */
#define TLS_PSK_BYTES 32

/* For which connections they are. */
enum tls_use {
	TLS_NODES,
	TLS_SERVER, /* clients may show a certificate of the authority */
	TLS_CLIENT, /* of such a server, with an authority alone */
};

enum tls_file {
	TLS_CERTIFICATE,
	TLS_KEY,
	TLS_AUTHORITY,
	TLS_FILE_COUNT,
};

/* Paths of PEM files; NULL where there is none. */
struct tls_files {
	const char *certificate; /* the authorities between may follow it */
	const char *key;
	const char *authority; /* CLIENT: NULL stands for those of the system */
	enum tls_use use;
	/* Their last accepted contents, or empty. */
	struct slice copies[TLS_FILE_COUNT];
	bool has_dropped_authority; /* by tls_drop_authority(), before */
};

/* Borrowed until the next tls_refresh(). */
struct tls_file_state {
	const char *path; /* NULL: there is no such file */
	struct slice content; /* in use */
	const char *refusal; /* of the file on disk; NULL: it is in use */
};

struct tls;
struct tls_session;

const char *tls_files_path(const struct tls_files *files, enum tls_file file);

/*
 * INVALID for files that hold no such thing, else as they cannot be read. With
 * usable copies it succeeds, as if they had been in use before a tls_refresh().
 */
enum status tls_open(const struct tls_files *files, struct tls **out,
    struct error *err) MUST_CHECK;

/* NULL is allowed. */
void tls_close(struct tls *tls);

/*
 * To be called once a second: reads the files anew when they were written, or
 * have another owner or mode, and nobody writes them any more. *is_new:
 * sessions that begin from now on use them; the others continue, unless
 * their peer's CA has been removed. A failure comes once for what was written:
 * it is no certificate with its key, or peers would refuse it. Then the former
 * ones stay in use, and these are tried again every minute. The authority is
 * accepted or refused apart from the certificate and its key, so a failure may
 * come with *is_new.
 */
enum status
tls_refresh(struct tls *tls, bool *is_new, struct error *err) MUST_CHECK;

/*
 * Trusts no CA until tls_refresh() accepts the authority's file again. Returns
 * false if that is so already.
 */
bool tls_drop_authority(struct tls *tls);

/*
 * Subjects the open sessions of `previous` to the CAs of `next`, which has no
 * session yet, and closes `previous`. Either may be NULL.
 */
void tls_replace(struct tls *previous, struct tls *next);

struct tls_file_state tls_file_state(const struct tls *tls, enum tls_file file);

enum tls_use tls_purpose(const struct tls *tls);

/*
 * When peers will refuse what is in use, in seconds since 1970; and what is
 * wrong with it already, NULL if nothing.
 */
uint64_t tls_end_s(const struct tls *tls);
const char *tls_doubt(const struct tls *tls);

/*
 * One side of a connection. `server_name` is what the other side's certificate
 * must be for; NULL: for the listening side.
 */
struct tls_session *
tls_session_create(const struct tls *tls, const char *server_name);

/* NULL is allowed. */
void tls_session_close(struct tls_session *session);

/*
 * Writes the common name of the certificate that the other side has shown, if
 * there is one and it is to be trusted; else "".
 */
#define TLS_NAME_BYTES_MAX 256
void tls_session_name(
    const struct tls_session *session, char out[TLS_NAME_BYTES_MAX]);

/* Whether both sides have agreed: then what they say is encrypted. */
bool tls_session_is_ready(const struct tls_session *session);

/* Returns true if only a part of the last record has arrived. */
bool tls_session_is_in_record(const struct tls_session *session);

/* Returns true if TLS itself failed, as with a certificate. Accepts NULL. */
bool tls_session_has_failed(const struct tls_session *session);

/* Whether the other side has said that nothing more comes (close_notify). */
bool tls_session_has_ended(const struct tls_session *session);

/* Appends to `output` that nothing more is said. */
void tls_session_finish(struct tls_session *session, struct buffer *output);

/* Whether the other side has shown a certificate for this name. */
bool tls_session_is_with(const struct tls_session *session, const char *name);

/*
 * Takes what came, and appends what it says to `plain`. Here and below, what
 * is to be sent because of that is appended to `output`, also on failure.
 */
enum status tls_session_decrypt(struct tls_session *session, struct slice bytes,
    struct buffer *plain, struct buffer *output, struct error *err) MUST_CHECK;

/* *is_taken is false until both sides have shown who they are. */
enum status tls_session_encrypt(struct tls_session *session, struct slice plain,
    bool *is_taken, struct buffer *output, struct error *err) MUST_CHECK;

#endif

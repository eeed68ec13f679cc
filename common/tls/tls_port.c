#include "common/tls/tls_port.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/log/log.h"
#include "common/net/stream.h"
#include "common/tls/tls.h"
#include "common/tls/tls_worker.h"
#include "common/worker/settings.h"

/* The first byte of TLS: a handshake. */
#define HANDSHAKE 0x16u

static struct tls_session *
begin(void *context, uint8_t first)
{
	/* A reload may have removed the certificate. */
	return first == HANDSHAKE && context != NULL
	    ? tls_session_create(context, NULL)
	    : NULL;
}

static bool
decrypt(struct tls_session *session, struct slice bytes, struct buffer *plain,
    struct buffer *out)
{
	struct error unsaid;

	return tls_session_decrypt(session, bytes, plain, out, &unsaid) ==
	    STATUS_OK;
}

static bool
encrypt(struct tls_session *session, struct slice plain, struct buffer *out)
{
	struct error unsaid;
	bool is_taken;

	return tls_session_encrypt(session, plain, &is_taken, out, &unsaid) ==
	    STATUS_OK &&
	    is_taken;
}

static void
name(const struct tls_session *session, char *out, size_t size)
{
	char name[TLS_NAME_BYTES_MAX];

	tls_session_name(session, name);
	snprintf(out, size, "%s", strlen(name) < size ? name : "");
}

static const struct stream_cipher cipher = {
    .begin = begin,
    .is_ready = tls_session_is_ready,
    .is_in_record = tls_session_is_in_record,
    .has_ended = tls_session_has_ended,
    .decrypt = decrypt,
    .encrypt = encrypt,
    .name = name,
    .finish = tls_session_finish,
    .close = tls_session_close,
};

/* Logs any problem with the certificate in use that can be detected locally. */
static void
log_doubt(const struct tls *tls)
{
	const char *doubt = tls_doubt(tls);

	if (doubt != NULL)
		log_event(LOG_WARN, "certificate_doubtful",
		    "text=\"tls.certificate: %s\"", doubt);
}

enum status
tls_port_open(const struct settings *settings, struct net_options *options,
    struct tls **out, struct error *err)
{
	const struct tls_files files = {
	    .certificate =
		settings_string(settings, CONFIG_PORT_TLS_CERTIFICATE),
	    .key = settings_string(settings, CONFIG_PORT_TLS_KEY),
	    .authority =
		settings_string_or(settings, CONFIG_PORT_TLS_AUTHORITY, NULL),
	    .use = TLS_SERVER,
	};

	if (tls_worker_open(&files, out, err) != STATUS_OK)
		return error_wrap(
		    err, "tls.certificate, tls.key, tls.authority");
	options->cipher = &cipher;
	options->cipher_context = *out;
	log_doubt(*out);
	return STATUS_OK;
}

uint64_t
tls_port_refresh(struct tls *tls)
{
	struct error err;
	bool is_new;

	if (tls == NULL)
		return 0;
	if (tls_worker_refresh(tls, &is_new, &err) != STATUS_OK)
		log_event(LOG_WARN, "certificates_refused",
		    "text=\"the files of tls.certificate and tls.key changed, "
		    "but cannot be loaded; the previous ones stay in use\" "
		    "error=\"%s\"",
		    err.text);
	if (is_new) {
		log_event(LOG_INFO, "certificates_read", "end_s=%" PRIu64,
		    tls_end_s(tls));
		log_doubt(tls);
	}
	return tls_end_s(tls);
}

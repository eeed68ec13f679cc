#include "workers/sharder/shard_credentials.h"

#include "common/base/mem.h"
#include "common/loop/loop.h"
#include "common/tls/tls_worker.h"
#include "common/worker/accepted_files.h"
#include "common/worker/password_setting.h"
#include "common/worker/settings.h"

#define CHECK_MS 1000

struct shard_credentials {
	const struct settings *settings;
	struct tls *tls; /* NULL until a CA file has been accepted */
	struct loop_timer *timer;
};

/* Its path is NULL without TLS, and for the system's CAs. */
static struct accepted_file
describe_authority(const struct settings *settings)
{
	return (struct accepted_file){.key = CONFIG_SHARDS_TLS_AUTHORITY,
	    .path = settings_string_or(
		settings, CONFIG_SHARDS_TLS_AUTHORITY, NULL)};
}

static void
check_authority(struct shard_credentials *credentials)
{
	const struct accepted_file file =
	    describe_authority(credentials->settings);
	const struct tls_files files = {
	    .use = TLS_CLIENT, .authority = file.path};
	struct error err;
	bool is_new;

	if (credentials->tls != NULL) {
		(void)!tls_worker_refresh(credentials->tls, &is_new, &err);
	} else if (file.path != NULL &&
	    tls_worker_open(&files, &credentials->tls, &err) != STATUS_OK) {
		accepted_files_set(&file, NULL, err.text);
		accepted_files_report();
	}
}

static void
on_timer(void *context)
{
	struct shard_credentials *credentials = context;
	struct buffer password = {0};
	struct error reported;

	check_authority(credentials);
	if (settings_has(credentials->settings, CONFIG_SHARDS_PASSWORD_FILE))
		(void)!password_setting_read_for_shards(
		    credentials->settings, &password, &reported);
	buffer_forget(&password);
	loop_timer_start(credentials->timer, CHECK_MS);
}

struct shard_credentials *
shard_credentials_watch(struct loop *loop, const struct settings *settings)
{
	struct shard_credentials *credentials = mem_new(sizeof(*credentials));

	credentials->settings = settings;
	credentials->timer = loop_timer_create(loop, on_timer, credentials);
	on_timer(credentials);
	return credentials;
}

void
shard_credentials_close(struct shard_credentials *credentials)
{
	if (credentials == NULL)
		return;
	loop_timer_close(credentials->timer);
	tls_close(credentials->tls);
	mem_free(credentials);
}

struct tls_files
shard_credentials_find_tls(const struct settings *settings, struct buffer *copy)
{
	const struct accepted_file file = describe_authority(settings);

	if (file.path != NULL)
		(void)accepted_files_find(&file, copy);
	return (struct tls_files){.use = TLS_CLIENT,
	    .authority = file.path,
	    .copies = {[TLS_AUTHORITY] = buffer_slice(copy)}};
}

#include "replicator/keys/cluster_key.h"

#include <openssl/sha.h>
#include <string.h>

#include "common/codec/append.h"
#include "common/codec/sealed.h"
#include "common/os/file.h"
#include "common/os/path.h"
#include "common/os/random.h"
#include "common/os/small_file.h"

#define FILE_NAME "cluster-key"
#define MAGIC "kvckey1\n"
#define VERSION 1
#define FILE_BYTES_MAX 4096

struct cluster_key
cluster_key_make(uint64_t made_ms)
{
	struct cluster_key key = {.made_ms = made_ms};

	random_fill(key.secret, sizeof(key.secret));
	return key;
}

void
cluster_key_fingerprint(
    const struct cluster_key *key, uint8_t out[KEY_FIELD_BYTES])
{
	CHECK(SHA256(key->secret, sizeof(key->secret), out) != NULL);
}

static enum status
decode(struct slice bytes, struct cluster_key *out, struct error *err)
{
	if (sealed_open(&bytes, MAGIC, VERSION, err) != STATUS_OK)
		return err->code;
	if (!u64_take(&bytes, &out->made_ms) ||
	    bytes.size != sizeof(out->secret))
		return error_set(err, STATUS_CORRUPT, "is damaged");
	memcpy(out->secret, bytes.data, bytes.size);
	return STATUS_OK;
}

enum status
cluster_key_load(struct file_system *fs, const char *directory,
    struct cluster_key *out, struct error *err)
{
	struct buffer bytes = {0};
	enum status status = small_file_read(
	    fs, directory, FILE_NAME, FILE_BYTES_MAX, &bytes, err);

	if (status == STATUS_OK &&
	    decode(buffer_slice(&bytes), out, err) != STATUS_OK)
		status = error_wrap(err, "file %s/" FILE_NAME, directory);
	buffer_forget(&bytes);
	return status;
}

enum status
cluster_key_save(struct file_system *fs, const char *directory,
    const struct cluster_key *key, struct error *err)
{
	char path[PATH_BYTES_MAX];
	struct buffer bytes = {0};
	enum status status;

	buffer_append(&bytes, MAGIC, SEALED_MAGIC_BYTES);
	u32_append(&bytes, VERSION);
	u64_append(&bytes, key->made_ms);
	buffer_append(&bytes, key->secret, sizeof(key->secret));
	sealed_end(&bytes, 0);
	path_join(path, directory, FILE_NAME);
	status = file_replace_private(fs, path, buffer_slice(&bytes), err);
	buffer_forget(&bytes);
	return status;
}

#include "workers/launcher/store_record.h"

#include <fcntl.h>
#include <inttypes.h>
#include <sys/stat.h>

#include "common/base/text.h"
#include "common/codec/checksum.h"
#include "common/os/small_file.h"
#include "common/store/store_identity.h"
#include "common/store/store_layout.h"

#define NAME "redis-image"
#define HEADER "kvstore-redis-image 1\n"
#define BYTES_MAX (1u << 20)

void
store_record_deinit(struct store_record *record)
{
	buffer_deinit(&record->users);
	buffer_deinit(&record->denials);
}

/* Consumes `prefix` and 16 hexadecimal digits. */
static bool
parse_number(struct slice *text, const char *prefix, uint64_t *out)
{
	if (!text_take(text, prefix))
		return false;
	for (size_t i = 0; i < sizeof(*out); i++) {
		int byte = text_hex_byte(*text);

		if (byte < 0)
			return false;
		*out = *out << 8 | (unsigned)byte;
		*text = text_behind(*text, 2);
	}
	return true;
}

static bool
parse_record(struct slice text, struct store_record *out)
{
	struct slice denials;
	struct slice users;

	if (!parse_number(&text, HEADER "store ", &out->store))
		return false;
	out->may_be_opened = text_take(&text, "\norigin created");
	if ((!out->may_be_opened && !text_take(&text, "\norigin adopted")) ||
	    !parse_number(&text, "\nrdb ", &out->sources[SOURCE_RDB].digest) ||
	    !parse_number(&text, " ", &out->sources[SOURCE_RDB].stamp) ||
	    !parse_number(&text, "\naof ", &out->sources[SOURCE_AOF].digest) ||
	    !parse_number(&text, " ", &out->sources[SOURCE_AOF].stamp) ||
	    !parse_number(&text, "\nrules ", &out->rules) ||
	    !text_take(&text, "\nusers ") || !text_cut(&text, '\n', &users) ||
	    (users.size > 0 && users.data[users.size - 1] != ' '))
		return false;
	buffer_append_slice(&out->users, users);
	/* Release 0.5.0 does not write these lines. */
	if (!parse_number(&text, "birth ", &out->birth_ns) ||
	    !parse_number(&text, "\nsaved ", &out->saved_users) ||
	    !text_take(&text, "\n"))
		out->birth_ns = out->saved_users = 0;
	out->has_events = text_take(&text, "events\n");
	if (text_take(&text, "denials ") && text_cut(&text, '\n', &denials))
		buffer_append_slice(&out->denials, denials);
	if (!parse_number(&text, "seen ", &out->seen_ns))
		out->seen_ns = 0;
	return true;
}

enum status
store_record_decode(
    struct slice text, struct store_record *out, struct error *err)
{
	out->is_stored = parse_record(text, out);
	return out->is_stored
	    ? STATUS_OK
	    : error_set(err, STATUS_CORRUPT,
		  "the store's file " NAME " is damaged, or from a later "
		  "release; without it, the store counts as adopted");
}

/* The server reports a damaged identity, and a repair restores the same id. */
static uint64_t
sum_store_id(const char *store, uint64_t fallback)
{
	uint8_t id[STORE_ID_BYTES];
	struct error ignored;

	return store_identity_read(store, id, &ignored) == STATUS_OK
	    ? hash64(slice_of(id, sizeof(id)))
	    : fallback;
}

static uint64_t
find_written_ns(const char *store)
{
	char path[PATH_BYTES_MAX];
	struct stat info;

	path_join(path, store, NAME);
	return stat(path, &info) == 0
	    ? (uint64_t)redis_files_time_ns(info.st_mtim)
	    : 0;
}

enum status
store_record_read(
    const char *store, struct store_record *out, struct error *err)
{
	struct buffer text = {0};
	enum status status = small_file_read(
	    file_system_real(), store, NAME, BYTES_MAX, &text, err);

	if (status == STATUS_OK)
		status = store_record_decode(buffer_slice(&text), out, err);
	buffer_deinit(&text);
	if (status == STATUS_OK && out->seen_ns == 0)
		out->seen_ns = find_written_ns(store);
	/* The files of another store were copied into the directory. */
	if (status == STATUS_OK &&
	    sum_store_id(store, out->store) != out->store) {
		store_record_deinit(out);
		*out = (struct store_record){0};
	}
	return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

void
store_record_encode(const struct store_record *record, struct buffer *out)
{
	buffer_printf(out, HEADER "store %016" PRIx64 "\norigin %s\n",
	    record->store, record->may_be_opened ? "created" : "adopted");
	for (size_t i = 0; i < SOURCE_KINDS; i++)
		buffer_printf(out, "%s %016" PRIx64 " %016" PRIx64 "\n",
		    i == SOURCE_RDB ? "rdb" : "aof", record->sources[i].digest,
		    record->sources[i].stamp);
	buffer_printf(out, "rules %016" PRIx64 "\nusers ", record->rules);
	buffer_append_slice(out, buffer_slice(&record->users));
	buffer_append_byte(out, '\n');
	if (record->birth_ns != 0 || record->saved_users != 0)
		buffer_printf(out,
		    "birth %016" PRIx64 "\nsaved %016" PRIx64 "\n",
		    record->birth_ns, record->saved_users);
	if (record->has_events)
		buffer_printf(out, "events\n");
	if (buffer_size(&record->denials) > 0) {
		buffer_printf(out, "denials ");
		buffer_append_slice(out, buffer_slice(&record->denials));
		buffer_append_byte(out, '\n');
	}
	if (record->seen_ns != 0)
		buffer_printf(out, "seen %016" PRIx64 "\n", record->seen_ns);
}

uint64_t
store_record_find_birth_ns(const char *store)
{
	char path[PATH_BYTES_MAX];
	struct statx info;

	path_join(path, store, STORE_IDENTITY_NAME);
	if (statx(AT_FDCWD, path, 0, STATX_BTIME, &info) != 0 ||
	    (info.stx_mask & STATX_BTIME) == 0)
		return 0;
	return (uint64_t)info.stx_btime.tv_sec * NS_PER_SECOND +
	    info.stx_btime.tv_nsec;
}

enum status
store_record_write(
    const char *store, struct store_record *record, struct error *err)
{
	struct buffer text = {0};
	enum status status;

	record->store = sum_store_id(store, record->store);
	if (record->birth_ns == 0)
		record->birth_ns = store_record_find_birth_ns(store);
	store_record_encode(record, &text);
	status =
	    small_file_replace(file_system_real(), store, NAME, &text, err);
	buffer_deinit(&text);
	record->is_stored |= status == STATUS_OK;
	return status;
}

void
store_record_set_sources(
    struct store_record *record, const struct source sources[SOURCE_KINDS])
{
	if (sources[SOURCE_RDB].path != NULL)
		record->seen_ns = 0;
	for (size_t i = 0; i < SOURCE_KINDS; i++) {
		if (sources[i].path == NULL)
			continue;
		record->sources[i].digest = sources[i].digest;
		record->sources[i].stamp = sources[i].stamp;
	}
}

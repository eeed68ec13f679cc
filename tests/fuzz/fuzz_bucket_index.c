/* A backup's index has only safe paths, and survives another encoding. */
#include <string.h>

#include "common/engine/shard/slot_table.h"
#include "kvctl/backup/bucket/bucket_index.h"
#include "tests/fuzz/fuzz.h"

static void
check_index(struct slice bytes)
{
	struct bucket_index index;
	struct bucket_index again;
	struct buffer encoded = {0};
	struct error err;

	if (bucket_index_decode(bytes, &index, &err) != STATUS_OK)
		return;
	bucket_index_encode(&index, &encoded);
	CHECK(bucket_index_decode(buffer_slice(&encoded), &again, &err) ==
	    STATUS_OK);
	CHECK(
	    again.file_count == index.file_count && again.order == index.order);
	CHECK(again.provenance.is_recorded == index.provenance.is_recorded &&
	    again.provenance.instance_id == index.provenance.instance_id &&
	    again.provenance.key_count == index.provenance.key_count &&
	    slot_table_equal(again.provenance.table, index.provenance.table));
	for (size_t i = 0; i < index.file_count; i++) {
		const char *path = index.files[i].path;

		CHECK(path[0] != '/' && strncmp(path, "../", 3) != 0 &&
		    strstr(path, "/../") == NULL);
		for (size_t k = 0; k < index.files[i].part_count; k++) {
			char name[BUCKET_PART_NAME_BYTES];

			bucket_part_name(
			    &index.files[i], &index.files[i].parts[k], name);
			CHECK(bucket_part_is_name(name));
			CHECK(bucket_index_has(&again, name));
		}
	}
	buffer_deinit(&encoded);
	bucket_index_deinit(&index);
	bucket_index_deinit(&again);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct buffer sealed = {0};

	check_index(slice_of(data, size));
	bucket_index_seal(slice_of(data, size), &sealed);
	check_index(buffer_slice(&sealed));
	buffer_deinit(&sealed);
	return 0;
}

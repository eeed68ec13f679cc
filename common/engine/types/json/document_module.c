/* The table of JSON documents, whose payload is stored text. */
#include "common/engine/document/document_cbor.h"
#include "common/engine/document/document_compact.h"
#include "common/engine/types/value_module.h"

#define RDB_ENCODING_TEXT 3
#define RDB_ENCODING_CBOR 4

static enum status
check(struct slice payload, struct error *err)
{
	struct buffer compact = {0};
	enum status status = document_compact(payload, &compact, err);

	if (status == STATUS_OK &&
	    !slice_equal(buffer_slice(&compact), payload))
		status = error_set(err, STATUS_INVALID,
		    "the document has blanks, needless escapes or repeated "
		    "names");
	buffer_deinit(&compact);
	return status;
}

static enum status
read_rdb(unsigned encoding, struct slice saved, struct buffer *payload,
    struct error *err)
{
	if (encoding == RDB_ENCODING_CBOR)
		return document_cbor_convert(saved, payload, err);
	return document_compact(saved, payload, err);
}

const struct value_module document_module = {
    .read_command = "json.get",
    .write_command = "json.set",
    .check = check,
    .json_member = "json",
    .append_json = buffer_append_slice,
    .read_json = document_compact,
    .rdb_encoding = RDB_ENCODING_TEXT,
    .rdb_encoding_max = RDB_ENCODING_CBOR,
    .read_rdb = read_rdb,
};

/* Redis's CBOR: whatever is accepted becomes a document in its stored form. */
#include "common/engine/document/document_cbor.h"
#include "common/engine/document/document_compact.h"
#include "tests/fuzz/fuzz.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct buffer text = {0};
	struct buffer again = {0};
	struct error err;

	if (document_cbor_convert(slice_of(data, size), &text, &err) ==
	    STATUS_OK) {
		CHECK(document_compact(buffer_slice(&text), &again, &err) ==
		    STATUS_OK);
		CHECK(slice_equal(buffer_slice(&text), buffer_slice(&again)));
	}
	buffer_deinit(&text);
	buffer_deinit(&again);
	return 0;
}

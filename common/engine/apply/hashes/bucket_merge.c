#include "common/engine/apply/hashes/bucket_merge.h"

enum status
bucket_merge_begin(struct bucket_merge *merge, struct bucket_change *hash,
    uint32_t bucket, size_t added_bytes_max, struct error *err)
{
	struct packed old = {0};
	struct slice bytes;

	if (large_buckets_read(hash, bucket, &bytes, err) != STATUS_OK)
		return err->code;
	/* A bucket that cannot be opened is replaced whole. */
	if (!packed_open(bytes, &old))
		old.elements = bytes;
	*merge = (struct bucket_merge){.hash = hash,
	    .bucket = bucket,
	    .count = old.count,
	    .edit.row = old.elements,
	    .inserted =
		arena_new(hash->step->memory, bytes.size + added_bytes_max)};
	merge->edit.inserted.data = merge->inserted;
	if (old.count > 0) {
		merge->rest = old;
	} else {
		merge->edit.removed = bytes.size;
		merge->is_changed = true;
	}
	return STATUS_OK;
}

/* Extends the edit to this offset, over elements that stay. */
static void
keep_until(struct bucket_merge *merge, size_t offset)
{
	struct row_edit *edit = &merge->edit;
	size_t end = edit->offset + edit->removed;

	if (!merge->is_changed) {
		edit->offset = offset;
		merge->is_changed = true;
	} else if (offset > end) {
		memcpy(merge->inserted + edit->inserted.size,
		    edit->row.data + end, offset - end);
		edit->inserted.size += offset - end;
		edit->removed += offset - end;
	}
}

static size_t
passed_bytes(const struct bucket_merge *merge)
{
	return merge->edit.row.size - merge->rest.elements.size;
}

void
bucket_merge_remove(struct bucket_merge *merge)
{
	keep_until(merge, merge->last_offset);
	merge->edit.removed = passed_bytes(merge) - merge->edit.offset;
	merge->count--;
}

void
bucket_merge_add(struct bucket_merge *merge, const struct element *element)
{
	struct slice *inserted = &merge->edit.inserted;

	keep_until(merge, passed_bytes(merge));
	inserted->size += element_store(
	    merge->inserted + inserted->size, VALUE_HASH, element);
	merge->count++;
}

void
bucket_merge_finish(const struct bucket_merge *merge)
{
	large_buckets_edit(merge->hash, merge->bucket,
	    &(struct inline_value){VALUE_HASH, merge->count, &merge->edit});
}

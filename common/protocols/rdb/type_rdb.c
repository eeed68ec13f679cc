#include "common/protocols/rdb/type_rdb.h"

#include "common/codec/append.h"
#include "common/engine/types/hash_fields.h"
#include "common/engine/types/value_module.h"
#include "common/protocols/rdb/rdb.h"
#include "common/protocols/rdb/rdb_module.h"

static void
append_elements(struct packed part, struct buffer *out)
{
	const struct type_rdb *type = type_rdb(part.type);
	struct element element;

	while (packed_next_live(&part, 0, &element)) {
		rdb_append_string(out, element.member);
		if (type->element_value == RDB_ELEMENT_STRING)
			rdb_append_string(out, element.value);
		else if (type->element_value == RDB_ELEMENT_SCORE)
			buffer_append_slice(out, element.value);
	}
}

static uint8_t
append_whole(struct packed value, uint8_t version_max, struct buffer *out)
{
	const struct type_rdb *type = type_rdb(value.type);

	buffer_append_byte(out, (uint8_t)type->number);
	if (value_type_is_collection(value.type))
		rdb_append_size(out, value.count);
	type->append_part(value, out);
	return type->version;
}

const struct type_rdb hash_rdb = {
    .append = append_whole,
    .append_part = append_elements,
    .number = RDB_HASH,
    .version = RDB_VERSION_2_6,
    .element_value = RDB_ELEMENT_STRING,
};

/* Each deadline is written as 1 more than its distance from the earliest. */
void
type_rdb_append_timed_fields(
    struct packed part, uint64_t first_ms, struct buffer *out)
{
	struct hash_field field;

	while (hash_field_next(&part, &field)) {
		rdb_append_size(out,
		    field.deadline_ms == 0 ? 0
					   : field.deadline_ms - first_ms + 1);
		rdb_append_string(out, field.name);
		rdb_append_string(out, field.value);
	}
}

static uint8_t
append_timed_hash(struct packed value, uint8_t version_max, struct buffer *out)
{
	uint64_t first_ms = hash_fields_next_deadline(value, 0);

	if (first_ms == 0 || version_max < RDB_VERSION_7_4)
		return append_whole(value, version_max, out);
	buffer_append_byte(out, RDB_HASH_TIMED);
	u64_append(out, first_ms);
	rdb_append_size(out, value.count);
	type_rdb_append_timed_fields(value, first_ms, out);
	return RDB_VERSION_7_4;
}

const struct type_rdb timed_hash_rdb = {
    .append = append_timed_hash,
    .append_part = append_elements,
    .number = RDB_HASH,
    .version = RDB_VERSION_2_6,
    .element_value = RDB_ELEMENT_STRING,
};

const struct type_rdb set_rdb = {
    .append = append_whole,
    .append_part = append_elements,
    .number = RDB_SET,
    .version = RDB_VERSION_2_6,
};

const struct type_rdb sorted_set_rdb = {
    .append = append_whole,
    .append_part = append_elements,
    .number = RDB_SORTED_SET,
    .version = RDB_VERSION_4_0,
    .element_value = RDB_ELEMENT_SCORE,
};

const struct type_rdb list_rdb = {
    .append = append_whole,
    .append_part = append_elements,
    .number = RDB_LIST,
    .version = RDB_VERSION_2_6,
};

static void
append_string(struct packed whole, struct buffer *out)
{
	rdb_append_string(out, whole.elements);
}

static const struct type_rdb string_rdb = {
    .append = append_whole,
    .append_part = append_string,
    .number = RDB_STRING,
    .version = RDB_VERSION_2_6,
};

static void
append_opaque(struct packed whole, struct buffer *out)
{
	rdb_module_append(out, whole.elements);
}

static const struct type_rdb opaque_rdb = {
    .append = append_whole,
    .append_part = append_opaque,
    .number = RDB_MODULE,
    .version = RDB_VERSION_4_0,
};

const struct type_rdb *
type_rdb(enum value_type type)
{
	static const struct type_rdb *const tables[VALUE_TYPE_MAX + 1] = {
	    [VALUE_STRING] = &string_rdb,
#define TYPE(type, number, module, name) [type] = &module##_rdb,
	    ELEMENT_ENCODINGS(TYPE)
#undef TYPE
	};

	if (value_type_is_opaque(type))
		return &opaque_rdb;
	CHECK(type <= VALUE_TYPE_MAX && tables[type] != NULL);
	return tables[type];
}

bool
type_rdb_open(enum value_type type, struct slice value, struct packed *out)
{
	*out = (struct packed){.type = type, .elements = value};
	return value_is_known(type, value) &&
	    (value_type_is_bytes(type) || packed_open(value, out));
}

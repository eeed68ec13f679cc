#include "common/protocols/rdb/rdb_value.h"

#include <math.h>

#include "common/base/arithmetic.h"
#include "common/codec/append.h"
#include "common/codec/integer.h"
#include "common/codec/real.h"
#include "common/engine/types/element_limit.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/hash_fields.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/types/value_module.h"
#include "common/protocols/rdb/rdb_bitmap.h"
#include "common/protocols/rdb/rdb_module.h"
#include "common/protocols/rdb/type_rdb.h"

/* Of a field, as Valkey says it. */
#define NO_END UINT64_MAX

/* Dragonfly counts the seconds of a deadline from 1 February 2023. */
#define DRAGONFLY_EPOCH_S 1675209600

#define KEPT_BYTES (64u << 10)

/* The container types of a quicklist node: one element, or a listpack. */
#define CONTAINER_ELEMENT 1
#define CONTAINER_PACK 2

/* Special values of a score's length byte. */
#define SCORE_NAN 253
#define SCORE_INFINITE 254

/* How the elements of a value are laid out. */
enum layout {
	ONE_BY_ONE,
	IN_A_PACK,
	IN_PACKS,
	AS_A_STREAM,
	AS_A_BITMAP,
};

/* Where the deadline of each element is. */
enum deadlines {
	NO_DEADLINES,
	OFFSET_BEFORE, /* from the earliest one, which begins the value */
	IN_THE_PACK, /* the earliest one begins the value, too */
	MS_AFTER,
	SECONDS_AFTER, /* as a string, from DRAGONFLY_EPOCH_S */
};

/* Where the names of a hash's fields are. */
enum names {
	WITH_VALUES,
	BEFORE_VALUES,
	IN_A_TEMPLATE,
};

#define REDIS (1u << RDB_OF_REDIS)
#define VALKEY (1u << RDB_OF_VALKEY)
#define DRAGONFLY (1u << RDB_OF_DRAGONFLY)
#define ALL (REDIS | VALKEY | DRAGONFLY)

#define FORM(number_, products_, type_, ...)                            \
	{                                                               \
		.number = (number_), .products = (products_),           \
		.type = (enum value_type)(type_), .layout = __VA_ARGS__ \
	}

static const struct rdb_form {
	enum rdb_type number;
	unsigned products; /* that use the number in this way */
	enum value_type type;
	enum layout layout;
	enum redis_pack_kind kind;
	enum deadlines deadlines;
	enum names names;
} forms[] = {
    FORM(RDB_STRING, ALL, VALUE_STRING, ONE_BY_ONE),
    FORM(RDB_LIST, ALL, VALUE_LIST, ONE_BY_ONE),
    FORM(RDB_SET, ALL, VALUE_SET, ONE_BY_ONE),
    FORM(RDB_SORTED_SET_TEXT, ALL, VALUE_SORTED_SET, ONE_BY_ONE),
    FORM(RDB_HASH, ALL, VALUE_HASH, ONE_BY_ONE),
    FORM(RDB_SORTED_SET, ALL, VALUE_SORTED_SET, ONE_BY_ONE),
    FORM(RDB_HASH_ZIPMAP, ALL, VALUE_HASH, IN_A_PACK, PACK_ZIPMAP),
    FORM(RDB_LIST_ZIPLIST, ALL, VALUE_LIST, IN_A_PACK, PACK_ZIPLIST),
    FORM(RDB_SET_INTSET, ALL, VALUE_SET, IN_A_PACK, PACK_INTSET),
    FORM(
	RDB_SORTED_SET_ZIPLIST, ALL, VALUE_SORTED_SET, IN_A_PACK, PACK_ZIPLIST),
    FORM(RDB_HASH_ZIPLIST, ALL, VALUE_HASH, IN_A_PACK, PACK_ZIPLIST),
    FORM(RDB_LIST_ZIPLISTS, ALL, VALUE_LIST, IN_PACKS, PACK_ZIPLIST),
    FORM(RDB_HASH_LISTPACK, ALL, VALUE_HASH, IN_A_PACK, PACK_LISTPACK),
    FORM(RDB_SORTED_SET_LISTPACK, ALL, VALUE_SORTED_SET, IN_A_PACK,
	PACK_LISTPACK),
    FORM(RDB_LIST_LISTPACKS, ALL, VALUE_LIST, IN_PACKS, PACK_LISTPACK),
    FORM(RDB_SET_LISTPACK, ALL, VALUE_SET, IN_A_PACK, PACK_LISTPACK),
    FORM(RDB_STREAM, ALL, VALUE_STREAM, AS_A_STREAM),
    FORM(RDB_STREAM_2, ALL, VALUE_STREAM, AS_A_STREAM),
    FORM(RDB_STREAM_3, ALL, VALUE_STREAM, AS_A_STREAM),
    FORM(RDB_STREAM_4, REDIS, VALUE_STREAM, AS_A_STREAM),
    FORM(RDB_STREAM_5, REDIS, VALUE_STREAM, AS_A_STREAM),
    FORM(RDB_HASH_TIMED, REDIS, VALUE_HASH, ONE_BY_ONE,
	.deadlines = OFFSET_BEFORE),
    FORM(RDB_HASH_LISTPACK_TIMED, REDIS, VALUE_HASH, IN_A_PACK, PACK_LISTPACK,
	.deadlines = IN_THE_PACK),
    FORM(RDB_SET_TIMED, REDIS, VALUE_SET, ONE_BY_ONE,
	.deadlines = OFFSET_BEFORE),
    FORM(RDB_SET_LISTPACK_TIMED, REDIS, VALUE_SET, IN_A_PACK, PACK_LISTPACK,
	.deadlines = IN_THE_PACK),
    FORM(RDB_HASH_NAMES, REDIS, VALUE_HASH, ONE_BY_ONE, .names = BEFORE_VALUES),
    FORM(RDB_HASH_NAMES_LISTPACK, REDIS, VALUE_HASH, IN_A_PACK, PACK_LISTPACK,
	.names = BEFORE_VALUES),
    FORM(RDB_HASH_TEMPLATE, REDIS, VALUE_HASH, ONE_BY_ONE,
	.names = IN_A_TEMPLATE),
    FORM(RDB_HASH_TEMPLATE_LISTPACK, REDIS, VALUE_HASH, IN_A_PACK,
	PACK_LISTPACK, .names = IN_A_TEMPLATE),
    FORM(RDB_BITMAP, REDIS, VALUE_STRING, AS_A_BITMAP),
    FORM(RDB_HASH_ENDING, VALKEY | DRAGONFLY, VALUE_HASH, ONE_BY_ONE,
	.deadlines = MS_AFTER),
    FORM(RDB_DRAGONFLY_JSON, DRAGONFLY, VALUE_JSON, ONE_BY_ONE),
    FORM(RDB_DRAGONFLY_HASH_TIMED, DRAGONFLY, VALUE_HASH, ONE_BY_ONE,
	.deadlines = SECONDS_AFTER),
    FORM(RDB_DRAGONFLY_SET_TIMED, DRAGONFLY, VALUE_SET, ONE_BY_ONE,
	.deadlines = SECONDS_AFTER),
};

#define FORM_COUNT (sizeof(forms) / sizeof(forms[0]))

void
rdb_value_deinit(struct rdb_value *value)
{
	rdb_templates_deinit(&value->templates);
	buffer_deinit(&value->bytes);
	buffer_deinit(&value->timed);
	buffer_deinit(&value->inline_names);
	dump_stream_deinit(&value->stream);
}

static enum dump_stream_form
stream_form(uint8_t number)
{
	return number == RDB_STREAM  ? DUMP_STREAM_5
	    : number == RDB_STREAM_2 ? DUMP_STREAM_7
	    : number == RDB_STREAM_3 ? DUMP_STREAM_7_2
	    : number == RDB_STREAM_4 ? DUMP_STREAM_8_6
				     : DUMP_STREAM_8_8;
}

bool
rdb_value_begin(struct rdb_value *value, uint8_t number)
{
	size_t i = 0;

	while (i < FORM_COUNT &&
	    (forms[i].number != number ||
		(forms[i].products >> value->product & 1) == 0))
		i++;
	if (i == FORM_COUNT)
		return false;
	buffer_clear(&value->bytes, SIZE_MAX);
	buffer_deinit(&value->inline_names);
	dump_stream_deinit(&value->stream);
	*value = (struct rdb_value){.bytes_max = value->bytes_max,
	    .now_ms = value->now_ms,
	    .hold_ms = value->hold_ms,
	    .product = value->product,
	    .templates = value->templates,
	    .timed = value->timed,
	    .type = forms[i].type,
	    .form = &forms[i],
	    .bytes = value->bytes,
	    .stream.form = stream_form(number)};
	return true;
}

bool
rdb_value_begin_module(struct rdb_value *value, uint64_t id)
{
	enum value_type type;

	if (!rdb_module_find(id, &type) || !rdb_value_begin(value, RDB_STRING))
		return false;
	value->type = type;
	value->form = NULL;
	value->module_id = id;
	return true;
}

bool
rdb_value_has_field_deadlines(const struct rdb_value *value)
{
	return value->type == VALUE_HASH &&
	    value->form->deadlines != NO_DEADLINES;
}

uint64_t
rdb_value_field_deadline(const struct rdb_value *value, uint64_t deadline_ms)
{
	uint64_t hold_ms = value->hold_ms;

	if (deadline_ms > 0 && hold_ms > 0)
		deadline_ms = u64_min(deadline_ms, hold_ms - 1) + hold_ms;
	return u64_min(deadline_ms, FIELD_DEADLINE_MS_MAX);
}

static bool
take_score(struct rdb_value *value, struct rdb *rdb)
{
	struct slice bytes;
	double score;
	uint8_t size;

	if (value->form->number == RDB_SORTED_SET) {
		if (!rdb_take_bytes(rdb, SCORE_BYTES, &bytes))
			return false;
		score = score_load(bytes);
	} else {
		if (!rdb_take_bytes(rdb, 1, &bytes))
			return false;
		size = bytes.data[0];
		score = size == SCORE_INFINITE ? INFINITY : -INFINITY;
		if (size == SCORE_NAN ||
		    (size < SCORE_NAN &&
			(!rdb_take_bytes(rdb, size, &bytes) ||
			    !real_parse(bytes, &score))))
			return false;
	}
	score_store(value->score, score);
	return !isnan(score);
}

/* Reads the deadline that follows an element, if the form has one there. */
static bool
take_deadline_after(
    const struct rdb_value *value, struct rdb *rdb, uint64_t *end_ms)
{
	struct buffer text = {0};
	struct slice bytes;
	int64_t seconds = -1;
	bool is_valid;

	if (value->form->deadlines == MS_AFTER) {
		if (!rdb_take_bytes(rdb, sizeof(uint64_t), &bytes))
			return false;
		*end_ms = u64_load(bytes.data);
		*end_ms = *end_ms == NO_END ? 0 : *end_ms;
	}
	if (value->form->deadlines != SECONDS_AFTER)
		return true;
	is_valid = rdb_take_string(rdb, DECIMAL_BYTES_MAX, &text) &&
	    decimal_parse(buffer_slice(&text), &seconds) &&
	    seconds <= UINT32_MAX;
	if (is_valid && seconds >= 0)
		*end_ms = (uint64_t)(seconds + DRAGONFLY_EPOCH_S) * 1000;
	buffer_deinit(&text);
	return is_valid;
}

/* Reads an element that is not in a pack. *end_ms is 0 without an expiry. */
static bool
take_single(struct rdb_value *value, struct rdb *rdb, uint64_t *end_ms)
{
	enum rdb_element_value kind = type_rdb(value->type)->element_value;
	size_t member_size;
	struct slice both;

	buffer_clear(&value->bytes, SIZE_MAX);
	if (value->form->deadlines == OFFSET_BEFORE) {
		if (!rdb_take_size(rdb, end_ms))
			return false;
		*end_ms += *end_ms > 0 ? value->first_ms - 1 : 0;
	}
	if (!rdb_take_string(rdb, value->bytes_max, &value->bytes))
		return false;
	member_size = buffer_size(&value->bytes);
	if ((kind == RDB_ELEMENT_SCORE && !take_score(value, rdb)) ||
	    (kind == RDB_ELEMENT_STRING &&
		!rdb_take_string(rdb, value->bytes_max, &value->bytes)) ||
	    !take_deadline_after(value, rdb, end_ms))
		return false;
	both = buffer_slice(&value->bytes);
	value->element = (struct element){slice_of(both.data, member_size),
	    kind == RDB_ELEMENT_SCORE
		? slice_of(value->score, SCORE_BYTES)
		: slice_of(both.data + member_size, both.size - member_size)};
	return true;
}

/* Reads the next element from the current pack. */
static bool
take_packed(struct rdb_value *value, uint64_t *end_ms)
{
	enum rdb_element_value kind = type_rdb(value->type)->element_value;
	struct redis_pack *pack = &value->pack;
	struct element *element = &value->element;
	struct slice text;
	int64_t number;
	double score;

	element->value = SLICE_EMPTY;
	if (!redis_pack_next(pack, value->numbers[0], &element->member))
		return false;
	if (kind != RDB_ELEMENT_NO_VALUE &&
	    !redis_pack_next(pack, value->numbers[1], &element->value))
		return false;
	if (kind == RDB_ELEMENT_SCORE) {
		if (!real_parse(element->value, &score) || isnan(score))
			return false;
		score_store(value->score, score);
		element->value = slice_of(value->score, SCORE_BYTES);
	}
	if (value->form->deadlines != IN_THE_PACK)
		return true;
	if (!redis_pack_next(pack, value->numbers[2], &text) ||
	    !decimal_parse(text, &number) || number < 0)
		return false;
	*end_ms = (uint64_t)number;
	return true;
}

/* Begins the next pack; of a list it can be a single element instead. */
static enum rdb_found
begin_pack(struct rdb_value *value, struct rdb *rdb)
{
	uint64_t container = CONTAINER_PACK;

	buffer_clear(&value->bytes, SIZE_MAX);
	if (value->form->number == RDB_LIST_LISTPACKS &&
	    (!rdb_take_size(rdb, &container) ||
		(container != CONTAINER_ELEMENT &&
		    container != CONTAINER_PACK)))
		return RDB_WRONG;
	if (container == CONTAINER_ELEMENT) {
		if (!rdb_take_string(rdb, value->bytes_max, &value->bytes))
			return RDB_WRONG;
		value->element =
		    (struct element){buffer_slice(&value->bytes), SLICE_EMPTY};
		return RDB_ITEM;
	}
	if (!rdb_take_string(rdb, REDIS_PACK_BYTES_MAX, &value->bytes))
		return RDB_WRONG;
	/* An oversized pack was skipped, and yields no elements. */
	value->is_in_pack = buffer_size(&value->bytes) > 0;
	if (!value->is_in_pack)
		return rdb->large_bytes > 0 ? RDB_END : RDB_WRONG;
	return redis_pack_open(
		   value->form->kind, buffer_slice(&value->bytes), &value->pack)
	    ? RDB_END
	    : RDB_WRONG;
}

/* Finds the names of a hash that has only values. A pack begins with the id. */
static bool
take_template(struct rdb_value *value, struct rdb *rdb)
{
	bool is_inline = value->form->names == BEFORE_VALUES;
	struct slice text;
	uint64_t id = 0;

	if (is_inline &&
	    !rdb_templates_take_inline(
		rdb, value->bytes_max, &value->inline_names))
		return false;
	if (value->form->layout == IN_A_PACK) {
		if (begin_pack(value, rdb) == RDB_WRONG)
			return false;
		if (!value->is_in_pack)
			return true;
		if (!redis_pack_next(&value->pack, value->numbers[0], &text) ||
		    !decimal_parse_up_to(text, INT64_MAX, &id))
			return false;
	} else if (!is_inline && !rdb_take_size(rdb, &id)) {
		return false;
	}
	value->names = buffer_slice(&value->inline_names);
	return is_inline ||
	    rdb_templates_find(&value->templates, id, &value->names);
}

/* Pairs the template's next name with the next value. */
static enum rdb_found
take_template_field(struct rdb_value *value, struct rdb *rdb)
{
	struct element *element = &value->element;

	if (!varint_sized_take(&value->names, &element->member))
		return !value->is_in_pack || redis_pack_is_end(&value->pack)
		    ? RDB_END
		    : RDB_WRONG;
	if (value->is_in_pack)
		return redis_pack_next(
			   &value->pack, value->numbers[1], &element->value)
		    ? RDB_ITEM
		    : RDB_WRONG;
	buffer_clear(&value->bytes, SIZE_MAX);
	if (!rdb_take_string(rdb, value->bytes_max, &value->bytes))
		return RDB_WRONG;
	element->value = buffer_slice(&value->bytes);
	return RDB_ITEM;
}

/* Reads the header that precedes the elements. */
static bool
take_head(struct rdb_value *value, struct rdb *rdb)
{
	const struct rdb_form *form = value->form;
	struct slice first;

	if (form->layout == AS_A_STREAM)
		return true;
	if (form->names != WITH_VALUES)
		return take_template(value, rdb);
	if (form->deadlines == OFFSET_BEFORE ||
	    form->deadlines == IN_THE_PACK) {
		if (!rdb_take_bytes(rdb, sizeof(uint64_t), &first))
			return false;
		value->first_ms = u64_load(first.data);
	}
	value->left = 1;
	return form->layout == IN_A_PACK || rdb_take_size(rdb, &value->left);
}

/* Reads the next element as it is stored, without filtering. */
static enum rdb_found
take_element(struct rdb_value *value, struct rdb *rdb, uint64_t *end_ms)
{
	*end_ms = 0;
	if (value->form->names != WITH_VALUES)
		return take_template_field(value, rdb);
	for (;;) {
		enum rdb_found found;

		if (value->is_in_pack && !redis_pack_is_end(&value->pack))
			return take_packed(value, end_ms) ? RDB_ITEM
							  : RDB_WRONG;
		value->is_in_pack = false;
		if (value->left == 0)
			return RDB_END;
		value->left--;
		if (value->form->layout == ONE_BY_ONE)
			return take_single(value, rdb, end_ms) ? RDB_ITEM
							       : RDB_WRONG;
		found = begin_pack(value, rdb);
		if (found != RDB_END)
			return found;
	}
}

/* Returns the encoding of the elements in the mutations. */
static enum value_type
encoding_of(const struct rdb_value *value)
{
	return rdb_value_has_field_deadlines(value) ? VALUE_TIMED_HASH
						    : value->type;
}

static void
prefix_deadline(struct rdb_value *value, uint64_t deadline_ms)
{
	value->timed_fields += deadline_ms > 0;
	buffer_clear(&value->timed, KEPT_BYTES);
	varint_append(
	    &value->timed, rdb_value_field_deadline(value, deadline_ms));
	buffer_append_slice(&value->timed, value->element.value);
	value->element.value = buffer_slice(&value->timed);
}

/* The next one that has a place here. */
static enum rdb_found
next_element(struct rdb_value *value, struct rdb *rdb)
{
	enum rdb_found found = RDB_ITEM;
	uint64_t end_ms = 0;

	do {
		if (value->form->layout == AS_A_STREAM)
			found = dump_stream_next(
			    &value->stream, rdb, &value->element);
		else
			found = take_element(value, rdb, &end_ms);
		if (found != RDB_ITEM)
			return found;
	} while (end_ms > 0 && end_ms <= value->now_ms);
	if (encoding_of(value) == VALUE_TIMED_HASH)
		prefix_deadline(value, end_ms);
	else
		value->timed_members += end_ms > 0;
	if (!element_limit_admits(encoding_of(value), &value->element))
		rdb->large_bytes = element_size(value->type, &value->element);
	return RDB_ITEM;
}

/*
 * Adds elements until there is no more room, or none is left: ITEM or END. The
 * first of a list may be larger than that.
 */
static enum rdb_found
add_elements(struct rdb_value *value, struct rdb *rdb, size_t bytes_max,
    struct buffer *list)
{
	/* Except in a stream's first mutation, which also has the mark. */
	bool may_be_large =
	    !type_layout(value->type)->has_trailer || value->lists > 1;
	bool takes_records =
	    (int)elements_mutation_op(buffer_slice(list)) != ORDERED_PUT;

	for (;; may_be_large = false) {
		struct element *element = &value->element;
		bool is_record;

		if (!value->is_waiting) {
			enum rdb_found found = next_element(value, rdb);

			if (found != RDB_ITEM)
				return found;
		}
		is_record = element_is_record(value->type, element);
		value->is_waiting = (is_record && !takes_records) ||
		    (!may_be_large &&
			buffer_size(list) + element_size(value->type, element) >
			    bytes_max);
		if (value->is_waiting || rdb->large_bytes > 0)
			return RDB_ITEM;
		elements_add(list, element->member, element->value);
		value->count += !is_record;
		value->made = (struct stream_state){
		    .last = value->stream.last, .added = value->count};
	}
}

/* Reads a value that has no elements. */
static bool
take_whole(struct rdb_value *value, struct rdb *rdb, struct buffer *out)
{
	if (value->form == NULL)
		return rdb_module_take(rdb, value->module_id, value->bytes_max,
		    out, &value->refusal);
	if (value_type_is_opaque(value->type))
		return rdb_module_take_saved(rdb, rdb_module_id(value->type),
		    value->bytes_max, out, &value->refusal);
	return value->form->layout == AS_A_BITMAP
	    ? rdb_bitmap_take(rdb, value->bytes_max, out)
	    : rdb_take_string(rdb, value->bytes_max, out);
}

bool
rdb_value_next(struct rdb_value *value, struct rdb *rdb, size_t list_bytes_max,
    struct buffer *list)
{
	bool has_trailer = type_layout(value->type)->has_trailer;
	bool is_first = value->lists++ == 0;
	enum rdb_found found;

	if (value_type_is_bytes(value->type)) {
		value->is_over = true;
		return take_whole(value, rdb, list);
	}
	if (value->is_ended) {
		stream_state_restore(&value->stream.state, list);
		value->is_over = true;
		return true;
	}
	if (is_first && !take_head(value, rdb))
		return false;
	if (value->is_waiting &&
	    element_is_record(value->type, &value->element))
		elements_begin_records(list, value->type);
	else
		elements_begin_value(list, encoding_of(value), !is_first);
	found = add_elements(value, rdb, list_bytes_max, list);
	/* A large element is in the list now, and need not be here, too. */
	if (!value->is_in_pack && !value->is_waiting)
		buffer_clear(&value->bytes, KEPT_BYTES);
	value->is_ended = found == RDB_END;
	if (is_first && has_trailer)
		stream_state_append(list,
		    value->is_ended ? &value->stream.state : &value->made);
	value->is_over = value->is_ended && (is_first || !has_trailer);
	value->is_empty = value->is_over && !has_trailer && value->count == 0;
	return found != RDB_WRONG;
}

enum rdb_found
rdb_value_next_element(struct rdb_value *value, struct rdb *rdb)
{
	enum rdb_found found;

	if (value->lists == 0 && !take_head(value, rdb))
		return RDB_WRONG;
	value->lists = 1;
	found = next_element(value, rdb);
	value->is_over = found == RDB_END;
	return found;
}

bool
rdb_value_skip(struct rdb_value *value, struct rdb *rdb)
{
	enum rdb_found found = value->is_over ? RDB_END : RDB_ITEM;

	if (value->form == NULL)
		return value->is_over || rdb_module_skip(rdb);
	if (value_type_is_bytes(value->type))
		return value->is_over ||
		    (rdb_skip_sizes(rdb, value->form->layout == AS_A_BITMAP) &&
			rdb_skip_string(rdb));
	if (value->lists == 0 && !take_head(value, rdb))
		return false;
	while (found == RDB_ITEM && !value->is_ended)
		found = next_element(value, rdb);
	value->is_over = true;
	return found != RDB_WRONG;
}

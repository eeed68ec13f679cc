/* Places in a sorted set: what is about single ones. */
#include "frontend/redis/commands/sorted_sets/resp_geo.h"

#include <math.h>
#include <stdio.h>

#include "frontend/redis/commands/collections/resp_elements.h"
#include "frontend/redis/commands/resp_queue.h"
#include "frontend/redis/commands/collections/resp_scores.h"
#include "common/protocols/resp/resp_writer.h"

#define COORDINATE_BYTES_MAX 64

bool
resp_take_place(struct resp_call *call, uint32_t index, struct geo_point *out)
{
	if (!resp_take_score(call, index, &out->longitude) ||
	    !resp_take_score(call, index + 1, &out->latitude))
		return false;
	if (fabs(out->longitude) <= GEO_LONGITUDE_MAX &&
	    fabs(out->latitude) <= GEO_LATITUDE_MAX)
		return true;
	return resp_reject(call, "ERR invalid longitude,latitude pair %f,%f",
	    out->longitude, out->latitude);
}

bool
resp_take_unit(struct resp_call *call, uint32_t index, double *out)
{
	static const struct {
		const char *word;
		double metres;
	} units[] = {{"m", 1}, {"km", 1000}, {"ft", 0.3048}, {"mi", 1609.34}};

	for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++)
		if (resp_is_word(call->arguments[index], units[i].word)) {
			*out = units[i].metres;
			return true;
		}
	return resp_reject(
	    call, "ERR unsupported unit provided. please use M, KM, FT, MI");
}

void
resp_write_distance(struct buffer *out, double distance)
{
	char text[COORDINATE_BYTES_MAX];

	snprintf(text, sizeof(text), "%.4f", distance);
	resp_write_bulk_string(out, text);
}

/* All digits, without zeroes at the end. */
static void
write_coordinate(struct resp_call *call, double degrees)
{
	char text[COORDINATE_BYTES_MAX];
	size_t size = (size_t)snprintf(text, sizeof(text), "%.17f", degrees);

	while (text[size - 1] == '0')
		size--;
	size -= text[size - 1] == '.';
	if (size == 2 && text[0] == '-' && text[1] == '0') {
		text[0] = '0';
		size = 1;
	}
	if (!call->session->is_resp3) {
		resp_write_bulk(call->out, slice_of(text, size));
		return;
	}
	buffer_append_byte(call->out, ',');
	buffer_append(call->out, text, size);
	buffer_append(call->out, "\r\n", 2);
}

void
resp_write_place(struct resp_call *call, struct geo_point place)
{
	resp_write_array(call->out, 2);
	write_coordinate(call, place.longitude);
	write_coordinate(call, place.latitude);
}

enum answer
resp_run_geoadd(struct resp_call *call)
{
	struct ordered_change change = {
	    .type = VALUE_SORTED_SET, .op = ORDERED_PUT};
	struct buffer list = {0};
	uint32_t first = 2;

	for (; first < call->count; first++)
		if (resp_is_word(call->arguments[first], "nx"))
			change.flags |= ZSET_IF_ABSENT;
		else if (resp_is_word(call->arguments[first], "xx"))
			change.flags |= ZSET_IF_PRESENT;
		else if (resp_is_word(call->arguments[first], "ch"))
			change.flags |= ZSET_COUNT_CHANGED;
		else
			break;
	if (first == call->count || (call->count - first) % 3 != 0 ||
	    (change.flags & (ZSET_IF_ABSENT | ZSET_IF_PRESENT)) ==
		(ZSET_IF_ABSENT | ZSET_IF_PRESENT))
		return resp_refuse(call, RESP_ERROR_SYNTAX);
	ordered_begin(&list, &change);
	for (uint32_t i = first; i < call->count; i += 3) {
		struct geo_point place = {0};

		if (!resp_take_place(call, i, &place)) {
			buffer_deinit(&list);
			return ANSWER_REPLIED;
		}
		resp_add_scored(
		    &list, call->arguments[i + 2], geo_score(place));
	}
	return resp_queue_elements(call, &list);
}

enum answer
resp_run_geodist(struct resp_call *call)
{
	struct geo_point places[2];
	struct value_tree set;
	double unit = 1;

	if (call->count > 5)
		return resp_refuse(call, RESP_ERROR_SYNTAX);
	if (call->count == 5 && !resp_take_unit(call, 4, &unit))
		return ANSWER_REPLIED;
	if (!resp_open_ordered(call, 1, VALUE_SORTED_SET, &set))
		return resp_unread(call);
	for (uint32_t i = 0; i < 2; i++) {
		double score = 0;
		bool found;

		if (!resp_find_score(
			call, 1, &set, call->arguments[2 + i], &score, &found))
			return resp_unread(call);
		if (!found) {
			resp_write_null(call->out, resp_protocol(call));
			return ANSWER_REPLIED;
		}
		places[i] = geo_point_of(score);
	}
	resp_write_distance(
	    call->out, geo_distance(places[0], places[1]) / unit);
	return ANSWER_REPLIED;
}

/* Writes something of each member that the call names. */
static enum answer
write_each(struct resp_call *call,
    void (*write)(struct resp_call *call, const struct geo_point *place))
{
	const struct resp_score *scores = resp_find_scores(call);

	if (scores == NULL)
		return resp_unread(call);
	resp_write_array(call->out, call->count - 2);
	for (uint32_t i = 0; i < call->count - 2; i++) {
		struct geo_point place = {0};

		if (scores[i].found)
			place = geo_point_of(scores[i].score);
		write(call, scores[i].found ? &place : NULL);
	}
	return ANSWER_REPLIED;
}

static void
write_hash(struct resp_call *call, const struct geo_point *place)
{
	char text[GEO_HASH_BYTES];

	if (place == NULL) {
		resp_write_null(call->out, resp_protocol(call));
		return;
	}
	geo_hash(*place, text);
	resp_write_bulk_string(call->out, text);
}

static void
write_position(struct resp_call *call, const struct geo_point *place)
{
	if (place != NULL)
		resp_write_place(call, *place);
	else
		resp_write_null_array(call->out, resp_protocol(call));
}

enum answer
resp_run_geohash(struct resp_call *call)
{
	return write_each(call, write_hash);
}

enum answer
resp_run_geopos(struct resp_call *call)
{
	return write_each(call, write_position);
}

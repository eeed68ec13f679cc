/*
 * GEOSEARCH, and the GEORADIUS commands, which do the same with another syntax.
 */
#include <stdlib.h>

#include "common/base/arena.h"
#include "frontend/redis/commands/sorted_sets/resp_geo.h"
#include "frontend/redis/commands/collections/resp_scores.h"
#include "common/protocols/resp/resp_writer.h"

/* Matches beyond COUNT are dropped once there are this many, or this large. */
#define SURPLUS_COUNT_MIN 1024
#define SURPLUS_BYTES_MIN (8u << 20)

/* A frontend checks this many places in about a millisecond. */
#define LOCAL_CANDIDATES_MAX 4096U

/* One for each bound, and one to visit the members. */
#define SEARCHES_PER_RANGE 3

/* Which command it is; of each one writes, and one only reads. */
enum form {
	FORM_RADIUS, /* around a place */
	FORM_RADIUS_BY_MEMBER,
	FORM_SEARCH,
};

struct near {
	struct slice member;
	struct geo_point place;
	double score;
	double distance;
	uint64_t number; /* in the order of the search */
};

struct search {
	struct resp_call *call;
	enum form form;
	uint32_t key; /* the argument */
	struct value_tree set;
	struct geo_area area;
	double unit;
	bool has_middle;
	bool has_middle_of_member;
	bool has_shape;
	bool has_distances;
	bool has_hashes;
	bool has_places;
	bool stores;
	bool stores_distances;
	bool takes_any;
	int order; /* 1: the nearest first; -1: the farthest; 0: as they come */
	int64_t count; /* 0: all */
	struct arena memory; /* of the members */
	struct buffer matches; /* holds `found` */
	struct near *found;
	uint32_t found_count;
	uint64_t candidate_count;
	uint64_t match_count; /* including those that COUNT has dropped */
	size_t member_bytes; /* in `found` */
};

/* Options */

/* The place of a member; an absent key says nothing yet. */
static bool
take_member(struct search *search, uint32_t index)
{
	double score = 0;
	bool found;

	search->has_middle = search->has_middle_of_member = true;
	if (search->set.tree.count == 0)
		return true;
	if (!resp_find_score(search->call, search->key, &search->set,
		search->call->arguments[index], &score, &found))
		return false;
	search->area.middle = geo_point_of(score);
	return found ||
	    resp_reject(
		search->call, "ERR could not decode requested zset member");
}

/* Parses a length. Its unit follows the last length. */
static bool
take_length(
    struct search *search, uint32_t index, const char *name, double *out)
{
	if (resp_parse_score(search->call->arguments[index], out))
		return true;
	return resp_reject(search->call, "ERR need numeric %s", name);
}

static bool
take_radius(struct search *search, uint32_t index)
{
	double radius;

	if (!take_length(search, index, "radius", &radius))
		return false;
	if (radius < 0)
		return resp_reject(
		    search->call, "ERR radius cannot be negative");
	if (!resp_take_unit(search->call, index + 1, &search->unit))
		return false;
	search->area.radius = radius * search->unit;
	search->has_shape = true;
	return true;
}

static bool
take_box(struct search *search, uint32_t index)
{
	double width;
	double height;

	if (!take_length(search, index, "width", &width) ||
	    !take_length(search, index + 1, "height", &height))
		return false;
	if (width < 0 || height < 0)
		return resp_reject(
		    search->call, "ERR height or width cannot be negative");
	if (!resp_take_unit(search->call, index + 2, &search->unit))
		return false;
	search->area.is_box = search->has_shape = true;
	search->area.width = width * search->unit;
	search->area.height = height * search->unit;
	return true;
}

/* Options of GEOSEARCH; *index moves to the last argument. */
static bool
take_search_option(struct search *search, uint32_t *index)
{
	struct slice word = search->call->arguments[*index];
	uint32_t left = search->call->count - *index - 1;
	uint32_t first = *index + 1;

	if (resp_is_word(word, "frommember") && left >= 1 &&
	    (!search->has_middle || search->has_middle_of_member)) {
		*index += 1;
		return take_member(search, first);
	}
	if (resp_is_word(word, "fromlonlat") && left >= 2 &&
	    !search->has_middle_of_member) {
		*index += 2;
		search->has_middle = true;
		return resp_take_place(
		    search->call, first, &search->area.middle);
	}
	if (resp_is_word(word, "byradius") && left >= 2 &&
	    !search->area.is_box) {
		*index += 2;
		return take_radius(search, first);
	}
	if (resp_is_word(word, "bybox") && left >= 3 &&
	    (!search->has_shape || search->area.is_box)) {
		*index += 3;
		return take_box(search, first);
	}
	if (resp_is_word(word, "storedist") && search->stores) {
		search->stores_distances = true;
		return true;
	}
	return resp_reject(search->call, RESP_ERROR_SYNTAX);
}

static bool
take_count(struct search *search, uint32_t index)
{
	if (!resp_take_integer(search->call, index, &search->count))
		return false;
	return search->count > 0 ||
	    resp_reject(search->call, "ERR COUNT must be > 0");
}

static bool
take_option(struct search *search, uint32_t *index)
{
	struct slice word = search->call->arguments[*index];
	bool has_more = *index + 1 < search->call->count;
	bool is_by_distance = resp_is_word(word, "storedist");

	if (resp_is_word(word, "withdist"))
		search->has_distances = true;
	else if (resp_is_word(word, "withhash"))
		search->has_hashes = true;
	else if (resp_is_word(word, "withcoord"))
		search->has_places = true;
	else if (resp_is_word(word, "any"))
		search->takes_any = true;
	else if (resp_is_word(word, "asc"))
		search->order = 1;
	else if (resp_is_word(word, "desc"))
		search->order = -1;
	else if (resp_is_word(word, "count") && has_more)
		return take_count(search, ++*index);
	else if (search->form == FORM_SEARCH)
		return take_search_option(search, index);
	else if ((is_by_distance || resp_is_word(word, "store")) && has_more &&
	    search->call->command->class == REQUEST_WRITE) {
		search->stores = true;
		search->stores_distances = is_by_distance;
		++*index;
	} else {
		return resp_reject(search->call, RESP_ERROR_SYNTAX);
	}
	return true;
}

static bool
check_options(struct search *search)
{
	const char *name = search->call->command->name;
	bool is_search = search->form == FORM_SEARCH;

	if (search->stores &&
	    (search->has_distances || search->has_hashes || search->has_places))
		return resp_reject(search->call,
		    "ERR %s is not compatible with WITHDIST, WITHHASH and "
		    "WITHCOORD options",
		    is_search ? "GEOSEARCHSTORE" : "STORE option in GEORADIUS");
	if (is_search && !search->has_middle)
		return resp_reject(search->call,
		    "ERR exactly one of FROMMEMBER or FROMLONLAT can be "
		    "specified for %s",
		    name);
	if (is_search && !search->has_shape)
		return resp_reject(search->call,
		    "ERR exactly one of BYRADIUS and BYBOX can be specified "
		    "for %s",
		    name);
	if (search->takes_any && search->count == 0)
		return resp_reject(search->call,
		    "ERR the ANY argument requires COUNT argument");
	return true;
}

/* False as resp_open_ordered(). */
static bool
take_call(struct search *search)
{
	struct resp_call *call = search->call;
	uint32_t index = search->key + 1;

	if (!resp_open_ordered(
		call, search->key, VALUE_SORTED_SET, &search->set))
		return false;
	if (search->form == FORM_RADIUS) {
		if (!resp_take_place(call, 2, &search->area.middle) ||
		    !take_radius(search, 4))
			return false;
		index = 6;
	} else if (search->form == FORM_RADIUS_BY_MEMBER) {
		if (search->set.tree.count > 0 &&
		    (!take_member(search, 2) || !take_radius(search, 3)))
			return false;
		index = 5;
	}
	for (; index < call->count; index++)
		if (!take_option(search, &index))
			return false;
	return check_options(search);
}

/* Searching */

static int
compare(const void *a, const void *b, void *context)
{
	const struct search *search = context;
	const struct near *x = a;
	const struct near *y = b;

	if (x->distance != y->distance)
		return x->distance < y->distance ? -search->order
						 : search->order;
	return x->number < y->number ? -1 : x->number > y->number;
}

/* Sorts the matches, and keeps only the first COUNT. */
static void
keep_best(struct search *search)
{
	struct arena kept = {0};

	if (search->order != 0 && search->found_count > 0)
		qsort_r(search->found, search->found_count,
		    sizeof(*search->found), compare, search);
	if (search->count == 0 || search->found_count <= search->count)
		return;
	search->found_count = (uint32_t)search->count;
	search->matches.end = search->matches.start +
	    search->found_count * sizeof(*search->found);
	search->member_bytes = 0;
	for (uint32_t i = 0; i < search->found_count; i++) {
		struct slice *member = &search->found[i].member;

		*member = arena_dup(&kept, *member);
		search->member_bytes += member->size;
	}
	arena_deinit(&search->memory);
	search->memory = kept;
}

/* Waiting for twice COUNT matches keeps the sorting at O(log COUNT) each. */
static bool
has_surplus(const struct search *search)
{
	return search->count > 0 && search->found_count / 2 >= search->count &&
	    (search->found_count >= SURPLUS_COUNT_MIN ||
		search->member_bytes >= SURPLUS_BYTES_MIN);
}

/* Matches that COUNT will drop may take as much memory as the result. */
static bool
is_too_large(const struct search *search)
{
	bool has_extra =
	    search->count > 0 && search->found_count > search->count;

	return search->member_bytes >
	    (has_extra ? 2 : 1) * (size_t)RESP_REPLY_BYTES_MAX;
}

static bool
look_at(void *context, uint64_t rank, const struct element *element)
{
	struct search *search = context;
	struct near near = {
	    .score = score_load(element->value), .number = search->match_count};

	if (++search->candidate_count > LOCAL_CANDIDATES_MAX &&
	    search->call->may_move) {
		search->call->moves = true;
		return false;
	}
	near.place = geo_point_of(near.score);
	if (!geo_area_has(&search->area, near.place, &near.distance))
		return true;
	near.member = arena_dup(&search->memory, element->member);
	buffer_append(&search->matches, &near, sizeof(near));
	search->found = (struct near *)(void *)search->matches.data;
	search->found_count++;
	search->match_count++;
	search->member_bytes += near.member.size;
	if (has_surplus(search))
		keep_best(search);
	return !is_too_large(search) &&
	    (!search->takes_any ||
		search->found_count < (uint64_t)search->count);
}

static bool
find(struct search *search)
{
	struct geo_range ranges[GEO_RANGES_MAX];
	unsigned count = search->set.tree.count == 0
	    ? 0
	    : geo_area_cover(&search->area, ranges);
	struct error err;

	/* COUNT without an order selects the nearest. */
	if (search->order == 0 && search->count > 0 && !search->takes_any)
		search->order = 1;
	value_tree_use_cache(&search->set, SEARCHES_PER_RANGE * count);
	for (unsigned i = 0; i < count; i++) {
		uint8_t scores[2][SCORE_BYTES];
		const struct sorted_set_range range = {
		    .flags = ZSET_BY_SCORE | ZSET_WITHOUT_LAST,
		    .from = {SLICE_EMPTY, slice_of(scores[0], SCORE_BYTES)},
		    .to = {SLICE_EMPTY, slice_of(scores[1], SCORE_BYTES)}};
		struct tree_range ranks;

		if (search->takes_any &&
		    search->found_count >= (uint64_t)search->count)
			break;
		score_store(scores[0], ranges[i].from);
		score_store(scores[1], ranges[i].end);
		if (sorted_set_find_range(
			&search->set.tree, &range, &ranks, &err) != STATUS_OK ||
		    tree_visit(&search->set.tree, &ranks, look_at, search,
			&err) != STATUS_OK)
			return resp_ordered_fail(
			    search->call, search->key, &err);
		if (search->call->moves)
			return false;
		if (is_too_large(search))
			return resp_reject_limit(search->call,
			    "ERR the result would have over %u bytes; use a "
			    "smaller area or COUNT",
			    RESP_REPLY_BYTES_MAX);
	}
	keep_best(search);
	return true;
}

/* Replying */

static void
write_found(const struct search *search)
{
	struct resp_call *call = search->call;
	size_t more = (size_t)search->has_distances + search->has_hashes +
	    search->has_places;

	resp_write_array(call->out, search->found_count);
	for (uint32_t i = 0; i < search->found_count; i++) {
		const struct near *near = &search->found[i];

		if (more > 0)
			resp_write_array(call->out, more + 1);
		resp_write_bulk(call->out, near->member);
		if (search->has_distances)
			resp_write_distance(
			    call->out, near->distance / search->unit);
		if (search->has_hashes)
			resp_write_integer(call->out, (int64_t)near->score);
		if (search->has_places)
			resp_write_place(call, near->place);
	}
}

/* A REPLACE brings members into their order. */
static enum answer
store(const struct search *search)
{
	struct resp_call *call = search->call;
	struct resp_keys keys =
	    resp_keys_find(call->command, call->arguments, call->count);
	uint32_t target = search->form == FORM_SEARCH ? 1 : keys.other;
	struct buffer row = {0};

	if (!resp_check_key(call, target))
		return ANSWER_REPLIED;
	for (uint32_t i = 0; i < search->found_count; i++)
		resp_add_scored(&row, search->found[i].member,
		    search->stores_distances
			? search->found[i].distance / search->unit
			: search->found[i].score);
	return resp_store_scored(call, target, &row, search->found_count);
}

static enum answer
run(struct resp_call *call, enum form form)
{
	bool stores =
	    form == FORM_SEARCH && call->command->class == REQUEST_WRITE;
	struct batch_builder *batch = call->batch;
	struct search search = {.call = call,
	    .form = form,
	    .key = stores ? 2 : 1,
	    .stores = stores,
	    .unit = 1};
	enum answer answer = ANSWER_REPLIED;
	bool is_read;

	/* Read from the store, which includes the script's earlier writes. */
	if (resp_runs_with_scripts(call))
		call->batch = NULL;
	is_read = take_call(&search) && find(&search);
	if (!is_read)
		answer = resp_unread(call);
	call->batch = batch;
	if (is_read && search.stores)
		answer = store(&search);
	else if (is_read)
		write_found(&search);
	arena_deinit(&search.memory);
	buffer_deinit(&search.matches);
	return answer;
}

enum answer
resp_run_geosearch(struct resp_call *call)
{
	return run(call, FORM_SEARCH);
}

enum answer
resp_run_georadius(struct resp_call *call)
{
	return run(call, FORM_RADIUS);
}

enum answer
resp_run_georadiusbymember(struct resp_call *call)
{
	return run(call, FORM_RADIUS_BY_MEMBER);
}

/*
 * test_resp_geo - places in sorted sets.
 *
 * The replies here are those of Redis 7.0.15.
 */
#include "tests/support/memory/resp_rows.h"
#include "tests/support/suite.h"

#define RUN_ROWS(rows) resp_rows_run(rows, SUITE_COUNT(rows))

static void
places_are_members(void)
{
	static const struct resp_row rows[] = {
	    {"geoadd g 13.361389 38.115556 Palermo 15.087269 37.502669 Catania",
		":2\r\n"},
	    {"geoadd g nx 13.361389 38.115556 Palermo 12.758489 38.788135 "
	     "edge1 17.241510 38.788135 edge2",
		":2\r\n"},
	    {"geoadd g xx ch 13.5 38 Palermo 1 1 no", ":1\r\n"},
	    {"geoadd g nx xx 1 1 a", "-ERR syntax error\r\n"},
	    {"geoadd g 1 1",
		"-ERR wrong number of arguments for 'geoadd' command\r\n"},
	    {"geoadd g 1 1 a 2", "-ERR syntax error\r\n"},
	    {"geoadd g x 1 a", "-ERR value is not a valid float\r\n"},
	    {"geoadd g 181 1 a",
		"-ERR invalid longitude,latitude pair 181.000000,1.000000\r\n"},
	    {"geoadd g 1 86 a",
		"-ERR invalid longitude,latitude pair 1.000000,86.000000\r\n"},
	    {"geoadd g nx ch ch", "-ERR syntax error\r\n"},
	    {"geodist g Palermo Catania", "$11\r\n150148.5551\r\n"},
	    {"geodist g Palermo Catania km", "$8\r\n150.1486\r\n"},
	    {"geodist g Palermo Catania mi", "$7\r\n93.2982\r\n"},
	    {"geodist g Palermo Catania ft", "$11\r\n492613.3699\r\n"},
	    {"geodist g Palermo Catania x",
		"-ERR unsupported unit provided. please use M, KM, FT, MI\r\n"},
	    {"geodist g Palermo Catania km x", "-ERR syntax error\r\n"},
	    {"geodist g Palermo no", "$-1\r\n"},
	    {"geodist none a b", "$-1\r\n"},
	    {"geodist g Palermo Palermo", "$6\r\n0.0000\r\n"},
	    {"geohash g Palermo no Catania",
		"*3\r\n$11\r\nsqc85jwqhc0\r\n$-1\r\n$11\r\nsqdtr74hyu0\r\n"},
	    {"geohash none a", "*1\r\n$-1\r\n"},
	    {"geohash g", "*0\r\n"},
	    {"geopos g Palermo no Catania",
		"*3\r\n*2\r\n$20\r\n13.50000053644180298\r\n$19\r\n"
		"38.0000009925631943\r\n*-1\r\n*2\r\n$20\r\n"
		"15.08726745843887329\r\n$20\r\n37.50266842333162032\r\n"},
	    {"geopos none a", "*1\r\n*-1\r\n"},
	    {"zrange g 0 -1 withscores",
		"*8\r\n$7\r\nPalermo\r\n$16\r\n3479097324432493\r\n$5\r\n"
		"edge1\r\n$16\r\n3479273021651468\r\n$7\r\nCatania\r\n$16\r\n"
		"3479447370796909\r\n$5\r\nedge2\r\n$16\r\n"
		"3481342659049484\r\n"},
	};

	RUN_ROWS(rows);
}

static const struct resp_row search_rows[] = {
    {"GEOADD g 13.361389 38.115556 Palermo 15.087269 37.502669 Catania "
     "12.758489 38.788135 edge1 17.241510 38.788135 edge2",
	":4\r\n"},
    {"geosearch g fromlonlat 15 37 byradius 200 km asc",
	"*2\r\n$7\r\nCatania\r\n$7\r\nPalermo\r\n"},
    {"geosearch g fromlonlat 15 37 byradius 200 km",
	"*2\r\n$7\r\nPalermo\r\n$7\r\nCatania\r\n"},
    {"geosearch g fromlonlat 15 37 bybox 400 400 km asc withcoord "
     "withdist withhash",
	"*4\r\n*4\r\n$7\r\nCatania\r\n$7\r\n56.4413\r\n"
	":3479447370796909\r\n*2\r\n$20\r\n15.08726745843887329\r\n"
	"$20\r\n37.50266842333162032\r\n*4\r\n$7\r\nPalermo\r\n$8\r\n"
	"190.4424\r\n:3479099956230698\r\n*2\r\n$20\r\n"
	"13.36138933897018433\r\n$20\r\n38.11555639549629859\r\n"
	"*4\r\n$5\r\nedge2\r\n$8\r\n279.7403\r\n:3481342659049484\r\n"
	"*2\r\n$20\r\n17.24151045083999634\r\n$20\r\n"
	"38.78813451624225195\r\n*4\r\n$5\r\nedge1\r\n$8\r\n"
	"279.7405\r\n:3479273021651468\r\n*2\r\n$19\r\n"
	"12.7584877610206604\r\n$20\r\n38.78813451624225195\r\n"},
    {"geosearch g fromlonlat 15 37 bybox 400 400 km desc",
	"*4\r\n$5\r\nedge1\r\n$5\r\nedge2\r\n$7\r\nPalermo\r\n$7\r\n"
	"Catania\r\n"},
    {"geosearch g frommember Palermo byradius 200 km asc withdist",
	"*3\r\n*2\r\n$7\r\nPalermo\r\n$6\r\n0.0000\r\n*2\r\n$5\r\n"
	"edge1\r\n$7\r\n91.4007\r\n*2\r\n$7\r\nCatania\r\n$8\r\n"
	"166.2742\r\n"},
    {"geosearch g frommember no byradius 200 km",
	"-ERR could not decode requested zset member\r\n"},
    {"geosearch g fromlonlat 15 37 byradius 200 km count 1",
	"*1\r\n$7\r\nCatania\r\n"},
    {"geosearch g fromlonlat 15 37 byradius 200 km count 1 any",
	"*1\r\n$7\r\nPalermo\r\n"},
    {"geosearch g fromlonlat 15 37 byradius 200 km any",
	"-ERR the ANY argument requires COUNT argument\r\n"},
    {"geosearch g fromlonlat 15 37 byradius 200 km count 0",
	"-ERR COUNT must be > 0\r\n"},
    {"geosearch g fromlonlat 15 37 byradius 200 km count x",
	"-ERR value is not an integer or out of range\r\n"},
    {"geosearch g fromlonlat 15 37 byradius x km",
	"-ERR need numeric radius\r\n"},
    {"geosearch g fromlonlat 15 37 byradius -1 km",
	"-ERR radius cannot be negative\r\n"},
    {"geosearch g fromlonlat 15 37 byradius 1 foo",
	"-ERR unsupported unit provided. please use M, KM, FT, MI\r\n"},
    {"geosearch g fromlonlat 15 37 bybox 1 x km",
	"-ERR need numeric height\r\n"},
    {"geosearch g fromlonlat 15 37 bybox x 1 km",
	"-ERR need numeric width\r\n"},
    {"geosearch g fromlonlat 15 37 bybox -1 1 km",
	"-ERR height or width cannot be negative\r\n"},
    {"geosearch g fromlonlat 15 37 frommember Palermo byradius 1 km",
	"-ERR syntax error\r\n"},
    {"geosearch g frommember Palermo fromlonlat 15 37 byradius 1 km",
	"-ERR syntax error\r\n"},
    {"geosearch g fromlonlat 15 37 byradius 1 km bybox 1 1 km",
	"-ERR syntax error\r\n"},
    {"geosearch g fromlonlat 15 37 bybox 1 1 km byradius 1 km",
	"-ERR syntax error\r\n"},
    {"geosearch g byradius 1 km asc",
	"-ERR wrong number of arguments for 'geosearch' command\r\n"},
    {"geosearch g fromlonlat 15 37 asc",
	"-ERR wrong number of arguments for 'geosearch' command\r\n"},
    {"geosearch g fromlonlat 15 37 asc desc foo", "-ERR syntax error\r\n"},
    {"geosearch g fromlonlat 15 37 byradius 200 km store x",
	"-ERR syntax error\r\n"},
    {"geosearch g fromlonlat 15 37 byradius 200 km storedist",
	"-ERR syntax error\r\n"},
    {"geosearch none fromlonlat 15 37 byradius 200 km", "*0\r\n"},
    {"geosearch none frommember a byradius 200 km", "*0\r\n"},
    {"georadius_ro g 15 37 200 km asc",
	"*2\r\n$7\r\nCatania\r\n$7\r\nPalermo\r\n"},
    {"georadius_ro g 15 37 200 km store x", "-ERR syntax error\r\n"},
    {"georadiusbymember_ro g Palermo 200 km asc",
	"*3\r\n$7\r\nPalermo\r\n$5\r\nedge1\r\n$7\r\nCatania\r\n"},
    {"georadiusbymember_ro g Palermo 200 km store x", "-ERR syntax error\r\n"},
};

static void
members_are_found_by_their_places(void)
{
	RUN_ROWS(search_rows);
}

static void
the_world_is_round(void)
{
	static const struct resp_row rows[] = {
	    {"geoadd h 180 85.05112878 a -180 -85.05112878 b 180 0 c -180 0 d "
	     "0 0 e",
		":5\r\n"},
	    {"geopos h a b c d e",
		"*5\r\n*2\r\n$3\r\n180\r\n$19\r\n85.0511287799999991\r\n"
		"*2\r\n$22\r\n-179.99999731779098511\r\n$21\r\n"
		"-85.05112751263942528\r\n*2\r\n$3\r\n180\r\n$19\r\n"
		"0.00000126736058093\r\n*2\r\n$22\r\n"
		"-179.99999731779098511\r\n$19\r\n0.00000126736058093\r\n"
		"*2\r\n$19\r\n0.00000268220901489\r\n$19\r\n"
		"0.00000126736058093\r\n"},
	    {"geohash h a b c d e",
		"*5\r\n$11\r\nbp05b5048p0\r\n$11\r\n00bh0hbj200\r\n$11\r\n"
		"80000000000\r\n$11\r\n80000000000\r\n$11\r\ns0000000000\r\n"},
	    {"zrange h 0 -1 withscores",
		"*10\r\n$1\r\nb\r\n$1\r\n0\r\n$1\r\nd\r\n$16\r\n"
		"1125899906842624\r\n$1\r\ne\r\n$16\r\n3377699720527872\r\n"
		"$1\r\nc\r\n$17\r\n10133099161583616\r\n$1\r\na\r\n$17\r\n"
		"13510798882111488\r\n"},
	    {"geosearch h fromlonlat 180 0 byradius 100 km",
		"*1\r\n$1\r\nc\r\n"},
	    {"geosearch h fromlonlat 179.99 0 byradius 100 km",
		"*1\r\n$1\r\nd\r\n"},
	};

	RUN_ROWS(rows);
}

static void
scores_beyond_64_bits_have_a_position(void)
{
	static const struct resp_row rows[] = {
	    {"zadd z -1 a 1e30 b -inf c", ":3\r\n"},
	    {"geopos z a b c",
		"*3\r\n*2\r\n$3\r\n180\r\n$19\r\n85.0511287799999991\r\n"
		"*2\r\n$22\r\n-179.99999731779098511\r\n"
		"$21\r\n-85.05112751263942528\r\n"
		"*2\r\n$3\r\n180\r\n$21\r\n-85.05112751263942528\r\n"},
	};

	RUN_ROWS(rows);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(places_are_members),
	    SUITE_CASE(members_are_found_by_their_places),
	    SUITE_CASE(the_world_is_round),
	    SUITE_CASE(scores_beyond_64_bits_have_a_position),
	};

	return suite_run("resp_geo", cases, SUITE_COUNT(cases), argc, argv);
}

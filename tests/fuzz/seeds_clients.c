#include <string.h>

#include "common/codec/append.h"
#include "common/protocols/access/user.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_event.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"
#include "tests/fuzz/seeds.h"

static void
seed_request(const struct frame_request *request)
{
	struct buffer bytes = {0};

	frame_request_encode(&bytes, request);
	seed_write("frame_request", buffer_slice(&bytes));
	buffer_deinit(&bytes);
}

static void
seed_requests(void)
{
	static const uint8_t opcodes[] = {FRAME_OPCODE_PING, FRAME_OPCODE_INFO,
	    FRAME_OPCODE_GET, FRAME_OPCODE_STAT, FRAME_OPCODE_SCAN,
	    FRAME_OPCODE_PUT, FRAME_OPCODE_DELETE, FRAME_OPCODE_INCREMENT,
	    FRAME_OPCODE_EXPIRE, FRAME_OPCODE_PERSIST,
	    FRAME_OPCODE_DELETE_RANGE, FRAME_OPCODE_AUTH, FRAME_OPCODE_WATCH,
	    FRAME_OPCODE_LIST, FRAME_OPCODE_LOG_DELETION};
	struct frame_request request = {.id = 5,
	    .ttl_ms = 60000,
	    .sequence = 12,
	    .delta = -3,
	    .key = slice_of("key", 3),
	    .value = slice_of("value", 5),
	    .start = slice_of("a", 1),
	    .end = slice_of("b", 1)};
	struct buffer keys = {0};
	struct buffer commands = {0};

	for (size_t i = 0; i < sizeof(opcodes); i++) {
		request.opcode = (enum frame_opcode)opcodes[i];
		seed_request(&request);
		frame_list_add_key(&keys, slice_of(opcodes + i, 1));
		if (frame_opcode_is_write(opcodes[i]))
			frame_list_add_command(&commands, &request);
	}
	request.opcode = FRAME_OPCODE_MULTI_GET;
	request.list = buffer_slice(&keys);
	request.count = sizeof(opcodes);
	seed_request(&request);
	request.opcode = FRAME_OPCODE_BATCH;
	request.list = buffer_slice(&commands);
	request.count = 6;
	seed_request(&request);
	buffer_deinit(&keys);
	buffer_deinit(&commands);
}

static void
seed_lists(struct buffer *out)
{
	struct frame_entry entry = {.key = slice_of("k", 1),
	    .value = slice_of("v", 1),
	    .sequence = 7,
	    .state = FRAME_KEY_FOUND};
	struct frame_result result = {.affected = true,
	    .has_old = true,
	    .has_number = true,
	    .old = slice_of("old", 3),
	    .number = -1};
	struct frame_event event = {.kind = FRAME_EVENT_PUT,
	    .has_value = true,
	    .place = slice_of("00c0ffee00c0ffee-7", 18),
	    .cause = slice_of("set", 3),
	    .key = slice_of("key", 3),
	    .value = slice_of("value", 5)};
	struct frame_reply_list list;

	frame_reply_list_begin(&list, out, FRAME_OPCODE_INFO, 1);
	frame_reply_list_add_pair(&list, "version", slice_of("1", 1));
	frame_reply_list_end(&list);
	frame_reply_list_begin(&list, out, FRAME_OPCODE_MULTI_GET, 2);
	frame_reply_list_add_value(&list, &entry);
	entry.state = FRAME_KEY_ABSENT;
	frame_reply_list_add_value(&list, &entry);
	frame_reply_list_end(&list);
	frame_reply_list_begin(&list, out, FRAME_OPCODE_SCAN, 3);
	frame_reply_list_add_entry(&list, &entry);
	frame_reply_list_end_scan(&list, true, slice_of("next", 4));
	frame_reply_list_begin(&list, out, FRAME_OPCODE_BATCH, 4);
	frame_reply_list_add_result(&list, &result);
	frame_reply_list_end(&list);
	frame_reply_list_begin(&list, out, FRAME_OPCODE_WATCH, 4);
	frame_reply_list_add_event(&list, &event);
	event.kind = FRAME_EVENT_PLACE;
	frame_reply_list_add_event(&list, &event);
	frame_reply_list_end(&list);
	frame_reply_result(out, FRAME_OPCODE_PUT, 5, &result);
	frame_reply_get(out, 6, &entry);
	frame_reply_stat(out, 7, &entry);
}

static void
seed_replies(void)
{
	struct frame_failure failure = {.status = FRAME_STATUS_INVALID,
	    .outcome = FRAME_OUTCOME_UNKNOWN,
	    .retry_after_ms = 100,
	    .text = slice_of("why", 3)};
	struct buffer bytes = {0};

	frame_reply_ping(&bytes, 1, slice_of("echo", 4));
	seed_write("frame_reply", buffer_slice(&bytes));
	buffer_clear(&bytes, SIZE_MAX);
	frame_reply_failure(&bytes, FRAME_OPCODE_PUT, 2, &failure);
	seed_write("frame_reply", buffer_slice(&bytes));
	buffer_clear(&bytes, SIZE_MAX);
	seed_lists(&bytes);
	seed_write("frame_reply", buffer_slice(&bytes));
	buffer_deinit(&bytes);
}

/* The first byte of each is the size of the pieces. */
static void
seed_redis(void)
{
	static const char *const texts[] = {
	    "\x07*1\r\n$4\r\nPING\r\n",
	    ("\x03*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$5\r\nv\r\n12\r\n"
	     "*2\r\n$3\r\nGET\r\n$1\r\nk\r\n"),
	    "\x01PING\r\nset key \"a \\x41\\n\" 'b\\''\r\nget key\r\n",
	    "\x05*0\r\n*-1\r\n*1\r\n$0\r\n\r\n",
	    "\x0a*2\r\n$6000\r\n",
	    "\x02*1\r\n$-1\r\n",
	    "\x02*01\r\n$04\r\nPING\r\n",
	    "\x02set \"open\r\n",
	};

	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
		seed_write_text("resp", texts[i]);
}

static void
seed_http(void)
{
	static const char *const requests[] = {
	    "\x09GET /key HTTP/1.1\r\nHost: a\r\n\r\n",
	    "\x01PUT /k HTTP/1.1\r\nHost: a\r\nContent-Length: 15\r\n"
	    "Content-Type: application/json\r\n\r\n{\"value\":\"abc\"}"
	    "DELETE /k HTTP/1.0\r\nIf-Match: \"12\"\r\n\r\n",
	    "\x11PUT /k HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n"
	    "Expect: 100-continue\r\n\r\n3\r\nabc\r\n0\r\n\r\nGET / HTTP/1.1"
	    "\r\n\r\n",
	    "\x05POST /-/batch HTTP/1.1\r\nHost: a\r\nConnection: close\r\n"
	    "Content-Length: 13\r\n\r\n{\"get\":[\"a\"]}",
	    "\x0aHEAD /%41?a=1+2&b HTTP/1.1\r\nHost: a\r\nAccept: "
	    "*/*\r\nOrigin: x\r\n"
	    "If-None-Match: W/\"1\", *\r\n\r\n",
	    "\x0aGET /k HTTP/2.0\r\n a: b\r\n\r\n",
	    "\x0aPUT /k HTTP/1.1\r\nHost: a\r\nContent-Length: "
	    "999999\r\n\r\nxxx",
	};
	static const char *const targets[] = {"/key", "/%41%00+%zz",
	    "/-/kv/a%2Fb?ttl=5", "/-/keys?prefix=a&limit=10", "/-/batch",
	    "/-/openapi.json", "/", "*", "http://h/x", "/a?b=c&d=%41+e&&f",
	    "/%41?field=%42+c&db=1&ttl=%35"};
	static const char *const pages[] = {"key=a&cursor=0401&reverse=true",
	    "key=%ff&group=&position=3", "key=s&id=1-2&cut=9&contains=x",
	    "match=a*&limit=7", "\x02\x01", "\x03\x01_a_score_member",
	    "\x04\x01_origin_version_", "\x05\x01\x01_a_stream_id___"};
	static const char *const chunks[] = {
	    "\x01"
	    "5\r\nhello\r\n0\r\n\r\nrest",
	    "\x04"
	    "A;x=y\r\n0123456789\r\n0\r\nTrailer: z\r\n\r\n",
	    "\x02"
	    "0fffffffffffffff\r\n",
	};

	for (size_t i = 0; i < sizeof(requests) / sizeof(requests[0]); i++)
		seed_write_text("http_assembler", requests[i]);
	for (size_t i = 0; i < sizeof(targets) / sizeof(targets[0]); i++)
		seed_write_text("http_target", targets[i]);
	for (size_t i = 0; i < sizeof(pages) / sizeof(pages[0]); i++)
		seed_write_text("http_page", pages[i]);
	for (size_t i = 0; i < sizeof(chunks) / sizeof(chunks[0]); i++)
		seed_write_text("http_chunks", chunks[i]);
}

static void
seed_bodies(void)
{
	static const char *const bodies[] = {
	    "{\"value\":\"abc\",\"ttl\":3600}",
	    "{ \"ttl\" : 0.5 , \"value\" : \"\" }",
	    "{\"value_b64\":\"YQ==\",\"ttl\":null}",
	    "{\"value\":\"\\u00e9\\ud83d\\ude00\\n\"}",
	    "{\"hash\":{\"a\":\"1\",\"b\":-2.5,\"c\":true},\"ttl\":3600}",
	    "{\"hash_b64\":{\"/w==\":\"AQ==\"}}",
	    "{\"set\":[\"a\",1]}",
	    "{\"set_b64\":[\"/w==\"]}",
	    "{\"get\":[\"a\",{\"key\":\"b\"},{\"key_b64\":\"Yw==\"}]}",
	    ("{\"write\":[{\"op\":\"put\",\"key\":\"a\",\"hash\":{\"b\":\"1\"}}"
	     ","
	     "{\"op\":\"put\",\"key\":\"a\",\"field\":\"b\",\"value\":\"2\"},"
	     "{\"op\":\"delete\",\"key\":\"a\",\"field_b64\":\"Yg==\"},"
	     "{\"key\":\"c\",\"set\":[\"d\"],\"etag\":\"7\"}]}"),
	    ("{\"write\":[{\"op\":\"put\",\"key_b64\":\"YQ==\",\"value_b64\":"
	     "\"Yg==\",\"ttl\":0.5,\"if_none_match\":\"*\"},"
	     "{\"op\":\"delete\",\"key\":\"b\",\"if_match\":\"17\"},"
	     "{\"op\":\"increment\",\"key\":\"n\",\"delta\":-5},"
	     "{\"op\":\"expire\",\"key\":\"c\",\"ttl\":60,\"if_match\":\"*\"},"
	     "{\"op\":\"persist\",\"key\":\"c\"}]}"),
	    ("{\"op\":\"remove\",\"key\":\"a\",\"type\":\"list\","
	     "\"old\":{\"ref\":\"010002030405000000\"}}"),
	    ("{\"op\":\"replace\",\"key\":\"a\",\"type\":\"zset\",\"old\":{"
	     "\"member\":\"b\"},\"new\":{\"member\":\"c\",\"score\":\"inf\"}}"),
	    ("{\"op\":\"add\",\"key\":\"a\",\"type\":\"stream\",\"new\":{"
	     "\"id\":\"1-0\",\"fields\":[{\"field\":\"b\",\"value\":\"\"}]}}"),
	    ("{\"op\":\"claim\",\"key\":\"a\",\"type\":\"stream\",\"group\":"
	     "\"g\",\"old\":{\"id\":\"1-0\",\"consumer\":\"b\",\"deliveries\":"
	     "1},\"new\":{\"consumer\":\"c\"}}"),
	    "\"12\"",
	    "W/\"12\", \"13\" , *",
	};

	for (size_t i = 0; i < sizeof(bodies) / sizeof(bodies[0]); i++)
		seed_write_text("http_body", bodies[i]);
}

static void
seed_commands(void)
{
	static const char *const inputs[] = {
	    "[\"SET\", \"k\", \"\\u00e9\\ud83d\\ude00\\n\", -1.5e+3, true]",
	    "[[\"GET\", {\"b64\": \"/w==\"}], [\"PING\"]]",
	    "*4\r\n:1\r\n*2\r\n$1\r\n\xff\r\n$-1\r\n*0\r\n-ERR no\r\n",
	};

	for (size_t i = 0; i < sizeof(inputs) / sizeof(inputs[0]); i++)
		seed_write_text("command_body", inputs[i]);
}

static void
seed_users(void)
{
	static const char rules[] =
	    "on\nnopass\n~a*\n%R~b*\n%W~c\ndb:3\n+@all\n-@write\n+get\n"
	    "resetkeys\n!1a2b3c4d\n#"
	    "30c952fab122c3f9759f02a6d95c3758b246b4fee239"
	    "957b2d4fee46e26170c4@1800000000\n~*\n";
	struct user *user = user_create();
	struct buffer bytes = {0};
	const char *line = rules;
	struct error err;

	seed_write_text("user", rules);
	for (size_t size = strcspn(line, "\n"); line[0] != '\0';
	     line += size + 1, size = strcspn(line, "\n"))
		(void)!user_apply(user, slice_of(line, size), &err);
	user_encode(user, &bytes);
	seed_write("user", buffer_slice(&bytes));
	buffer_deinit(&bytes);
	user_close(user);
}

/* JSON, MessagePack, and a format with its bytes. */
static void
seed_lua(void)
{
	struct buffer bytes = {0};

	seed_write_text("lua", "{\"a\":[1,-2.5e3,null],\"\\u20ac\":\"\\n\"}");
	seed_write_text("lua", "\x93\x01\xa1x\x81\xa1y\xcb@\t!\xfbTD-\x18");
	seed_append_bytes(&bytes, 255, slice_of_string("<!4bic2>Hsbc0!1d"));
	buffer_append(&bytes, "\1..\0\2\0\0\0ab\1\2text\0\3abc01234567", 29);
	seed_write("lua", buffer_slice(&bytes));
	buffer_deinit(&bytes);
}

void
seeds_clients(void)
{
	seed_requests();
	seed_replies();
	seed_redis();
	seed_http();
	seed_bodies();
	seed_commands();
	seed_users();
	seed_lua();
}

#include <stdio.h>

#include "common/base/check.h"
#include "common/os/file.h"
#include "tests/support/golden.h"
#include "tests/fuzz/seeds.h"

static void
seed_yaml(void)
{
	static const char *const texts[] = {
	    "data_dir: /var/lib/kv\nhttp:\n  address: \":0\"\n",
	    "memory: {max_mem_size: 512KiB, cache_size: 1.5GiB}\n",
	    "journal:\n  sync: never\n  sync_interval: 1m30s\n",
	    "node_id: 'it''s'\n",
	    "node_id: \"a\\n\\x41\\u00e9\"\n# comment\n",
	    "a: &x 1\nb: *x\n",
	    "--- {}\n...\n--- {}\n",
	    "? [x]\n: y\n",
	    "storage:\n  compression: |\n    lz4\n",
	};

	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
		seed_write_text("yaml", texts[i]);
}

static void
seed_text(void)
{
	static const char *const texts[] = {"10MB", "1.5GiB", "512KiB", "100",
	    "1m30s", "1.5s", "500ms", ":8080", "[::1]:0", "name:80", "off",
	    "127.0.0.1:65535", "-9223372036854775808", "9223372036854775807",
	    "0", "3600", "0.5", "0.001", "AAEC/w==", "YWI=", "\x80\x01",
	    "\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01", "\x05*a?b*xaybz",
	    "\x06[^a-c]\\d", "\x04h[a-z]ello",
	    "\xc3\xa9\xe2\x82\xac\xf0\x9f\x98\x80\"\\\n", "\xed\xa0\x80"};

	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
		seed_write_text("text", texts[i]);
}

static void
seed_dumps(void)
{
	seed_write_text("import_dump",
	    "\x05{\"header\":{\"cluster_id\":1},\"kvs\":[{\"key\":\"YQ==\","
	    "\"version\":1,\"value\":\"MQ==\"},{\"key\":\"Yg==\","
	    "\"lease\":7}],\"more\":true,\"count\":\"3\"}\n");
	seed_write_text("import_dump",
	    "\x0f[\n{\"key\": \"\\u003ca\", \"flags\": 42, \"value\": \"\"},"
	    "{\"Key\":\"b\",\"Value\":null,\"Session\":\"s\","
	    "\"namespace\":\"n\"}]");
}

/* Each begins with the size of the pieces in which it comes. */
static void
seed_imports(void)
{
	static const char *const json[] = {
	    "\x05{\"key\":\"a\",\"value\":\"1\",\"deadline_ms\":null}\n"
	    "{\"db\":3,\"key_b64\":\"AAE=\",\"value_b64\":\"/w==\","
	    "\"sequence\":7,\"deadline_ms\":1900000000000}\n",
	    "\x3f[{\"key\": \"\\u00e9\\ud83d\\ude00\", \"value\": 5, "
	    "\"ttl\": 1.5},\r\n {\"key\":\"b\",\"value\":\"\\n\",}]",
	    "\x01{\"a\": \"1\", \"b\": true, \"c\": null, \"d\": [1]}",
	    "\x07{\"key\":\"a\",\"ttl_ms\":500}\n{\"kye\":1,\"value\":2}\n"
	    "no JSON\n{}",
	    "\x1f{\"key\":\"a\",\"hash\":{\"b\":1,\"c\":\"x\"},\"ttl\":60}\n"
	    "{\"key\":\"d\",\"set_b64\":[\"/w==\"]}\n",
	    "\x0f{\"key\":\"l\",\"list\":[\"a\",1],\"db\":2}\n"
	    "{\"key\":\"z\",\"zset\":[{\"member\":\"a\",\"score\":-1.5},"
	    "{\"member\":\"b\",\"score\":\"inf\"}]}\n"
	    "{\"key\":\"h\",\"hash_b64\":{\"/w==\":\"AAE=\"}}\n",
	    "\x0f{\"key\":\"s\",\"stream\":[{\"id\":\"5-1\",\"fields\":"
	    "{\"f\":\"v\"}},{\"id\":\"7-4\",\"fields\":{\"g\":\"1\"}}],"
	    "\"stream_state\":{\"last_id\":\"7-4\",\"deleted_id\":\"6-1\","
	    "\"added\":3}}\n",
	    "\x0f{\"library\":\"a\",\"value\":\"#!lua name=a\\n\"}\n"
	    "{\"library\":\"b\",\"value\":\"\",\"ttl\":1}\n",
	};
	static const char *const csv[] = {
	    "\x05key,value,ttl,deadline,db\r\na,\"1, \"\"2\"\"\",90,,\r\n"
	    "b,,never,2036-12-21T10:00:05Z,3\r\n",
	    "\x3fsep=;\nA title\n\nKey ; Value;deadline_ms\n a ; "
	    "\"x\ny\" ;1900000000000.0\n;;\n",
	    "\x01key\tvalue\na\t1\t\nb\n\"c\"d\t2\n",
	    "\x0f"
	    "db|key_b64|value_b64|ttl_ms\n3|AAE=|/w==|500\n",
	};
	static const char *const commands[] = {
	    "\x05*3\r\n$3\r\nSET\r\n$1\r\na\r\n$2\r\n1\n\r\n"
	    "*2\r\n$6\r\nSELECT\r\n$1\r\n3\r\n",
	    "\x3fSET a \"x\\xff y\" EX 90 NX\nmset a 1 b 2 c 3\r\n"
	    "del a b\nexpire c -1 gt\nSETEX a 5 b\nPEXPIREAT b 1\n",
	    "\x01INCR a\nHSET a b c\nset a\nset a \"b\nselect 300\n",
	    "\x0fHSET h a 1 b 2\nSADD s a b\nZADD z 1.5 a -inf b\n"
	    "RPUSH l a\nRPUSH l b\nPEXPIREAT l 1900000000000\nSET a 1\n",
	    "\x0fXADD x 5-1 f v\nXADD x 7-4 g 1 h 2\n"
	    "XSETID x 7-4 ENTRIESADDED 3 MAXDELETEDID 6-1\nSET a 1\n",
	};

	for (size_t i = 0; i < sizeof(json) / sizeof(json[0]); i++)
		seed_write_text("import_json", json[i]);
	for (size_t i = 0; i < sizeof(csv) / sizeof(csv[0]); i++)
		seed_write_text("import_csv", csv[i]);
	for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++)
		seed_write_text("import_commands", commands[i]);
}

/* All forms of values, each file in pieces of 9 bytes. */
static void
seed_rdb(void)
{
	static const char *const names[] = {"version-1", "version-2",
	    "version-6", "version-8", "version-9", "version-11", "version-12",
	    "version-13", "version-14", "version-80"};

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		struct buffer file = {0};
		char path[64];
		struct error err;

		snprintf(path, sizeof(path), GOLDEN "redis/%s.rdb", names[i]);
		buffer_append_byte(&file, 8);
		CHECK(file_read_whole(file_system_real(), path, 1 << 20, &file,
			  &err) == STATUS_OK);
		seed_write("rdb", buffer_slice(&file));
		buffer_deinit(&file);
	}
}

void
seeds_texts(void)
{
	seed_rdb();
	seed_yaml();
	seed_text();
	seed_imports();
	seed_dumps();
}

#include "kvctl/migrate/formats/import_reader.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/base/buffer.h"
#include "common/os/file.h"
#include "common/os/path.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_request.h"
#include "kvctl/migrate/formats/import_commands.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

#define NOW_MS UINT64_C(1000000000000)

/* A file, and what is found in it: "LINE OPERATION DB:KEY=VALUE@DEADLINE;". */
struct row {
	const char *text;
	const char *found;
};

static void
append_found(struct buffer *out, const struct import_reader *reader,
    enum import_found found, const struct frame_request *request,
    const struct error *err)
{
	buffer_printf(out, "%" PRIu64 " ", import_reader_place(reader).line);
	if (found != IMPORT_ITEM) {
		buffer_printf(out, "%s: %.16s",
		    found == IMPORT_WRONG ? "wrong" : "broken", err->text);
	} else {
		buffer_printf(out,
		    "%s %u:", frame_opcode_name((uint8_t)request->opcode),
		    request->database);
		buffer_append_slice(out, request->key);
		buffer_append_byte(out, '=');
		buffer_append_slice(out, request->value);
		if (request->flags & FRAME_TTL_IS_DEADLINE)
			buffer_printf(out, "@%" PRIu64, request->ttl_ms);
		if (request->flags & ~FRAME_TTL_IS_DEADLINE)
			buffer_printf(out, " %02x",
			    request->flags & ~FRAME_TTL_IS_DEADLINE);
	}
	buffer_append_byte(out, ';');
}

/* "LINE WORD|WORD|;", with " again" for a repeatable one. */
static enum import_found
append_command(struct buffer *out, struct import_reader *reader)
{
	struct import_command command;
	struct error err;
	enum import_found found =
	    import_reader_next_command(reader, &command, &err);

	if (found == IMPORT_WRONG || found == IMPORT_BROKEN)
		append_found(out, reader, found, NULL, &err);
	if (found != IMPORT_ITEM)
		return found;
	buffer_printf(out, "%" PRIu64 " ", import_reader_place(reader).line);
	for (size_t i = 0; i < command.count; i++) {
		buffer_append_slice(out, command.words[i]);
		buffer_append_byte(out, '|');
	}
	buffer_printf(out, "%s;", command.is_repeatable ? " again" : "");
	return found;
}

/* Appends all that is found in a file with these bytes. */
static void
read_file(struct slice bytes, struct buffer *out)
{
	struct scratch scratch;
	char path[PATH_BYTES_MAX];
	struct import_reader *reader;
	enum import_form form = IMPORT_FORM_UNKNOWN;
	enum import_found found = IMPORT_ITEM;
	struct error err;

	scratch_init(&scratch);
	path_join(path, scratch.path, "file");
	ASSERT_OK(file_put(file_system_real(), path, bytes, &err), &err);
	ASSERT_OK(import_reader_open(path,
		      &(struct import_reader_options){.rdb.now_ms = NOW_MS},
		      &reader, &err),
	    &err);
	if (import_reader_detect(reader, &form, &err) != STATUS_OK) {
		append_found(out, reader, IMPORT_BROKEN, NULL, &err);
		found = IMPORT_BROKEN;
	}
	while (found != IMPORT_NOTHING && found != IMPORT_BROKEN) {
		struct frame_request request;

		if (form == IMPORT_FORM_COMMANDS) {
			found = append_command(out, reader);
			continue;
		}
		found = import_reader_next(reader, &request, &err);
		if (found != IMPORT_NOTHING)
			append_found(out, reader, found, &request, &err);
	}
	import_reader_close(reader);
	scratch_deinit(&scratch);
}

static void
check(struct slice bytes, const char *expected)
{
	struct buffer found = {0};
	bool is_right;

	read_file(bytes, &found);
	is_right = slice_equal(buffer_slice(&found), slice_of_string(expected));
	if (!is_right)
		fprintf(stderr, "expected %s\nfound    %.*s\n", expected,
		    (int)buffer_size(&found),
		    (const char *)buffer_slice(&found).data);
	CU_ASSERT(is_right);
	buffer_deinit(&found);
}

static void
check_rows(const struct row *rows, size_t count)
{
	for (size_t i = 0; i < count; i++)
		check(slice_of_string(rows[i].text), rows[i].found);
}

static void
entries_are_read_from_json_however_it_is_saved(void)
{
	static const struct row rows[] = {
	    {"{\"db\":3,\"key\":\"a\",\"value\":\"1\",\"sequence\":7,"
	     "\"deadline_ms\":2000000000000}\n"
	     "\n{\"key_b64\":\"YQ==\",\"value_b64\":\"MQ==\"}",
		"1 put 3:a=1@2000000000000;3 put 0:a=1;"},
	    {"{\"key\":\"a\",\"value\":\"1\",\"ttl_ms\":500}\n"
	     "{\"key\":\"b\",\"value\":\"1\",\"ttl_ms\":null}\n"
	     "{\"key\":\"c\",\"value\":\"1\",\"ttl\":1.5}\n",
		"1 put 0:a=1@1000000000500;2 put 0:b=1;"
		"3 put 0:c=1@1000000001500;"},
	    {"[\n  {\n    \"key\": \"a\",\n    \"value\": \"\\u00e9\\n\"\n  "
	     "},\n"
	     "  {\"key\": \"b\", \"value\": 1.10,}\n]\n",
		"2 put 0:a=\u00e9\n;6 put 0:b=1.10;"},
	    {"{\"user:1\": \"\\ud83d\\ude00\", \"n\": 5,\n \"t\": true}",
		"1 put 0:user:1=\U0001f600;1 put 0:n=5;2 put 0:t=true;"},
	    {"{\"a\\u0041\": \"\t\\t\"}\n", "1 put 0:aA=\t\t;"},
	    {"\ufeff{\"key\":\"a\",\"value\":\"1\",\"deadline_ms\":"
	     "2000000000000.0}\r\n",
		"1 put 0:a=1@2000000000000;"},
	};

	check_rows(rows, SUITE_COUNT(rows));
}

static void
what_is_wrong_in_json_is_named_and_the_rest_read(void)
{
	static const struct row rows[] = {
	    {"{\"key\":\"a\",\"value\":\"1\",\"tll\":5}\n"
	     "{\"key\":\"a\"}\n{\"key\":\"a\",\"value\":null}\n"
	     "{\"key\":\"\",\"value\":\"\"}\n{\"key\":\"a\",\"value\":\"1\n"
	     "{\"key\":\"b\",\"value\":\"2\"}\n",
		"1 wrong: unknown member \";2 wrong: the entry has no;"
		"3 wrong: key and value mu;4 wrong: the key is empty;"
		"5 wrong: a string has no ;6 put 0:b=2;"},
	    {"{\"key\":\"a\",\"value\":\"M\xfcller\"}\n"
	     "{\"key\":\"a\",\"value\":\"\\ud83d\"}\n"
	     "{\"key\":\"a\",\"value\":\"1\",\"kind\":\"put\"}\n",
		"1 wrong: a string is not ;2 wrong: a string has an ;"
		"3 wrong: this is output o;"},
	    {"{\"key\":\"a\",\"value\":\"1\"}\n{\"key\":\"b\",\"val",
		"1 put 0:a=1;2 broken: the file ends in;"},
	    {"[{\"key\":\"a\",\"value\":\"1\"},\n{\"key\":\"b\"",
		"1 put 0:a=1;2 broken: the file ends in;"},
	    {"[{\"key\":\"a\",\"value\":\"1\"},",
		"1 put 0:a=1;1 broken: the file ends be;"},
	    {"{\"entries\": [{\"key\":\"a\"}]}\n",
		"1 wrong: entries is an ar;"},
	    {"{\n  \"a\": 1,\n  \"b\": {\"c\": 1}\n}\n",
		"1 broken: b is an object, ;"},
	};

	check_rows(rows, SUITE_COUNT(rows));
}

/* Taken for keys with their values, each row would overwrite the one before. */
static void
rows_in_json_are_no_keys_with_values(void)
{
	static const struct row rows[] = {
	    {"{\"id\": 1, \"name\": \"a\"}\n{\"id\": 2, \"name\": \"b\"}\n",
		"1 broken: the entry has no;"},
	    {"[{\"id\": 1, \"name\": \"a\"}]", "1 broken: the entry has no;"},
	    {"{\"a\": \"1\"}\n{\"b\": \"2\"}\n", "1 put 0:a=1;2 put 0:b=2;"},
	};

	check_rows(rows, SUITE_COUNT(rows));
}

/* It is taken apart before its end has been seen, which may be wrong. */
static void
keys_with_values_may_be_more_than_memory(void)
{
	static const char *const ends[][2] = {
	    {"}\n{\"key\":\"a\",\"value\":\"1\"}", "80002 put 0:a=1;"},
	    {"]", "80001 broken: invalid JSON: ex;"},
	};

	for (size_t i = 0; i < SUITE_COUNT(ends); i++) {
		struct buffer text = {0};
		struct buffer expected = {0};

		buffer_printf(&text, "{");
		for (unsigned n = 1; n <= 80000; n++) {
			buffer_printf(&text, "\"user:%05u\": %u,\n", n, n);
			buffer_printf(
			    &expected, "%u put 0:user:%05u=%u;", n, n, n);
		}
		buffer_printf(&text, "%s", ends[i][0]);
		buffer_printf(&expected, "%s", ends[i][1]);
		buffer_append_byte(&expected, '\0');
		check(buffer_slice(&text), (const char *)expected.data);
		buffer_deinit(&text);
		buffer_deinit(&expected);
	}
}

static void
what_etcdctl_prints_is_not_taken_as_text(void)
{
	static const struct row rows[] = {
	    {"{\"header\":{\"cluster_id\":1},\"kvs\":[{\"key\":\"Zm9v\","
	     "\"value\":\"YmFy\"}],\"count\":1}",
		"1 put 0:foo=bar;"},
	    {"{\"key\":\"Zm9v\",\"create_revision\":2,\"value\":\"YmFy\"}",
		"1 wrong: this is base64 o;"},
	};

	check_rows(rows, SUITE_COUNT(rows));
}

static void
tables_are_read_as_spreadsheets_save_them(void)
{
	static const struct row rows[] = {
	    {"key,value\na,1\n\"b\",\"x, \"\"y\"\"\nz\"\nc,\n",
		"2 put 0:a=1;3 put 0:b=x, \"y\"\nz;5 put 0:c=;"},
	    {"Key;Value;TTL;DB\r\na;1;90;\r\nb;2;never;3\r\n;;;\r\nc;3;1h;",
		"2 put 0:a=1@1000000090000;3 put 3:b=2;"
		"5 put 0:c=3@1000003600000;"},
	    {"key\tvalue\tdeadline\na\t1\t2036-12-21T10:00:05Z\n",
		"2 put 0:a=1@2113466405000;"},
	    {"sep=;\nCustomers\n\nkey;value\na;1\n", "5 put 0:a=1;"},
	    {"key, value\na, 1\nb, \" 2\"\n", "2 put 0:a=1;3 put 0:b= 2;"},
	};

	check_rows(rows, SUITE_COUNT(rows));
}

static void
what_is_wrong_in_a_table_is_named_and_the_rest_read(void)
{
	static const struct row rows[] = {
	    {"key,value,ttl\na,1,soon\nb\nc,M\xfcller\n\"d\"d,1\ne,1,2,3\n"
	     "f,2\n",
		"2 wrong: time to live: \"s;3 wrong: the line has no ;"
		"4 wrong: the line is not ;5 wrong: unexpected text ;"
		"6 wrong: the line has mor;7 put 0:f=2;"},
	    {"key,value,notes\na,1,x\n", "1 broken: unknown column \";"},
	    {"a,1\nb,2\n", "1 broken: the file is not ;"},
	    {"1,\n2,\n3,\n4,\n5,\n6,\n7,\n8,\n9,\n10,\n11,\n12,\n",
		"1 broken: the file is not ;"},
	    {"key,value\n\"a,1\n", "2 broken: a quoted field h;"},
	};

	check_rows(rows, SUITE_COUNT(rows));
}

static void
commands_are_read_in_both_of_their_forms(void)
{
	static const struct row rows[] = {
	    {"*3\r\n$3\r\nSET\r\n$1\r\na\r\n$3\r\n1\n\xff\r\n"
	     "*2\r\n$6\r\nSELECT\r\n$1\r\n3\r\n"
	     "*2\r\n$3\r\nDEL\r\n$1\r\nb\r\n",
		"1 SET|a|1\n\xff| again;9 SELECT|3|;14 DEL|b| again;"},
	    {"#TS:1797847205\r\n*2\r\n$3\r\nDEL\r\n$1\r\nb\r\n#TS:"
	     "1797847206\r\n"
	     "*2\r\n$3\r\nDEL\r\n$1\r\nc\r\n",
		"2 DEL|b| again;8 DEL|c| again;"},
	    {"# first\nset a 1\n# last", "2 set|a|1| again;"},
	    {"# Customers\nkey,value\na,1\n", "3 put 0:a=1;"},
	    {"SET a 'x y' EX 90 NX\nPING\nINCR a\n\nzadd z incr 1 a\n"
	     "zadd z 1 a\nexpire a 10 GT\nCLIENT REPLY OFF\nQUIT\n",
		"1 SET|a|x y|EX|90|NX|;3 INCR|a|;5 zadd|z|incr|1|a|;"
		"6 zadd|z|1|a| again;7 expire|a|10|GT|;"},
	    {"GET a b\nAUTH x\nMIGRATE a b\nset a \"b\nMSET a\nGO on\n"
	     "set b M\xfcller\nset b \"M\\xfc\"\nselect x\nset c 1\n",
		"1 wrong: GET has the wron;2 wrong: AUTH is not allo;"
		"3 wrong: MIGRATE is not s;4 wrong: Protocol error: ;"
		"5 wrong: MSET has the wro;6 wrong: GO is an unknown;"
		"7 wrong: the line is not ;8 set|b|M\xfc| again;"
		"9 broken: the database mus;"},
	    {"WATCH a\nset a 1\n", "1 broken: WATCH is not all;"},
	    {"PING a\nQUIT\nset a 1\n", "3 broken: set follows a QU;"},
	};

	check_rows(rows, SUITE_COUNT(rows));
}

/* Surrogate pairs straddle the boundaries between reads in every way. */
static void
utf16_of_any_length_is_read(void)
{
	static const char line[] = "a\0,\0=\xd8\0\xde=\xd8\x01\xde,\0\n";
	struct buffer text = {0};
	struct buffer found = {0};
	size_t count = 300000;

	buffer_append(
	    &text, "\xff\xfek\0e\0y\0,\0v\0a\0l\0u\0e\0,\0t\0t\0l\0\n\0", 30);
	for (size_t i = 0; i < count; i++)
		buffer_append(&text, line, sizeof(line));
	read_file(buffer_slice(&text), &found);
	for (size_t i = 0; i < count; i++) {
		char expected[64];
		int size = snprintf(expected, sizeof(expected),
		    "%zu put 0:a=\U0001f600\U0001f601;", i + 2);
		struct slice rest = buffer_slice(&found);

		if (!slice_starts_with(rest, slice_of(expected, (size_t)size)))
			CU_FAIL_FATAL("another entry");
		buffer_consume(&found, (size_t)size);
	}
	CU_ASSERT_EQUAL(buffer_size(&found), 0);
	buffer_deinit(&text);
	buffer_deinit(&found);
}

static void
what_is_packed_is_refused_with_what_unpacks_it(void)
{
	static const struct row rows[] = {
	    {"\x1f\x8b\x08", "1 broken: the file is comp;"},
	    {"PK\x03\x04", "1 broken: the file is a sp;"},
	};

	check_rows(rows, SUITE_COUNT(rows));
	check(SLICE_EMPTY, "");
	check(slice_of_string("\r\n\n"), "");
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(entries_are_read_from_json_however_it_is_saved),
	    SUITE_CASE(what_is_wrong_in_json_is_named_and_the_rest_read),
	    SUITE_CASE(rows_in_json_are_no_keys_with_values),
	    SUITE_CASE(keys_with_values_may_be_more_than_memory),
	    SUITE_CASE(what_etcdctl_prints_is_not_taken_as_text),
	    SUITE_CASE(tables_are_read_as_spreadsheets_save_them),
	    SUITE_CASE(what_is_wrong_in_a_table_is_named_and_the_rest_read),
	    SUITE_CASE(commands_are_read_in_both_of_their_forms),
	    SUITE_CASE(utf16_of_any_length_is_read),
	    SUITE_CASE(what_is_packed_is_refused_with_what_unpacks_it),
	};

	return suite_run(
	    "import_reader", cases, SUITE_COUNT(cases), argc, argv);
}

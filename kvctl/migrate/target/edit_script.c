#include "kvctl/migrate/target/edit_script.h"

#include <stdint.h>
#include <stdio.h>

#include <openssl/sha.h>

#include "common/codec/hex.h"

/* clang-format off */
const char edit_script[] =
    "if #ARGV == 0 then return end "
    "local REPLAYED, DEADLINE, AMBIGUOUS, MISSING = 0, 1, 2, 3 "
    "local MODE_READ, MODE_REPLAY = '0', '2' "
    "local call, try, max, last = redis.call, redis.pcall, math.max, #ARGV - 4 "
    "local name, key = ARGV[1]:upper(), ARGV[2] "
    "local action, state, mode, record = unpack(ARGV, last + 1) "
    "local old = tonumber(call('HGET', record, key)) "
    "state = tonumber(state) "

    "local function note(new) "
    "  if new == REPLAYED and mode == MODE_REPLAY then new = nil end "
    "  if new == old then return end "
    "  if new then call('HSET', record, key, new) "
    "  else call('HDEL', record, key) end "
    "end "

    "local function create() "
    "  if call('EXISTS', key) == 0 then call('JSON.SET', key, '$', '{}') end "
    "end "

    "local function drop() "
    "  if call('TYPE', key).ok == 'ReJSON-RL' then call('DEL', key) end "
    "end "

    "local function replay() "
    /* All sources skip an item of JSON.MSET whose parent is absent. */
    "  local is_item = name == 'JSON.MSET' "
    "  local reply = "
    "    try(is_item and 'JSON.SET' or name, unpack(ARGV, 2, last)) "
    "  if type(reply) == 'table' and reply.err then return MISSING end "
    "  local differs = false "
    "  if name == 'JSON.SET' or name == 'JSON.MERGE' then "
    "    differs = not reply "
    /* Only Redis 8 deletes a document that has become empty. */
    "  elseif name == 'JSON.DEL' or name == 'JSON.FORGET' then "
    "    differs = call('EXISTS', key) == 0 "
    /* Only Valkey clears strings and booleans. */
    "  elseif name == 'JSON.CLEAR' then "
    "    local kind = cjson.encode(try('JSON.TYPE', unpack(ARGV, 2, last))) "
    "    differs = kind:find('string') or kind:find('boolean') "
    /* A server that calculates with doubles rounds such an integer. */
    "  elseif name == 'JSON.NUMINCRBY' or name == 'JSON.NUMMULTBY' then "
    "    differs = tostring(reply):find('^%[?%-?' .. ('%d'):rep(16)) "
    "  end "
    "  return differs and AMBIGUOUS or REPLAYED "
    "end "

    "if action == 'edit' then "
    "  state = max(state, old or REPLAYED) "
    "  local skips = mode == MODE_READ and state == MISSING "
    "  note(skips and MISSING or max(state, replay())) "
    "elseif action == 'replace' then "
    /* Valkey removes the deadline, and Redis keeps it. */
    "  if (old or REPLAYED) > REPLAYED or call('PTTL', key) > 0 then "
    "    state = max(state, DEADLINE) "
    "  end "
    /* NX or XX was true at the source, and may be false here. */
    "  if old then last = math.min(last, 4) end "
    "  note(last > 2 and max(state, replay()) or state) "
    "elseif action == 'note' then "
    "  note(max(state, old or REPLAYED)) "
    "elseif action == 'move' or action == 'copy' then "
    "  local moved = old "
    "  if old then create() end "
    "  if action == 'move' then note(nil) end "
    "  if ARGV[4] ~= '' then call('SELECT', ARGV[4]) end "
    "  key = ARGV[3] "
    "  old = tonumber(call('HGET', record, key)) "
    "  if old then drop() end "
    "  note(moved) "
    "elseif action == 'expire' and old == DEADLINE then "
    "  note(REPLAYED) "
    "elseif action == 'update' and old then "
    "  create() "
    "  note(math.min(old, state)) "
    "elseif action == 'overwrite' and old then "
    "  drop() "
    "  if call('EXISTS', key) == 0 then note(REPLAYED) end "
    "end";
/* clang-format on */

void
edit_script_digest(char out[EDIT_SCRIPT_DIGEST_BYTES + 1])
{
	uint8_t digest[SHA_DIGEST_LENGTH];

	SHA1((const uint8_t *)edit_script, sizeof(edit_script) - 1, digest);
	hex_format(out, digest, sizeof(digest));
}

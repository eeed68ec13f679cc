"""The JSON commands of redis-py: json_redis_py.py PORT PROTOCOL"""

import sys

import redis

PORT, PROTOCOL = map(int, sys.argv[1:])
USER = {"name": "Zoë", "age": 30, "admin": False, "tags": ["a", "b"],
        "pet": {"name": "Rex", "weight": 4.5}, "note": None}


def expect(found, wanted):
    assert found == wanted, "%r instead of %r" % (found, wanted)


def wrapped(reply):
    """In RESP3, Redis puts some replies into a further array."""
    return [reply] if PROTOCOL == 3 else reply


def documents(client):
    json = client.json()
    expect(json.set("user", "$", USER, xx=True), None)
    expect(json.set("user", ".", USER, nx=True), True)
    expect(json.set("user", "$", 1, nx=True), None)
    expect(client.type("user"), "ReJSON-RL")
    expect(list(client.scan_iter(_type="ReJSON-RL")), ["user"])
    expect(json.get("user"), USER)
    expect(json.get("absent"), None)
    expect(json.get("user", "name", no_escape=True), "Zoë")
    expect(json.get("user", "$..name", "$.age"),
           {"$..name": ["Zoë", "Rex"], "$.age": [30]})
    expect(json.get("user", "$[?(@.weight > 4)].name"), ["Rex"])
    expect(json.mget(["user", "absent"], "$.age"), [[30], None])
    expect(json.resp("user", ".tags"), ["[", "a", "b"])
    assert json.debug("MEMORY", "user") > 0
    if hasattr(json, "merge"):  # since redis-py 4.6
        expect(json.mset([("a", "$", {"x": 1}), ("b", "$", [2])]), True)
        expect(json.merge("a", "$", {"x": None, "y": 2}), True)
        expect(json.mget(["a", "b"], "."), [{"y": 2}, [2]])
    try:
        json.get("user", ".absent")
        raise AssertionError("a legacy path without a match must fail")
    except redis.ResponseError as error:
        assert "does not exist" in str(error), error
    expect(json.delete("user"), 1)


def edits(json, root, result):
    """result() turns the reply for one match into that of the command."""
    number = wrapped if root == "." else result
    json.set("user", "$", USER)
    expect(json.type("user", root + "age"), wrapped(result("integer")))
    expect(json.numincrby("user", root + "age", 1), number(31))
    expect(json.nummultby("user", root + "age", 0.5), number(15.5))
    expect(json.toggle("user", root + "admin"), result(True))
    expect(json.strappend("user", "y", root + "pet.name"), result(4))
    expect(json.strlen("user", root + "pet.name"), result(4))
    expect(json.objkeys("user", root + "pet"), result(["name", "weight"]))
    expect(json.objlen("user", root + "pet"), result(2))
    tags = root + "tags"
    expect(json.arrappend("user", tags, "c", 4), result(4))
    expect(json.arrinsert("user", tags, 0, {"z": 1}), result(5))
    expect(json.arrindex("user", tags, "b"), result(2))
    assert json.arrpop("user", tags) in (result(4), result("4"))
    expect(json.arrtrim("user", tags, 0, 1), result(2))
    expect(json.arrlen("user", tags), result(2))
    expect(json.clear("user", root + "pet"), 1)
    expect(json.forget("user", root + "note"), 1)
    expect(json.get("user"), {"name": "Zoë", "age": 15.5, "admin": True,
                              "tags": [{"z": 1}, "a"], "pet": {}})


def pipelines(json):
    for transaction in True, False:
        pipe = json.pipeline(transaction=transaction)
        pipe.set("counter", "$", {"n": 1})
        pipe.numincrby("counter", "$.n", 2)
        pipe.get("counter")
        expect(pipe.execute(), [True, [3], {"n": 3}])


def main():
    options = {"protocol": PROTOCOL} if redis.VERSION >= (5,) else {}
    client = redis.Redis(port=PORT, decode_responses=True, **options)
    documents(client)
    edits(client.json(), "$.", lambda item: [item])
    edits(client.json(), ".", lambda item: item)
    pipelines(client.json())
    print("redis-py %s, RESP%d" % (redis.__version__, PROTOCOL))


main()

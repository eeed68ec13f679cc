"""A client of POST /-/command, which takes and returns what RespClient does."""

import base64
import json
from collections.abc import Sequence
from typing import Any

from support.clients.http_client import HttpClient
from support.clients.resp_client import RespError


def encode_word(word: Any) -> Any:
    if not isinstance(word, bytes):
        return word
    try:
        return word.decode()
    except UnicodeDecodeError:
        return {"b64": base64.b64encode(word).decode()}


def decode_value(value: Any) -> Any:
    if isinstance(value, str):
        return base64.b64decode(value, validate=True)
    if isinstance(value, dict):
        return RespError(value["error"])
    return list(map(decode_value, value)) if isinstance(value, list) else value


def decode_reply(reply: dict) -> Any:
    """An error is returned, not raised."""
    if "error" in reply:
        return RespError(reply["error"])
    return b"OK" if reply["result"] == "OK" else decode_value(reply["result"])


class CommandClient(HttpClient):
    def post(self, body: Any, route: str = "",
             **headers: str) -> tuple[int, Any]:
        """Returns the status and the JSON of the response, as they are."""
        status, _, answer = self.request(
            "POST", "/-/command" + route,
            body if isinstance(body, bytes) else json.dumps(body),
            {name.replace("_", "-"): text for name, text in headers.items()})
        return status, json.loads(answer)

    def ask(self, *words: Any) -> Any:
        return decode_reply(self.post(
            list(map(encode_word, words)), Upstash_Encoding="base64")[1])

    def call(self, *words: Any) -> Any:
        reply = self.ask(*words)
        if isinstance(reply, RespError):
            raise reply
        return reply

    def ask_all(self, route: str, commands: Sequence[Sequence]) -> Any:
        """Returns a list of replies, or the error of the whole request."""
        status, answer = self.post(
            [list(map(encode_word, words)) for words in commands], route,
            Upstash_Encoding="base64")
        return list(map(decode_reply, answer)) if status == 200 \
            else decode_reply(answer)

"""An OpenID provider on loopback, which signs its tokens with RS256."""

import base64
import json
import os
import subprocess
import time
import unittest

from support.preconditions import require_program
from support.s3.loopback import QuietHandler, serve

AUDIENCE = "kvstore-test"


def encode(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


class Handler(QuietHandler):
    def do_GET(self) -> None:
        provider = self.server.mock
        self.send(200, json.dumps(
            {"keys": [provider.public_key]} if self.path == "/keys" else
            {"issuer": provider.url, "jwks_uri": provider.url + "/keys",
             "id_token_signing_alg_values_supported": ["RS256"]}).encode())


class OpenIdProvider:
    """Keeps its key in `directory`."""

    def __init__(self, test: unittest.TestCase, directory: str) -> None:
        require_program("openssl")
        self.key = os.path.join(directory, "openid.key")
        self.openssl("genrsa", "-out", self.key, "2048")
        modulus = self.openssl("rsa", "-in", self.key, "-noout", "-modulus")
        self.public_key = {
            "kty": "RSA", "kid": "1", "alg": "RS256", "use": "sig", "e": "AQAB",
            "n": encode(bytes.fromhex(modulus.decode().split("=")[1]))}
        self.url = "http://127.0.0.1:%d" % serve(test, Handler, self)

    def openssl(self, *words: str, text: str = "") -> bytes:
        return subprocess.run(["openssl", *words], input=text.encode(),
                              capture_output=True, check=True).stdout

    def token(self, audience: str, lifetime_s: int) -> str:
        text = ".".join(encode(json.dumps(part).encode()) for part in (
            {"alg": "RS256", "kid": "1", "typ": "JWT"},
            {"iss": self.url, "sub": "shop-0", "aud": audience,
             "exp": int(time.time()) + lifetime_s}))
        return text + "." + encode(
            self.openssl("dgst", "-sha256", "-sign", self.key, text=text))

"""Headless Chromium, for tests of pages: asked by its DevTools protocol over
a pipe, so that no port is opened. It ends with the test that started it.
"""

import base64
import json
import os
import select
import shutil
import subprocess
import tempfile
import time
import urllib.parse

from support.nodes.node import PATIENCE, die_with_parent

PROGRAM = shutil.which("chromium")
FLAGS = ["--headless=new", "--no-sandbox", "--disable-gpu",
         "--disable-dev-shm-usage", "--no-first-run", "--hide-scrollbars",
         "--disable-background-networking", "--remote-debugging-pipe"]


class Browser:
    def __init__(self, add_cleanup):
        self.folder = tempfile.mkdtemp(prefix="kvstore-test-")
        add_cleanup(shutil.rmtree, self.folder, True)
        # It listens at descriptor 3 and answers at 4.
        self.process = subprocess.Popen(
            ["sh", "-c", 'exec "$@" 3<&0 4>&1 </dev/null >/dev/null', "sh",
             PROGRAM, *FLAGS, "--user-data-dir=" + self.folder],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL, preexec_fn=die_with_parent)
        add_cleanup(self.end)
        self.number = 0
        self.bytes = b""
        self.pages = {}

    def end(self):
        if self.process.poll() is None:
            self.ask("Browser.close")
        self.process.wait(PATIENCE)
        self.process.stdin.close()
        self.process.stdout.close()

    def receive(self):
        deadline = time.monotonic() + 3 * PATIENCE
        while b"\0" not in self.bytes:
            left = max(0, deadline - time.monotonic())
            ready, _, _ = select.select([self.process.stdout], [], [], left)
            assert ready, "the browser does not answer"
            part = self.process.stdout.read1()
            assert part, "the browser has ended"
            self.bytes += part
        message, self.bytes = self.bytes.split(b"\0", 1)
        return json.loads(message)

    def ask(self, method, session=None, **parameters):
        """The result; events that come first go to their pages."""
        self.number += 1
        request = {"id": self.number, "method": method, "params": parameters}
        if session is not None:
            request["sessionId"] = session
        self.process.stdin.write(json.dumps(request).encode() + b"\0")
        self.process.stdin.flush()
        while True:
            message = self.receive()
            if message.get("id") == self.number:
                assert "error" not in message, (method, message["error"])
                return message["result"]
            page = self.pages.get(message.get("sessionId"))
            if page is not None and "method" in message:
                page.on_event(message["method"], message["params"])


class Page:
    """An address that is open in a tab of its own."""

    def __init__(self, browser, address, width=1280, height=800,
                 scheme="light"):
        self.browser = browser
        self.errors = []  # that a person sees in the console
        self.hosts = set()  # that something was asked of
        self.target = browser.ask("Target.createTarget",
                                  url="about:blank")["targetId"]
        self.session = browser.ask("Target.attachToTarget", flatten=True,
                                   targetId=self.target)["sessionId"]
        browser.pages[self.session] = self
        for domain in ("Runtime", "Log", "Network", "Page"):
            self.ask(domain + ".enable")
        self.show(width, height, scheme)
        self.ask("Page.navigate", url=address)

    def ask(self, method, **parameters):
        return self.browser.ask(method, self.session, **parameters)

    def on_event(self, method, event):
        if method == "Network.requestWillBeSent":
            address = urllib.parse.urlsplit(event["request"]["url"])
            if address.scheme != "data":
                self.hosts.add(address.netloc)
        elif method == "Runtime.exceptionThrown":
            self.errors.append(event["exceptionDetails"])
        elif method == "Runtime.consoleAPICalled":
            self.errors.append(event["args"])
        elif method == "Log.entryAdded":
            self.errors.append(event["entry"])

    def show(self, width, height, scheme):
        """On a screen of this size, in "light" or "dark"."""
        self.ask("Emulation.setDeviceMetricsOverride", width=width,
                 height=height, deviceScaleFactor=1, mobile=False)
        self.ask("Emulation.setEmulatedMedia", features=[
            {"name": "prefers-color-scheme", "value": scheme}])

    def run(self, script):
        """The value of an expression in the page."""
        answer = self.ask("Runtime.evaluate", expression=script,
                          returnByValue=True, awaitPromise=True)
        assert "exceptionDetails" not in answer, (script, answer)
        return answer["result"].get("value")

    def text(self):
        return self.run("document.body.innerText")

    def close(self):
        self.browser.ask("Target.closeTarget", targetId=self.target)

    def check_layouts(self, name):
        """Checks that the page fits a desktop and a phone, in both colour
        schemes. Saves screenshots in $SCREENSHOTS, if that is set."""
        for width in (390, 1280):
            for scheme in ("dark", "light"):
                self.show(width, 800, scheme)
                needed = self.run("document.documentElement.scrollWidth")
                if "SCREENSHOTS" in os.environ:
                    self.save(os.path.join(os.environ["SCREENSHOTS"],
                                           f"{name}-{width}-{scheme}.png"))
                assert needed <= width, (name, needed, width)

    def save(self, path):
        image = self.ask("Page.captureScreenshot", captureBeyondViewport=True)
        with open(path, "wb") as file:
            file.write(base64.b64decode(image["data"]))

    def is_true(self, script):
        """A script is aborted if the page follows a link while it runs."""
        try:
            return self.run(script)
        except AssertionError as error:
            if "Inspected target navigated" not in str(error):
                raise
            return False

    def wait_for(self, script):
        deadline = time.monotonic() + 2 * PATIENCE
        while not self.is_true(script):
            assert time.monotonic() < deadline, "%s did not come about:\n%s" % (
                script, self.text())
            time.sleep(0.1)

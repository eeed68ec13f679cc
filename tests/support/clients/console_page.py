"""The console in Chromium, and the base of the tests that use it."""

import contextlib
import json
import unittest

from support.clients.browser import Browser, Page
from support.clients.resp_client import RespClient
from support.nodes.node import Node

MARKUP = "<img src=x onerror=alert(1)><b>"
HOLD_REPLY = """{
    const send = fetch;
    window.release = null;
    window.fetch = async (path, options) => {
        if (!path.includes(%s))
            return send(path, options);
        window.fetch = send;
        const reply = await send(path, {...options, signal: null});
        const body = await reply.text();
        return new Promise((resolve, reject) => {
            window.release = () => options.signal?.aborted
                ? reject(options.signal.reason)
                : resolve(Object.assign(new Response(body, reply), {
                    text: async () => body,
                    json: async () => JSON.parse(body)}));
        });
    };
}"""


class Console(Page):
    """Acts on the dialog if one is open, as a user must."""

    def element(self, selector, condition="true"):
        script = ("[...(document.querySelector('dialog') ?? document)"
                  ".querySelectorAll(%s)].findLast((e) => "
                  "e.checkVisibility() && %s)" % (json.dumps(selector),
                                                  condition))
        self.wait_for("!!" + script)
        return script

    def control(self, text, row=None):
        condition = "(e.querySelector('bdi') ?? e).textContent === %s" % (
            json.dumps(text))
        if row is not None:
            condition += " && e.closest('tr')?.innerText.includes(%s)" % (
                json.dumps(row))
        return self.element("a, button", condition)

    def click(self, text, row=None):
        self.run(self.control(text, row) + ".click()")

    def activate(self, text, row=None):
        """Presses Enter on a link or a button."""
        self.run(self.control(text, row) + ".focus()")
        self.press("Enter", 13, "\r")

    def typed(self, name):
        return self.run(self.element(f"[name={name}]") + ".value")

    @contextlib.contextmanager
    def holding_reply(self, route):
        """Holds the reply to the next request for a route. The block ends
        when the page has handled that reply."""
        self.run(HOLD_REPLY % json.dumps(route))
        yield
        self.wait_for("release !== null")
        self.run("release(); new Promise((resolve) => setTimeout(resolve))")

    def fill(self, **fields):
        for name, value in fields.items():
            self.run("""{const e = %s; e.value = %s;
                e.dispatchEvent(new Event("input"));
                e.dispatchEvent(new Event("change"));}""" % (
                self.element(f"[name={name}], #{name}, [aria-label={name}]"),
                json.dumps(value)))

    def submit(self, action, **fields):
        """Returns when the dialog has succeeded."""
        self.element("dialog form, form")
        self.fill(**fields)
        self.click(action)
        self.wait_for("!document.querySelector('dialog')")

    def see(self, text, selector="body"):
        self.wait_for("document.querySelector(%s)?.innerText.includes(%s)" % (
            json.dumps(selector), json.dumps(text)))

    def go(self, fragment):
        self.run("location.hash = " + json.dumps(fragment))

    def press(self, key, code, text=""):
        """Presses a key, as a keyboard does."""
        for kind in ("keyDown", "keyUp"):
            self.ask("Input.dispatchKeyEvent", type=kind, key=key, text=text,
                     windowsVirtualKeyCode=code)

    def enter(self, name, text):
        """Types into a field, and presses Enter."""
        self.run(self.element(f"[name={name}]") + ".select()")
        self.ask("Input.insertText", text=text)
        self.press("Enter", 13, "\r")

    def listed(self):
        return self.run("[...document.querySelectorAll('.keys bdi')]"
                        ".map((e) => e.textContent)")


class ConsoleCase(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.browser = Browser(cls.addClassCleanup)

    def start(self, password=None, settings=""):
        self.node = Node(self, settings).start(
            env=password and {"KVSTORE_PASSWORD": password})
        self.redis = RespClient(self.node.address("tcp"),
                                user=password and ("default", password))
        self.addCleanup(self.redis.close)
        self.host = "%s:%d" % self.node.address("http")
        return self.redis.call

    def open(self, fragment="", path=""):
        self.page = Console(self.browser,
                            f"http://{self.host}{path}/-/#{fragment}")
        self.addCleanup(self.page.close)
        self.page.wait_for("document.querySelector('h1')?.textContent")
        return self.page

    def tearDown(self):
        # The browser logs each response with an error status.
        self.assertEqual([error for error in self.page.errors
                          if "network" not in str(error)], [])
        self.assertEqual(self.page.hosts, {self.host})
        self.node.end_clean()

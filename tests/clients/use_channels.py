"""The pub/sub layer of Django Channels: use_channels.py PORT

A chat between two servers, each with its own layer and connections.
"""

import asyncio
import json
import sys

import redis
from asgiref.sync import async_to_sync
from asgiref.testing import ApplicationCommunicator
from django.conf import settings

PATIENCE_S = 20
URL = "redis://localhost:%s/0" % sys.argv[1]
LAYER = {"BACKEND": "channels_redis.pubsub.RedisPubSubChannelLayer",
         "CONFIG": {"hosts": [URL]}}
settings.configure(CHANNEL_LAYERS={"default": LAYER, "other": LAYER})

from channels.generic.websocket import (  # noqa: E402
    AsyncJsonWebsocketConsumer)
from channels.layers import get_channel_layer  # noqa: E402

store = redis.Redis.from_url(URL)


class Chat(AsyncJsonWebsocketConsumer):
    async def connect(self):
        await self.channel_layer.group_add("lobby", self.channel_name)
        await self.accept()

    async def disconnect(self, code):
        await self.channel_layer.group_discard("lobby", self.channel_name)

    async def receive_json(self, content):
        if "to" in content:
            await self.channel_layer.send(content["to"], {
                "type": "chat.message", "text": content["text"]})
        else:
            await self.channel_layer.group_send("lobby", {
                "type": "chat.message", "text": content["text"],
                "sender": self.channel_name})

    async def chat_message(self, event):
        await self.send_json(event)


class OtherChat(Chat):
    channel_layer_alias = "other"


class Browser:
    def __init__(self, server):
        self.socket = ApplicationCommunicator(
            server.as_asgi(), {"type": "websocket", "path": "/lobby"})

    async def connect(self):
        await self.socket.send_input({"type": "websocket.connect"})
        reply = await self.socket.receive_output(PATIENCE_S)
        assert reply["type"] == "websocket.accept", reply

    async def say(self, **message):
        await self.socket.send_input({"type": "websocket.receive",
                                      "text": json.dumps(message)})

    async def hear(self):
        reply = await self.socket.receive_output(PATIENCE_S)
        return json.loads(reply["text"])

    async def leave(self):
        await self.socket.send_input({"type": "websocket.disconnect",
                                      "code": 1000})
        await self.socket.wait(PATIENCE_S)


async def subscribers(expected):
    """Waits until the group has `expected` servers; a layer does not wait."""
    for _ in range(PATIENCE_S * 100):
        if store.pubsub_numsub("asgi__group__lobby")[0][1] == expected:
            return
        await asyncio.sleep(0.01)
    raise AssertionError(store.pubsub_channels())


async def chat():
    ann, bob, eve = browsers = [Browser(Chat), Browser(OtherChat),
                                Browser(OtherChat)]
    for browser in browsers:
        await browser.connect()
    await subscribers(2)
    await ann.say(text="Grüße")
    heard = [await browser.hear() for browser in browsers]
    assert heard[0]["text"] == "Grüße" and heard == heard[:1] * 3, heard
    # To one alone, who is on the other server.
    await eve.say(text="me")
    eves_name = [await browser.hear() for browser in browsers][0]["sender"]
    await ann.say(text="psst", to=eves_name)
    assert (await eve.hear())["text"] == "psst"

    await eve.leave()
    await bob.leave()
    await subscribers(1)
    for i in range(100):
        await ann.say(text=i)
    assert [(await ann.hear())["text"] for _ in range(100)] == list(range(100))
    # A view or a task, which has no connection yet.
    await asyncio.to_thread(
        async_to_sync(get_channel_layer().group_send), "lobby",
        {"type": "chat.message", "text": "from outside"})
    assert (await ann.hear())["text"] == "from outside"
    assert await bob.socket.receive_nothing()
    await ann.leave()
    await subscribers(0)
    for layer in "default", "other":
        await get_channel_layer(layer).flush()


asyncio.run(chat())

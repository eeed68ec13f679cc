"""Sets a node's configured password, and finds out which passwords work."""

import json
import os

from support.clients.resp_client import RespClient, RespError
from support.nodes.kvctl import kvctl, kvctl_text
from support.nodes.node import PATIENCE, Node


def write_password(node: Node, password: str) -> str:
    """Configures the node's password by a file, and returns its path."""
    path = os.path.join(node.folder, "password")
    with open(path + ".new", "w") as file:
        file.write(password + "\n")
    os.rename(path + ".new", path)
    node.variables.pop("KVSTORE_PASSWORD", None)
    node.variables["KVSTORE_PASSWORD_FILE"] = path
    return path


def restart_with(node: Node, password: str) -> None:
    node.end()
    write_password(node, password)
    node.start()


def reload_with(node: Node, password: str) -> str:
    write_password(node, password)
    return kvctl_text(node, "reload")


def add_password(node: Node, password: str, *rules: str) -> None:
    kvctl_text(node, "user", "set", "default", *rules, "--password-file",
               "/dev/stdin", input=password)


def accepted(target: Node | tuple, *passwords: str,
             user: str = "default") -> list[str]:
    """Returns those of the passwords with which a login succeeds."""
    address = target if isinstance(target, tuple) else target.address("tcp")

    def works(password: str) -> bool:
        try:
            # Hashes run at a low priority, and are slow on a busy machine.
            RespClient(address, 10 * PATIENCE, user=(user, password)).close()
            return True
        except RespError as error:
            assert str(error).startswith("WRONGPASS"), error
            return False

    return list(filter(works, passwords))


def wait_for_state(node: Node, state: str) -> None:
    """Waits for the member `password` of kvctl status."""
    node.wait_for(lambda: json.loads(
        kvctl(node, "status", "-o", "json").stdout).get("password") == state)

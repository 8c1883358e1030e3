"""The Redis port, through redis-py."""

import importlib
from typing import Any

from chaos.drivers.direct import DirectDriver
from chaos.drivers.driver import TIMEOUT, Endpoint, Failure, Fields, Target
from chaos.security import Login


class Redis(DirectDriver):
    name = listener = "redis"
    has_versions = False

    def __init__(self, target: Target):
        super().__init__(target)
        self.library = importlib.import_module("redis")  # optional

    def connect(self, endpoint: Endpoint, login: Login | None) -> Any:
        security = {"ssl": True, "ssl_ca_data": login.ca, "password": login.token} if login else {}
        return self.library.Redis(endpoint.host, endpoint.port, socket_timeout=TIMEOUT, retry=None, **security,
                                  single_connection_client=True, decode_responses=True, encoding_errors="replace")

    def call(self, *words: object) -> Any:
        with self.connected(self.library.RedisError, OSError) as connection:
            try:
                return connection.execute_command(*words)
            except self.library.ResponseError as error:
                name, _, message = str(error).partition(" ")
                if not name.isupper():  # redis-py has removed the prefix ERR
                    name, message = "INVALID", str(error)
                raise Failure(name, message, name == "IN_DOUBT") from error

    def atomic(self, action: str, key: str, request: Fields) -> Fields:
        if action == "get":
            value = self.call("GET", key)
            return {"found": False} if value is None else {"found": True, "value": value}
        if action == "add":
            return {"value": self.call("INCRBY", key, request["addend"])}
        if action == "delete":
            return {"applied": bool(self.call("DELIFEQ", key, request["if_value"]))}
        options = ["NX"] if "if_version" in request else []
        for option, field in (("IFEQ", "if_value"), ("PX", "ttl_ms")):
            options += [option, request[field]] if field in request else []
        return {"applied": bool(self.call("SET", key, request["value"], *options))}

"""Goal: the errors of grpcio have the outcomes that Go gives them. Method: a real server ends each call with the code
that the request names."""
import asyncio
import unittest
from concurrent.futures import ThreadPoolExecutor

import grpc
from muster.outcomes import outcome_of, status_in

JUDGED = {"UNAVAILABLE": ("network_error", None), "DEADLINE_EXCEEDED": ("timeout", None),
          "CANCELLED": ("cancelled", None), "INTERNAL": ("server_error", 500), "UNKNOWN": ("server_error", 500),
          "DATA_LOSS": ("server_error", 500), "NOT_FOUND": ("success", 400), "RESOURCE_EXHAUSTED": ("success", 429)}
DIRECT = [("grpc.enable_http_proxy", 0), ("grpc.max_send_message_length", 100)]


def respond(request, context):
    return context.abort(grpc.StatusCode[request.decode()], "as asked") if request else b"text"


class GrpcTest(unittest.TestCase):
    def setUp(self):
        methods = {"Get": grpc.unary_unary_rpc_method_handler(respond)}
        server = grpc.server(ThreadPoolExecutor(1), [grpc.method_handlers_generic_handler("Orders", methods)])
        self.target = f"127.0.0.1:{server.add_insecure_port('127.0.0.1:0')}"
        server.start()
        self.addCleanup(server.stop, 0)

    def judged(self, request, **codecs):
        with grpc.insecure_channel(self.target, DIRECT) as channel, self.assertRaises(grpc.RpcError) as raised:
            channel.unary_unary("/Orders/Get", **codecs)(request)
        return outcome_of(raised.exception), status_in(raised.exception)

    def test_codes(self):
        self.assertEqual({code: self.judged(code.encode()) for code in JUDGED}, JUDGED)

    def test_the_callers_own_errors_do_not_count_against_the_instance(self):
        with self.assertLogs("grpc"):
            self.assertEqual(self.judged(b"", request_serializer=int), ("caller_error", None))
            self.assertEqual(self.judged(b"", response_deserializer=int), ("success", None))
        self.assertEqual(self.judged(b"x" * 101), ("caller_error", None))

    def test_asyncio(self):
        async def call():
            async with grpc.aio.insecure_channel(self.target, DIRECT) as channel:
                await channel.unary_unary("/Orders/Get")(b"UNAVAILABLE")
        with self.assertRaises(grpc.RpcError) as raised:
            asyncio.run(call())
        self.assertEqual(outcome_of(raised.exception), "network_error")

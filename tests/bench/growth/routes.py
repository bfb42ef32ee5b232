"""The requests of the benchmark. A line has the port, the beginning of the status, the method, the target and the body.

The names with `$` stand for another group of instances each time: see FilledNode.names(). Lines that are joined by
` ; ` are measured together, since the later ones undo the first."""
import re
from pathlib import Path

NATIVE, EUREKA = "/v1/services/$service/instances/n$n", "/eureka/apps/$service/e$n"
REGISTER_NATIVE = f'main 2 PUT {NATIVE} {{"address":"$ip","port":8080,"metadata":{{"number":"$n"}}}}'
REGISTER_EUREKA = "main 2 POST /eureka/apps/$service $eureka"
REGISTER_NACOS = "nacos 2 POST /nacos/v1/ns/instance?$nacos&metadata=$times"
# All hosts of a service have the same id, as by Spring's default.
REGISTER_CONSUL = ('consul 2 PUT /v1/agent/service/register {"Name":"$service","ID":"$service-8080","Port":8080,'
                   '"Check":{"TTL":"2h","Status":"passing"}}')
REGISTRATIONS = [REGISTER_NATIVE, REGISTER_EUREKA, REGISTER_NACOS, REGISTER_CONSUL]
TROUBLES = [f"main 2 PUT {NATIVE}/drain", "consul 2 PUT /v1/agent/check/fail/service:$service-8080"]
ORPHANED_DRAIN = [line.replace("n$n", "gone$n") for line in (REGISTER_NATIVE, TROUBLES[0], f"main 2 DELETE {NATIVE}")]
PAGE, NAME = "pageNo=2&pageSize=20", "serviceName=$service"
BATCH = f"{NAME}&metadata=a%3D1&instances=%5B%7B%22ip%22:%22$ip%22,%22port%22:8080%7D%5D"
CHECKER = f"{NAME}&clusterName=a&checkPort=1&useInstancePort4Check=true&healthChecker=%7B%22type%22:%22NONE%22%7D"
PERSISTENT = f"{NAME}&ip=127.2.0.2&port=1&clusterName=a&ephemeral=false"
HOST = '{"ip":"127.2.0.3","port":80}'
GRPC_NAMES = '"namespace":"public","groupName":"DEFAULT_GROUP","serviceName":"$service"'


def each(beginning, ends):
    return [beginning + end for end in ends.split()]


def together(*lines):
    return " ; ".join(lines)


def nacos_writes(base, partial):
    return [
        f"nacos 2 PUT {base}/instance?$nacos&weight=1&metadata=$times", f"nacos 2 {partial}?$nacos&enabled=true",
        together(*(f"nacos 2 {method} {base}/service?serviceName=empty" for method in ("POST", "PUT", "DELETE"))),
        together(f"nacos 2 DELETE {base}/instance?$nacos", f"nacos 2 POST {base}/instance?$nacos&metadata=$times"),
        together(*(f"nacos 2 {method} {base}/instance/metadata/batch?{BATCH}" for method in ("PUT", "DELETE"))),
        together(f"nacos 2 POST {base}/instance?{PERSISTENT}", f"nacos 2 PUT {base}/cluster?{CHECKER}",
                 f"nacos 2 PUT {base}/health/instance?{PERSISTENT}&healthy=true",
                 f"nacos 2 PUT /nacos/v2/ns/health?{PERSISTENT}&healthy=true",
                 f"nacos 2 DELETE {base}/instance?{PERSISTENT}")]


def grpc_write(kind, action, hosts=f'"instance":{HOST}'):
    return f'grpc 2 {kind} {{{GRPC_NAMES},"type":"{action}",{hosts}}}'


READS = [
    *each("main 2 GET /v1/", """services services?limit=20 services?q=s12.&limit=5 services/$service
        services/$service?meta.number=$n&wait_ms=0 services/$service?status=UP services/$service?meta.number=$n
        services/$service/instances/n$n instances?limit=20 instances?service=$service&limit=8 instances?host=$ip
        instances?id=n$n instances?q=127.1.0.77:8080 instances?health=failing&limit=5
        instances?meta.number=$n instances?address=127.1.0.0/30 instances?service=stray summary whoami
        hosts?limit=20 self-preservation overrides
        overrides?host=$ip node peers diff alerts snapshot events?limit=20 events?id=n$n&limit=1
        watchers?service=beats calls calls?service=beats history?service=$service
        deregistrations?service=$service"""),
    "main 4 DELETE /v1/watch/$n",
    "main 4 GET /v1/services/stray$n", *each("stream 2 GET /v1/watch", "?service=$service ?vip=e$n ?"),
    *each("main 2 GET /eureka/", """apps apps/delta apps/$service apps/$service/e$n instances/e$n vips/$service
        svips/e7 status"""),
    "plain 2 GET /eureka/apps", "main 4 GET /eureka/instances/unknown$n", "main 3 GET /ui",
    *each("main 2 GET ", """/ /healthz /readyz /metrics /openapi.json /actuator/health /actuator/health/liveness
        /actuator/health/readiness /ui/index.html /prometheus/targets /prometheus/targets?service=$service"""),
    *each("consul 2 GET /v1/", """health/service/$service?passing health/service/$service?tag=rare
        health/checks/$service health/state/any health/state/critical health/node/$consul_ip catalog/services
        catalog/services?filter=rare+in+ServiceTags catalog/service/$service catalog/nodes catalog/node/$consul_ip
        catalog/node-services/$consul_ip catalog/datacenters status/leader status/peers agent/service/$service-8080
        agent/services agent/services?filter=Service==%22$service%22 agent/checks agent/health/service/name/$service
        agent/health/service/id/$service-8080 agent/members agent/self health/service/stray-0123456789"""),
    *each("nacos 2 GET /nacos/", f"""v1/ns/instance/list?{NAME} v1/ns/instance/list?{NAME}&clusters=rare
        v1/ns/instance?$nacos v1/ns/instance?{NAME}&ip=$ip&port=8080 v1/ns/instance/statuses?key=$service
        v2/ns/instance/statuses/$service v1/ns/service?{NAME} v1/ns/service/list?{PAGE}
        v1/ns/service/list?pageNo=1&pageSize=100000 v1/ns/service/list?{PAGE}&namespaceId=other
        v1/ns/service/names?expr=s12.shop v1/ns/catalog/instances?{NAME}&{PAGE} v1/ns/catalog/service?{NAME}
        v1/ns/catalog/services?pageNo=1&pageSize=20 v1/ns/operator/metrics v2/ns/ops/metrics
        v3/client/ns/instance/list?{NAME} v3/admin/ns/instance?$nacos v3/admin/ns/instance/list?{NAME}
        v3/admin/ns/service?{NAME} v3/admin/ns/service/list?{PAGE} v3/admin/ns/ops/metrics v1/console/health/liveness
        v1/console/health/readiness v3/admin/core/state/liveness v3/admin/core/state/readiness"""),
    *(f"nacos 2 {method} /nacos/{path}/login" for method in ("GET", "POST")
      for path in ("v1/auth/users", "v1/auth", "v3/auth/user")),
    *(f"nacos 5 {method} /nacos/v1/cs/configs" for method in ("GET", "POST", "DELETE")),
    *(f"nacos 5 {method} /nacos/v3/admin/cs/config" for method in ("GET", "POST", "PUT", "DELETE")),
    "nacos 5 GET /nacos/v3/client/cs/config", "nacos 2 GET /nacos", "nacos 2 GET /nacos/index.html",
    f"grpc 2 ServiceQueryRequest {{{GRPC_NAMES}}}", f'grpc 2 SubscribeServiceRequest {{{GRPC_NAMES},"subscribe":true}}',
    f'grpc 2 ServiceListRequest {{{GRPC_NAMES},"pageNo":1,"pageSize":20}}', "grpc 2 HealthCheckRequest {}",
    "dns 0 A $service.service.muster", "dns 0 SRV $service.service.muster", "dns 0 A $consul_ip.node.consul",
    "dns 0 A rare.$service.service.consul", "dns 3 A unknown$n.service.muster", "dns 3 A unknown$n.node.consul"]

WRITES = [
    *REGISTRATIONS, f"main 2 PUT {NATIVE}/renew", f'main 2 PUT {NATIVE}/status {{"status":"UP"}}',
    'main 2 POST /v1/services/$service/instances {"address":"127.2.0.4","port":80}',
    'main 2 POST /v1/renew {"instances":[{"service":"$service","id":"n$n"}]}',
    together(f"main 2 DELETE {NATIVE}", REGISTER_NATIVE),
    together(f"main 2 PUT {NATIVE}/drain", f"main 2 PUT {NATIVE}/enable", f"main 2 DELETE {NATIVE}/drain"),
    together("main 2 PUT /v1/hosts/drain?address=127.2.0.4", "main 2 DELETE /v1/hosts/drain?address=127.2.0.4"),
    together(f'main 2 PATCH {NATIVE}/metadata {{"a":"1"}}', f"main 2 DELETE {NATIVE}/metadata"),
    together('main 2 PUT /v1/services/$service/split {"shares":{"2.0":5}}', "main 2 GET /v1/services/$service/split",
             "main 2 DELETE /v1/services/$service/split"),
    'main 2 POST /v1/reports {"caller":"c","services":[{"service":"$service","ejected":["n$n"]}]}',
    f"main 2 PUT {NATIVE}/restore",
    "main 4 DELETE /v1/self-preservation/all", "main 4 DELETE /v1/self-preservation/service/$service",
    "main 4 PUT /v1/retired/services/$service", "main 4 PUT /v1/retired/nodes/unknown", "main 2 DELETE /v1/data-wait",
    f"main 2 PUT {EUREKA}", f"main 2 PUT {EUREKA}/metadata?a=1", together(f"main 2 DELETE {EUREKA}", REGISTER_EUREKA),
    together(f"main 2 PUT {EUREKA}/status?value=OUT_OF_SERVICE", f"main 2 DELETE {EUREKA}/status?value=UP"),
    "main 4 PUT /eureka/asg/group/status?value=ENABLED",
    "consul 2 PUT /v1/agent/check/pass/service:$service-8080",
    together(*each("consul 2 PUT /v1/agent/check/", "warn/service:$service-8080 fail/service:$service-8080"),
             'consul 2 PUT /v1/agent/check/update/service:$service-8080 {"Status":"passing"}'),
    together('consul 2 PUT /v1/agent/check/register {"Name":"more","ServiceID":"$service-8080","TTL":"1h"}',
             "consul 2 PUT /v1/agent/check/deregister/more"),
    together("consul 2 PUT /v1/agent/service/deregister/$service-8080", REGISTER_CONSUL),
    together(*each("consul 2 PUT /v1/agent/service/maintenance/$service-8080?enable=", "true false")),
    together(*each("consul 2 PUT /v1/agent/maintenance?enable=", "true false")),
    together('consul 2 PUT /v1/catalog/register {"Node":"db","Address":"127.2.0.5",'
             '"Service":{"Service":"$service","ID":"$service-8080","Port":8080}}',
             'consul 2 PUT /v1/catalog/deregister {"Node":"db"}'),
    "nacos 2 PUT /nacos/v1/ns/instance/beat?$nacos", *nacos_writes("/nacos/v1/ns", "PATCH /nacos/v1/ns/instance"),
    *nacos_writes("/nacos/v3/admin/ns", "PUT /nacos/v3/admin/ns/instance/partial"),
    together(*(f"nacos 2 {method} /nacos/v3/client/ns/instance?$nacos&metadata=$times"
               for method in ("DELETE", "POST"))),
    together(grpc_write("InstanceRequest", "registerInstance"),
             grpc_write("BatchInstanceRequest", "batchRegisterInstance", f'"instances":[{HOST}]'),
             grpc_write("InstanceRequest", "deregisterInstance")),
    together(*(grpc_write("PersistentInstanceRequest", action)
               for action in ("registerInstance", "deregisterInstance")))]

# The first only waits. The second needs a Java server as a peer, and executes the writes above.
LEFT_OUT = {"/nacos/v1/cs/configs/listener", "/eureka/peerreplication/batch"}


def missing_routes():
    """The rows in the tables of the APIs that no line above requests."""
    requested = [" ".join(line.split()[2:4]).partition("?")[0] for row in READS + WRITES for line in row.split(" ; ")]
    for source in sorted((Path(__file__).resolve().parents[3] / "server" / "api").glob("*/*_api.cpp")):
        text = source.read_text()
        rows = [(method, path) for path, method in re.findall(r'\{"(/[^"]*)", Method::([a-z]+)', text)]
        for method, path in rows + re.findall(r'\b(get|put)\("(/[^"]*)"', text):
            pattern = method.upper() + " " + re.sub(r"\{[^}]*\}", "[^/]+", path)
            if path not in LEFT_OUT and not any(re.fullmatch(pattern, line) for line in requested):
                yield f"{method.upper()} {path}"

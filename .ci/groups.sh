# The checks of CI, in groups. .ci/run sources this file.
#
#   group NAME PATHS STEP...
#
# `.ci/run --since COMMIT` runs the group if a file has changed whose path begins with one of the PATHS. A step that
# begins with `&` only computes, so it runs at a low priority while the other steps wait.

# shellcheck shell=bash
# What a plain .ci/run runs. From empty caches, it must take under 40 minutes on a machine where quickstart takes four.
# shellcheck disable=SC2034  # .ci/run reads it
every_commit=(base clients)

group base '' \
  'deploy/quickstart --check' \
  'tests/run all' \
  '& tests/run linters' \
  'tests/run instructions' \
  'tests/run interop starter-unit grpc sync-unit'
group clients '' \
  'tests/run interop clients'

group asan-unit 'proto/ config/ server/ client/cpp/ tests/unit/ tests/net/' \
  '& tests/run build asan:test_programs' \
  'tests/run sanitized net' \
  'tests/run sanitized unit'
group asan-functional 'server/ client/cli/ client/cpp/ tests/functional/' \
  '& tests/run build asan:functional' \
  'tests/run sanitized functional' \
  'tests/run sanitized prometheus'
group asan-sim 'server/core/ server/api/ proto/peer/ tests/sim/ tests/balancing/' \
  '& tests/run sanitized sim'
group asan-sync 'client/sync/ tests/interop/sync/' \
  '& tests/run build asan:muster_sync asan:muster_sync_tests' \
  'tests/run sanitized sync'
group cluster 'server/core/ server/api/ server/net/ server/app/ server/store/ proto/peer/ tests/cluster/' \
  '& tests/run build asan:musterd' \
  '& tests/run sim --seeds 1000' \
  'tests/run cluster'
group tsan 'server/app/ server/net/ client/cpp/' \
  '& tests/run build tsan' \
  'tests/run tsan'
group fuzz 'proto/ config/ server/net/ server/api/access/ server/api/dns/ tests/fuzz/' \
  '& tests/run build fuzz' \
  "tests/run fuzz $((${SEED:-0} > 0 ? 15 : 0))"  # without --seed, the fuzzers only replay their corpus

eureka='proto/eureka/ server/api/eureka/ tests/interop/clients/ tests/interop/drivers tests/interop/scenario'
nacos='proto/nacos/ server/api/nacos/ server/parts/nacos/ server/net/grpc/ tests/interop/nacos/'
group eureka "$eureka server/api/common/client_kind tests/interop/differen tests/interop/eureka-server/
    tests/interop/intended tests/interop/late_reader tests/interop/python_refusals tests/interop/recording
    tests/interop/secure tests/interop/short_delta tests/interop/steeltoe tests/interop/tap tests/interop/transcripts/
    tests/interop/unreliable_proxy tests/interop/repair" \
  'tests/run interop differential late-readers repairs short-deltas python-refusals secure steeltoe'
group eureka-faults "$eureka server/parts/ server/core/health/crash tests/interop/cluster tests/interop/crash
    tests/interop/migration/" \
  'tests/run interop cluster crash java-peer'
group eureka-programs 'tests/interop/programs' \
  'tests/run interop programs'
group native 'proto/v1/ server/api/v1/ client/python/ client/node/ client/go/ tests/interop/install tests/interop/node_hosts/
    tests/interop/proxies tests/interop/python_frameworks/ tests/interop/requests tests/interop/schemathesis/' \
  'tests/run interop schemathesis requests python-frameworks node-hosts proxies install java'
group dns 'proto/dns/ server/api/dns/ server/net/dns/ server/parts/dns/ tests/interop/dns/ docs/guides/finding-by-dns.md docs/reference/dns.md' \
  'tests/run interop dns'
group starter 'client/spring/ tests/interop/spring/' \
  'tests/run interop starter-all'
group nacos "$nacos" \
  'tests/run interop nacos nacos-secure nacos-go-frameworks'
group nacos-frameworks "$nacos" \
  'tests/run interop nacos-frameworks nacos-failover'
consul='proto/consul/ server/api/consul/ server/api/watch/ server/parts/consul/ tests/interop/consul/ docs/reference/consul-api.md'
group consul "$consul" \
  'tests/run interop consul-programs'
group consul-java "$consul" \
  'tests/run interop consul-java'
group consul-spring "$consul docs/guides/proxy.md" \
  'tests/run interop consul-spring'
group cut-off "$eureka $nacos server/core/cluster/send_away server/api/common/cut_off tests/interop/cut_off" \
  'tests/run interop cut-off nacos-cut-off'
group sync-etcd 'client/sync/ tests/interop/sync/' \
  'tests/run interop sync-quick sync-etcd'
group sync-zookeeper 'client/sync/ tests/interop/sync/' \
  'tests/run interop sync-zookeeper'
group sync-consul 'client/sync/ tests/interop/consul/test_import tests/interop/consul/dialogues
    tests/interop/consul/documents tests/interop/consul/catalog_updates' \
  'tests/run interop consul-import consul-dialogues'
group sync-frameworks 'client/sync/ tests/interop/sync/' \
  'tests/run interop sync-frameworks'
group sync-kubernetes 'client/sync/ tests/interop/sync/ tests/helm/control_plane' \
  'tests/run interop sync-kubernetes'
group sync-regions 'client/sync/ tests/interop/sync/' \
  'tests/run interop sync-regions sync-zones'
group browser 'server/console/ deploy/compose/ deploy/image/ tests/console/ tests/demo/' \
  'tests/run demo' \
  'tests/run console'
group night 'server/console/history/ client/cli/history/ server/app/events/ tests/console/night.py' \
  'tests/run night'
group package 'deploy/debian/ deploy/sync/ deploy/package deploy/CMakeLists.txt client/cpp/package/ tests/package/' \
  'tests/run package'
group archive 'deploy/archive/ deploy/package tests/archive/' \
  'tests/run archive'
group helm 'deploy/helm/ tests/helm/' \
  'tests/run helm'
group upgrade 'proto/peer/ proto/model/ server/store/ server/net/peers/ tests/compatibility/' \
  'tests/run upgrade --latest'

# These take long, so they have only the paths whose faults no other group would show.
group memory 'server/app/memory/ server/core/node/memory server/core/values/extensions tests/functional/operation/endless' \
  'env ROUNDS=3000 tests/run functional endless_writes'
group upgrade-all 'server/store/ tests/compatibility/upgrade/' 'tests/run upgrade'
group replacement 'server/parts/eureka_peers/ tests/interop/migration/' 'tests/run interop replacement'
group nacos-restarts 'server/parts/nacos/ tests/interop/nacos/restarts' 'tests/run interop nacos-restarts'
group nacos-moving 'tests/interop/nacos/moving' 'tests/run interop nacos-moving'
group arm64 'deploy/archive/arm64 tests/archive/test_arm64 tests/archive/with-arm64' 'tests/run arm64'
group portable 'CMakeLists.txt client/cpp/CMakeLists.txt deploy/install_by_prefix tests/portable/' 'tests/run portable'
group linters 'tests/linters/new_files tests/linters/tidy_units' '& tests/run linters --all'
group tidy '.clang-tidy tests/linters/deep_tidy' '& tests/run tidy'

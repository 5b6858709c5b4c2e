# shellcheck shell=bash disable=SC2034
# The table of test jobs. The gate, ./dev test, ./dev quick and ./dev long run from it (eng/jobs), and Tenet.Dev.Tests proves that each test is in one job.
#
#   area NAME PATHS...           the jobs below it. ./dev long --changed asks for those that read a changed file below these paths
#   gate NAME BUDGET FIELDS...   a job of the gate and of ./dev test
#   long NAME BUDGET FIELDS...   a job of ./dev long. Its tests have [Trait("Run", "Long")]
#
#   BUDGET     its time on two cores, beside two other jobs. Split a job that needs more than five minutes
#   project=   X for tests/Tenet.X.Tests. Its sources, and those of all that it refers to, are the job's inputs
#   tests=     parts of full names. Without it, the job has the project's tests that no other job of its tier names
#   command=   a command in place of tests
#   needs=     tools from the list below; `native` for the native programs, `native-arm` for those of linux-arm64; `solution` if every project must be built
#   reads=     further inputs, as git's paths. Pages count only if they are named here
#   alone=yes  nothing runs beside it, because it compiles or brings its own load
#   jit=slow   it starts so many programs that it takes minutes without the native ones. ./dev test then skips it
build_budget=150
native_budget=190

# tool NAME FILES...: eng/get-NAME.sh installs it. The files show that it is there, and when it has changed.
etcd_dir=${TENET_ETCD_DIR:-~/.cache/tenet-etcd}
tool compilers     /usr/bin/gcc
tool linters       /usr/bin/shellcheck /usr/bin/pyflakes3
tool etcd          "$etcd_dir" "$etcd_dir"/{sid,trixie,bookworm}/{etcd,etcdctl}
tool clients       /usr/bin/{chromium,curl,nghttp,python3} "${TENET_OTHER_CLIENTS:-$HOME/.cache/tenet-clients}/package-lock.json"
tool client-suites ~/.cache/tenet-client-suites/{go/usr/bin/go,python,package-lock.json} /usr/bin/pytest-3
tool spin          /usr/bin/{spin,gcc}
tool faketime      /usr/share/doc/libfaketime
tool s3            ~/.cache/tenet-s3/bin/weed
tool azurite       ~/.cache/tenet-azurite/node_modules/azurite/package.json
tool field         /usr/bin/{patroni,prometheus} /usr/lib/postgresql ~/.cache/tenet-field/kubernetes/bin/kube-apiserver
tool dns           /usr/sbin/dnsmasq
tool firewall      /usr/sbin/{nft,mkfs.ext4}
tool release-tools /usr/bin/rpmbuild ~/.cache/tenet-release/bin/{helm,actionlint}
tool image-tools   /usr/bin/{buildah,bwrap} ~/.cache/tenet-images/{complete,fips.so,kubeadm/bin/kubeadm}
tool node          ~/.cache/tenet-node/{kube/bin/kubelet,debian/usr/bin/containerd}
tool arm           /usr/bin/{aarch64-linux-gnu-gcc,qemu-aarch64} ~/.cache/tenet-arm/root ~/.cache/tenet-sysroot/linux-arm64/lib64/libc.so.6
tool guests        /usr/bin/qemu-system-{x86_64,aarch64} /usr/sbin/mkfs.{ext4,xfs,btrfs} ~/.cache/tenet-guests/{amd64,arm64}

core=src/Tenet.Server/Core features=src/Tenet.Server/Features interop=tests/Tenet.Interop.Tests

area engine src/Tenet.{Foundation,Protocol,Raft,Wal,Bolt,State,Server,Transport,Rpc,Peer,Json} tests/Tenet.{Wal,Bolt,State,Server,Transport,Rpc}.Tests
gate foundation       10s  project=Foundation reads='*.md docs bench'
gate protocol          5s  project=Protocol
gate raft             10s  project=Raft
gate wal              20s  project=Wal needs=etcd
gate bolt             25s  project=Bolt needs=etcd
gate state            30s  project=State needs=etcd
gate server           65s  project=Server needs=etcd
gate transport        10s  project=Transport
gate rpc              40s  project=Rpc
gate peer             20s  project=Peer
gate hosting          60s  project=Hosting
gate fuzz             25s  project=Fuzz
long wal-long         15s  project=Wal needs=etcd
long bolt-long        45s  project=Bolt needs=etcd
long state-long       35s  project=State needs=etcd
long server-long     130s  project=Server
long transport-long   20s  project=Transport
long rpc-long         20s  project=Rpc
long resuming         60s  project=Proxy

area embedding src/Tenet.Hosting tests/Tenet.{Hosting.Tests,HostProgram,Samples.Tests/Documents} docs/embedding-sample.md
long host-code       280s  project=Hosting tests=.MisbehavingHostTests.Nobody_notices
long host-resources  180s  project=Hosting alone=yes
long hosting-long     40s  project=Hosting tests='.FairShareTests. .LargeAnswerTests. .RevocationTests. .ServerSectionTests. .SupervisionTests.'
long service-sample   45s  project=Samples tests=.ServiceSampleTests. reads=docs/embedding-sample.md

area simulator src/Tenet.{Raft,Wal,State,Server} tests/Tenet.Simulation{,.Tests} tests/models
gate simulation       25s  project=Simulation
long odd-seeds       150s  project=Simulation tests=more_odd_seeds
long even-seeds      150s  project=Simulation tests=more_even_seeds
long bad-days        200s  project=Simulation tests=.BadDayTests.
long planned-seeds   180s  project=Simulation tests=.InstallationTests.
long year            360s  project=Simulation tests=.YearTests.In_a_year
long more-years      450s  project=Simulation tests=.YearTests.That_holds
long simulation-long 130s  project=Simulation
long model           240s  command='tests/models/check.sh ^floor/' needs=spin reads='tests/models :!*.md'
long request-models  130s  command='tests/models/check.sh ^(proposals|ids|reads)/' needs=spin reads='tests/models :!*.md'

area clusters src/Tenet.{Peer,Transport,Proxy} "$core"/{Consensus,Healing} "$features"/Repair src/Tenet.Server/Startup apps/tenetctl/{Members,Migration} \
  apps/tenet/{'*.cs',Checking,CommandLine,Logging,Proxies} tests/{gray,sinks,machines,old-etcd,change-of-ca.sh} \
  "$interop"/{Auth,Client,Clusters,CommandLine,Comparison,DataDirectory,Ends,Faults,Findings,Gateway,History,OtherClients,Proxy,Recipes,Runbooks,Tls,Transports,Wire}
gate interop         100s  project=Interop needs='native etcd clients'
gate processes        80s  project=Interop needs='native etcd clients' tests='.Clusters. .Client. .DataDirectory. .Faults. .Offline. .Proxy. .Setup. .Tls. .Tools.' jit=slow
long membership      130s  project=Interop needs='native etcd' tests='.BootstrapTests. .ClusterLifeTests. .DiscoveryTests. ReplacementTests. .NewerEtcdTests.'
long migration       120s  project=Interop needs='native etcd clients' tests=.MigrateTests.
long old-etcd         90s  command=tests/old-etcd/run.sh needs='native etcd' reads=tests/old-etcd
long healing         190s  project=Interop needs='native etcd' tests='HealingTests. .CorruptionTests. .FullDiskTests. .ProcessFaultTests.'
long runbooks        240s  project=Interop needs='native etcd' tests=.RunbookTests. reads=eng/get-released.sh alone=yes
long restarts        120s  project=Interop needs='native etcd' tests='.DataDirectory. .Ends.' reads=eng/get-released.sh
long gray-failures   200s  command=tests/gray/run.sh needs='native etcd firewall faketime' reads='tests/gray tests/machines' alone=yes
long sinks           180s  command=tests/sinks/run.sh needs='native firewall' reads='tests/sinks tests/machines' alone=yes
long ca-change       200s  command=tests/change-of-ca.sh needs=native reads='bench tests/Tenet.TestSupport tests/change-of-ca.sh :!*.md' alone=yes
long findings        280s  project=Interop needs='native etcd faketime' tests=.Findings. reads=eng/get-released.sh
long other-clients    40s  project=Interop needs='native etcd clients' tests=.OtherClients.ClientTests.
long interop-long    280s  project=Interop needs='native etcd clients'

area machines apps/tenet/{Setup,Machines} apps/tenetctl/Pki "$features"/{Pki,Planning,Sites} "$interop"/{Setup,Sites} tests/{life,machines} docs/operations
long setup           300s  project=Interop needs='native etcd' tests='.Setup.BadDayTests. .InitTests. .JoinTests. .MachineAuditTests. .Setup.MoveTests. .NewFlagsTests. .Setup.ResetTests.'
long credentials     240s  project=Interop needs='native etcd' tests='.Setup.CredentialTests. .Setup.SecretTests.' reads='docs/operations/credentials.md eng/get-released.sh'
long many-users      300s  project=Interop needs=native tests=.Setup.ManyUsersTests. reads=eng/get-released.sh
long lost-clusters   240s  project=Interop needs='native etcd s3 azurite faketime' tests='.LostClusterTests. .Setup.CopyTests.' reads=eng/get-released.sh
long refusals        150s  project=Interop needs=native tests=.Setup.RefusalTests.
long two-sites       150s  project=Interop needs=native tests='.TwoSitesTests. .StandbyFromFlagsTests.' reads=docs/operations/sites.md
long lagging-standby 150s  project=Interop needs=native tests=.LaggingStandbyTests. reads=docs/operations/sites.md
long issued-proxy     60s  project=Interop needs=native tests=.IssuedProxyTests. reads=docs/operations/proxies.md
# The released tenetctl gives its first renewal five seconds, and spends them in the JIT compiler on a busy machine.
long standby-clients 220s  project=Interop needs='native etcd' tests=.StandbyClientTests. reads=eng/get-released.sh alone=yes
long life            300s  command='tests/life/run.sh 7 10 18 19' needs=native reads='tests/life tests/machines' alone=yes
long life-upgrade    300s  command='tests/life/run.sh upgrade-files upgrade-mixed upgrade-back' needs=native reads='tests/life tests/machines eng/get-released.sh' alone=yes

area limits src/Tenet.Protocol/Accounting "$core"/Apply/Space "$features"/{Quotas,Upkeep,Usage} apps/tenetctl/{Space,Usage} "$interop"/Limits tests/advice
long overload        300s  project=Interop needs='native etcd' tests=.Limits. reads=packaging/docker/Dockerfile alone=yes
long heavy-reads     130s  project=Interop needs='native etcd' tests=.HeavyReadTests.
long advice-memory   300s  command='tests/advice/run.sh memory' needs='native clients' reads='tests/advice tests/machines/isolate.sh' alone=yes
long advice-quota    100s  command='tests/advice/run.sh quota prefix' needs='native clients' reads='tests/advice tests/machines/isolate.sh' alone=yes
long advice-disk     300s  command='tests/advice/run.sh disk' needs='native clients firewall' reads='tests/advice tests/machines/isolate.sh' alone=yes
long advice-gibibyte 300s  command='tests/advice/run.sh gibibyte' needs='native clients' reads='tests/advice tests/machines/isolate.sh' alone=yes

area archive src/Tenet.{Archive,Archive.S3,Offline,Undo,Client/Past} "$features"/{Archive,Journal} apps/{tenetutl,tenetctl/Backups,tenetctl/Undoing} \
  tests/Tenet.Utl.Tests "$interop"/Offline
gate utl              25s  project=Utl needs=etcd
long salvage         150s  project=Utl tests=.Salvage.
long undo-model      300s  project=Ctl tests=.TimelineModelTests.
long undo-cluster    120s  project=Ctl tests=.ClusterModelTests.
long backups          80s  project=Interop needs='native etcd s3' tests='.Offline. .AwsSettingsTests.' reads=tests/Tenet.Utl.Tests/Archives
long stores           60s  project=Utl needs='s3 azurite' tests='.RealStoreTests. .AzuriteTests.'
long azure            90s  project=Interop needs='native azurite' tests=.AzureArchiveTests.
long archive-stories 300s  project=Simulation tests=.ArchiveStoryTests.

area client src/Tenet.{Client,Aspire.Hosting,DistributedLock,Extensions.Configuration,Extensions.Hosting,KeyFiles,Orleans,Testing} \
  tests/Tenet.{Client,Orleans,Aspire.Hosting,Failures,Samples}.Tests tests/Tenet.ClientProgram docs
packages='src apps README.md packaging/tools packaging/packages.proj'
gate client          100s  project=Client needs=etcd
gate orleans          15s  project=Orleans needs=etcd
gate aspire            5s  project=Aspire.Hosting
gate testing          10s  project=Testing
gate frozen-leader    55s  project=Failures needs=native
gate samples          15s  project=Samples
long client-long      55s  project=Client needs=etcd
long orleans-long     25s  project=Orleans needs=etcd
long aspire-long      30s  project=Aspire.Hosting
long failures-long   190s  project=Failures needs='native etcd' alone=yes
long trimmed-client  120s  project=Client needs=compilers tests=.PublishedProgramTests. reads=tests/Tenet.ClientProgram alone=yes
long frameworks      300s  project=Client needs=etcd command=eng/test-frameworks.sh reads='apps/tenet src/*.cs eng/test-frameworks.sh eng/get-runtimes.sh' alone=yes
long submodule        60s  project=Samples reads='src .editorconfig' alone=yes
long package-users   180s  project=Samples needs=native tests=.PackageTests. reads="$packages docs/recipes.md docs/embedding-sample.md docs/service.md eng/get-released.sh" alone=yes

area their-clients "$core"/Auth tests/clients eng/get-client-suites.sh
suites='tests/clients eng/get-client-suites.sh :!*.md'
long etcd3gw          45s  command='tests/clients/suite.sh etcd3gw' needs='native client-suites' reads="$suites"
long tooz             60s  command='tests/clients/suite.sh tooz' needs='native client-suites' reads="$suites"
long go-client       120s  command=tests/clients/go.sh needs='native client-suites' reads="$suites" alone=yes
long relogin          60s  command=tests/clients/relogin.sh needs='native etcd client-suites' reads="$suites"
long token-lifetimes  70s  command=tests/clients/tokens.sh needs='native etcd client-suites' reads="$suites" alone=yes

area console src/Tenet.Console tests/Tenet.Console.Tests
gate console          40s  project=Console needs='native etcd clients'
long console-keys    300s  project=Console needs='etcd clients' tests='KeysTests. .DeletionTests. .EditorTests. .ImportTests. .RollbackTests. .StoppedPlanTests.'
long console-health  200s  project=Console needs='etcd clients' tests='.HealthTests. .UpkeepTests.'
long console-long    300s  project=Console needs='etcd clients'

area tools apps src/Tenet.{CommandLine,KeyFiles} tests/Tenet.{App,Ctl}.Tests "$interop"/Tools tests/released
gate app              10s  project=App
gate commandline       5s  project=CommandLine
gate ctl              60s  project=Ctl needs=etcd reads='tests/Tenet.Console.Tests/Kubernetes packaging/monitoring docs/operations/status.md docs/reference'
gate proxy            25s  project=Proxy
long ctl-long         90s  project=Ctl needs=etcd
long app-long         30s  project=App needs=etcd
long tool-scenes     180s  project=Interop needs='native etcd' tests=.Tools.
long released-scripts 90s  command=tests/released/run.sh needs='native clients' reads='tests/released docs/reference'

# The long jobs make a release, or install the one in TENET_RELEASE (./dev installs).
area shipped packaging apps/tenet/Kubernetes "$interop"/Shipped tests/chart README.md docs
images='native etcd field release-tools image-tools'
release='packaging LICENSE eng/licenses docs/getting-started.md'
gate shipped-files    30s  project=Interop needs="$images" tests=.Shipped.
long dotnet-tools     50s  project=Samples needs=native tests=.ToolTests. reads="$packages" alone=yes
long installations   120s  project=Interop needs="$images" tests='.ReleaseTests. .DockerTests. .LinuxPackageTests. .SystemdTests. .KubernetesTests. .ProfilingTests. .MonitoringTests.' \
  reads="$release docs/migration.md docs/operations/README.md"
long bare-containers 120s  project=Interop needs="$images" tests='.Shipped.ProcessTests. .Shipped.OpenSslTests.' reads="$release"
long three-machines  300s  project=Interop needs="$images" tests=.ProductionTests. reads="$release docs/operations/production.md docs/operations/sites.md docs/operations/backup.md docs/operations/machines.md" alone=yes
long service-backup  200s  project=Interop needs="$images" tests=.ServiceBackupTests. reads="$release" alone=yes
long ipv6-machines   160s  project=Interop needs="$images dns" tests=.Ipv6MachineTests. reads="$release README.md docs/operations/production.md" alone=yes
long pages           150s  project=Interop needs="$images" tests=.The_commands_of_a_page reads="$release docs/operations"
# Its stories mostly wait, so they share one node and one job.
long chart           900s  command=tests/chart/run.sh needs='native etcd azurite release-tools image-tools node' alone=yes \
  reads='tests/chart packaging/helm packaging/docker eng/get-released.sh docs/operations/kubernetes.md docs/bitnami.md'
long chart-ipv6      450s  command='env NODE_IPV6=yes NODE_INTERMEDIATE_CA=yes tests/chart/run.sh update-helm five' needs='native etcd release-tools image-tools node' alone=yes \
  reads='tests/chart packaging/helm packaging/docker docs/operations/kubernetes.md'

# Tenet's branches for macOS, on Linux (tests/mac/README.md).
area mac src/Tenet.Foundation/Files tests/mac dev
gate mac-files        15s  command=tests/mac/files.sh project='Foundation Bolt' needs=compilers reads=tests/mac
long mac-life        300s  command='tests/mac/run.sh life' project='App Ctl' needs='compilers clients firewall' reads=tests/mac
long mac-smoke       200s  command='tests/mac/run.sh smoke' project='App Ctl' needs='compilers clients firewall' reads='tests/mac eng/smoke.sh' alone=yes
long mac-dev         180s  command=tests/mac/dev.sh reads='tests/mac/dev.sh dev src apps :!*.md' alone=yes

area field "$interop"/Field docs/operations
gate production       65s  project=Interop needs='native etcd field' tests=.Field. jit=slow
long busy-host       190s  project=Interop needs='native etcd field' tests=.FieldTests. alone=yes
long upgrades        150s  project=Interop needs='native etcd field' tests=.UpgradeTests. reads=eng/get-released.sh
long kubernetes       90s  project=Interop needs='native etcd field clients' tests='.KubernetesObjectTests. .EventFloodTests. .CertificateUserTests.' reads=tests/Tenet.Console.Tests/Modules
long kube-apiserver   90s  project=Interop needs='native etcd field' tests=.IssuedUserTests. reads=docs/operations/kube-apiserver.md
long field-ipv6       80s  project=Interop needs='native etcd field dns' tests=.OtherNetworkTests.Real_programs
long field-proxy     130s  project=Interop needs='native etcd field dns' tests=.OtherNetworkTests.They alone=yes
long namespace       100s  project=Interop needs='native etcd field' tests=.DeletedNamespaceTests. reads=docs/operations/undo-kubernetes.md
long rewind           90s  project=Interop needs='native etcd field' tests=.RewindTests.

area failover "$core"/Consensus src/Tenet.Client/Routing "$interop"/Failover
counters='tests/clients/writer tests/clients/writer.sh tests/clients/common.sh'
long counters        280s  project=Interop needs='native etcd field client-suites' tests=.Failover.CounterTests.Counters_end reads="$counters" alone=yes
long counters-etcd   300s  project=Interop needs='native etcd field client-suites' tests='.Failover.CounterTests.Beside_etcd .Failover.ReplayTests.' reads="$counters"
long counters-older  300s  project=Interop needs='native etcd field client-suites' tests=.Failover.CounterTests.Beside_a_release reads="$counters eng/get-released.sh"

area platforms src/Tenet.Foundation/Files tests/platforms eng/smoke.sh
stories='tests/platforms :!*.md'
long arm             120s  command='tests/platforms/run.sh arm-smoke arm-mixed arm-crowd' needs='native native-arm etcd arm' reads="eng/smoke.sh $stories" alone=yes
long power-cuts      280s  command='tests/platforms/run.sh power-cuts:amd64:btrfs:6 power-cuts:amd64:xfs:6 power-cuts:amd64:ext4:6' needs='native guests' reads="$stories" alone=yes
long cgroup           80s  command='tests/platforms/run.sh cgroup:amd64' needs='native guests' reads="$stories" alone=yes
long arm-kernel      180s  command='tests/platforms/run.sh power-cuts:arm64:xfs:6 cgroup:arm64' needs='native-arm arm guests' reads="$stories" alone=yes

area soak tests/Tenet.Soak
long soak            300s  command='tests/Tenet.Soak/run.sh 3 --seed 1' needs='native clients firewall' reads='tests/Tenet.Soak tests/Tenet.Simulation/Checking :!*.md' alone=yes

area checkout README.md dev eng tests/jobs.sh tests/Tenet.{Dev,Reference}.Tests
# These run the gate's tests. The other pages are left to the gate, because their tests need no program.
readme='README.md dev eng Tenet.slnx src apps tests bench packaging :!*/*.md'
gate lint             25s  command=eng/lint.sh needs='linters release-tools' reads='.github .editorconfig'
gate dev              20s  project=Dev needs=solution reads=.ci
gate reference         5s  project=Reference reads='tests/sinks/table.py docs/operations/sinks.md'
long dev-long         60s  project=Dev reads=.ci
long reference-long   20s  project=Reference
long readme-try      140s  project=Interop needs='native image-tools' tests=.The_commands_of_the_README reads='README.md dev' alone=yes
long readme-user     600s  command='eng/test-readme.sh user' reads="$readme" alone=yes
long readme-root     600s  command='eng/test-readme.sh root' reads="$readme" alone=yes

area manual '*.md' docs eng/site
long site            180s  command=eng/site/build.sh reads='*.md docs eng/site src' alone=yes

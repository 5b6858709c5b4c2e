using Tenet.Foundation;
using Tenet.Foundation.Metrics;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Calls;
using Tenet.Raft;
using Tenet.Server.Apply;
using Tenet.Server.Findings;
using Tenet.Server.Gate;
using Tenet.Server.Healing;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.Server.Records;
using Tenet.Server.Requests;
using Tenet.Server.Services;
using Tenet.Server.Services.Elections;
using Tenet.Server.Services.Locks;
using Tenet.Server.Services.Recipes;
using Tenet.Server.Tasks;

namespace Tenet.Server;

/// <summary>
/// A whole member without features: the engine, etcd's services, and the gate before them. A feature gets this once, before the first turn. It adds
/// itself to <see cref="Methods"/>, <see cref="Tasks"/>, <see cref="Findings"/>, <see cref="Metrics"/> and <see cref="Hooks"/>.
/// </summary>
internal sealed class MemberCore
{
    public MemberCore(MemberEngine engine)
    {
        Engine = engine;
        EngineState state = engine.State;
        OpenCalls open = new(Requests.Access, Hooks);
        Data.Auth.Changed = open.Review;
        Kv = new KvService(Local, Data, Requests, Tasks.Compaction);
        Watch = new WatchService(Local, state, Environment.Completions, Data.Watches, Requests, Hooks);
        Lease = new LeaseService(Local, state, engine.LeaderChanges, Environment.Peers, Data.Lessor, Requests);
        Once = new OnceService(Local, state, Environment.Peers, Data.Outcomes, Requests, Kv, Lease);
        Cluster = new ClusterService(Local, state, engine.LeaderChanges, Environment.Peers, Environment.Questions, Data, Requests, Hooks);
        Maintenance = new MaintenanceService(Local, state, engine.Healing, Data, Requests, Tasks.Defragmentation, Hooks);
        Auth = new AuthService(Local, Environment.Completions, Environment.Scheduler, Environment.Secrets, Requests, Hooks);
        Lock = new LockService(BeginRecipe);
        Election = new ElectionService(BeginRecipe);
        OwnStanding standing = new(Local, state, engine.Healing, Data, Hooks);
        Peers = new PeerService(Local, state, engine.Histories, engine.Healing, Data, Requests, engine.PeerInbox, Lease, Cluster, standing, Hooks);
        Records = new RecordChanges(Local, Environment, Healing, Data.Members, Requests, Hooks);
        Probes = new Probes(Local, state, Healing, Data, Requests.Reads, () => Tasks.LeaderWatch.IsLeaderless);
        SpaceReports = new SpaceReporter(Local, Data, Space, Hooks);
        Findings = new MemberFindings(Local, Rules());
        Events = new EventsService(Local, Healing, engine.Events, Environment.Files, engine.Copies, Data.Members, Requests);
        Reports = new StatusService(Local, Findings, Data.Members, Requests, Maintenance, Events);
        Gate = new CallGate(Local, state, Healing, Data.Members, Tasks.LeaderWatch, Requests, open, Hooks);
        Methods = new MethodTable(Gate);
        CoreMethods.AddTo(Methods, this);
    }

    /// <summary>The loops and their inboxes. A feature needs an exception in <c>LayerTests</c> to use this.</summary>
    public MemberEngine Engine { get; }

    public LocalMember Local => Engine.Local;

    public MemberEnvironment Environment => Engine.Environment;

    public IEngineView State => Engine.State;

    public IHealing Healing => Engine.Healing;

    public MemberData Data => Engine.Data;

    public MemberRequests Requests => Engine.Requests;

    public SpaceMeter Space => Engine.Space;

    public UsageLedger Usage => Engine.Usage;

    public MemberTasks Tasks => Engine.Tasks;

    public FeatureHooks Hooks => Engine.Hooks;

    public MetricRegistry Metrics => Local.Metrics.Registry;

    public MethodTable Methods { get; }

    public MemberFindings Findings { get; }

    public RecordChanges Records { get; }

    public SpaceReporter SpaceReports { get; }

    public Probes Probes { get; }

    public CallGate Gate { get; }

    public KvService Kv { get; }

    public WatchService Watch { get; }

    public LeaseService Lease { get; }

    public OnceService Once { get; }

    public ClusterService Cluster { get; }

    public MaintenanceService Maintenance { get; }

    public AuthService Auth { get; }

    public LockService Lock { get; }

    public ElectionService Election { get; }

    public PeerService Peers { get; }

    public EventsService Events { get; }

    public StatusService Reports { get; }

    /// <summary>Replicates a change of the membership that no client has asked for, and waits until it is in force here.</summary>
    public Task ChangeMembersAsync(ConfChangeType type, MemberId id, byte[] change) => Cluster.ChangeAsync(type, id, change, null).AsTask();

    private IFindingRules[] Rules() =>
    [
        new ConsensusRules(Local, State, Environment.Peers, Data.Members),
        new ElectionRules(Engine.LostLeaders, Data.Members),
        new ClockRules(Local, Environment.Peers, Data.Members),
        new SyncRules(Local),
        new HealingRules(Local.Options, State, Healing, Engine.Healing.Peers, Engine.Votes, Engine.Copies, Data),
        new SpaceRules(Local, State, Data, Space, SpaceReports, Engine.Applying),
        new DiskRules(Local.Options, Environment),
        new MemoryRules(Local, Usage, Requests),
        new OpenFileRules(Local, Usage.Admission),
        new SinkRules(Local, State, [.. Environment.Sinks, Environment.OptionalFiles.Health]),
        Tasks.Failures,
    ];

    private RecipeCall BeginRecipe(CallContext call) => new(Local, Environment.Completions, Kv, Lease, Watch, call);
}

using Tenet.Archive;
using Tenet.Server.Features.Archive;
using Tenet.Server.Features.Audit;
using Tenet.Server.Features.Journal;
using Tenet.Server.Features.Pki;
using Tenet.Server.Features.Planning;
using Tenet.Server.Features.Quotas;
using Tenet.Server.Features.Repair;
using Tenet.Server.Features.Sites;
using Tenet.Server.Features.Upkeep;
using Tenet.Server.Features.Usage;

namespace Tenet.Server;

/// <summary>The list of features, for one start of a member. It keeps the parts that a host needs.</summary>
internal sealed class MemberFeatures
{
    private ArchiveObjects? _archive;

    /// <summary>True to run the core alone.</summary>
    public bool IsEmpty { get; init; }

    /// <summary>The audit log; null for none. It outlives the member, which restarts to heal.</summary>
    public AuditLog? Audit { get; init; }

    public MemberArchive? Archive { get; private set; }

    public RevisionTimes? Times { get; private set; }

    public PkiFeature? Pki { get; private set; }

    public PlanKeeper? Planner { get; private set; }

    public Standby? Standby { get; private set; }

    /// <summary>Reads what may refuse a start, before that touches the data.</summary>
    /// <exception cref="MemberStartException">The archive's keys cannot be read.</exception>
    public void Prepare(MemberOptions options, MemberEnvironment environment) => _archive = environment.OpenArchive(options);

    /// <summary>A feature that is off still adds its methods and metrics, so every member has the same ones.</summary>
    public void AddTo(MemberCore core, RecoveredMember recovered)
    {
        if (IsEmpty)
            return;
        RepairFeature.AddTo(core);
        UpkeepFeature.AddTo(core);
        QuotasFeature.AddTo(core);
        UsageFeature.AddTo(core);
        AuditFeature.AddTo(core, Audit);
        Archive = ArchiveFeature.AddTo(core, _archive);
        Times = JournalFeature.AddTo(core, recovered, Archive);
        Standby = SitesFeature.AddTo(core);
        Pki = PkiFeature.AddTo(core);
        Planner = PlanningFeature.AddTo(core);
    }
}

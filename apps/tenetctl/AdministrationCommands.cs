using Tenet.CommandLine;
using Tenet.Ctl.Backups;
using Tenet.Ctl.Browsing;
using Tenet.Ctl.Endpoints;
using Tenet.Ctl.Maintenance;
using Tenet.Ctl.Members;
using Tenet.Ctl.Migration;
using Tenet.Ctl.Overview;
using Tenet.Ctl.Pki;
using Tenet.Ctl.Space;
using Tenet.Ctl.Usage;
using Tenet.Ctl.Users;

namespace Tenet.Ctl;

/// <summary>Commands on members, endpoints, maintenance, users and roles.</summary>
internal static class AdministrationCommands
{
    public static Command[] Create(GlobalFlags globals) =>
    [
        StatusCommand.Create(globals),
        MemberCommands.Create(globals),
        EndpointCommands.Create(globals),
        AlarmCommands.Create(globals),
        DefragCommand.Create(globals),
        SpaceCommand.Create(globals),
        QuotaCommands.Create(globals),
        TopCommand.Create(globals),
        DisconnectCommand.Create(globals),
        MoveLeaderCommand.Create(globals),
        DowngradeCommands.Create(globals),
        MigrateCommand.Create(globals),
        SnapshotCommands.Create(globals),
        BackupCommands.Create(globals),
        AuthCommands.Create(globals),
        UserCommands.Create(globals),
        RoleCommands.Create(globals),
        TokenCommands.Create(globals),
        CaCommands.Create(globals),
        ConsoleCommand.Create(globals),
    ];
}

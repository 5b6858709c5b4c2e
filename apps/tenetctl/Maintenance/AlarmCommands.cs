using Tenet.Client.Calls.Methods;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Output;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Ctl.Maintenance;

/// <summary><c>alarm</c> and its sub-commands.</summary>
internal static class AlarmCommands
{
    public static Command Create(GlobalFlags globals) => new Command("alarm <subcommand>", "Lists and clears alarms")
    {
        Group = CommandGroups.Health,
    }.Add(Disarm(globals), List(globals));

    private static Command Disarm(GlobalFlags globals) => new("disarm", "Disarms all alarms")
    {
        ArgumentsWanted = "alarm disarm command accepts no arguments",
        Example = "tenetctl alarm disarm",
        Run = async invocation =>
        {
            await using Session session = await Session.OpenAsync(globals, invocation);
            AlarmResponse raised = await session.CallAsync(MaintenanceMethods.Alarm, new AlarmRequest());
            // There is no request to disarm all alarms, so each is disarmed, and the result lists them.
            AlarmResponse disarmed = new();
            foreach (AlarmMember alarm in raised.Alarms)
            {
                AlarmRequest request = new() { Action = AlarmRequest.Types.AlarmAction.Deactivate, MemberID = alarm.MemberID, Alarm = alarm.Alarm };
                disarmed.Alarms.AddRange((await session.CallAsync(MaintenanceMethods.Alarm, request)).Alarms);
            }

            session.Display.Show(Alarms(disarmed));
            return ExitCode.Success;
        },
    };

    private static Command List(GlobalFlags globals) => new("list", "Lists all alarms")
    {
        ArgumentsWanted = "alarm list command accepts no arguments",
        Example = "tenetctl alarm list",
        Run = async invocation =>
        {
            await using Session session = await Session.OpenAsync(globals, invocation);
            session.Display.Show(Alarms(await session.CallAsync(MaintenanceMethods.Alarm, new AlarmRequest())));
            return ExitCode.Success;
        },
    };

    private static Report Alarms(AlarmResponse response) => new()
    {
        Message = response,
        Simple = writer =>
        {
            foreach (AlarmMember member in response.Alarms)
                writer.Line($"memberID:{member.MemberID} alarm:{Name(member.Alarm)} ");
        },
        Fields = writer =>
        {
            writer.Header(response.Header);
            foreach (AlarmMember member in response.Alarms)
            {
                writer.Identifier("MemberID", member.MemberID);
                writer.Value("AlarmType", Name(member.Alarm));
                writer.Blank();
            }
        },
    };

    private static string Name(AlarmType alarm) => alarm.ToString().ToUpperInvariant();
}

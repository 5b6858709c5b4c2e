using System.Diagnostics;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Output;
using Tenet.Ctl.Usage;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Pki;

/// <summary><c>ca</c> and its sub-commands.</summary>
internal static class CaCommands
{
    private const int PinDigits = 16;

    private static readonly TimeSpan MembersTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    public static Command Create(GlobalFlags globals) =>
        new Command("ca <subcommand>", "Shows and changes the CA of tenet init") { Group = CommandGroups.Authentication }.Add(Status(globals), Rotate(globals), Retire(globals));

    private static Command Status(GlobalFlags globals) => new("status", "Shows the trusted CAs, who has certificates of each, and when they expire")
    {
        Example = "tenetctl ca status",
        Run = invocation => PkiCalls.RunAsync(globals, invocation, async session => Shown(await session.AskAsync(Routes.PkiStatus, new PkiStatusRequest()), session.InAdvice)),
    };

    private static Command Rotate(GlobalFlags globals) => new("rotate", "Makes a new CA, without an outage")
    {
        Description = """
            Makes a new CA, without an outage, and revokes all tokens.

            The members get new keys and certificates within seconds. Clients go on working with their old files. If no user has a certificate of the
            old CA, it is retired by itself. Otherwise run `user issue` for those users, hand out the files, and run `ca retire`.
            """,
        Example = "tenetctl ca rotate",
        Run = invocation => PkiCalls.RunAsync(globals, invocation, RotateAsync),
    };

    private static Command Retire(GlobalFlags globals)
    {
        Command command = new("retire", "Ends the trust in the old CA, and closes the connections with its certificates")
        {
            Example = "tenetctl ca retire",
        };
        Flag<bool> force = command.Flags.Switch("force", false, "also if members or users have no certificate of the new CA");
        command.Run = invocation =>
            PkiCalls.RunAsync(globals, invocation, async session => Shown(await session.AskAsync(Routes.PkiRetire, new RetireRequest { Force = force.Value }), session.InAdvice));
        return command;
    }

    private static async Task<Report> RotateAsync(Session session)
    {
        ClusterRecord record = await session.AskAsync(Routes.PkiRotate, new RotateRequest());
        Stopwatch waited = Stopwatch.StartNew();
        while (record.OldCa is { } old && ((old.Users.Count == 0 && record.AbsentCas.Count == 0) || MembersOf(record, old).Any()) && waited.Elapsed < MembersTimeout)
        {
            await Task.Delay(Pause, session.Cancellation);
            record = await session.AskAsync(Routes.PkiStatus, new PkiStatusRequest());
        }

        return Shown(record, session.InAdvice);
    }

    private static IEnumerable<string> MembersOf(ClusterRecord record, RecordedCa ca) =>
        record.Machines.Where(machine => machine.Ca == ca.Pin).Select(static machine => machine.Name).Order(StringComparer.Ordinal);

    private static HashSet<string> ExpiredOf(RecordedCa ca) =>
        [.. ca.ShortLived.Where(static issued => issued.Expires < DateTimeOffset.UtcNow.ToUnixTimeSeconds()).Select(static issued => issued.User)];

    private static IEnumerable<string> UsersOf(RecordedCa ca)
    {
        HashSet<string> expired = ExpiredOf(ca);
        return ca.Users.Select(user => expired.Contains(user) ? $"{user} (expired)" : user);
    }

    private static IEnumerable<string> AbsentOf(ClusterRecord record) => record.AbsentCas.SelectMany(static ca => ca.Users).Distinct();

    private static IEnumerable<(string User, string Serial, long Expires)> CertificatesOf(ClusterRecord record) =>
        from user in RecordedUser.AllOf(record)
        from issued in user.Certificates
        select (user.Name, Convert.ToHexStringLower(issued.Serial.Span), issued.Expires);

    private static IEnumerable<string> WithOldKeys(ClusterRecord record) =>
        record.Machines.Where(machine => record.MachineKeys.Any(known => known.Key == machine.Key && known.Ca != record.Ca.Pin)).Select(static machine => machine.Name);

    private static string EndText(long expires) => $"{(expires < DateTimeOffset.UtcNow.ToUnixTimeSeconds() ? "expired" : "expires")} {PkiCalls.TimeText(expires)}";

    private static string Names(IEnumerable<string> names) => string.Join(", ", names.Select(static name => PrintedText.Name(name)).DefaultIfEmpty("none"));

    private static string NextStep(ClusterRecord record, RecordedCa old)
    {
        if (MembersOf(record, old).Any())
            return $"Next: start {Names(MembersOf(record, old))}. A member that is down gets its new certificates when it returns. If it runs, see 'tenetctl status' and its log.";
        string[] users = [.. old.Users.Except(record.Ca.Users).Except(ExpiredOf(old))];
        return users.Length > 0
            ? $"Next: run 'tenetctl user issue' for {Names(users)}. When the new files are in use, run 'tenetctl ca retire'."
            : "Next: when the users' new files are in use, run 'tenetctl ca retire'.";
    }

    private static IEnumerable<string> Notes(ClusterRecord record, Func<string, string> pasteable)
    {
        foreach ((string user, string serial, long expires) in CertificatesOf(record))
            yield return $"user {PrintedText.Name(user)}: {EndText(expires)}, serial {(serial.Length > 0 ? serial : "not recorded")}";
        if (AbsentOf(record).Any())
            yield return $"A restore has removed these users. Their files work again if a restore brings them back: {Names(AbsentOf(record))}.";
        if (WithOldKeys(record).Any())
            yield return $"These machines have their keys from an earlier CA, until they run and all are upgraded: {Names(WithOldKeys(record))}.";
        if (record.OldCa is { } old)
            yield return pasteable(NextStep(record, old));
    }

    internal static Report Shown(ClusterRecord record, Func<string, string>? pasteable = null)
    {
        (string Role, RecordedCa Ca)[] trusted = record.OldCa is null ? [("current", record.Ca)] : [("current", record.Ca), ("old", record.OldCa)];
        string[] notes = [.. Notes(record, pasteable ?? (static text => text))];
        return new Report
        {
            Simple = writer =>
            {
                foreach ((string role, RecordedCa ca) in trusted)
                    writer.Line($"{role} CA {ca.Pin[..PinDigits]}, expires {PkiCalls.TimeText(ca.Expires)}\n  members: {Names(MembersOf(record, ca))}\n  users: {Names(UsersOf(ca))}");
                foreach (string note in notes)
                    writer.Line(note);
            },
            Table = () =>
            [
                ["CA", "SHA-256", "expires", "members", "users"],
                .. trusted.Select(each => (string[])[each.Role, each.Ca.Pin[..PinDigits], PkiCalls.TimeText(each.Ca.Expires), Names(MembersOf(record, each.Ca)), Names(UsersOf(each.Ca))]),
            ],
            BelowTable = notes,
            Json = json =>
            {
                json.BeginObject();
                foreach ((string role, RecordedCa ca) in trusted)
                {
                    json.Name(role).BeginObject().Name("sha256").Text(ca.Pin).Name("expires").Text(PkiCalls.TimeText(ca.Expires));
                    WriteNames(json.Name("members"), MembersOf(record, ca));
                    WriteNames(json.Name("users"), ca.Users);
                    json.EndObject();
                }

                json.Name("certificates").BeginArray();
                foreach ((string user, string serial, long expires) in CertificatesOf(record))
                    json.BeginObject().Name("user").Text(user).Name("serial").Text(serial).Name("expires").Text(PkiCalls.TimeText(expires)).EndObject();
                WriteNames(json.EndArray().Name("old_keys"), WithOldKeys(record));
                WriteNames(json.Name("absent_users"), AbsentOf(record));
                json.EndObject();
            },
        };
    }

    private static void WriteNames(GoJsonWriter json, IEnumerable<string> names)
    {
        json.BeginArray();
        foreach (string name in names)
            json.Text(name);
        json.EndArray();
    }
}

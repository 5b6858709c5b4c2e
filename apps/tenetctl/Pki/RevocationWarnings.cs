using Tenet.Client.Calls;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Usage;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Pki;

/// <summary>Names the members that go on accepting revoked certificates.</summary>
internal static class RevocationWarnings
{
    private static readonly TimeSpan AskingTimeout = TimeSpan.FromSeconds(2);

    public static void Write(Session session, IEnumerable<UnenforcingMember> members)
    {
        foreach (UnenforcingMember member in members)
        {
            session.Console.Error.Line(member.IsOlder
                ? $"warning: {PrintedText.Name(member.Name)} runs an older version, and accepts the revoked certificates until you upgrade it"
                : $"warning: {PrintedText.Name(member.Name)} has not confirmed the revocation. If it is cut off, it accepts the certificates until it is back");
        }
    }

    /// <summary>Asks before a user or a member is removed, because that may end this very connection. Without an answer, the command is etcd's alone.</summary>
    /// <param name="session">The connection.</param>
    /// <param name="globals">A cluster with a CA of its own has no clients without a certificate.</param>
    /// <param name="user">Empty for a member.</param>
    public static async Task<UnenforcingMember[]> ForeseeAsync(Session session, GlobalFlags globals, string user)
    {
        bool writesWarnings = session.WritesWarnings;
        session.WritesWarnings = false;
        try
        {
            return globals.Cert.Value.Length == 0 ? [] : await AskAsync(session, user);
        }
        catch (CallException)
        {
            return [];
        }
        finally
        {
            session.WritesWarnings = writesWarnings;
        }
    }

    private static async Task<UnenforcingMember[]> AskAsync(Session session, string user)
    {
        CallOptions options = new() { Timeout = AskingTimeout };
        try
        {
            return [.. (await session.TryCallAsync(ClientMethod.Of(Routes.PkiCheckRevoke), new RevokeRequest { User = user }, options)).Members];
        }
        catch (CallException older) when (older.Code == StatusCode.Unimplemented)
        {
            ClusterRecord record = await session.TryCallAsync(ClientMethod.Of(Routes.PkiStatus), new PkiStatusRequest(), options);
            bool hasFiles = user.Length == 0 || record.Ca.Users.Concat(record.OldCa?.Users ?? []).Contains(user);
            return [.. record.Machines.Where(machine => hasFiles && !machine.Revokes).Select(static machine => new UnenforcingMember { Name = machine.Name, IsOlder = true })];
        }
    }
}

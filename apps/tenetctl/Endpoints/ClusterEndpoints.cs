using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Findings;

namespace Tenet.Ctl.Endpoints;

/// <summary>
/// The endpoints of a command that calls each of them: those of the flag, or with <c>--cluster</c> all client URLs of the members.
/// </summary>
internal sealed class ClusterEndpoints(FlagSet flags)
{
    private readonly Flag<bool> _cluster = flags.Switch("cluster", false, "use all endpoints from the cluster member list");

    /// <summary>Leaves out a URL that refuses the login for want of TLS, unless its member has no other: the refusal is then reported.</summary>
    /// <exception cref="CommandException">The member list could not be read.</exception>
    public async Task<IReadOnlyList<string>> ListAsync(Session session) =>
        _cluster.Value ? [.. (await MembersAsync(session)).SelectMany(member => UrlsOf(session, member))] : session.NamedEndpoints;

    private static IEnumerable<string> UrlsOf(Session session, Member member)
    {
        string[] safe = [.. member.ClientURLs.Where(url => !session.Calls.ExposesLogin(url))];
        return (safe.Length > 0 ? safe : member.ClientURLs.Take(1)).Select(Phrases.WithoutUrlSecrets);
    }

    private static async Task<IReadOnlyList<Member>> MembersAsync(Session session)
    {
        try
        {
            return (await session.TryCallAsync(ClusterMethods.MemberList, new MemberListRequest { Linearizable = true }, session.Bounded)).Members;
        }
        catch (CallException exception)
        {
            throw new CommandException(ExitCode.Error, $"failed to fetch endpoints from etcd cluster member list: {session.TextOf(exception)}", exception);
        }
    }
}

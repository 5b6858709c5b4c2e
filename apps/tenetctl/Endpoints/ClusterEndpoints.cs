using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Members;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Ctl.Endpoints;

/// <summary>
/// The endpoints of a command that calls each of them: those of the flag, or with <c>--cluster</c> all client URLs of the members.
/// </summary>
internal sealed class ClusterEndpoints(FlagSet flags)
{
    private readonly Flag<bool> _cluster = flags.Switch("cluster", false, "use all endpoints from the cluster member list");

    /// <summary>Lists them as etcdctl does: a URL without TLS gets the login too.</summary>
    /// <exception cref="CommandException">The member list could not be read.</exception>
    public async Task<IReadOnlyList<string>> ListAsync(Session session) =>
        _cluster.Value ? [.. (await MembersAsync(session)).SelectMany(static member => member.ClientURLs)] : session.NamedEndpoints;

    /// <summary>Leaves out the URLs at which a login would lose its TLS.</summary>
    /// <exception cref="CommandException">The member list could not be read, or a member has only such URLs.</exception>
    public async Task<IReadOnlyList<string>> ListSafeAsync(Session session) =>
        _cluster.Value ? [.. (await MembersAsync(session)).SelectMany(member => SafeUrls(session, member))] : session.NamedEndpoints;

    private static string[] SafeUrls(Session session, Member member)
    {
        string[] urls = [.. member.ClientURLs.Where(url => !MemberCall.ExposesLogin(session, url))];
        if (urls is [] && member.ClientURLs is [var plain, ..])
            throw new CommandException(ExitCode.Error, $"{ClusterSurvey.NameOf(member)} cannot be asked: {MemberCall.NoTls(plain)}");
        return urls;
    }

    private static async Task<IReadOnlyList<Member>> MembersAsync(Session session)
    {
        try
        {
            return (await session.TryCallAsync(ClusterMethods.MemberList, new MemberListRequest { Linearizable = true }, session.Bounded)).Members;
        }
        catch (CallException exception)
        {
            throw new CommandException(ExitCode.Error, $"failed to fetch endpoints from etcd cluster member list: {CallErrors.Text(exception)}", exception);
        }
    }
}

using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Health;
using Tenet.Client.Surveys;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Client;

/// <summary>Says whether the cluster is well, and manages its members.</summary>
public sealed class Cluster
{
    private readonly ClientInvoker _invoker;
    private readonly CallOptions _options;

    internal Cluster(ClientInvoker invoker, CallOptions options) => (_invoker, _options) = (invoker, options);

    /// <summary>
    /// Says whether the cluster is well, and if not, what to do, as <c>tenetctl status</c> does. It asks every member at its client URL, needs no
    /// quorum, and changes nothing. A member that does not answer within <see cref="TenetClientOptions.CallTimeout"/> is a finding, not an exception.
    /// </summary>
    /// <remarks>
    /// Of etcd it checks leader, lag and alarms. A client with <see cref="TenetClientOptions.Connect"/>, such as that of an embedded member, asks only
    /// its endpoints: if there are more members, the state is at best <see cref="HealthState.Unknown"/>. A view gets the state of the whole cluster.
    /// </remarks>
    /// <exception cref="AccessDeniedException">The password is wrong.</exception>
    public async Task<ClusterStatus> StatusAsync(CancellationToken cancellation = default)
    {
        SurveyLink link = await SurveyLink.OfAsync(_invoker, _options, cancellation).ConfigureAwait(false);
        HealthSurvey survey = await new MemberSearch(link, new MemberQuestions(link), hints: []).SurveyAsync().ConfigureAwait(false);
        _invoker.ThrowIfDisposed();
        return new ClusterStatus(ClusterVerdict.Of(survey), _invoker.Keys.Prefix);
    }

    /// <summary>Gets the members.</summary>
    /// <param name="linearizable">
    /// True to see all changes that were acknowledged before; false to accept what one member knows, which may be outdated.
    /// </param>
    /// <param name="cancellation">Cancels the call.</param>
    public async Task<IReadOnlyList<Member>> ListAsync(bool linearizable = true, CancellationToken cancellation = default) =>
        (await _invoker.UnaryAsync(ClusterMethods.MemberList, new MemberListRequest { Linearizable = linearizable }, _options, cancellation).ConfigureAwait(false)).Members;

    /// <summary>Adds a member. Start it afterwards with the initial cluster from the response.</summary>
    /// <param name="peerUrls">The URLs at which the other members reach it.</param>
    /// <param name="learner">True to add it as a learner, which has no vote.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public Task<MemberAddResponse> AddAsync(IEnumerable<string> peerUrls, bool learner = false, CancellationToken cancellation = default) =>
        _invoker.UnaryAsync(ClusterMethods.MemberAdd, new MemberAddRequest { PeerURLs = { peerUrls }, IsLearner = learner }, _options, cancellation);

    /// <summary>Removes a member.</summary>
    public Task<MemberRemoveResponse> RemoveAsync(ulong memberId, CancellationToken cancellation = default) =>
        _invoker.UnaryAsync(ClusterMethods.MemberRemove, new MemberRemoveRequest { ID = memberId }, _options, cancellation);

    /// <summary>Changes the peer URLs of a member.</summary>
    public Task<MemberUpdateResponse> UpdateAsync(ulong memberId, IEnumerable<string> peerUrls, CancellationToken cancellation = default) =>
        _invoker.UnaryAsync(ClusterMethods.MemberUpdate, new MemberUpdateRequest { ID = memberId, PeerURLs = { peerUrls } }, _options, cancellation);

    /// <summary>Promotes a learner to a voting member.</summary>
    public Task<MemberPromoteResponse> PromoteAsync(ulong memberId, CancellationToken cancellation = default) =>
        _invoker.UnaryAsync(ClusterMethods.MemberPromote, new MemberPromoteRequest { ID = memberId }, _options, cancellation);
}

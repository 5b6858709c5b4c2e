using Tenet.Protocol.Errors;
using Tenet.Server.Errors;

namespace Tenet.Server.Gate;

/// <summary>Words a learner's refusal so that its caller goes on to a voter (docs/spec/api.md, 2.1).</summary>
internal static class LearnerRefusals
{
    /// <summary>
    /// A stream of requests is refused after this time. Go's client gives up a single renewal if the stream ends before it has sent its request. And it
    /// repeats a refused one without a pause.
    /// </summary>
    public static readonly TimeSpan StreamDelay = TimeSpan.FromMilliseconds(50);

    private static readonly Version ChangedCode = new(3, 6);

    /// <summary>Go's client repeats a call only if code and text are exactly those of its own version of etcd.</summary>
    public static EtcdError OfCall(string clientVersion, Version clusterVersion)
    {
        Version expected = Version.TryParse(clientVersion, out Version? named) ? named : clusterVersion;
        return expected < ChangedCode ? MemberErrors.LearnerIsUnavailable : EtcdErrors.NotSupportedForLearner;
    }
}

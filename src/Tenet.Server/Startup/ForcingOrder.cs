using System.Text;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Server.Healing;
using Tenet.Server.Peers;

namespace Tenet.Server.Startup;

/// <summary>
/// <c>--force-new-cluster</c> is an order for one start, but it stays in unit files and manifests. So a file notes what has become of it, until a start
/// without the flag. The file is empty if the order was carried out, and has the reason if it was refused.
/// </summary>
internal sealed class ForcingOrder(MemberOptions options, IFileSystem files)
{
    private readonly string _path = Path.Combine(options.DataDirectory, DataFiles.Forced);

    /// <summary>True if the flag is set, and no start has carried it out.</summary>
    public bool IsOpen => options.ForceNewCluster && WholeFile.Read(files, _path) is not [];

    /// <summary>Null unless the flag is set, and a start has carried it out.</summary>
    public string? WhyIgnored => options.ForceNewCluster && !IsOpen
        ? $"--force-new-cluster has acted at an earlier start, and is ignored. Take it out of the settings. To force a new cluster again, delete {_path} and restart"
        : null;

    /// <summary>A refusal lasts. Otherwise a supervisor would repeat the start until the others are down for a moment, and then force their oldest data.</summary>
    /// <exception cref="MemberStartException">A peer has a leader, or had one at an earlier start.</exception>
    public async Task RequireLostClusterAsync(MemberEnvironment environment)
    {
        if (WholeFile.Read(files, _path) is { } earlier)
            throw Refusal($"an earlier start has found that {Encoding.UTF8.GetString(earlier)}");
        LossNote own = LoggedNames.Read(files, options);

        // The peers of a machine have its CA. They may have been restored since, with another cluster ID.
        SurveyQuestion question = new(
            own.PeerUrls.Union(PeerSurvey.ConfiguredUrls(options)), environment.Machine is null ? own.ClusterId : 0, HealingState.Healthy, 2 * options.ElectionTimeout);
        PeerSurvey peers = await PeerSurvey.TakeAsync(options, environment.Questions, question, environment.StartCancellation);

        // The others may still be electing this member's successor.
        if (!await peers.HasQuorumAsync(environment.Questions, options.RequestTimeout, environment.StartCancellation))
            return;
        string reason = $"--force-new-cluster would replace a cluster that still serves at {string.Join(", ", peers.Answers.Select(static answer => answer.Url))}";
        WholeFile.Write(files, _path, Encoding.UTF8.GetBytes(reason));
        throw Refusal(reason);
    }

    /// <summary>Must be durable before the member serves, because members can be added from then on.</summary>
    public void NoteStart(ILog log)
    {
        if (IsOpen)
            WholeFile.Write(files, _path, []);
        else if (WhyIgnored is { } ignored)
            log.Warn(ignored);
        else if (files.FileExists(_path))
            DurableName.Delete(files, _path);
    }

    private MemberStartException Refusal(string reason) =>
        new($"{reason}. Take the flag out of the settings. To go on with this member's data instead, stop all other members, delete {_path}, and start again");
}

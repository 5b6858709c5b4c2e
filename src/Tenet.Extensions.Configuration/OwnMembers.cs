using Microsoft.Extensions.Configuration;
using Tenet.Client;
using Tenet.Client.Embedding;

namespace Tenet.Extensions.Configuration;

/// <summary>
/// The members in this process that hold a source's settings. They start before the first read. Otherwise, after all instances were down, each
/// would wait for members that start only after their settings.
/// </summary>
internal sealed class OwnMembers
{
    /// <summary>The time in which a majority of the instances must be started. Instances that gave up sooner might never run together.</summary>
    private static readonly TimeSpan s_majorityWait = TimeSpan.FromMinutes(5);

    private readonly List<(IEmbeddedMember Member, Task Serves)> _started = [];
    private readonly List<string> _obstacles = [];
    private readonly TimeProvider _time;
    private readonly long _startedAt;

    public OwnMembers(IConfigurationBuilder builder, TenetClient client, TenetConfigurationOptions options)
    {
        (_time, _startedAt) = (client.TimeProvider, client.TimeProvider.GetTimestamp());
        SourceEndpoint[] endpoints = SourceEndpoint.AllOf(client);
        EmbeddedMembers host = EmbeddedMembers.Of(builder);
        if (options is { Optional: false, CacheFile: null })
            host.Required.AddRange(endpoints);
        foreach (IEmbeddedMember member in host.Members)
        {
            if (member.StartFor(endpoints) is { } serves)
                _started.Add((member, serves));
            else
                _obstacles.Add($"; the member in this process starts only with the host, because {member.Obstacle}");
        }
    }

    /// <summary>True while a member is starting, and may still find a majority in time.</summary>
    public bool AreStarting => _started.Exists(static one => !one.Serves.IsCompleted) && _time.GetElapsedTime(_startedAt) < s_majorityWait;

    public bool HaveFailed => _started.Exists(static one => one.Serves.IsFaulted);

    /// <summary>What the members have to do with a read that failed, as the end of a message.</summary>
    public string Remarks => string.Concat(_started.Count > 0 ? _started.Select(static one => RemarkOn(one.Serves)) : _obstacles);

    public void Abandon() => _started.ForEach(static one => one.Member.Abandon());

    private static string RemarkOn(Task serves) => serves switch
    {
        { IsCompleted: false } => "; the member in this process is still starting, and needs a majority of its cluster",
        { Exception.InnerException: { } failure } => $"; the member in this process has failed: {failure.Message}",
        _ => "",
    };
}

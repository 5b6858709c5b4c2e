using System.Globalization;
using Tenet.Foundation.Files;
using Tenet.Foundation.Text;
using Tenet.Server.Peers;

namespace Tenet.Server.Features.Sites;

/// <summary>What a standby knows of the cluster that it follows, or has taken over from (docs/spec/sites.md).</summary>
/// <param name="ClusterId">That cluster.</param>
/// <param name="Time">The standby has every write that was acknowledged before this time, by its own clock.</param>
/// <param name="Index">Its log must reach this index for that to hold.</param>
/// <param name="PeerUrls">The URLs of the other members.</param>
internal sealed record StandbyNote(ulong ClusterId, DateTimeOffset Time, ulong Index, IReadOnlyList<string> PeerUrls)
{
    private static readonly LineFile File = new(DataFiles.Standby, "tenet-standby 1");

    /// <returns>Null if the file is missing or damaged.</returns>
    public static StandbyNote? Read(IFileSystem files, string directory)
    {
        if (File.Read(files, directory)?.Split(' ') is not [var cluster, var time, var index, .. var urls])
            return null;
        if (!HexId.TryParse(cluster, out ulong id) || !DateTimeOffset.TryParse(time, CultureInfo.InvariantCulture, out DateTimeOffset at)
            || !ulong.TryParse(index, CultureInfo.InvariantCulture, out ulong applied))
        {
            return null;
        }

        return new StandbyNote(id, at, applied, urls);
    }

    public void Write(IFileSystem files, string directory) =>
        File.Write(files, directory, string.Create(CultureInfo.InvariantCulture, $"{ClusterId:x} {Time.UtcDateTime:O} {Index} {string.Join(' ', PeerUrls)}"));

    /// <summary>Asks which members of that cluster run.</summary>
    public Task<PeerSurvey> SurveyAsync(MemberOptions options, PeerQuestions questions, CancellationToken cancellation) =>
        PeerSurvey.TakeAsync(options, questions, new SurveyQuestion(PeerUrls, ClusterId, HealingState.Healthy, options.RequestTimeout), cancellation);
}

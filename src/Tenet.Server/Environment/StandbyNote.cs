using System.Globalization;
using System.Text;
using Tenet.Foundation.Checksums;
using Tenet.Foundation.Files;
using Tenet.Foundation.Text;
using Tenet.Server.Peers;

namespace Tenet.Server;

/// <summary>What a standby knows of the cluster that it follows, or has taken over from (docs/spec/sites.md).</summary>
/// <param name="ClusterId">That cluster.</param>
/// <param name="Time">The standby has every write that was acknowledged before this time, by its own clock.</param>
/// <param name="Index">Its log must reach this index for that to hold.</param>
/// <param name="PeerUrls">The URLs of the other members.</param>
internal sealed record StandbyNote(ulong ClusterId, DateTimeOffset Time, ulong Index, IReadOnlyList<string> PeerUrls)
{
    private const string FileName = "standby";

    /// <returns>Null if the file is missing or damaged.</returns>
    public static StandbyNote? Read(IFileSystem files, string directory)
    {
        byte[] bytes = WholeFile.ReadOrEmpty(files, Path.Combine(directory, FileName));
        if (Encoding.UTF8.GetString(bytes).Split(' ') is not [_, _, var cluster, var time, var index, .. var urls, _])
            return null;
        if (!HexId.TryParse(cluster, out ulong id) || !DateTimeOffset.TryParse(time, CultureInfo.InvariantCulture, out DateTimeOffset at)
            || !ulong.TryParse(index, CultureInfo.InvariantCulture, out ulong applied))
        {
            return null;
        }

        StandbyNote read = new(id, at, applied, urls);
        return read.ToBytes().AsSpan().SequenceEqual(bytes) ? read : null;
    }

    public void Write(IFileSystem files, string directory) => WholeFile.Write(files, Path.Combine(directory, FileName), ToBytes());

    /// <summary>Asks which members of that cluster run.</summary>
    public Task<PeerSurvey> SurveyAsync(MemberOptions options, PeerQuestions questions, CancellationToken cancellation) =>
        PeerSurvey.TakeAsync(options, questions, new SurveyQuestion(PeerUrls, ClusterId, HealingState.Healthy, options.RequestTimeout), cancellation);

    private byte[] ToBytes()
    {
        string line = string.Create(CultureInfo.InvariantCulture, $"tenet-standby 1 {ClusterId:x} {Time.UtcDateTime:O} {Index} {string.Join(' ', PeerUrls)}");
        return Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{line} {Crc32C.Compute(Encoding.UTF8.GetBytes(line)):x8}\n"));
    }
}

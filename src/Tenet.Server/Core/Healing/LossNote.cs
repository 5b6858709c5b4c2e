using Tenet.Foundation.Files;
using Tenet.Foundation.Text;

namespace Tenet.Server.Healing;

/// <summary>
/// The file <c>member/loss</c> (docs/spec/healing.md): the log beside it lacks something that its ID has promised. It is a part of the data, and goes
/// when that is deleted or restored. It does not say what to do.
/// </summary>
/// <param name="MemberId">The ID; 0 if unknown.</param>
/// <param name="ClusterId">Its cluster; 0 if unknown.</param>
/// <param name="PeerUrls">Whom to ask.</param>
internal sealed record LossNote(ulong MemberId, ulong ClusterId, IReadOnlyList<string> PeerUrls)
{
    private static readonly LineFile File = new(DataFiles.Loss, "tenet-loss 1", checksumFormat: "x");

    /// <summary>The leader whose heartbeat has shown the loss; 0 if none has.</summary>
    public ulong Leader { get; init; }

    /// <returns>Null if there is no file. A damaged one still says that something was lost.</returns>
    public static LossNote? Read(IFileSystem files, string directory)
    {
        if (WholeFile.Read(files, Path.Combine(directory, DataFiles.Loss)) is not { } bytes)
            return null;
        static ulong Number(string field) => HexId.TryParse(field, out ulong number) ? number : 0;
        if (File.Decode(bytes)?.Split(' ') is not [var id, var cluster, var leader, .. var urls])
            return new LossNote(0, 0, []);
        return new LossNote(Number(id), Number(cluster), urls) { Leader = Number(leader) };
    }

    public void Write(IFileSystem files, string directory) =>
        File.Write(files, directory, string.Join(' ', [HexId.Text(MemberId), HexId.Text(ClusterId), HexId.Text(Leader), .. PeerUrls]));
}

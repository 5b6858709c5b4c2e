using System.Text;
using Tenet.Foundation.Checksums;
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
    public const string FileName = "loss";

    private const string Head = "tenet-loss 1";

    /// <summary>The leader whose heartbeat has shown the loss; 0 if none has.</summary>
    public ulong Leader { get; init; }

    /// <returns>Null if there is no file. A damaged one still says that something was lost.</returns>
    public static LossNote? Read(IFileSystem files, string directory)
    {
        if (WholeFile.Read(files, Path.Combine(directory, FileName)) is not { } bytes)
            return null;
        static ulong Number(string field) => HexId.TryParse(field, out ulong number) ? number : 0;
        LossNote damaged = new(0, 0, []);
        if (Encoding.UTF8.GetString(bytes).Split(' ') is not [_, _, var id, var cluster, var leader, .. var urls, _])
            return damaged;
        LossNote note = new(Number(id), Number(cluster), urls) { Leader = Number(leader) };
        return note.ToBytes().AsSpan().SequenceEqual(bytes) ? note : damaged;
    }

    public void Write(IFileSystem files, string directory) => WholeFile.Write(files, Path.Combine(directory, FileName), ToBytes());

    private byte[] ToBytes()
    {
        string line = string.Join(' ', [Head, HexId.Text(MemberId), HexId.Text(ClusterId), HexId.Text(Leader), .. PeerUrls]);
        return Encoding.UTF8.GetBytes($"{line} {HexId.Text(Crc32C.Compute(Encoding.UTF8.GetBytes(line)))}\n");
    }
}

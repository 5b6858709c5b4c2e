using System.Globalization;
using Google.Protobuf;
using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Foundation.Text;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Tenetpb;

namespace Tenet.App.Machines;

/// <summary>The files of verdicts (docs/spec/verdict.md). One that stops the machine names the revision of its record, so it ends when a join or a restore brings another.</summary>
internal static class StoredVerdict
{
    private const int BesideMax = 32;

    private static readonly (string File, Verdict Plain)[] Kinds = [(MachineLayout.Superseded, Verdict.Superseded(null)), (MachineLayout.Removed, Verdict.Removed)];

    public static Verdict Read(PkiDirectory files)
    {
        foreach ((string file, Verdict plain) in Kinds)
        {
            if (files.Text(file)?.Split('\n') is [var revision, .. var more] && (files.Record is null || revision == RevisionOf(files)))
                return more is [_, var cause, ..] && SuccessionIn(cause) is { } succession ? Verdict.Superseded(succession) : plain;
        }

        // Older versions note a removal by dropping the CA's key.
        return files.Record is { Ca.Key: null } ? Verdict.Removed : Verdict.Member;
    }

    public static void Write(PkiDirectory files, Verdict verdict)
    {
        foreach ((string file, _) in Kinds.Where(kind => kind.Plain.Standing == verdict.Standing))
            files.Write(file, $"{RevisionOf(files)}\n{verdict.Reason}\n{TextOf(verdict.Succession)}");
        foreach ((string file, _) in Kinds.Where(kind => kind.Plain.Standing != verdict.Standing))
            DurableName.Delete(OsFileSystem.Instance, files[file]);
    }

    /// <summary>The later clusters beside which this one goes on. A line that cannot be read counts as none.</summary>
    public static Dictionary<ulong, Beside> ReadBeside(PkiDirectory files)
    {
        Dictionary<ulong, Beside> known = [];
        foreach (string line in files.Text(MachineLayout.Beside)?.Split('\n') ?? [])
        {
            if (line.Split(' ') is ["1", var id, ("heard" or "kept") and var word] && HexId.TryParse(id, out ulong cluster))
                known[cluster] = word == "kept" ? Beside.Kept : Beside.Heard;
        }

        return known;
    }

    public static void WriteBeside(PkiDirectory files, IEnumerable<KeyValuePair<ulong, Beside>> known) => files.Write(
        MachineLayout.Beside, string.Concat(known.TakeLast(BesideMax).Select(static one => $"1 {HexId.Text(one.Key)} {(one.Value == Beside.Kept ? "kept" : "heard")}\n")));

    private static string RevisionOf(PkiDirectory files) => (files.Record?.Revision ?? 0).ToString(CultureInfo.InvariantCulture);

    private static string TextOf(RecordedSuccession? succession) =>
        succession is null ? "" : string.Create(CultureInfo.InvariantCulture, $"1 {succession.TimeMillis} {Convert.ToHexStringLower(succession.ToByteArray())}\n");

    private static RecordedSuccession? SuccessionIn(string line)
    {
        try
        {
            return line.Split(' ') is ["1", _, var succession] ? RecordedSuccession.Parser.ParseChecked(Convert.FromHexString(succession)) : null;
        }
        catch (Exception damaged) when (damaged is FormatException or InvalidProtocolBufferException)
        {
            return null;
        }
    }
}

using System.Globalization;
using Google.Protobuf;
using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Tenetpb;
using Tenet.Server;

namespace Tenet.App.Machines;

/// <summary>The file of a verdict (docs/spec/verdict.md). It names the revision of the machine's record, so it ends when a join or a restore brings another.</summary>
internal static class StoredVerdict
{
    private static readonly (string File, Verdict Plain)[] Kinds =
        [(MachineLayout.Superseded, Verdict.Superseded(null)), (MachineLayout.Clone, Verdict.CloneOf("its address")), (MachineLayout.Removed, Verdict.Removed)];

    public static Verdict Read(PkiDirectory files)
    {
        foreach ((string file, Verdict plain) in Kinds)
        {
            if (files.Text(file)?.Split('\n') is [var revision, .. var more] && (files.Record is null || revision == RevisionOf(files)))
                return more is [var reason, var claim, ..] ? plain with { Reason = reason, Claim = ClaimIn(claim) } : plain;
        }

        // Older versions note a removal by dropping the CA's key.
        return files.Record is { Ca.Key: null } ? Verdict.Removed : Verdict.Member;
    }

    public static void Write(PkiDirectory files, Verdict verdict)
    {
        foreach ((string file, _) in Kinds.Where(kind => kind.Plain.Standing == verdict.Standing))
            files.Write(file, $"{RevisionOf(files)}\n{verdict.Reason}\n{TextOf(verdict.Claim)}");
        foreach ((string file, _) in Kinds.Where(kind => kind.Plain.Standing != verdict.Standing))
            WholeFile.Delete(OsFileSystem.Instance, files[file]);
    }

    private static string RevisionOf(PkiDirectory files) => (files.Record?.Revision ?? 0).ToString(CultureInfo.InvariantCulture);

    private static string TextOf(Claim? claim) =>
        claim is null ? "" : string.Create(CultureInfo.InvariantCulture, $"1 {claim.LocalMillis} {Convert.ToHexStringLower(claim.Succession.ToByteArray())}\n");

    private static Claim? ClaimIn(string line)
    {
        try
        {
            return line.Split(' ') is ["1", var time, var succession] && long.TryParse(time, CultureInfo.InvariantCulture, out long local)
                ? new Claim(RecordedSuccession.Parser.ParseChecked(Convert.FromHexString(succession)), local)
                : null;
        }
        catch (Exception damaged) when (damaged is FormatException or InvalidProtocolBufferException)
        {
            return null;
        }
    }
}

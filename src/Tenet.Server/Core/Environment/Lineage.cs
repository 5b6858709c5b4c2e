using System.Globalization;
using Tenet.Foundation.Files;
using Tenet.Foundation.Text;

namespace Tenet.Server;

/// <summary>Where a member's data comes from (docs/spec/histories.md). It is local, and a member without the file knows none of it.</summary>
/// <param name="History">A number that the members of one cluster share; 0 if unknown. Released versions have no markers, and tell clusters apart by it.</param>
/// <param name="CopiedAt">The index of the last database that this member took from another one.</param>
/// <param name="ComparedAt">The applied index at which all members last had this member's hash; 0 if never.</param>
internal sealed record Lineage(ulong History, ulong CopiedAt, ulong ComparedAt)
{
    private static readonly LineFile File = new(DataFiles.Lineage, "tenet-lineage 1");

    public static Lineage Unknown { get; } = new(0, 0, 0);

    /// <summary>True if the database is a witness of its own. A copy repeats its source's mistakes, until every member has agreed with it.</summary>
    public bool IsIndependent => ComparedAt > 0 && ComparedAt >= CopiedAt;

    /// <summary>The history, once another member is known to have it too; otherwise 0.</summary>
    public ulong SharedHistory => ComparedAt > 0 ? History : 0;

    /// <summary>Reads the file in a member's directory. A damaged one counts as missing: a changed digit must not look like another history.</summary>
    public static Lineage Read(IFileSystem files, string directory)
    {
        if (File.Read(files, directory)?.Split(' ') is not [var history, var copied, var compared])
            return Unknown;
        if (!HexId.TryParse(history, out ulong id) || !ulong.TryParse(copied, CultureInfo.InvariantCulture, out ulong copiedAt)
            || !ulong.TryParse(compared, CultureInfo.InvariantCulture, out ulong comparedAt))
        {
            return Unknown;
        }

        return new Lineage(id, copiedAt, comparedAt);
    }

    public void Write(IFileSystem files, string directory) => File.Write(files, directory, string.Create(CultureInfo.InvariantCulture, $"{History:x} {CopiedAt} {ComparedAt}"));
}

using System.Globalization;
using Tenet.CommandLine;
using Tenet.Foundation.Text;

namespace Tenet.Offline.Snapshots;

/// <summary>Formats the status of a snapshot.</summary>
/// <param name="asEtcd35">True for the output of etcdctl 3.5: it counts records instead of keys, and lacks the version of the schema.</param>
internal sealed class SnapshotStatusText(bool asEtcd35)
{
    private static readonly string[] Heads = ["hash", "revision", "total keys", "total size"];

    public void Write(SnapshotStatus status, string format, OutputWriter output)
    {
        switch (format)
        {
            case "simple":
                output.Line(string.Join(", ", Cells(status)));
                break;
            case "table":
                output.Write(TextTable.Draw(asEtcd35 ? Heads : [.. Heads, "version"], [Cells(status)]));
                break;
            case "fields":
                output.Line($"\"Hash\" : {status.Hash}");
                output.Line($"\"Revision\" : {status.Revision}");
                output.Line($"\"Keys\" : {TotalKeys(status)}");
                output.Line($"\"Size\" : {status.TotalSize}");
                if (!asEtcd35)
                    output.Line($"\"Version\" : {status.Version}");
                break;
            default:
                GoJsonWriter json = new GoJsonWriter().BeginObject()
                    .Name("hash").Number((ulong)status.Hash)
                    .Name("revision").Number(status.Revision)
                    .Name("totalKey").Number(TotalKeys(status))
                    .Name("totalSize").Number(status.TotalSize);
                output.Line((asEtcd35 ? json : json.Name("version").Text(status.Version)).EndObject().ToString());
                break;
        }
    }

    private string[] Cells(SnapshotStatus status)
    {
        string[] cells =
        [
            status.Hash.ToString("x", CultureInfo.InvariantCulture),
            status.Revision.ToString(CultureInfo.InvariantCulture),
            TotalKeys(status).ToString(CultureInfo.InvariantCulture),
            ByteCounts.Format(status.TotalSize),
        ];
        return asEtcd35 ? cells : [.. cells, status.Version];
    }

    private long TotalKeys(SnapshotStatus status) => asEtcd35 ? status.Records : status.Keys;
}

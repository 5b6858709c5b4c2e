using Tenet.Archive;
using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Server.Messages;

namespace Tenet.Server.Features.Archive;

/// <summary>A restored cluster says where it comes from before it writes anything else, so that no reader meets it without that.</summary>
internal sealed class OriginRecorder(ArchiveContext archive, IFileSystem files)
{
    private readonly LocalMember _member = archive.Member;

    /// <summary>Does nothing if this member was not restored, or if the archive has the origin.</summary>
    public void Record(CancellationToken cancellation)
    {
        string name = TimelineOrigin.NameOf(archive.Cluster);
        if (ReadOrigin() is not { } origin || archive.Objects.Store.List(name, cancellation).Count > 0)
            return;
        IEnumerable<Timeline> others = Timelines.Read(archive.Objects, cancellation).Without(archive.Cluster).All;
        origin = origin with
        {
            Seen = others.ToDictionary(static each => each.Cluster, static each => each.Catalog.End.Index),
            SeenTime = others.Select(static each => each.Catalog.LastWritten).Append(DateTimeOffset.UnixEpoch).Max(),
        };
        archive.Objects.WriteClear(name, origin.ToJson(), cancellation);
        _member.Log.Info("began a new timeline in the archive", archive.Field, new LogField("parent", origin.Parent), new LogField("parent-revision", origin.Fork.Revision));
    }

    private TimelineOrigin? ReadOrigin()
    {
        string path = Path.Combine(_member.Options.MemberDirectory, DataFiles.Timeline);
        if (!files.FileExists(path))
            return null;
        try
        {
            using IFile file = files.Open(path, FileOpenMode.Existing, FileAccess.Read);
            byte[] text = new byte[4096];
            TimelineOrigin origin = TimelineOrigin.Parse(text.AsMemory(0, file.Read(text, 0)), path);
            return origin.Cluster == archive.Cluster ? origin : null;
        }
        catch (CorruptionException damage)
        {
            _member.Log.Warn("cannot tell the archive from which cluster this one was restored", archive.Field, new LogField("error", damage.Message));
            return null;
        }
    }
}

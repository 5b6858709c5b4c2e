using Tenet.Archive;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.State.Apply;

namespace Tenet.Offline.Archives;

/// <summary>Finds requests to change users, roles or authentication between a state and the next revision. They make no revision of their own.</summary>
internal static class LaterAccessChanges
{
    /// <param name="archive">The archive.</param>
    /// <param name="catalog">The timeline's objects.</param>
    /// <param name="state">The state.</param>
    /// <param name="entryOf">Gets the entry that made a revision. That takes a replay, so it is asked only if the marks do not tell.</param>
    /// <param name="cancellation">Ends the search.</param>
    /// <returns>A state of the same revision that has them all; null if there are none.</returns>
    /// <exception cref="IOException">The archive cannot tell.</exception>
    public static ArchivePoint? Find(ArchiveObjects archive, ArchiveCatalog catalog, ArchivePoint state, Func<long, ulong> entryOf, CancellationToken cancellation)
    {
        ArchivePoint? found = null;
        ulong? unmarked = null;
        foreach (ArchivedItem item in ItemsAfter(archive, catalog, state.Index, cancellation))
        {
            if (!item.IsMark)
                unmarked ??= ChangesAccess(item.Entry) ? item.Entry.Index : null;
            else if (item.Mark.Point.Revision > state.Revision)
                break;
            else if (unmarked is not null)
                (found, unmarked) = (item.Mark.Point, null);
        }

        if (unmarked is null)
            return found;
        ulong last = entryOf(state.Revision + 1) - 1;
        return unmarked <= last ? new ArchivePoint(last, state.Revision, default) : found;
    }

    private static IEnumerable<ArchivedItem> ItemsAfter(ArchiveObjects archive, ArchiveCatalog catalog, ulong position, CancellationToken cancellation)
    {
        foreach (ObjectName name in catalog.Entries.Where(each => each.Last.Index > position).TakeWhile(each => each.First <= position + 1))
        {
            using ArchiveObject content = archive.Open(name, cancellation);
            foreach (ArchivedItem item in EntriesObject.Read(content, name, cancellation).SkipWhile(item => item.IsMark || item.Entry.Index <= position))
                yield return item;
            position = name.Last.Index;
        }

        if (position < catalog.End.Index)
            throw new ArchiveException($"entry {position + 1} is missing");
    }

    private static bool ChangesAccess(in Entry entry)
    {
        try
        {
            return entry.Type == EntryType.Normal && ChangesAccess(EntryDecoder.Decode(entry.Data.Span, entry.Index));
        }
        catch (UnsupportedEntryException unreadable)
        {
            throw new ArchiveException(unreadable.Message);
        }
    }

    private static bool ChangesAccess(InternalRaftRequest? request) => request
        is { AuthEnable: not null } or { AuthDisable: not null }
        or { AuthUserAdd: not null } or { AuthUserDelete: not null } or { AuthUserChangePassword: not null }
        or { AuthUserGrantRole: not null } or { AuthUserRevokeRole: not null }
        or { AuthRoleAdd: not null } or { AuthRoleDelete: not null }
        or { AuthRoleGrantPermission: not null } or { AuthRoleRevokePermission: not null };
}

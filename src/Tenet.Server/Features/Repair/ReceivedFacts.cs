using System.Runtime.CompilerServices;
using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Server.Apply;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.State.Backends;
using Tenet.State.Leases;
using Tenet.State.Mvcc;

namespace Tenet.Server.Features.Repair;

/// <summary>What reading a peer's database has shown.</summary>
/// <param name="Index">Its consistent index.</param>
/// <param name="Hash">The hash of its history.</param>
/// <param name="Contradicts">True if this member can still read a record that has other content there. Healing would replace that record.</param>
internal sealed record ReceivedFacts(ulong Index, HashKvResult Hash, bool Contradicts)
{
    private static readonly BackendOptions ReadOnly = new() { ReadOnly = true, LockTimeout = TimeSpan.Zero };

    /// <summary>Verifies every page of the file, hashes it, and compares it with what is left of this member's database.</summary>
    /// <exception cref="IOException">The file is damaged or gone.</exception>
    public static ReceivedFacts Read(LocalMember member, IFileSystem files, bool hasDatabase, MemberData data, string path)
    {
        using Backend received = Backend.Open(files, path, ReadOnly);
        using (BackendImage image = received.OpenImage())
            image.Verify();
        bool contradicts = ContradictsOwn(member, files, hasDatabase, data, received);

        // This disk has damaged data, so it gets the member's index only if two may not fit into the memory.
        using IDisposable? spill = data.IndexSpiller.Spill(data.Memory.Plan.StateBytesMax / 2);
        return new ReceivedFacts(received.ConsistentIndex, HashOf(received), contradicts);
    }

    // Nothing refers to the second index once this method has returned, so the member's own can come back.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static HashKvResult HashOf(Backend received)
    {
        using MvccStore store = MvccStore.Restore(received, new Lessor(received, new LessorOptions()), SequentialRunner.Instance);
        return store.HashKv(0).OrThrow();
    }

    private static bool ContradictsOwn(LocalMember member, IFileSystem files, bool hasDatabase, MemberData data, Backend received)
    {
        try
        {
            // A place that the disk cannot deliver would end the process when it is read through the mapping.
            DiskReading.All(files, member.Options.BackendPath);
            using Backend? damaged = hasDatabase ? null : Backend.Open(files, member.Options.BackendPath, ReadOnly);
            using BackendRead own = (damaged ?? data.Backend).OpenRead();
            using BackendRead theirs = received.OpenRead();
            return AnyDiffers(own, theirs.Scan(Bucket.Key, []), member.StoppingToken);
        }
        catch (Exception unreadable) when (unreadable is CorruptionException or FileNotFoundException)
        {
            // Nothing of this member's database can be read, so nothing can be lost.
            return false;
        }
    }

    private static bool AnyDiffers(BackendRead own, BackendCursor theirs, CancellationToken cancellation)
    {
        while (theirs.MoveNext())
        {
            cancellation.ThrowIfCancellationRequested();
            try
            {
                if (own.TryGet(Bucket.Key, theirs.Key, out ReadOnlySpan<byte> value) && !value.SequenceEqual(theirs.Value))
                    return true;
            }
            catch (CorruptionException)
            {
                // This record is on a damaged page.
            }
        }

        return false;
    }
}

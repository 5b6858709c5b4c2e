using System.Buffers.Binary;
using Tenet.Foundation.Files;

namespace Tenet.Simulation.Planted;

/// <summary>A file system that leaves out syncs of the write-ahead log, depending on what kinds of records were written since the last one.</summary>
/// <param name="inner">The real one.</param>
/// <param name="leavesOut">Whether a sync is left out that covers entries (first) and hard states (second).</param>
internal sealed class WalSyncFilter(IFileSystem inner, Func<bool, bool, bool> leavesOut) : FileSystemFilter(inner)
{
    protected override IFile Wrap(IFile file) => file.Path.EndsWith(".wal", StringComparison.Ordinal) ? new WalFile(file, leavesOut) : file;

    private sealed class WalFile(IFile file, Func<bool, bool, bool> leavesOut) : FileFilter(file)
    {
        private const int EntryType = 2;
        private const int StateType = 3;
        private bool _entries;
        private bool _states;
        private bool _others;

        public override void Write(ReadOnlySpan<byte> buffer, long offset)
        {
            Look(buffer);
            base.Write(buffer, offset);
        }

        public override void SyncData()
        {
            // Headers and snapshot records are synced in any case: without them there would be no log to look at.
            if (_others || !leavesOut(_entries, _states))
                base.SyncData();
            _entries = _states = _others = false;
        }

        /// <summary>Walks through the frames: a length with its padding, then a record whose first field is its type (docs/spec/storage.md, 2.3).</summary>
        private void Look(ReadOnlySpan<byte> frames)
        {
            while (frames.Length > sizeof(long) + 1)
            {
                ulong field = BinaryPrimitives.ReadUInt64LittleEndian(frames);
                long length = (long)(field & 0x00ff_ffff_ffff_ffff);
                long padding = (field >> 63) == 1 ? (long)(field >> 56) & 7 : 0;
                if (length == 0 || frames[sizeof(long)] != 0x08)
                    return;
                int type = frames[sizeof(long) + 1];
                _entries |= type == EntryType;
                _states |= type == StateType;
                _others |= type is not (EntryType or StateType);
                long next = sizeof(long) + length + padding;
                if (next >= frames.Length)
                    return;
                frames = frames[(int)next..];
            }
        }
    }
}

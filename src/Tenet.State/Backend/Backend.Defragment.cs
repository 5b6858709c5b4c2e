using System.Globalization;
using Tenet.Bolt;
using Tenet.Foundation;
using Tenet.Foundation.Files;

namespace Tenet.State.Backends;

/// <content>
/// Defragmentation (docs/spec/storage.md, 6.8): <see cref="BackendDefragmentation"/> copies the data; this part provides its views and replaces the
/// file with the copy. <c>_commitGate</c> is held briefly at the start of each round, and at the end for copying the last batches, the rename and its
/// sync. Writes collect in the open batch meanwhile; <c>_gate</c> is taken only to exchange the files.
/// </content>
public sealed partial class Backend
{
    private const string CopyInfix = ".tmp.";
    private const int StepOperations = 10_000;
    private const long StepBytes = 8 << 20;

    private volatile BackendDefragmentation? _defragmentation;

    /// <summary>True during a defragmentation.</summary>
    public bool IsDefragmenting => _defragmentation != null;

    /// <summary>True while a defragmentation would have to remember each deleted record.</summary>
    internal bool HoldsCompactions => _defragmentation is { IsObsolete: false };

    /// <summary>Makes a running defragmentation obsolete, unless it has begun its rename. It waits for nothing. Any thread.</summary>
    internal void AbandonDefragmentation() => _defragmentation?.BecomeObsolete();

    /// <summary>Defragments the file in one go. Any thread, but no other defragmentation may be running.</summary>
    /// <exception cref="IOException">
    /// The copy failed and the old file is still in use; or, after the rename, the member must stop.
    /// </exception>
    public void Defragment()
    {
        using BackendDefragmentation defragmentation = BeginDefragmentation(takesWrites: false);
        while (defragmentation.Step(StepOperations, defragmentation.StepThatFits(StepBytes)))
        {
            // Repeats until little is left.
        }

        defragmentation.Switch();
    }

    /// <summary>
    /// Starts a defragmentation. Only one can run at a time. The caller disposes it; if the backend is closed before, the backend does.
    /// </summary>
    /// <exception cref="IOException">The copy cannot be created, or the backend has failed before.</exception>
    internal BackendDefragmentation BeginDefragmentation(bool takesWrites = true)
    {
        DefragmentationSpace space = new(this, CopySpace.Beside(_files, _path), takesWrites);
        string path = FreeName();
        BoltDatabase? copy = null;
        try
        {
            // Always synced, even if commits are not: the copy replaces a file that may be complete on disk.
            copy = BoltDatabase.Open(_files, path, BoltOptionsOf(_options) with { NoSync = false, PageSize = _database.PageSize });
            lock (_commitGate)
            {
                ObjectDisposedException.ThrowIf(_disposed, this);
                ThrowIfFailed();
                Invariant.That(_defragmentation == null, $"{_path} is defragmented twice at once");
                _committed.Acquire();
                return _defragmentation = new BackendDefragmentation(this, _committed, copy, space);
            }
        }
        catch
        {
            copy?.Dispose();
            RemoveCopy(path);
            throw;
        }
    }

    /// <summary>
    /// Gets the committed state that contains all changes missed so far, as the source for the next round of a defragmentation.
    /// </summary>
    /// <param name="take">Gets the missed changes; false if there should be no further round.</param>
    internal CommittedState? TakeMissed(Func<bool> take)
    {
        lock (_commitGate)
        {
            if (_defragmentation is not { IsObsolete: false } || !take())
                return null;
            _committed.Acquire();
            return _committed;
        }
    }

    internal bool Switch(BackendDefragmentation defragmentation, CancellationToken awaited)
    {
        lock (_commitGate)
        {
            if (defragmentation.IsObsolete)
                return false;
            ThrowIfFailed();
            if (!defragmentation.TryCopyRest(_committed, awaited))
                return false;
            _checkpoint?.CommitNote(defragmentation.Copy);
            FileReplacement.Replace(_files, defragmentation.Copy.Path, _path);
            try
            {
                // After the rename nothing may be committed to the old file, even if a later step fails. Nothing may be committed to the new file
                // until the rename is durable: a power cut would bring the old one back.
                _files.SyncDirectory(System.IO.Path.GetDirectoryName(_path)!);
                BoltDatabase copy = defragmentation.Copy;
                copy.Renamed(_path, _options.UnsafeNoFsync);
                _committed.CloseDatabaseWithIt(TakesReplaced);
                defragmentation.OnSwitched();
                Publish(copy, new CommittedState(copy), committed: null);
            }
            catch (Exception e)
            {
                _failure = e;
                throw;
            }

            _defragmentation = null;
            return true;
        }
    }

    /// <summary>Stops passing commits to a defragmentation.</summary>
    internal void Forget(BackendDefragmentation defragmentation)
    {
        lock (_commitGate)
        {
            if (_defragmentation == defragmentation)
                _defragmentation = null;
        }
    }

    /// <summary>Deletes a copy that will not be used.</summary>
    internal void RemoveCopy(string path)
    {
        try
        {
            _files.DeleteFile(path);
        }
        catch (IOException)
        {
            // The failure of the disk has been reported already. A leftover copy is deleted at the next start.
        }
    }

    private static void RemoveLeftovers(IFileSystem files, string path)
    {
        string directory = System.IO.Path.GetDirectoryName(path)!;
        string prefix = System.IO.Path.GetFileName(path) + CopyInfix;
        foreach (string name in files.List(directory))
        {
            if (name.StartsWith(prefix, StringComparison.Ordinal))
                files.DeleteFile(System.IO.Path.Combine(directory, name));
        }
    }

    private string FreeName()
    {
        for (int number = 1; ; number++)
        {
            string name = _path + CopyInfix + number.ToString(CultureInfo.InvariantCulture);
            if (!_files.FileExists(name))
                return name;
        }
    }
}

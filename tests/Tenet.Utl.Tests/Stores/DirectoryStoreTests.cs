using Tenet.Archive;
using Tenet.Foundation.Files;

namespace Tenet.Utl.Tests.Stores;

public sealed class DirectoryStoreTests : StoreTests
{
    private readonly TemporaryDirectory _directory = new();
    private readonly Share _share = new(OsFileSystem.Instance);

    public DirectoryStoreTests() => Store = new DirectoryStore(_share, _directory.Path);

    private protected override IArchiveStore Store { get; }

    private protected override IArchiveStore Misplaced => new DirectoryStore(_share, _directory["unmounted"]);

    private protected override IEnumerable<Func<int, Func<bool>>> Losses => [_share.Lose];

    private protected override bool RepeatsItself => false;

    private protected override void ForbidDeletions() => _share.KeepsObjects = true;

    private protected override void Close() => _directory.Dispose();

    /// <summary>A network file system that can carry out a call, and then report a timeout.</summary>
    private sealed class Share(IFileSystem files) : IFileSystem
    {
        private int _stepsLeft = int.MaxValue;

        public bool KeepsObjects { get; set; }

        public Func<bool> Lose(int step)
        {
            _stepsLeft = step;
            return () => Interlocked.Exchange(ref _stepsLeft, int.MaxValue) <= 0;
        }

        public IFile Open(string path, FileOpenMode mode, FileAccess access, UnixFileMode permissions)
        {
            IFile file = files.Open(path, mode, access, permissions);
            if (_stepsLeft == 1)
                file.Dispose();
            Answer();
            return file;
        }

        public bool FileExists(string path) => files.FileExists(path);

        public bool DirectoryExists(string path) => files.DirectoryExists(path);

        public void CreateDirectory(string path) => Answer(() => files.CreateDirectory(path));

        public IReadOnlyList<string> List(string directory)
        {
            Answer();
            return files.List(directory);
        }

        public void Rename(string source, string target) => Answer(() => files.Rename(source, target));

        public void DeleteFile(string path)
        {
            if (KeepsObjects && files.FileExists(path))
                throw new IOException($"cannot delete {path}: Operation not permitted");
            Answer(() => files.DeleteFile(path));
        }

        public void DeleteDirectory(string path) => Answer(() => files.DeleteDirectory(path));

        public void SyncDirectory(string path) => Answer(() => files.SyncDirectory(path));

        private void Answer(Action? call = null)
        {
            call?.Invoke();
            if (--_stepsLeft == 0)
                throw new IOException("Connection timed out");
        }
    }
}

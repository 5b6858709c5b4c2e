using Tenet.Foundation;

namespace Tenet.Archive;

/// <summary>Opens objects in order. While the caller reads one, the next are downloaded, so a distant store costs its latency once for many.</summary>
/// <param name="archive">The archive.</param>
/// <param name="names">The objects, in the order in which they are opened.</param>
/// <param name="isParallel">False to use no other thread and no memory: each object is fetched when it is opened.</param>
/// <param name="cancellation">Ends the downloads.</param>
internal sealed class FetchAhead(ArchiveObjects archive, IReadOnlyList<ObjectName> names, bool isParallel, CancellationToken cancellation) : IDisposable
{
    private const int ObjectsAhead = 32;

    /// <summary>So much of each object is fetched ahead. The rest waits in its connection.</summary>
    private const int HeadBytes = 2 << 20;

    private readonly CancellationTokenSource _ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
    private readonly Queue<Task<Stream>> _downloads = [];
    private int _next;

    /// <summary>Opens the next object. If that fails, the call after it opens the one after it.</summary>
    public ArchiveObject OpenNext()
    {
        if (!isParallel)
            return archive.Open(names[_next++], cancellation);
        while (_downloads.Count < ObjectsAhead && _next + _downloads.Count < names.Count)
            _downloads.Enqueue(Start(names[_next + _downloads.Count].ToString(), _ending.Token));
        return archive.Open(names[_next++].ToString(), _downloads.Dequeue().GetAwaiter().GetResult);
    }

    public void Dispose()
    {
        _ending.Cancel();
        foreach (Task<Stream> download in _downloads)
        {
            ((Task)download).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
            if (download.IsCompletedSuccessfully)
                download.GetAwaiter().GetResult().Dispose();
        }

        _ending.Dispose();
    }

    // A store blocks its caller, and may itself need the thread pool.
    private Task<Stream> Start(string name, CancellationToken ending) =>
        Task.Factory.StartNew(() => Download(name, ending), ending, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private Stream Download(string name, CancellationToken ending)
    {
        Stream? source = archive.Read(name, ending);
        try
        {
            MemoryStream head = new();
            byte[] piece = new byte[16 * 1024];
            int read = 1;
            while (read > 0 && head.Length < HeadBytes)
            {
                read = source.Read(piece, 0, piece.Length);
                head.Write(piece, 0, read);
            }

            head.Position = 0;
            if (read == 0)
                return head;
            Joined whole = new(head, source);
            source = null;
            return whole;
        }
        finally
        {
            source?.Dispose();
        }
    }

    private sealed class Joined(MemoryStream head, Stream rest) : SequentialStream
    {
        public override bool CanRead => true;

        public override int Read(byte[] buffer, int offset, int count) => head.Position < head.Length ? head.Read(buffer, offset, count) : rest.Read(buffer, offset, count);

        protected override void Dispose(bool disposing)
        {
            if (disposing)
                rest.Dispose();
            base.Dispose(disposing);
        }
    }
}

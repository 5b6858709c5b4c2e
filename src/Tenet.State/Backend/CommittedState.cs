using Tenet.Bolt;
using Tenet.Foundation;
using Tenet.Foundation.Files;

namespace Tenet.State.Backends;

/// <summary>
/// The state of the file at one commit, shared by all reads that started before the next one. The last of them to end closes the read
/// transaction, and also the database if it was replaced.
/// </summary>
/// <remarks>
/// Several threads look up keys in its buckets at the same time, which only reads pages. Cursors belong to a single read.
/// </remarks>
internal sealed class CommittedState
{
    private readonly BoltReadTransaction _transaction;
    private readonly BoltBucket?[] _buckets = new BoltBucket?[BucketNames.Count];
    private readonly BoltDatabase _database;
    private bool _closesDatabase;
    private Action<IFile>? _takesFile;
    private int _references = 1;

    public CommittedState(BoltDatabase database)
    {
        _database = database;
        _transaction = database.BeginRead();
        try
        {
            for (int i = 0; i < BucketNames.Count; i++)
                _buckets[i] = _transaction.Bucket(BucketNames.Of((Bucket)i));
            if (Bucket(Backends.Bucket.Key) is { } records)
                UnverifiedRecords = _transaction.WithoutChecksums(records);
        }
        catch
        {
            // An open read keeps the file locked.
            _transaction.Dispose();
            throw;
        }
    }

    public BoltReadTransaction Transaction => _transaction;

    public string Path => _database.Path;

    /// <summary>Bucket <c>key</c> without the checks of its pages. A record from it must be compared with the table.</summary>
    public BoltBucket? UnverifiedRecords { get; }

    public BoltBucket? Bucket(Bucket bucket) => _buckets[(int)bucket];

    public void Acquire()
    {
        int references = Interlocked.Increment(ref _references);
        Invariant.That(references > 1, $"a read began on a state of the file that nobody holds any more");
    }

    /// <summary>Closes the database together with this state, because it is no longer used afterwards.</summary>
    /// <param name="takesFile">Receives the file; null to close it.</param>
    public void CloseDatabaseWithIt(Action<IFile>? takesFile = null)
    {
        _takesFile = takesFile;
        _closesDatabase = true;
    }

    public void Release()
    {
        if (Interlocked.Decrement(ref _references) > 0)
            return;
        _transaction.Dispose();
        if (_closesDatabase)
            _database.DisposeInto(_takesFile);
    }
}

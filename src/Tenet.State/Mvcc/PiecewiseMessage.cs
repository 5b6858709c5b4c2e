using Tenet.Protocol.Accounting;

namespace Tenet.State.Mvcc;

/// <summary>
/// A response of unknown size. It is read twice, in steps: once for its length, which gRPC sends first, and once to encode it as its caller reads.
/// One thread at a time.
/// </summary>
internal abstract class PiecewiseMessage : IDisposable
{
    /// <summary>Neither gRPC nor the JSON gateway sends a longer message, so measuring stops here.</summary>
    protected const long LengthMax = int.MaxValue;

    /// <summary>The size of the encoded message. Known after <see cref="Measure"/>.</summary>
    public abstract long Length { get; }

    /// <summary>The largest part that cannot be split.</summary>
    public abstract int LargestPart { get; }

    /// <summary>True if its steps read nothing from the store, so that they are quick.</summary>
    public abstract bool IsInMemory { get; }

    /// <summary>Finds the length.</summary>
    /// <param name="account">The call. Spare memory may be charged to it, to keep what was read.</param>
    /// <exception cref="ViewRevokedException">The view is revoked.</exception>
    public abstract IEnumerable<ReadStep> Measure(CallAccount account);

    /// <summary>Encodes the message. Only a watch response can do that more than once.</summary>
    /// <exception cref="ViewRevokedException">The view is revoked.</exception>
    public abstract IEnumerable<ReadStep> Write(RecordSink sink);

    public abstract void Dispose();
}

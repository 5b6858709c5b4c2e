using Tenet.Foundation.Hashes;
using Tenet.Protocol.Accounting;
using Tenet.Server.Threads;

namespace Tenet.Server.Services;

/// <summary>
/// The SHA-256 of a snapshot that is being sent. Without the CPU's SHA instructions it takes as long as reading and sending together. So one group of
/// chunks is hashed on the thread pool while the caller reads and sends the next.
/// </summary>
internal sealed class SnapshotDigest(Completions completions, CallAccount account) : IAsyncDisposable
{
    private const int GroupBytes = 256 * 1024;

    private readonly FileDigest _digest = new();
    private List<ReadOnlyMemory<byte>> _group = [];
    private Task _hashing = Task.CompletedTask;
    private int _groupBytes;
    private int _hashingBytes;

    /// <summary>Adds the next bytes, which must not change afterwards.</summary>
    public ValueTask AppendAsync(ReadOnlyMemory<byte> chunk)
    {
        _group.Add(chunk);
        _groupBytes += chunk.Length;
        account.Charge(chunk.Length);
        return _groupBytes < GroupBytes ? default : HashGroupAsync();
    }

    public async ValueTask<byte[]> FinishAsync()
    {
        await HashGroupAsync();
        await _hashing;
        return _digest.Finish();
    }

    public async ValueTask DisposeAsync()
    {
        await _hashing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        account.Charge(-(_groupBytes + _hashingBytes));
        _digest.Dispose();
    }

    private async ValueTask HashGroupAsync()
    {
        await _hashing;
        account.Charge(-_hashingBytes);
        List<ReadOnlyMemory<byte>> group = _group;
        (_group, _hashingBytes, _groupBytes) = ([], _groupBytes, 0);
        if (completions.OnPool)
            _hashing = Task.Run(() => Hash(group));
        else
            Hash(group);
    }

    private void Hash(List<ReadOnlyMemory<byte>> group)
    {
        foreach (ReadOnlyMemory<byte> chunk in group)
            _digest.Append(chunk.Span);
    }
}

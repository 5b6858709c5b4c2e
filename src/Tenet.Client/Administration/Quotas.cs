using Google.Protobuf;
using Tenet.Client.Calls;
using Tenet.Client.Prefixes;
using Tenet.Client.Space;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Client;

/// <summary>
/// Limits the bytes and the keys below a prefix. A full prefix refuses new keys with <see cref="NoSpaceException"/>. All calls need root, and throw
/// <see cref="UnsupportedException"/> against etcd.
/// </summary>
/// <remarks>In a view, prefixes are relative to the view, and the empty one stands for all of it. Quotas outside or above it are not listed.</remarks>
public sealed class Quotas
{
    private readonly OwnCalls _calls;
    private readonly KeyPrefix _view;

    internal Quotas(ClientInvoker invoker, CallOptions options) => (_calls, _view) = (new(invoker, options), new(invoker.Keys.Prefix));

    /// <summary>Sets the quota of a prefix, and replaces both limits that it had. No key is deleted if the prefix is already over it.</summary>
    /// <param name="prefix">The prefix. With that of the view, it has 1 to 1,024 bytes.</param>
    /// <param name="bytesMax">The limit for the current versions of the keys; null for none.</param>
    /// <param name="keysMax">The limit for the number of keys; null for none.</param>
    /// <param name="cancellation">Cancels the call. The quota may be set all the same.</param>
    /// <exception cref="ArgumentException">The prefix is empty, no limit is given, or a limit is not positive.</exception>
    public async Task<QuotaStatus> SetAsync(string prefix, long? bytesMax = null, long? keysMax = null, CancellationToken cancellation = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(bytesMax ?? 1, nameof(bytesMax));
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(keysMax ?? 1, nameof(keysMax));
        if (bytesMax is null && keysMax is null)
            throw new ArgumentException($"a quota needs {nameof(bytesMax)}, {nameof(keysMax)} or both; {nameof(DeleteAsync)} removes one");
        PrefixQuota quota = new() { Prefix = Whole(prefix), Bytes = bytesMax ?? 0, Keys = keysMax ?? 0 };
        return new(await PutAsync(quota, cancellation).ConfigureAwait(false), _view);
    }

    /// <summary>Deletes the quota of a prefix. Its keys stay. Returns true if it had one.</summary>
    /// <exception cref="ArgumentException">The prefix is empty.</exception>
    public async Task<bool> DeleteAsync(string prefix, CancellationToken cancellation = default)
    {
        try
        {
            await RemoveAsync(Whole(prefix), cancellation).ConfigureAwait(false);
            return true;
        }
        catch (CallException refusal) when (refusal.Code == StatusCode.NotFound)
        {
            return false;
        }
    }

    /// <summary>Gets the quotas with their use, in the order of their prefixes.</summary>
    public async Task<IReadOnlyList<QuotaStatus>> ListAsync(CancellationToken cancellation = default) =>
        [.. (await FillsAsync(cancellation).ConfigureAwait(false)).Where(fill => _view.Holds(fill.Quota.Prefix)).Select(fill => new QuotaStatus(fill, _view))];

    /// <summary>This and the next two take and give whole prefixes, also in a view.</summary>
    internal async Task<QuotaFill> PutAsync(PrefixQuota quota, CancellationToken cancellation) =>
        (await _calls.CallAsync(Routes.QuotaSet, quota, cancellation).ConfigureAwait(false)).Quotas[0];

    internal Task RemoveAsync(ByteString prefix, CancellationToken cancellation) => _calls.CallAsync(Routes.QuotaDelete, new() { Prefix = prefix }, cancellation);

    internal async Task<IReadOnlyList<QuotaFill>> FillsAsync(CancellationToken cancellation) =>
        (await _calls.CallAsync(Routes.QuotaList, new(), cancellation).ConfigureAwait(false)).Quotas;

    private ByteString Whole(string prefix)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        return _view.Add(Bytes.Of(prefix)) is { IsEmpty: false } whole
            ? whole
            : throw new ArgumentException("a quota needs a prefix; --quota-backend-bytes of the members limits all keys together", nameof(prefix));
    }
}

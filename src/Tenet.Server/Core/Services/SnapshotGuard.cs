using Tenet.Foundation.Guests;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Errors;
using Tenet.Server.Messages;
using Tenet.State.Apply;
using Tenet.State.Backends;

namespace Tenet.Server.Services;

/// <summary>
/// Cuts off a client's snapshot before it fills the quota. While a snapshot is being sent, no page of the file is used again, so every write makes the
/// file larger.
/// </summary>
internal sealed class SnapshotGuard : IDisposable
{
    /// <summary>A snapshot that is read promptly is left alone, even in a file that is nearly full.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly ITimer _timer;
    private volatile bool _isCut;

    public SnapshotGuard(LocalMember member, Backend backend, CallAccount account)
    {
        long given = member.Options.QuotaBackendBytes;
        long quota = given > 0 ? given : Quota.DefaultBytes;
        long size = backend.Size;
        long left = given < 0 ? quota : quota - size;
        // A full database needs a backup most, and deletions make it grow a little too.
        long growthMax = Math.Max(left / 2, quota / 20);
        _timer = Guard.Timer(member.Clock, () => Check(member, account, backend.Size - size, growthMax), Grace, Interval, member.Log);
    }

    /// <summary>Ends a call that has no transport to do it.</summary>
    public void ThrowIfCut()
    {
        if (_isCut)
            throw LimitErrors.SnapshotTooSlow.ToException();
    }

    public void Dispose() => _timer.Dispose();

    private void Check(LocalMember member, CallAccount account, long growth, long growthMax)
    {
        if (growth <= growthMax || account.ShedReason is not null)
            return;
        member.Log.Warn("cut off a snapshot that was read too slowly", new LogField("client", account.Caller.Name), new LogField("database-growth-bytes", growth));
        _isCut = true;
        account.Shed(LimitErrors.SnapshotTooSlow);
    }
}

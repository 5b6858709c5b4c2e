using System.Diagnostics;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Ctl.Leases;

/// <summary><c>lease revoke --unused</c></summary>
internal sealed class UnusedLeases(Session session, BulkCalls calls)
{
    private const int CallsAtOnce = 64;

    /// <summary>A larger answer about a lease has keys, and need not be read.</summary>
    private const int AnswerBytesMax = 64 << 10;

    /// <summary>Most leases get their first key right after the grant. That put must not fall between the check and the revocation.</summary>
    private static readonly TimeSpan TimeToAttach = TimeSpan.FromSeconds(1);

    /// <summary>The client repeats a revocation by itself during an outage, and the check gets old meanwhile.</summary>
    private static readonly CallOptions SoonAfterCheck = new() { Timeout = TimeSpan.FromSeconds(5) };

    private long _revoked;

    /// <returns>The header of the list of leases, and how many of them were revoked.</returns>
    /// <exception cref="CommandException">A call failed.</exception>
    public async Task<(ResponseHeader Header, long Revoked)> RevokeAsync()
    {
        // A member lists the leases by itself, so the list of members makes it catch up first.
        await session.CallAsync(ClusterMethods.MemberList, new() { Linearizable = true });
        session.WritesWarnings = false;
        try
        {
            Task<LeaseLeasesResponse> listing = calls.CallAsync(LeaseMethods.LeaseLeases, new());
            await calls.WhileReachableAsync(listing);
            LeaseLeasesResponse all = await listing;
            await Task.Delay(TimeToAttach, session.Cancellation);
            await calls.WhileReachableAsync(
                Parallel.ForEachAsync(all.Leases, new ParallelOptions { MaxDegreeOfParallelism = CallsAtOnce }, (lease, _) => RevokeIfUnusedAsync(lease.ID)));
            return (all.Header, _revoked);
        }
        catch (CallException failure)
        {
            throw session.ToCommandException(failure, ExitCode.Error, Stopped);
        }
    }

    private async ValueTask RevokeIfUnusedAsync(long id)
    {
        long startedAt = Stopwatch.GetTimestamp();
        while (await IsUnusedAsync(id))
        {
            try
            {
                // A refusal leads to a new check, because the lease may get a key during the pause.
                await session.TryCallAsync(LeaseMethods.LeaseRevoke, new() { ID = id }, SoonAfterCheck);
                Interlocked.Increment(ref _revoked);
                return;
            }
            catch (CallException refusal) when (refusal.Message == EtcdErrors.LeaseNotFound.Message)
            {
                return;
            }
            catch (CallException failure) when (FailureKinds.IsTemporary(failure) && calls.HasTime(startedAt))
            {
                await calls.PauseAsync();
            }
        }
    }

    private async Task<bool> IsUnusedAsync(long id)
    {
        try
        {
            CallOptions options = calls.Options with { ReceiveBytesMax = AnswerBytesMax };
            return await calls.CallAsync(LeaseMethods.LeaseTimeToLive, new() { ID = id, Keys = true }, options) is { GrantedTTL: > 0, Keys.Count: 0 };
        }
        catch (CallException failure) when (failure.IsTooLarge)
        {
            return false;
        }
    }

    private string Stopped(string reason) => _revoked == 0 ? reason : $"{reason}. At least {_revoked} leases were revoked; repeat the command for the rest";
}

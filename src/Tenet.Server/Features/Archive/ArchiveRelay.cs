using Tenet.Foundation.Logging;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.State.Auth;

namespace Tenet.Server.Features.Archive;

/// <summary>Passes what is read from the archive to a caller, and turns its failures into refusals.</summary>
internal sealed class ArchiveRelay(LocalMember member, MemberRequests requests, MemberArchive? archive)
{
    /// <summary>The archive, for what gives away no compacted key: points, and the times and authors of live changes.</summary>
    /// <exception cref="RefusalException">The member has no archive.</exception>
    public PastReads Past => archive?.Past ?? throw ArchiveErrors.NoArchive.ToException();

    /// <summary>The archive, for keys and values. An operator who compacts a secret away relies on this. <c>OpenCalls</c> ends a call whose user stops being root.</summary>
    /// <exception cref="RefusalException">The member has no archive, or the caller is not root.</exception>
    public PastReads CompactedFor(bool isRoot) => isRoot || archive is null ? Past : throw ArchiveErrors.CompactedIsForRoot.ToException();

    public async Task SendAsync<T>(IAsyncEnumerable<T> responses, Func<T, Task> send, AuthIdentity who, CallContext context)
    {
        await using IAsyncEnumerator<T> past = responses.GetAsyncEnumerator();
        while (await NextAsync(past, who, context))
            await send(past.Current);
    }

    /// <summary>Damage in the archive or in the restored database must not reach the gate, which would take it for the member's own.</summary>
    public async Task<bool> NextAsync<T>(IAsyncEnumerator<T> past, AuthIdentity who, CallContext context)
    {
        try
        {
            return await past.MoveNextAsync();
        }
        catch (Exception failure) when (!context.Cancellation.IsCancellationRequested)
        {
            throw RefusalFor(failure, who).ToException();
        }
        catch (Exception)
        {
            throw new OperationCanceledException(context.Cancellation);
        }
    }

    private EtcdError RefusalFor(Exception failure, AuthIdentity who)
    {
        if (member.StoppingToken.IsCancellationRequested)
            return EtcdErrors.Stopped;
        if (failure is PastLackException)
            return ArchiveErrors.NotInArchive(failure.Message);
        member.Log.Warn("failed to read a past state from the archive for a client", new LogField("error", failure.Message));

        // The cause names paths and buckets, which only root may know.
        bool isRoot = requests.Access.Check(Right.Root, who) is null;
        string cause = isRoot ? failure.Message : "the member's log says why";
        return failure is ProofPostponedException
            ? ArchiveErrors.NoRoomToRestore(cause)
            : ArchiveErrors.RestoreFailed(cause);
    }
}

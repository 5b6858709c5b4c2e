using Tenet.Client.Calls;
using Tenet.Ctl.Connection;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Ctl.Migration;

/// <summary>The result of a comparison.</summary>
/// <param name="Code">One of the constants.</param>
/// <param name="Text">The same for people.</param>
/// <param name="Revision">The revision that was compared; 0 for none.</param>
internal sealed record DataVerdict(string Code, string Text, long Revision = 0)
{
    public const string Equal = "equal";
    public const string Different = "different";
    public const string CannotTell = "cannot_tell";
    public const string OneMember = "one_member";

    public static DataVerdict Unknown(string reason) => new(CannotTell, $"cannot tell whether the members' data is equal: {reason}");
}

/// <summary>
/// Compares all members at one revision, while clients write and compact. Voters hash their history. The keys themselves are read from learners,
/// which give no hash, and where hashes are of different compactions.
/// </summary>
internal sealed class DataComparison(MemberReads reads, MemberFacts[] members, CancellationToken cancellation)
{
    private const int Attempts = 6;

    /// <summary>In a cluster that is compacted at its last revision, the hashes may never become comparable (docs/spec/storage.md, 6.6).</summary>
    private const int AttemptsByHash = 3;

    private readonly MemberFacts[] _voters = [.. members.Where(static member => !member.Member.IsLearner)];
    private bool _hashesHaveDiffered;

    public async Task<DataVerdict> RunAsync()
    {
        if (_voters.Length == 0 || members.Any(static member => member.Trouble is not null))
            return DataVerdict.Unknown("not every member can be compared");
        if (members.Length == 1)
            return new(DataVerdict.OneMember, "there is one member, so nothing to compare");
        for (int attempt = 0; attempt < Attempts; attempt++)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(100 * attempt), cancellation);
            try
            {
                if (await TryAsync(mayReadKeys: attempt >= AttemptsByHash) is { } verdict)
                    return verdict;
            }
            catch (CallException failure)
            {
                return DataVerdict.Unknown($"{CallErrors.Text(failure)}. It needs the role root, a certificate for learners, and for a large database a longer --command-timeout");
            }
        }

        return DataVerdict.Unknown("each time, the revision was compacted or a learner did not have it. Try again, or pause the compaction");
    }

    /// <summary>Null if a member does not have the revision.</summary>
    private static async Task<T[]?> AskAsync<T>(MemberFacts[] asked, Func<MemberFacts, Task<T>> ask)
    {
        try
        {
            return await Task.WhenAll(asked.Select(ask));
        }
        catch (CallException failure) when (failure.Code == StatusCode.OutOfRange)
        {
            return null;
        }
    }

    private static DataVerdict? Difference(MemberFacts[] asked, IEnumerable<long> values, long revision)
    {
        string[] groups = [.. asked.Zip(values).GroupBy(static pair => pair.Second, static pair => pair.First.Name).Select(static names => $"[{string.Join(", ", names)}]")];
        return groups.Length > 1 ? new(DataVerdict.Different, $"the members' data differs at revision {revision}: {string.Join(" against ", groups)}", revision) : null;
    }

    private async Task<DataVerdict?> TryAsync(bool mayReadKeys)
    {
        long revision = (await Task.WhenAll(_voters.Select(reads.RevisionAsync))).Max();
        // These reads are linearizable. So a voter that is still below the revision has applied the same entries with another result.
        long[] later = await Task.WhenAll(_voters.Select(reads.RevisionAsync));
        if (Difference(_voters, later.Select(reached => Math.Min(reached, revision)), revision) is { } behind)
            return behind;
        HashKVResponse[]? hashes = await AskAsync(_voters, member => reads.HashAsync(member, revision));
        if (hashes is not null && hashes.All(hash => hash.CompactRevision == hashes[0].CompactRevision))
            return await ByHashesAsync(hashes, revision);
        if (!mayReadKeys)
            return null;
        DataVerdict? verdict = await ByKeysAsync(members, revision, "keys");
        return _hashesHaveDiffered && verdict?.Code == DataVerdict.Equal ? null : verdict;
    }

    private async Task<DataVerdict?> ByHashesAsync(HashKVResponse[] hashes, long revision)
    {
        if (Difference(_voters, hashes.Select(static hash => (long)hash.Hash), revision) is { } difference)
        {
            // A compaction at this very revision can change a hash once.
            bool isConfirmed = _hashesHaveDiffered;
            _hashesHaveDiffered = true;
            return isConfirmed ? difference : null;
        }

        if (_voters.Length == members.Length)
            return Same("keys and history", revision);
        return await ByKeysAsync([_voters[0], .. members.Where(static member => member.Member.IsLearner)], revision, "keys, and the voters the same history,");
    }

    private async Task<DataVerdict?> ByKeysAsync(MemberFacts[] asked, long revision, string what) =>
        await AskAsync(asked, member => reads.HashKeysAsync(member, revision)) is { } hashes ? Difference(asked, hashes, revision) ?? Same(what, revision) : null;

    private DataVerdict Same(string what, long revision) => new(DataVerdict.Equal, $"all {members.Length} members have the same {what} at revision {revision}", revision);
}

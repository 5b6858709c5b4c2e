using Google.Protobuf;
using Tenet.Protocol.Mvccpb;

namespace Tenet.Simulation.Checking;

/// <summary>
/// Locks exclude each other. A client holds its lock from the revision in its answer until its key is deleted. No revision has two holders, and no
/// client passes one that has waited longer.
/// </summary>
internal static class LockChecker
{
    public static Violation? Check(IEnumerable<LockGrant> grants, KvModel model)
    {
        foreach (LockGrant grant in grants)
        {
            // An earlier holder whose key still exists would be older, so this also finds every overlap.
            KeyValue? oldest = model.Range(ByteString.CopyFromUtf8(grant.Name + "/"), ByteString.CopyFromUtf8(grant.Name + "0"), grant.Revision)
                .MinBy(static pair => pair.CreateRevision);
            if (oldest?.Key.ToStringUtf8() != grant.Key)
                return new Violation(CheckerNames.Locks, $"{grant.Key} got the lock at revision {grant.Revision}, when it belonged to {oldest?.Key.ToStringUtf8() ?? "nobody"}");
        }

        return null;
    }
}

/// <summary>A client was told that it holds a lock.</summary>
/// <param name="Name">The lock.</param>
/// <param name="Key">The client's key.</param>
/// <param name="Revision">The revision in the answer.</param>
internal sealed record LockGrant(string Name, string Key, long Revision);

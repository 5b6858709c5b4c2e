using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client;

/// <summary>The result of a transaction.</summary>
/// <param name="Succeeded">True if all conditions were true and <c>Then</c> was executed; false if <c>Else</c> was.</param>
/// <param name="Revision">The revision of the store after the transaction.</param>
/// <param name="Results">One result for each executed operation, in order.</param>
public sealed record TxnResult(bool Succeeded, long Revision, IReadOnlyList<OperationResult> Results)
{
    /// <summary>Returns what the transaction did, for logs and debuggers.</summary>
    public override string ToString() => $"{(Succeeded ? "succeeded" : "did not succeed")} at revision {Revision}: {string.Join("; ", Results)}";

    internal static TxnResult From(TxnResponse response)
    {
        var results = new OperationResult[response.Responses.Count];
        for (int i = 0; i < results.Length; i++)
            results[i] = new OperationResult(response.Responses[i]);
        return new TxnResult(response.Succeeded, response.Header?.Revision ?? 0, results);
    }
}
